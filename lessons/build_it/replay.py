"""Run one schedule again and record it for the stage. Captions state only what happened, never what the code meant."""

import io
import sqlite3
from collections.abc import Callable
from contextlib import redirect_stderr, redirect_stdout
from typing import Any

from lessons.build_it import shop
from lessons.build_it.database import LOCKED, Statement
from lessons.build_it.program import CodeError, Program, current_line
from lessons.build_it.rounds import Round
from lessons.build_it.trial import CUSTOMERS, ORDERS, Injected, Schedule, Trial
from lessons.simulation import facts, scheduler
from lessons.simulation.database_observer import DATABASE, VERBS, WRITE
from lessons.simulation.facts import RowChange
from lessons.simulation.faults import SQL_ACTIONS, SQL_TABLE, Call
from lessons.simulation.narration import capitalize
from lessons.simulation.recorder import Recorder, record
from lessons.simulation.recording import Recording
from lessons.simulation.services import customer_name

NAME = "database"
STEP_LIMIT = 100_000  # A trial's own limits stop it long before this.
MAX_OUTPUT_LINES = 200
BEGINS = "begins a transaction"

Rows = dict[tuple[str, int], tuple[object, ...]]
"""Every row, by table and row ID."""


def replay(program: Program, schedule: Schedule, round: Round) -> tuple["RecordedTrial", Recording | None]:
    """Run a schedule and record it. There is no recording if the file fails to load."""
    trials = []

    def run(_: None, recorder: Recorder) -> None:
        trial = RecordedTrial(program, schedule, round, recorder)
        trials.append(trial)
        output = _Output(recorder)
        with redirect_stdout(output), redirect_stderr(output):
            trial.run()
        if not recorder.steps:
            recorder.start()
        recorder.finish()

    recording = record(run, None, STEP_LIMIT)
    return trials[0], recording if trials[0].placed else None


class RecordedTrial(Trial):
    """A trial that records facts.

    It compares the tables after every write instead of using an ObservedConnection. The database is then the very same
    as in the search, and any schema works.
    """

    def __init__(self, program: Program, schedule: Schedule, round: Round, recorder: Recorder) -> None:
        super().__init__(program, schedule, recorder.clock)
        self.recorder, self.expects_receipts = recorder, round.has_receipts
        recorder.watch(self.queue)
        self.captions: dict[int, str] = {}
        """Captions that replace the standard ones, by step."""
        self.step_lines: dict[int, int | None] = {}
        """The line of the learner's code that made each step happen."""
        self.fault_steps: list[int] = []
        self.pauses: list[tuple[str, range]] = []
        """Each stalled or overtaken process, and the steps during which it is paused."""
        self._rows: Rows = {}
        self._columns: dict[str, tuple[str, ...]] = {}
        self._row_ids: dict[tuple[object, ...], int] = {}
        self._paused_at: dict[str, int] = {}
        self._has_lock = False

    def call(self, call: Call, function: Callable[[], Any]) -> Any:
        def call_and_note_line() -> Any:
            first = len(self.recorder.steps) + 1
            try:
                return function()
            finally:
                self.step_lines |= dict.fromkeys(range(first, len(self.recorder.steps) + 1), current_line())

        return super().call(call, call_and_note_line)

    def on_start(self) -> None:
        rows = self._find_changes()
        self.recorder.record(facts.TablesCreated(database=NAME, sql="", tables=tuple(self._columns.items()), rows=rows))
        self.recorder.start()

    def on_process_start(self, name: str) -> None:
        if name in self.recorder.state.crashed:
            self.recorder.record(facts.Restarted(actor=name))

    def on_confirmed(self, order: shop.Order) -> None:
        name = "checkout B" if self._paused_at.get("checkout") else "checkout"
        description = f"returns, which confirms order {order['order_id']}"
        self.recorder.record(
            facts.Noted(actor=name, topic="confirmed", description=description, value=order["order_id"])
        )

    def on_exception(self, name: str, error: CodeError) -> None:
        where = f" on line {error.line}" if error.line else ""
        description = f"stops{where} with an uncaught {error.message.rstrip('.')}"
        self.recorder.record(facts.Noted(actor=name, topic="exception", description=description))

    def on_receipt(self, order_id: object, email: str, repeated_key: str | None) -> None:
        if repeated_key is not None:
            self.recorder.note("key", f'calls the mailer, which has seen the key "{repeated_key}" and sends nothing')
            return
        name = customer_name({"email": email})
        self.recorder.side_effect("receipt", name, order_id, f"emails {name} the receipt for order {order_id}")

    def on_fault(self, injected: Injected) -> None:
        fault, point, _ = injected
        self.recorder.record_fault(fault, point)
        step = len(self.recorder.steps)
        self.fault_steps.append(step)
        if fault.kind == "crash":  # The standard caption guesses which job the worker was about to ack.
            self.captions[step] = f"{capitalize(fault.process)} crashes {point.description}."
        elif fault.kind in ("stall", "race"):
            self._paused_at[fault.process] = step
        if fault.kind == "stall":
            self.captions[step] = f"{capitalize(fault.process)} stalls {point.description}."
        elif fault.kind == "race":
            order_id = ORDERS[len(self.placed)]["order_id"]
            self.captions[step] = (
                f"{capitalize(fault.process)} is delayed {point.description}, and order {order_id} arrives."
            )

    def on_resume(self, injected: Injected) -> None:
        name = injected.fault.process
        self.recorder.note("resume", "continues where it left off")
        self.pauses.append((name, range(self._paused_at.pop(name), len(self.recorder.steps))))

    # Statements

    def on_statement(self, statement: Statement, parameters: Any, result: int | sqlite3.Error) -> None:
        sqlite = self.database.sqlite
        is_hidden = self.database.writer is not None and not sqlite.in_transaction
        had_lock = self._has_lock and not is_hidden
        if not is_hidden:
            self._has_lock = sqlite.in_transaction
        if isinstance(parameters, dict):
            parameters = tuple(parameters.values())
        values = tuple(parameters) if isinstance(parameters, list | tuple) else ()  # SQLite has rejected most others.
        fields: Any = {"database": NAME, "sql": statement.sql, "values": values}
        has_ended = had_lock and not sqlite.in_transaction

        if isinstance(result, sqlite3.Error):
            reason = "a paused process holds the write lock" if str(result) == LOCKED else str(result)
            self.recorder.record(facts.StatementFailed(**fields, error=reason))
            if has_ended:
                self.recorder.record(facts.RolledBack(**fields, actor=DATABASE, rows=self._find_changes()))
        elif statement.keyword == "lock":
            self._start_tracking_writes(fields)
        elif statement.keyword in ("begin", "savepoint"):
            description = BEGINS if statement.keyword == "begin" else "sets a savepoint"
            self.recorder.record(facts.Noted(topic="begin", description=description))
            if self._has_lock and not had_lock and not is_hidden:
                self._start_tracking_writes(fields)
        elif has_ended and statement.keyword == "rollback":
            self.recorder.record(facts.RolledBack(**fields, actor=DATABASE, rows=self._find_changes()))
        elif has_ended:
            wrote = bool(self.recorder.state.uncommitted.get(NAME))
            self.recorder.record(facts.Committed(**fields, wrote=wrote))
        elif statement.keyword in ("commit", "rollback"):
            if scheduler.current_actor() != scheduler.PROGRAM:
                self.recorder.note("end", "ends its transaction, which wrote nothing")
        elif statement.is_write:
            self._record_write(statement, fields, result)
        else:
            table = SQL_TABLE.search(statement.sql)
            name = table[1].lower() if table else None
            self.recorder.record(facts.RowsRead(**fields, table=name if name in self._columns else None))

    def _start_tracking_writes(self, fields: Any) -> None:
        """Record the start of the one transaction that writes. The state can't follow two at once."""
        latest, fact = self.recorder.steps[-1], facts.TransactionBegun(**fields)
        if latest.fact == facts.Noted(topic="begin", description=BEGINS) and not latest.output:
            self.recorder.replace_latest(fact)
        else:
            self._caption(self.recorder.record(fact), "takes the write lock")

    def _record_write(self, statement: Statement, fields: Any, count: int) -> None:
        before, columns = self._rows, self._columns
        rows = self._find_changes()
        match = WRITE.match(statement.sql)
        table = match[2].lower() if match else rows[0][0] if rows else ""
        if self._columns != columns or not table or statement.keyword == "rollback to":
            if self._columns != columns or rows:
                step = self.recorder.record(
                    facts.TablesCreated(**fields, tables=tuple(self._columns.items()), rows=rows)
                )
                self._caption(step, "changes the schema" if self._columns != columns else "rolls back to a savepoint")
            return
        verb = VERBS[match[1].lower()] if match else "update"
        fact = facts.RowsWritten(**fields, verb=verb, table=table, columns=(), count=max(count, 0), rows=rows)
        step = self.recorder.record(fact)
        if description := self._describe_write(fact, before, is_plain=bool(match)):
            self._caption(step, description)

    def _describe_write(self, fact: facts.RowsWritten, before: Rows, is_plain: bool) -> str | None:
        if not fact.rows and not fact.count:
            return f"tries to {SQL_ACTIONS[fact.verb].format(fact.table)}, but no row changes"
        if len(fact.rows) == 1:
            table, row_id, row = fact.rows[0]
            old = before.get((table, row_id))
            if table == "loyalty" and row and old and row_id in CUSTOMERS and row[1:2] != old[1:2]:
                return f"changes {CUSTOMERS[row_id]}'s balance from {old[1]} to {row[1]}"
            if table == "orders" and row and not old:
                return f"inserts order {row_id}"
            if table == "processed_messages" and row and not old:
                return f'inserts "{row[0]}" into {table}'
        is_upsert = fact.verb == "insert" and not any((table, id) not in before for table, id, _ in fact.rows)
        return f"writes to {fact.table}" if is_upsert or not is_plain else None

    def _caption(self, step: int, description: str) -> None:
        self.captions[step] = f"{capitalize(scheduler.current_actor())} {description}."

    def _find_changes(self) -> tuple[RowChange, ...]:
        """Read every table, and return the rows that differ from the last time."""
        sqlite = self.database.sqlite
        rows: Rows = {}
        columns = {}
        for (name,) in sqlite.execute("SELECT name FROM sqlite_master WHERE type = 'table'").fetchall():
            if name.startswith("sqlite_"):
                continue
            table, quoted = name.lower(), '"{}"'.format(name.replace('"', '""'))
            try:
                cursor = sqlite.execute(f"SELECT rowid, * FROM {quoted}")
                rows |= {(table, row[0]): row[1:] for row in cursor}
            except sqlite3.OperationalError:  # a WITHOUT ROWID table
                cursor = sqlite.execute(f"SELECT NULL, * FROM {quoted}")
                rows |= {(table, self._row_ids.setdefault(row, len(self._row_ids))): row[1:] for row in cursor}
            columns[table] = tuple(column[0] for column in cursor.description[1:])
        changed = sorted(key for key in rows.keys() | self._rows.keys() if rows.get(key) != self._rows.get(key))
        self._rows, self._columns = rows, columns
        return tuple((table, row_id, rows.get((table, row_id))) for table, row_id in changed)


class _Output(io.TextIOBase):
    """Attaches each line that the learner's code prints to the latest step."""

    def __init__(self, recorder: Recorder) -> None:
        self._recorder, self._pending, self._count = recorder, "", 0

    def write(self, text: str) -> int:
        *lines, self._pending = (self._pending + text).split("\n")
        for line in lines:
            self._count += 1
            if self._recorder.steps and self._count <= MAX_OUTPUT_LINES and not scheduler.has_crashed():
                self._recorder.print(line)
        return len(text)
