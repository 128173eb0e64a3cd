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
        id = order["order_id"]
        sql = "SELECT 1 FROM processed_messages WHERE message_id = ?"
        if not db.execute(sql, [id]).fetchone():
            with transaction(db):
                add_points(db, order)
                mark_processed(db, id)
        mailer.send_receipt(order, idempotency_key=f"receipt-{id}")
        queue.ack(job.token)
