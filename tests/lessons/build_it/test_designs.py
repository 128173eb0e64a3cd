"""The check accepts correct designs, however odd, and rejects wrong ones in the round that first exposes them.

A design is the sample solution with some of its functions redefined.
"""

from dataclasses import replace
from textwrap import dedent

import pytest

from lessons.build_it import hints
from lessons.build_it.promises import PROMISES
from lessons.build_it.report import check
from lessons.build_it.rounds import ROUNDS
from lessons.catalog.excerpts import read_source

HELPERS = """
import json, random, sqlite3, time, uuid

def credit(db, order, id=None):
    with transaction(db):
        if mark_processed(db, id or order["order_id"]):
            add_points(db, order)

def email(mailer, order):
    mailer.send_receipt(order, idempotency_key=order["order_id"])

def is_saved(db, order):
    return db.execute("SELECT 1 FROM orders WHERE order_id = ?", [order["order_id"]]).fetchone()

def is_processed(db, order):
    return db.execute("SELECT 1 FROM processed_messages WHERE message_id = ?", [order["order_id"]]).fetchone()

def orders(db, where, *values):
    db.row_factory = sqlite3.Row
    return [dict(row) for row in db.execute(f"SELECT * FROM orders WHERE {where}", values)]
"""


def define(signature, body):
    return f"def {signature}:\n" + "".join(f"    {line}\n" for line in dedent(body).strip("\n").splitlines())


def checkout(body):
    return define("checkout(db, queue, order)", body)


def relay(body):
    return define("relay(db, queue)", body)


def worker(body):
    """Define a worker whose body starts with a claimed `job` and its `order`."""
    claim = "if not (job := queue.claim()):\n    return\norder = job.payload\n"
    return define("worker(db, queue, mailer)", claim + dedent(body).strip("\n"))


def source_of(design):
    return "\n".join([read_source("build_it/versions/with_receipts.py"), HELPERS, design])


SAVE_ONLY = checkout("save_order(db, order)")
FINISH = "email(mailer, order); queue.ack(job.token)"

# name -> (the first round that it fails, the promise that it breaks, the design)
WRONG = {
    "order never saved": (1, "saved", checkout("queue.enqueue('paid', order)")),
    "commit forgotten": (1, "saved", checkout("db.execute('BEGIN'); save_order(db, order)")),
    "no ack": (1, "drains", worker("credit(db, order)")),
    "fail instead of ack": (1, "drains", worker("credit(db, order); queue.fail(job.token, 'done')")),
    "relay never marks": (1, "drains", relay("for _, type, order in unsent_messages(db): queue.enqueue(type, order)")),
    "hash of a string as the ID": (1, "points", worker(f"credit(db, order, hash(json.dumps(order))); {FINISH}")),
    "duplicate never acked": (1, "drains", worker("""
        with transaction(db):
            if not mark_processed(db, order["order_id"]):
                return
            add_points(db, order)
        queue.ack(job.token)
    """)),
    "IntegrityError not caught": (1, "drains", worker("""
        with transaction(db):
            db.execute("INSERT INTO processed_messages VALUES (?)", [order["order_id"]])
            add_points(db, order)
        queue.ack(job.token)
    """)),
    "ack first": (1, "points", worker("queue.ack(job.token); credit(db, order)")),
    "ack inside the transaction": (1, "points", worker("""
        with transaction(db):
            if mark_processed(db, order["order_id"]):
                add_points(db, order)
            queue.ack(job.token)
    """)),
    "deduplication in a global set": (1, "points", "seen = set()\n" + worker("""
        if order["order_id"] not in seen:
            add_points(db, order)
            seen.add(order["order_id"])
        queue.ack(job.token)
    """)),
    "deduplication by customer": (1, "points", worker(f"credit(db, order, order['customer_id']); {FINISH}")),
    "deduplication by amount": (1, "points", worker(f"credit(db, order, order['total_kobo']); {FINISH}")),
    "deduplication by attempt": (1, "points", worker(f"job.attempts == 1 and add_points(db, order); {FINISH}")),
    "deduplication by the job's token": (1, "points", worker(f"credit(db, order, job.token); {FINISH}")),
    "deduplication by a random ID": (1, "points", worker(f"credit(db, order, str(uuid.uuid4())); {FINISH}")),
    "marked without a transaction": (1, "points", worker(f"""
        if mark_processed(db, order["order_id"]):
            add_points(db, order)
        db.commit()
        {FINISH}
    """)),
    "every customer credited": (1, "points", worker(f"""
        with transaction(db):
            if mark_processed(db, order["order_id"]):
                db.execute("UPDATE loyalty SET points = points + ?", [points_for(order)])
        {FINISH}
    """)),
    "outbox IDs reused": (
        1,
        "points",
        "SCHEMA = 'CREATE TABLE events (id INTEGER PRIMARY KEY, body)'\n"
        + checkout("""
            with db:
                save_order(db, order)
                db.execute('INSERT INTO events (body) VALUES (?)', [json.dumps(order)])
        """)
        + relay("""
            for id, body in db.execute("SELECT * FROM events"):
                queue.enqueue("paid", json.loads(body), id)
                db.execute("DELETE FROM events WHERE id = ?", [id])
        """)
        + worker(f"credit(db, order, job.id); {FINISH}"),
    ),
    "enqueue before the transaction": (2, "unsaved", checkout("queue.enqueue('paid', order); save_order(db, order)")),
    "enqueue inside the transaction": (2, "unsaved", checkout("""
        with db:
            save_order(db, order)
            queue.enqueue('paid', order)
    """)),
    "enqueue after the transaction": (2, "points", checkout("save_order(db, order); queue.enqueue('paid', order)")),
    "outbox row outside the transaction": (2, "points", checkout("""
        save_order(db, order)
        add_to_outbox(db, 'paid', order)
    """)),
    "relay marks first": (2, "points", relay("""
        for id, type, order in unsent_messages(db):
            mark_sent(db, id)
            queue.enqueue(type, order)
    """)),
    "relay marks the batch after each row": (2, "points", relay("""
        for id, type, order in unsent_messages(db):
            queue.enqueue(type, order)
            db.execute("UPDATE outbox SET sent = 1")
    """)),
    "relay uses a random job ID": (2, "points", relay("""
        for id, type, order in unsent_messages(db):
            queue.enqueue(type, order, id=uuid.uuid4().hex)
            mark_sent(db, id)
    """) + worker(f"credit(db, order, job.id); {FINISH}")),
    "points in checkout, with no receipt": (3, "receipt", checkout("""
        with db:
            save_order(db, order)
            add_points(db, order)
    """)),
    "relay swallows errors": (3, "points", relay("""
        for id, type, order in unsent_messages(db):
            try:
                queue.enqueue(type, order)
            except Exception:
                pass
            mark_sent(db, id)
    """)),
    "ack in finally": (3, "receipt", worker("""
        try:
            credit(db, order)
            email(mailer, order)
        finally:
            queue.ack(job.token)
    """)),
    "email with no key": (3, "receipt", worker("credit(db, order); mailer.send_receipt(order); queue.ack(job.token)")),
    "attempt number in the key": (3, "receipt", worker("""
        credit(db, order)
        mailer.send_receipt(order, f"{order['order_id']}-{job.attempts}")
        queue.ack(job.token)
    """)),
    "job ID as the key": (3, "receipt", worker("""
        credit(db, order)
        mailer.send_receipt(order, job.id)
        queue.ack(job.token)
    """)),
    "address as the key": (3, "receipt", worker("""
        credit(db, order)
        mailer.send_receipt(order, order['email'])
        queue.ack(job.token)
    """)),
    "email only on the first delivery": (3, "receipt", worker("""
        if not is_processed(db, order):
            credit(db, order)
            email(mailer, order)
        queue.ack(job.token)
    """)),
    "mail error treated as permanent": (3, "receipt", worker(f"""
        credit(db, order)
        try:
            {FINISH}
        except ConnectionError as error:
            queue.fail(job.token, error, permanent=True)
    """)),
    "check outside the transaction": (4, "points", worker(f"""
        if not is_processed(db, order):
            with transaction(db):
                mark_processed(db, order["order_id"])
                add_points(db, order)
        {FINISH}
    """)),
    "check, then insert, inside the transaction": (4, "points", worker(f"""
        with transaction(db):
            if not is_processed(db, order):
                add_points(db, order)
                mark_processed(db, order["order_id"])
        {FINISH}
    """)),
    "balance read, then written": (4, "points", worker(f"""
        id = order["customer_id"]
        with transaction(db):
            (balance,) = db.execute("SELECT points FROM loyalty WHERE customer_id = ?", [id]).fetchone()
            if mark_processed(db, order["order_id"]):
                db.execute("UPDATE loyalty SET points = ? WHERE customer_id = ?", [balance + points_for(order), id])
        {FINISH}
    """)),
    "relay marks rows that it hasn't read": (4, "points", relay("""
        for id, type, order in unsent_messages(db):
            queue.enqueue(type, order)
        db.execute("UPDATE outbox SET sent = 1 WHERE NOT sent")
    """)),
    "relay remembers the highest order ID": (
        4,
        "points",
        "SCHEMA = 'CREATE TABLE position (id); INSERT INTO position VALUES (0)'\n" + SAVE_ONLY + relay("""
            for order in orders(db, "order_id > (SELECT id FROM position)"):
                queue.enqueue("paid", order)
                db.execute("UPDATE position SET id = ?", [order["order_id"]])
        """),
    ),
    "worker drops a job that arrives before the commit": (
        4,
        "points",
        checkout("with db: save_order(db, order); queue.enqueue('paid', order)") + worker("""
            if is_saved(db, order):
                credit(db, order)
                email(mailer, order)
            queue.ack(job.token)
        """),
    ),
    "any error counts as a duplicate": (4, "points", worker(f"""
        try:
            with transaction(db):
                db.execute("INSERT INTO processed_messages VALUES (?)", [order["order_id"]])
                add_points(db, order)
        except Exception:
            pass
        {FINISH}
    """)),
    "checkout swallows database errors": (4, "saved", checkout("""
        try:
            with transaction(db):
                save_order(db, order)
                add_to_outbox(db, "paid", order)
        except sqlite3.Error:
            pass
    """)),
    "gives up after one retry": (4, "receipt", worker("""
        credit(db, order)
        for attempt in range(2):
            try:
                email(mailer, order)
                break
            except OSError:
                time.sleep(60)
        queue.ack(job.token)
    """)),
}  # fmt: skip

CORRECT = {
    "relay deletes rows": relay("""
        for id, type, order in unsent_messages(db):
            queue.enqueue(type, order)
            db.execute("DELETE FROM outbox WHERE id = ?", [id])
    """),
    "rows as dictionaries": "publish = relay\n" + relay("""
        db.row_factory = lambda cursor, row: {column[0]: value for column, value in zip(cursor.description, row)}
        publish(db, queue)
    """),
    "flag on the order": "SCHEMA = 'ALTER TABLE orders ADD credited DEFAULT 0'\n" + worker(f"""
        with db:
            if db.execute("UPDATE orders SET credited = 1 WHERE order_id = :order_id AND NOT credited", order).rowcount:
                add_points(db, order)
        {FINISH}
    """),
    "IntegrityError caught": worker(f"""
        try:
            with transaction(db):
                db.execute("INSERT INTO processed_messages VALUES (?)", [order["order_id"]])
                add_points(db, order)
        except sqlite3.IntegrityError:
            pass
        {FINISH}
    """),
    "relay sweeps the orders table": SAVE_ONLY + relay("""
        for order in orders(db, "CAST(order_id AS TEXT) NOT IN (SELECT * FROM processed_messages)"):
            queue.enqueue("paid", order, order["order_id"])
    """) + worker("email(mailer, order); credit(db, order); queue.ack(job.token)"),
    "no queue at all": SAVE_ONLY + define("worker(db, queue, mailer)", """
        for order in orders(db, "CAST(order_id AS TEXT) NOT IN (SELECT * FROM processed_messages) LIMIT 1"):
            email(mailer, order)
            credit(db, order)
    """),
    "outbox ID as the job ID and the key": relay("""
        with transaction(db):
            for id, type, order in unsent_messages(db):
                mark_sent(db, id)
                queue.enqueue(type, order, f"outbox-{id}")
    """) + worker("credit(db, order, job.id); mailer.send_receipt(order, job.id); queue.ack(job.token)"),
    "outbox, with a shortcut inside the transaction": checkout("""
        with transaction(db):
            save_order(db, order)
            add_to_outbox(db, "paid", order)
            queue.enqueue("paid", order)
    """) + worker("""
        if is_saved(db, order):
            credit(db, order)
            email(mailer, order)
        queue.ack(job.token)
    """),
    "sweeper for an idle queue": checkout("save_order(db, order); queue.enqueue('paid', order)") + relay("""
        if not queue.pending:
            for order in orders(db, "CAST(order_id AS TEXT) NOT IN (SELECT * FROM processed_messages)"):
                queue.enqueue("paid", order)
    """) + worker("email(mailer, order); credit(db, order); queue.ack(job.token)"),
    "points in checkout, receipt by outbox": checkout("""
        with db:
            db.execute("BEGIN")
            save_order(db, order)
            add_points(db, order)
            add_to_outbox(db, "receipt", order)
    """) + worker(FINISH),
    "one job for each effect": checkout("""
        db.execute("begin")
        save_order(db, order)
        db.executemany("INSERT INTO outbox (type, payload) VALUES (?, ?)", [(t, json.dumps(order)) for t in "ab"])
        db.commit()
    """) + worker("credit(db, order) if job.type == 'a' else email(mailer, order); queue.ack(job.token)"),
    "email inside the transaction, and failures reported": worker("""
        try:
            with transaction(db):
                if mark_processed(db, order["order_id"]):
                    email(mailer, order)
                    add_points(db, order)
        except Exception as error:
            queue.fail(job.token, error)
        else:
            queue.ack(job.token)
    """),
    "endless retries with a bare except": define("retry(function, *args)", """
        while True:
            try:
                return function(*args)
            except:
                time.sleep(random.random())
    """) + worker("retry(credit, db, order); retry(email, mailer, order); retry(queue.ack, job.token)"),
    "balance recomputed from the orders": worker(f"""
        db.execute('''UPDATE loyalty SET points = (
            SELECT COALESCE(SUM(total_kobo / 10000), 0) FROM orders WHERE orders.customer_id = loyalty.customer_id)''')
        {FINISH}
    """),
    "balance as a view of the orders": dedent('''
        SCHEMA = """
        DROP TABLE loyalty;
        CREATE VIEW loyalty AS SELECT customer_id, SUM(total_kobo / 10000) AS points FROM orders GROUP BY customer_id;
        """
    ''') + worker(FINISH),
    "triggers and a table without row IDs": dedent('''
        SCHEMA = """
        CREATE TABLE Ledger (order_id PRIMARY KEY, customer_id, points) WITHOUT ROWID;
        CREATE TRIGGER pay AFTER INSERT ON Ledger BEGIN
            UPDATE loyalty SET points = points + NEW.points WHERE customer_id = NEW.customer_id;
        END;
        """
    ''') + worker(f"""
        db.execute("INSERT OR IGNORE INTO Ledger VALUES (:order_id, :customer_id, :total_kobo / 10000)", order)
        {FINISH}
    """),
    "table created on demand, with a cursor and a savepoint": worker(f"""
        db.executescript("CREATE TABLE IF NOT EXISTS done (id UNIQUE); -- once; no more")
        cursor = db.cursor()
        cursor.execute("SAVEPOINT credit")
        add_points(db, order)
        if not cursor.execute("INSERT OR IGNORE INTO done VALUES (?) RETURNING id", [order["order_id"]]).fetchall():
            cursor.execute("ROLLBACK TO credit")
        cursor.execute("RELEASE credit")
        cursor.close()
        {FINISH}
    """),
    "relay leases rows by SQL time": "SCHEMA = 'ALTER TABLE outbox ADD leased_until DEFAULT 0'\n" + relay("""
        for id, type, payload in db.execute('''
            UPDATE outbox SET leased_until = datetime('now', '+5 minutes')
            WHERE NOT sent AND leased_until < CURRENT_TIMESTAMP RETURNING id, type, payload'''):
            queue.enqueue(type, json.loads(payload))
            mark_sent(db, id)
    """),
    "duplicates found by counting changes": worker(f"""
        with transaction(db):
            changes = db.total_changes
            mark_processed(db, order["order_id"])
            if db.total_changes > changes:
                add_points(db, order)
        {FINISH}
    """),
    "relay polls once a second": "publish, due = relay, 0\n" + relay("""
        global due
        if time.perf_counter() >= due:
            due = time.perf_counter() + 1
            publish(db, queue)
    """),
    "relay writes a heartbeat": dedent("""
        from datetime import datetime
        SCHEMA = "CREATE TABLE beats (at)"
        publish = relay
    """) + relay("""
        db.execute("INSERT INTO beats VALUES (?)", [datetime.now().isoformat()])
        publish(db, queue)
    """),
    "classes, logging and a draining loop": dedent("""
        import dataclasses, logging

        @dataclasses.dataclass
        class Worker:
            handled: "int" = 0

            def __call__(self, db, queue, mailer):
                for job in iter(queue.claim, None):
                    logging.getLogger("shop").debug("handling %s", job)
                    print(job.id)
                    credit(db, job.payload)
                    email(mailer, job.payload)
                    queue.ack(job.token)
                    self.handled += 1

        worker = Worker()
    """),
}  # fmt: skip


@pytest.mark.parametrize("name", WRONG)
def test_wrong_design_passes_until_the_round_that_exposes_it(name, render_every_step):
    number, promise, design = WRONG[name]

    reports = [check(source_of(design), round) for round in ROUNDS[:number]]

    assert [report.status for report in reports] == ["passed"] * (number - 1) + ["failed"], reports[-1].story
    report = reports[-1]
    assert report.promise == PROMISES[promise]
    assert report.run.outcome().status == "bad"
    assert report.run.outcome().label.lower() in report.headline.lower()
    assert len(report.marks) == len(report.faults)
    render_every_step(report.run)


def test_swallowed_database_error_gets_a_hint_of_its_own():
    *_, design = WRONG["any error counts as a duplicate"]

    assert check(source_of(design), ROUNDS[3]).hint == hints.SWALLOWED_ERROR


@pytest.mark.parametrize("max_faults", [1, pytest.param(2, marks=pytest.mark.slow)])
@pytest.mark.parametrize("name", CORRECT)
def test_correct_design_survives_every_kind_of_fault(name, max_faults, render_every_step):
    report = check(source_of(CORRECT[name]), replace(ROUNDS[-1], max_faults=max_faults))

    assert report.status == "passed", report.story
    render_every_step(report.run)


@pytest.mark.parametrize("round", ROUNDS, ids=lambda round: round.slug)
def test_start_passes_the_previous_round_and_only_the_solution_passes_this_one(round):
    start, solution = (read_source(f"build_it/versions/{name}.py") for name in (round.start, round.solution))
    previous = ROUNDS[round.number - 2] if round.number > 1 else replace(round, max_faults=0)

    assert check(start, previous).status == "passed"
    assert check(start, round).status == "failed"
    assert check(solution, round).status == "passed"
