import pytest

from lessons.authoring.diagram import Box, Diagram, Layout, Wire, Zone


def layout(*keys):
    return Layout(800, 300, dict.fromkeys(keys, (0, 0, 100, 100)))


def diagram(**changes):
    parts = {
        "wide": layout("queue", "worker", "server"),
        "tall": layout("queue", "worker", "server"),
        "boxes": [Box("queue", "Queue", "list"), Box("worker", "Worker", "cog")],
        "wires": [Wire("queue", "worker")],
        "zones": [Zone("server", "Server")],
    }
    return Diagram(**parts | changes)


@pytest.mark.parametrize(
    ("changes", "unknown"),
    [
        ({"wide": layout("queue", "wroker", "server"), "tall": layout("queue"), "wires": []}, "worker"),
        ({"wide": layout("queue", "worker", "sever"), "tall": layout("queue")}, "server"),
        ({"tall": layout("queue", "wroker")}, "wroker"),
        ({"wires": [Wire("qeue", "worker")]}, "qeue"),
        ({"wires": [Wire("queue", "wroker")]}, "wroker"),
    ],
)
def test_mistyped_id_is_an_error(changes, unknown):
    with pytest.raises(ValueError, match=rf"no area for \['{unknown}'\]"):
        diagram(**changes)


def test_tall_layout_may_leave_parts_out():
    assert list(diagram(tall=layout("queue")).tall.areas) == ["queue"]
