"""The Celery application that test_form_values.py starts as a worker. Each task notes its runs in a file."""

import json
import os
import time
from pathlib import Path

from celery import Celery

config = json.loads(os.environ["CONFIG"])
app = Celery("forms", **config["app"])


@app.task(name="job", autoretry_for=(ConnectionError,), **config["task"])
def job(number, duration_s, down_until):
    if time.time() < down_until:
        raise ConnectionError("the provider is down")
    with Path("starts").open("a") as file:
        file.write(f"{number}\n")
    time.sleep(duration_s)
