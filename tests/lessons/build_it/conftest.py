import gc

import pytest


@pytest.fixture(scope="module", autouse=True)
def _hide_earlier_objects_from_the_collector():
    """Speed up the full collection that ends some checks. It can take a second to scan what other tests have cached."""
    gc.freeze()
    yield
    gc.unfreeze()


@pytest.fixture
def render_every_step():
    """Return a function that computes each step's caption and diagram, which raises if one can't be shown."""

    def render(run):
        for number in range(1, run.last + 1):
            assert run.caption(number)
            assert run.scenario.diagram(run.at(number)).boxes

    return render
