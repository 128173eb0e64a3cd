def checkout(db, queue, order):
    with transaction(db):
        save_order(db, order)
        add_to_outbox(db, "order-paid", order)


def relay(db, queue):
    for id, type, payload in unsent_messages(db):
        queue.enqueue(type, payload)
        mark_sent(db, id)


def worker(db, queue, mailer):
    if job := queue.claim():
        order = job.payload
        with transaction(db):
            if mark_processed(db, order["order_id"]):
                add_points(db, order)
        key = f"receipt-{order['order_id']}"
        mailer.send_receipt(order, idempotency_key=key)
        queue.ack(job.token)
