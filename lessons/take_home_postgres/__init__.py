"""The lesson's production path on PostgreSQL.

job_queue.py, outbox.py and idempotent_consumer.py each need only psycopg 3, so you can
copy any one of them into your own project. checkout.py shows them working together,
and example.py runs it. Run each module's SCHEMA once.

Producers can use any synchronous connection. Checkout, workers, relays and consumers
need `autocommit=True`, and raise ValueError without it. They also depend on READ
COMMITTED, `prepare_threshold=None` and `idle_in_transaction_session_timeout`, so open
their connections as `connect` in example.py does.
"""
