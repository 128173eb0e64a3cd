"""The program of a worker process. It reads a pickled call from stdin, and writes the pickled outcome to stdout.

Every large run starts a new process and waits for this module's imports, so it must not import Flask. The code that
starts the process is in `webapp.runs.workers`.
"""

import os
import pickle
import signal
import sys
import threading
import time
import traceback
from typing import Any

MEMORY_LIMIT_BYTES = 500 * 2**20  # Only Linux enforces this.

# The exit statuses that tell the server which limit a run exceeded.
OUT_OF_TIME = 10
OUT_OF_MEMORY = 11


def record_scenario(slug: str, params: Any) -> Any:
    """Return a scenario's recording. A scenario can't be pickled, so this takes its slug."""
    from lessons.catalog import contents

    recording = contents.scenario(slug).record(params)
    # `version` is a cached property that is slow for a long run. Computing it here spares the server, because the
    # cached value is pickled with the recording.
    _ = recording.version
    return recording


def main() -> None:
    """Make the call, and write either `(result, None)` or `(None, exception)`."""
    # Ctrl+C and a closed terminal signal this process too, but the server decides when it stops.
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    if sys.platform != "win32":
        signal.signal(signal.SIGHUP, signal.SIG_IGN)
    _limit_resources()
    output = sys.stdout.buffer
    sys.stdout = sys.stderr  # A stray print() must not corrupt the pickled outcome.
    function, args, cpu_limit_s = pickle.load(sys.stdin.buffer)
    threading.Thread(target=_exit_with_server, daemon=True).start()
    threading.Thread(target=_exit_after, args=(cpu_limit_s,), daemon=True).start()
    try:
        outcome = pickle.dumps((function(*args), None))
    except MemoryError:
        os._exit(OUT_OF_MEMORY)
    except Exception as error:
        error.add_note(f"In a worker process:\n{traceback.format_exc()}")
        outcome = pickle.dumps((None, error))
    output.write(outcome)
    output.flush()
    os._exit(0)  # A normal exit would first free every object of the run.


def _limit_resources() -> None:
    if sys.platform != "win32":
        os.nice(5)
    if sys.platform == "linux":
        import resource

        _, hard = resource.getrlimit(resource.RLIMIT_AS)
        if hard == resource.RLIM_INFINITY or hard > MEMORY_LIMIT_BYTES:
            resource.setrlimit(resource.RLIMIT_AS, (MEMORY_LIMIT_BYTES, hard))


def _exit_with_server() -> None:
    os.read(sys.stdin.fileno(), 1)  # The server sends nothing more, so this returns when it dies.
    os._exit(1)


def _exit_after(cpu_s: float) -> None:
    deadline = time.process_time() + cpu_s
    while (remaining_s := deadline - time.process_time()) > 0:
        time.sleep(remaining_s)
    os._exit(OUT_OF_TIME)


if __name__ == "__main__":
    main()
