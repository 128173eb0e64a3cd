import pytest

from lessons.simulation import facts
from lessons.simulation.program_helpers import (
    interrupt,
    kill,
    print,
    process,
    run_processes,
    sleep,
    start,
    wait,
    work,
)
from lessons.simulation.recorder import current


@pytest.fixture
def run(play):
    """Run generator functions, which take the recorder, as processes named after them."""

    def run(*actors):
        def program(recorder):
            for actor in actors:
                start(actor.__name__, actor(recorder))
            run_processes()

        return play(program)

    return run


def pausing(name, *pauses):
    def actor(recorder):
        yield from pauses
        print(name, recorder.now())

    actor.__name__ = name
    return actor


def test_processes_resume_in_time_order(run):
    assert run(pausing("a", work(20)), pausing("b", sleep(4), sleep(6))).output == ["b 10", "a 20"]


def test_within_a_millisecond_acks_come_first_then_events_then_claims_in_the_order_they_paused(run):
    actors = [pausing("z", sleep(5)), pausing("a", sleep(5)), pausing("event", wait(5)), pausing("ack", work(5))]

    assert run(*actors).output == ["ack 5", "event 5", "z 5", "a 5"]


def test_negative_pause_means_now_and_does_not_overtake_others(run):
    actors = [pausing("negative", work(5), sleep(-3)), pausing("event", wait(5))]

    assert run(*actors).output == ["event 5", "negative 5"]


def test_process_whose_time_has_passed_resumes_now(run):
    def blocker(recorder):
        yield work(1)
        recorder.clock.advance(50)

    assert run(blocker, pausing("late", sleep(10))).output == ["late 51"]


def test_killed_process_has_no_further_effects(run):
    def victim(recorder):
        try:
            yield work(10)
        finally:
            print("cleanup")

    def killer(recorder):
        yield wait(5)
        kill("victim", "in a deploy")

    recording = run(victim, killer)

    assert recording.output == []
    assert [(step.actor, step.at_ms) for step in recording.by_kind[facts.Crashed]] == [("victim", 5)]


@pytest.mark.parametrize("stop", [lambda: current.get().crash(), lambda: kill("worker")])
def test_process_that_crashes_itself_stops_and_others_continue(run, stop):
    def worker(recorder):
        yield work(1)
        stop()
        print("unreachable")

    assert run(worker, pausing("other", work(2))).output == ["other 2"]


def test_process_killed_by_a_timer_does_not_affect_its_replacement(run):
    def worker(recorder):
        def restart():
            kill("worker")
            start("worker", pausing("replacement", work(20))(recorder))

        recorder.clock.call_at(5, restart)
        yield work(10)

    recording = run(worker)

    assert [line.split()[0] for line in recording.output] == ["replacement"]
    assert [step.actor for step in recording.by_kind[facts.Restarted]] == ["worker"]


def test_interrupt_raises_at_the_pause_and_cancels_its_wakeup(run):
    def worker(recorder):
        try:
            yield work(10)
        except TimeoutError:
            yield work(20)
            print("done", recorder.now())

    def signal(recorder):
        yield wait(5)
        interrupt("worker", TimeoutError())

    assert run(worker, signal).output == ["done 25"]


def test_crash_ends_a_block_and_the_next_block_restarts_the_process(play):
    def program(recorder):
        with process("worker"):
            try:
                recorder.crash()
            except Exception:
                print("caught")
        with process("worker"):
            print("restarted")

    recording = play(program)

    assert [type(step.fact) for step in recording.steps[1:-1]] == [facts.Crashed, facts.Restarted]
    assert recording.output == ["restarted"]


def test_mistakes_in_a_program_get_a_clear_error(run):
    with pytest.raises(ValueError, match="already running"):
        run(pausing("a"), pausing("a"))
    with pytest.raises(TypeError, match="must yield"):
        run(pausing("a", 1_000))
    with pytest.raises(TypeError, match="generator"):
        run(lambda recorder: None)
