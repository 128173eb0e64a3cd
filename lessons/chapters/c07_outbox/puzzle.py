"""The lines that the learner arranges into a checkout with an outbox."""

from lessons.authoring.puzzles import Puzzle
from lessons.chapters.c07_outbox.programs import publish
from lessons.reference.database import transaction
from lessons.reference.orders import save_order
from lessons.reference.outbox import add_to_outbox


# These lines never run in this order. The function isn't in programs.py, so that it can
# have the same name as the broken checkout there, which is what the learner is fixing.
def checkout(db, queue, order):
    save_order(db, order)
    publish(queue, "order-paid", order)
    add_to_outbox(db, "order-paid", order)
    with transaction(db):
        pass


PUZZLE = Puzzle(function=checkout, names=("save", "enqueue", "outbox", "tx"))
