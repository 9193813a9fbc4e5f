"""The tasks of the Celery driver, configured by its environment."""
import os

from celery import Celery

app = Celery("interop", broker=os.environ["BROKER"], backend="rpc://")
app.conf.update(
    task_default_queue=os.environ["QUEUE"],
    task_default_queue_type=os.environ["QUEUE_TYPE"],
    task_default_exchange_type="topic" if os.environ["QUEUE_TYPE"] == "quorum" else "direct",
    control_exchange=os.environ["QUEUE"],
    worker_prefetch_multiplier=1,
    task_acks_late=True,
    result_persistent=True,
    broker_transport_options={"confirm_publish": True},
)


@app.task
def add(x, y):
    return x + y


@app.task(bind=True)
def flaky(self):
    if self.request.retries < 2:
        raise self.retry(countdown=1)
    return self.request.retries


@app.task
def fail():
    raise ValueError("expected")
