"""What the Python drivers share: the broker URLs, a unique prefix for names, and printing outcomes."""
import json
import sys
import time

FIRST, LAST = (f"amqp://guest:guest@{address}/" for address in (sys.argv[1], sys.argv[-1]))
NAME = f"py{time.time_ns():x}"


def show(step, outcome):
    print(json.dumps([step, outcome], default=repr).replace(NAME, "N"), flush=True)
