"""The diagram of a learner's run. It shows the processes and tables that the run uses, whatever they are."""

from dataclasses import replace

from lessons.authoring import components
from lessons.authoring.diagram import Area, Box, Card, Diagram, Layout, Point, Tone, Wire, Zone
from lessons.authoring.moment import Moment
from lessons.build_it.process import PROCESSES, ROLE_OF
from lessons.build_it.promises import expected_points
from lessons.build_it.replay import DATABASE_NAME, Replay
from lessons.build_it.schedules import CUSTOMERS
from lessons.build_it.services import CARD, MAILER, QUEUE
from lessons.simulation import facts
from lessons.simulation.narration import capitalize, plural

ICONS = {"checkout": "shopping-cart", "relay": "send", "worker": "cog"}
TITLES = {"processed_messages": "Processed"}
MAX_EXTRA_TABLES = 2
MAX_LABEL_LENGTH = 14
MAX_EFFECTS = 2
ENQUEUES = (facts.Enqueued, facts.DuplicateIgnored)
FIXED_TABLES = ("orders", "loyalty")
"""The tables that are always drawn. Up to MAX_EXTRA_TABLES others are drawn if the run writes to them."""
LANES = {"checkout": 0, "relay": 1, "worker": 2}
"""Each function's wires to the tables run in a lane of their own, so that they don't overlap another function's."""


def draw(shown: Replay, moment: Moment) -> Diagram:
    """Draw one box for each function, whichever of its processes is running."""
    run = [step.fact for step in moment.recording.steps]
    actors = {fact.actor for fact in run}
    writes = _list_writes(run)
    tables = _choose_extra_tables(writes)
    drawn_tables = (*FIXED_TABLES, *tables)
    roles = list(PROCESSES)
    if actors.isdisjoint(PROCESSES["relay"]):
        roles.remove("relay")

    boxes = [
        _effects_box(moment, "charge", "Card charges", "credit-card", "paid"),
        *(_role_box(shown, moment, role, actors) for role in roles),
        _queue_box(moment),
        *(_table_box(shown, moment, table) for table in ("orders", *tables)),
        _points_box(shown, moment),
        _effects_box(moment, "receipt", "Receipts", "inbox", "sent"),
    ]
    producers = {ROLE_OF[fact.actor] for fact in run if isinstance(fact, ENQUEUES) and fact.actor in ROLE_OF}
    wires = [
        *(_enqueue_wire(moment, role) for role in sorted(producers - {"worker"})),
        *_worker_wires(moment),
        *(_table_wire(shown, moment, role, table) for role, table in writes if table in drawn_tables),
        _effect_wire(moment, "checkout", "charge", CARD),
        _effect_wire(moment, "worker", "receipt", MAILER),
    ]
    slots = _arrange_tables(tables, writes)
    ids = {box.id for box in boxes}
    wide = _wide_layout(slots, ids, wires)
    tall = _tall_layout(slots, ids, wires)
    return Diagram(wide, tall, boxes, wires, [Zone("database", "Database")])


def _list_writes(run: list[facts.Fact]) -> list[tuple[str, str]]:
    """Return each pair of a function and a table that it wrote to, in the order of their first write."""
    writes = []
    for fact in run:
        if isinstance(fact, facts.RowsWritten):
            for table, _row_id, _values in fact.rows:
                writes.append((ROLE_OF[fact.actor], table))
    return list(dict.fromkeys(writes))


def _choose_extra_tables(writes: list[tuple[str, str]]) -> list[str]:
    """Return the tables to draw besides the fixed ones."""
    written = dict.fromkeys(table for _, table in writes if table not in FIXED_TABLES)
    # If they don't all fit, the learner's own tables come first, because the helpers' tables hold no surprises.
    helper_tables = ("outbox", "processed_messages")
    tables = [table for table in written if table not in helper_tables]
    tables += [table for table in helper_tables if table in written]
    return tables[:MAX_EXTRA_TABLES]


def _arrange_tables(tables: list[str], writes: list[tuple[str, str]]) -> list[str | None]:
    """Return the table in each slot between the orders and the points, or None for an empty slot.

    The worker's tables go last, next to the worker, to keep the wires short.
    """
    last = [table for table in tables if ("worker", table) in writes]
    first = [table for table in tables if table not in last]
    empty = [None] * (MAX_EXTRA_TABLES - len(tables))
    return [*first, *empty, *last]


def _table_id(table: str) -> str:
    return f"table {table}"  # A learner's table could be named like another box.


def _wide_layout(slots: list[str | None], ids: set[str], wires: list[Wire]) -> Layout:
    areas: dict[str, Area] = {
        "charge": (8, 0, 300, 74),
        "receipt": (500, 0, 300, 74),
        "checkout": (8, 92, 176, 112),
        "relay": (204, 92, 160, 112),
        "jobs": (388, 92, 176, 140),
        "worker": (624, 92, 176, 140),
    }
    for index, table in enumerate(["orders", *slots, "loyalty"]):
        if table is not None:
            areas[_table_id(table)] = (8 + index * 198, 266, 190, 132)
    areas = {id: area for id, area in areas.items() if id in ids}
    routes = {wire.id: _route_to_table(wire, areas) for wire in _list_wires_to_tables(wires, slots)}
    if "relay" in ids:
        routes["checkout>jobs"] = [(170, 204), (170, 220), (388, 220)]
    return Layout(800, 406, areas | {"database": (0, 238, 800, 168)}, routes)


def _list_wires_to_tables(wires: list[Wire], slots: list[str | None]) -> list[Wire]:
    table_ids = {_table_id(table) for table in (*FIXED_TABLES, *slots) if table is not None}
    return [wire for wire in wires if wire.target in table_ids]


def _route_to_table(wire: Wire, areas: dict[str, Area]) -> list[Point]:
    """Run a wire down, along the gap above the tables, and down again."""
    x, y, width, height = areas[wire.source]
    table_x, table_y, _, _ = areas[wire.target]
    lane = LANES[wire.source]
    end_x = table_x + 100 + 14 * lane
    gap_y = 243 + 5 * lane
    start_x = min(max(end_x, x + 28), x + width - 28)
    return [(start_x, y + height), (start_x, gap_y), (end_x, gap_y), (end_x, table_y)]


def _tall_layout(slots: list[str | None], ids: set[str], wires: list[Wire]) -> Layout:
    first, second = (None if table is None else _table_id(table) for table in slots)
    # Each row has the IDs of its left and right boxes, and its height.
    rows = {
        ("checkout", "charge"): 112,
        ("relay", _table_id("orders")): 112,
        ("jobs", first): 140,
        ("worker", second): 132,
        ("receipt", _table_id("loyalty")): 112,
    }
    areas: dict[str, Area] = {}
    top = 0
    for (left, right), height in rows.items():
        if left in ids:
            areas[left] = (0, top, 166, height)
        if right is not None and right in ids:
            areas[right] = (194, top, 166, height)
        gap = 36 if left == "jobs" else 16
        top += height + gap
    tops = {id: y for id, (_x, y, _width, _height) in areas.items()}
    routes: dict[str, list[Point]] = {}
    for wire in _list_wires_to_tables(wires, slots):
        lane = LANES[wire.source]
        x = 173 + 5 * lane
        start_y = tops[wire.source] + 70
        end_y = tops[wire.target] + 50 + 10 * lane
        routes[wire.id] = [(166, start_y), (x, start_y), (x, end_y), (194, end_y)]
    if "relay" in ids:
        end_y = tops["jobs"] + 40
        routes["checkout>jobs"] = [(166, 90), (170, 90), (170, end_y), (166, end_y)]
    return Layout(360, top - 16, areas, routes)


# Processes


def _role_box(shown: Replay, moment: Moment, role: str, actors: set[str]) -> Box:
    """Draw a function's box. It has a card for each of its processes, if more than one acts in the run."""
    names = [name for name in PROCESSES[role] if name in actors]
    if not names:
        names = [PROCESSES[role][0]]
    states = {name: _process_state(shown, moment, name) for name in names}
    tone: Tone = "active" if any(components.is_acting(moment, name) for name in states) else "plain"
    if len(states) > 1:
        cards = [Card(_short_name(name), *state) for name, state in states.items()]
        return Box(role, f"{capitalize(role)}s", ICONS[role], tone, cards=cards)
    name = names[0]
    text, text_tone = states[name]
    title = capitalize(name.removeprefix("the "))
    if text == "crashed":
        return Box(role, title, "skull", "bad", cards=[Card(text, tone="bad")])
    cards = [] if text == "idle" else [Card(text, tone=text_tone)]
    return Box(role, title, ICONS[role], tone, cards=cards, empty=text)


def _short_name(process: str) -> str:
    """Return "A" for a function's first process, "B" for its second and "C" for its third."""
    letters = dict(zip(PROCESSES[ROLE_OF[process]], "ABC", strict=True))
    return letters[process]


def _process_state(shown: Replay, moment: Moment, name: str) -> tuple[str, Tone]:
    if name in moment.state.crashed:
        return "crashed", "bad"
    if moment.number in shown.blocked_steps and moment.fact.actor == name:
        return "blocked", "bad"
    if any(moment.number in steps for steps in shown.pauses.get(name, ())):
        return "paused", "delayed"
    if components.is_acting(moment, name):
        return "running", "held"
    return "idle", "plain"


# The queue


def _queue_box(moment: Moment) -> Box:
    box = components.queue_box(moment)
    queue = moment.state.by_name[box.id]
    if not queue.dead:
        return box
    # This box is too narrow for three totals. The unacked jobs can go uncounted, because they are drawn as cards.
    return replace(box, footer=f"{len(queue.done):,} acked · {len(queue.dead):,} dead")


# Tables


def _find_owner(moment: Moment, table: str, row_id: int) -> str | None:
    """Return the process that has written a row and not committed it."""
    for (_database, process), rows in moment.state.transactions.items():
        if (table, row_id) in rows:
            return process
    return None


def _describe_uncommitted(owner: str, prefix: str = "pending:") -> str:
    return f"{prefix} {owner.removeprefix('the ')}"


def _list_row_cards(moment: Moment, table: str) -> list[Card]:
    state = moment.state.by_table.get((DATABASE_NAME, table))
    if not state:
        return []
    just_written = {(name, row_id) for name, row_id, _values in getattr(moment.fact, "rows", ())}
    owners = {row_id: _find_owner(moment, table, row_id) for row_id in state.by_rowid}
    uncommitted = [row_id for row_id, owner in owners.items() if owner]
    prefix = "by" if len(uncommitted) > 1 else "pending:"  # With several such rows, each card has to fit on one line.
    cards = []
    for row_id, values in sorted(state.by_rowid.items()):
        card = Card(_shorten(str(values[0])), "", "good", fresh=(table, row_id) in just_written)
        if table == "outbox" and "sent" in state.columns:
            is_sent = values[state.columns.index("sent")]
            note, tone = ("sent", card.tone) if is_sent else ("unsent", "waiting")
            card = replace(card, label=f"row {card.label}", note=note, tone=tone)
        if table == "orders" and "status" in state.columns:
            status = str(values[state.columns.index("status")])
            tone = "good" if status == "paid" else "waiting"
            card = replace(card, note=_shorten(status), tone=tone)
        if owner := owners[row_id]:
            card = replace(card, note=_describe_uncommitted(owner, prefix), tone="pending")
        cards.append(card)
    return cards


def _table_box(shown: Replay, moment: Moment, table: str) -> Box:
    cards = _list_row_cards(moment, table)
    if len(cards) > 2:  # Only two cards are sure to fit, so the rows that are changing come first.
        cards.sort(key=lambda card: card.tone == "pending" or card.fresh, reverse=True)
    title = TITLES.get(table, capitalize(_shorten(table)))
    return _mark_lock(shown, moment, table, Box(_table_id(table), title, "database", cards=cards, empty="empty"))


def _points_box(shown: Replay, moment: Moment) -> Box:
    trial = shown.trial
    table = moment.state.by_table.get((DATABASE_NAME, "loyalty"))
    rows = {}
    if table:
        rows = {id: dict(zip(table.columns, row, strict=False)) for id, row in table.by_rowid.items()}
    has_verdict = moment.finished and not trial.findings.error
    cards = []
    for customer_id in dict.fromkeys(order["customer_id"] for order in trial.sales.placed):
        row_id = next((id for id, row in rows.items() if row.get("customer_id") == customer_id), None)
        name = CUSTOMERS[customer_id]
        if has_verdict:
            # This is the balance that the check judged. The recorded rows lack it if `loyalty` is now a view.
            balance = trial.sales.balances.get(customer_id, 0)
            is_right = balance == expected_points(trial, customer_id)
            card = Card(name, str(balance), "good" if is_right else "bad")
        elif row_id is None:
            card = Card(name, "?")
        else:
            card = Card(name, str(rows[row_id].get("points")))
            if owner := _find_owner(moment, "loyalty", row_id):
                card = replace(card, tone="pending", detail=_describe_uncommitted(owner))
        cards.append(card)
    box = Box(_table_id("loyalty"), "Points", "coins", cards=cards)
    if len(cards) == 1:
        (card,) = cards
        box = Box(box.id, "Ada's points", "coins", value=card.note, value_tone=card.tone, footer=card.detail)
    return _mark_lock(shown, moment, "loyalty", box)


def _mark_lock(shown: Replay, moment: Moment, table: str, box: Box) -> Box:
    blocked = shown.blocked_steps.get(moment.number)
    if blocked and blocked.table == table:
        return replace(box, tone="bad", footer=f"locked by {blocked.holder}")
    return box


def _shorten(text: str) -> str:
    return text if len(text) <= MAX_LABEL_LENGTH else f"{text[: MAX_LABEL_LENGTH - 1]}…"


# The card provider and the mailer


def _effects_box(moment: Moment, kind: str, title: str, icon: str, note: str) -> Box:
    effects = [effect for _, effect in moment.state.effects if effect.kind == kind]
    cards = []
    for effect in effects[-MAX_EFFECTS:]:
        card = Card(_shorten(effect.key), note, "good", fresh=effect is moment.fact)
        if effect.count > 1:
            card = replace(card, note="again", tone="bad")
        cards.append(card)
    badge = plural(len(effects), kind) if len(effects) > MAX_EFFECTS else ""
    empty = "none" if moment.finished else "none yet"
    return Box(kind, title, icon, badge=badge, columns=[[card] for card in cards], empty=empty)


# Wires


def _tone(moment: Moment, role: str, is_active: bool, service: str = "") -> Tone:
    fact = moment.fact
    if ROLE_OF.get(fact.actor) != role:
        return "plain"
    if isinstance(fact, facts.CallFailed) and fact.service == service:
        return "bad"
    return "active" if is_active else "plain"


def _enqueue_wire(moment: Moment, role: str) -> Wire:
    return Wire(role, "jobs", tone=_tone(moment, role, isinstance(moment.fact, ENQUEUES), QUEUE), id=f"{role}>jobs")


def _effect_wire(moment: Moment, role: str, kind: str, service: str) -> Wire:
    is_active = isinstance(moment.fact, facts.SideEffect) and moment.fact.kind == kind
    return Wire(role, kind, tone=_tone(moment, role, is_active, service))


def _worker_wires(moment: Moment) -> list[Wire]:
    name = moment.fact.actor if ROLE_OF.get(moment.fact.actor) == "worker" else PROCESSES["worker"][0]
    return [replace(wire, source="worker") for wire in components.worker_wires(moment, name)]


def _table_wire(shown: Replay, moment: Moment, role: str, table: str) -> Wire:
    fact = moment.fact
    blocked = shown.blocked_steps.get(moment.number)
    tone = _tone(moment, role, isinstance(fact, facts.RowsWritten | facts.RowsRead) and fact.table == table)
    if blocked and blocked.table == table and ROLE_OF.get(fact.actor) == role:
        tone = "bad"
    return Wire(role, _table_id(table), tone=tone, id=f"{role}>{_table_id(table)}")
