"""The recap's crash table, and the page for each of its cells."""

from tests.markup import parse_html


def page(client, url):
    return parse_html(client.get(url).text)


def test_a_cell_opens_its_run_with_the_program(client):
    cell = next(link for link in page(client, "/recap").select("[data-testid=crash-table] a") if link.text == "twice")
    html = page(client, cell["href"] + "&tab=code")

    assert html.select_one("[data-testid=outcome] span").text.startswith("408 points")
    assert "def checkout_with_outbox(" in html.select_one("[data-testid=panel]").text
    assert [link["href"] for link in html.select("[data-testid=crash-table] [aria-current]")] == [cell["href"]]


def test_the_table_stays_folded_until_the_predictions_are_checked_against_it(client):
    assert not page(client, "/recap").select_one("#crash-table").has_attr("open")

    html = page(client, "/recap?relay=twice&worker=lost&checkout=lost")

    assert html.select_one("#crash-table").has_attr("open")
    verdicts = [verdict.text for verdict in html.select("[data-testid=cell-predictions] strong")]
    assert verdicts == ["Correct.", "Not quite.", "Correct."]
    assert "rolls back both the ID and the points" in html.select_one(".cell-predictions .notice:not(.good)").text


def test_a_run_plays_as_a_stream(client):
    assert "408 points" in client.get("/recap/crash/stream?design=lease&step=crash&pace=0").text


def test_an_unknown_design_is_explained(client):
    response = client.get("/recap/crash?design=hope", headers={"Accept": "text/plain"})
    assert response.status_code == 400
    assert "design must be one of" in response.text
