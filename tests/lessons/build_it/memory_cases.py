"""Files that do and don't remember things, and what the pool must do with each. Pyodide runs this without pytest."""

import decimal
import json
import logging
import random
import string
from contextlib import contextmanager

from lessons.build_it.memory import CopyPool
from lessons.build_it.program import Program
from lessons.build_it.rounds import ROUNDS
from lessons.build_it.trial import scratch_process

PRELUDE = """
import abc, collections, contextlib, dataclasses, decimal, enum, functools, gc, itertools, json, logging
import operator, os, pathlib, random, re, sqlite3, sys, threading, time, types, typing, uuid
log = logging.getLogger("memory-cases")
def f(): pass
"""

CONSTANT = {
    "annotated constant": "CAP: typing.Final[int] = 250",
    "nested constants": "LIMITS = {'batch': [10], 'pattern': re.compile('a'), 'kinds': {'a', 'b'}}",
    "numbers and IDs": "RATE = decimal.Decimal('0.1'); SPACE = uuid.UUID(int=2**100)",
    "dates": "from datetime import *\nDAY = timedelta(days=1); START = datetime(2020, 1, 1, tzinfo=timezone(DAY / 24))",
    "parsed date": "def f(): time.strptime('2020', '%Y')",
    "star import": "from time import *\nmktime",
    "setting from the environment": "CAP = int(os.environ.get('CAP', 250))",
    "logging": "logging.basicConfig(); log.setLevel('INFO'); log.info('loaded')\ndef f(): log.info('called')",
    "log handler": "h = logging.StreamHandler(); h.setFormatter(logging.Formatter()); log.addHandler(h)",
    "handler added by a call": "def f(): log.addHandler(logging.NullHandler()); return len(log.handlers)",
    "root logger": "def f(): logging.info('called')",
    "exception": "class Declined(Exception): pass",
    "enum": "class Kind(enum.Enum): A = enum.auto()\nNAMES = {Kind.A: 'a'}\ndef f(): Kind(1).name",
    "string enum": "class Kind(enum.StrEnum): A = 'a'\ndef f(): json.dumps(Kind('a'))",
    "integer enum": "class Kind(enum.IntEnum): A = 1",
    "dataclass": "@dataclasses.dataclass(frozen=True)\nclass C: ids: list[int] | None\ndef f(): repr(C([1]))",
    "dataclass with slots": "@dataclasses.dataclass(slots=True)\nclass C: n: int = 1\nc = C()\ndef f(): gc.collect()",
    # From Python 3.14, a field such as `next: C | None` keeps a syntax tree.
    "syntax tree": "import ast\nannotation = ast.parse('C | None')",
    "dataclass with an enum": (
        "class Kind(enum.Enum): A = 1\n@dataclasses.dataclass\nclass C: kind: typing.Optional[Kind]\n"
        "def f(): dataclasses.asdict(dataclasses.replace(C(None), kind=Kind.A))"
    ),
    "sets of classes": "class A: pass\nclass B: n = 1\nEither = A | B | list[A] | None; ALL = {A, B, int, str, f}",
    "named tuple": "class Order(typing.NamedTuple): id: int\ndef f(): Order(1)._asdict()",
    "typed dictionary": "class Order(typing.TypedDict): id: int",
    "protocol": "class Store(typing.Protocol):\n def save(self, order: 'dict') -> None: ...",
    "generics": "T = typing.TypeVar('T'); P = typing.ParamSpec('P')\nclass Box(typing.Generic[T]): pass",
    "callable type": "class C: pass\nHandler = collections.abc.Callable[[C], None]",
    "abstract class": "class Store(abc.ABC): pass\ndef f(): isinstance(1, Store)",
    "service object": "class C:\n def __init__(self): self.n = 1\n def run(self): vars(self)\nf = C().run",
    "decorator": "def wrap(g): return functools.wraps(g)(lambda: g())\n@wrap\ndef f() -> None: pass",
    "registry": "JOBS = {}\ndef job(g): JOBS[g.__name__] = g\n@job\ndef send(): pass",
    "context manager": "@contextlib.contextmanager\ndef g(): yield\ndef f():\n with g(): pass",
    "lock": "lock = threading.Lock()\ndef f():\n with lock: pass",
    "unused cache": "@functools.cache\ndef g(): pass\n@functools.lru_cache\ndef h(): pass",
    "cache filled by loading": "@functools.cache\ndef f(): return 1\nf()",
    "ready-made functions": "key = 'order-{}'.format; get = operator.itemgetter('id'); g = functools.partial(f)",
}

# In the next three groups, a second call of `f` in the same process returns a different value from the first.
RESTORABLE = {
    "global": "n = 0\ndef f(): global n; n += 1; return n",
    "equal value": "n = 1\ndef f(): global n; old = n; n = True; return repr(old)",
    "new global": "def f(): old = 'n' in globals(); globals()['n'] = 1; return old",
    "new built-in": "def f(): old = 'n' in __builtins__; __builtins__['n'] = 1; return old",
    "set": "s = set()\ndef f(): s.add(len(s)); return len(s)",
    "renamed key": "d = {'a': 1}\ndef f(): key = d.popitem()[0]; d[key + 'a'] = 1; return key",
    "moved item": "a, b = [1, 1], []\ndef f(): b.append(a.pop()); return len(b)",
    "counter": "c = collections.Counter(a=1)\ndef f(): c['a'] += 1; return c['a']",
    "inside a tuple": "d = (1, collections.defaultdict(list))\ndef f(): d[1][0].append(1); return len(d[1][0])",
    "behind a method": "f = [1, 2].pop",
    "default value": "def f(s=[]): s.append(1); return len(s)",
    "keyword default": "def f(*, s=[]): s.append(1); return len(s)",
    "class attribute": "class C: n = 0\ndef f(): C.n += 1; return C.n",
    "inherited attribute": "class B: n = 0\nclass C(B): pass\ndef f(): B.n += 1; return C.n",
    "new special method": "class C: pass\ndef f(): old = bool(C()); C.__len__ = lambda self: 0; return old",
    # In the next two, the standard library adds an attribute to a class when it is first used.
    "copied instance": "import copy\nclass C: pass\ndef f(): old = len(vars(C)); copy.copy(C()); return old",
    "implemented protocol": (
        "class P(typing.Protocol): pass\nclass C(P): pass\ndef f(): old = len(vars(C)); C(); return old"
    ),
    "list in a class": "class C: s = []\ndef f(): C.s.append(1); return len(C.s)",
    "list in an enum": "class Kind(enum.Enum): A = [1, 2]\ndef f(): return Kind.A.value.pop()",
    "field": "@dataclasses.dataclass\nclass C: n: int = 0\nc = C()\ndef f(): c.n += 1; return c.n",
    "new attribute": "class C: pass\nc = C()\ndef f(): c.n = getattr(c, 'n', 0) + 1; return c.n",
    "namespace": "c = types.SimpleNamespace(n=0)\ndef f(): c.n += 1; return c.n",
    "function attribute": "def f(): f.n = getattr(f, 'n', 0) + 1; return f.n",
    "deque": "q = collections.deque([1, 2])\ndef f(): return q.pop()",
    "rotated deque": "q = collections.deque([1, 2], 2)\ndef f(): q.rotate(); return q[0]",
    "event": "event = threading.Event()\ndef f(): old = event.is_set(); event.set(); return old",
    "thread-local": "c = threading.local()\ndef f(): c.n = getattr(c, 'n', 0) + 1; return c.n",
    "held lock": "lock = threading.Lock()\ndef f(): return lock.acquire(blocking=False)",
    "cache": "g = functools.cache(lambda: [1, 2])\ndef f(): return g().pop()",
    "value in a full cache": "g = functools.cache(lambda: [1, 2]); g()\ndef f(): return g().pop()",
    "bounded cache": "g = functools.lru_cache(lambda: [1, 2])\ndef f(): return g().pop()",
    "cache that overflows": "g = functools.lru_cache(1)(lambda n: n); s = [1, 2]\ndef f(): g(0); return g(s.pop())",
    "simulated module": "def f(): time.n = getattr(time, 'n', 0) + 1; return time.n",
}
NOT_RESTORABLE = {
    "slot": "class C: __slots__ = ['n']\nc = C()\ndef f(): c.n = getattr(c, 'n', 0) + 1; return c.n",
    "nonlocal": "def g(n=0):\n def f(): nonlocal n; n += 1; return n\n return f\nf = g()",
    "order of keys": "d = {'a': 1, 'b': 1}\ndef f(): key = next(iter(d)); d[key] = d.pop(key); return key",
    "position in a set": "s = {1, 2, 3}\ndef f(): item = s.pop(); s.add(item); return item",
    "changed key": (
        "@dataclasses.dataclass(unsafe_hash=True)\nclass C: n: int\nd = {}\n"
        "def f(): c = C(1); d[c] = 1; c.n = 2; return len(d)"
    ),
    "count": "c = itertools.count()\ndef f(): return next(c)",
    "iterator": "f = iter([1, 2]).__next__",
    "generator": "g = (n for n in (1, 2))\ndef f(): return next(g)",
    "random generator": "f = random.Random(1).random",
    "bytearray": "b = bytearray(1)\ndef f(): b[0] += 1; return b[0]",
    "count of a cache's hits": "@functools.cache\ndef g(): pass\ndef f(): g(); return g.cache_info().hits",
    "bounded cache filled by loading": "g = functools.lru_cache(lambda: [1, 2]); g()\ndef f(): return g().pop()",
}
RESET_BY_LOADING = {
    "number on a logger": "log.n = 0\ndef f(): log.n += 1; return log.n",
    "set by a function": "def setup(): log.s = {1, 2}\nsetup()\ndef f(): return log.s.pop()",
    "set by a constructor": "class C:\n def __init__(self): log.n = 0\nC()\ndef f(): log.n += 1; return log.n",
    "set by setattr": "setattr(log, 'n', 0)\ndef f(): log.n += 1; return log.n",
    "cleared in place": "vars(log).setdefault('s', []).clear()\ndef f(): log.s.append(1); return len(log.s)",
    "deleted": "vars(log).pop('n', 0)\ndef f(): log.n = getattr(log, 'n', 0) + 1; return log.n",
    "logger without a variable": (
        "del log\ndef g(): return logging.getLogger('memory-cases')\ng().n = 0\ndef f(): g().n += 1; return g().n"
    ),
    "lost handler": "log.addHandler(logging.NullHandler())\ndef f(): return bool(log.handlers and log.handlers.pop())",
    "formatter": (
        "class C(logging.Formatter): n = 0\nlog.addHandler(logging.StreamHandler()); log.handlers[0].formatter = C()\n"
        "def f(): c = log.handlers[0].formatter; c.n += 1; return c.n"
    ),
    "module": "json.n = 0\ndef f(): json.n += 1; return json.n",
    "class in a module": "json.JSONEncoder.n = 0\ndef f(): json.JSONEncoder.n += 1; return json.JSONEncoder.n",
    "class of a logger": "type(log).n = 0\ndef f(): type(log).n += 1; return log.n",
    "module from importlib": (
        "import importlib\nm = importlib.import_module('string'); m.n = 0\ndef f(): m.n += 1; return m.n"
    ),
    "wrapped list": (
        "vars(log).setdefault('s', collections.UserList()).clear()\ndef f(): log.s.append(1); return len(log.s)"
    ),
    "filter added by a call": "def f(): log.addFilter(logging.Filter()); return len(log.filters)",
    "helper": "mark_sent.n = 0\ndef f(): mark_sent.n += 1; return mark_sent.n",
    "decimal context": "g = decimal.getcontext\ng().prec = 5\ndef f(): g().prec += 1; return g().prec",
}
READS_AN_INPUT = {
    "clock": "started = time.time()\ndef f(): return started",
    "date": "import datetime\nstarted = datetime.datetime.now()\ndef f(): return started",
    "process ID": "id = os.getpid()\ndef f(): return id, os.getpid()",
    "hash": "salt = hash('a')\ndef f(): return salt",
    "random number": "random.random()\ndef f(): return random.random()",
    "seed": "random.seed(1)\ndef f(): return random.random(), os.getpid()",
    "UUID": "name = uuid.uuid4()\ndef f(): return name",
    "secret": "import secrets\nname = secrets.token_hex(4), secrets.token_urlsafe()\ndef f(): return name",
    "UUID and clock": "name = f'{uuid.uuid4()} {time.time()}'\ndef f(): return name",
}
DIFFERENT_EACH_TIME = {
    "sleep": "time.sleep(1)",
    "seed from the system": "random.seed()",
    "file": "os.path.exists('settings.toml')",
    "entropy": "is_odd = os.urandom(1)[0] % 2",
    "count of loads": "log.n = getattr(log, 'n', 0) + 1",
    "log filter": "log.addFilter(lambda record: True)",
    "log record factory": "logging.setLogRecordFactory(functools.partial(logging.LogRecord))",
    "value that can't be compared": "n = decimal.Decimal('sNaN')",
    "address": "name = id(f)",
}
CASES = CONSTANT | RESTORABLE | NOT_RESTORABLE | RESET_BY_LOADING | READS_AN_INPUT | DIFFERENT_EACH_TIME


def check_case(name):
    """Run a case in one process after another, and raise AssertionError if the pool gets it wrong."""
    if name in READS_AN_INPUT:
        check_inputs(name)
        return
    program = Program(PRELUDE + CASES[name], ROUNDS[0])
    pool = CopyPool(program)
    with isolate(program), scratch_process(program) as process:
        program.load(process)
        pool.start_reusing(process)
        first = pool.lend(process)
        other = pool.lend(process)
        result = first.module.f()
        pool.take_back()
        second = pool.lend(process)
        assert first is not other

        assert second.module.f() == result, f"{name}: the second process inherited something"
        if name not in CONSTANT | DIFFERENT_EACH_TIME:
            assert second.module.f() != result, f"{name}: the case remembers nothing, so it tests nothing"
    assert (second is first) == (name in CONSTANT | RESTORABLE), f"{name}: reuse is {second is first}"
    assert pool.may_keep_state == (name not in CONSTANT), f"{name}: may_keep_state is {pool.may_keep_state}"


def check_inputs(name):
    """Start processes with several seeds and times. Each must get what a new load would, and a repeat a used copy."""
    program = Program(PRELUDE + CASES[name], ROUNDS[0])
    pool = CopyPool(program)
    with isolate(program), scratch_process(program) as process:
        program.load(process)
        pool.start_reusing(process)

        def start(load, seed):
            random.seed(seed)
            copy = load(process)
            result = copy.module.f(), random.getstate()
            pool.take_back()
            return copy, result

        for seed, wait_ms in [(1, 0), (2, 0), (1, 5_000)]:
            process.world.clock.advance(wait_ms)
            _, expected = start(program.load, seed)
            first, first_result = start(pool.lend, seed)
            second, second_result = start(pool.lend, seed)
            assert first_result == second_result == expected, f"{name}: a used copy differs from a new one"
            assert second is first, f"{name}: the copy wasn't reused"
    assert pool.may_keep_state, f"{name}: a crash would change the value"


@contextmanager
def isolate(program):
    """Remove whatever a case leaves outside its own globals."""
    try:
        with decimal.localcontext():
            yield
    finally:
        program.reset_logging()
        logging.root.manager.loggerDict.pop("memory-cases", None)
        for shared in (json, json.JSONEncoder, logging.Logger, string, program.helpers["mark_sent"]):
            if hasattr(shared, "n"):
                del shared.n
