"""The carts that a reader of the shop's README would have, and the SQL that fills in its listings' blanks."""

import re

SCHEMA = """
CREATE TABLE carts (customer_id bigint PRIMARY KEY, total_kobo bigint NOT NULL, order_id bigint, session_id text);
CREATE TABLE failed_payments (order_id bigint PRIMARY KEY);
"""
EMPTY_CART = "UPDATE carts SET total_kobo = 0, order_id = NULL, session_id = NULL WHERE order_id = %s"
BLANKS = {
    "empty_cart": EMPTY_CART,
    "report_failed_payment": "INSERT INTO failed_payments VALUES (%s) ON CONFLICT DO NOTHING",
}
ONLY_A_DOCSTRING = re.compile(r'def (\w+)\(.*\):\n    """.+"""\n(?!    )')


def fill_in(listing: str) -> str:
    """Give a body to each function that has only a docstring. Raises KeyError if BLANKS has no SQL for one."""
    return ONLY_A_DOCSTRING.sub(lambda blank: f"{blank[0]}    db.execute({BLANKS[blank[1]]!r}, (order_id,))\n", listing)
