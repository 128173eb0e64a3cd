import io
import re

import pytest

from lessons.build_it import hints
from lessons.build_it.reviews import REVIEWS
from lessons.build_it.rounds import ROUNDS
from lessons.catalog.excerpts import read_source
from tests.markup import parse_html


def parse(response):
    return parse_html(response.text)


def current_round(page):
    return page.select_one("#build-it")["data-round"]


@pytest.mark.sample("build-1")
@pytest.mark.parametrize("round", ROUNDS, ids=lambda round: round.slug)
def test_round_opens_with_its_start_and_offers_it_as_a_file(soup, client, round):
    page = soup(f"/build?round={round.number}&step=3&tab=tables")

    start = read_source(f"build_it/versions/{round.start}.py")
    assert page.textarea.text == start
    assert client.get(page.select_one("[data-download]")["href"]).text == start


@pytest.mark.parametrize(
    "query", ["round=0", "round=6", "round=one", "round=1&round=2", "rond=1", "review=8", "review=1&round=1"]
)
def test_invalid_query_is_rejected(client, query):
    assert client.get(f"/build?{query}").status_code == 400


@pytest.mark.integration
def test_page_resumes_at_the_first_round_that_is_not_passed(client):
    def soup(url):
        return parse_html(client.get(url).text)

    assert current_round(soup("/build")) == "1"

    client.post(soup("/build").select_one("[data-solved-url]")["data-solved-url"])

    page = soup("/build")
    assert current_round(page) == "2"
    assert [chip["href"] for chip in page.select(".chip.passed")] == ["/build?round=1"]
    assert soup("/progress").select_one('.checks a[href="/build?round=1"]')


@pytest.mark.sample("receipt_key")
@pytest.mark.parametrize("review", REVIEWS, ids=lambda review: review.name)
def test_review_shows_its_change_and_links_to_the_lesson(soup, client, review):
    page = soup(f"/build?review={review.number}")

    assert (page.textarea.text, current_round(page)) == (review.after, str(review.round.number))
    assert "BUG" not in page.text
    shown = {int(row.input["value"]): row.code.text.split() for row in page.select("label.diff-line")}
    assert shown == {number: review.after.splitlines()[number - 1].split() for number in shown}
    assert not page.select("#explanation, .bug")

    answered = parse(client.post(page.select_one("#review")["action"], data={"answer": "approve"}))
    assert answered.select_one("#answer strong").text == ("Not quite." if review.bug_lines else "Correct.")
    assert client.get(answered.select_one("#explanation p a")["href"], follow_redirects=True).status_code == 200


@pytest.mark.integration
def test_first_answers_are_remembered_tallied_and_exported(client):
    first, second, *_, last = REVIEWS
    client.post("/build?review=1", data={"answer": "approve"})
    client.post("/build?review=2", data={"answer": second.bug_lines[0]})
    client.post("/build?review=1", data={"answer": first.bug_lines[0]})

    page = parse(client.get("/build?review=1"))
    assert "You approved a bug" in page.select_one("#answer").text
    assert [chip["href"] for chip in page.select(".chip.passed")] == ["/build?review=2"]
    assert page.select_one("#explanation .primary")["href"] == "/build?review=3"

    page = parse(client.post(f"/build?review={last.number}", data={"answer": "approve"}))
    tally_url = page.select_one("#explanation .primary")["href"]
    assert parse(client.get(tally_url)).h1.text == "You got 1 of 3 right"

    export = client.get("/progress/export.json").data
    client.post("/progress/delete")
    assert "haven't answered" in parse(client.get(tally_url)).h1.text
    client.post("/progress/import", data={"file": (io.BytesIO(export), "progress.json")})
    assert parse(client.get(tally_url)).h1.text == "You got 1 of 3 right"


@pytest.mark.parametrize(
    ("query", "answer", "field"),
    [("", "approve", "review"), ("review=8", "1", "review"), ("review=1", "999", "answer")],
)
def test_invalid_answer_is_rejected(client, query, answer, field):
    response = client.post(f"/build?{query}", data={"answer": answer})

    assert response.status_code == 400
    assert f"{field} must be" in parse(response).text


@pytest.mark.integration
def test_solved_review_counts_toward_progress_but_not_as_a_round(client):
    def soup(url):
        return parse_html(client.get(url).text)

    (chip,) = soup("/build?review=3").select("[data-solved-url]")
    client.post(chip["data-solved-url"])

    assert [chip["href"] for chip in soup("/build?review=1").select(".chip.passed")] == ["/build?review=3"]
    assert soup("/progress").select_one('.checks a[href="/build?review=3"]')
    assert not soup("/build").select(".chip.passed")


@pytest.mark.integration
def test_every_hint_has_a_link_to_the_page_that_explains_it(client):
    html = parse_html(client.get("/build?round=5").text)
    links = {span["data-page"]: span.a for span in html.select("[data-page]")}

    assert links[hints.LOST_UPDATE.page].text == "Lost updates"
    assert links[hints.CHECK_THEN_ACT.page].text == "Race two consumers"
    assert {client.get(link["href"], follow_redirects=True).status_code for link in links.values()} == {200}


def test_the_excerpt_of_a_bug_keeps_its_indentation(client):
    html = client.post("/build?review=6", data={"answer": "13"}).text

    excerpt = html.partition('id="explanation"')[2]  # Parsing would collapse the spaces.
    assert re.findall('class="indent">( *)<', excerpt) == ["", "    ", ""]
    assert parse_html(html).select_one("#answer strong").text == "Correct."


@pytest.mark.sample("build-1", "build-mailer")
@pytest.mark.parametrize("round", ROUNDS, ids=lambda round: round.slug)
def test_the_guide_folds_what_a_later_round_adds_until_that_round(soup, round):
    first_rounds = {"add_to_outbox": 2, "TimeoutError": 3, "InvalidAddress": 3, "mark_paid": 4, "READ COMMITTED": 5}
    guide = soup(f"/build?round={round.number}").select_one("#view-guide")
    guide.select("details")[-1].extract()  # The helpers' source names them all.
    assert all(term in guide.text for term in first_rounds)

    for fold in guide.select("details:not([open])"):
        fold.extract()

    shown = [term for term in first_rounds if term in guide.text]
    assert shown == [term for term, first in first_rounds.items() if first <= round.number]
    assert all(int(number) <= round.number for number in re.findall(r"round (\d)", guide.text))


def test_a_reviews_guide_is_unfolded_and_names_no_round_in_its_headings(soup):
    guide = soup("/build?review=1").select_one("#view-guide")
    for fold in guide.select("details"):
        fold.extract()

    assert "add_to_outbox" in guide.text
    assert "The outbox" in [heading.text for heading in guide.select("h3")]
    assert "From round" not in guide.text
