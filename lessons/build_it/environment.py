"""Let a file's top level put settings in `os.environ`, without changing the machine's own environment."""

import os


class Environment:
    """What loading a file does to `os.environ`. A setting is a value that every load sets. Any other value is state."""

    def __init__(self) -> None:
        # Changing `os.environ` itself would count as the file's doing, and would reach the machine.
        self._variables = vars(os.environ)["_data"]
        self._original: dict[object, object] | None = None
        self._settings: dict[tuple[object, int | None], object] = {}

    def note_change(self, name: object, value: object, line: int | None) -> bool:
        """Call this before a line of the top level changes a variable. Return whether every load has done the same."""
        if self._original is None:
            self._original = dict(self._variables)
        return self._settings.setdefault((name, line), value) == value

    def reset(self) -> None:
        """Undo the changes, as for a new process."""
        if self._original is not None:
            self._variables.clear()
            self._variables.update(self._original)
