import re
import subprocess
import sys

import pytest

from lessons.catalog import excerpts
from lessons.chapters.c02_job_queue.typed_receipts import send_a_receipt
from tests.tiers import require_package

EXAMPLE = excerpts.read_source("chapters/c02_job_queue/typed_receipts.py")
ON_THE_HARDENED_QUEUE = EXAMPLE.replace("job_queue", "hardened_queue").replace("JobQueue", "HardenedQueue")
MISTAKES = {
    "wrong_type": ('"order_id": order_id', '"order_id": str(order_id)'),
    "missing_key": (', "email": email', ""),
    "misspelled_key": ('receipt["email"]', 'receipt["mail"]'),
    "wrong_handler": ("def send(receipt: Receipt)", "def send(receipt: dict[str, str])"),
}


def test_a_typed_job_reaches_its_handler(make_queue, capsys):
    queue = make_queue()

    send_a_receipt(queue, 1001, "ada@example.com")

    assert capsys.readouterr().out == "Emailing ada@example.com\nt=0s send-receipt receipt-1001 attempt 1: done\n"
    assert queue.pending == 0


@pytest.mark.integration
def test_mypy_accepts_the_example_on_both_queues_and_rejects_each_mistake_in_it(tmp_path):
    require_package("mypy")
    (tmp_path / "unchanged.py").write_text(EXAMPLE, encoding="utf-8")
    (tmp_path / "hardened.py").write_text(ON_THE_HARDENED_QUEUE, encoding="utf-8")
    for name, (right, wrong) in MISTAKES.items():
        (tmp_path / f"{name}.py").write_text(EXAMPLE.replace(right, wrong), encoding="utf-8")

    # The empty --config-file turns off this project's settings, which a reader's project won't have.
    command = [sys.executable, "-m", "mypy", "--config-file=", f"--cache-dir={tmp_path / 'cache'}"]
    result = subprocess.run(
        [*command, *tmp_path.glob("*.py")], cwd=excerpts.LESSONS.parent, capture_output=True, text=True
    )

    errors = re.findall(r"(\w+)\.py:\d+: error: .*\[([\w-]+)\]$", result.stdout, re.MULTILINE)
    assert sorted(errors) == [
        ("missing_key", "typeddict-item"),
        ("misspelled_key", "typeddict-item"),
        ("wrong_handler", "arg-type"),
        ("wrong_type", "typeddict-item"),
    ], result.stdout + result.stderr
