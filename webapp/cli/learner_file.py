"""Reading a file from the "Build it" page."""

import tokenize


class UnreadableFile(Exception):
    """The file can't be read as Python source. The message is a clause that says why."""


def read_source(path: str) -> str:
    """Return a file's text, decoded as Python would. Raises UnreadableFile."""
    try:
        with tokenize.open(path) as file:
            return file.read()
    except OSError as error:
        raise UnreadableFile(error.strerror) from None
    except (SyntaxError, UnicodeError, LookupError):
        raise UnreadableFile("it isn't UTF-8 text") from None
