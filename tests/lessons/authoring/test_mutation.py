import subprocess
import sys

import pytest

from lessons.authoring import mutation
from lessons.authoring.mutation import Mutant
from lessons.chapters.c09_testing.mutants import EXTRA_TESTS, MUTANTS, QUEUE_TESTS, failing_tests, try_extra_test

LEASE_TEST = "test_job_is_redelivered_when_its_lease_expires"


def test_the_chapters_tests_pass_on_the_reference_code():
    results = mutation.run_tests(QUEUE_TESTS) + mutation.run_tests("chapters/c09_testing/handler_tests.py")
    assert [result.passed for result in results] == [True] * 6


@pytest.mark.parametrize("mutant", MUTANTS.values(), ids=MUTANTS)
def test_every_mutant_can_be_caught(mutant):
    if not failing_tests(mutant):
        trials = [try_extra_test(test, mutant) for test in mutation.list_tests(EXTRA_TESTS)]
        assert any(original.passed and not mutated.passed for original, mutated in trials)


def test_mutants_linked_from_the_text_behave_as_it_says():
    assert failing_tests(MUTANTS["lease-late"]) == [LEASE_TEST]
    assert failing_tests(MUTANTS["duplicate-replaces"]) == []


def test_failure_points_at_the_line_in_the_test():
    (failure,) = [result for result in mutation.run_tests(QUEUE_TESTS, MUTANTS["dead-late"]) if not result.passed]
    line = (mutation.LESSONS / QUEUE_TESTS).read_text().splitlines()[failure.line - 1]
    assert (failure.test, failure.error) == (
        "test_last_failure_moves_the_job_to_the_dead_letter_queue",
        "AssertionError",
    )
    assert failure.source == line.strip() == 'assert queue.fail(queue.claim().token, "503") == "dead"'


def test_mutant_does_not_leak_into_the_reference_code():
    run_uncached = mutation.run_tests.__wrapped__
    run_uncached(QUEUE_TESTS, MUTANTS["dead-late"])
    assert all(result.passed for result in run_uncached(QUEUE_TESTS))


@pytest.mark.parametrize("text", ["not in the file", "self.jobs"])
def test_replacement_must_match_exactly_once(text):
    with pytest.raises(ValueError, match="once"):
        Mutant("example", "Example", "reference/job_queue.py", {text: ""}).mutated_source()


def test_assertions_still_run_when_python_is_optimized():
    script = "from lessons.chapters.c09_testing.mutants import *; print(*failing_tests(MUTANTS['lease-late']))"
    output = subprocess.check_output([sys.executable, "-O", "-c", script], cwd=mutation.LESSONS.parent, text=True)
    assert output.split() == [LEASE_TEST]
