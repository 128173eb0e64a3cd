"""Compiled templates, kept in the system's folder for temporary files: compiling them is half of a start."""

from contextlib import suppress
from importlib.metadata import PackageNotFoundError, version
from pathlib import Path
from zlib import crc32

from jinja2.bccache import Bucket, BytecodeCache, FileSystemBytecodeCache

try:
    JINJA = version("jinja2")  # another one compiles in another way
except PackageNotFoundError:
    JINJA = "here"  # in a browser it is plain files, and so are the compiled ones, until the page is left
SETTINGS = crc32(Path(__file__).with_name("drawing.py").read_bytes())  # Jinja looks only at a template's own source


class Compiled(FileSystemBytecodeCache):
    """Jinja's own cache, for disks too that have no room left."""

    def dump_bytecode(self, bucket: Bucket) -> None:
        with suppress(OSError):
            super().dump_bytecode(bucket)


def _kept() -> BytecodeCache | None:
    with suppress(RuntimeError, OSError):  # there may be no such folder, or it may be somebody else's
        return Compiled(pattern=f"{JINJA}-{SETTINGS:x}-%s.cache")
    return None


compiled = _kept()
