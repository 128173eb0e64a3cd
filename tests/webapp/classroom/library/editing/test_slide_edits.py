"""Where the editor puts a new slide, run or image. In a plan here, "¦" is the cursor."""

import pytest

from tests.markup import parse_html
from tests.webapp.classroom.conftest import JSON, KEY
from webapp.classroom.library import plan_library
from webapp.classroom.library.editing import image_edits
from webapp.classroom.library.editing.slide_edits import Draft
from webapp.classroom.plans import lesson_plans

CODE = "```python\njob = q.claim()\n# send it\n---\n\nsend(job)\n```"
PLANS = {
    "plan": f"# Talk 🎉\n\n## One\n{CODE}\n\nNote: PRIVATE\n## Two\n<!-- 2 min -->\nText\n\n### More\n\n## Three\nEnd",
    "directives": "# Talk\n<!-- 2 min -->\n## One\nNote: PRIVATE\n\n<!-- 1 min -->\n## Two\n\nThree\n-----\nEnd\n",
    "indented": "    # Talk\n\n    ## One\n    Text\n\n    ## Two\n    ## Three\n",
    "hidden in a plan": "# Talk\n## One\n\n---\nhide: true\n---\n## PRIVATE\n## Also\n\n---\n## Two\n## Three\n",
    "marp": f"---\nmarp: true\n---\n# Talk\n\n---\n<!-- _class: lead -->\n# One\n{CODE}\n<!--\nPRIVATE\n\n---\n-->\n"
    "---\n# Two\n## Too\n\n---\n# Three\n\n---\n",
    "slidev": "---\ntheme: default\n---\n# Talk\n\n---\nlayout: center\n---\n# One\n\n---\nhide: true\n---\n# PRIVATE\n"
    "\n---\nlayout: two-cols\n# a comment: here\n---\n# Two\n::right::\nText\n\n---\n# Three\n"
    "\n---\nhide: true\n---\nPRIVATE",
    "reveal": "<!-- Only --- starts a slide -->\n# Talk\n\n---\n# One\nNote: PRIVATE\n\n## PRIVATE\n\n----\n"
    '# Two\n\n---\n<!-- .slide: data-visibility="hidden" -->\n# PRIVATE\n\n'
    '---\n# Three\n<aside class="notes">PRIVATE</aside>',
    "quarto": "---\ntitle: Talk\nformat: revealjs\n---\n\n## One\n::: notes\nPRIVATE\n:::\n## Two\n\n---\n## Three\n",
    "no separators": "---\ntitle: Talk\n---\n## One\nText\n\n## Two\n## Three\nNote: PRIVATE\n",
    "remark": "class: center\n# Talk\n---\nname: one\n# One\n???\nPRIVATE\n---\nexclude: true\n# PRIVATE\n---\n"
    "layout: true\n---\n# Two\n--\nMore\n---\n# Three\n???\nPRIVATE\n",
}
ADDRESS = "http://localhost:8000/redelivery?crash=none&step=last"
RUN = "<!-- 3 min /redelivery?crash=none -->"
DECK = "---\nmarp: true\n---\n# Talk\n\n---\n"
IMAGE = "![fig](images/new.png)"


@pytest.fixture
def author(app):
    client = app.test_client()
    client.post("/teach/sign-in", data={"key": KEY})
    return client


def post(author, text, **form):
    cursor = len(text.partition("¦")[0].encode("utf-16-le")) // 2
    form = {"plan": text.replace("¦", ""), "cursor": cursor, **form}
    return author.post("/teach/plans/edit", data=form, headers=JSON)


def apply(text, *changes):
    """Make changes as JavaScript does, in UTF-16."""
    units = text.replace("¦", "").encode("utf-16-le")
    for change in changes:
        units = units[: 2 * change["start"]] + change["text"].encode("utf-16-le") + units[2 * change["end"] :]
    return units.decode("utf-16-le")


def edit(author, text, **form):
    response = post(author, text, **form)
    assert response.status_code == 200, response.json
    return apply(text, *response.json["changes"])


def take_offer(author, text, **form):
    answer = post(author, text, **form).json
    return apply(text, *answer["changes"], answer["offer"]["change"])


def parse(app, text):
    with app.test_request_context():
        return lesson_plans.parse(text)


@pytest.mark.parametrize("name", PLANS)
@pytest.mark.parametrize("add", ["question", "slide", "run"])
def test_each_slide_of_the_preview_adds_an_item_after_itself_and_changes_no_other(app, author, name, add):
    text = PLANS[name]
    before = parse(app, text)
    preview = parse_html(author.post("/teach/plans/preview", data={"plan": text}).text)
    buttons = preview.select(f"[data-add={add}]")
    assert len(buttons) == len(before.items) + 1

    for index, button in enumerate(buttons):
        after = parse(app, edit(author, text, add=add, after=button["data-after"], run="/retries"))

        items = list(after.items)
        assert items.pop(index).title == {"question": "A question", "slide": "Your title", "run": "Short outage"}[add]
        assert (items, after.html, after.notes) == (list(before.items), before.html, before.notes)


def test_a_question_follows_the_cursors_slide_and_not_a_comment_in_its_code(author):
    text = edit(author, f"# Plan\n\n## Worker\nThe loop:¦\n\n{CODE}\n\n## Next\n", add="question")

    assert f"{CODE}\n\n## A question\n" in text
    assert text.endswith("- Another option\n\n## Next\n")


def test_a_new_slide_comes_before_the_hidden_ones_that_follow(author):
    hidden = "\n\n---\nhide: true\n\n# PRIVATE\n"

    assert edit(author, f"{DECK}# One¦{hidden}", add="slide").endswith(f"A speaker note.{hidden}")


def test_a_slide_that_would_be_hidden_by_a_mistake_is_refused(author):
    response = post(author, f"{DECK}# One\n<div hidden>\n\n---\n# Two\n</div>\n\n---\nkey: value¦", add="slide")

    assert response.status_code == 409
    assert "would change the slides around it" in response.json["message"]


@pytest.mark.integration
def test_every_listed_run_can_be_added_with_its_notes_to_a_plan_and_to_a_deck(app, author):
    buttons = parse_html(author.get("/teach/plans/runs").text).select("[data-run]")
    assert len(buttons) > 20
    chapters = (parse(app, text) for text in plan_library.read_chapter_plans().values())
    in_chapters = {(item.url, item.notes) for plan in chapters for item in plan.items}

    for text in ("# Talk\n", DECK):
        for button in buttons:
            text = edit(author, f"{text}¦", add="run", run=button["data-run"])
        items = parse(app, text).items
        assert [item.title for item in items] == [button.b.text for button in buttons]
        assert all(item.has_run for item in items)
        assert all((item.url, item.notes) in in_chapters for item in items)
        assert sum(bool(item.notes) for item in items) > 20


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("# Talk\n## One\n¦\nText\n", f"# Talk\n## One\n{RUN}\nText\n"),
        ("# Talk\n## One\nA\n¦\n## Two", f"# Talk\n## One\nA\n\n## Crash before the ack\n{RUN}\n\n## Two"),
        (f"{DECK}¦\n", f"{DECK}{RUN}\n"),
        (f"{DECK}# One\nText\n¦", f"{DECK}# One\nText\n{RUN}"),
        ("# Talk\n## One\n<!-- 3 min ¦ -->", f"# Talk\n## One\n{RUN}"),
        (
            "# Talk\n## One\nNote: A\n¦\nPRIVATE\n",
            f"# Talk\n## One\nNote: A\n\nPRIVATE\n\n## Crash before the ack\n{RUN}\n",
        ),
        (f"{DECK}<!-- 2 min -->\nA\n\n¦\n", f"{DECK}<!-- 2 min -->\nA\n\n---\n\n## Crash before the ack\n{RUN}\n\n\n"),
    ],
)
def test_a_pasted_address_becomes_a_run_from_its_start_and_its_step_can_be_put_back(author, text, expected):
    text = text.replace("¦", f"¦{ADDRESS}")

    assert edit(author, text, add="address", run=ADDRESS) == expected
    assert take_offer(author, text, add="address", run=ADDRESS) == expected.replace("=none", "=none&step=last")


def test_a_pasted_address_does_not_join_a_slide_that_has_pauses(author):
    text = edit(
        author,
        f"---\ntheme: x\n---\n# Talk\n---\n## A\nOne\n<v-click>\nLATER\n\n¦{ADDRESS}",
        add="address",
        run=ADDRESS,
    )

    assert [len(item.pauses) for item in lesson_plans.parse(text).items] == [1, 0]


@pytest.mark.parametrize(
    ("text", "address"),
    [("## A\n```\n¦\n```", ADDRESS), ("## A\nSee ¦", ADDRESS), ("## A\n¦", "http://localhost:3000/admin")],
)
def test_an_address_in_code_or_in_a_sentence_or_of_another_page_stays_as_it_is(author, text, address):
    assert post(author, text.replace("¦", f"¦{address}"), add="address", run=address).json["changes"] == []


@pytest.mark.parametrize(
    ("text", "above"),
    [
        ("# T\n## One\nA¦\nB\n", "A"),
        ("# T\n## One\nA\n\n¦\n## Two\n", "A"),
        (f"# T\n## One¦\n{RUN}\nA\n", RUN),
        (f"{DECK}# One¦\n\n{RUN}\n", RUN),
        ("# T\n## One\nA\n\nNote: B\n¦", "A"),
        ("# T\n## One\nNote: B¦\n", "## One"),
        (f"{DECK}# One\n<!--\nB¦\n-->\n", "# One"),
        ("# T\n---\n# One\nA\n???\nB¦\n", "A"),
        ("# T\n## One\n```\nA¦\n\nB\n```\nC\n\nD", "C"),
        ("# T\n## One\n|A|B|\n|-|-|\n|1|2|¦\n|3|4|\n", "|3|4|"),
        ("# T\n## One\nA\n\n? Why\n- B¦\n- [x] C\n", "A"),
        ("# T\n## One\nA\n\n? Why\n- B\n- [x] C\n¦", "A"),
        ("# T\n## One\n? Why\n- B\n- [x] C\n\nD\n\nNote: E¦\n", "D"),
        ("# T\n## One\n? Why\n- B\n- [x] C\n\n--\nD¦\n", "D"),
        (f"{DECK}layout: center¦\n---\n# One\n", "# One"),
        ("¦# T\n## One\n", "# T"),
        (f"{DECK}# One\n\n---\nhide: true\n---\nPRIVATE¦\n\n---\n# Two", "PRIVATE"),
    ],
)
def test_an_image_goes_on_the_cursors_slide_where_it_breaks_nothing(author, text, above):
    assert f"{above}\n\n{IMAGE}\n" in edit(author, text, add="image", name="fig.png", path="images/new.png")


def test_an_image_goes_in_the_notes_when_asked(author):
    text = take_offer(author, "# 🎉\n## One\nA\n\nNote: B¦\nC\n", add="image", name="fig.png", path="images/new.png")

    assert text == f"# 🎉\n## One\nA\n\nNote: B\n\n{IMAGE}\n\nC\n"


NEW_IMAGE = {"add": "image", "name": "fig.png", "path": "images/new.png"}
ASKED = "? Why\n- B\n- [x] C"


def test_an_image_goes_directly_below_a_question_only_when_asked(author):
    start = f"# T\n## One\n{ASKED}"

    assert f"{IMAGE}\n\n? Why" in edit(author, f"{start}¦\n", **NEW_IMAGE)
    assert take_offer(author, f"{start}¦\n", **NEW_IMAGE) == f"{start}\n\n{IMAGE}\n"


@pytest.mark.parametrize("below", ["D¦", "D\n¦", "¦D", "- D¦", "```\nD¦\n```", "D\n\nNote: E¦"])
def test_an_image_in_an_explanation_waits_with_it(author, below):
    text = edit(author, f"# T\n## One\nA\n\n{ASKED}\n\n{below}\n", **NEW_IMAGE)

    assert text.index(IMAGE) > text.index("[x] C")


@pytest.mark.parametrize(
    ("body", "message", "is_above"),
    [
        (f"{ASKED}\n\nD", image_edits.AFTER_RESULTS, False),
        ("<!-- quiz/what-a-queue-speeds-up -->", image_edits.AFTER_RESULTS, False),
        (f"<!-- /redelivery -->\n{ASKED}", image_edits.ADDED, False),
        (f"<!-- work /build -->\n{ASKED}", image_edits.ADDED, True),
        (f"<!-- work /build -->\n{ASKED}\n\nD", image_edits.WITH_WORK, False),
        (f"<!-- /practice/full-jitter -->\n{ASKED}", image_edits.ADDED, True),
        (f"<!-- /practice/full-jitter -->\n{ASKED}\n\nD", image_edits.AS_NOTE, False),
    ],
)
def test_the_image_button_says_when_its_item_shows_the_image(app, body, message, is_above):
    text = f"# T\n## One\n{body}"
    with app.test_request_context():
        added = image_edits.add_image(Draft(text), len(text), "fig.png", "images/new.png")

    assert (added.message, added.offer) == (message, None)
    assert (f"{IMAGE}\n\n? Why" in added.changes[0].apply(text)) == is_above


def test_a_file_fills_in_for_one_missing_path_and_asks_which(author):
    text = '# T\n## A\n![](a/fig.png)\n## B\n![](b/fig.png)\n<img src="b/fig.png">\n```\n![](b/fig.png)\n```'
    form = {"add": "image", "name": "fig.png", "path": "new.png"}

    assert "a/fig.png (line 3) or b/fig.png (line 5)" in post(author, text, **form).json["message"]
    assert edit(author, text.replace("## B\n", "## B\n¦"), **form) == text.replace("b/fig.png", "new.png", 2)


def test_a_screenshot_takes_no_missing_images_place(author):
    text = edit(author, "# T\n## A\n![](image.png)\n## B¦", add="screenshot", name="image.png", path="new.png")

    assert text == "# T\n## A\n![](image.png)\n## B\n\n![image](new.png)\n"


def test_edits_are_for_instructors_and_name_a_bad_field(app, author):
    assert post(app.test_client(), "# T", add="slide").status_code == 403
    assert app.test_client().get("/teach/plans/runs").status_code == 403
    assert "after" in post(author, "# T", add="slide", after=1).json["message"]
    assert "Paste the URL" in post(author, "# T", add="run", run="nonsense").json["message"]


@pytest.mark.integration
def test_a_slide_without_a_heading_shows_no_title(open_class):
    classroom = open_class("# Talk\n## Vote 1\n? Why\n- A\n- B\n\n---\nA picture")
    while classroom.room.state.item == 0:
        classroom.press()

    assert parse_html(classroom.page("projector")).select_one("#class-screen h2")["class"] == ["visually-hidden"]
    assert parse_html(classroom.page("handout")).select(".handout li h2")[-1]["class"] == ["visually-hidden"]
