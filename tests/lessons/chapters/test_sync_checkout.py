import pytest

from lessons.catalog import contents
from lessons.chapters.c01_sync_checkout.diagram import checkout_box, request_spans
from lessons.simulation import facts


def play(name, **settings):
    return contents.chapter("sync-checkout").scenario(name).play(**settings)


def responses(run):
    return [(step.fact.value, step.at_ms) for step in run.end.steps(facts.Noted, topic="response")]


def effects(run):
    return [fact.kind for fact in run.end.facts(facts.SideEffect)]


def test_a_failed_email_turns_a_paid_order_into_an_error():
    run = play("inline")
    assert effects(run) == ["charge", "invoice"]
    assert responses(run) == [(500, 100)]
    assert run.outcome().status == "bad"


@pytest.mark.parametrize(("outage", "charges"), [("mail", 2), ("none", 1), ("payments", 0)])
def test_ada_pays_twice_only_if_the_request_fails_after_the_charge(outage, charges):
    assert effects(play("pay-again", outage=outage)).count("charge") == charges


@pytest.mark.parametrize(("name", "waited_ms"), [("inline", 2_040), ("queued", 10)])
def test_a_slow_pdf_only_delays_the_inline_response(name, waited_ms):
    assert responses(play(name, outage="none", pdf_ms=2_000)) == [(201, waited_ms)]


def test_a_call_is_not_drawn_as_a_success_before_it_fails():
    run = play("inline")
    failure = run.end.steps(facts.CallFailed)[0].number
    assert [request_spans(run.at(step))[2].tone for step in (failure - 1, failure)] == ["waiting", "bad"]


def test_a_queued_receipt_survives_the_outage():
    run = play("queued")
    assert responses(run) == [(201, 10)]
    assert len(run.end.steps(facts.CallFailed)) == 1
    assert effects(run) == ["charge", "invoice", "receipt"]
    assert run.outcome().status == "good"


@pytest.mark.parametrize(
    ("name", "step", "expected"),
    [
        ("inline", "last", [(0, 10), (10, 60), (70, 30), (0, 100)]),
        ("pay-again", "second-charge", [(0, 10), (0, 10)]),
        ("queued", "last", [(0, 10), (0, 10)]),
    ],
)
def test_the_spans_show_only_the_work_of_the_latest_request(name, step, expected):
    assert [call for span in request_spans(play(name).at(step)) for call in span.calls] == expected


def test_both_choices_of_pdf_time_are_drawn_to_the_same_scale():
    scenario = contents.scenario("sync-checkout")
    [control] = scenario.controls

    def charge_bar(pdf):
        run = scenario.play(pdf_ms=scenario.parse({"pdf": pdf}).pdf_ms)
        shapes = checkout_box(run.end).figure.draw(400, 160)
        return next(shape for shape in shapes if getattr(shape, "solid", False))

    quick, slow = control.values
    assert charge_bar(quick) == charge_bar(slow)


def test_the_badge_agrees_with_adas_screen_once_she_has_her_confirmation():
    run = play("queued")
    [confirmed] = run.end.steps(facts.Noted, topic="response")
    [sent] = run.end.steps(facts.SideEffect, kind="receipt")
    outcomes = [run.outcome(step) for step in (confirmed.number - 1, confirmed.number, sent.number - 1, sent.number)]

    assert [each.label for each in outcomes] == ["Order in progress", "Receipt pending", "Receipt pending", "Confirmed"]
    assert {each.status for each in outcomes} == {"pending"}
