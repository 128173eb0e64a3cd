"""Tests for the queue comparison's data and file format."""

import pytest

from lessons.catalog import queue_products

KEYS = [question.key for question in queue_products.questions()]


def product_file(keys=KEYS, last_line=""):
    sections = "".join(f"\n## {key}\n\nAbout {key}.\n" for key in keys)
    docs = 'docs = "version 1.0"\ndocs_url = "https://example.com/"'
    return f'+++\ntitle = "Example"\nsummary = "A queue"\n{docs}\n+++\n{sections}\n{last_line}\n'


def test_every_answer_cites_a_source_or_says_that_none_was_found():
    cited = {
        (product.slug, key): "](https://" in answer.text or "We found no" in answer.text
        for product in queue_products.products()
        for key, answer in product.answers.items()
    }

    assert cited
    assert [cell for cell, has_source in cited.items() if not has_source] == []


def test_verified_marker_is_optional_and_not_part_of_the_text():
    product = queue_products.parse_product("example", product_file(last_line="verified: example/crash"))

    assert product.docs == "version 1.0"
    assert product.answers[KEYS[0]] == queue_products.ProductAnswer(f"About {KEYS[0]}.", ())
    assert product.answers[KEYS[-1]] == queue_products.ProductAnswer(f"About {KEYS[-1]}.", ("example/crash",))


@pytest.mark.parametrize(
    ("text", "message"),
    [
        pytest.param(product_file(KEYS[1:]), "must have these sections", id="missing answer"),
        pytest.param(product_file([*KEYS, KEYS[0]]), "must have these sections", id="repeated answer"),
        pytest.param(product_file().replace('docs = "version 1.0"\n', ""), "'docs'", id="missing version"),
        pytest.param(product_file().replace("https://", ""), "'docs_url'", id="bad link"),
        pytest.param(product_file().replace('summary = "A queue"\n', ""), "'summary'", id="missing summary"),
        pytest.param(product_file().replace("summary", "sumary"), "sumary", id="misspelled key"),
        pytest.param(product_file().replace("+++", "", 1), "must start with TOML", id="no front matter"),
        pytest.param(product_file(last_line="verified: yes"), "SYSTEM/SCENARIO", id="bad marker"),
    ],
)
def test_malformed_product_file_is_rejected(text, message):
    with pytest.raises(ValueError, match=message):
        queue_products.parse_product("example", text)
