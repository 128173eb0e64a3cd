"""The 30-minute talk, which is the shortest way through the seven demos."""

from tests.markup import parse_html
from webapp.classroom.library import plan_library
from webapp.classroom.plans import lesson_plans
from webapp.classroom.rooms import presentation

DEMOS = ["sync-checkout", "retries", "dead-letters", "redelivery", "idempotent-consumer", "outbox", "fan-out"]


def test_the_talk_runs_the_seven_demos_in_order_in_30_minutes():
    plan = lesson_plans.parse(plan_library.read_bundled_plans()["30-minutes"])
    chapters = dict.fromkeys(item.url.split("?")[0].split("/")[1] for item in plan.items if item.has_run)

    assert [chapter for chapter in chapters if chapter in DEMOS] == DEMOS
    assert sum(item.minutes for item in plan.items) == 30
    assert sum(1 for item in plan.items if item.question) == 2
    assert "two votes" in plan.notes
    assert len(presentation.list_screens(plan)) <= 80


def test_every_runs_text_waits_in_the_talk_and_in_no_other_ready_made_plan():
    texts = plan_library.read_bundled_plans() | plan_library.read_chapter_plans()
    talk = lesson_plans.parse(texts.pop("30-minutes"))

    assert all(item.last_html for item in talk.items if item.has_run)
    assert not any(item.last_html for text in texts.values() for item in lesson_plans.parse(text).items)


def test_teach_leads_a_visitor_to_the_talk(client):
    page = parse_html(client.get("/teach").text)

    assert page.select_one("main a")["href"] == "/teach/plans/30-minutes/present"
    assert page.select_one("main h2").text == "Ready-made plans"
