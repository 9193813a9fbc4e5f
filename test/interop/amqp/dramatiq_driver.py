"""dramatiq with publisher confirms and a worker on another node: messages, a delay, retries and the dead-letter queue."""
import queue
import time

import dramatiq
from dramatiq.brokers.rabbitmq import RabbitmqBroker

from steps import FIRST, LAST, NAME, show

seen = queue.Queue()


def handle(value):
    seen.put(value)
    if value == "poison":
        raise ValueError("expected")


def declare(url):
    broker = RabbitmqBroker(url=url, confirm_delivery=True)
    return dramatiq.actor(handle, broker=broker, queue_name=NAME, max_retries=2, min_backoff=100, max_backoff=200)


def take(count):
    return [seen.get(timeout=30) for _ in range(count)]


sender = declare(FIRST)
worker = dramatiq.Worker(declare(LAST).broker, worker_threads=1)
worker.start()
for number in range(5):
    sender.send(number)
show("messages", sorted(take(5)))

started = time.monotonic()
sender.send_with_options(args=("late",), delay=3000)
sender.send("now")
show("delay", [take(2), time.monotonic() - started > 2.9])

sender.send("poison")
show("retries", take(3))
for _ in range(300):
    if sender.broker.get_queue_message_counts(NAME)[2] > 0:
        break
    time.sleep(0.1)
show("ready, delayed and dead", sender.broker.get_queue_message_counts(NAME))
worker.stop()
