"""An embed's address: `tab=none`, and mistakes, which are shown in the frame."""

import pytest

from tests.markup import parse_html


def may_be_framed(response):
    return "frame-ancestors" not in response.headers["Content-Security-Policy"]


@pytest.mark.parametrize("path", ["/redelivery", "/redelivery/compare"])
def test_tab_none_leaves_the_log_out_of_an_embed_its_steps_and_its_stream(client, path):
    assert parse_html(client.get(f"{path}?view=embed").text).select_one("#stage").select(".panel-log")

    stage = parse_html(client.get(f"{path}?view=embed&tab=none&play=1&pace=0").text).select_one("#stage")
    following = parse_html(client.get(stage.select_one("#step-forward")["href"]).text).select_one("#stage")
    stream = client.get(stage.select_one("[id^=stream-]")["hx-sse:connect"]).text

    assert stage.select(".panel-log") == following.select(".panel-log") == []
    assert "diagram" in stream
    assert "panel-log" not in stream


@pytest.mark.parametrize(
    ("url", "status", "message"),
    [
        ("/redelivery?view=embed&step=99", 404, 'no step "99"'),
        ("/redelivery/short-lease?view=embed&lease=soon", 400, "lease"),
        ("/redelivery?crash=before-ack?view=embed", 400, "before-ack?view=embed"),
        ("/redelivery?view=embed?step=3", 400, "embed?step=3"),
        ("/redelivery?view=embed&tab=nothing", 400, "tab"),
        ("/redelivery/compare?a.lease=soon&view=embed", 400, "a.lease"),
        ("/redelivery/nothing?view=embed", 404, 'no scenario called "nothing"'),
        ("/redelivry?view=embed", 404, 'no page called "redelivry"'),
        ("/no/such/page/here?view=embed", 404, "no page at this URL"),
        ("/redelivery?view=embed&step=<b>", 404, 'no step "<b>"'),
        pytest.param("/redelivery?view=embed&x=" + "x" * 8000, 414, "at most 8,000 bytes", id="long"),
    ],
)
def test_a_mistake_is_shown_in_the_frame_without_a_form_or_a_cookie(client, url, status, message):
    response = client.get(url)
    client.set_cookie("student", "someone")

    assert (response.status_code, may_be_framed(response)) == (status, True)
    assert message in parse_html(response.text).main.text
    assert parse_html(response.text).select("form, header, a:not(.skip-link)") == []
    assert client.get(url).text == response.text


@pytest.mark.parametrize(
    "url",
    [
        "/redelivery?step=99",
        "/redelivery?step=99&view=present",
        "/redelivery?step=99&preview=embed",
        "/teach/nothing/report?view=embed",
        "/class/nothing?view=embed",
    ],
)
def test_no_other_error_can_be_framed(client, url):
    response = client.get(url)
    assert (response.status_code, may_be_framed(response)) == (404, False)


@pytest.mark.parametrize("headers", [{}, {"HX-Request": "true"}])
def test_a_mistake_that_was_typed_into_an_embeds_settings_stays_in_the_form(client, headers):
    response = client.get("/redelivery/short-lease?view=embed&tab=settings&lease=soon", headers=headers)
    assert parse_html(response.text).select_one("[data-testid=settings]").select_one("[name=lease]")["value"] == "soon"


def test_an_embed_is_the_same_for_a_student_in_a_class(client):
    before = client.get("/redelivery?view=embed").text
    client.set_cookie("student", "someone")
    assert client.get("/redelivery?view=embed").text == before
