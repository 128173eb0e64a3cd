"""Check a recording's expiries against the leases that its queues granted."""

from lessons.simulation import facts


def check_leases_expire_on_time(recording):
    """Assert that every expiry is a step at its lease's end, and that no lease runs out without such a step."""
    ends_ms = {}
    for step in recording.steps:
        if isinstance(step.fact, facts.RunTruncated):
            return
        overdue = [job for job, end_ms in ends_ms.items() if end_ms < step.at_ms]
        assert not overdue, f"the leases on {overdue} ended before step {step.number}"
        match fact := step.fact:
            case facts.Claimed() | facts.LeaseRenewed():
                ends_ms[fact.job] = fact.leased_until_ms
            case facts.LeaseExpired():
                end_ms = ends_ms.pop(fact.job)
                assert step.at_ms == end_ms, f"the expiry at step {step.number} is early"
            case facts.Acked() | facts.RetryScheduled() | facts.DeadLettered() | facts.Released():
                ends_ms.pop(fact.job, None)
