"""Scenario names next to the application's own routes."""

from dataclasses import make_dataclass, replace

import pytest

from lessons.authoring import params
from lessons.catalog import contents
from webapp.app import SlugConflictError
from webapp.content import markdown

SIMILAR_TO_A_ROUTE = pytest.mark.parametrize("name", ["stream-replay", "streamed-order", "compare-and-set"])


@SIMILAR_TO_A_ROUTE
def test_a_scenario_name_can_start_with_the_name_of_a_route(app, name):
    match = app.url_map.bind("localhost").match
    assert match(f"/redelivery/{name}") == ("chapters.chapter", {"path": f"redelivery/{name}"})
    assert match(f"/redelivery/{name}/stream") == ("run_api.stream", {"path": f"redelivery/{name}"})


@SIMILAR_TO_A_ROUTE
def test_a_link_to_such_a_scenario_moves_the_stage(app, name):
    with app.test_request_context():
        assert "data-stage" in markdown.render(f"[run](/redelivery/{name})", "", "redelivery")
        assert "data-stage" not in markdown.render("[compare](/redelivery/compare)", "", "redelivery")


def test_a_scenario_with_the_name_of_a_route_is_reported_at_startup(make_app, monkeypatch):
    chapter = contents.chapter("redelivery")
    renamed = replace(chapter, scenarios=(replace(chapter.scenarios[0], name="stream"),))
    monkeypatch.setattr(contents, "pages", lambda: (renamed,))

    with pytest.raises(SlugConflictError, match="/redelivery/stream; rename the scenario"):
        make_app()


def test_a_setting_with_the_name_of_a_pages_own_field_is_reported_at_startup(make_app, monkeypatch):
    chapter = contents.chapter("redelivery")
    settings = make_dataclass("Settings", [("pace_ms", int, params.duration("1s", label="Pace"))], frozen=True)
    changed = replace(chapter, scenarios=(replace(chapter.scenarios[0], Params=settings),))
    monkeypatch.setattr(contents, "pages", lambda: (changed,))

    with pytest.raises(SlugConflictError, match="rename the setting pace_ms"):
        make_app()
