"""Record the objects of a loaded file, in order to notice and undo changes to them. See `memory.py`."""

import abc
import ast
import collections
import datetime
import decimal
import functools
import gc
import logging
import operator
import re
import sys
import threading
import time
import types
import typing
from contextlib import suppress
from itertools import chain
from typing import Any

from lessons.build_it.program import Copy, Program

VALUE_TYPES = {
    bytes,
    float,
    int,
    range,
    str,
    datetime.date,
    datetime.datetime,
    datetime.time,
    datetime.timedelta,
    datetime.timezone,
    decimal.Decimal,
    re.Pattern,
    types.CodeType,
}
"""Types whose instances never change."""

CONTAINER_TYPES = {dict, list, set, collections.Counter, collections.defaultdict, collections.deque}
"""Types whose contents `Memory.restore` can put back."""

TRANSPARENT_TYPES = {
    classmethod,
    frozenset,
    object,
    property,
    staticmethod,
    tuple,
    type,
    ast.AST,  # part of a forward reference, from Python 3.14
    functools.partial,
    operator.attrgetter,
    operator.itemgetter,
    types.BuiltinMethodType,
    types.CellType,
    types.FunctionType,
    types.GenericAlias,
    types.GetSetDescriptorType,
    types.MappingProxyType,
    types.MemberDescriptorType,
    types.MethodType,
    types.ModuleType,
    types.SimpleNamespace,
    types.UnionType,
    typing.Generic,
    typing.ParamSpec,
    typing.ParamSpecArgs,
    typing.ParamSpecKwargs,
    typing.TypeVar,
    getattr(typing, "TypeAliasType", None),  # the result of a `type` statement, from Python 3.12
    type(vars(decimal.DecimalTuple)["sign"]),  # a field of any named tuple
    type(threading.RLock()),  # Every log handler has one. It never blocks, because the check has only one thread.
}
"""Built-in types whose instances can only change by referring to other objects, which a `Snapshot` notices.

`itertools.count` is an example of a type that doesn't belong here, because it keeps its number in a C variable.
"""

CACHED_FUNCTION_TYPE = type(functools.cache(len))
"""The result of `functools.cache` or `lru_cache`. It keeps its results in a dictionary, and its counts in C."""

ABC_CACHE_TYPE = type(vars(abc.ABC)["_abc_impl"])
"""An abstract class caches the results of `isinstance` in one of these. That doesn't count as remembering."""

IMMUTABLE_TYPE_FLAG = 1 << 8
"""CPython's `Py_TPFLAGS_IMMUTABLETYPE`, which no class written in Python has."""


class Snapshot:
    """Records what some objects refer to, in order to tell later whether any of them has changed.

    Nearly every change in Python makes one object refer to another: after `count += 1`, the dictionary of globals
    refers to a different integer. The garbage collector can list those references for any object.
    """

    def __init__(self, objects: list[Any]) -> None:
        self._objects = objects
        self._dicts = [value for value in objects if isinstance(value, dict)]
        self._containers = [value for value in objects if type(value) in CONTAINER_TYPES]
        self._sizes = self._list_sizes()
        self._references = self._list_references()

    def has_changed(self) -> bool:
        references = self._list_references()
        if len(references) != len(self._references) or self._list_sizes() != self._sizes:
            return True
        # Equality would miss a change from 1 to True, and would run the learner's `__eq__`.
        return any(map(operator.is_not, references, self._references))

    def _list_references(self) -> list[object]:
        references = gc.get_referents(*self._objects)
        references.extend(chain.from_iterable(self._dicts))  # The garbage collector leaves out keys that are strings.
        return references

    def _list_sizes(self) -> list[int]:
        # The references form one long list, so only the sizes show that an item has moved to the next container.
        return list(map(len, self._containers))


class UnwatchableError(Exception):
    """A copy differs from another new copy, or has an object that could change without a `Snapshot` noticing."""


class Memory(Snapshot):
    """A snapshot of the objects that a newly loaded copy doesn't share with `reference`. Raises UnwatchableError."""

    def __init__(self, copy: Copy, reference: Copy, source: str) -> None:
        super().__init__(_find_own_objects(copy, reference))
        if ".pop()" in source and any(isinstance(value, set) for value in self._containers):
            raise UnwatchableError("a set keeps the position of its next `pop` in a C variable")
        caches = [value for value in self._objects if type(value) is CACHED_FUNCTION_TYPE]
        if caches and "cache_info" in source:
            raise UnwatchableError("a cached function counts its hits in a C variable")
        # A bounded cache also links its entries in C, so only its own method can empty it.
        self._bounded_caches = [cache for cache in caches if cache.cache_info().maxsize]
        if any(cache.cache_info().currsize for cache in self._bounded_caches):
            raise UnwatchableError("loading has filled a bounded cache")
        classes = [value for value in self._objects if isinstance(value, type)]
        self._saved_classes = [(cls, dict(vars(cls))) for cls in classes]
        # Python caches the attributes of classes, so it isn't safe to write directly to a class's dictionary.
        class_part_ids = {id(part) for part in gc.get_referents(*classes)}
        self._saved = [(value, value.copy()) for value in self._containers if id(value) not in class_part_ids]

    def restore(self) -> None:
        """Put back globals, the attributes of classes and instances, and the contents of containers and caches.

        Other changes remain, such as one to a slot or a `nonlocal`, so ask `has_changed` afterward.
        """
        for cache in self._bounded_caches:
            cache.cache_clear()
        for cls, attributes in self._saved_classes:
            _restore_class(cls, attributes)
        for container, contents in self._saved:
            if isinstance(container, list):
                container[:] = contents
            elif isinstance(container, collections.deque):
                container.clear()
                container.extend(contents)
            elif isinstance(container, set):
                container.clear()
                container.update(contents)
            else:
                # Clearing an instance's dictionary can change how Python stores it, which would look like a change.
                for key in container.keys() - contents.keys():
                    del container[key]
                dict.update(container, contents)  # A Counter's own `update` would add to the counts.


def _restore_class(cls: type, attributes: dict[str, object]) -> None:
    """Put back a class's attributes. Even ordinary code changes them: `copy.copy`, for example, adds a cache."""
    # The methods of `type` bypass a metaclass, which might refuse the change or run the learner's code.
    for name in vars(cls).keys() - attributes.keys():
        type.__delattr__(cls, name)
    for name, value in attributes.items():
        if vars(cls).get(name) is not value:
            type.__setattr__(cls, name, value)


def _find_own_objects(copy: Copy, reference: Copy) -> list[object]:
    """Walk through two new copies side by side, and return the objects that only the first one has."""
    found: dict[int, object] = {}
    pairs: list[tuple[object, object]] = [(copy.module, reference.module)]
    while pairs:
        own, other = pairs.pop()
        # The simulated clock refers to the `Copy`, which leads out of the file and into the checker.
        if own is other or own is copy or id(own) in found or type(own) is ABC_CACHE_TYPE:
            continue
        if type(own) in VALUE_TYPES:
            if own != other:
                raise UnwatchableError(f"{own!r} is different in each copy")
            continue
        if not _is_watchable(type(own)):
            raise UnwatchableError(f"{type(own)} can change unnoticed")
        own_parts = _list_parts(own)
        other_parts = _list_parts(other)
        if len(own_parts) != len(other_parts):
            raise UnwatchableError(f"{type(own)} has a different size in each copy")
        found[id(own)] = own
        pairs.extend(zip(own_parts, other_parts, strict=True))
    return list(found.values())


def find_shared_objects(program: Program, copy: Copy) -> list[object]:
    """Return the objects outside a copy in which its top level could keep something.

    The walk starts at the helpers, the imported modules and the loggers. Following every attribute from there would
    reach the whole interpreter, so it only follows those whose names appear somewhere in the file.
    """
    names = set(program.words)
    # `os.environ`, a `UserDict` and a logger's `addFilter` use these without the file naming them.
    names |= {"_data", "data", "filters"}
    names -= {"_cache", "handlers"}  # A logger fills its cache by itself, and the pool watches its handlers separately.
    if "strptime" in names:
        time.strptime("", "")  # Its first call replaces `time.tzname`, which would look like a change.
    pending: list[object] = [*program.helpers.values(), *copy.imports.values()]
    if "importlib" in names:  # Its imports don't go through the copy.
        pending += [sys.modules[name] for name in names & sys.modules.keys()]
    if "logging" in names:
        pending += [logging.root, *logging.root.manager.loggerDict.values()]
    found: dict[int, object] = {}
    while pending:
        value = pending.pop()
        if id(value) in found or type(value) in VALUE_TYPES:
            continue
        found[id(value)] = value
        if type(value) in CONTAINER_TYPES or type(value) is tuple:
            pending += gc.get_referents(value)
        elif (attributes := _find_attributes(value)) is not None:
            _resolve_lazy_imports(value, attributes)
            found[id(attributes)] = attributes
            pending += [attributes[name] for name in names & attributes.keys()]
            pending.append(type(value))
    return list(found.values())


def _resolve_lazy_imports(owner: object, attributes: dict[str, object]) -> None:
    """Trigger a module's lazy imports (from Python 3.15), whose first use would otherwise look like a change."""
    lazy_type = getattr(types, "LazyImportType", None)
    lazy_names = [name for name, value in attributes.items() if type(value) is lazy_type]
    for name in lazy_names:
        with suppress(ImportError):
            getattr(owner, name)


def _list_parts(value: object) -> list[object]:
    """Return the objects that an object refers to, in an order that is the same for every copy."""
    if type(value) in (set, frozenset):
        # The order of a set can depend on its members' addresses. From Python 3.14, `Order | None` has such a set.
        return sorted(gc.get_referents(value), key=_name_of)
    # Python may only create an object's `__dict__` when it is first asked for. Later, that would look like a change.
    attributes = _find_attributes(value)
    keys = list(value) if isinstance(value, dict) else []
    return [attributes, *keys, *gc.get_referents(value)]


def _name_of(value: object) -> str:
    """Return the name of a class or a function, and for any other object the name of its class."""
    if isinstance(value, type | types.FunctionType):
        return value.__qualname__
    return type(value).__qualname__


def _find_attributes(value: object) -> dict[str, object] | None:
    """Return the dictionary that holds an object's attributes, or None if it can't be given any."""
    if isinstance(value, type):
        if value.__flags__ & IMMUTABLE_TYPE_FLAG:
            return None
        view = vars(value)  # A class only gives out a read-only view, which refers to the real dictionary.
        attributes: dict[str, object] = gc.get_referents(view)[0]
        return attributes
    try:
        attributes = object.__getattribute__(value, "__dict__")  # `vars` could run the learner's `__getattr__`.
    except AttributeError:
        return None
    return attributes


def _is_watchable(cls: type) -> bool:
    """Return whether a `Snapshot` notices the changes to an instance of a class."""
    if cls in CONTAINER_TYPES or cls is CACHED_FUNCTION_TYPE:
        return True
    return all(base in VALUE_TYPES or base in TRANSPARENT_TYPES or _is_written_in_python(base) for base in cls.__mro__)


def _is_written_in_python(cls: type) -> bool:
    # Most types written in C are immutable. The others, such as the base of `random.Random`, have their own `__new__`.
    has_built_in_new = isinstance(vars(cls).get("__new__"), types.BuiltinFunctionType)
    return not (has_built_in_new or cls.__flags__ & IMMUTABLE_TYPE_FLAG)
