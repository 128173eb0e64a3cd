from dataclasses import replace

import pytest

from lessons.catalog import contents
from webapp.stage.edited_run import (
    EDITED_INTRO,
    NO_DIAGRAM,
    NO_OUTCOME,
    EditedRun,
    StepSummary,
    find_difference,
    summarize,
)

STEP = StepSummary(0, "Worker A claims job-1.", "attempt=1", "")


@pytest.mark.parametrize("change", [{"at_ms": 1}, {"caption": "Other."}, {"details": "attempt=2"}, {"output": "hi"}])
def test_first_difference_is_found(change):
    changed = STEP._replace(**change)

    assert find_difference([STEP] * 3, [STEP, changed, changed]).step == 2


def test_runs_of_different_lengths_differ():
    assert find_difference([STEP] * 2, [STEP] * 2) is None
    assert find_difference([STEP] * 3, [STEP] * 2).step == 2
    assert find_difference([STEP] * 2, [STEP] * 3).step == 3


def test_stage_survives_a_diagram_and_an_outcome_that_cannot_handle_the_run():
    def fail(moment):
        raise KeyError("worker C")

    scenario = replace(contents.scenario("redelivery"), diagram=fail, outcome=fail, caption=fail, actions=fail)

    html = EditedRun(scenario, scenario.Params(), []).render("step=999")

    assert NO_DIAGRAM in html
    assert NO_OUTCOME.label in html
    assert "emails Ada" in html


def test_only_an_unchanged_run_keeps_the_intro_that_describes_the_original():
    scenario = contents.scenario("redelivery/prefetch")
    original = summarize(scenario.play())

    assert EditedRun(scenario, scenario.Params(), original).run.caption(1) == scenario.intro
    assert EditedRun(scenario, scenario.Params(ack="after"), original).run.caption(1) == EDITED_INTRO
