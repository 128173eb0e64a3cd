"""Small, plausible bugs to plant in the reference code."""

from lessons.authoring.mutation import Mutant, Result, list_tests, run_tests

QUEUE_TESTS = "chapters/c09_testing/queue_tests.py"
EXTRA_TESTS = "chapters/c09_testing/extra_tests.py"

QUEUE = "reference/job_queue.py"
BACKOFF = "reference/backoff.py"

COUNT_ATTEMPT = "                job.attempts += 1\n"
SAVE_ERROR = "        job.last_error = error\n"
LEASE_END = "now + self.options.visibility_ms"
LIMIT = "job.attempts >= self.options.max_attempts"

MUTANTS = {mutant.slug: mutant for mutant in (
    Mutant("lease-late", "The lease is 1 ms too long", QUEUE,
           {LEASE_END: f"{LEASE_END} + 1"}),
    Mutant("duplicate-replaces", "A duplicate overwrites the original job", QUEUE,
           {"if id not in self.jobs:": "if True:"}),
    Mutant("ack-keeps", "An ack doesn't remove the job", QUEUE,
           {"self.jobs.pop(token, None)": "self.jobs.get(token, None)"}),
    Mutant("dead-late", "A job gets one attempt too many", QUEUE,
           {LIMIT: "job.attempts > self.options.max_attempts"}),
    Mutant("permanent-ignored", "A permanent error is retried", QUEUE,
           {f"if permanent or {LIMIT}": f"if {LIMIT}"}),
    Mutant("counted-late", "Attempts are counted on failure, not on claim", QUEUE,
           {COUNT_ATTEMPT: "", SAVE_ERROR: f"{SAVE_ERROR}        job.attempts += 1\n"}),
    Mutant("retry-from-zero", "The retry delay is measured from time 0", QUEUE,
           {"job.run_at_ms = self.clock.now() + ": "job.run_at_ms = "}),
    Mutant("no-jitter", "The retry delay has no jitter", BACKOFF,
           {"half_ms + random() * half_ms": "half_ms + half_ms"}),
)}  # fmt: skip


def failing_tests(mutant: Mutant) -> list[str]:
    """Return the names of the queue tests that catch a mutant, if any do."""
    results = run_tests(QUEUE_TESTS, mutant)
    return [result.test for result in results if not result.passed]


def try_extra_test(test: str, mutant: Mutant) -> tuple[Result, Result]:
    """Return an extra test's results on the original code and on a mutant."""
    index = list_tests(EXTRA_TESTS).index(test)
    return run_tests(EXTRA_TESTS)[index], run_tests(EXTRA_TESTS, mutant)[index]
