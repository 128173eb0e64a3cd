"""A pytest plugin that divides the tests into tiers. CONTRIBUTING.md says which one to run when.

Plain `pytest` runs the quick suite. `--integration` adds the tests marked `integration`, and `--slow` runs everything.
"""

import os
from collections import Counter
from importlib.util import find_spec
from typing import NoReturn

import pytest

LEFT_OUT = "only runs with --"


def skip_or_fail(reason: str) -> NoReturn:
    """Skip a test whose browser, server or package is missing, except in CI, where a skip would hide the gap."""
    if os.environ.get("CI"):
        pytest.fail(reason)
    pytest.skip(reason)


def require_package(name: str) -> None:
    """Skip or fail a test that needs a missing package from the `integration` extra.

    Import the package after this call, not at the top of the module, so that the quick suite can count the test.
    """
    if not find_spec(name):
        skip_or_fail(f'needs {name} (pip install -e ".[integration]")')


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--integration", action="store_true", help="also run the tests marked `integration`")
    parser.addoption("--slow", action="store_true", help="run every test, including those marked `slow`")


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    """Skip a test from a tier that wasn't asked for. If it were deselected, syrupy could delete its snapshots."""
    if item.config.getoption("slow"):
        return
    if item.get_closest_marker("slow"):
        pytest.skip(f"{LEFT_OUT}slow")
    if item.get_closest_marker("integration") and not item.config.getoption("integration"):
        pytest.skip(f"{LEFT_OUT}integration")


def left_out_tier(report: object) -> str:
    """Return the tier of a test that was left out, or an empty string for any other report."""
    match report:
        case pytest.TestReport(skipped=True, longrepr=(_, _, reason)):
            return reason.partition(LEFT_OUT)[2]
    return ""


def pytest_report_teststatus(report: pytest.TestReport) -> tuple[str, str, str] | None:
    """Report the tests that were left out as deselected, so that they don't hide a test that was really skipped."""
    if left_out_tier(report):
        return "deselected", "", "DESELECTED"
    return None


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """Say how many tests were left out and how to run them."""
    counts = Counter(map(left_out_tier, terminalreporter.stats.get("deselected", [])))
    if not (counts["integration"] or counts["slow"]):
        return
    terminalreporter.section("tests left out")
    for tier in ("integration", "slow"):
        if counts[tier]:
            terminalreporter.line(f"{counts[tier]} marked {tier}: add --{tier} to run them.")
    terminalreporter.line('They need `pip install -e ".[integration]"` and the programs listed in CONTRIBUTING.md.')
