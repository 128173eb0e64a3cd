"""A chapter opens at step 1, and says that Python runs it."""

import pytest

from lessons.catalog import contents
from tests.markup import parse_element, parse_html

HTMX = {"HX-Request": "true"}
CHAPTERS = [chapter for chapter in contents.chapters_with_stage() if chapter.number]
each_chapter = pytest.mark.parametrize("chapter", CHAPTERS, ids=lambda chapter: chapter.slug)


def open_scene(client, url):
    return parse_element(client.get(url, follow_redirects=True).text, {"class": "scene current"})


def shown_step(element):
    return int(element.select_one(".caption-row")["data-step"])


def still_caption(element):
    return element.select_one(".still .caption").text.split()


@each_chapter
def test_a_chapter_opens_at_step_1_and_its_still_frame_keeps_the_scenes_step(client, chapter):
    first = chapter.scenes[0]
    scene = open_scene(client, f"/{chapter.slug}")

    assert (scene["data-scene"], shown_step(scene)) == (first.id, 1)
    assert still_caption(scene) == first.scenario.play(**vars(first.params)).caption(first.step).split()


def test_returning_to_a_first_scene_with_a_goal_keeps_its_still_frame(client):
    scene = open_scene(client, "/redelivery")
    update = parse_html(client.get(scene["data-opens"], headers=HTMX).text)

    assert shown_step(update) == 1
    assert still_caption(update) == still_caption(scene)


@each_chapter
def test_the_first_sentence_names_python_and_its_link_plays_the_scenes_run(client, chapter):
    scene = open_scene(client, chapter.url)
    paragraph = scene.select_one("h2 + p")
    assert "Python run" in paragraph.text.partition(". ")[0]
    if chapter.scenes[0].offers_crashes:
        assert "Press Play" not in scene.text
        return

    assert paragraph.text.startswith("Press Play")
    playing = open_scene(client, paragraph.a["href"])
    assert (shown_step(playing), playing.select_one("#play").text.strip()) == (1, "Pause")
    assert playing.select_one("#stage")["data-run-key"] == scene.select_one("#stage")["data-run-key"]


@each_chapter
def test_at_step_1_the_running_line_names_the_first_file_of_the_code_tab(client, chapter):
    line = open_scene(client, chapter.url).select_one("#running-line")
    code_tab = open_scene(client, line.a["href"])
    file = code_tab.select_one("#panel .file-name").text.strip().rpartition("/")[2]

    assert line.code.text == f"Python runs {file} on the server"
    assert shown_step(code_tab) == 1


def test_a_later_step_and_an_exported_file_do_not_mention_the_server(client):
    assert "Python runs" not in open_scene(client, "/retries?step=last").select_one("#running-line").text
    file = client.get("/retries/run.html").text
    assert parse_element(file, {"id": "running-line"}).text.strip() == ""


def test_the_first_play_in_chapter_4_reaches_a_dead_letter(client):
    playing = open_scene(client, open_scene(client, "/dead-letters").select_one("#play")["href"])

    assert "to=first-dead-letter" in playing.select_one("[id^=stream-]")["hx-sse:connect"]


@pytest.mark.parametrize(
    ("key", "verdict"),
    [("only-the-invoice", "Correct."), ("both-of-the-jobs", "Not quite."), ("neither-of-the-jobs", "Not quite.")],
)
def test_chapter_4_keeps_the_keys_of_stored_answers_and_opens_at_step_1_once_answered(client, key, verdict):
    client.post("/dead-letters/questions/which-jobs-are-retried", data={"answer": key})
    scene = open_scene(client, "/dead-letters")

    assert scene.select_one(".feedback strong").text == verdict
    assert shown_step(scene) == 1
    assert "retry" in still_caption(scene)


@pytest.mark.parametrize(
    ("query", "step"),
    [
        ("scene=what-the-queue-can-see", 1),
        ("crash=none&scene=what-the-queue-can-see", 1),
        ("crash=none&step=first-receipt&tab=code&scene=what-the-queue-can-see", 4),
    ],
)
def test_a_link_or_a_saved_place_in_a_deleted_scene_lands_on_break_this_worker(client, query, step):
    client.post("/progress/place/redelivery", data={"place": f"/redelivery?{query}"})
    (resume,) = [link for link in parse_html(client.get("/").text).select("a") if "Continue:" in link.text]

    for url in (f"/redelivery?{query}", resume["href"]):
        scene = open_scene(client, url)
        assert (scene["data-scene"], shown_step(scene)) == ("break-this-worker", step)
        assert "crash=none" in scene.select_one("#play")["href"]


def test_a_link_to_another_run_of_the_deleted_scene_lands_there_too(client):
    scene = open_scene(client, "/redelivery?scene=what-the-queue-can-see&step=first-claim")

    assert scene["data-scene"] == "break-this-worker"
