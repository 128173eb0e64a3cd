"""Helpers that the tests of the lesson share with those of the extras."""

import re
import socket
import threading
from concurrent.futures import ThreadPoolExecutor

from tests.markup import parse_html
from webapp.db.cookies import scope_cookie_name
from webapp.runs import workers
from webapp.stage.templating import data_root


def cookie_name(client, name):
    """Return the full name of a cookie that belongs to the database of the client's application."""
    with client.application.app_context():
        return scope_cookie_name(name)


def abandon_while_waiting(app, monkeypatch, url):
    """Request a large run that someone else has started, from a client that has left, and return the response."""
    started = threading.Event()
    finish = threading.Event()

    def run_process(call, check):
        started.set()
        finish.wait()
        return 1, b""

    monkeypatch.setattr(workers, "_run_process", run_process)
    monkeypatch.setattr("webapp.util.cache.CHECK_INTERVAL_S", 0.01)
    client, connection = socket.socketpair()
    client.close()
    with connection, ThreadPoolExecutor() as pool:
        try:
            pool.submit(app.test_client().get, url)
            assert started.wait(60)
            abandoned = pool.submit(app.test_client().get, url, environ_base={"queue_lab.socket": connection})
            return abandoned.result(10)
        finally:
            finish.set()


def describe_comparison(client, url):
    """Return what each side of a comparison shows in every frame: its clock, its outcome and its newest log row."""
    events = client.get(f"{url}/stream?pace=0&layout=wide").text.replace("\ndata: ", "\n").split("\nid: ")[1:]
    frames = [list(_describe_frame(html)) for html in (client.get(f"{url}?view=embed").text, *events)]

    lines = [" against ".join(title for title, _ in frames[0])]
    for number, ((_, left), (_, right)) in enumerate(frames, start=1):
        lines += [f"{number:>2} L {left}", f"   R {right}"]
    return "\n".join(lines)


def _describe_frame(html):
    for side in parse_html(html).select("[data-testid=side]"):
        title, clock, outcome = (side.select_one(part) for part in (".caption", ".clock > :last-child", ".pill"))
        caption = side.select(".log a")[-1].text
        yield title.text, f"{clock.text.strip()} | {outcome['data-status']}: {outcome.span.text} | {caption}"


def check_frame_names(client, url):
    """Assert that a comparison's addresses use the names of steps on either side, and lead back to their frames."""
    events = client.get(f"{url}/stream?pace=0&layout=wide").text
    frames = dict(re.findall(r'data-step="(\d+)" data-url="[^"]*step=([\w.-]+)', events))
    named = {number: name for number, name in frames.items() if name != number}

    assert "last" in named.values()
    assert any(name.startswith("b.") for name in named.values())
    for number, name in named.items():
        assert f'data-step="{number}" data-url' in client.get(f"{url}?view=embed&step={name}").text


def find_routes(app, *, in_extras):
    """Return the patterns of the GET routes of either the lesson or the extras."""
    return {
        rule.rule
        for rule in app.url_map.iter_rules()
        if "GET" in rule.methods and (".extras." in app.view_functions[rule.endpoint].__module__) == in_extras
    }


def find_test_ids(*, in_extras):
    """Return the test IDs of either the lesson or the extras. An ID that is computed is given as its expression."""
    root = data_root()
    names = set()
    for path in (*root.glob("templates/**/*.html"), *root.glob("webapp/**/*.py")):
        if ("extras" in path.relative_to(root).parts) == in_extras:
            names.update(re.findall(r'data-testid="([^"]+)"', path.read_text(encoding="utf-8")))
    return names


def assert_ignores_trackers(client, url):
    """Check that a page stays the same with the parameters that newsletters, ads and social sites add to links."""
    trackers = (
        "ref=x&ref_src=x&referrer=x&source=x&src=x&si=x&s=x&t=x&r=x&trk=x&via=x&from=x&tag=x&share=x&feature=x&page=x"
        "&preview=x&utm_source=x&utm_id=x&gad_source=x&gclid=x&fbclid=x&mc_cid=x&_hsenc=x&triedRedirect=x&post_id=x"
    )
    separator = "&" if "?" in url else "?"
    shared = client.get(url + separator + trackers, follow_redirects=True)
    assert shared.status_code == 200
    assert shared.text == client.get(url, follow_redirects=True).text
