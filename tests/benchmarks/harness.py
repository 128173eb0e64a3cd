"""Measure a subject and a baseline in the same run."""

import gc
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from statistics import median, quantiles

Measurements = dict[tuple[str, str], float]
"""Several values from one round, keyed by (label, unit)."""

TABLE_HEADER = "| Measurement | Queue Lab | Baseline | Ratio (range) |\n| --- | ---: | ---: | ---: |"


@dataclass(frozen=True)
class Comparison:
    """Paired measurements of a subject and its baseline, one pair per round."""

    label: str
    unit: str
    subject: list[float]
    baseline: list[float]

    def __str__(self) -> str:
        """Format the medians as a row of the Markdown table that starts with TABLE_HEADER."""
        values = [f"{median(side):,.2f} {self.unit}".strip() if side else "" for side in (self.subject, self.baseline)]
        ratio = ""
        if self.baseline and all(self.baseline):
            ratios = [subject / baseline for subject, baseline in zip(self.subject, self.baseline, strict=True)]
            ratio = f"{median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"
        return f"| {' | '.join([self.label, *values, ratio])} |"


def compare(
    label: str, unit: str, *, subject: Callable[[], float], baseline: Callable[[], float], rounds: int = 5
) -> Comparison:
    """Call `subject` and `baseline` alternately, so that noise affects both. Each returns a measurement in `unit`."""
    comparison = Comparison(label, unit, subject=[], baseline=[])
    for _ in range(rounds):
        comparison.subject.append(subject())
        comparison.baseline.append(baseline())
    return comparison


def pair_up(subject: Sequence[Measurements], baseline: Sequence[Measurements], prefix: str = "") -> list[Comparison]:
    """Return a comparison for each of the subject's measurements, given every round's results for both sides."""
    return [
        Comparison(
            prefix + key[0],
            key[1],
            [sample[key] for sample in subject],
            [sample[key] for sample in baseline if key in sample],
        )
        for key in subject[0]
    ]


def percentile(values: Sequence[float], percent: int) -> float:
    """Return the value that `percent` (1 to 99) of the values don't exceed."""
    return quantiles(values, n=100, method="inclusive")[percent - 1]


def measure_cpu_seconds(work: Callable[[], object]) -> float:
    """Return the CPU time that this process spends on one call of `work`."""
    gc.collect()  # Don't charge this call for the previous one's garbage.
    start = time.process_time()
    work()
    return time.process_time() - start
