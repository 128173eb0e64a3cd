"""The format of the files in lessons/causes/."""

import pytest

from lessons.catalog import causes, queue_products
from lessons.catalog.excerpts import read_source

EXAMPLE = read_source("causes/110_lease-too-short.md")


def test_every_symptom_has_several_causes():
    assert [symptom.slug for symptom in causes.SYMPTOMS if len(causes.causes_of(symptom)) < 3] == []


def test_slugs_are_unique():
    assert len({cause.slug for cause in causes.causes()}) == len(causes.causes())


def test_every_cause_names_settings_and_only_questions_that_exist():
    questions = {question.key for question in queue_products.questions()} | {""}
    assert [cause.slug for cause in causes.causes() if cause.stack_question not in questions] == []
    assert [cause.slug for cause in causes.causes() if len(cause.settings) < 2] == []


@pytest.mark.parametrize("product", causes.PRODUCTS.values(), ids=lambda product: product.slug)
def test_a_product_that_readers_can_choose_has_settings_for_several_causes(product):
    assert sum(bool(cause.setting_in(product)) for cause in causes.causes()) >= 5


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("# The job", "The job", "must start with a title"),
        ("stack: ", "stak: ", "must have these fields"),
        ("## The fix", "## Fix", "must have these sections"),
        ("symptoms: ran-twice", "symptoms: exploded", "symptoms must be among"),
        ("broken: [", "broken: ", "must be a link"),
        ("(/playground?", "(/redelivery?", "two playground URLs or two scenario URLs"),
        ("fixed: ", "show: ", "two playground URLs or two scenario URLs"),
        ("- SQS: ", "- SQS ", "each setting"),
        ("- SQS: ", "- Celery: ", "Celery is listed twice"),
    ],
)
def test_a_malformed_file_is_rejected_with_its_name(old, new, message):
    with pytest.raises(ValueError, match=f"my-cause.*{message}"):
        causes.parse_cause("my-cause", EXAMPLE.replace(old, new, 1))
