"""Now and Next in a presentation's Notes window, and what stays off its projector."""

from itertools import pairwise

import pytest

from tests.markup import parse_html

NOTES_WINDOW = {"Notes-Window": "true"}
CRASH_VOTE = "## Crash\n<!-- /redelivery two-receipts -->"
QUESTION = "? Who acks?\n- The queue\n- [x] The worker\n"
CRASH_HINT = "To play the room's choice, click its letter on the projector."


@pytest.fixture
def author(sign_in):
    return sign_in()


def save(author, text):
    """Save a plan, and return the address of its presentation."""
    url = parse_html(author.get("/teach/plans/new").text).select_one("#plan-form")["action"]
    author.post(url, data={"plan": text, "version": 0})
    return f"{url}/present"


def list_pages(browser, url, headers=NOTES_WINDOW):
    pages = []
    while url:
        pages.append(parse_html(browser.get(url, headers=headers).text))
        url = pages[-1].select_one("#next").get("href")
    return pages


def read(page, selector):
    return [" ".join(paragraph.text.split()) for paragraph in page.select(selector)]


def read_cues(page):
    return read(page, "#cue-now p"), read(page, "#cue-next p")


def test_each_kind_of_screen_says_what_it_is_and_what_the_press_does(author):
    text = (
        "# Talk\n## Parts\nFirst\n\n--\nSecond `<b>` &amp; last\n"
        f"## Quiz\n{QUESTION}"
        "## Opinion\n? Tea?\n- Yes\n- No\n"
        "## Build\n<!-- 5 min work /build -->\n"
        "## Bye\n"
    )

    assert [read_cues(page) for page in list_pages(author, save(author, text))] == [
        (["The opening screen"], ["Start: Parts"]),
        (["Parts · 1 of 2"], ["Show the next part", "Second <b> & last"]),
        (["Parts · 2 of 2"], ["Continue to: Quiz"]),
        (["Quiz · Vote", "Who acks?"], ["Show the answer"]),
        (["Quiz · Answer", "Correct: B"], ["Continue to: Opinion"]),
        (["Opinion · Vote", "Tea?"], ["Continue to: Build"]),
        (["Build · Work period"], ["End the work period"]),
        (["Bye"], ["Show the closing screen"]),
        (["The closing screen"], ["The end"]),
    ]


def test_a_run_has_its_place_its_caption_and_the_next_caption(author):
    _opening, *run, _closing = list_pages(author, save(author, "## Run\n<!-- steps=first-failure,last /retries -->"))
    first, second, third = (read(page, "main .caption")[0] for page in run)

    assert [read_cues(page) for page in run] == [
        (["Run · 1 of 3", first], ["Show the next step", second]),
        (["Run · 2 of 3", second], ["Show the next step", third]),
        (["Run · 3 of 3", third], ["Show the closing screen"]),
    ]


@pytest.mark.parametrize(
    ("crash", "label"),
    [
        ("", "Play the answer"),
        ("&crash=1A", "Play the crash that you chose"),
        ("&crash=1C", "Play the crash that you chose"),
    ],
)
def test_next_names_no_letter_during_a_crash_vote(author, crash, label):
    vote = list_pages(author, f"{save(author, CRASH_VOTE)}?screen=2{crash}")[0]

    assert read(vote, "#cue-next p") == [label, CRASH_HINT]


def test_next_has_no_caption_during_a_prediction(client):
    pages = list_pages(client, "/teach/plans/retries/present")
    votes = [(vote, after) for vote, after in pairwise(pages) if vote.select("[data-phase=voting]")]

    assert votes
    for vote, after in votes:
        assert read(vote, "#cue-next p") == ["See what happens"]
        assert read(vote, "#cue-now p")[-1] == read(vote, "main .caption")[0] != read(after, "main .caption")[0]


@pytest.mark.parametrize("query", ["", "?panel=notes"])
def test_the_presentations_own_window_is_never_told_what_comes_next(author, query):
    pages = list_pages(author, save(author, "## Parts\nFirst\n\n--\nLATER") + query, headers={})

    assert ["LATER" in str(page) for page in pages] == [False, False, True, False]
    assert not any(page.select("#cues") for page in pages)


def test_exit_leads_from_a_saved_plan_to_teach_which_has_no_notes_or_answers(author):
    url = save(author, f"# Talk\nNote: SECRET\n## Quiz\n{QUESTION}Note: SECRET")

    exit_url = parse_html(author.get(url).text).select_one("header a:-soup-contains('Exit')")["href"]

    assert exit_url == "/teach"
    assert not any(hidden in author.get(exit_url).text for hidden in ("SECRET", "The worker"))


def test_the_run_after_a_crash_vote_is_counted_from_one(author):
    _opening, _vote, first, *_others = list_pages(author, save(author, CRASH_VOTE))

    assert read_cues(first)[0][0].startswith("Crash · 1 of ")
