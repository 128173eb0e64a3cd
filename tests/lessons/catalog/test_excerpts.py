import inspect

import pytest

from lessons.catalog import excerpts
from lessons.reference.job_queue import JobQueue, QueueOptions

FILE = "reference/job_queue.py"


@pytest.mark.parametrize("definition", [JobQueue.claim, JobQueue.pending.fget, QueueOptions])
def test_excerpt_is_the_whole_definition_with_its_decorators(definition):
    lines, first_line = inspect.getsourcelines(definition)

    excerpt = excerpts.find_definition(FILE, definition.__qualname__)

    assert (excerpt.first_line, excerpt.text) == (first_line, "".join(lines).rstrip("\n"))


def test_function_is_found_from_its_first_and_last_line():
    claim = excerpts.find_definition(FILE, "JobQueue.claim")

    assert {excerpts.find_function_at(FILE, claim.first_line + offset) for offset in (0, len(claim.lines) - 1)} == {
        claim
    }


def test_dependencies_are_followed_transitively():
    found = excerpts.find_with_dependencies(FILE, excerpts.find_definition(FILE, "JobQueue.__init__").first_line)

    assert {"Job", "Payload"} <= {excerpt.name for excerpt in found[1:]}


def test_missing_source_is_an_error():
    with pytest.raises(LookupError, match="nothing"):
        excerpts.find_definition(FILE, "nothing")
    with pytest.raises(LookupError, match="line 1"):
        excerpts.find_function_at(FILE, 1)


def test_untyped_function_keeps_its_defaults_and_the_line_numbers_of_its_body():
    untyped = excerpts.find_untyped(FILE, "JobQueue.fail")
    signature, *body = untyped.lines

    assert signature == "    def fail(self, token, error, permanent=False):"
    assert body == excerpts.read_source(FILE).splitlines()[untyped.first_line :][: len(body)]
    assert '"""' not in untyped.text
