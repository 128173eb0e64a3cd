"""The diagram of a learner's run. It shows the processes and tables that the run uses, whatever they are."""

from dataclasses import replace

from lessons.authoring import components
from lessons.authoring.diagram import Area, Box, Card, Diagram, Layout, Point, Tone, Wire, Zone
from lessons.authoring.moment import Moment
from lessons.build_it.replay import NAME, RecordedTrial
from lessons.build_it.shop import points_for
from lessons.build_it.trial import CUSTOMERS, PROCESSES, ROLE_OF
from lessons.simulation import facts
from lessons.simulation.narration import capitalize

ICONS = {"checkout": "shopping-cart", "relay": "send", "worker": "cog"}
TITLES = {"processed_messages": "Processed"}
MAX_EXTRA_TABLES = 2
MAX_LABEL_LENGTH = 12
ENQUEUES = (facts.Enqueued, facts.DuplicateIgnored)


def draw(trial: RecordedTrial, moment: Moment) -> Diagram:
    """Draw one box for each function, whichever of its processes is running."""
    run = [step.fact for step in moment.recording.steps]
    actors = {fact.actor for fact in run}
    writes = [(ROLE_OF[fact.actor], row[0]) for fact in run if isinstance(fact, facts.RowsWritten) for row in fact.rows]
    tables = list(dict.fromkeys(table for _, table in writes if table not in ("orders", "loyalty")))[:MAX_EXTRA_TABLES]
    roles = [role for role, names in PROCESSES.items() if role != "relay" or actors.intersection(names)]
    has_inbox = trial.expects_receipts or any(isinstance(fact, facts.SideEffect) for fact in run)

    boxes = [
        *(_role_box(trial, moment, role, [name for name in PROCESSES[role] if name in actors]) for role in roles),
        components.queue_box(moment),
        *(_table_box(moment, table) for table in ("orders", *tables)),
        _points_box(trial, moment),
        *([_inbox_box(moment)] if has_inbox else []),
    ]
    producers = {ROLE_OF[fact.actor] for fact in run if isinstance(fact, ENQUEUES)} - {"worker"}
    wires = [
        *(_enqueue_wire(moment, role) for role in sorted(producers)),
        *_worker_wires(moment),
        *(_table_wire(moment, *pair) for pair in dict.fromkeys(writes) if pair[1] in ("orders", "loyalty", *tables)),
        *([_inbox_wire(moment)] if has_inbox else []),
    ]
    # A table goes under the first process that writes to it, to keep the wires short.
    left = [table for table in tables if next(role for role, name in writes if name == table) != "worker"]
    slots = [*left, *[""] * (MAX_EXTRA_TABLES - len(tables)), *(table for table in tables if table not in left)]
    ids = {box.id for box in boxes}
    return Diagram(_wide(slots, ids, wires), _tall(slots, ids), boxes, wires, [Zone("database", "Database")])


def _table_id(table: str) -> str:
    return f"table {table}"  # A learner's table could be named like another box.


def _wide(slots: list[str], ids: set[str], wires: list[Wire]) -> Layout:
    width = 148 if "inbox" in ids else 186
    areas: dict[str, Area] = {
        "checkout": (8, 0, 172, 104),
        "relay": (208, 0, 152, 104),
        "jobs": (388, 0, 168, 146),
        "worker": (622, 0, 178, 146),
        "inbox": (650, 204, 150, 112),
    }
    for index, table in enumerate(["orders", *slots, "loyalty"]):
        areas[_table_id(table)] = (8 + index * (width + (8 if "inbox" in ids else 13)), 204, width, 112)
    areas = {id: area for id, area in areas.items() if id in ids}
    routes = {wire.id: _route_to_table(wire, areas) for wire in wires if wire.target.startswith(_table_id(""))}
    if "relay" in ids:
        routes["checkout>jobs"] = [(170, 104), (170, 126), (388, 126)]
    return Layout(800, 324, areas | {"database": (0, 174, 632 if "inbox" in ids else 800, 150)}, routes)


def _route_to_table(wire: Wire, areas: dict[str, Area]) -> list[Point]:
    """Run a wire down, along the gap above the database, and down again. Each function has a lane of its own."""
    (x, y, width, height), (table_x, table_y, _, _) = areas[wire.source], areas[wire.target]
    lane = list(PROCESSES).index(wire.source)
    end_x, gap_y = table_x + 100 + 14 * lane, 152 + 6 * lane
    start_x = min(max(end_x, x + 28), x + width - 28)
    return [(start_x, y + height), (start_x, gap_y), (end_x, gap_y), (end_x, table_y)]


def _tall(slots: list[str], ids: set[str]) -> Layout:
    first, second = map(_table_id, slots)
    rows = [
        ("checkout", _table_id("orders")),
        ("relay", first),
        ("jobs", ""),
        ("worker", second),
        ("inbox", _table_id("loyalty")),
    ]
    areas: dict[str, Area] = {}
    top = 0
    for row in rows:
        height = 146 if "jobs" in row else 112
        areas |= {id: (x, top, 166, height) for x, id in zip((0, 194), row, strict=True) if id in ids}
        if ids.intersection(row):
            top += height + (48 if "jobs" in row else 24)
    routes: dict[str, list[Point]] = {}
    if "relay" in ids:
        routes["checkout>jobs"] = [(166, 90), (180, 90), (180, areas["jobs"][1] + 40), (166, areas["jobs"][1] + 40)]
    return Layout(360, top - 24, areas, routes)


def _role_box(trial: RecordedTrial, moment: Moment, role: str, names: list[str]) -> Box:
    states = {name: _process_state(trial, moment, name) for name in names or PROCESSES[role][:1]}
    tone: Tone = "active" if any(components.is_acting(moment, name) for name in states) else "plain"
    if len(states) > 1:
        cards = [Card(capitalize(name.removeprefix("the ")), *state) for name, state in states.items()]
        return Box(role, capitalize(role), ICONS[role], tone, cards=cards)
    ((name, (text, text_tone)),) = states.items()
    title = capitalize(name.removeprefix("the "))
    if text == "crashed":
        return Box(role, title, "skull", "bad", cards=[Card(text, tone="bad")])
    return Box(role, title, ICONS[role], tone, cards=[Card(text, tone=text_tone)] if text != "idle" else [], empty=text)


def _process_state(trial: RecordedTrial, moment: Moment, name: str) -> tuple[str, Tone]:
    if name in moment.state.crashed:
        return "crashed", "bad"
    if any(paused == name and moment.number in steps for paused, steps in trial.pauses):
        return "paused", "delayed"
    return ("running", "held") if components.is_acting(moment, name) else ("idle", "plain")


def _table_box(moment: Moment, table: str) -> Box:
    state = moment.state.by_table.get((NAME, table))
    pending = moment.state.uncommitted.get(NAME, ())
    written = {change[:2] for change in getattr(moment.fact, "rows", ())}
    cards = []
    for row_id, values in sorted(state.by_rowid.items()) if state else ():
        label, note, tone = str(values[0]), "saved" if len(str(values[0])) <= 6 else "", "good"
        if table == "outbox" and state and "sent" in state.columns:
            is_sent = values[state.columns.index("sent")]
            label, note, tone = f"row {label}", "sent" if is_sent else "unsent", "good" if is_sent else "waiting"
        card = Card(_shorten(label), note, "waiting" if tone == "waiting" else "good", fresh=(table, row_id) in written)
        cards.append(replace(card, note="pending", tone="pending") if (table, row_id) in pending else card)
    title = TITLES.get(table, capitalize(_shorten(table)))
    return Box(_table_id(table), title, "database", cards=cards, empty="empty")


def _shorten(text: str) -> str:
    return text if len(text) <= MAX_LABEL_LENGTH else f"{text[: MAX_LABEL_LENGTH - 1]}…"


def _points_box(trial: RecordedTrial, moment: Moment) -> Box:
    table = moment.state.by_table.get((NAME, "loyalty"))
    pending = moment.state.uncommitted.get(NAME, ())
    cards = []
    for id in dict.fromkeys(order["customer_id"] for order in trial.placed):
        if table:
            balance = dict(zip(table.columns, table.by_rowid.get(id, ()), strict=False)).get("points", 0)
        else:  # The learner has replaced the table with a view, which isn't recorded.
            balance = trial.balances.get(id, 0) if moment.finished and not trial.error else "?"
        expected = sum(points_for(o) for o in trial.placed if o["customer_id"] == id and o["order_id"] in trial.saved)
        tone: Tone = "pending" if ("loyalty", id) in pending else "plain"
        if moment.finished and not trial.error:
            tone = "good" if balance == expected else "bad"
        cards.append(Card(CUSTOMERS[id], str(balance), tone))
    if len(cards) > 1:
        return Box(_table_id("loyalty"), "Points", "coins", cards=cards)
    return Box(_table_id("loyalty"), "Ada's points", "coins", value=cards[0].note, value_tone=cards[0].tone)


def _inbox_box(moment: Moment) -> Box:
    cards = [
        Card(
            _shorten(effect.key),
            *(("duplicate", "bad") if effect.count > 1 else ("sent", "good")),
            fresh=effect is moment.fact,
        )
        for _, effect in moment.state.effects
    ]
    return Box("inbox", "Receipts", "inbox", cards=cards, empty="none" if moment.finished else "none yet")


def _tone(moment: Moment, role: str, is_active: bool, service: str = "") -> Tone:
    fact = moment.fact
    if ROLE_OF.get(fact.actor) != role:
        return "plain"
    if isinstance(fact, facts.CallFailed) and fact.service == service:
        return "bad"
    return "active" if is_active else "plain"


def _enqueue_wire(moment: Moment, role: str) -> Wire:
    return Wire(
        role, "jobs", tone=_tone(moment, role, isinstance(moment.fact, ENQUEUES), "the queue"), id=f"{role}>jobs"
    )


def _inbox_wire(moment: Moment) -> Wire:
    return Wire(
        "worker", "inbox", tone=_tone(moment, "worker", isinstance(moment.fact, facts.SideEffect), "the mailer")
    )


def _worker_wires(moment: Moment) -> list[Wire]:
    name = moment.fact.actor if ROLE_OF.get(moment.fact.actor) == "worker" else PROCESSES["worker"][0]
    return [replace(wire, source="worker") for wire in components.worker_wires(moment, name)]


def _table_wire(moment: Moment, role: str, table: str) -> Wire:
    fact = moment.fact
    is_active = isinstance(fact, facts.RowsWritten | facts.RowsRead) and fact.table == table
    return Wire(role, _table_id(table), tone=_tone(moment, role, is_active), id=f"{role}>{_table_id(table)}")
