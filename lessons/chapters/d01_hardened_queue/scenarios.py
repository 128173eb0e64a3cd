"""The scenarios of the deep dive on the hardened queue."""

from lessons.chapters.d01_hardened_queue import failure_modes, policies

SCENARIOS = [*failure_modes.SCENARIOS, *policies.SCENARIOS]
