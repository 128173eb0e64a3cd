"""The lesson's content, the reference implementation that it teaches, and the simulation that runs it."""


class ContentError(ValueError):
    """An author's mistake in the content, such as a misspelled name. The message says enough without a traceback."""
