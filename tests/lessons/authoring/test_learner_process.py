import pytest

from lessons.authoring.learner_process import Crash, LearnerProcess, compile_answer

BLOCKS = {
    "except": "try: fail()\nexcept: log.append('cleanup'); raise",
    "except*": "try: fail()\nexcept* BaseException: log.append('cleanup'); raise",
    "finally": "try: fail()\nfinally: log.append('cleanup')",
    "with": "with contextlib.ExitStack() as stack:\n    stack.callback(log.append, 'cleanup')\n    fail()",
    "generator": "@contextlib.contextmanager\ndef manager():\n    try: yield\n    finally: log.append('cleanup')\n"
    "with manager(): fail()",
}


def start(source, number=0):
    return LearnerProcess(compile_answer(source, 3), number)


@pytest.mark.parametrize("block", BLOCKS)
@pytest.mark.parametrize(("error", "expected"), [(ConnectionError, ["cleanup"]), (Crash, [])])
def test_cleanup_runs_after_an_error_but_not_after_a_crash(block, error, expected):
    def fail():
        raise error

    body = BLOCKS[block].replace("\n", "\n    ")
    process = start(f"import contextlib\ndef work(fail, log):\n    {body}")
    log = []

    with pytest.raises((error, BaseExceptionGroup)):
        process.module.work(fail, log)

    assert log == expected


@pytest.mark.parametrize(
    ("expression", "is_stable"),
    [
        ("hash('a')", False),
        ("hash((1, b'a'))", False),
        ("id(None)", False),
        ("os.getpid()", False),
        ("time.strftime('%F')", False),
        ("datetime.datetime.now().date()", False),
        ("hash((1, 2))", True),
        ("uuid.uuid5(uuid.NAMESPACE_URL, 'a')", True),
    ],
)
def test_a_value_differs_between_processes_if_it_would_in_real_ones(expression, is_stable):
    source = f"import datetime, os, time, uuid\nvalue = {expression}"

    assert (start(source, 0).module.value == start(source, 1).module.value) == is_stable


def test_with_still_refuses_a_value_that_is_no_context_manager():
    with pytest.raises(TypeError, match="context manager"):
        start("with print: pass")
