"""Reusing a loaded file changes no run and no verdict. `test_designs.py` also compares runs, in its long searches."""

import pytest

from lessons.build_it.memory import CopyPool
from lessons.build_it.report import check
from lessons.build_it.rounds import ROUNDS
from tests.lessons.build_it.designs import CORRECT, WRONG, receipt, source_of
from tests.lessons.build_it.memory_cases import CASES, check_case

SETUP = """
import logging
log = logging.getLogger("test-memory")
def setup():
    log.keys = {}
setup()
"""


@pytest.mark.parametrize("name", CASES)
def test_process_inherits_nothing_from_the_previous_user_of_its_copy(name):
    check_case(name)


def test_crash_loses_what_the_top_level_resets_on_a_shared_object():
    design = SETUP + receipt("finish(queue, mailer, job, log.keys.setdefault(job.id, uuid.uuid4()))")

    assert "2 receipts" in check(source_of(design), ROUNDS[0]).headline


def test_state_on_a_shared_object_doesnt_leak_into_the_next_run():
    design = SETUP + receipt("""
        if job.id not in log.keys:
            email(mailer, order)
            log.keys[job.id] = True
        queue.ack(job.token)
    """)

    assert check(source_of(design), ROUNDS[0]).status == "passed"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("design", "number"),
    [
        *(pytest.param(design, number, id=name) for name, (number, _, design) in WRONG.items()),
        # A pass of the last round without reuse can take a minute.
        *(pytest.param(design, 3, id=name) for name, design in CORRECT.items()),
    ],
)
def test_verdict_is_the_same_without_reuse(design, number, monkeypatch):
    def find_verdict():
        report = check(source_of(design), ROUNDS[number - 1])
        return report.status, report.promise, report.faults, report.notes

    with_reuse = find_verdict()
    # Now every process loads the file, and the search skips nothing on the grounds that no process remembers anything.
    monkeypatch.setattr(CopyPool, "start_reusing", lambda pool, runtime: None)

    assert find_verdict() == with_reuse
