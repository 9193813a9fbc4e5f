"""Celery with a real worker on another node: results, retries, countdowns and remote control, on classic and quorum queues."""
import importlib
import os
import subprocess
import sys
import time

from steps import FIRST, LAST, NAME, show


def scenario(kind):
    os.environ.update(BROKER=FIRST, QUEUE=NAME + kind, QUEUE_TYPE=kind)
    tasks = importlib.import_module("celery_app")
    command = [sys.executable, "-m", "celery", "-A", "celery_app", "worker", "-c", "1", "-E", "-n", NAME + kind + "@interop"]
    worker = subprocess.Popen(command, cwd=os.path.dirname(__file__), env={**os.environ, "BROKER": LAST}, stdout=sys.stderr)
    try:
        replies = next(filter(None, (tasks.app.control.ping(timeout=1, limit=1) for _ in range(90))))
        show(f"{kind}: ping", replies)
        show(f"{kind}: results", [tasks.add.delay(number, 1).get(timeout=30) for number in range(5)])
        show(f"{kind}: failure", repr(tasks.fail.delay().get(timeout=30, propagate=False)))
        show(f"{kind}: retries", tasks.flaky.delay().get(timeout=30))
        started = time.monotonic()
        late = [tasks.add.apply_async((number, 0), countdown=5) for number in range(3)]
        show(f"{kind}: countdowns do not block", [tasks.add.delay(2, 2).get(timeout=30), time.monotonic() - started < 4])
        show(f"{kind}: countdowns", [[result.get(timeout=30) for result in late], time.monotonic() - started > 3.9])
        tasks.app.control.shutdown()
        show(f"{kind}: shutdown", worker.wait(timeout=30))
    finally:
        worker.terminate()


if "KIND" in os.environ:
    scenario(os.environ["KIND"])
else:
    for each in ("classic", "quorum"):
        subprocess.run([sys.executable, *sys.argv], env={**os.environ, "KIND": each}, check=True)
