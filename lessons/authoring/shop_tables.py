"""Cards and captions for the shop's tables, so that a row looks and reads the same in every chapter."""

from lessons.authoring import components
from lessons.authoring.diagram import Box, Card
from lessons.authoring.moment import Moment, Row
from lessons.simulation import facts
from lessons.simulation.narration import capitalize


def order_card(order: Row) -> Card:
    """Draw an order as paid or unpaid."""
    if order["status"] == "paid":
        return Card(str(order["order_id"]), "paid", "good")
    return Card(str(order["order_id"]), "unpaid", "waiting")


def outbox_card(row: Row) -> Card:
    """Draw an outbox row as sent or unsent."""
    if row["sent_at"] is None:
        return Card(row["event_id"], "unsent", "waiting")
    return Card(row["event_id"], "sent", "good")


def processed_box(moment: Moment) -> Box:
    """Draw the IDs that an idempotent consumer has recorded. The box's ID is "processed_messages"."""
    return components.table_box(
        moment, "processed_messages", "Processed IDs", lambda row: Card(row["message_id"], tone="good")
    )


def balance(moment: Moment, customer: int) -> int:
    """Return a customer's points, including any that aren't committed yet."""
    return int(moment.rows("loyalty")[customer]["points"])


def pay_caption(moment: Moment) -> str | None:
    """Describe a statement of `pay`, which saves an unpaid order, charges the card and marks the order as paid."""
    match moment.fact:
        case facts.RowsWritten(table="orders", verb="insert", rows=((_, id, _),)):
            return f"Checkout saves order {id} as unpaid."
        case facts.RowsWritten(table="orders", verb="insert"):
            return "Checkout finds that the order is already saved."
        case facts.RowsRead(table="orders"):
            if any(order["status"] == "paid" for order in moment.rows("orders").values()):
                return "Checkout finds that the order is already paid, so it doesn't charge the card."
            return "Checkout finds that the order isn't marked as paid."
        case facts.RowsWritten(table="orders", rows=((_, id, _),)):
            return f"Checkout marks order {id} as paid, pending the commit."
        case facts.RowsWritten(table="outbox", verb="insert", values=(id, *_)):
            return f"Checkout adds {id} to the outbox, pending the commit."
        case facts.Committed(actor="checkout", wrote=True):
            return "Checkout commits. The paid order and its event are saved atomically."
    return None


def credit_caption(moment: Moment) -> str | None:
    """Describe a statement of a consumer that records a message's ID and credits its points."""
    if not isinstance(moment.fact, facts.RowsWritten | facts.Committed):
        return None  # The log asks about every step, and computing the state at each one is slow.
    actor = capitalize(moment.fact.actor)
    previous = moment.at(moment.number - 1)
    pending = ", pending the commit" if moment.state.uncommitted else ""
    match moment.fact:
        case facts.RowsWritten(table="loyalty", rows=((_, customer, _),)):
            before = balance(previous, customer)
            after = balance(moment, customer)
            return f"{actor} adds the points. Ada's balance goes from {before:,} to {after:,}{pending}."
        case facts.RowsWritten(table="processed_messages", verb="insert", count=1, values=(id, *_)):
            return f"{actor} records {id} as processed{pending}."
        case facts.Committed(wrote=True):
            tables = {table for table, _ in previous.state.uncommitted.get("database", ())}
            if tables == {"processed_messages", "loyalty"}:
                return f"{actor} commits. The message ID and the points are saved together."
    return None
