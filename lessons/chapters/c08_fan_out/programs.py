"""The programs that the chapter on fan-out runs and shows."""

from lessons.reference.idempotent_consumer import add_points, credit_points
from lessons.reference.orders import Order, event_id
from lessons.reference.outbox import relay
from lessons.reference.shop import pick_items, send_receipt
from lessons.simulation.program_helpers import print, run, run_workers

ORDER: Order = {
    "order_id": 1001,
    "customer_id": 7,
    "email": "ada@example.com",
    "total_kobo": 2_042_500,
}
CHANGES = [
    {**ORDER, "status": "paid", "version": 1},
    {**ORDER, "status": "shipped", "version": 2},
]


def share_a_queue(db, queue, workers):
    run("the relay", relay, db, queue)
    for name, worker in workers.items():
        run(name, worker.run_once)


def fulfill(db, mailer, warehouse, job):
    send_receipt(mailer, job)
    pick_items(warehouse, job)
    credit_points(db, job)


def fulfill_naively(db, mailer, warehouse, job):
    mailer.send_receipt(job.payload)
    warehouse.pick_items(job.payload)
    add_points(db, job.payload)


def publish_and_work(db, queue, workers):
    run("the relay", relay, db, queue)
    run_workers(workers)


def restart_relay(db, fulfillment, workers_are_quick):
    if run("the relay", relay, db, fulfillment.fan_out).crashed_at:
        if workers_are_quick:
            run_workers(fulfillment.processes)
        run("the relay", relay, db, fulfillment.fan_out)
    print(*(f"{name}: {queue.pending}" for name, queue in fulfillment.queues.items()))
    run_workers(fulfillment.processes)


def apply_every_update(pages, job):
    change = job.payload
    page = pages[change["order_id"]]
    page.update(change)


def apply_if_newer(pages, job):
    change = job.payload
    page = pages[change["order_id"]]
    if change["version"] > page.version:
        page.update(change)


def publish_changes(changes, queue):
    for change in changes:
        type = f"order-{change['status']}"
        queue.enqueue(type, change, event_id(type, change))


def two_updates(queue, pages, workers):
    run("the relay", publish_changes, CHANGES, queue)
    run_workers(workers)
    print("Ada sees:", pages[1001].status)
