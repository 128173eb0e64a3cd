"""A stream that goes silent, as when Wi-Fi drops, is noticed, announced and resumed."""

import pytest
from playwright.sync_api import expect

LOST = "The connection was lost"

# While `network.isDown`, a request for a stream gets no answer, and an open stream delivers nothing. Neither fails.
# A stream goes down by itself when it has delivered `network.stepsLeft` steps.
UNRELIABLE_NETWORK = r"""(network) => {
  const send = fetch;
  Object.assign(window, { network, requests: [], heartbeats: 0 });
  window.fetch = async (url, options) => {
    if (!String(url).includes("/stream")) return send(url, options);
    if (options.cache !== "no-store") console.error("Firefox would hold this request behind an unanswered one.");
    requests.push(options.headers["Last-Event-ID"] ?? null);
    if (network.isDown) {
      await new Promise((_, fail) => options.signal.addEventListener("abort", () => fail(options.signal.reason)));
    }
    const response = await send(url, options);
    let text = "";
    let isDead = false;
    const transform = (chunk, stream) => {
      const events = (text + chunk).split("\n\n");
      text = events.pop();
      for (const event of events) {
        if (isDead) return;
        stream.enqueue(`${event}\n\n`);
        if (event === "event: ping") heartbeats += 1;
        if (event.startsWith("id:") && --network.stepsLeft === 0) isDead = network.isDown = true;
      }
    };
    const body = response.body
      .pipeThrough(new TextDecoderStream())
      .pipeThrough(new TransformStream({ transform }), { preventClose: true })
      .pipeThrough(new TextEncoderStream());
    return new Response(body, response);
  };
}"""


@pytest.fixture
def play(open_page):
    """Return a function that plays a run on an unreliable network. The page's clock moves only when the test says."""

    def play(pace=0, **network):
        page = open_page(f"/redelivery?view=present&tab=log&step=1&pace={pace}", errors=("htmx:sse:error",))
        page.clock.install(time=0)
        page.clock.pause_at(3_600)
        page.evaluate(UNRELIABLE_NETWORK, network)
        page.get_by_test_id("play").click()
        expect(page.get_by_test_id("play")).to_have_text("Pause")
        return page

    return play


def wait_until(page, condition):
    """Wait for a JavaScript condition, without the page's timers."""
    for _ in range(300):
        if page.evaluate(condition):
            return
        page.wait_for_timeout(50)
    pytest.fail(f"Never true: {condition}")


def test_a_silent_stream_is_announced_until_it_resumes_after_its_last_step(play):
    page = play(stepsLeft=2)
    expect(page.locator("#step-number")).to_have_text("3")

    page.clock.run_for(6_000)
    expect(page.locator("#announcer")).to_contain_text(LOST)
    page.clock.run_for(6_000)  # longer than other messages last
    expect(page.locator("#status")).to_contain_text(LOST)
    wait_until(page, "requests.length === 2")  # This attempt gets no answer either.

    page.evaluate("Object.assign(network, { isDown: false, stepsLeft: 2 })")
    for _ in range(20):  # The clock stops at the next attempt, because that stream goes silent too.
        if page.evaluate("requests.length") == 2:
            page.clock.run_for(1_000)

    expect(page.locator("#step-number")).to_have_text("5")
    expect(page.get_by_test_id("log").locator("li")).to_have_count(5)
    expect(page.locator("#status")).to_be_empty()
    assert page.evaluate("requests") == [None, "3", "3"]


def test_a_stream_that_gets_no_answer_is_requested_again(play):
    page = play(isDown=True)
    wait_until(page, "requests.length === 1")
    page.evaluate("network.isDown = false")

    page.clock.run_for(5_000)

    expect(page.get_by_test_id("play")).to_have_text("Play again")
    expect(page.locator("#status")).to_be_empty()


def test_pause_removes_the_message_and_stops_the_attempts(play):
    page = play(isDown=True)
    wait_until(page, "requests.length === 1")
    page.clock.run_for(5_000)
    expect(page.locator("#status")).to_contain_text(LOST)

    page.get_by_test_id("play").click()
    expect(page.get_by_test_id("play")).to_have_text("Play")
    page.clock.run_for(30_000)

    expect(page.locator("#status")).to_be_empty()
    assert page.evaluate("requests.length") == 2


@pytest.mark.parametrize("network", [{"isDown": True}, {"stepsLeft": 2}], ids=["never connected", "went silent"])
def test_pause_during_an_outage_shows_play_and_keeps_the_message_until_the_server_answers(play, network):
    page = play(**network)
    wait_until(page, "network.isDown && requests.length === 1")
    expect(page.locator("#step-number")).to_have_text(str(1 + network.get("stepsLeft", 0)))
    page.clock.run_for(5_000)
    expect(page.locator("#status")).to_contain_text(LOST)
    page.evaluate(
        """() => {
          const send = fetch;
          const isBack = new Promise((resolve) => (window.endOutage = resolve));
          window.fetch = (...request) => isBack.then(() => send(...request));
        }"""
    )

    page.get_by_test_id("play").click()
    page.clock.run_for(10_000)

    expect(page.get_by_test_id("play")).to_have_text("Play")
    expect(page.locator("#status")).to_contain_text(LOST)

    page.evaluate("endOutage()")

    expect(page.locator("#stage[aria-busy]")).to_have_count(0)
    expect(page.locator("#status")).to_be_empty()
    expect(page.get_by_test_id("play")).to_have_text("Play")


def test_heartbeats_keep_a_long_step_from_counting_as_silence(play):
    page = play(pace=5_000)
    for _ in range(2):
        wait_until(page, f"heartbeats > {page.evaluate('heartbeats')}")
        page.clock.run_for(4_000)

    assert LOST not in page.locator("#announcer").text_content()
    assert page.evaluate("requests.length") == 1


def test_a_stream_that_ends_at_its_size_limit_pauses(open_page):
    page = open_page("/redelivery?view=present&step=1", intercept=True)
    body = "event: done\ndata: the stream reached its size limit\n\n"
    page.route("**/stream?*", lambda route: route.fulfill(content_type="text/event-stream", body=body))

    with page.expect_response("**/stream?*"):
        page.get_by_test_id("play").click()

    expect(page.get_by_test_id("play")).to_have_text("Play")
