"""The deep dive on the hardened queue, and the URLs that scenarios used to have."""

import pytest


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("six-holes", ""),
        ("six-holes?queue=hardened&step=rejected", "?queue=hardened&step=rejected"),
        ("six-holes/run.json?mode=dead-id", "/dead-id/run.json"),
        ("policies?free_releases=0&step=last", "/releases?free_releases=0&step=last"),
        ("policies?decision=dead-id&on_dead_id=reject&cooldown=no", "/resubmit?on_dead_id=reject"),
        ("policies?decision=window&window=1h", "/window?window=1h"),
    ],
)
def test_an_old_url_redirects_to_the_same_run(client, old, new):
    response = client.get(f"/idempotent-consumer/{old}")
    assert (response.status_code, response.location) == (301, f"/hardened-queue{new}")
    assert client.get(response.location, headers={"HX-Request": "true"}).status_code == 200


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("/sync-checkout?provider=up&step=last", "/sync-checkout?step=last&outage=none"),
        ("/sync-checkout/queued/run.json?provider=down", "/sync-checkout/queued/run.json?outage=mail"),
        ("/fan-out/one-job?subscriber=email&trouble=none", "/fan-out/one-job?subscriber=none"),
        ("/fan-out/one-job?subscriber=email&trouble=down", "/fan-out/one-job?subscriber=email"),
        ("/job-queue/by-hand?queue=hardened&goal=lease-renewed", "/job-queue/by-hand?queue=hardened"),
    ],
)
def test_an_old_setting_redirects_to_the_same_run(client, old, new):
    assert client.get(old).location == new
    assert client.get(new, headers={"HX-Request": "true"}).status_code == 200


def test_an_unknown_mode_lists_the_scenarios(client):
    response = client.get("/idempotent-consumer/six-holes?mode=nope")
    assert response.status_code == 404
    assert "crash-loop" in response.text


def test_a_deep_dive_is_not_part_of_the_reading_order(client):
    page = client.get("/hardened-queue").text
    assert "Optional deep dive" in page
    assert 'rel="next"' not in page
    assert "Mark as read" not in page
    assert "The hardened queue" not in client.get("/progress").text
