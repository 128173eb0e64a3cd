"""The outside services in the chapter on idempotent consumers."""

from lessons.reference.job_queue import Job
from lessons.simulation.recorder import Recorder


class RepeatingQueue:
    """A queue reduced to one behavior: it delivers the same message as many times as it's asked to."""

    def __init__(self, recorder: Recorder) -> None:
        self.recorder = recorder

    def deliver(self, message: Job) -> Job:
        description = f"delivers {message.id}"
        self.recorder.note("delivery", description, (message.id, message.payload["total_kobo"]))
        return message
