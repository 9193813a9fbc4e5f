"""The life of a job with PyPI's greenstalk. The producer and the worker connect to different addresses."""
import json
import sys

import greenstalk


def connect(address, **options):
    host, port = address.split(":")
    return greenstalk.Client((host, int(port)), **options)


def show(step, action):
    try:
        outcome = action()
    except greenstalk.BeanstalkdError as error:
        outcome = type(error).__name__
    print(json.dumps([step, outcome]))


def stable(stats):
    return {key: value for key, value in stats.items() if key not in ("id", "age", "file", "time-left")}


producer = connect(sys.argv[1], use="images")
worker = connect(sys.argv[2], watch=["images", "video"])
show("empty", lambda: worker.reserve(timeout=0))
show("too big", lambda: producer.put("x" * 70000))
late = producer.put("late", delay=100)
producer.put("plain \u00e9")
producer.use("video")
producer.put("urgent", priority=1, ttr=2)
job = worker.reserve()
show("reserve", lambda: [job.body, stable(producer.stats_job(job))])
show("not the holder", lambda: producer.delete(job))
show("touch", lambda: worker.touch(job))
other = worker.reserve()
show("bury", lambda: [other.body, worker.bury(other)])
show("deadline", lambda: worker.reserve(timeout=5))
show("release", lambda: [worker.release(job, priority=3), stable(producer.stats_job(job))])
producer.use("images")
show("peek", lambda: [producer.peek_buried().body, producer.peek_delayed().body, producer.peek(late).body])
show("kick", lambda: [producer.kick(10), producer.kick(10), producer.kick(10)])
show("reserve-job", lambda: worker.reserve_job(late).body)
worker.close()
worker = connect(sys.argv[2], watch=["images", "video"])
bodies = []
for _ in range(3):
    job = worker.reserve(timeout=5)
    bodies.append(job.body)
    worker.delete(job)
show("work", lambda: sorted(bodies))
show("pause", lambda: producer.pause_tube("images", 1))
show("stats", lambda: [list(producer.stats()), producer.stats_tube("images")["total-jobs"]])
show("lists", lambda: [sorted(producer.tubes()), producer.using(), sorted(worker.watching())])
show("gone", lambda: producer.peek(late))
