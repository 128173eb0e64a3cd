"""The four rounds. Each one keeps the faults and the promises of those before it."""

from dataclasses import dataclass

from lessons.simulation.faults import FaultKind


@dataclass(frozen=True)
class Round:
    """`start` and `solution` name files in `versions/`. A start passes the previous round, but not this one."""

    number: int
    title: str
    task: str
    start: str
    solution: str
    untested: str
    """A sentence about the faults that this round leaves out."""
    kinds: tuple[FaultKind, ...] = ("crash",)
    """The kinds of fault, in the order in which they are tried: the round's new ones first."""
    roles: tuple[str, ...] = ("worker", "relay", "checkout")
    """The functions that faults can hit, in the order in which they are tried: the one being taught first."""
    max_faults: int = 1
    has_receipts: bool = False

    @property
    def slug(self) -> str:
        """The name under which a pass is saved in the learner's progress."""
        return f"build-{self.number}"


ROUNDS = (
    Round(
        1,
        "Worker crashes",
        "The worker can crash at any call. Make every saved order earn its points once.",
        start="naive",
        solution="idempotent",
        untested="Only the worker crashed, and only once in a run.",
        roles=("worker",),
    ),
    Round(
        2,
        "Anything crashes",
        "Now checkout and the relay can crash too. Every saved order must still earn its points once.",
        start="idempotent",
        solution="with_outbox",
        untested="No call failed or timed out, and the processes never overlapped.",
        roles=("checkout", "relay", "worker"),
    ),
    Round(
        3,
        "Timeouts",
        "Every saved order now also needs one receipt, from `mailer.send_receipt(order)`. Calls to the mailer and "
        "to `queue.enqueue` can fail, or time out after they went through.",
        start="with_outbox",
        solution="with_receipts",
        untested="Each run had at most one fault, and the processes never overlapped.",
        kinds=("timeout", "error", "crash"),
        has_receipts=True,
    ),
    Round(
        4,
        "Races",
        "Any process can stall while a second copy takes over, or be overtaken by another order. "
        "A run can have any two faults.",
        start="check_then_act",
        solution="with_receipts",
        untested="No run had more than two faults, and no stall lasted more than a minute. SQLite allows one writer "
        "at a time, so the check can't see a race that starts after a transaction's first write, such as reading a "
        "balance and writing it back. On PostgreSQL, that can lose an update.",
        kinds=("stall", "race", "timeout", "error", "crash"),
        max_faults=2,
        has_receipts=True,
    ),
)
