def checkout(db, queue, order):
    with transaction(db):
        save_order(db, order)
    queue.enqueue("order-paid", order)


def relay(db, queue):
    pass  # Runs over and over. Use it when you need it.


def worker(db, queue, mailer):
    if job := queue.claim():
        order = job.payload
        with transaction(db):
            if mark_processed(db, order["order_id"]):
                add_points(db, order)
        queue.ack(job.token)
