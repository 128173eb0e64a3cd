"""The settings of the scenarios in the chapter on fan-out."""

from dataclasses import dataclass

from lessons.authoring import params


@dataclass(frozen=True)
class PublishSettings:
    queues: str = params.choice("each", {"shared": "One, shared", "each": "One per subscriber"}, label="Queues")
    again: str = params.choice(
        "now",
        {"never": "Never", "now": "Right away", "later": "After the acks"},
        label="Publish again",
        help="With a queue per subscriber, the relay can crash before it marks the event as sent.",
    )


@dataclass(frozen=True)
class OutageSettings:
    subscriber: str = params.choice(
        "email", {"none": "None", "email": "Email", "warehouse": "Warehouse"}, label="Outage"
    )
    duration_ms: int = params.duration("3s", low="1s", high="1m", label="Lasts", help="How long the outage lasts.")


@dataclass(frozen=True)
class OneJobSettings(OutageSettings):
    idempotent: bool = params.flag(True, label="Idempotent", help="Whether each of the three calls is safe to repeat.")


@dataclass(frozen=True)
class UpdateSettings:
    version_check: bool = params.flag(False, label="Check the version", help="Skip updates older than the page.")
