"""The guide and the playground agree about a product, and don't lose or change it without saying so."""

import pytest

from lessons.authoring.address import Address
from lessons.extras.troubleshoot import causes
from lessons.extras.troubleshoot.symptoms import SYMPTOMS
from tests.markup import parse_main

BUSY = "rate=5/s&queue=high&b.jobs=30&b.queue=low&b.start=10s&workers=1&slots=5&run_for=1m"


@pytest.mark.parametrize(
    ("query", "is_starved"),
    [
        ("preset=sidekiq&listen=high,low", True),
        ("preset=sidekiq&listen=low,high", False),
        ("preset=sidekiq&listen=high:3,low", False),
        ("preset=sidekiq&listen=high:1,low:1", False),
        ("preset=sidekiq&listen=high,low&extra.listen=high:3,low", True),  # That pool has no workers.
        ("preset=sidekiq&listen=high,low&serve=oldest", False),
        ("preset=sidekiq&listen=high:3,low&serve=strict", True),
        ("preset=sidekiq", False),
        ("preset=celery&listen=high,low", False),
        ("listen=high,low", False),
    ],
)
def test_sidekiq_serves_a_list_strictly_unless_it_has_a_weight(client, query, is_starved):
    run = client.get(f"/playground/run.json?{BUSY}&{query}").json

    assert (run["job_types"][1]["waits"]["p50_ms"] > 45_000) == is_starved
    assert (run["outcome"]["label"] == "low is starved") == is_starved


@pytest.mark.integration
@pytest.mark.parametrize("page", [*SYMPTOMS, *causes.causes()], ids=lambda page: page.slug)
@pytest.mark.sample("job-expired", "ran-twice")
def test_links_within_the_guide_keep_the_product(client, page):
    for link in parse_main(client.get(f"{page.url}?with=celery").text).select("a[href^='/troubleshoot']"):
        assert "with" in Address.parse(link["href"]).query or "on a generic queue" in link.text


def test_link_in_a_causes_text_gets_the_product_unless_it_names_its_own(soup):
    starved = soup("/troubleshoot/starved-queue?with=celery")
    expired = soup("/troubleshoot/job-expired?with=celery")

    assert starved.find("a", string="add workers")["href"] == "/troubleshoot/too-few-workers?with=celery"
    assert expired.select_one(".settings-by-product a[href*=job-kills-worker]")["href"].endswith("?with=rabbitmq")


def choose(client, page, product, **changes):
    """Press a product's button, and return the next page."""
    form = page.select_one("#playground-form")
    fields = {field["name"]: field["value"] for field in form.select("input")}
    fields |= {menu["name"]: menu.select_one("[selected]")["value"] for menu in form.select("select")}
    query = fields | changes | {"use_preset": product}
    return parse_main(client.get("/playground/apply", query_string=query, follow_redirects=True).text)


def list_changes(page):
    return [" ".join(item.text.split()) for item in page.select("[data-testid=dropped] li")]


@pytest.mark.parametrize(("link", "listen", "status"), [(0, "high:3,low", "good"), (1, "high,low", "bad")])
def test_editing_the_list_changes_the_result_of_sidekiqs_own_runs(client, soup, link, listen, status):
    run = soup(soup("/troubleshoot/starved-queue?with=sidekiq").select(".run-links a")[link]["href"])
    assert run.select_one("[data-testid=outcome]")["data-status"] != status

    edited = choose(client, run, "sidekiq", listen=listen)
    assert edited.select_one("[data-testid=outcome]")["data-status"] == status


def test_products_button_says_which_of_the_examples_settings_it_changed(client, soup):
    example = soup(soup("/troubleshoot/job-expired").select_one(".run-links a")["href"])
    assert not example.select("[data-testid=dropped]")

    in_celery = choose(client, example, "celery")
    assert in_celery.select_one("[data-testid=outcome]")["data-status"] == "good"
    assert "Job expiry: Never (was 2 min 30 s)" in list_changes(in_celery)
    summary = in_celery.select_one("[data-testid=dropped] summary").text
    assert "The example had Lease: 5 min · Job expiry: 2 min 30 s." in summary
    typed_again = choose(client, in_celery, "sqs", expiry="2m")
    assert "expiry" not in typed_again.select_one("[data-testid=dropped]").text


def test_each_press_of_a_products_button_lists_only_what_that_press_changed(client, soup):
    in_celery = choose(client, soup(soup("/troubleshoot/job-expired").select_one(".run-links a")["href"]), "celery")
    in_sqs = choose(client, in_celery, "sqs")

    assert {"Job expiry: 4 d (was Never)", "Lease: 30 s (was 1 h)"} <= set(list_changes(in_sqs))
    assert "The example had" not in in_sqs.select_one("[data-testid=dropped]").text
    assert "Job expiry: Never (was 4 d)" in list_changes(choose(client, in_sqs, ""))
    assert not list_changes(choose(client, in_sqs, "sqs"))


@pytest.mark.parametrize(
    ("url", "product", "change"),
    [
        ("/playground", "bullmq", "Heartbeat every: 15 s (was Never)"),
        ("/playground?rate=12/s&run_for=10s", "sidekiq", "Slots per worker: 5 (was 1)"),
    ],
)
def test_products_button_says_which_defaults_it_changed(client, soup, url, product, change):
    changes = list_changes(choose(client, soup(url), product))

    assert change in changes
    assert not any("extra pool" in each for each in changes)  # It has no workers.


def test_setting_with_the_same_value_is_not_reported_as_changed(client, soup):
    in_sqs = choose(client, soup("/playground"), "sqs")

    assert not any(change.startswith("Lease:") for change in list_changes(in_sqs))
    assert "Lease: 1 h (was 30 s)" in list_changes(choose(client, in_sqs, "celery"))


def test_only_valid_settings_can_be_reported_as_changed(soup):
    assert not soup("/playground?jobs=2&dropped=lease:soon,nonsense,:").select("[data-testid=dropped]")


def test_run_clears_the_notice(client):
    assert "dropped" not in client.get("/playground/apply?preset=celery&dropped=lease:30s").location
