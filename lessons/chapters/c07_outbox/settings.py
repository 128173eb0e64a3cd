"""The settings of the scenarios in the chapter on the transactional outbox."""

from dataclasses import dataclass

from lessons.authoring import params
from lessons.authoring.queue_factory import queue_setting
from lessons.chapters.c07_outbox.puzzle import PUZZLE

CHECKOUT = "checkout"
RELAY = "the relay"


@dataclass(frozen=True)
class OutageSettings:
    outage: str = params.choice(
        "brief", {"none": "Up", "brief": "Down for 2 s", "endless": "Stays down"}, label="Queue"
    )
    ada: str = params.choice(
        "dual-write",
        {"alone": "A dual write (Ada only)", "dual-write": "A dual write", "outbox": "The outbox"},
        label="Ada's order uses",
    )


@dataclass(frozen=True)
class DualWriteSettings:
    crash: str = params.crash_point("before-enqueue", process=CHECKOUT)


@dataclass(frozen=True)
class TransactionSettings:
    crash: str = params.crash_point("after-commit", process=CHECKOUT)


@dataclass(frozen=True)
class FixSettings:
    code: tuple[str, ...] = PUZZLE.setting("save.enqueue")
    crash: str = params.crash_point(params.FIRST_FAILURE, process=CHECKOUT)


@dataclass(frozen=True)
class PaySettings:
    crash: str = params.crash_point("before-begin", process=CHECKOUT)


@dataclass(frozen=True)
class EnqueueFirstSettings:
    not_found: str = params.choice("give-up", {"give-up": "Give up", "retry": "Retry"}, label="If the order is missing")


@dataclass(frozen=True)
class RelayCrashSettings:
    crash: str = params.crash_point("before-update-outbox", process=RELAY)
    worker: str = params.choice(
        "quick", {"quick": "Before the restart", "slow": "After the restart"}, label="Worker runs"
    )
    key: bool = params.flag(False, label="Idempotency key", help="Whether the worker sends one with the receipt.")
    queue: str = queue_setting("The hardened queue remembers a job's ID for five minutes after its ack.")


@dataclass(frozen=True)
class RejectionSettings:
    operator: str = params.choice(
        "wait", {"wait": "Does nothing", "replay": "Fixes and replays", "discard": "Discards"}, label="Operator"
    )


@dataclass(frozen=True)
class HeldRowSettings:
    crash: str = params.crash_point("before-enqueue", process=RELAY)
    relay: str = params.choice(
        "claims", {"claims": "Skips claimed rows", "in-order": "Starts at the oldest row"}, label="Relay"
    )


@dataclass(frozen=True)
class LateCommitSettings:
    relay: str = params.choice(
        "cursor", {"cursor": "IDs above its cursor", "unsent": "Unsent rows"}, label="Relay polls for"
    )
