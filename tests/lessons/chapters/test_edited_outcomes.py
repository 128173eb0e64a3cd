"""An outcome describes what a run did, even after a learner has edited the program."""

import sys
from pathlib import Path

import pytest

from lessons.catalog import contents
from lessons.chapters.c01_sync_checkout.diagram import request_spans
from lessons.simulation import facts

SEND_ORDER = "mailer.send_receipt(order)"
SEND_JOB = "mailer.send_receipt(job.payload)"
PUBLISH_AGAIN = 'run("checkout", checkout, ORDER, subscribers)  # the producer retries'


@pytest.fixture
def play_edited(monkeypatch):
    """Return a function that plays a scenario with some text replaced throughout its programs.py."""

    def play(slug, old, new, **settings):
        scenario = contents.scenario(slug)
        file = scenario.play().recording.program.file
        module = sys.modules["lessons." + file.removesuffix(".py").replace("/", ".")]
        source = Path(module.__file__).read_text(encoding="utf-8")
        assert old in source
        for code in compile(source.replace(old, new), module.__file__, "exec").co_consts:
            if function := getattr(module, getattr(code, "co_name", ""), None):
                monkeypatch.setattr(function, "__code__", code)
        return scenario.play(**settings)

    return play


@pytest.mark.parametrize(
    ("slug", "old", "new", "status", "fact"),
    [
        ("sync-checkout", SEND_ORDER, "card.charge(order)", "bad", "saw a confirmation"),
        ("sync-checkout", SEND_ORDER, "pass", "bad", "no receipt"),
        ("sync-checkout/queued", "card.charge(order)", "pass", "bad", "wasn't charged"),
        ("job-queue", "queue, ORDER, None", "queue, {'order_id': 7777}, None", "good", "order 7777"),
        ("job-queue", "queue.ack(job.token)", "None", "bad", "job-1"),
        ("retries", SEND_JOB, f"{SEND_JOB}; {SEND_JOB}", "bad", "twice"),
        ("retries/crowd", "1001 + jobs", "1011", "good", "Every receipt"),
        ("retries/crowd", '{"order_id": order_id}', '{"order_id": 7}', "bad", "for 1 order"),
        ("dead-letters", '"bola.example.com"', '"bola@example.com"', "bad", "the invoice (4 failed attempts)"),
        ("dead-letters/poison", "if not queue.pending:", "if True:", "bad", "crashed once"),
        ("dead-letters", "renderer.render(job.payload)", "None", "bad", "1 dead letter"),
        ("redelivery", SEND_JOB, f"{SEND_JOB}; {SEND_JOB}", "bad", "4 receipts for order 1001"),
        ("redelivery/deploy", "    run_processes()", "    pass", "bad", "0 invoices"),
        (
            "idempotent-consumer/crash-between-writes",
            "asdict(PAID)",
            "asdict(replace(PAID, amount_kobo=50_000))",
            "bad",
            "her 5 points",
        ),
        (
            "outbox/dual-write",
            "queue, ADA)",
            "queue, {**BOLA, 'order_id': 7777})",
            "bad",
            "7777 is saved without a message, so Bola",
        ),
        ("idempotent-consumer/idempotency-key", "queue.claim()", "None", "bad", "never delivered"),
        ("outbox", SEND_JOB, f"{SEND_JOB}; {SEND_JOB}", "bad", "twice"),
        ("fan-out", PUBLISH_AGAIN, f"for _ in range(2): {PUBLISH_AGAIN}", "good", "3 times"),
        ("fan-out/old-update", "page.update(change)", "pass", "bad", "never updated"),
        ("fan-out/old-update", '"version": 1', '"version": 3', "good", "“paid”"),
        ("fan-out/old-update", '"shipped"', '"delivered"', "bad", "“delivered”"),
    ],
)
def test_the_outcome_follows_an_edit(play_edited, slug, old, new, status, fact):
    outcome = play_edited(slug, old, new).outcome()

    assert outcome.status == status
    assert fact in outcome.summary


def test_a_duplicate_receipt_does_not_make_up_for_a_missing_one(play_edited):
    report = 'print("receipts sent:", mailer.sent)'
    outcome = play_edited("redelivery", report, 'queue.enqueue("send-receipt", {"order_id": 1002})').outcome()

    assert (outcome.status, outcome.label) == ("bad", "1 receipt missing")


def test_duplicate_invoices_do_not_make_up_for_missing_ones(play_edited):
    render = "invoices.render(job.payload)"
    outcome = play_edited("redelivery/prefetch", render, f"{render}; {render}", prefetch=2).outcome()

    assert (outcome.status, outcome.label) == ("bad", "2 invoices missing")
    assert "Orders 1003 and 1004 were invoiced more than once." in outcome.summary


def test_a_commit_without_the_points_does_not_claim_to_save_them(play_edited):
    run = play_edited(
        "idempotent-consumer/crash-between-writes", "add_points(db, message)", "pass", writes="together", crash="none"
    )

    assert "points" not in run.caption(run.end.latest(facts.Committed).number)


def test_the_comparison_also_judges_the_idempotent_consumer(play_edited):
    run = play_edited("idempotent-consumer", "idempotent_credit, db, message, now", "lambda: None", deliveries=1)

    assert (run.outcome().status, run.outcome().label) == ("bad", "0 points, expected 204")


def test_the_checkout_diagram_shows_both_charges_of_one_request(play_edited):
    run = play_edited("sync-checkout", SEND_ORDER, "card.charge(order)")

    assert request_spans(run.end)[0].calls == [(0, 10), (70, 10)]


def test_the_diagram_does_not_say_that_checkout_enqueues_first_once_it_saves_first(play_edited):
    enqueue = 'queue.enqueue("send-receipt", ADA)'
    save = 'db.execute("INSERT INTO orders VALUES (:order_id, :email, :total_kobo)", ADA)'
    wait = "\n        yield wait(100)  # the database is busy\n        "
    run = play_edited("outbox/enqueue-first", enqueue + wait + save, save + wait + enqueue)

    assert [wire.label for wire in run.scenario.diagram(run.end).wires[:2]] == ["enqueue", "save"]
