"""The standard parts of a diagram and of an outcome."""

import pytest

from lessons.authoring import components
from lessons.catalog import contents


@pytest.mark.parametrize(("service", "expected"), [("the mail provider", "bad"), ("the warehouse", "plain")])
def test_effect_wire_only_breaks_for_its_own_service(service, expected):
    moment = contents.scenario("fan-out/one-job").play().at("first-failure")
    assert components.effect_wire(moment, "the worker", service, service=service).tone == expected


def test_a_pending_count_reads_as_progress_and_a_final_one_as_a_verdict():
    run = contents.scenario("outbox").play()
    assert (run.outcome("commit").label, run.outcome().label) == ("0 of 2 receipts so far", "1 receipt, expected 2")
