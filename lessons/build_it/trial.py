"""One run of a learner's code: some orders, a schedule of faults, and time for everything to settle."""

import random
import sqlite3
import sys
from collections import Counter
from collections.abc import Callable
from contextlib import closing
from functools import cache
from types import ModuleType
from typing import Any, NamedTuple

from lessons.build_it import shop
from lessons.build_it.database import LOCKED, Connection, Database, Statement
from lessons.build_it.program import CodeError, Program, current_line, describe_error
from lessons.build_it.services import Mailer, Queue
from lessons.reference.clock import ManualClock
from lessons.reference.job_queue import JobQueue, QueueOptions
from lessons.simulation import scheduler
from lessons.simulation.faults import Call, Fault, FaultInjector, Point

CUSTOMERS = {7: "Ada", 8: "Bola"}
ORDERS: tuple[shop.Order, ...] = (
    {"order_id": 1001, "customer_id": 7, "email": "ada@example.com", "total_kobo": 2_042_500},
    {"order_id": 1002, "customer_id": 7, "email": "ada@example.com", "total_kobo": 750_000},
    {"order_id": 1003, "customer_id": 8, "email": "bola@example.com", "total_kobo": 2_042_500},
    {"order_id": 1004, "customer_id": 7, "email": "ada@example.com", "total_kobo": 750_000},
)
PROCESSES = {
    "checkout": ("checkout", "checkout B"),
    "relay": ("the relay", "relay B", "relay C"),
    "worker": ("worker A", "worker B", "worker C"),
}
"""The processes that can run each function. A later one only runs while those before it are paused."""
ROLE_OF = {name: role for role, names in PROCESSES.items() for name in names}

LEASE_MS = 30_000
QUEUE_OPTIONS = QueueOptions(max_attempts=5, visibility_ms=LEASE_MS, backoff=lambda attempt: LEASE_MS)
EPOCH_S = 1_767_225_600  # What `time.time()` returns at the start of a run: January 1, 2026.
LONG_WAIT_MS = 3_600_000
MAX_WAITS = 10  # Enough for a job to use up its attempts after two faults.
MAX_TURNS_PER_ORDER = 16
MAX_QUIET_TURNS = 4
MAX_CALLS = 200
MAX_ITERATIONS = 100_000
BUGS = (NameError, AttributeError, TypeError, KeyError, ImportError, RecursionError, sqlite3.ProgrammingError)
"""Exceptions that are reported as mistakes, even if the promises would survive them."""


class Schedule(NamedTuple):
    """The first `order_count` orders arrive, either `together` or each after the previous one has settled."""

    order_count: int
    together: bool = False
    faults: tuple[Fault, ...] = ()


class Injected(NamedTuple):
    """A fault that happened. `line` is the learner's line that made the point's call."""

    fault: Fault
    point: Point
    line: int | None


class Trial:
    """Call `scheduler.begin_run` and then `run`. The `on_...` methods do nothing here, and let a subclass record."""

    def __init__(self, program: Program, schedule: Schedule, clock: ManualClock | None = None) -> None:
        self.program, self.schedule = program, schedule
        self.clock = clock or ManualClock()
        self.queue = JobQueue(self.clock, QUEUE_OPTIONS)
        self.database = Database(self)
        self.injector = FaultInjector(self._inject)
        self.injector.planned.extend(schedule.faults)

        # What happened
        self.placed: list[shop.Order] = []
        self.confirmed: set[int] = set()
        self.saved: set[int] = set()
        self.balances: dict[int, Any] = {}
        self.receipts: Counter[tuple[str, str]] = Counter()  # by order ID and email address
        self.injected: list[Injected] = []
        self.raised: list[CodeError] = []
        """The exceptions that ended a process, apart from those that the faults raised."""
        self.swallowed: list[CodeError] = []
        """The likely mistakes that a broad `except` caught."""
        self.error: CodeError | None = None
        """The mistake that stopped the run."""
        self.is_restless = False
        """Whether the processes were still busy when their turns ran out."""
        self.notes: dict[str, str] = {}

        # What the explorer needs to choose further faults, as indexes into `injector.points`
        self.after_change: set[int] = set()
        self.first_calls: set[int] = set()
        self.holding_lock: set[int] = set()
        self.order_waiting: set[int] = set()

        self.lines: dict[str, int | None] = {}  # the line of each process's latest call
        self._modules: dict[str, ModuleType] = {}  # each process's globals
        self._running: list[str] = []
        self._keys: set[str] = set()
        self._changes = self._activity = self._calls = self._iterations = 0
        self._has_read_clock = False

    def run(self) -> None:
        """Place the orders and let the system settle."""
        random.seed(0)
        with closing(self.database.sqlite) as sqlite:
            try:
                self._set_up()
                self.on_start()
                while self._has_waiting_order:
                    self._place_order()
                    if not (self.schedule.together and self._has_waiting_order):
                        self._settle()
                self.saved = {order_id for (order_id,) in sqlite.execute("SELECT order_id FROM orders")}
                self.balances = self._read_balances()
            except CodeError as error:
                self.error = error
            except sqlite3.Error as error:
                self.error = CodeError(f"The check can't read the orders and loyalty tables: {error}")

    def _set_up(self) -> None:
        sqlite = self.database.sqlite
        sqlite.deserialize(_empty_shop())
        module = self._modules["checkout"] = self.program.load(self)
        if not self.schedule.faults:
            self.program.validate(module)
        try:
            sqlite.executescript(getattr(module, "SCHEMA", ""))
        except sqlite3.Error as error:
            raise CodeError(f"SCHEMA failed: {error}", self.program.schema_line) from None
        sqlite.commit()

    # Driving the processes

    @property
    def _has_waiting_order(self) -> bool:
        return len(self.placed) < self.schedule.order_count

    def _place_order(self) -> None:
        order = ORDERS[len(self.placed)]
        self.placed.append(order)
        if self._start("checkout", dict(order)):
            self.confirmed.add(order["order_id"])
            self.on_confirmed(order)

    def _settle(self) -> None:
        """Run the relay and the worker, and wait for leases and retries, until nothing is left to do."""
        activity_at_long_wait = None
        for _ in range(MAX_WAITS):
            if self.is_restless or not self._take_turns("relay", "worker"):
                self.is_restless = True
                return
            if self.queue.pending:
                self.clock.advance(LEASE_MS)
            elif self._has_read_clock and self._activity != activity_at_long_wait:
                self.clock.advance(LONG_WAIT_MS)  # The code may have timeouts of its own.
                activity_at_long_wait = self._activity
            else:
                return

    def _take_turns(self, *roles: str) -> bool:
        """Call the functions in turn until they have nothing to do now. Returns False if that never happens."""
        quiet_turns, balances = 0, None
        for _ in range(MAX_TURNS_PER_ORDER * len(self.placed)):
            changes, activity = self._changes, self._activity
            for role in roles:
                self._start(role)
            if self._activity != activity:
                quiet_turns = 0
            elif self._changes == changes:
                return True
            else:  # Only rows changed. That may be progress, or a write that happens on every call.
                previous, balances = balances, self._read_balances()
                quiet_turns = quiet_turns + 1 if balances == previous else 0
                if quiet_turns == MAX_QUIET_TURNS:
                    return True
        return False

    def _start(self, role: str, *args: Any) -> bool:
        """Call one of the learner's functions in a process that isn't busy, and return whether it returned."""
        name = next(name for name in PROCESSES[role] if name not in self._running)
        db = Connection(self.database)
        if role == "worker":
            args = (Mailer(self),)
        outer_counts = self._calls, self._iterations
        self._calls = self._iterations = 0
        self._running.append(name)
        self.first_calls.add(len(self.injector.points))
        self.on_process_start(name)
        has_returned = False
        try:
            if name not in self._modules:
                self._modules[name] = self.program.load(self)
            function = getattr(self._modules[name], role)
            exit = self.injector.run(name, lambda: function(db, Queue(self, self.queue), *args))
            has_returned = not exit.crashed_at
        except (CodeError, KeyboardInterrupt):
            raise
        except _StillLocked:
            self.on_exception(name, CodeError(f"OperationalError: {LOCKED}", self.lines.get(name)))
        except BaseException as error:
            self._handle_exception(name, error)
        finally:
            self._running.pop()
            self._calls, self._iterations = outer_counts
        if self.error:
            raise self.error
        if has_returned and db.in_transaction:
            self.add_note(f"`{role}` returned without committing its transaction, so the database rolled it back.")
        db.close()
        return has_returned

    def _handle_exception(self, name: str, error: BaseException) -> None:
        """An exception only ends this call of the function, as in a web server or a job framework."""
        if name not in self._modules:
            return  # The process has crashed, so its handlers wouldn't really have run.
        described = describe_error(error)
        if _is_bug(error):
            self.error = self.error or described
            return
        self.on_exception(name, described)
        if not (self.injected and isinstance(error, ConnectionError | TimeoutError)):
            self.raised.append(described)

    def _inject(self, fault: Fault, point: Point) -> None:
        injected = Injected(fault, point, self.lines.get(fault.process))
        self.injected.append(injected)
        self._activity += 1
        self.on_fault(injected)
        if fault.kind == "crash":
            del self._modules[fault.process]
        elif fault.kind in ("stall", "race"):
            with scheduler.run_as(scheduler.PROGRAM), self.database.hide_uncommitted():
                self._run_others(fault)
            self.on_resume(injected)

    def _run_others(self, fault: Fault) -> None:
        """Run other processes inside a paused one's call, because Pyodide has no threads."""
        roles = ["relay", "worker"]
        if fault.kind == "stall":
            self.clock.advance(LEASE_MS)
        else:
            self._place_order()
            if ROLE_OF[fault.process] == "relay":  # A second relay would hide the new row from the first.
                roles.remove("relay")
        if self.database.writer and "relay" in roles:  # It can't mark anything, so it would publish without end.
            self._start("relay")
            roles.remove("relay")
        self._take_turns(*roles)

    def _read_balances(self) -> dict[int, Any]:
        return dict(self.database.sqlite.execute("SELECT customer_id, points FROM loyalty"))

    # Called by the learner's code, through its connection, queue, mailer and loops

    def call(self, call: Call, function: Callable[[], Any]) -> Any:
        """Make a call on the database, the queue or the mailer, after any fault that is planned for it."""
        scheduler.check_alive()
        self._calls += 1
        if self.error or self._calls > MAX_CALLS:
            self._stop_runaway(f"made {MAX_CALLS} calls")
        if not self._running:
            return function()
        self.lines[self._running[-1]] = current_line()
        if call.name == "rollback":  # Not a fault point: a crash here would roll back too.
            return function()
        index = len(self.injector.points)
        if self.database.sqlite.in_transaction:
            self.holding_lock.add(index)
        if self._has_waiting_order:
            self.order_waiting.add(index)
        return self.injector.call(call, function)

    def guard_loop(self) -> bool:
        """Stop a loop that is endless, or that belongs to a process that has crashed."""
        scheduler.check_alive()
        self._iterations += 1
        if self.error or self._iterations > MAX_ITERATIONS or self._calls > MAX_CALLS:
            self._stop_runaway(f"looped {MAX_ITERATIONS:,} times")
        return True

    def guard_handler(self) -> None:
        """Notice when a broad `except` catches a crash or hides a mistake."""
        error = sys.exception()
        if isinstance(error, scheduler.Crash):
            self.add_note(
                "The `except` on line {line} caught the simulated crash, so the check stopped the process there. "
                "Nothing can catch a real crash. Write `except Exception` to catch only errors."
            )
            raise error
        if isinstance(error, KeyboardInterrupt):
            raise error
        if isinstance(error, NameError):
            self.error = self.error or describe_error(error)
        elif error and _is_bug(error):
            self.swallowed.append(describe_error(error))

    def _stop_runaway(self, what: str) -> None:
        if not self.error and self.database.writer and not self.database.sqlite.in_transaction:
            raise _StillLocked
        subject = f"`{ROLE_OF[self._running[-1]]}`" if self._running else "The file"
        self.error = self.error or CodeError(
            f"{subject} {what} without returning, so the check stopped it. Look for an endless loop. "
            "The check calls the relay and the worker again and again, so they should return when they're idle.",
            current_line(),
        )
        raise self.error

    def send_receipt(self, order_id: object, email: str, key: str | None) -> None:
        is_duplicate = key in self._keys
        if not is_duplicate:
            self.receipts[str(order_id), email] += 1
            self.note_activity()
        if key is not None:
            self._keys.add(key)
        self.on_receipt(order_id, email, key if is_duplicate else None)

    def read_clock_s(self) -> float:
        self._has_read_clock = True
        return EPOCH_S + self.clock.now() / 1_000

    def note_change(self) -> None:
        """Note that something has happened that would outlast a crash."""
        self._changes += 1
        self.after_change.add(len(self.injector.points))

    def note_activity(self) -> None:
        """Note a change in the queue or an inbox."""
        self._activity += 1
        self.note_change()

    def add_note(self, template: str) -> None:
        """Keep a remark for the learner. `{line}` stands for the line that is running."""
        if template not in self.notes:
            self.notes[template] = template.format(line=current_line())

    # Hooks

    def on_start(self) -> None: ...
    def on_process_start(self, name: str) -> None: ...
    def on_statement(self, statement: Statement, parameters: Any, result: int | sqlite3.Error) -> None: ...
    def on_receipt(self, order_id: object, email: str, repeated_key: str | None) -> None: ...
    def on_confirmed(self, order: shop.Order) -> None: ...
    def on_exception(self, name: str, error: CodeError) -> None: ...
    def on_fault(self, injected: Injected) -> None: ...
    def on_resume(self, injected: Injected) -> None: ...


@cache
def _empty_shop() -> bytes:
    """Return the database that every run starts from. Copying it is much faster than creating the tables."""
    with closing(sqlite3.connect(":memory:", isolation_level=None)) as sqlite:
        sqlite.executescript(shop.SCHEMA)
        sqlite.executemany("INSERT INTO loyalty VALUES (?, 0)", [(id,) for id in CUSTOMERS])
        return sqlite.serialize()


def _is_bug(error: BaseException) -> bool:
    return isinstance(error, BUGS) or (isinstance(error, sqlite3.OperationalError) and str(error) != LOCKED)


class _StillLocked(BaseException):
    """Ends a process that keeps retrying while a paused process holds the write lock."""
