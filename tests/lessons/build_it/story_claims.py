"""Check what a failure's headline and story claim against the recorded facts, which are what the stage shows.

This shares no code with the story, and doesn't use the trial or its events. Words that it can't read count as a false
claim, so a new kind of sentence needs a new rule here.
"""

import re
from collections import Counter
from typing import NamedTuple

from lessons.simulation import facts

NAMES = {7: "Ada", 8: "Bola"}
CAP = 250
FOUR_DAYS_MS = 4 * 86_400_000
SUBJECT = r"(?:checkout|worker|relay)(?: [ABC]\b)?|the relay|the queue|an operator|Ada|Bola|it"
FILLER = r"\((?:after )?line \d+\)|\((?:the statement|PostgreSQL)[^)]*\)|in the end|\b(?:and|but)\b|[,.]"
SERVICE = r"(the mailer|the queue|the card provider)"
PAUSES = ("stall", "race", "late-commit")


class Write(NamedTuple):
    table: str
    old: dict
    new: dict


class Happening(NamedTuple):
    """A recorded fact. `order_id` is the order that its actor had last claimed or charged for."""

    fact: facts.Fact
    caption: str
    at_ms: int
    writes: list[Write]
    order_id: int | None


class Record:
    """A run's facts in order, the writes that were committed, and the rows at the end."""

    def __init__(self, run):
        recording = run.recording
        self.happenings = []
        self.committed = []
        self.end = recording.state_at(len(recording.steps))
        columns = {table.name: table.columns for table in self.end.tables}
        rows = {(t.name, id): row for t in recording.state_at(0).tables for id, row in t.by_rowid.items()}
        orders_of_jobs, latest_orders, pending = {}, {}, {}
        for step in recording.steps:
            for fact in getattr(step.fact, "parts", [step.fact]):
                if isinstance(fact, facts.Enqueued):
                    orders_of_jobs[fact.job] = fact.payload.get("order_id")
                if isinstance(fact, facts.Claimed):
                    latest_orders[fact.actor] = orders_of_jobs.get(fact.job)
                if isinstance(fact, facts.SideEffect) and fact.kind == "charge":
                    latest_orders[fact.actor] = int(fact.key)
                writes = []
                for table, id, row in getattr(fact, "rows", ()):
                    old, new = (dict(zip(columns[table], r or (), strict=False)) for r in (rows.get((table, id)), row))
                    rows[table, id] = row
                    writes.append(Write(table, old, new))
                happening = Happening(fact, run.caption(step.number), step.at_ms, writes, latest_orders.get(fact.actor))
                self.happenings.append(happening)
                if isinstance(fact, facts.RowsWritten):
                    (pending.setdefault(fact.connection, []) if fact.connection else self.committed).append(happening)
                elif isinstance(fact, facts.Committed):
                    self.committed += pending.pop(fact.connection, [])
                elif isinstance(fact, facts.RolledBack):
                    pending.pop(fact.connection, None)
        final = [(table, dict(zip(columns[table], row, strict=False))) for (table, _), row in rows.items() if row]
        self.orders = {row["order_id"]: row for table, row in final if table == "orders"}
        self.balances = {NAMES[row["customer_id"]]: row["points"] for table, row in final if table == "loyalty"}

    def find(self, kind, **fields):
        return [h.fact for h in self.happenings if is_fact(h, kind, **fields)]

    def effects(self, kind, order_id):
        return self.find(facts.SideEffect, kind_=kind, key=str(order_id))

    def statuses(self, order_id):
        """Return each status that was ever committed for an order."""
        writes = [write for h in self.committed for write in h.writes if write.table == "orders"]
        return [write.new["status"] for write in writes if write.new.get("order_id") == int(order_id)]

    def status(self, order_id):
        return self.orders.get(int(order_id), {}).get("status")

    def credits(self, order_id):
        """Return the committed statements that changed a balance while their process was handling an order."""
        handling = [h for h in self.committed if h.order_id in (int(order_id), None)]
        return [h for h in handling if any(write.table == "loyalty" for write in h.writes)]

    def earned(self, name):
        paid = [row for row in self.orders.values() if row["status"] == "paid" and NAMES[row["customer_id"]] == name]
        return sum(row["total_kobo"] // 10_000 for row in paid)

    def is_off_by(self, name, points):
        return self.balances.get(name, 0) - points in (self.earned(name), min(self.earned(name), CAP))

    def is_confirmed(self, order_id):
        return any(str(order_id) in note.description for note in self.find(facts.Noted, topic="confirmed"))

    def is_enqueued(self, order_id):
        return any(order_id in str(fact.payload) for fact in self.find(facts.Enqueued))

    def has_job(self, kind, job_id):
        return any(fact.job.id == job_id for fact in self.find(kind))

    @property
    def longest_wait_ms(self):
        waits = [fact.to_ms - fact.from_ms for fact in self.find(facts.ClockAdvanced)]
        return max(waits, default=0)

    @property
    def faults(self):
        """The number of crashes, pauses, outages and timeouts that went through, by kind."""
        topics = Counter(note.topic for note in self.find(facts.Noted) if note.topic in (*PAUSES, "outage", "timeout"))
        return topics + Counter(crash=len(self.find(facts.Crashed)))

    @property
    def failed_calls(self):
        return [fact for fact in self.find(facts.CallFailed) if "valid address" not in fact.error]


def is_fact(happening, kind, **fields):
    """Return whether a fact has this class and these fields. A name can end in "_" to avoid a clash."""
    fact = happening.fact
    return isinstance(fact, kind) and all(getattr(fact, name.rstrip("_")) == value for name, value in fields.items())


def is_note(happening, topic, *words):
    fact = happening.fact
    return is_fact(happening, facts.Noted, topic=topic) and all(word in fact.description for word in words)


def is_at(caption, position):
    """Compare a fault's position in a caption with the same position in the past tense."""
    return position.replace(" could ", " can ") in caption


def is_about(happening, kind, job_id, **fields):
    return is_fact(happening, kind, **fields) and happening.fact.job.id == job_id


def wrote(happening, table, test=lambda old, new: True):
    is_write = isinstance(happening.fact, facts.RowsWritten)
    return is_write and any(write.table == table and test(write.old, write.new) for write in happening.writes)


def wrote_rows(happening, verb, table, ids):
    """Return whether a statement added, updated or deleted the rows whose first values are listed in `ids`."""
    shape = {"added": (False, True), "updated": (True, True), "deleted": (True, False)}[verb]
    rows = [new or old for name, old, new in happening.writes if name == table and (bool(old), bool(new)) == shape]
    found = {str(next(iter(row.values()))) for row in rows}
    return wrote(happening, table) and found == set(re.split(", | and ", ids.replace('"', "")))


def changed_balance(happening, name, before, after):
    rows = [(old, new) for table, old, new in happening.writes if table == "loyalty"]
    values = [(NAMES[old["customer_id"]], str(old["points"]), str(new.get("points"))) for old, new in rows if old]
    return wrote(happening, "loyalty") and (name, before, after) in values


def read_count(text):
    return {"once": 1, "twice": 2, None: 1}.get(text) or int(text.split()[0])


POSITION = r"((?:before it could|just after it began to|after its last|at the very end of) [\w ]*\w)"
IDS = r"(\d+(?:(?:, | and )\d+)*)"
TIMES = r"(twice|\d+ times)"

ACTIONS = {
    rf"crashed {POSITION}": lambda h, at: is_fact(h, facts.Crashed) and is_at(h.caption, at),
    rf"stalled {POSITION}": lambda h, at: is_note(h, "stall") and is_at(h.caption, at),
    rf"stalled for four days {POSITION}": lambda h, at: is_note(h, "stall") and is_at(h.caption, at),
    rf"was overtaken by another order {POSITION}": lambda h, at: is_note(h, "race") and is_at(h.caption, at),
    rf"was delayed {POSITION}": lambda h, at: is_note(h, "late-commit") and is_at(h.caption, at),
    rf"'s call to {SERVICE} went through but timed out": lambda h, service: is_note(h, "timeout", service),
    rf"'s call to {SERVICE} timed out(?: without arriving)?": lambda h, service: (
        is_fact(h, facts.CallFailed, service=service) and "time" in h.fact.error
    ),
    rf"'s call to {SERVICE} failed": lambda h, service: (
        is_fact(h, facts.CallFailed, service=service) and "unreachable" in h.fact.error
    ),
    r"'s transaction rolled back": lambda h: is_fact(h, facts.RolledBack),
    r"'s commit went through just then": lambda h: is_fact(h, facts.Committed),
    r"continued only then": lambda h: is_note(h, "resume"),
    r"clicked Pay again( the next day)?": lambda h, later: is_note(h, "click") and (not later or h.at_ms >= 86_400_000),
    r"confirmed order (\d+)": lambda h, id: is_note(h, "confirmed", id),
    r"stopped( on line \d+)? with an uncaught (\w+)(?:, after several tries)?": lambda h, line, name: is_note(
        h, "exception", line or "", name
    ),
    r"timed out on a lock that [\w ]+ held": lambda h: is_fact(h, facts.StatementFailed) and "lock" in h.fact.error,
    r"got an error that aborted its transaction \((.*?)\)": lambda h, error: is_fact(
        h, facts.StatementFailed, error=error
    ),
    r"failed to (send the receipt|charge the card|enqueue the job)": lambda h, action: is_fact(
        h, facts.CallFailed, action=action
    ),
    r'used the key (".*?"), which [\w ]+ had already seen': lambda h, key: is_note(h, "key", key),
    r'charged the card with (?:no key|the key ".*?")': lambda h: is_fact(h, facts.SideEffect, kind_="charge"),
    r'sent a receipt with (?:no key|the key ".*?")': lambda h: is_fact(h, facts.SideEffect, kind_="receipt"),
    r"changed (\w+)'s balance from (\d+) to (\d+)": changed_balance,
    r"found no row to change in (\w+)": lambda h, table: is_fact(h, facts.RowsWritten, table=table, count=0),
    r"queried the (\w+) table": lambda h, table: is_fact(h, facts.RowsRead) and table in h.fact.sql,
    r"(inserted|marked) order (\d+)(?: as (\w+))?": lambda h, verb, id, status: wrote(
        h,
        "orders",
        lambda old, new: (
            (bool(old), new.get("order_id"), new.get("status")) == (verb == "marked", int(id), status or "paid")
        ),
    ),
    rf"marked outbox rows? {IDS} as sent": lambda h, ids: (
        wrote_rows(h, "updated", "outbox", ids) and wrote(h, "outbox", lambda old, new: new["sent"])
    ),
    rf"(added|updated|deleted) outbox rows? {IDS}": lambda h, verb, ids: wrote_rows(h, verb, "outbox", ids),
    rf"deleted orders? {IDS}": lambda h, ids: wrote_rows(h, "deleted", "orders", ids),
    r'deleted (".*?") from processed_messages': lambda h, ids: wrote_rows(h, "deleted", "processed_messages", ids),
    r'recorded (".*?") as processed': lambda h, id: wrote_rows(h, "added", "processed_messages", id),
    r"(?:added|updated|deleted) (\d+) rows? (?:to|in|from) (\w+)": lambda h, count, table: (
        is_fact(h, facts.RowsWritten, table=table) and len(h.writes) >= int(count)
    ),
    r"enqueued ([\w-]+)": lambda h, id: is_about(h, facts.Enqueued, id),
    r"delivered ([\w-]+) again": lambda h, id: is_about(h, facts.Claimed, id) and h.fact.attempt > 1,
    r"acked ([\w-]+)": lambda h, id: is_about(h, facts.Acked, id),
    r"dead-lettered ([\w-]+) on attempt (\d+)": lambda h, id, n: is_about(h, facts.DeadLettered, id, attempt=int(n)),
    r"replayed ([\w-]+)(?: after the outage)?": lambda h, id: is_about(h, (facts.Replayed, facts.Enqueued), id),
}
"""What a story can say that its subject did, and a test for the happening that shows it."""

FATES = {
    "was never saved": lambda r, id: not r.statuses(id),
    "had been deleted": lambda r, id: r.statuses(id) and not r.status(id),
    "was never marked as paid": lambda r, id: r.status(id) and "paid" not in r.statuses(id),
    "was no longer marked as paid": lambda r, id: "paid" in r.statuses(id) and r.status(id) != "paid",
}
FATE = f"({'|'.join(FATES)})"

STATEMENTS = {
    # Headlines
    r"it breaks without any fault:": lambda r: not r.faults and not r.failed_calls,
    r"one bad address breaks it:": lambda r: not r.faults and not r.failed_calls,
    r"one (crash|stall|race) breaks it:": lambda r, kind: r.faults == {kind: 1} and not r.failed_calls,
    r"one long stall breaks it:": lambda r: r.faults == {"stall": 1} and len(r.find(facts.ClockAdvanced)) > 1,
    r"one (?:timeout|error) breaks it:": lambda r: r.faults.total() + len(r.failed_calls) == 1,
    r"one outage breaks it:": lambda r: r.faults in ({"outage": 1}, {"timeout": 1}) and r.failed_calls,
    r"one slow commit breaks it:": lambda r: r.faults.total() == 2 and r.faults["late-commit"] == 1,
    r"two faults break it:": lambda r: r.faults.total() + len(r.failed_calls) == 2,
    rf"a race that happens {TIMES} breaks it:": lambda r, count: r.faults == {"race": read_count(count)},
    r"(\w+) loses (\d+) points": lambda r, name, points: r.is_off_by(name, -int(points)),
    r"(\w+) gets (\d+) points too many": lambda r, name, points: r.is_off_by(name, int(points)),
    r"(\w+) gets (\d+) receipts": lambda r, name, count: r.find(facts.SideEffect, kind_="receipt", count=int(count)),
    # Faults
    r"order (\d+) had an address that the mailer always refuses": lambda r, id: (
        "," in r.orders.get(int(id), {"email": ","})["email"]
    ),
    rf"{SERVICE} stayed down for a while": lambda r, service: r.find(facts.Noted, topic="outage", actor=service),
    rf"{SERVICE} stayed down for four days": lambda r, service: r.longest_wait_ms >= FOUR_DAYS_MS,
    r"so did the next (?:(\d+) )?calls?": lambda r, count: len(r.failed_calls) == read_count(count) + 1,
    r"the next (?:(\d+) )?calls? (?:failed|timed out)": lambda r, count: len(r.failed_calls) == read_count(count),
    r"tried again, and was overtaken (once|\d+) more(?: times)?": lambda r, count: (
        r.faults["race"] == read_count(count) + 1
    ),
    r"(\w+) placed order (\d+) days later": lambda r, name, id: (
        NAMES[r.orders[int(id)]["customer_id"]] == name
        and all(h.at_ms >= FOUR_DAYS_MS for h in r.happenings if h.order_id == int(id))
    ),
    r"the customer didn't click Pay again": lambda r: not r.find(facts.Noted, topic="click"),
    r"the customer gave up after (\d+) clicks": lambda r, count: (
        len(r.find(facts.Noted, topic="click")) == int(count) - 1
    ),
    # Points
    r"\w+ never got the points for order (\d+)(, which was saved)?": lambda r, id, _: (
        r.status(id) == "paid" and not r.credits(id)
    ),
    rf"\w+ got the points for order (\d+) {TIMES}(, up to the cap)?": lambda r, id, count, is_capped: (
        len(r.credits(id)) >= read_count(count) and (not is_capped or CAP in r.balances.values())
    ),
    rf"\w+ got points for order (\d+), which {FATE}": lambda r, id, fate: r.credits(id) and FATES[fate](r, id),
    r"(\w+) had (\d+) points instead of (\d+)": lambda r, name, actual, expected: (
        r.balances.get(name, 0) == int(actual) and r.is_off_by(name, int(actual) - int(expected))
    ),
    r"(\w+) had (\d+) points, past the cap of 250": lambda r, name, actual: r.balances[name] == int(actual) > CAP,
    # Receipts
    r"\w+ never got the receipt for order (\d+)(, which was saved)?": lambda r, id, _: (
        r.status(id) == "paid" and not r.effects("receipt", id)
    ),
    rf"\w+ got the receipt for order (\d+) {TIMES}": lambda r, id, count: (
        len(r.effects("receipt", id)) == read_count(count)
    ),
    r"\w+ got the receipt for order (\d+), but was never charged for it": lambda r, id: (
        r.effects("receipt", id) and not r.effects("charge", id)
    ),
    rf"\S+ got a receipt for order (\d+), which {FATE}": lambda r, id, fate: (
        r.effects("receipt", id) and FATES[fate](r, id)
    ),
    r'a receipt for order (\d+) went to (".*?") instead of "(.*?)"': lambda r, id, used, own: (
        r.orders[int(id)]["email"] == own and any(used in effect.description for effect in r.effects("receipt", id))
    ),
    r"the receipt for order (\d+) was never sent, and no dead letter tells anyone about it": lambda r, id: (
        not r.effects("receipt", id) and not r.end.by_name["jobs"].dead
    ),
    # Orders and charges
    rf"\w+ was charged {TIMES} for order (\d+)": lambda r, count, id: len(r.effects("charge", id)) == read_count(count),
    r"order (\d+) was confirmed, but \w+ never paid for it": lambda r, id: (
        r.is_confirmed(id) and not r.effects("charge", id)
    ),
    r"order (\d+) was confirmed before \w+ had paid for it": lambda r, id: (
        r.is_confirmed(id) and r.effects("charge", id)
    ),
    r"order (\d+) was confirmed but isn't in the orders table": lambda r, id: r.is_confirmed(id) and not r.status(id),
    r'order (\d+) was confirmed, but its status was "(\w+)" instead of "paid"': lambda r, id, status: (
        r.is_confirmed(id) and r.status(id) == status
    ),
    r"order (\d+) was saved as paid, but \w+ was never charged for it": lambda r, id: (
        r.status(id) == "paid" and not r.effects("charge", id)
    ),
    r"(\w+ had paid, but )?no click on Pay ever confirmed order (\d+)": lambda r, has_paid, id: (
        not r.is_confirmed(id) and bool(has_paid) == bool(r.effects("charge", id))
    ),
    # The queue
    r"no job was ever enqueued for order (\d+)": lambda r, id: not r.is_enqueued(id),
    r"the message for order (\d+) (?:was never enqueued|never left the outbox)": lambda r, id: (
        not r.is_enqueued(id) and any(wrote(h, "outbox", lambda old, new: id in str(new)) for h in r.committed)
    ),
    r"([\w-]+) kept coming back and was never acked": lambda r, id: (
        sum(claim.job.id == id for claim in r.find(facts.Claimed)) > 1 and not r.has_job(facts.Acked, id)
    ),
    r"([\w-]+) was never claimed": lambda r, id: r.has_job(facts.Enqueued, id) and not r.has_job(facts.Claimed, id),
    r"([\w-]+) was in the dead-letter queue, although nothing was wrong with it": lambda r, id: r.has_job(
        facts.DeadLettered, id
    ),
    r"the same work kept coming back": lambda r: len(r.find(facts.Enqueued)) > len(r.orders),
}
"""What a story can say about the whole run, and a test of the record."""


def list_false_claims(report):
    """Return the parts of a failed report's headline and story that its recording doesn't support."""
    record = Record(report.run)
    cause, _, harm = report.headline.partition(":")
    # A harm without a number only names the story's last sentence in fewer words.
    headline = f"{cause}: {harm}" if re.search(r"\d+ (points|receipts)", harm) else f"{cause}:"
    return list(_Reader(record).read(f"{headline} {report.story}"))


class _Reader:
    """Reads a story from left to right. Its actions must have happened in that order, except after "had already"."""

    def __init__(self, record):
        self.record = record
        self.subject = None
        self.position = 0
        self.is_earlier = False

    def read(self, text):
        while text := text.lstrip():
            if found := _match(STATEMENTS, text):
                match, test = found
                if not test(self.record, *match.groups()):
                    yield match[0]
            elif found := _match(ACTIONS, text):
                match, test = found
                if not self._find_action(test, match):
                    yield f"{self.subject} {match[0]}"
            elif match := re.match(rf"({SUBJECT})\b( had already)?", text, re.IGNORECASE):
                if match[1].lower() != "it":
                    self.subject = match[1].lower()
                self.is_earlier = bool(match[2])
            elif not (match := re.match(FILLER, text, re.IGNORECASE)):
                yield f"unreadable: {text}"
                return
            text = text[match.end() :]

    def _find_action(self, test, match):
        happenings = self.record.happenings
        if "four days" in match[0] and self.record.longest_wait_ms < FOUR_DAYS_MS:
            return False
        for position in range(self.position) if self.is_earlier else range(self.position, len(happenings)):
            happening = happenings[position]
            actors = happening.fact.actor.lower(), getattr(happening.fact, "connection", "").lower(), "the queue"
            if self.subject in actors and test(happening, *match.groups()):
                if not self.is_earlier:
                    self.position = position
                return True
        return False


def _match(rules, text):
    """Return the longest match of a rule at the start of a text, and that rule's test."""
    found = [(match, test) for pattern, test in rules.items() if (match := re.match(pattern, text, re.IGNORECASE))]
    return max(found, key=lambda pair: pair[0].end(), default=None)
