"""Links to the extras that carry another site's parameters."""

import pytest

from lessons.extras.real_queues.cases import CASES
from tests.webapp.helpers import assert_ignores_trackers

REAL_RUN = f"/real/{CASES[0].system}/{CASES[0].scenario}"


@pytest.mark.parametrize(
    "url",
    [
        "/troubleshoot",
        "/troubleshoot/ran-twice",
        "/troubleshoot/early-ack",
        "/troubleshoot/lease-too-short?with=sqs",
        "/playground",
        "/playground?preset=sqs&jobs=2",
        REAL_RUN,
        f"{REAL_RUN}/recording",
    ],
)
def test_a_shared_link_opens_the_same_page(client, url):
    assert_ignores_trackers(client, url)


@pytest.mark.parametrize("path", ["/playground/run.json", f"{REAL_RUN}/stream", f"{REAL_RUN}/recording/run.txt"])
def test_json_text_and_streams_reject_any_unknown_field(client, path):
    assert client.get(f"{path}?ref=x").status_code == 400
