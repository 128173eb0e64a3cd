"""An example with real clients: a card on Stripe, a warehouse over HTTP, and Flask.

It was tested against a local stand-in, and not against Stripe. README.md has the steps
to run it. Only this file needs flask, requests and stripe.
"""

import logging
import os
import re
import sys
from dataclasses import dataclass

import psycopg
import requests
import stripe
from flask import Flask, current_app, request

from .database import connect
from .orders import InvalidOrder, Order
from .shop import pay
from .worker import PermanentJobError

CONTACT_US = "Contact us before you order again."

logger = logging.getLogger(__name__)


class PaymentIncomplete(Exception):
    """The payment has neither succeeded nor been declined."""


@dataclass
class StripeCard:
    """The card submitted with one click on Pay."""

    client: stripe.StripeClient
    shop_name: str
    payment_method: str  # an ID from Stripe.js, usually a new one for each click

    def charge(self, order: Order, idempotency_key: str) -> None:
        """Charge for the order once. Raises StripeError or PaymentIncomplete."""
        intents = self.client.v1.payment_intents
        # This request leaves out the card, so every click gets the same PaymentIntent.
        # A PaymentIntent makes at most one successful charge.
        intent = intents.create(
            {
                "amount": order["total_kobo"],
                "currency": "ngn",
                "allowed_payment_method_types": ["card"],
                "metadata": {
                    "shop": self.shop_name,
                    "order_id": str(order["order_id"]),
                    # This says who paid, even if the order's row is lost.
                    "customer_id": str(order["customer_id"]),
                },
            },
            # Keys belong to the Stripe account, which other shops may share.
            {"idempotency_key": f"{self.shop_name}:{idempotency_key}"},
        )
        try:
            intent = intents.confirm(
                intent.id,
                {
                    "payment_method": self.payment_method,
                    "error_on_requires_action": True,  # decline if it needs 3-D Secure
                },
            )
        except stripe.StripeError as error:
            code = getattr(error.error, "decline_code", None) or error.code
            logger.warning(
                "Confirming order %d failed (%s): %s", order["order_id"], code, error
            )
            # This click or another one may have paid anyway. The status from `create`
            # can't tell us, because a repeated key gets its first response again.
            intent = intents.retrieve(intent.id)
            if intent.status not in ("succeeded", "processing"):
                raise
        if intent.status != "succeeded":  # the SDK doesn't raise an error for this
            raise PaymentIncomplete(f"{intent.id} has the status {intent.status}")


class HttpWarehouse:
    """A provider with a JSON API that ignores a repeated Idempotency-Key."""

    def __init__(self, url: str) -> None:
        self.url = url

    def pick_items(self, order: Order, idempotency_key: str) -> None:
        """Ask for a parcel. Raises requests.RequestException or PermanentJobError."""
        response = requests.post(
            self.url,
            json=dict(order),
            headers={"Idempotency-Key": idempotency_key},
            timeout=10,  # seconds, well within the job's lease of 30
            allow_redirects=False,  # a redirect to a sign-in page would end in a 200
        )
        status = response.status_code
        answer = f"the warehouse returned {status}: {response.text[:500]!r}"
        if status in (400, 422):
            raise PermanentJobError(answer)
        if not 200 <= status < 300:  # raise_for_status() would accept a redirect
            raise requests.HTTPError(answer)


def load_order(order_id: int) -> Order:
    """Return a sample order. Replace this with a lookup in your own data.

    Check that the order belongs to the signed-in customer and is still open. Never take
    the total from the request, because `pay` trusts it.
    """
    return {
        "order_id": order_id,
        "customer_id": 7,
        "email": "ada@example.com",
        "total_kobo": 2_042_500,
    }


def checkout(order_id: int) -> tuple[dict[str, str], int]:
    """Handle a click on Pay. The body is JSON: {"payment_method": "pm_..."}.

    After an error, let the customer retry the same order, with any card. Don't offer a
    new order, because this one may have been charged. If retries fail too, follow
    "Unpaid orders" in README.md.
    """
    if not request.is_json:
        return {"error": "Set Content-Type to application/json."}, 415
    match request.get_json(silent=True):
        case {"payment_method": str(id)} if id.startswith("pm_") and id.isascii():
            client = current_app.extensions["stripe"]
            card = StripeCard(client, current_app.config["SHOP_NAME"], id)
        case _:
            return {"error": "Send JSON whose payment_method starts with pm_."}, 400

    try:
        # Each request connects, so checkout recovers as soon as the database does.
        with connect(current_app.config["DATABASE_URL"]) as db:
            pay(db, card, load_order(order_id))
    except stripe.CardError:
        return {"error": "The card was declined. Check it, or try another."}, 402
    except InvalidOrder:
        logger.exception("Order %d is invalid", order_id)
        return {"error": f"This order has changed or is invalid. {CONTACT_US}"}, 409
    except (
        stripe.AuthenticationError,
        stripe.PermissionError,
        stripe.InvalidRequestError,
        stripe.IdempotencyError,
    ) as error:
        logger.exception("Stripe refused a request for order %d", order_id)
        if getattr(error, "param", None) == "payment_method":
            return {"error": "Stripe can't use this payment_method. Send another."}, 400
        return {"error": f"Stripe refused our request. {CONTACT_US}"}, 500
    except (stripe.StripeError, PaymentIncomplete, psycopg.Error):
        logger.exception("Order %d may have been charged", order_id)
        advice = "Retry it once. If that fails, contact us before you order again."
        return {"error": f"The payment isn't confirmed. {advice}"}, 503
    return {"status": "paid"}, 200


def create_app() -> Flask:
    """Read the settings and build the app. `flask run` calls this at startup."""
    for name in ("DATABASE_URL", "SHOP_NAME", "STRIPE_SECRET_KEY"):
        if not os.environ.get(name):
            sys.exit(f"Set {name}, as README.md describes.")
    if not re.fullmatch(r"[a-z0-9-]{1,64}", os.environ["SHOP_NAME"]):
        sys.exit("SHOP_NAME may have up to 64 characters: a-z, 0-9 and hyphens.")
    if not re.fullmatch(r"[\w-]+", os.environ["STRIPE_SECRET_KEY"], re.ASCII):
        # An invalid header would fail every request, and the error would log the key.
        sys.exit("STRIPE_SECRET_KEY must be only the key, with no spaces or newline.")
    app = Flask(__name__)
    app.config["SHOP_NAME"] = os.environ["SHOP_NAME"]
    app.config["DATABASE_URL"] = os.environ["DATABASE_URL"]
    app.extensions["stripe"] = stripe.StripeClient(
        os.environ["STRIPE_SECRET_KEY"],
        base_addresses={"api": os.environ.get("STRIPE_URL", stripe.api_base)},
        http_client=stripe.RequestsClient(timeout=20),
        max_network_retries=2,  # each retry sends the same idempotency key
    )
    app.add_url_rule("/orders/<int:order_id>/pay", view_func=checkout, methods=["POST"])
    return app
