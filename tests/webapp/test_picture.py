import re
from collections import Counter
from itertools import pairwise
from operator import attrgetter

import pytest

from lessons import contents, params
from lessons.reference.clock import ManualClock
from lessons.reference.hardened_queue import HardenedQueue
from lessons.reference.job_queue import JobQueue, QueueOptions
from lessons.run import facts
from lessons.run.recorder import record
from lessons.run.recording import Recording
from webapp import charts, moment, picture
from webapp.here import Asked

SLUGS = [section.slug for section in contents.sections()]


def of_few(section):
    """The default run, without thousands of jobs."""
    return section.Params(jobs=40) if getattr(section.Params(), "jobs", 0) > 100 else section.Params()


class Seen:
    """The rows of a run's picture at one step, by their labels."""

    def __init__(self, recording, number=None, grows=False):
        self.recording, self.number = recording, number or len(recording.steps)
        self.found = picture.pieces(recording, recording.steps[self.number - 1 if grows else -1].at_ms > 0)
        self.axis = self.found.axis(recording.steps[self.number - 1], grows)
        self.rows = [picture.cut(row, self.number, self.axis) for row in self.found.shown(self.number)]

    def __getitem__(self, label):
        (found,) = [row for row in self.rows if row.label == label]
        return found

    def x(self, value):
        return self.axis.place(value)


def seen(slug, number=None, grows=False, **values):
    section = contents.section(slug)
    return Seen(section.record(section.Params(**values)), number, grows)


def seen_of(program, number=None, kind=JobQueue):
    """The picture of a small program of its own: program(queue, clock, lab)."""

    def run(params, lab):
        clock = lab.watch_clock(ManualClock())
        options = QueueOptions(max_attempts=5, visibility_ms=30_000, backoff=lambda attempt: 1_000)
        program(lab.watch(kind(clock, options)), clock, lab)

    return Seen(record(run, None), number)


def bars(row, *kinds):
    return [
        (bar.kind, bar.left, round(bar.left + bar.width, 2)) for bar in row.bars if bar.kind in (kinds or picture.BARS)
    ]


def signs(row):
    return [(sign.kind, sign.step, sign.left, sign.level) for sign in row.signs]


# What the rows are


def test_actors_come_first_then_jobs_then_the_parties_of_the_outside_world():
    rows = seen("redelivery").rows

    assert [
        ("actor", "the checkout"),
        ("actor", "worker A"),
        ("actor", "worker B"),
        ("job", "job-1"),
        ("party", "Ada"),
    ] == [(row.group, row.label) for row in rows]


def test_a_row_is_not_there_before_something_is_in_it():
    labels = [[row.label for row in seen("redelivery", number).rows] for number in (1, 2, 3, 11)]

    assert [
        ["the checkout", "job-1"],
        ["the checkout", "worker A", "job-1"],
        ["the checkout", "worker A", "job-1", "Ada"],
        ["the checkout", "worker A", "worker B", "job-1", "Ada"],
    ] == labels


def test_a_bar_lasts_from_the_step_into_a_lane_to_the_step_out_of_it():
    shown = seen("retries")
    x = shown.x

    assert [
        ("delayed", x(0), x(1_000)),
        ("delayed", x(1_000), x(3_000)),
        ("delayed", x(3_000), x(7_000)),
        ("done", x(7_000), 100),
    ] == bars(shown["job-1"], "delayed", "done")


def test_the_border_between_two_leases_is_an_edge_in_the_jobs_row():
    shown = seen("redelivery/short-lease")
    x = shown.x

    assert [("leased", x(0), x(30_000)), ("leased", x(30_000), x(40_000))] == bars(shown["job-1"], "leased")
    assert [x(0), x(30_000)] == [bar.left for bar in shown["job-1"].bars if bar.kind == "edge"]
    assert [("leased", x(0), x(30_000))] == bars(shown["worker A"])
    assert [("leased", x(30_000), x(40_000))] == bars(shown["worker B"])


def test_a_lease_that_took_no_time_is_drawn_and_named():
    shown = seen("redelivery", grows=True)
    now = shown.x(30_000)

    assert [("leased", now, now)] == bars(shown["worker B"])
    assert ["job-1"] == [bar.title for bar in shown["worker B"].bars if bar.kind == "label"]


def test_in_a_jobs_row_no_worker_is_named_over_the_pause_that_follows_its_lease():
    assert [] == [bar.title for bar in seen("retries")["job-1"].bars if bar.kind == "label"]


def test_the_lease_of_a_dead_worker_runs_on_without_it():
    shown = seen("redelivery", 8)

    assert [("orphan", shown.x(0), 100)] == bars(shown["worker A"], "orphan")
    assert ["effect", "crash"] == [sign.kind for sign in shown["worker A"].signs]
    assert [("orphan", shown.x(0), shown.x(30_000))] == bars(seen("redelivery", 10)["worker A"], "orphan")


def test_a_lease_that_runs_is_drawn_to_the_edge_and_its_end_is_known():
    shown = seen("redelivery", 2)

    assert [("leased", shown.x(0), 100)] == bars(shown["worker A"])
    assert [("known", shown.x(0), shown.x(30_000))] == bars(shown["worker A"], "known")


def test_a_lease_that_is_over_is_drawn_as_over_though_nobody_looked():
    shown = seen("redelivery", visibility_ms=1_000, first_look_ms=3_600_000, second_look_ms=3_600_000, a_dies="before")
    ended = next(sign for sign in shown["job-1"].signs if sign.kind == "lease expired")

    assert ("orphan", shown.x(0), shown.x(1_000)) in bars(shown["worker A"])
    assert shown.x(1_000) == ended.left


def test_a_renewal_is_a_tick_on_the_lease_and_moves_its_known_end():
    def program(queue, clock, lab):
        queue.enqueue("a", {})
        with lab.acting("worker"):
            job = queue.claim()
            clock.advance(20_000)
            queue.renew(job.token)
        clock.advance(80_000)

    steps = seen_of(program, kind=HardenedQueue).recording.steps
    (renewed,) = [step.number for step in steps if isinstance(step.fact, facts.Renewed)]
    before, after = (seen_of(program, number, HardenedQueue) for number in (renewed - 1, renewed))
    x = after.x

    assert ([], [x(30_000)]) == (bars(before["worker"], "tick"), [bar[2] for bar in bars(before["worker"], "known")])
    assert [("tick", x(20_000), x(20_000))] == bars(after["worker"], "tick")
    assert [x(50_000)] == [bar[2] for bar in bars(after["worker"], "known")]


def test_a_report_that_is_refused_is_marked_in_the_row_of_who_made_it():
    shown = seen("redelivery/short-lease", queue="hardened")
    lost = next(step for step in shown.recording.steps if isinstance(step.fact, facts.Lost))

    assert ("lost", lost.number) in [(sign.kind, sign.step) for sign in shown[lost.actor].signs]


def test_the_second_effect_of_a_kind_is_marked_again():
    party = seen("redelivery")["Ada"]

    assert [("reached", 3, ""), ("again", 13, "again")] == [(sign.kind, sign.step, sign.text) for sign in party.signs]


def test_a_claim_has_the_number_of_its_attempt():
    claims = [sign.text for sign in seen("retries")["job-1"].signs if sign.kind == "claim"]

    assert ["1", "2", "3", "4"] == claims


def test_leases_that_an_actor_has_at_one_time_lie_below_one_another():
    def program(queue, clock, lab):
        for _ in range(3):
            queue.enqueue("a", {})
        with lab.acting("worker"):
            first = queue.claim()
            queue.claim()
            queue.ack(first.token)
            queue.claim()
        clock.advance(1_000)

    worker = seen_of(program)["worker"]

    assert {("leased", 0), ("leased", 1)} == {(bar.kind, bar.track) for bar in worker.bars if bar.kind == "leased"}
    assert 2 == worker.tracks


def test_the_bar_of_a_lost_job_ends_where_it_is_missed():
    def program(queue, clock, lab):
        queue.enqueue("send-receipt", {})
        clock.advance(2_000)
        del queue.jobs["job-1"]
        clock.advance(2_000)
        queue.claim()

    shown = seen_of(program)

    assert [("waiting", shown.x(0), shown.x(2_000))] == bars(shown["job-1"])
    assert [("vanished", 3, shown.x(2_000), 0)] == signs(shown["job-1"])


def test_without_jobs_the_work_of_the_actors_is_drawn():
    shown = seen("sync-checkout", card_ms=10, pdf_ms=60, mail_ms=30)
    x = shown.x

    assert [("busy", x(0), x(10)), ("busy", x(10), x(70)), ("busy", x(70), x(100))] == bars(shown["the checkout"])


# Where the marks are


def test_events_stand_at_their_true_time_and_upward_when_together():
    shown = seen("redelivery")

    assert [
        ("claim", 2, shown.x(0), 0),
        ("lease expired", 10, shown.x(30_000), 0),
        ("claim", 11, shown.x(30_000), 1),
        ("ack", 14, shown.x(30_000), 2),
    ] == signs(shown["job-1"])


def test_what_an_actor_does_several_times_at_one_moment_has_one_mark():
    row = seen_of(lambda queue, clock, lab: [queue.enqueue("a", {}) for _ in range(9)] + [clock.advance(9)])[
        "the program"
    ]

    assert [("enqueue", 9, 9)] == [(sign.kind, sign.step, sign.times) for sign in row.signs]


def test_how_a_lease_ended_is_marked_in_the_jobs_row_alone_unless_another_worker_had_it():
    own, late = seen("retries"), seen("redelivery/blocked-renewal")

    assert ["effect"] == [sign.kind for sign in own["the worker"].signs]
    assert "ack" in [sign.kind for sign in own["job-1"].signs]
    assert "ack" in [sign.kind for sign in late["worker A"].signs]


def test_no_mark_covers_the_words_on_a_bar(run):
    for row in Seen(run.recording).rows:
        labels = [bar for bar in row.bars if bar.kind == "label" and row.tracks == 1]
        for sign in row.signs:
            covers = any(bar.left < sign.left - 2 < bar.left + bar.width - 2 for bar in labels)
            assert sign.level or not covers


def test_marks_beyond_the_highest_level_are_counted():
    def program(queue, clock, lab):
        queue.enqueue("a", {})
        for _ in range(5):
            job = queue.claim()
            queue.fail(job.token, "full")
            clock.advance(1_000)
        clock.advance(10**9)

    row = seen_of(program)["job-1"]

    assert ("more", "+2") == (row.signs[-1].kind, row.signs[-1].text)
    assert list(range(picture.MOST_LEVELS)) == [sign.level for sign in row.signs[:-1]]


@pytest.mark.parametrize("grows", [False, True])
def test_no_two_marks_of_a_row_cover_each_other_and_all_are_inside(run, grows):
    for number in run.looked_at:
        for row in Seen(run.recording, number, grows).rows:
            levels = {}
            for sign in row.signs:
                assert picture.MARGIN <= sign.left <= picture.MARGIN + picture.WIDTH
                if sign.kind != "more":
                    levels.setdefault(sign.level, []).append(sign.left)
            for places in levels.values():
                assert all(b - a > picture.MARK_WIDTH - 0.05 for a, b in pairwise(places))


def test_each_mark_of_a_run_with_time_is_at_the_time_of_its_step(run):
    shown = Seen(run.recording)
    for row in shown.rows:
        for sign in row.signs:
            step = run.recording.steps[sign.step - 1]
            at = step.at_ms if shown.axis.by_time else step.number - 0.5
            if isinstance(step.fact, facts.LeaseEnded) and shown.axis.by_time:
                at = step.fact.ended_at_ms
            assert shown.x(at) == sign.left or sign.kind == "more"


def test_each_claim_effect_and_crash_is_drawn_once(run):
    shown = Seen(run.recording)
    marked = Counter(sign.kind for row in shown.rows for sign in row.signs for _ in range(sign.times))
    happened = Counter(type(step.fact) for step in run.recording.steps)
    if not marked["more"]:
        assert happened[facts.Claimed] == marked["claim"]
        assert happened[facts.Crashed] == marked["crash"]
        assert happened[facts.Effect] == marked["reached"] + marked["again"] == marked["effect"]


def test_bars_of_a_job_follow_one_another(run):
    for row in Seen(run.recording).rows:
        if row.group == "job":
            ends = [(bar.left, bar.left + bar.width) for bar in row.bars if bar.kind in picture.BARS]

            assert all(end <= begin + 0.02 for (_, end), (begin, _) in pairwise(ends))


# The axis


def test_the_axis_counts_steps_when_no_time_passes():
    shown = seen_of(lambda queue, clock, lab: [queue.enqueue("a", {}), queue.claim(), queue.ack("job-1")])
    x = shown.x

    assert not shown.axis.by_time
    assert [(x(0.5), "1"), (x(1.5), "2"), (x(2.5), "3")] == shown.axis.ticks
    assert [("waiting", x(0.5), x(1.5)), ("leased", x(1.5), x(2.5)), ("done", x(2.5), 100)] == bars(shown["job-1"])


def test_a_run_of_one_step_is_drawn():
    shown = Seen(record(lambda _, lab: lab.print("hello"), None))

    assert 1 == shown.axis.end
    assert [["print"]] == [[sign.kind for sign in row.signs] for row in shown.rows]


@pytest.mark.parametrize("base_ms", [2, 5, 1_000])
def test_the_shortest_pause_ends_beyond_all_steps_that_take_no_time(base_ms):
    shown = seen("retries", 10, grows=True, base_ms=base_ms)

    assert [("known", shown.x(3.5), 100)] == bars(shown["job-1"], "known")


def test_ten_steps_and_ten_milliseconds_are_different_axes(app):
    section = contents.section("job-queue")
    values = params.read(section.Params, {"ops": "enqueue " * 6 + "advance.5"})
    here = Asked(section, values, section.record(values))
    with app.test_request_context("/"):
        before, after = (pictured(here.at(number)) for number in (here.last - 1, here.last))

        assert 'hx-target="#picture"' in moment.change(here.at(here.last - 1), here.at(here.last))
    assert (True, False) == ("from step" in before, "from step" in after)
    assert (True, False) == (">step</text>" in before, ">step</text>" in after)


@pytest.mark.parametrize("end", [size * 10**power for power in range(1, 7) for size in (1, 2, 5)])
def test_the_times_on_an_axis_do_not_touch(end):
    ticks = picture.Axis(end, by_time=True).ticks
    room = min(right - left for (left, _), (right, _) in pairwise(ticks))

    assert 3 <= len(ticks) <= 7
    assert 1.5 * 2.8 * max(len(label) for _, label in ticks) <= room, "a digit takes 2.8 % of the narrowest drawing"


def test_an_axis_that_grows_tells_nothing_of_what_comes():
    def axes(grows):
        return list(dict.fromkeys(seen("retries", number, grows).axis for number in range(1, 29)))

    in_steps = [picture.Axis(end, by_time=False) for end in (5, 10)]

    assert [*in_steps, *(picture.Axis(end, by_time=True) for end in (1_000, 5_000, 10_000))] == axes(grows=True)
    assert [picture.Axis(8_000, by_time=True)] == axes(grows=False)


# Nothing of what comes


def pictured(here):
    return moment._html(here, [moment.panels(here)["picture"]])["picture"]


def later(html, number, recording):
    """What a picture's HTML has of steps after that one."""
    found = {int(step) for step in re.findall(r'data-(?:step|last)="(\d+)"', html)}
    found |= {int(step) for step in re.findall(r"[?;]step=(\d+)", html)}
    found |= {int(step) for step in re.findall(r"step (\d+):", html)}
    return {step for step in found if step > number}


@pytest.mark.parametrize("view", ["page", "present"])
@pytest.mark.parametrize("slug", SLUGS)
def test_no_later_step_is_in_the_picture(slug, view, app):
    section = contents.section(slug)
    values = of_few(section)
    here = Asked(section, values, section.record(values), view=view)
    labels = {}
    for step in here.recording.steps:
        job = facts.job_of(step.fact)
        for name in (step.actor, getattr(step.fact, "party", None), job and job.id):
            labels.setdefault(name, step.number)
    with app.test_request_context("/"):
        for number in range(1, here.last + 1):
            html = pictured(here.at(number))
            rows = re.findall(r'data-row="([^"]*)"', html)

            assert set() == later(html, number, here.recording)
            assert all(labels[row] <= number for row in rows if row in labels)
            assert len(rows) == len(set(rows))


@pytest.mark.parametrize("slug", SLUGS)
def test_the_picture_is_that_of_a_run_which_ends_at_this_step(slug, app):
    """So nothing in it can tell how the run goes on: not even whether the clock will ever move."""
    section = contents.section(slug)
    values = of_few(section)
    whole = section.record(values)

    def drawn(recording, number):
        for kept in (moment.pieces, moment.counted, moment._rows_made):
            kept.cache_clear()
        html = pictured(Asked(section, values, recording, step_number=number))
        # A link leaves out the step at which a run opens, and at the end a table has its last bucket, too.
        return re.sub(r' href="/[^"]*"|<tbody>(?s:.*)</tbody>', "", html)

    with app.test_request_context("/"):
        for number in range(1, len(whole.steps), 1 + len(whole.steps) // 40):
            ended = Recording(whole.steps[:number], watched=whole.watched)

            assert drawn(whole, number) == drawn(ended, number), number


def test_what_comes_is_in_the_picture_when_it_is_asked_for(page):
    whole, until_now, end = (
        page(f"/redelivery?{query}").one(id="picture") for query in ("step=3&future=1", "step=3", "step=last")
    )

    assert [mark["data-step"] for mark in end.all(data_step=True)] == [
        mark["data-step"] for mark in whole.all(data_step=True)
    ]
    assert len(until_now.all(data_step=True)) < len(end.all(data_step=True))
    assert ("Show the whole run", "Only up to now") == (until_now.one(id="switch").text, whole.one(id="switch").text)


def test_links_carry_the_wish_for_the_whole_run_along(page, follow):
    shown = page("/redelivery?step=3&future=1").one(id="moment")
    asked = [follow(link["href"])[1].get("future") for link in shown.all("a", data_go=True)]

    assert {"1"} == set(asked) - {None}
    assert 1 == asked.count(None), "the way back"


def test_a_wish_that_is_none_is_refused(client):
    assert 400 == client.get("/redelivery?future=2").status_code


# On the page


def test_the_page_draws_what_the_picture_says(run, page, follow):
    for number in (2, len(run.recording.steps)):
        shown = Seen(run.recording, number, grows=True)
        rows = page(run.address(each=1, step=number)).one(id="picture").all(class_="picture-row")

        assert [(row.label, str(row.last)) for row in shown.rows] == [
            (row["data-row"], row["data-last"]) for row in rows
        ]
        for row, drawn in zip(shown.rows, rows, strict=True):
            assert [(f"{sign.left}%", str(sign.step), sign.title) for sign in row.signs] == [
                (mark["x"], mark["data-step"], mark.one("title").raw) for mark in drawn.all("svg", class_="mark")
            ]
            assert len(bars(row)) == len(drawn.all(class_="bar"))
            assert [f"{bar.left}%" for bar in row.bars if bar.kind == "edge"] == [
                line["x1"] for line in drawn.all(class_="edge")
            ]
            assert f"{row.label.removeprefix('the ')}: {row.words}" == drawn.one(class_="name").raw
            steps = {str(part.step) for part in [*row.bars, *row.signs] if part.kind not in ("known", "label")}
            opens_at = str(len(run.recording.steps)) if run.section.controls else "1"
            assert steps == {follow(link["href"])[1].get("step", opens_at) for link in drawn.all("a")}


def test_the_legend_names_what_is_drawn_and_nothing_else(run, page):
    for number in (1, len(run.recording.steps)):
        shown = Seen(run.recording, number)
        drawn = {sign.kind for row in shown.rows for sign in row.signs}
        drawn |= {bar.kind.replace("tick", "renew") for row in shown.rows for bar in row.bars}
        drawn -= {"edge", "label"}
        legend = page(run.address(each=1, step=number)).one(id="legend").all("li")
        named = {
            kind
            for kind in shown.found.legend(number)
            if f"kind-{kind.replace(' ', '-')}" in [li.classes[0] for li in legend]
        }
        just_now = {bar.kind for row in shown.found.rows for bar in row.bars if bar.since <= number < bar.gone}
        just_now |= {
            "known" for row in shown.found.rows for bar in row.bars if bar.kind == "known" and bar.since <= number
        }

        assert len(legend) == len(named) == len(shown.found.legend(number))
        assert drawn - {"more"} <= named
        assert "more" in drawn or named <= drawn | just_now


@pytest.mark.parametrize("step", [1, 12, 28])
def test_what_is_to_come_is_covered_from_now_on(step, page):
    shown = seen("retries", step, grows=True)
    now = shown.x(shown.recording.steps[step - 1].at_ms or step)
    cover = page(f"/retries?step={step}").one(id="future")

    assert f"{now}%" == cover.one("line")["x1"] == cover.one("rect")["x"]


def test_the_words_of_a_row_say_what_happened_up_to_now():
    shown, receipt = seen("redelivery", 13), "receipt for order 1001 sent to ada@example.com"

    assert shown["job-1"].words.split("; ") == [
        "leased by worker A, attempt 1, at 0s",
        "job-1 still leased to worker A, who is dead, from 0s to 30s",
        "lease expired at 30s",
        "leased by worker B, attempt 2, from 30s",
    ]
    assert "crash at 0s" in shown["worker A"].words
    assert f"{receipt} at 0s; again: {receipt} at 30s" == shown["Ada"].words
    assert seen("retries")["job-1"].words.startswith("the last 6 of 12 things: ")


def test_between_two_facts_only_what_covers_the_time_to_come_changes(played):
    first, *later = played("/retries/stream?pace=0&each=1")
    moved = [event.data for event in later if 'data-kind="advance"' in event.data]
    within = [data for data in moved if 'hx-target="#picture"' not in data]  # the axis need not grow for it

    assert 0 < len(within) < len(moved)
    assert all('hx-target="#row-' not in data and 'hx-target="#future"' in data for data in within)
    assert 'hx-target="#picture"' in first.data


def test_the_page_says_when_the_axis_counts_steps(page):
    def told(address):
        shown = page(address).one(id="picture")
        told = [one for one in shown.one("h2").all("small") if "more" not in one.classes]
        return len(told), shown.one(class_="picture-scroll")["aria-label"].split(",")[1]

    assert (1, " steps across") == told("/fan-out")
    assert (1, " steps across") == told("/retries?step=10")
    assert (0, " time across") == told("/retries?step=11") == told("/retries?future=1")


# Charts of a crowd

CROWDS = [("retries/crowd", {"jobs": "60", "jitter": "full", "takes": "10"}), ("retries", {"receipts": "20"})]


@pytest.mark.parametrize(("slug", "given"), CROWDS)
@pytest.mark.parametrize("grows", [False, True])
def test_the_numbers_of_the_charts_are_counts_of_facts(slug, given, grows):
    section = contents.section(slug)
    recording = section.record(params.read(section.Params, given))
    steps = recording.steps
    for number in [*range(1, len(steps), 37), len(steps)]:
        by_time = steps[number - 1].at_ms > 0 or not grows
        found, at = charts.count(recording, by_time), attrgetter("at_ms" if by_time else "number")
        axis = found.axis(number, grows)
        width = charts.bucket(axis)
        began = Counter(at(step) // width for step in steps[:number] if isinstance(step.fact, facts.Claimed))
        counts = found.attempts(number, width)
        lanes = charts.over_time(found, number, charts.in_lanes(recording.state_at(number)), axis)

        assert sum(began.values()) == sum(counts)
        assert all(began[nth] == count for nth, count in enumerate(counts[:-1]))
        for nth in range(at(steps[number - 1]) // width):
            before = max((step.number for step in steps if at(step) < (nth + 1) * width), default=0)
            state = recording.state_at(before)
            assert charts.in_lanes(state) == tuple(values[nth] for values in lanes.values())
        assert charts.in_lanes(recording.state_at(number)) == tuple(values[-1] for values in lanes.values())
    assert charts.in_lanes(recording.end) == found.lanes_at_end == charts.table(found, len(steps), axis)[-1].lanes


def test_a_crowd_has_charts_and_the_numbers_beside_them(page):
    address = "/retries/crowd?jobs=60&jitter=full&takes=10"
    shown = page(f"{address}&step=last").one(id="picture")
    rows = [[cell.text for cell in row.all("td")] for row in shown.one("tbody").all("tr")]

    assert ["attempts", "waiting", "delayed", "leased", "dead", "done"] == [
        row["data-row"] for row in shown.all(class_="picture-row")
    ]
    assert f"calls: {sum(int(row[1]) for row in rows)}," in page(f"{address}&step=last").one(class_="log").text
    assert "60" == shown.one(id="row-done").one("b").text


def test_a_table_of_steps_begins_with_the_first_one(page):
    assert "step 1" == page("/retries/crowd?jobs=60&step=100").one(id="chart-table").all("td")[0].text


def test_the_limit_of_the_provider_is_a_line_in_the_chart_of_attempts(page):
    def limits(takes, step="last"):
        return page(f"/retries/crowd?jobs=60&takes={takes}&step={step}").one(id="picture").all("line", class_="limit")

    assert [] == limits(0)
    assert 1 == len(limits(3))
    assert [] == limits(3, step=70), "it takes three in 100 ms, and steps take no time"


def test_of_a_crowd_nothing_later_is_sent(app):
    section = contents.section("retries/crowd")
    values = section.Params(jobs=40)
    here = Asked(section, values, section.record(values))
    with app.test_request_context("/"):
        for number in range(1, here.last + 1, 11):
            html = pictured(here.at(number))

            assert set() == later(html, number, here.recording)


def test_the_third_effect_of_a_kind_is_marked_again_too():
    party = seen("redelivery/short-lease", visibility_ms=10_000, work_ms=25_000, workers=3)["Ada"]

    assert ["reached", "again", "again"] == [sign.kind for sign in party.signs]
