"""The extras' embeds follow the same rules as the lesson's."""

import pytest

from tests.markup import parse_html

URLS = ["/playground?jobs=2&view=embed", "/playground?jobs=50&view=embed", "/real/celery/crash-before-ack?view=embed"]


@pytest.mark.parametrize("url", URLS)
def test_tab_none_leaves_only_the_diagram_and_its_controls(client, url):
    assert parse_html(client.get(url).text).select_one("#stage").select(".log, #charts")

    stage = parse_html(client.get(f"{url}&tab=none").text).select_one("#stage")

    assert stage.select(".log, #charts") == []
    assert "tab=none" in stage.select_one("#step-back")["href"]


@pytest.mark.parametrize(
    ("url", "message"), [("/playground?jobs=many&view=embed", "jobs"), ("/real/nothing/x?view=embed", "no recording")]
)
def test_a_mistake_is_shown_in_the_frame_without_a_form(client, url, message):
    response = client.get(url)
    assert "frame-ancestors" not in response.headers["Content-Security-Policy"]
    assert message in parse_html(response.text).select_one("[data-testid=embed-error]").text
    assert parse_html(response.text).select("form") == []
