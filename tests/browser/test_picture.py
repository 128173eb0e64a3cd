"""The picture as a browser lays it out: where things stand is read off its axis."""

import re

import pytest
from places import COVERED
from playwright.sync_api import Locator, Page, expect
from screens import KEYBOARD, NO_SCRIPT, WAYS, on_each_screen

# The seconds at which each begins and ends.
TIMES = """all => all.map((one) => {
  const drawn = one.closest(".drawn"), { left, right } = one.getBoundingClientRect();
  const [zero, next] = [...drawn.querySelectorAll(".axis line")].map((line) => line.getBoundingClientRect().left);
  const seconds = parseFloat(drawn.querySelectorAll(".axis-labels text")[1].textContent);
  return [left, right].map((x) => (x - zero) / (next - zero) * seconds);
})"""


def row(page: Page, name: str) -> Locator:
    return page.locator(f"#picture [data-row='{name}']")


def times(marks: Locator) -> list[int]:
    return [round((begin + end) / 2) for begin, end in marks.evaluate_all(TIMES)]


def span(bars: Locator) -> tuple[int, int]:
    begins, ends = zip(*bars.evaluate_all(TIMES), strict=True)
    return round(min(begins)), round(max(ends))


@on_each_screen(NO_SCRIPT, always="phone")
def test_a_redelivery_shows_who_held_the_job_when_and_what_reached_ada(open_page, screen) -> None:
    page = open_page("/redelivery?step=last")
    screen.unfold(page)
    a, b, job, ada = (row(page, name) for name in ("worker A", "worker B", "job-1", "Ada"))

    assert (0, 30) == span(a.locator(".bar"))
    assert [0] == times(a.locator(".cross"))
    assert 30 == span(b.locator(".bar"))[0]
    assert [0, 30] == times(job.locator(".kind-claim circle")) == times(ada.locator("rect.letter"))
    expect(ada.locator(".mark").last.locator("text")).to_have_text("again")
    expect(ada.locator("text")).to_have_count(1)
    # What happens together stands at one time, the later above the earlier, and none hides another.
    together = job.locator(":is(.kind-lease-expired, .kind-claim[data-step='11'], .kind-ack) circle")
    assert [30, 30, 30] == times(together)
    first, second, third = (one.bounding_box()["y"] for one in together.all())
    assert first - 24 > second - 12 > third
    assert [] == page.locator("#picture .mark:not(.kind-again) a").evaluate_all(COVERED)
    assert re.search(r"worker A.*crash.*\n.*worker B(.|\n)*Ada.*30s", page.locator("#picture").aria_snapshot())


@on_each_screen(NO_SCRIPT, always="desktop")
def test_a_renewal_is_a_tick_two_leases_have_a_border_and_a_lost_report_has_its_mark(open_page, screen) -> None:
    page = open_page("/job-queue?queue=hardened&ops=enqueue+claim.A+advance.10000+renew.A+advance.30000+claim.B+ack.A")
    screen.unfold(page)
    a = row(page, "worker A")

    assert (0, 40) == span(a.locator(".bar.leased"))
    assert [10] == times(a.locator(".tick"))
    assert [0, 40] == times(row(page, "job-1").locator(".edge"))
    assert [40] == times(a.locator(".kind-lost circle"))


@on_each_screen(*WAYS, always="tablet")
def test_it_is_drawn_up_to_now_until_the_whole_run_is_asked_for(open_page, screen) -> None:
    page = open_page("/redelivery?step=7")
    screen.unfold(page)
    assert [0] == times(row(page, "Ada").locator("rect.letter"))
    assert [0] == times(row(page, "job-1").locator(".kind-claim circle"))
    assert 10 == span(page.locator("#future rect"))[0]

    screen.press(page.get_by_role("link", name="Show the whole run"))
    expect(row(page, "Ada").locator(".mark")).to_have_count(2)
    expect(page.locator("#transport")).to_have_attribute("data-step", "7")


@on_each_screen(NO_SCRIPT, KEYBOARD, always="phone-keyboard")
def test_a_crowd_opens_where_something_happens_and_has_charts_with_a_table(open_page, screen) -> None:
    page = open_page("/retries/crowd?jobs=200")
    expect(page.locator(".sentence")).to_contain_text("claims job-1 ")
    page.goto("/retries/crowd?jobs=200&step=last")
    screen.unfold(page)

    names = page.locator("#picture .picture-row .name")
    expect(names).to_contain_text(["attempts", "waiting", "delayed", "leased", "dead 200", "done"])
    expect(names).to_have_count(6)
    assert (0, 15) == span(row(page, "delayed").locator(".filled"))
    screen.press(page.locator("#chart-table summary"))
    first = page.locator("#chart-table tbody tr").first
    first.scroll_into_view_if_needed()
    expect(first).to_be_in_viewport()
    expect(first.locator("td").nth(1)).to_have_text("200")


@on_each_screen(NO_SCRIPT, always="tablet")
def test_jitter_has_three_charts_at_one_scale_with_the_limit_as_a_line(open_page, screen) -> None:
    page = open_page("/retries?open=1")
    figures = page.locator(".tries figure")
    expect(figures.locator("a")).to_have_text([re.compile(name, re.I) for name in ("no", "equal", "full")])
    charts, limits = ([one.bounding_box() for one in figures.locator(part).all()] for part in (".chart", "line.limit"))

    assert 3 == len({one.get_attribute("d") for one in figures.locator(".filled").all()})
    for chart, limit in zip(charts, limits, strict=True):
        assert pytest.approx(charts[0]["width"], abs=1) == chart["width"] > 100
        assert pytest.approx(limits[0]["y"] - charts[0]["y"], abs=1) == limit["y"] - chart["y"] < chart["height"]
    for words in figures.locator("text.limit").all():
        words.evaluate("one => one.scrollIntoView({ block: 'center' })")
        expect(words).to_be_in_viewport(ratio=0.99)
