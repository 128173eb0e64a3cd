"""The recap's page: the whole shop, its rules and the crash table."""

from tests.markup import parse_html


def test_every_process_offers_its_own_crash_points(soup):
    points = {}
    for link in soup("/recap/any-process").select("#stage [aria-labelledby=control-process] a"):
        points[link.text] = [gap["data-testid"] for gap in soup(link["href"]).select(".scene.current a.gap")]

    assert list(points) == ["Checkout", "Relay", "Email", "Warehouse", "Loyalty"]
    assert "crash-before-charge" in points["Checkout"]
    assert "crash-before-enqueue-3" in points["Relay"]
    assert "crash-before-send-receipt" in points["Email"]
    assert "crash-before-pick-items" in points["Warehouse"]
    assert "crash-before-update-loyalty" in points["Loyalty"]


def test_every_rule_links_to_a_step(soup):
    rules = soup("/recap").select("[data-scene=eight-rules] .prose ol > li")

    assert [bool(rule.select("a[data-stage][href*='step=']")) for rule in rules] == [True] * 8


def test_a_cell_of_the_crash_table_shows_its_run_and_is_marked(client, soup):
    cell = next(link for link in soup("/recap").select("[data-testid=crash-table] a") if link.text == "twice")

    for headers in ({}, {"HX-Request": "true"}):
        page = parse_html(client.get(cell["href"], headers=headers).text)
        assert page.select_one("#stage [data-testid=outcome] span").text.startswith("408 points")
        assert [link.text for link in page.select("[data-testid=crash-table] [aria-current]")] == ["twice"]
        assert page.select_one("[data-testid=selected-design]").text.startswith("Outbox.")


def test_a_long_outage_streams_to_its_dead_letter(client):
    assert "1 dead letter" in client.get("/recap/outage/stream?outage=email&duration=1m&pace=0").text
