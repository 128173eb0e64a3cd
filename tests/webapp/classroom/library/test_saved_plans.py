"""Writing, saving and presenting plans over HTTP."""

import io
import re
from contextlib import closing
from itertools import pairwise

import pytest
from markupsafe import Markup
from werkzeug.exceptions import ServiceUnavailable, TooManyRequests

from lessons.catalog import contents
from tests.markup import parse_element, parse_html, parse_main
from webapp.classroom.clock import DAY_S
from webapp.classroom.library import plan_library
from webapp.classroom.library.repository import saved_plans
from webapp.classroom.plans import lesson_plans, locations, poll_questions
from webapp.classroom.rooms import flow, service
from webapp.db import DatabaseUnavailable
from webapp.db.connect import open_database
from webapp.db.copy import copy_database
from webapp.runs import workers

BUILT_IN_PLANS = {**plan_library.read_bundled_plans(), **plan_library.read_chapter_plans()}
TEXT = "# Monday ₦\n\n<!-- /redelivery -->\nNote: Secret notes\n---\n? Who acks?\n- The queue\n- [x] The worker\n"


@pytest.fixture
def author(sign_in):
    return sign_in()


def page(response):
    return parse_html(response.text)


def editor_text(response):
    return page(response).textarea.text.removeprefix("\n")


def save_new(browser, text=TEXT):
    url = page(browser.get("/teach/plans/new")).select_one("#plan-form")["action"]
    assert browser.post(url, data={"plan": text, "version": 0}).location == url
    return url


@pytest.mark.usefixtures("each_database")
def test_a_saved_plan_outlives_its_classes_and_opens_for_an_instructor_with_its_link(author, sign_in, clock):
    url = save_new(author)
    lectern = sign_in()
    classes = {lectern.post("/teach", data={"name": url.split("/")[-1]}).location for _ in range(2)}
    clock.now += 100 * DAY_S
    assert [lectern.post(speaker.replace("speaker", "delete")).status_code for speaker in classes] == [303, 303]

    assert editor_text(lectern.get(url)) == TEXT
    assert [url in browser.get("/teach").text for browser in (author, lectern)] == [True, False]


def test_only_instructors_can_read_or_change_a_saved_plan(author, client):
    url = save_new(author)
    responses = [
        *(client.get(url + path) for path in ("", "/plan.md", "/present?panel=notes&screen=2")),
        client.post(url, data={"plan": "Mine now", "version": 1}),
        client.post(f"{url}/delete"),
        client.post("/teach/plans/preview", data={"plan": TEXT}),
        client.post("/teach/plans/upload", data={"file": (io.BytesIO(b"Mine"), "plan.md")}),
        client.post("/teach", data={"name": url.split("/")[-1]}),
    ]

    assert {response.status_code for response in responses} == {403}
    assert "Secret notes" not in client.get(f"/teach/plans/new?copy={url.split('/')[-1]}").text
    assert editor_text(author.get(url)) == TEXT


def test_signing_in_from_a_plans_link_leads_to_that_plan_and_never_to_another_site(app, author, client):
    url = save_new(author)
    key = app.config["INSTRUCTOR_KEY"]
    target = page(client.get(url)).select_one("[name=next]")["value"]

    assert client.post("/teach/sign-in", data={"key": key, "next": target}).location == url
    assert client.post("/teach/sign-in", data={"key": key, "next": "//evil.example"}).location == "/teach"


def test_a_running_class_continues_in_a_browser_that_has_the_plans_link(author, sign_in):
    url = save_new(author)
    lectern = sign_in()
    speaker_url = author.post(url, data={"plan": TEXT, "version": 1, "action": "start"}).location
    assert lectern.get(speaker_url).status_code == 403

    form = page(lectern.get(url)).find("button", string="Continue here").find_parent("form")
    fields = {field["name"]: field["value"] for field in form("input")}  # All that is sent without JavaScript
    assert lectern.post(form["action"], data=fields).location == speaker_url
    assert lectern.get(speaker_url).status_code == 200


def test_saving_does_not_change_a_running_class_and_the_editor_says_so_until_the_class_ends(app, author, clock):
    def start_class(title, version):
        form = {"plan": f"# {title}\n\n## A slide", "version": version, "action": "start"}
        return author.post(url, data=form, headers={"Accept": "application/json"}).json["id"]

    def get_room(room_id):
        with app.app_context():
            return service.get_room(room_id)

    url = save_new(author)
    old_id = start_class("Before", version=1)
    new_id = start_class("After", version=2)
    assert [get_room(room_id).plan.title for room_id in (old_id, new_id)] == ["Before", "After"]

    for command in ("end", "next"):  # Next confirms.
        author.post(f"/teach/{old_id}/move", data={"command": command, "version": get_room(old_id).version})
    (running,) = page(author.get(url)).select(".rooms li")

    assert get_room(new_id).code in running.text
    assert "This class gets your edits when you update it" in running.text
    assert old_id not in author.get(url).text, "A plan's link must not lead to a past report"


def test_a_plan_with_a_mistake_is_saved_and_the_mistake_is_reported_with_its_line(author):
    text = f"{TEXT}<!-- /nowhere -->\n"
    url = save_new(author, text)
    started = author.post(url, data={"plan": text, "version": 1, "action": "start"})

    assert started.status_code == 400
    for response in (started, author.get(f"{url}/present", follow_redirects=True)):
        assert editor_text(response) == text
        assert "Line 9 has an invalid URL" in response.text


@pytest.mark.keeps_postgres
@pytest.mark.usefixtures("each_database")
def test_saving_over_a_newer_version_asks_first(author):
    url = save_new(author)
    author.post(url, data={"plan": "From the office", "version": 1})
    refused = author.post(url, data={"plan": "From home", "version": 1})

    assert (refused.status_code, editor_text(refused)) == (409, "From home")
    assert editor_text(author.get(url)) == "From the office"
    form = {"plan": "From home", "version": page(refused).select_one("[name=version]")["value"]}
    assert author.post(url, data=form).status_code == 409
    author.post(url, data=form | {"replace": page(refused).select_one("#replace")["value"]})
    assert editor_text(author.get(url)) == "From home"


def test_saving_a_deleted_plan_says_so_and_offers_a_new_plan(author):
    url = save_new(author)
    author.post(f"{url}/delete", data={"version": 1})

    refused = page(author.post(url, data={"plan": "# Late", "version": 1}))
    assert "It has been deleted" in refused.select_one("[role=alert]").text
    button = refused.select_one("#if-deleted:not([hidden]) button")
    saved = author.post(button["formaction"], data={"plan": "# Late", "version": 1, button["name"]: button["value"]})

    assert editor_text(author.get(saved.location)) == "# Late"
    assert author.get(url).status_code == 404


def test_no_browser_may_restore_old_text_next_to_the_newest_version(author):
    editor = page(author.get("/teach/plans/new"))

    assert editor.select_one("#plan").get("autocomplete") == "off", "Firefox would restore it in a reopened tab"
    assert editor.select_one("#plan-form").get("autocomplete") == "off", "WebKit would restore it after Back"


@pytest.mark.integration
def test_the_text_comes_back_whenever_it_cannot_be_saved(author, client, monkeypatch):
    def fail(*args):
        raise DatabaseUnavailable

    url = save_new(author)
    too_long = TEXT + "x" * lesson_plans.MAX_CHARACTERS
    responses = [author.post(url, data={"plan": too_long, "version": 1})]
    responses.append(client.post(url, data={"plan": TEXT, "version": 1}))
    monkeypatch.setattr(saved_plans, "save", fail)
    responses.append(author.post(url, data={"plan": TEXT, "version": 1}))

    assert [(response.status_code, editor_text(response)) for response in responses] == [
        (400, too_long),
        (403, TEXT),
        (503, TEXT),
    ]


@pytest.mark.integration
@pytest.mark.parametrize(
    ("error", "message"),
    [
        (workers.TooLargeError("This run is too large"), "Line 2 has an invalid URL. This run is too large."),
        (ServiceUnavailable("The server is busy."), "The server is busy."),
        (TooManyRequests("Too many runs are waiting."), "Too many runs are waiting."),
    ],
)
def test_a_run_that_cannot_be_recorded_does_not_lock_its_plan_out_of_the_editor(author, monkeypatch, error, message):
    def fail(*args, **kwargs):
        raise error

    monkeypatch.setattr(workers, "run_in_worker", fail)
    text = "# Plan\n<!-- /retries/crowd?jobs=997 -->"
    url = save_new(author, text)

    for response in (author.get(url), author.post(url, data={"plan": text + " ", "version": 0})):
        assert editor_text(response).strip() == text
        assert message in page(response).select_one("#preview").text


def test_a_visitors_text_is_sent_back_without_being_parsed(client, monkeypatch):
    monkeypatch.setattr(lesson_plans, "split_blocks", None)
    url = f"/teach/plans/{plan_library.create_draft('').id}"

    for action in ("save", "preview"):
        assert editor_text(client.post(url, data={"plan": TEXT, "version": 0, "action": action})) == TEXT


def test_a_late_delete_and_a_late_save_do_not_undo_each_other(author):
    url = save_new(author)
    author.post(url, data={"plan": "# Newer", "version": 1})
    assert author.post(f"{url}/delete", data={"version": 1}).status_code == 409

    author.post(f"{url}/delete", data={"version": 2})
    assert author.post(url, data={"plan": "# Late", "version": 2}).status_code == 409
    assert author.get(url).status_code == 404


def test_a_downloaded_plan_can_be_uploaded_again_after_it_is_deleted(author):
    url = save_new(author)
    download = author.get(f"{url}/plan.md")
    author.post(f"{url}/delete", data={"version": 1})
    from_notepad = download.text.replace("\n", "\r\n").encode("utf-8-sig")
    uploaded = author.post("/teach/plans/upload", data={"file": (io.BytesIO(from_notepad), "monday.md")})

    assert author.get(url).status_code == 404
    assert download.headers["Content-Disposition"] == 'attachment; filename="monday.md"'
    assert editor_text(author.get(uploaded.location)) == TEXT


@pytest.mark.parametrize("content", [b"", b"PK\x03\x04\xff\xfe", b"a\0b"])
def test_an_upload_must_be_text(author, content):
    response = author.post("/teach/plans/upload", data={"file": (io.BytesIO(content), "plan.docx")})

    assert response.status_code == 400
    assert "plain text" in response.text


def test_every_name_that_the_preview_offers_toggles_that_step_or_question(author):
    def offered(line):
        preview = page(author.post("/teach/plans/preview", data={"plan": line}))
        assert not preview.select(".problems")
        return {button.text: button for button in preview.select(".names button")}

    before = offered("<!-- 5 min optional /redelivery -->")

    assert {"second-receipt", "last", "receipts-after-a-crash", "two-receipts"} <= set(before)
    for name, button in before.items():
        assert offered(button["data-text"])[name]["aria-pressed"] != button["aria-pressed"]


def test_the_preview_shows_the_notes(author):
    assert (
        "Secret notes"
        in page(author.post("/teach/plans/preview", data={"plan": TEXT})).select_one(".preview-notes").text
    )


BEFORE_THE_VOTE = "The class sees this text before the vote. Put an explanation below the options."
OWN_QUESTION = "? Who acks?\n- The queue\n- [x] The worker"
ITEM_TEXT = "The second is right."


def read_hints(author, plan):
    """Return what the preview says about when the class sees an item's text."""
    preview = page(author.post("/teach/plans/preview", data={"plan": plan}))
    assert not preview.select(".problems")
    return [hint.text for hint in preview.select("p.muted") if hint.text.startswith("The class sees")]


def shows_text_before_the_vote(classroom):
    """Press Next until the vote opens, and return whether the projector has shown the item's text."""
    while classroom.room.state.phase != "voting":
        classroom.press()
        if ITEM_TEXT in parse_html(classroom.page("projector")).select_one("#class-screen").text:
            return True
    return False


@pytest.mark.parametrize(
    ("directive", "moment"),
    [("", "After the results and 1 press of Next"), ("<!-- work /build -->", "When the work starts")],
)
def test_the_preview_says_when_the_text_below_a_question_appears(author, directive, moment):
    plan = f"## Acks\n{directive}\n{OWN_QUESTION}\n\n{ITEM_TEXT}"
    preview = page(author.post("/teach/plans/preview", data={"plan": plan}))

    assert read_hints(author, plan) == []
    assert preview.select_one(".preview-question + p").text.strip() == f"{moment}, the slide shows:"
    assert preview.select_one(".preview-question + p + .slide-text").text.strip() == ITEM_TEXT


@pytest.mark.parametrize("question", ["own", "quiz"])
@pytest.mark.parametrize(
    "place",
    [
        "",
        "/practice/full-jitter",
        "work /build",
        "/redelivery",
        "/redelivery/compare",
        "work /redelivery",
        "/outbox/fix-it",
        "work /outbox/fix-it",
    ],
)
def test_the_preview_warns_exactly_when_the_class_sees_an_items_text_before_its_vote(open_class, place, question):
    plans = {
        "own": f"<!-- 2 min {place} -->\n{ITEM_TEXT}\n{OWN_QUESTION}",
        "quiz": f"<!-- 2 min {place} {poll_questions.list_quiz_names()[0]} -->\n{ITEM_TEXT}",
    }
    classroom = open_class(plans[question])

    hints = read_hints(classroom.instructor, plans[question])

    assert (BEFORE_THE_VOTE in hints) == shows_text_before_the_vote(classroom)


@pytest.mark.parametrize("vote", ["receipts-after-a-crash", "where-to-crash"])
def test_the_preview_says_that_the_text_of_a_vote_on_a_run_comes_with_the_answer(open_class, vote):
    plan = f"<!-- /redelivery {vote} -->\n{ITEM_TEXT}"
    classroom = open_class(plan)

    assert read_hints(classroom.instructor, plan) == ["The class sees this text with the answer."]
    assert not shows_text_before_the_vote(classroom)


@pytest.mark.parametrize(
    "item", [ITEM_TEXT, OWN_QUESTION, f"{OWN_QUESTION}\n\nNote: {ITEM_TEXT}"], ids=["no vote", "no text", "a note"]
)
def test_the_preview_has_no_hint_unless_an_item_has_both_text_and_a_vote(author, item):
    assert read_hints(author, f"## Acks\n{item}") == []


def test_a_copy_to_postgres_keeps_saved_plans(tmp_path, postgres):
    plan = plan_library.create_draft(TEXT)
    with closing(open_database(tmp_path)) as source, closing(open_database(postgres.create_database())) as target:
        with source.transaction(write=True) as connection:
            saved_plans.save(connection, plan, "instructor", now=1)
        copy_database(source, target)

        with target.transaction() as connection:
            assert saved_plans.find(connection, plan.id).text == TEXT


def follow_next(browser, url):
    """Yield the HTML of each screen of a presentation, following its Next link."""
    while url:
        response = browser.get(url)
        assert response.status_code == 200
        yield response.text
        url = parse_element(response.text, {"id": "next"}).get("href")


def present(browser, url):
    return map(parse_html, follow_next(browser, url))


def test_a_presentation_asks_a_question_and_then_shows_its_answer(author):
    screens = [screen.select_one("#class-screen") for screen in present(author, f"{save_new(author)}/present")]

    assert [screen["data-phase"] for screen in screens[-3:]] == ["voting", "results", "wrap_up"]
    assert [bool(screen.select(".correct")) for screen in screens[-3:]] == [False, True, False]


@pytest.mark.integration
def test_anyone_can_present_a_built_in_plan_on_a_server_without_classes(make_app):
    client = make_app().test_client()
    teach = page(client.get("/teach"))

    assert "--class" in teach.select_one("#voting").text
    assert len(list(follow_next(client, teach.select_one('a[href$="/30-minutes/present"]')["href"]))) > 20
    assert client.get("/teach/plans/30-minutes/present?screen=999").status_code == 400
    assert client.get("/teach/plans/31-minutes/present").status_code == 404


@pytest.mark.integration
def test_what_if_opens_the_step_on_the_screen_and_is_offered_only_with_a_run(author):
    url = save_new(author, "## A slide\n## Build\n<!-- work /build -->\n<!-- /outbox/dual-write lose-a-receipt -->")
    opening, slide, work, *crash_vote, closing = present(author, f"{url}/present")

    assert not any(screen.select("#what-if") for screen in (opening, slide, work, closing))
    assert not crash_vote.pop(0).select("#what-if"), "During the vote, it could step to the answer"
    runs = [page(author.get(screen.select_one("#what-if")["href"])) for screen in crash_vote]
    assert [run.select_one(".present [data-step]")["data-step"] for run in runs] == ["1", "2", "3", "4", "4"]


@pytest.mark.sample("&crash=2D")
@pytest.mark.parametrize("crash", ["", "&crash=2A", "&crash=2D"])
def test_each_slide_in_the_list_leads_to_where_next_first_reaches_it(author, crash):
    text = (
        "## Text\n"
        "## Crash\n<!-- /redelivery two-receipts -->\n"
        "## Vote\n<!-- optional -->\n? Who acks?\n- The queue\n- The worker\n"
        "## Work\n<!-- work /build -->"
    )
    screens = list(present(author, f"{save_new(author, text)}/present?panel=notes{crash}"))
    first_urls = {}
    first_numbers = {}
    for previous, screen in pairwise(screens[:-1]):
        slide = screen.select_one("#class-screen")["data-slide"]
        first_urls.setdefault(slide, previous.select_one("#next")["href"])
        first_numbers.setdefault(slide, screen.select_one("#position").text.split()[0])
    titles = ["Text", "Crash", "Vote (optional)", "Work"]
    rows = [f"{number} {title}" for number, title in zip(first_numbers.values(), titles, strict=True)]

    for screen in screens:
        links = screen.select("#slide-list:not([open]) a")
        current = screen.select_one("#class-screen")["data-slide"]
        assert [link.get_text(" ", strip=True) for link in links] == rows
        assert [link["href"] for link in links] == list(first_urls.values())
        assert [link.has_attr("aria-current") for link in links] == [slide == current for slide in first_urls]


def test_a_presenter_can_play_any_crash_point(author):
    url = save_new(author, "<!-- /redelivery two-receipts -->")
    points = page(author.get(f"{url}/present?screen=2")).select("a.point")

    assert len(points) == 4
    for point in points:
        assert f"Crash {point.b.text}:" in page(author.get(point["href"])).select_one(".run-title").text
    assert author.get(f"{url}/present?crash=1Z").status_code == 400


@pytest.mark.sample("redelivery", "dead-letters")
@pytest.mark.parametrize(
    "chapter", [chapter for chapter in contents.chapters() if chapter.scenes], ids=lambda chapter: chapter.slug
)
def test_anyone_can_teach_a_chapter_with_all_of_its_scenes_and_questions(client, chapter):
    url = page(client.get(chapter.url)).select_one("[data-testid=teach]")["href"]
    plan = lesson_plans.parse(plan_library.read_chapter_plans()[chapter.slug])
    scenes = [scene for scene in chapter.scenes if not scene.advanced]

    assert {scene.title for scene in scenes} <= {item.title for item in plan.items}
    assert url == f"/teach/plans/{chapter.slug}/present"
    assert sum(bool(item.question) for item in plan.items) == sum(
        bool(s.prediction or s.offers_crashes) for s in scenes
    )
    assert not re.search(r"{{|\]\(|Press Play|the Play button", " ".join(item.notes for item in plan.items))


@pytest.mark.sample("redelivery")
@pytest.mark.parametrize("name", BUILT_IN_PLANS)
def test_every_item_of_a_built_in_plan_puts_its_idea_on_a_screen_and_every_vote_has_a_right_option(client, name):
    plan = lesson_plans.parse(client.get(f"/teach/plans/{name}/plan.md").text)
    screens = follow_next(client, f"/teach/plans/{name}/present")
    shown = " ".join(" ".join(parse_main(screen).text.split()) for screen in screens)

    for item in plan.items:
        assert item.html or item.last_html, item.title
        assert Markup(item.html).striptags() in shown
        assert not item.question or (item.question.correct_letter and item.whole_html != item.question.html), item.title


@pytest.mark.parametrize("name", BUILT_IN_PLANS)
def test_a_built_in_plan_plays_each_run_as_far_as_its_verdict(name):
    for item in lesson_plans.parse(BUILT_IN_PLANS[name]).items:
        if item.last_step and not item.is_activity:
            run = locations.resolve(item.url).run
            assert run.outcome(item.last_step).status == run.outcome().status, item.title


def test_a_solution_shows_the_settings_that_it_changed():
    (solution,) = chapter_items("retries", "One solution: Get all 100 receipts sent within 20 s")

    assert "jitter: full" in Markup(solution.html).striptags().lower()


def test_a_run_that_a_crash_vote_has_just_played_is_not_played_again():
    assert [item.url for item in chapter_items("redelivery", "Redelivery")] == [""]


def chapter_items(slug, title):
    return [item for item in lesson_plans.parse(plan_library.read_chapter_plans()[slug]).items if item.title == title]


def test_the_text_that_introduces_code_is_in_the_notes_of_its_slide():
    slide, *_, run = chapter_items("dead-letters", "Jobs that can't succeed")

    assert "poison message" in slide.notes
    assert "poison message" not in run.notes


def test_a_run_is_set_up_before_the_class_is_asked_to_predict_it():
    setup, run = chapter_items("job-queue", "When jobs arrive too fast")

    assert "Each receipt takes a worker 10 s" in Markup(setup.html).striptags()
    assert run.question


@pytest.mark.parametrize(
    ("slug", "exercise", "following"),
    [
        ("job-queue", "Drive the queue", "When a worker crashes"),
        ("job-queue", "Add workers", "A queue adds no capacity"),
    ],
)
def test_skipping_an_exercise_skips_its_solutions(slug, exercise, following):
    plan = lesson_plans.parse(BUILT_IN_PLANS[slug])
    votes = flow.RoundSummary(1, 1)
    moves = flow.available_moves(plan, flow.State(), votes, 0)
    while plan.items[moves["next"].state.item].title != exercise:
        moves = flow.available_moves(plan, moves["next"].state, votes, 0)

    assert plan.items[moves["skip_item"].state.item].title == following


def test_the_code_on_a_chapters_slides_is_valid_python():
    plans = "".join(plan_library.read_chapter_plans().values())

    assert "```python\ndef credit_points(" in plans
    for code in re.findall(r"```python\n(.*?)```", plans, re.DOTALL):
        compile(code, "slide", "exec")


def test_listing_several_courses_again_reads_none_of_their_plans(monkeypatch):
    texts = [f"# Lecture {number}\n\n## One" for number in range(200)]
    summaries = [*map(lesson_plans.summarize, texts)]
    monkeypatch.delattr(lesson_plans, "split_blocks")

    assert [*map(lesson_plans.summarize, texts)] == summaries
