"""A run asks before it tells: nothing that a server answers before the answer has it, and afterwards all is there."""

import html
import json
import re
from io import BytesIO
from urllib.parse import parse_qsl, urlencode, urlsplit

import pytest
from hypothesis import given
from hypothesis import strategies as st

from lessons import contents, params
from webapp import create_app, prose

EVERY = [(section, one) for section in contents.sections() for one in section.predictions]
RETRIES = contents.section("retries")
SENT, GIVEN_UP = RETRIES.predictions[0], RETRIES.predictions[1]
ASK_SENT = f"/retries/predictions/{SENT.name}"
RIGHT, WRONG = SENT.right.key, next(option.key for option in SENT.options if not option.right)


def each():
    return pytest.mark.parametrize(
        ("section", "one"), EVERY, ids=[f"{section.slug}/{one.name}" for section, one in EVERY]
    )


def query(one, step=None, **more):
    return urlencode({**params.query(one.params), **({"step": step} if step else {}), **more})


def address(section, one, step=None, ending="", **more):
    asked = query(one, step, **more)
    return f"/{section.slug}{ending}" + (f"?{asked}" if asked else "")


def plain(text):
    """The words of HTML, and of text that is to be found in them."""
    return " ".join(html.unescape(re.sub(r"<[^>]+>", " ", text)).split())


def behind(app, section, one):
    """What stands in the text behind the question."""
    with app.test_request_context():
        return [plain(inside) for name, inside in prose.GATE.findall(prose._html(section, "")) if name == one.name]


def giving_away(app, section, one):
    """What must not be told before the answer: each reply, each rule, and what stands behind the question."""
    told = [one.otherwise, *(option.reply for option in one.options), *(option.rule for option in one.options)]
    return [plain(text) for text in told if text] + behind(app, section, one)


@pytest.fixture
def reader(app):
    """Somebody who has not been here yet."""
    return app.test_client()


@pytest.fixture
def answer(reader):
    """answer(section, one, key) -> where it leads, by the reader, at the question."""

    def send(section, one, key, **more):
        there = address(section, one, one.asked_at, f"/predictions/{one.name}", **more)
        response = reader.post(there, data={"answer": key})
        assert 303 == response.status_code, response.text
        return response.headers["Location"]

    return send


# Before


def test_the_address_of_an_answer_leads_back_to_its_question(reader):
    found = reader.get(f"/retries/predictions/{SENT.name}?step=3")

    assert (302, f"/retries?step={SENT.asked_at}#ask") == (found.status_code, found.headers["Location"])


@each()
def test_before_the_answer_neither_the_page_nor_the_events_have_it(app, reader, events, section, one):
    secrets = giving_away(app, section, one)
    with app.test_request_context():
        assert one.name in prose.gates(section), "something stands behind it"
    shown = reader.get(address(section, one, one.asked_at)).text
    start = reader.get(address(section, one, 1)).text
    stepped = reader.get(address(section, one, one.asked_at), headers={"Shown-Step": "1"}).text
    stream = address(section, one, ending="/stream", pace=0, to=one.asked_at, each=1)
    told = reader.get(stream).text
    joined = reader.get(stream.replace("&each=1", "")).text
    *played, done = events(told)[1]

    assert f'data-predict="{one.name}"' in shown and f'data-predict="{one.name}"' in stepped
    assert [] == [
        secret for secret in secrets for text in (shown, start, stepped, told, joined) if secret in plain(text)
    ]
    assert [] == [option.rule for option in one.options if option.rule and option.rule in shown + told + joined]
    assert list(map(str, range(1, one.asked_at + 1))) == [event.fields["id"] for event in played]
    assert "done" == done.fields["event"]


def open_text(element):
    """What a person reads on a page before any answer: its words without the run, the questions and the source."""
    if element.tag == "pre" or element.get("id") == "run":
        return ""
    return " ".join(child if isinstance(child, str) else open_text(child) for child in element.children)


@pytest.fixture(scope="module")
def texts(page):
    """The open text of the start page, the glossary, each chapter in their order, and last each experiment."""
    experiments = [one.slug for section in contents.sections() for one in section.experiments]
    slugs = ["", "glossary", *(chapter.slug for chapter in contents.chapters()), *experiments]
    return {slug: plain(open_text(page(f"/{slug}").one(id="main"))) for slug in slugs}


@each()
def test_before_the_answer_no_text_tells_it(app, read, texts, section, one):
    with app.test_request_context():  # as it is for who has answered all others
        rest = prose.html(section, lambda name, inside: "" if name == one.name else inside)
    before = dict(list(texts.items())[: list(texts).index(section.slug) + 1])
    before |= {one.slug: texts[one.slug] for one in section.experiments}
    before[f"{section.slug}, the rest"] = plain(open_text(read(rest)))
    telling = rf"\b({'|'.join(map(re.escape, one.telling.split(' | ')))})\b"

    assert one.telling
    assert [] == [
        (slug, text[max(0, found.start() - 60) : found.end() + 20])
        for slug, text in before.items()
        for found in re.finditer(telling, text, re.IGNORECASE)
    ]


@each()
def test_before_the_answer_no_link_of_the_text_leads_to_it_or_past_it(app, read, section, one):
    with app.test_request_context():  # as it is for who has answered those before it
        open_ = [other.name for other in section.predictions[: section.predictions.index(one)]]
        text = read(prose.html(section, lambda name, inside: inside if name in open_ else ""))
    links = [dict(parse_qsl(urlsplit(link["href"]).query)) for link in text.all("a", data_go="lab")]
    steps = [link.pop("step", "1") for link in links]

    assert links
    assert [] == [
        step
        for step, link in zip(steps, links, strict=True)
        if params.read(section.Params, link) == one.params and (step == "last" or int(step) >= one.shown_at)
    ]


@each()
def test_before_the_answer_no_listing_of_the_stage_has_it_folded_or_not(page, section, one):
    listings = plain(page(address(section, one, one.asked_at)).one(id="listings").text)

    assert [] == [words for words in one.telling.split(" | ") if re.search(rf"\b{re.escape(words)}\b", listings)]


def test_an_experiment_tells_what_its_chapter_asks_only_after_the_answer(reader, read):
    def gates():
        return read(reader.get("/redelivery/short-lease").text).all(class_="gate")

    folded = gates()
    (question,) = {gate.one("a")["href"] for gate in folded}
    assert "worker B" not in "".join(gate.text for gate in folded)
    assert reader.get("/redelivery/short-lease?open=1").text.count('class="gate folded"') == 0

    there = reader.get(question).headers["Location"].partition("?")
    reader.post(f"{question}?{there[2]}".partition("#")[0], data={"answer": "skip"})
    assert [False] * len(folded) == ["folded" in gate.classes for gate in gates()]


@pytest.mark.parametrize("section", [s for s in contents.sections() if s.predictions], ids=lambda one: one.slug)
def test_what_a_browser_gets_to_run_has_no_answers(client, section):
    sent = client.get(f"/{section.slug}/edit/files.json").text + client.get("/python/lessons.json").text

    assert "predictions.py" not in sent
    assert [] == [
        option.rule for one in section.predictions for option in one.options if option.rule and option.rule in sent
    ]


@each()
def test_all_options_look_alike(reader, read, section, one):
    form = read(reader.get(address(section, one, one.asked_at)).text).one(class_="predict")

    def looks(element):
        return element.tag, {name for name in element.attrs if name != "value"}, element.classes

    if one.kind == "choose":
        labels = form.all("label")
        assert [option.text for option in one.options] == [label.text for label in labels]
        assert [option.key for option in one.options] == [label.one("input")["value"] for label in labels]
        for label in labels:
            assert looks(labels[0]) == looks(label)
            assert looks(labels[0].one("input")) == looks(label.one("input"))
    else:
        (number,) = form.all("input")
        assert ("number", "0", None) == (number["type"], number["min"], number.get("value"))
        assert one.unit == form.one(id="ask-unit").text
    assert one.title == form.one("legend").text
    assert one.question == form.one(id="ask-question").text


@each()
def test_what_is_driven_by_hand_does_not_show_its_end_meanwhile(reader, read, section, one):
    for number in (1, one.asked_at):
        shown = read(reader.get(address(section, one, number)).text)

        driving = [link["id"] for link in shown.all("a", data_drive=True)]
        choosing = [f"d-{way}" for goal in section.goals for way in (f"goal-{goal.id}", f"solve-{goal.id}")]
        assert (["d-begin", *choosing, "d-last"] if section.controls else []) == driving
        assert {"open"} >= {verdict.text for verdict in shown.all("b", class_="verdict")}
        assert [] == shown.all(class_="drive-buttons") + shown.one(class_="all-steps").all("li")
    if section.controls:
        after = address(section, one, one.asked_at, open=1)
        assert read(reader.get(after).text).all(class_="drive-buttons")


@pytest.mark.parametrize("section", contents.sections(), ids=lambda one: one.slug)
def test_each_gate_has_a_question_and_each_question_a_gate(app, section):
    with app.test_request_context():
        asked = {one.name for one in contents.questions(section)}
        assert asked >= set(prose.gates(section)) if section.is_experiment else asked == set(prose.gates(section))
        headings = [
            name for name, inside in prose.GATE.findall(prose._html(section, "")) if re.search("<h[1-6]", inside)
        ]
    assert [] == headings, "the list of what is on the page would tell"


# After


@each()
def test_after_the_answer_the_step_that_shows_it_says_why(app, section, one):
    for option in one.options:
        reader = app.test_client()
        there = address(section, one, one.asked_at, f"/predictions/{one.name}")
        to = reader.post(there, data={"answer": option.key}).headers["Location"]
        shown = reader.get(to).text
        asked = {**params.query(one.params), "said": f"{one.name}.{option.key}"}
        if one.shown_at != len(section.record(one.params).steps) or not section.controls:
            asked["step"] = str(one.shown_at)

        assert (f"/{section.slug}", asked) == split(to)
        assert to.endswith("#ask")
        assert plain(option.reply) in plain(shown)
        assert plain(one.right.text) in plain(shown)
        verdict = re.search(r'class="outcome (\w+)"', shown)[1]
        assert ("right" if option.right else "wrong") == verdict
        assert [] == [inside for inside in behind(app, section, one) if inside not in plain(shown)]


def split(to):
    there = urlsplit(to)
    return there.path, dict(parse_qsl(there.query))


def test_an_answer_is_remembered(reader, answer, read):
    answer(RETRIES, SENT, WRONG)
    again = read(reader.get("/retries?step=23").text)
    note = read(reader.get(f"/retries?step={SENT.asked_at}").text).one(id="ask")

    assert "Not so" in again.one(class_="outcome").one("h2").text
    assert f"You said {WRONG} s here." in note.text
    assert [f"/retries?step={SENT.shown_at}"] == [link["href"] for link in note.all("a")]
    assert [] == note.all("form")
    assert "said" not in "".join(link["href"] for link in again.all("a")), "it is kept, so no link need carry it"


def test_the_first_answer_counts(reader, answer):
    answer(RETRIES, SENT, WRONG)

    assert f"said={SENT.name}.{WRONG}" in answer(RETRIES, SENT, RIGHT)
    assert "Not so" in reader.get(f"/retries?step={SENT.shown_at}&said={SENT.name}.{RIGHT}").text


def test_without_a_cookie_the_address_has_the_answer_and_links_carry_it(app, read):
    to = app.test_client().post(ASK_SENT, data={"answer": RIGHT}).headers["Location"]
    shown = read(app.test_client(use_cookies=False).get(to).text)
    carried = f"said={SENT.name}.{RIGHT}"

    assert shown.one(class_="right")
    assert SENT.name not in [form.get("data-skip") for form in shown.all("form")]
    for id in ("t-back", "t-play", "t-next", "t-last"):
        assert carried in shown.one(id=id)["href"]
    assert carried not in shown.one(id="t-link")["href"], "a link to this step is for others"
    assert [carried.partition("=")[2]] == [
        field["value"] for field in shown.one(id="parameters").all("input", name="said")
    ]


def test_a_skip_while_reading_stays_where_one_reads(reader, answer, read):
    shown = read(reader.get("/retries?step=4").text)
    form = shown.one("form", data_skip=GIVEN_UP.name)
    to = reader.post(form["action"], data={"answer": "skip"}).headers["Location"]

    assert f"/retries?step=4&said={GIVEN_UP.name}.skip#ask-{GIVEN_UP.name}" == to
    assert GIVEN_UP.right.text.removeprefix("at ") in plain(reader.get(to).text)
    assert "Skipped" in reader.get(answer(RETRIES, GIVEN_UP, "skip")).text


def test_a_skip_at_the_question_goes_on_to_its_answer(answer):
    assert f"step={SENT.shown_at}&said={SENT.name}.skip#ask" in answer(RETRIES, SENT, "skip")


@given(st.integers(0, 999_999_999).filter(lambda value: str(value) not in [option.key for option in SENT.options]))
def test_any_other_number_has_the_general_reply(app, value):
    shown = app.test_client(use_cookies=False).get(f"/retries?step={SENT.shown_at}&said={SENT.name}.{value}").text

    assert plain(SENT.otherwise) in plain(shown)
    assert f"You said {value:,} s" in plain(shown).replace(" .", ".")


# Looks


def folded(page):
    return [gate for gate in page.all(class_="gate") if "folded" in gate.classes]


def test_the_switch_shows_everything_and_links_carry_it(reader, read):
    closed, opened = (read(reader.get(f"/retries?step=3{more}").text) for more in ("", "&open=1"))
    switch = closed.one(id="unfold").one("a")

    assert "/retries?step=3&open=1#unfold" == switch["href"]
    assert "/retries?step=3#unfold" == opened.one(id="unfold").one("a")["href"]
    assert folded(closed)
    assert [] == folded(opened)
    assert "It goes out at 7 s" in opened.text
    for id in ("t-back", "t-play", "t-next", "t-last", "t-view"):
        assert "open=1" in opened.one(id=id)["href"]
    assert "open=1" not in opened.one(id="t-link")["href"]
    assert ["1"] == [field["value"] for field in opened.one(id="parameters").all("input", name="open")]
    assert 1 == len(read(reader.get(f"/retries?step={SENT.asked_at}&open=1").text).all(class_="predict"))


def test_no_link_of_one_reader_is_in_the_page_of_another(client):
    for more in ("open=1", f"said={SENT.name}.{RIGHT}"):
        address = "/retries?cap_ms=50000&step=4"
        assert more in client.get(f"{address}&{more}").text
        assert more not in re.sub(r"<p class=.unfold.*", "", client.get(address).text)


def test_the_first_card_of_a_question_offers_both_ways_and_the_next_ones_lead_to_it(reader, read):
    cards = folded(read(reader.get("/retries?step=3").text))
    firsts = [card for card in cards if card.all("form")]

    assert len(RETRIES.predictions) == len(firsts) < len(cards)
    for card in cards:
        (link,) = card.all("a")
        one = next(one for one in RETRIES.predictions if one.name == link["data-ask"])
        assert f"{address(RETRIES, one, one.asked_at)}#ask" == link["href"]
        assert one.title in card.text


def test_a_play_waits_at_a_question_that_has_no_answer(reader, read, answer):
    def tape(path):
        found = read(reader.get(path).text).all(class_="tape")
        return (found[0]["hx-sse:connect"], found[0].get("data-then")) if found else None

    asked_at = SENT.asked_at
    assert (f"/retries/stream?from=2&to={asked_at}", f"/retries?step={asked_at}") == tape("/retries?step=2&play=1")
    assert (f"/retries/stream?from={asked_at}", None) == tape(f"/retries?step={asked_at}&play=1"), "played on: skipped"
    assert ("/retries/stream?open=1&from=2", None) == tape("/retries?step=2&play=1&open=1")
    assert ("/retries/stream?view=present&from=2", None) == tape("/retries?step=2&play=1&view=present")
    assert ("/retries/stream?from=2&to=5", "/retries?step=5") == tape("/retries?step=2&play=1&to=5")
    assert ("/retries/stream?max_attempts=3&from=2", None) == tape("/retries?step=2&play=1&max_attempts=3")
    answer(RETRIES, SENT, RIGHT)
    assert ("/retries/stream?from=2", None) == tape("/retries?step=2&play=1")


def test_without_javascript_a_play_stops_there_too(reader, read):
    def refresh(number):
        (found,) = read(reader.get(f"/retries?step={number}&play=1").text).all("meta", http_equiv="refresh")
        return found["content"].partition("url=")[2]

    assert f"/retries?step={SENT.asked_at - 1}&play=1" == refresh(SENT.asked_at - 2)
    assert f"/retries?step={SENT.asked_at}" == refresh(SENT.asked_at - 1)


def test_the_presenter_view_does_not_ask(reader, read):
    shown = read(reader.get(f"/retries?step={SENT.asked_at}&view=present").text)

    assert [] == shown.all(id="ask")


def test_an_event_takes_the_panel_away_for_everybody(client, events):
    _, (first, *_) = events(client.get(f"/retries/stream?pace=0&from={SENT.asked_at}").text)

    assert re.search(r'<section id="ask"[^>]* hidden>\s*</section>', first.data)


def test_a_stream_ends_where_it_is_told_to(client, events):
    _, (*found, done) = events(client.get("/retries/stream?each=1&pace=0&from=3&to=6").text)

    assert ["4", "5", "6"] == [event.fields["id"] for event in found]
    assert "done" == done.fields["event"]
    assert 'id="t-play"' in found[-1].data and "Pause" not in found[-1].data
    assert 'data-address="/retries?step=6&amp;pace=0&amp;each=1"' in found[-1].data


# What cannot be


def test_a_wrong_answer_is_refused_in_the_form_asked_for(reader, read):
    for sent in ({}, {"answer": ""}, {"answer": "soon"}, {"answer": "-1"}, {"answer": "7.5"}):
        refused = reader.post(ASK_SENT, data=sent)
        shown = read(refused.text)
        assert 400 == refused.status_code
        assert "a whole number from 0 to 999,999,999" in shown.one(id="ask-problem").text
        assert "ask-unit ask-problem" == shown.one(id="ask-number")["aria-describedby"]
        assert str(SENT.asked_at) == shown.one(id="transport")["data-step"]
    chosen = reader.post(f"/retries/predictions/{GIVEN_UP.name}", data={"answer": "at-5-s"})
    assert (400, "Choose one of the answers, or skip the question.") == (
        chosen.status_code, read(chosen.text).one(id="ask-problem").text,
    )  # fmt: skip
    told = reader.post(ASK_SENT, data={"answer": "soon"}, headers={"Accept": "application/json"})
    assert ["answer"] == [problem["field"] for problem in told.json["problems"]]
    assert 400 == reader.post(ASK_SENT, data={"answer": "7", "more": "1"}).status_code
    assert 400 == reader.post(f"{ASK_SENT}?max_attempts=0", data={"answer": "7"}).status_code


def test_one_that_is_not_there_lists_those_that_are(reader):
    missing = reader.post("/retries/predictions/nope", data={"answer": "7"})
    none = reader.post("/retries/crowd/predictions/nope", headers={"Accept": "application/json"})

    assert 404 == missing.status_code
    assert all(one.name in missing.text for one in RETRIES.predictions)
    assert (404, "There are none here.") == (none.status_code, none.json["message"].partition('". ')[2])
    assert 404 == reader.post("/practice/predictions/nope").status_code


def test_an_answer_from_another_site_is_refused(reader):
    assert 403 == reader.post(ASK_SENT, data={"answer": "7"}, headers={"Sec-Fetch-Site": "cross-site"}).status_code


def test_where_nothing_can_be_kept_the_answer_still_leads_on(tmp_path, read):
    (tmp_path / "taken").write_text("no folder", encoding="utf-8")
    reader = create_app({"TESTING": True, "DATABASE": tmp_path / "taken" / "kept.sqlite3"}).test_client()
    response = reader.post(ASK_SENT, data={"answer": RIGHT})

    assert (303, None) == (response.status_code, response.headers.get("Set-Cookie"))
    assert read(reader.get(response.headers["Location"]).text).one(class_="right")


# What is kept


def test_progress_counts_those_that_were_right(reader, answer, read):
    answer(RETRIES, SENT, RIGHT)
    answer(RETRIES, GIVEN_UP, "at-4-s")
    answer(RETRIES, RETRIES.predictions[2], "skip")
    panel = next(
        one
        for one in read(reader.get("/progress").text).all("section")
        if one.get("aria-labelledby") == "h-predictions"
    )

    assert ["Retries with backoff 1 of 2 right"] == [item.text for item in panel.all("li") if "right" in item.text]
    assert len([s for s in contents.sections() if s.predictions]) == len(panel.all("li"))


def test_answers_are_exported_imported_and_deleted(app, reader, answer):
    answer(RETRIES, SENT, WRONG)
    answer(RETRIES, GIVEN_UP, "skip")
    exported = reader.get("/progress/export.json").json
    other = app.test_client()
    for _ in range(2):  # the same twice is the same once
        sent = other.post("/progress/import", data={"file": (BytesIO(json.dumps(exported).encode()), "kept.json")})
        assert 303 == sent.status_code

    kept = [(one["prediction"], one["answer"], one["right"]) for one in exported["predictions"]]
    assert [(f"retries/{SENT.name}", WRONG, False), (f"retries/{GIVEN_UP.name}", "skip", None)] == sorted(kept)
    assert exported["predictions"] == other.get("/progress/export.json").json["predictions"]
    assert "Not so" in other.get(f"/retries?step={SENT.shown_at}").text
    other.post("/progress/delete")
    assert [] == other.get("/progress/export.json").json["predictions"]
    assert "Not so" not in other.get(f"/retries?step={SENT.shown_at}").text


def imported(client, predictions):
    data = {"format": "queue-lab-progress", "version": 1, "place": None, "seen": [], "solved": [], "quiz": []}
    data |= {} if predictions is None else {"predictions": predictions}
    return client.post("/progress/import", data={"file": (BytesIO(json.dumps(data).encode()), "kept.json")})


def said(answer, at, name=f"retries/{SENT.name}", right=True):
    return {"prediction": name, "answer": answer, "right": right, "at": at}


def test_of_two_answers_the_earlier_one_counts_and_the_lesson_judges_it(reader):
    imported(reader, [said(RIGHT, "2026-02-02T00:00:00Z"), said(WRONG, "2026-01-01T00:00:00Z")])
    imported(reader, [said(RIGHT, "2026-01-02T00:00:00Z")])
    (kept,) = reader.get("/progress/export.json").json["predictions"]

    assert (WRONG, False) == (kept["answer"], kept["right"])
    assert 303 == imported(reader, None).status_code, "a file from before predictions were kept"


@pytest.mark.parametrize(
    "one",
    [
        said(RIGHT, "2026-01-01T00:00:00Z", name="retries/nope"),
        said(RIGHT, "2026-01-01T00:00:00Z", name=7),
        said("no such Answer", "2026-01-01T00:00:00Z"),
        said("soon", "2026-01-01T00:00:00Z"),
        said(7, "2026-01-01T00:00:00Z"),
        said(RIGHT, "yesterday"),
        "nothing",
    ],
)
def test_a_file_with_what_cannot_be_is_refused(reader, one):
    assert 400 == imported(reader, [one]).status_code


# The list of all steps


def test_the_list_of_steps_is_a_page_that_leads_back(reader, read):
    shown = read(reader.get("/retries/steps?max_attempts=3").text)

    assert "/retries?max_attempts=3" in [link["href"] for link in shown.one(class_="kicker").all("a")]
    assert shown.one(id="steps").all("li")


def test_an_answer_that_is_none_is_told_what_would_be_one(client):
    refused = client.get(f"/retries?said={SENT.name}.nonsense", headers={"Accept": "text/plain"})

    assert 400 == refused.status_code
    assert f"{SENT.name}: {SENT.allowed}" in refused.text
