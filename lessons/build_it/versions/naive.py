def checkout(db, queue, order):
    with transaction(db):
        save_order(db, order)
    queue.enqueue("order-paid", order)


def relay(db, queue):
    pass  # Runs over and over. Use it when you need it.


def worker(db, queue, mailer):
    if job := queue.claim():
        add_points(db, job.payload)
        queue.ack(job.token)
