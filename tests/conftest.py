"""For all tests: random examples are others each time, on a build machine too.

There Hypothesis would draw the same ones again and again, and tests that go on until each kind of event was reached
would go on in vain. And no example has a deadline: a machine may be busy.
"""

import pytest
from hypothesis import settings

settings.register_profile("ours", settings.get_profile("default"), deadline=None)
settings.load_profile("ours")


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--thorough", action="store_true", help="also run the variants that are marked `thorough`")


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if not config.getoption("thorough"):
        config.hook.pytest_deselected(items=[item for item in items if item.get_closest_marker("thorough")])
        items[:] = [item for item in items if not item.get_closest_marker("thorough")]
