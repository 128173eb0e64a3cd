"""Tests for the /in-your-stack page."""

import re

import pytest

from lessons.catalog import excerpts, queue_products

URL = "/in-your-stack"
TITLES = [product.title for product in queue_products.compared_products()]
KEYS = [question.key for question in queue_products.questions()]


def shown(page):
    """Return the product titles shown under each question key."""
    sections = page.select("section.stack-question")
    return {section["id"]: [heading.text.strip() for heading in section.select("h3")] for section in sections}


@pytest.mark.parametrize(
    ("query", "expected"),
    [
        ("", {"death": TITLES}),
        ("about=commit", {"commit": TITLES}),
        ("about=all", dict.fromkeys(KEYS, TITLES)),
        ("with=sqs&with=celery", {key: ["Celery", "SQS"] for key in KEYS}),
        ("with=pg-boss&about=timeout", {"timeout": ["pg-boss"]}),
    ],
)
def test_query_selects_products_and_questions(soup, query, expected):
    assert shown(soup(f"{URL}?{query}")) == expected


@pytest.mark.parametrize(
    ("query", "button", "about"),
    [("about=commit", ".primary", "commit"), ("", ".primary", None), ("with=sqs", "nav button", KEYS[0])],
)
def test_every_button_sends_the_ticked_products_and_the_question(soup, query, button, about):
    form = soup(f"{URL}?{query}").select_one("[name=with]").find_parent("form")

    assert form.select_one(button).get("value") == about


def test_answer_shows_its_documentation_version(soup):
    product = queue_products.compared_products()[0]

    assert product.docs in soup(f"{URL}?with={product.slug}&about=ack").select_one(".entry").text


def test_lesson_links_name_existing_questions():
    texts = "".join(path.read_text(encoding="utf-8") for path in excerpts.LESSONS.rglob("*.md"))
    linked = set(re.findall(rf"{URL}\?about=(\w+)", texts))

    assert linked
    assert linked - {"all", *KEYS} == set()


@pytest.mark.parametrize(
    ("query", "field", "allowed"), [("with=cellery", "with", "sidekiq"), ("about=orders", "about", "claim")]
)
def test_unknown_value_is_rejected_with_the_allowed_values(client, query, field, allowed):
    response = client.get(f"{URL}?{query}", headers={"Accept": "application/json"})

    assert response.status_code == 400
    assert field in response.json["message"]
    assert allowed in response.json["message"]
