"""The programs that the chapter on fan-out runs and shows."""

from lessons.reference.fan_out import publish
from lessons.simulation.program_helpers import print, run, run_processes, sleep, start

ORDER = {"order_id": 1001, "customer_id": 7, "total_kobo": 2_042_500}
CHANGES = [
    {"order_id": 1001, "status": "paid", "version": 1},
    {"order_id": 1001, "status": "shipped", "version": 2},
]


# These runs start after checkout has committed an event to its outbox and the relay
# has read it. The outbox table itself is left out, to keep the runs short.
def relay(order, subscribers):
    publish(f"order-{order['order_id']}-paid", order, subscribers)


def relay_one_job(order, queue):
    queue.enqueue("fulfill-order", order, f"order-{order['order_id']}-paid")


def worker(queue, handler, *args):
    while queue.pending:
        if job := queue.claim():
            try:
                handler(job.payload, *args)
            except Exception as error:
                queue.fail(job.token, str(error))
            else:
                queue.ack(job.token)
        else:
            yield sleep(1_000)


def run_workers(subscribers, services):
    for sub in subscribers:
        start(f"the {sub.name} worker", worker(sub.queue, services[sub.name].handle))
    run_processes()


def publish_an_event(subscribers, services, again):
    run("the relay", relay, ORDER, subscribers)
    if again == "later":
        run_workers(subscribers, services)
    if again != "never":
        run("the relay", relay, ORDER, subscribers)  # the relay retries
    print(*(f"{sub.name}: {sub.queue.pending}" for sub in subscribers))
    run_workers(subscribers, services)


def queue_each(subscribers, services):
    run("the relay", relay, ORDER, subscribers)
    run_workers(subscribers, services)
    print(*(f"{name}: {service.handled}" for name, service in services.items()))


def fulfill(order, email, warehouse, loyalty):
    email.handle(order)      # sends the receipt
    warehouse.handle(order)  # picks the items
    loyalty.handle(order)    # credits the points


def one_job(queue, services):
    run("the relay", relay_one_job, ORDER, queue)
    start("the worker", worker(queue, fulfill, *services.values()))
    run_processes()
    print(*(f"{name}: {service.handled}" for name, service in services.items()))


def apply_every_update(change, pages):
    page = pages[change["order_id"]]
    page.update(change)


def apply_if_newer(change, pages):
    page = pages[change["order_id"]]
    if change["version"] > page.version:
        page.update(change)


def relay_changes(changes, queue):
    for change in changes:
        job_id = f"{change['order_id']}-v{change['version']}"
        queue.enqueue("show-status", change, job_id)


def two_updates(queue, pages, handler):
    run("the relay", relay_changes, CHANGES, queue)
    start("the worker", worker(queue, handler, pages))
    run_processes()
    print("Ada sees:", pages[1001].status)
