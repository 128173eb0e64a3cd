"""A product's file can only name what the playground has."""

import pytest

from lessons import ContentError
from lessons.catalog.queue_products import parse_product
from lessons.extras.playground.presets import check_product
from lessons.extras.troubleshoot.causes import causes
from webapp import cli

EXAMPLE = """+++
title = "Example"
docs = "version 1"
docs_url = "https://example.com/"

[settings]
lease = { default = "1m", auto = [{ of = "timeout", when = { ack = "after" } }] }

[preset]
title = "Example on Redis"
missing = ["ordered"]
traits = { retries_timeouts = false }
+++"""


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("lease =", "leese =", 'setting "leese". Use one of: .* lease,'),
        ('"1m"', '"60"', "lease must be a string with a duration .* not '60'"),
        ('"1m"', "60", "lease must be a string"),
        ('"timeout"', '"timout"', 'setting "timout"'),
        ('"after"', '"last"', "one of after, start, fetch, not 'last'"),
        ('"ordered"', '"orderd"', 'setting "orderd"'),
        ("retries_timeouts", "retries", 'trait "retries". Use one of: .*retries_timeouts'),
    ],
)
def test_a_mistake_names_the_products_file(old, new, message):
    product = parse_product("example", EXAMPLE.replace(old, new))

    with pytest.raises(ContentError, match=rf"lessons/queue_products/example\.md: .*{message}"):
        check_product(product)


def test_the_development_server_checks_the_products(monkeypatch):
    product = parse_product("example", EXAMPLE.replace("lease =", "leese ="))
    causes()  # They name the real products, so load them first.
    monkeypatch.setattr("lessons.catalog.queue_products.products", lambda: [product])

    with pytest.raises(ContentError, match="leese"):
        cli.serve.check_content()
