from types import SimpleNamespace

import pytest
from werkzeug.exceptions import TooManyRequests

from webapp.learners.identity import enforce_limit


@pytest.mark.parametrize(("wait_s", "text"), [(119, "119 seconds"), (120, "2 minutes"), (121, "3 minutes")])
def test_a_limited_learner_is_told_how_long_to_wait(app, wait_s, text):
    limit = SimpleNamespace(name="imports", try_spend=lambda *args: wait_s)

    with app.app_context(), pytest.raises(TooManyRequests, match=f"Try again in {text}") as raised:
        enforce_limit(limit, "ada")

    assert raised.value.retry_after == wait_s
