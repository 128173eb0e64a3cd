"""Reading decks that were written for other slide tools, and plans that were typed a little differently."""

import pytest
from markupsafe import Markup

from tests.markup import parse_html
from webapp.classroom import limits
from webapp.classroom.library.editing.preview import render_preview
from webapp.classroom.plans import lesson_plans
from webapp.classroom.slides.dialects import DECK_MARKER, Kind

FRONT = "---\ntheme: default\n---\n"
DECK = f"{FRONT}# Talk\n\n---\n\n"  # The next slide starts at line 8.
PLAN = "# Talk\n\n## Acks\n"
QUESTION = "? Who acks?\n- Ada\n- [x] The worker\n"


def shown(text):
    """Return all that the projector and the students can get."""
    plan = lesson_plans.parse(text)
    questions = [item.question for item in plan.items if item.question]
    options = [option.text for question in questions for option in question.options]
    slides = [f"{item.title} {item.html_at(len(item.pauses))}" for item in plan.items]
    return " ".join([plan.title, plan.html, *slides, *options])


def listed(text):
    return {omission.line_number: omission.message for omission in lesson_plans.review(text).left_out}


def mistakes(text):
    return [problem.message for problem in lesson_plans.review(text).problems]


def slide(text):
    (item,) = lesson_plans.parse(DECK + text).items
    return item


@pytest.mark.parametrize(
    ("text", "kind"),
    [
        (f"{FRONT}# Talk\n## Week 7\n---\n# One\n## More\n----\nTwo", Kind.FRONT_MATTER),
        (
            "\ufeff\n--- \n# A comment\ntheme: x\ninfo: |\n  ## Hi\n---\n# Talk\n## Week 7\n---\n# One\n---\nTwo",
            Kind.FRONT_MATTER,
        ),
        (
            "name: x\nlayout: true\n---\nclass: a\n# Talk\n## Week 7\n???\nHi\n---\n\nclass: b\n\n# One\n---\nTwo",
            Kind.REMARK,
        ),
        (f"{DECK_MARKER}\n# Talk\n## Week 7\n---\nlayout: x\nlinks:\n- a\n---\n# One\n---\nTwo", Kind.CHOSEN),
    ],
)
@pytest.mark.parametrize("line_end", ["\n", "\r\n", "\r", "\u2028"])
def test_only_dashes_start_a_decks_slides_and_the_first_is_the_opening(text, kind, line_end):
    text = text.replace("\n", line_end)
    plan = lesson_plans.parse(text)

    assert lesson_plans.review(text).kind is kind
    assert (plan.title, plan.html) == ("Talk", "<h3>Week 7</h3>")
    assert [(item.title, item.is_title_shown) for item in plan.items] == [("One", True), ("One", False)]
    assert plan.items[1].html == "<p>Two</p>"


@pytest.mark.parametrize(
    "text", ["---\n# One\n---\n# Two", "---\nQuestion: who?\n---\nTwo", "## One\nNote: Why\n???\n## Two"]
)
def test_an_ordinary_plan_is_not_mistaken_for_a_deck(text):
    checked = lesson_plans.review(text)

    assert (checked.kind, len(checked.entries)) == (Kind.PLAN, 2)


def test_the_preview_offers_to_make_a_plan_a_deck_and_to_undo_that(app):
    text = "# Talk\n## Week 7\n---\n# One"
    for count in (1, 2):
        with app.test_request_context():
            toggle = parse_html(render_preview(text)).select_one("#deck-toggle")
        text = toggle["data-text"] + "\n" + text.partition("\n")[2]

        assert len(lesson_plans.parse(text).items) == count


@pytest.mark.parametrize(
    "note",
    [
        "<!-- PRIVATE -->",
        "<!-- 3 things to say: PRIVATE -->",
        "<!-- 5 minutes is enough for PRIVATE -->",
        "<!-- https://example.org/PRIVATE -->",
        "<!-- TODO: PRIVATE -->",
        "<!-- hidden: PRIVATE -->",
        "Text <!-- PRIVATE --> text",
        "<!--\n# PRIVATE\n\n---\n```\nPRIVATE --> PRIVATE\n```\n? PRIVATE\n-->",
        "<!--\n<!-- Old -->\nPRIVATE\n-->",
        "???\nPRIVATE\n## PRIVATE",
        "??? PRIVATE",
        ".notes[[A] PRIVATE]",
        "Notes:\nPRIVATE\n## PRIVATE",
        "**Note:** PRIVATE",
        "_Speaker notes_:\n\n- PRIVATE",
        "<p><b>Note:</b> PRIVATE</p>",
        "\u200fNote:\u00a0PRIVATE",
        '<ASIDE\n  class="notes">\n\n## PRIVATE\n\n</aside>',
        "<div class='notes'><div>PRIVATE</div>PRIVATE</div>",
        "::: notes\nPRIVATE\n:::",
        f"{QUESTION}  <aside>PRIVATE</aside>",
        f"{QUESTION}  **Note:** PRIVATE",
    ],
)
def test_a_decks_notes_reach_only_the_speaker(note):
    text = f"{DECK}# Acks\n{note}\n---\n# Next"

    assert "PRIVATE" not in shown(text)
    assert ["PRIVATE" in item.notes_html for item in lesson_plans.parse(text).items] == [True, False]


def test_remarks_notes_end_at_its_pause():
    item = slide("# Acks\n.left[\n.a.b[One [link](/x)]\n]\n???\nPRIVATE\n--\nclass: x\nTwo")

    assert (Markup(item.html_at(1)).striptags(), item.notes) == ("One link Two", "PRIVATE")


@pytest.mark.parametrize("separator", ["-----", " --"])
def test_the_preview_says_when_dashes_start_no_slide(separator):
    text = f"{DECK}# Acks\n{separator}\nNote: PRIVATE\n{separator}\n# PRIVATE"

    assert "PRIVATE" not in shown(text)
    assert listed(text)[9].startswith(f'has "{separator}", which neither pauses nor starts a slide')
    assert "neither ends your notes nor starts a slide" in listed(text)[11]


def test_the_preview_says_how_much_a_hidden_vertical_slide_hides():
    text = f'{DECK}<!-- .slide: data-visibility="hidden" -->\n# PRIVATE\n--\n# Acks'

    assert 'everything up to the next slide that "---" starts' in listed(text)[8]


def test_an_image_whose_source_is_computed_is_listed():
    text = f"""{DECK}# Acks\n<img :src="'/a.png'" class="w-40" />\n\n<img src="a.png"></img>"""

    assert "image that is left out" in listed(text)[9]
    assert 11 not in listed(text)


@pytest.mark.parametrize("start", [f"{FRONT}# Talk\n", "# Talk\n"])
@pytest.mark.parametrize(
    "hidden",
    [
        "hide: true\n---\n# PRIVATE\n## PRIVATE",
        "layout: center\ndisabled: true # For now\n---\n# PRIVATE",
        "hide: true\n# Until next term\n---\n# PRIVATE\n???\nHi",
        "exclude: True\n# PRIVATE",
        "class:center,middle\nexclude:true\n# PRIVATE",
        '<style>/* Later */ section .answer { display: none }</style>\n<p class="answer">PRIVATE</p>',
        "<!-- _class: lead skip -->\n# PRIVATE\n<style>section.skip { display: none }</style>",
        '<!-- .slide: data-visibility="hidden" -->\n# PRIVATE',
        '<section data-visibility="hidden">\n\n# PRIVATE\n\n</section>',
        "<div hidden><div>PRIVATE</div>\n\n## PRIVATE\n\n</div>",
        'Text <span title="a > b" style="color: red; DISPLAY : none">PRIVATE</span>',
        '<p v-show="false">PRIVATE</p>',
        "<p style=“display: none”>PRIVATE</p>",
        '<style>#answer { display: none }</style>\n<p id="answer">PRIVATE</p>',
        '<style>section > p#a { display: none }</style>\n\nPRIVATE\n<!-- .element: id="a" -->',
        '<style>.answer { display: none }</style>\n\nPRIVATE\n<!-- .element: class="answer" -->',
        '<img hidden src="PRIVATE.png">',
        '<style>.answer { display: none }</style>\n<p class="answer">PRIVATE</p>',
        'PRIVATE\n<!-- .element: style="display:none" -->',
        "<script>\nPRIVATE\n</script>",
    ],
)
def test_what_the_author_hid_stays_hidden_and_is_listed(start, hidden):
    text = f"{start}---\n{hidden}\n---\n# Next"

    assert "PRIVATE" not in shown(text)
    assert "Next" in shown(text)
    assert max(listed(text)) > start.count("\n") + 1


@pytest.mark.parametrize(
    "text",
    [
        f"{DECK}```yaml\nlayout: quote\nhide: true\n```\n# PRIVATE",
        "---\nstyle: |\n  .answer {\n    display: none;\n  }\n---\n# Talk\n<p class=answer>PRIVATE</p>",
    ],
)
def test_a_decks_other_ways_to_hide_text_work(text):
    assert "PRIVATE" not in shown(f"{text}\n---\n# Next")


def test_yaml_that_is_an_example_is_shown_and_a_note_can_start_with_background():
    item = slide("```yaml\nname: worker\n```\n<!-- background: our outage -->")

    assert "name: worker" in item.html
    assert item.notes == "background: our outage"


def test_a_note_below_a_setting_in_one_comment_is_kept():
    assert "Ask why." in slide("# Acks\n<!--\n_class: lead\n\nAsk why.\n-->").notes


@pytest.mark.parametrize("text", ["[A](/a){.hidden}", "![A](a.png) {.notes}", "A {.b style='display: none'}"])
def test_a_class_list_that_hides_text_without_a_clear_start_stops_the_deck(text):
    assert "would show private text" in mistakes(DECK + text)[0]


def test_a_sentence_that_starts_like_a_setting_is_shown():
    assert "count:3 jobs wait" in shown(f"{DECK}count:3 jobs wait\n\n# Acks")


@pytest.mark.parametrize(("option", "word"), [("![A map](a.png)", "image"), ("Bola Note: right", "Note:")])
def test_what_a_question_would_show_by_mistake_is_listed(option, word):
    assert word in listed(f"{PLAN}{QUESTION}- {option}")[4]


@pytest.mark.parametrize(
    "text",
    [
        "<!-- PRIVATE",
        "<!-- A --> B is PRIVATE -->",
        "<!— PRIVATE —>",
        "<div hidden>PRIVATE",
        "<pre><!-- PRIVATE --></pre>",
        "Who?\n-[x] Ada",
    ],
)
def test_text_that_may_be_a_note_or_an_answer_stops_a_deck(text):
    assert len(mistakes(f"{DECK}# Acks\n{text}")) == 1


@pytest.mark.parametrize("comment", ["4 min /redelivery", "4 Min /redelivery?utm_source=x", "http://a.test/redelivery"])
def test_a_directive_anywhere_on_a_decks_slide_adds_a_run_to_it(comment):
    item = slide(f"# Try it\nWatch.\n???\nHi\n<!-- {comment} -->")

    assert (item.title, item.url, item.html, item.notes) == ("Try it", "/redelivery", "<p>Watch.</p>", "Hi")


@pytest.mark.parametrize("comment", ["/redelivry", "optional /redelivery", "4 min redelivery"])
def test_a_note_that_resembles_a_directive_is_listed(comment):
    assert "is a note" in listed(f"{DECK}# Try it\n<!-- {comment} -->")[9]


def test_a_run_on_the_first_slide_gets_an_opening_screen_before_it():
    plan = lesson_plans.parse("---\ntitle: 'Week 7'\n---\n# Try it\n<!-- /redelivery -->")

    assert (plan.title, plan.items[0].title) == ("Week 7", "Try it")


@pytest.mark.parametrize(
    ("text", "html"),
    [
        ('<b onclick="x()" class="k">A</b> &copy; List<T>', "<p><b>A</b> © List&lt;T&gt;</p>"),
        ('<a href="javascript:x()">A</a> <a href="data:text/html,x">B</a>', "<p><a>A</a> <a>B</a></p>"),
        ('<my-list>\n- A <carbon:edit @click="x" />\n</my-list>\n::right::', "<ul>\n<li>A</li>\n</ul>"),
        (
            "<div>\n    <div>\n        **A**\n    </div>\n</div>",
            "<div>\n<div>\n<p><strong>A</strong></p>\n</div>\n</div>",
        ),
        ("![bg right:40% A map](a.png) <!-- fit -->", '<p><img src="a.png" alt="A map"></p>'),
        ('<img\n  alt="A"\n  src="a b.png"\n/>', '<p><img src="a b.png" alt="A"></p>'),
        (
            "$a<b_1$ and $c>d_1$ cost $5 or $6",
            '<p><code class="math">$a&lt;b_1$</code> and <code class="math">$c&gt;d_1$</code> cost $5 or $6</p>',
        ),
        ('<div class="mermaid">\nA --> B\n</div>', "<pre><code>A --&gt; B\n</code></pre>"),
        ("![A](a b.png){width=50%}", '<p><img src="a%20b.png" alt="A" width="640"></p>'),
        ("`a\nb` <!-- Hi --> `c`", "<p><code>a b</code>  <code>c</code></p>"),
        (
            '![A](a (1).png "B") ![C](c.png =30x)',
            '<p><img src="a%20(1).png" alt="A"> <img src="c.png" alt="C" width="30"></p>',
        ),
        ("<style>@media print { .a {} .b { display: none } }</style><b class=b>A</b>", "<p><b>A</b></p>"),
        ("Get {.items[0].name} [A]{.w-[9px] .b}", "<p>Get {.items[0].name} A</p>"),
        ('<img src="a.png" alt="A “queue”">', '<p><img src="a.png" alt="A “queue”"></p>'),
        ('<style>#a { display: none }</style><b class="a" id="b">A</b>', "<p><b>A</b></p>"),
        ("- [x] Done", "<ul>\n<li>[x] Done</li>\n</ul>"),
        ("- [x] `a ? b` and /?c=d", "<ul>\n<li>[x] <code>a ? b</code> and /?c=d</li>\n</ul>"),
    ],
)
def test_a_slide_keeps_its_text_images_and_simple_structure(text, html):
    assert slide(f"# Acks\n{text}").html == html


def test_a_footnote_and_a_link_can_be_defined_on_another_slide():
    first, _ = lesson_plans.parse(
        f"{DECK}A [lease][l][^1] [^a-z]\n---\n# End\n[^1]: Hides a job\n\n[l]: /redelivery"
    ).items

    assert Markup(first.html).striptags() == "A lease1 [^a-z] 1 Hides a job"
    assert 'href="/redelivery"' in first.html


def test_images_are_listed_with_their_lines():
    (entry,) = lesson_plans.review(f"{DECK}![](é.png)\n\n<img src=é.png>\n<!--\n![](b.png)\n-->").entries

    assert [(image.line_number, image.is_in_note) for image in entry.block.images] == [
        (8, False),
        (10, False),
        (12, True),
    ]


def test_the_preview_lists_each_kind_of_omission_once_with_its_lines(app):
    text = DECK + "```mermaid\nA\n```\n$x$\n<Toc />\n<Tweet id='1' />\n---\n" + "- A\n" * 45
    with app.test_request_context():
        entries = parse_html(render_preview(text)).select(".left-out li")

    assert [[link["data-line"] for link in entry.select("button")] for entry in entries] == [
        ["1"],
        ["8"],
        ["11"],
        ["12", "13"],
        ["14"],
    ]
    assert all(
        word in entry.text
        for word, entry in zip(("settings", "Mermaid", "math", "component", "long"), entries, strict=True)
    )


@pytest.mark.parametrize(
    "option", ["-[x] Worker", "- Worker [x]", "- [x ] Worker", "- ［ｘ］ Worker", "-\u00a0[X] Worker\u00a0"]
)
def test_a_mistyped_mark_still_names_the_right_option(option):
    (item,) = lesson_plans.parse(f"{PLAN}? Who?\n- Ada\n{option}").items

    assert [option.text for option in item.question.options if option.correct] == ["Worker"]


@pytest.mark.parametrize(
    "text",
    [
        f"- Note: B\n\n{QUESTION}",
        f"{QUESTION}- Note: B",
        f"{QUESTION}> **Note:** B",
        "? Who?\n- Ada\n- **[x] Bola**",
        "- Ada\n- Bola [x]",
    ],
)
def test_a_line_that_would_give_away_an_answer_stops_a_plan(text):
    assert len(mistakes(PLAN + text)) == 1


@pytest.mark.parametrize("line", ["- Note: acks", "> Note: acks", "Text. Note: acks"])
def test_a_note_that_does_not_start_its_line_is_shown_and_listed_without_a_question(line):
    assert "Note: acks" in shown(PLAN + line)
    assert list(listed(PLAN + line)) == [4]


def test_a_note_in_bold_does_not_swallow_the_question_below_it():
    (item,) = lesson_plans.parse(f"{PLAN}**Note:** It's B.\n{QUESTION}").items

    assert (item.notes, item.question.correct_letter) == ("It's B.", "B")


@pytest.mark.parametrize("heading", ["##Two", "##\u00a0Two", "＃＃\u3000Two", "\u200f## Two"])
def test_a_heading_starts_a_slide_however_it_is_spaced(heading):
    assert [item.title for item in lesson_plans.parse(f"{PLAN}Text\n{heading}").items] == ["Acks", "Two"]


def test_a_run_that_names_its_last_step_starts_at_its_beginning_if_it_has_a_question():
    text = f"{PLAN}<!-- /redelivery?step=last -->\n{QUESTION}"

    assert lesson_plans.parse(text).items[0].question.asked_at == 1
    assert list(listed(text)) == [4]


@pytest.mark.parametrize(
    ("typed", "saved"), [(" ", "\u00a0"), (" ", "\u3000"), ("\n", " \u00a0\n"), ("\n", "\n  "), ("\n", "\n\u200f")]
)
def test_a_deck_is_the_same_with_other_spaces(typed, saved):
    text = f"\n{DECK}# Acks\n```\nx\n```\n{QUESTION}Note: PRIVATE\n"
    text += "---\nhide: true\n---\nPRIVATE\n---\n<!-- 4 min /outbox -->"
    other = text.replace(typed, saved)

    assert shown(other).replace("\u200f", "").replace("&nbsp;", " ").split() == shown(text).split()
    assert lesson_plans.parse(other).minutes == 5


@pytest.mark.integration
def test_one_slide_has_a_limit_that_leaves_out_its_embedded_images():
    assert "on one slide" in mistakes(DECK + "<div>" * limits.MAX_SLIDE_CHARACTERS)[0]
    assert slide(f"![](data:image/png;base64,{'A' * limits.MAX_SLIDE_CHARACTERS})").html.startswith("<p><img")


@pytest.mark.integration
def test_a_deck_can_reach_the_limits():
    text = FRONT + "# Talk" + ("\n---\n# Slide\n" + "word " * 110) * limits.MAX_SLIDES

    assert len(lesson_plans.parse(text).items) == limits.MAX_SLIDES
    assert f"over {limits.MAX_SLIDES} slides" in mistakes(text + "\n---\nOne more")[0]


@pytest.mark.parametrize(
    "markup", ["![]({})", '<img src="{}">', "[A]({})", '<a href="{}">A</a>', "<pre>{}</pre>", "{}"]
)
def test_an_address_keeps_a_parameter_that_starts_like_an_entity(markup):
    assert "?a=1&amp;region=eu&amp;copy=2" in slide(markup.format("https://a.test/b?a=1&region=eu&copy=2")).html


def test_an_image_tag_keeps_the_narrow_space_in_a_screenshots_name():
    (entry,) = lesson_plans.review(f'{DECK}<img src="Screenshot 9.41.00\u202fAM.png">').entries

    assert [image.source for image in entry.block.images] == ["Screenshot 9.41.00\u202fAM.png"]
