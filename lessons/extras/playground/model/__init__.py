"""A general simulation of a job queue system, built on the hardened reference queue.

It imports only that queue and the standard library. A retried job keeps its position unless it was acked early. An
outage, a rate limit or a 409 fails a job at once, and any other error at its end. Rate limits use fixed windows.

settings     the system to simulate
simulation   `simulate(settings)`, which connects the parts below
event_loop   timers on a manual clock
jobs         jobs, and the ledger that tracks what became of each one
producers    bursts, arrival rates and schedulers
broker       named queues, leases and retries
workers      slots, prefetching, crashes and deploys
delivery     one run of a job: acks, heartbeats, timeouts and failures
batch        deliveries that are acked together, and can fail together
blocking     jobs that stop everything else on their worker
provider     side effects, outages, rate limits and duplicate protection
monitor      takes a bounded number of snapshots
results      what a run returns
"""
