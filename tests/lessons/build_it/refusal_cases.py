"""Files that Build it must refuse, and similar ones that it must accept. A browser test checks them in Pyodide too."""

from textwrap import indent

from lessons.catalog.excerpts import read_source

SOLUTION = read_source("build_it/versions/with_cap.py")
MARK = "# refused"
PRELUDE = """\
import concurrent.futures, contextlib, contextvars, logging.handlers, threading, weakref
from queue import Queue

class OnDelete:
    def __init__(self, function):
        self.function = function

    def __del__(self):
        self.function()
"""
START = f"threading.Thread(target=print).start()  {MARK}"
THREADS = {
    "thread": START,
    "timer": f"threading.Timer(0, print).start()  {MARK}",
    "subclass": f"class Sender(threading.Thread): pass\nSender(daemon=True).start()  {MARK}",
    "pool": f"with concurrent.futures.ThreadPoolExecutor() as pool:\n    pool.submit(print).result()  {MARK}",
    "library": f"logging.handlers.QueueListener(Queue()).start()  {MARK}",
    "new context": f"contextvars.Context().run(threading.Thread().start)  {MARK}",
    "finalizer": f"OnDelete(lambda: threading.Thread().start())  {MARK}",
    "caught": f"try: {START}\nexcept: pass",
    "suppressed": f"with contextlib.suppress(BaseException): {START}",
    "replaced by another error": f"try: {START}\nfinally: raise ValueError",
    "joined by a log handler": (
        "thread = threading.Thread()\nhandler = logging.Handler()\nhandler.close = thread.join\n"
        f"logging.root.addHandler(handler)\nthread.start()  {MARK}"
    ),
    "raw thread": (
        "import _thread\ndone = _thread.allocate_lock()\ndone.acquire()\n"
        f"_thread.start_new_thread(done.release, ())  {MARK}\ndone.acquire()"
    ),
    "tried again": f"try: {START}\nfinally: threading.Thread().start()",
}
SEND = f"def send(): queue.enqueue('order-paid', order)  {MARK}\n"
ESCAPES = {
    "new context": "contextvars.Context().run(send)",
    "caught": "try: contextvars.Context().run(send)\nexcept: pass",
    "returned object": "return OnDelete(send)",
    "object in a traceback": "later = OnDelete(send)\nraise ValueError",
    "object in a cycle": "later = OnDelete(send)\nlater.itself = later",
    "global object": "globals().setdefault('later', []).append(OnDelete(send))",
    "weak reference": "later = set()\nweakref.finalize(later, send)\nreturn later",
    "generator": "def steps():\n    try: yield\n    finally: send()\nlater = steps()\nnext(later)\nreturn later",
    "log handler that closes": "later = logging.Handler()\nlater.close = send\nlogging.root.addHandler(later)",
    "inside a call": "class Value:\n    def __conform__(self, protocol): send()\ndb.execute('SELECT ?', [Value()])",
}
"""Ways to call `send` where it would get no fault point."""

RELAY_WITH_A_GENERATOR = """
def pending(db):
    done = []
    try:
        for id, type, payload in unsent_messages(db):
            yield type, payload
            done.append(id)
    finally:
        for id in done:
            mark_sent(db, id)

def relay(db, queue):
    messages = pending(db)
    for type, payload in messages:
        try:
            queue.enqueue(type, payload)
        except (ConnectionError, TimeoutError):
            break
"""
WORKER_WITH_A_GENERATOR = """
def query_afterward(db):
    try:
        yield
    finally:
        db.execute("SELECT 1")

work = worker  # Reuse the original worker, which catches InvalidAddress.

def worker(db, queue, mailer):
    cleanup = query_afterward(db)
    next(cleanup)
    try:
        work(db, queue, mailer)
    except (ConnectionError, TimeoutError):
        pass
"""
ROUND_3_SOLUTION = read_source("build_it/versions/with_dead_letters.py")
GENERATORS = {"relay": ROUND_3_SOLUTION + RELAY_WITH_A_GENERATOR, "worker": ROUND_3_SOLUTION + WORKER_WITH_A_GENERATOR}
"""Solutions to round 3 that leave a generator unfinished. Its `finally` block makes a call as the function returns."""


def at_top_level(code):
    """Return a correct file that also runs some code as it loads."""
    return f"{PRELUDE}\n{code}\n{SOLUTION}"


def in_checkout(code):
    """Return a correct file that also runs some code at the end of its checkout."""
    return PRELUDE + SOLUTION.replace("def relay", f"{indent(code, '    ')}\n\ndef relay")


def expected_headline(source):
    line = source[: source.index(MARK)].count("\n") + 1
    return f"There's an error on line {line}."
