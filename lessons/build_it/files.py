"""Give a learner's code a disk on which it can write a log, but can't keep state.

What the code writes is discarded, and the machine's own files are hidden, so no run or check leaves anything for the
next. Code that both writes a file and looks at it would notice, so it is refused.
"""

import builtins
import errno
import io
import os
import sqlite3
import sys
import tempfile
from collections.abc import Callable, Iterator
from itertools import takewhile
from os.path import abspath
from stat import S_ISREG
from traceback import walk_stack
from types import FrameType
from typing import Any

from lessons.build_it.program import FILENAME, NO_FILES, CodeError, Program, current_line

Function = Callable[..., Any]
Replacement = tuple[object, str, Function]
"""The owner and the name of a function, and its stand-in, which takes the real function and then its arguments."""

FILE_MODULES = {"os", "genericpath", "ntpath", "posixpath", "pathlib", "codecs", "configparser", "glob", "shutil"}
"""These look at a file because their caller asks. Other modules, such as `linecache`, have files of their own."""
WRITE_FLAGS = os.O_WRONLY | os.O_RDWR | os.O_CREAT


class Files:
    """The stand-ins for one check, which note the paths that its code uses."""

    def __init__(self, program: Program) -> None:
        self._program = program
        self._written: set[str] = set()
        self._inspected: set[str] = set()
        """In both sets, `folder/*` stands for the list of a folder's files."""
        self._folders: dict[str, int | None] = {}
        """The folders that the file's functions have created, each with the line that first did."""
        if "tempfile" in program.words:
            tempfile.gettempdir()  # Its first call writes a file, to test the folder.

    def list_replacements(self) -> Iterator[Replacement]:
        """Yield the stand-ins. `refusals.py` refuses the other functions that change files, such as `os.remove`."""
        yield builtins, "open", self._open
        yield io, "open", self._open
        yield os, "open", self._open_descriptor
        yield os, "fsync", lambda real, descriptor: None  # The null device can't be synchronized.
        yield os, "mkdir", self._make_folder
        yield os, "stat", self._inspect
        yield os, "lstat", self._inspect
        yield os, "access", self._test
        yield os.path, "exists", self._test  # On Windows, these two don't call `os.stat`.
        yield os.path, "isfile", self._test
        yield os, "listdir", self._list
        yield os, "scandir", self._list
        yield sqlite3, "connect", self._connect

    def refuse_unused_folders(self) -> None:
        """Raise CodeError if a function has created a folder and put no log in it. Such a folder is itself state."""
        for folder, line in self._folders.items():
            if not any(path.startswith(folder + os.sep) for path in self._written):
                raise CodeError(NO_FILES, line)

    def _open(self, real: Function, file: Any, mode: str = "r", *args: Any, **kwargs: Any) -> Any:
        if not _is_path(file) or not set(mode) & set("wax+"):
            return self._inspect(real, file, mode, *args, **kwargs)
        if set(mode) & set("x+"):  # These modes read, or find out whether the file exists.
            self._program.refuse(NO_FILES)
        path = abspath(os.fsdecode(file))
        self._note(self._written, path, os.path.join(os.path.dirname(path), "*"))
        return real(os.devnull, mode, *args, **kwargs)

    def _open_descriptor(self, real: Function, path: Any, flags: int, *args: Any, **kwargs: Any) -> Any:
        if flags & WRITE_FLAGS and _is_path(path):
            self._program.refuse(NO_FILES)
        return self._inspect(real, path, flags, *args, **kwargs)

    def _make_folder(self, real: Function, path: Any, *args: Any, **kwargs: Any) -> None:
        """Create nothing. The top level can ask for any folder, because its log may never be needed."""
        codes = (frame.f_code for frame, _ in walk_stack(sys._getframe()))
        if not any(code.co_filename == FILENAME and code.co_name == "<module>" for code in codes):
            self._folders.setdefault(abspath(os.fsdecode(path)), current_line())

    def _inspect(self, real: Function, path: Any, *args: Any, **kwargs: Any) -> Any:
        if not _is_path(path) or _is_time_zone(path):
            return real(path, *args, **kwargs)
        callers = _list_callers()
        if "logging.handlers" in callers[:1]:  # A handler that rotates its file should find the one that it opened.
            return real(os.devnull, *args, **kwargs)
        if all(caller.partition(".")[0] in FILE_MODULES for caller in callers):
            self._note(self._inspected, abspath(os.fsdecode(path)))
            if _is_real_file(path):
                raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), os.fspath(path))
        return real(path, *args, **kwargs)

    def _test(self, real: Function, path: Any, *args: Any, **kwargs: Any) -> Any:
        try:
            return self._inspect(real, path, *args, **kwargs)
        except FileNotFoundError:
            return False

    def _list(self, real: Function, path: Any = ".") -> Any:
        if _is_path(path):
            self._note(self._inspected, os.path.join(abspath(os.fsdecode(path)), "*"))
        return real(path)

    def _connect(self, real: Function, database: Any, *args: Any, **kwargs: Any) -> Any:
        if database != ":memory:":
            self._program.refuse(NO_FILES)
        return real(database, *args, **kwargs)

    def _note(self, paths: set[str], *new_paths: str) -> None:
        paths.update(new_paths)
        if not self._written.isdisjoint(self._inspected):
            self._program.refuse(NO_FILES)


def _is_path(file: object) -> bool:
    """Return whether an argument names a file, as opposed to a descriptor or the null device."""
    return isinstance(file, str | bytes | os.PathLike) and os.fsdecode(file) != os.devnull


def _is_time_zone(path: Any) -> bool:
    """Return whether a path is in `zoneinfo`'s data. It opens those files from C, so it isn't among the callers."""
    folders = getattr(sys.modules.get("zoneinfo"), "TZPATH", ())
    return any(os.fsdecode(path).startswith(folder + os.sep) for folder in folders)


def _is_real_file(path: Any, read_status: Function = os.stat) -> bool:
    """Return whether the machine has a regular file at a path. The default argument keeps the real `os.stat`."""
    try:
        return S_ISREG(read_status(path).st_mode)
    except (OSError, ValueError):
        return False


def _list_callers() -> list[str]:
    """Return the library modules through which the learner's code is making a call, innermost first."""
    frames = (frame for frame, _ in walk_stack(sys._getframe()))
    names = [frame.f_globals.get("__name__", "") for frame in takewhile(_is_outside_the_file, frames)]
    return [name for name in names if not name.startswith("lessons.")]


def _is_outside_the_file(frame: FrameType) -> bool:
    return frame.f_code.co_filename != FILENAME
