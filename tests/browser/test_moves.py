"""Nothing jumps while one steps or follows the text: what has to make room glides."""

import pytest
from places import SHIFTS
from playwright.sync_api import Page
from screens import on_each_screen

from lessons import contents

EACH_SECTION = pytest.mark.parametrize(
    "slug",
    [
        pytest.param(one.slug, marks=() if one.slug in ("job-queue", "outbox") else pytest.mark.thorough)
        for one in contents.sections()
        if "/" not in one.slug
    ],
)
# Presses a button until it leads no further, each time when all has arrived. Chromium sees no shift in what is made
# anew, so jobs, lanes and rows are followed by their names, too: in the first frame each is where it was.
WALK = """async (button) => {
  const frames = async () => { for (const _ of [1, 2]) await new Promise(requestAnimationFrame); };
  const places = () => new Map([...moment.querySelectorAll(".job, .lane, .picture-row:not(.unseen) :is(.name, .bars)")]
    .filter((one) => one.checkVisibility()).reverse().map((one) => {
      const rect = one.getBoundingClientRect(), room = one.closest(".panel").getBoundingClientRect();
      const { row, queue } = one.closest("[data-row], [data-queue]").dataset;
      const y = row ? rect.bottom : rect.top, name = one.dataset.job ?? one.dataset.lane ?? one.tagName;
      return [`${row ?? queue} ${name}`, y > room.top && y < room.bottom ? y - lab.getBoundingClientRect().top : NaN];
    }));
  const moved = (from) => [...places()].filter(([name, y]) => Math.abs(y - from.get(name)) > 3).map(([name]) => name);
  let presses = 0, glided = 0;
  for (; document.querySelector(button).ariaDisabled !== "true"; presses++) {
    const before = places();
    await new Promise((swapped, fail) => {
      setTimeout(fail, presses < 100 ? 60_000 : 0, new Error("the walk comes to no end"));
      document.addEventListener("htmx:finally:swap", swapped, { once: true });
      document.querySelector(button).click();
    });
    shifts.push(...moved(before).map((name) => `${location.search}; ${name} jumps`));
    await frames();
    for (const move of document.getAnimations()) move.finish();
    await frames();
    glided += moved(before).length;
  }
  return { presses, glided, shifts };
}"""


def walk(page: Page, button: str) -> dict:
    page.wait_for_load_state("networkidle")
    page.evaluate(SHIFTS)
    return page.evaluate(WALK, button)


@on_each_screen(always="desktop")
@EACH_SECTION
@pytest.mark.parametrize("view", ["page", "present"])
def test_no_layout_shift_from_the_first_step_to_the_last(open_page, slug, view) -> None:
    walked = walk(open_page(f"/{slug}?step=1&open=1&view={view}"), "#t-next")

    assert walked["presses"] >= 5 and walked["glided"]
    assert not walked["shifts"], "\n".join(walked["shifts"])


@on_each_screen(always="phone")
@EACH_SECTION
@pytest.mark.parametrize("text", ["", "open=1"], ids=["asking", "unfolded"])
def test_no_layout_shift_from_the_first_stop_of_a_text_to_the_last(open_page, slug, text) -> None:
    walked = walk(open_page(f"/{slug}?{text}"), "#stop-next")

    assert walked["presses"] >= 3
    assert not walked["shifts"], "\n".join(walked["shifts"])


def test_both_measures_see_a_stage_that_jumps(open_page) -> None:
    shifts = " ".join(walk(open_page("/redelivery?open=1", reduced_motion="reduce"), "#t-next")["shifts"])

    assert "legend by 0, " in shifts and "job-1 jumps" in shifts


def test_a_row_on_its_way_shows_nothing_of_the_time_to_come(open_page) -> None:
    page = open_page("/outbox?step=33&open=1")
    page.evaluate("""() => document.addEventListener("htmx:finally:swap", () => queueMicrotask(() => {
      const rows = [...document.querySelectorAll(".picture-row")].filter((row) => row.getAnimations().length);
      window.clips = rows.map((row) => getComputedStyle(row.querySelector(".bars")).clipPath);
    }))""")
    page.keyboard.press("ArrowRight")
    clips = page.wait_for_function("() => window.clips").json_value()

    assert clips and "none" not in clips
