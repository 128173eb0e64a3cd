"""The code that the lesson teaches. It uses only the standard library.

Its imports are relative, so you can copy this folder into your project under any name.

A good reading order:

    clock                 time, passed in so that tests can control it
    backoff               how long a failed job waits before a retry
    job_queue             the basic queue, with leases, retries and dead letters
    worker                the loop that processes jobs
    typed_jobs            how to have a type checker verify payloads
    database              transactions for SQLite
    orders                the shop's orders, and the IDs of their events
    idempotent_consumer   how to handle a message that is delivered twice
    outbox                how to save data and publish a message atomically
    fan_out               how to deliver one event to several subscribers
    checks                how the relay and fan-out refuse to lose an event
    shop                  the finished shop, which puts the parts together
    demo                  a short story that runs the shop
    hardened_queue        the queue again, with its failure modes fixed
    hardened_outbox       the outbox again, with claims, retries and cleanup

The shop is adapted from the ZudoJS Academy lesson "Queues and background jobs".
The basic queue, its worker and its clocks are close ports of that lesson's TypeScript:
https://zudojs.oyinlola.site/learn/backend-queues
"""
