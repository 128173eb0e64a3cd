"""A pause above all of a run's text holds that text until the run's last stop."""

import json

import pytest

from tests.markup import parse_html
from tests.webapp.classroom.rooms.test_class_updates import WELCOME, EditedClass, list_choices, write
from tests.webapp.classroom.slides.test_decks import DECK, listed
from tests.webapp.classroom.slides.test_separators import MARP
from webapp.classroom.library.editing.preview import render_preview
from webapp.classroom.plans import lesson_plans
from webapp.classroom.rooms import presentation
from webapp.classroom.slides.reader import pauses

RUN = "<!-- 2 min steps=first-failure,first-retry /retries -->"
ITEM = f"## Backoff\n{RUN}\n--\nLATER it works."
PLAN = f"# Talk\n## Backoff\n{RUN}\n"
SLIDE = f"{DECK}# Backoff\n{RUN}\n\n"
MARP_SLIDE = f"{MARP}# Backoff\n{RUN}\n\n"
FRAGMENT = '<!-- .element: class="fragment" -->'


def read(text):
    """Return whether the last item's text waits, and how many of its pauses the preview lists as ignored."""
    item = lesson_plans.parse(text).items[-1]
    assert ("LATER" in item.html) != ("LATER" in item.last_html)
    assert not item.pauses
    return bool(item.last_html), list(listed(text).values()).count(pauses.IGNORED)


@pytest.mark.parametrize(
    "text",
    [
        f"{PLAN}--\nLATER",
        f"{PLAN}\n--\n\n- LATER\n- Two",
        f"{PLAN}--\n### LATER",
        f"{PLAN}--\n```\nLATER\n```",
        f"{PLAN}? Why?\n- One\n- Two\n\n--\nLATER",
        f"# Talk\n## Backoff\n--\n{RUN}\nLATER",
        f"{SLIDE}. . .\n\nLATER",
        f"{SLIDE}. . .\n\n::: incremental\n- LATER\n:::",
        f"{SLIDE}::: {{.fragment}}\n- LATER\n:::",
        f"{SLIDE}<v-click>\n\n- LATER\n\n</v-click>",
        f"{SLIDE}<br>\n\n<v-click>\n\n- LATER\n\n</v-click>",
        f'{SLIDE}<div class="mt-4">\n\n. . .\n\n- LATER\n\n</div>',
        f"{SLIDE}<div v-click>\n\n- LATER\n\n</div>",
        f'{SLIDE}<div><p class="fragment">LATER</p></div>',
        f"{SLIDE}LATER {FRAGMENT}",
        f"{MARP_SLIDE}. . .\n\n* LATER",
    ],
)
def test_a_pause_above_all_of_a_runs_text_holds_it(text):
    assert read(text) == (True, 0)


@pytest.mark.parametrize(
    ("text", "ignored"),
    [
        (f"{PLAN}LATER", 0),
        (f"{PLAN}First\n--\nLATER", 1),
        (f"{PLAN}### First\n--\nLATER", 1),
        (f"{SLIDE}## First\n\n. . .\n\nLATER", 1),
        (f"{SLIDE}First <v-click>LATER</v-click>", 1),
        (f"{MARP_SLIDE}* LATER\n* Two", 2),
        (f"{MARP_SLIDE}> * LATER", 1),
        (f"{SLIDE}::: incremental\n> - LATER\n:::", 1),
        (f'{SLIDE}<div><ul><li class="fragment">LATER</li></ul></div>', 1),
        (f"{MARP_SLIDE}1) LATER\n\n. . .\n\nTwo", 2),
        (f"{SLIDE}::: incremental\n- LATER\n- Two\n:::", 1),
        (f"{SLIDE}::: {{.incremental}}\n\n1. LATER\n\n:::", 1),
        (f"{SLIDE}<v-clicks>\n\n- LATER\n- Two\n\n</v-clicks>", 2),
        (f"{SLIDE}- LATER {FRAGMENT}\n- Two {FRAGMENT}", 2),
        (f'{SLIDE}<ul>\n<li class="fragment">LATER</li>\n</ul>', 1),
        ("# Talk\n## Try\n<!-- 5 min work /retries -->\n--\nLATER", 1),
    ],
)
def test_a_later_pause_or_a_lists_own_is_ignored_and_listed(text, ignored):
    assert read(text) == (False, ignored)


def test_only_the_first_pause_counts():
    assert read(f"{PLAN}--\nFirst\n--\nLATER") == (True, 1)


def test_the_preview_says_that_a_title_cannot_wait():
    text = f"{DECK}{RUN}\n\n. . .\n\n# Backoff\nLATER"

    assert read(text) == (True, 0)
    assert pauses.ON_TITLE in listed(text).values()


@pytest.mark.parametrize(
    ("directive", "when"),
    [(RUN, "at the run's last stop"), ("<!-- /redelivery?crash=none two-receipts -->", "with the answer")],
)
def test_the_preview_shows_the_text_and_says_when_the_class_sees_it(app, directive, when):
    with app.test_request_context():
        preview = parse_html(render_preview(write(ITEM.replace(RUN, directive)))).text

    assert "LATER" in preview
    assert f"The class sees this text {when}." in preview


def test_the_pause_adds_no_screen():
    with_pause, without = (lesson_plans.parse(f"{PLAN}{pause}LATER") for pause in ("--\n", ""))

    assert presentation.list_screens(with_pause) == presentation.list_screens(without)


def test_a_release_that_ignores_new_keys_does_not_have_the_text():
    stored = json.loads(lesson_plans.parse(write(ITEM)).to_json())["items"][0]

    assert [key for key, value in stored.items() if "LATER" in str(value)] == ["last_html"]


def is_sent(classroom, student):
    """Return whether the projector and a student get the text, on their pages and in their streams."""
    sent = []
    for client, page in ((student, classroom.url), (classroom.instructor, f"{classroom.teach_url}/projector")):
        html = client.get(page).text
        with client.get(parse_html(html).select_one("[data-stream]")["data-stream"]) as stream:
            sent += ["LATER" in html, b"LATER" in next(stream.iter_encoded())]
    assert len(set(sent)) == 1
    return sent[0]


def download(classroom, student):
    return student.get(f"{classroom.url}/class.html").text


@pytest.mark.integration
@pytest.mark.parametrize(
    ("item", "letter"),
    [
        (ITEM, None),
        (f"{ITEM}\n? Why?\n- One\n- Two", "A"),  # Its results come before the run's last stop.
        (f"{ITEM}\n? Why?\n- One\n- [x] Two", "B"),
        ("<!-- steps=crash /redelivery?crash=none two-receipts -->\n--\nLATER", "A"),  # The wrong crash plays first.
    ],
)
def test_a_class_gets_the_text_only_at_the_last_stop(open_class, item, letter):
    classroom = open_class(write(item))
    student = classroom.join()
    while not is_sent(classroom, student):
        assert "LATER" not in download(classroom, student) + classroom.page("handout")
        if classroom.room.state.phase == "voting":
            classroom.vote(student, letter)
        classroom.press()

    state = classroom.room.state
    assert (state.step, state.poll.crash or "C") == (state.find_item(classroom.room.plan).last_step, "C")
    classroom.press("back")
    assert not is_sent(classroom, student)
    classroom.advance_to("wrap_up")
    assert parse_html(download(classroom, student)).select_one(".paper").text.count("LATER") == 1


def test_the_download_lacks_the_text_of_a_run_that_was_left_early(open_class):
    classroom = open_class(write(ITEM, WELCOME))
    student = classroom.join()
    classroom.press()
    classroom.post("move", item=1, version=classroom.room.version)
    classroom.advance_to("wrap_up")

    assert "LATER" not in download(classroom, student) + student.get(classroom.url).text


@pytest.mark.usefixtures("clock")
def test_an_update_shows_no_waiting_text_and_keeps_what_was_shown(app):
    classroom = EditedClass(app, ITEM.replace("LATER", "FIRST"), WELCOME)
    student = classroom.join()
    classroom.advance_to("wrap_up")
    classroom.update(ITEM, WELCOME)
    file = download(classroom, student)
    assert ("FIRST" in file, "LATER" in file) == (True, False)

    classroom.post("move", item=0, version=classroom.room.version)
    corrected = ITEM.replace("works", "succeeds")
    form = classroom.update(corrected, WELCOME)
    assert "slide-1" in list_choices(form)
    assert "LATER it succeeds." in form.text
    classroom.confirm([corrected, WELCOME], "slide-1")
    assert not is_sent(classroom, student)
    assert "LATER" not in download(classroom, student)


@pytest.mark.usefixtures("clock")
def test_present_has_the_text_on_one_screen_and_an_export_prints_it(app):
    classroom = EditedClass(app, ITEM)
    pages = [classroom.instructor.get(f"{classroom.plan_url}/present?screen={number}") for number in range(1, 6)]
    form = parse_html(classroom.instructor.get(f"{classroom.plan_url}/export").text).select_one(".export-options")

    assert ["LATER" in page.text for page in pages] == [False, False, False, True, False]
    assert "LATER" in parse_html(classroom.instructor.get(form["action"]).text).select_one(".paper").text
