"""Flower reports the length of Celery's queues from the management API. Arguments: the management URL and an AMQP address."""
import base64
import json
import socket
import subprocess
import sys
import time
import urllib.error
import urllib.request

from celery import Celery

MANAGEMENT, AMQP = sys.argv[1], sys.argv[-1]
VHOST = f"flower{time.time_ns():x}"
BROKER = f"amqp://guest:guest@{AMQP}/{VHOST}"

app = Celery(broker=BROKER)
app.conf.update(broker_transport_options={"confirm_publish": True})


def change_vhost(method):
    headers = {"authorization": "Basic " + base64.b64encode(b"guest:guest").decode()}
    urllib.request.urlopen(urllib.request.Request(f"{MANAGEMENT}/api/vhosts/{VHOST}", method=method, headers=headers)).close()


def queues(port):
    """Polls until Flower has started and the statistics are there."""
    last = None
    for _ in range(200):
        time.sleep(0.2)
        request = urllib.request.Request(f"http://127.0.0.1:{port}/api/queues/length")
        request.add_header("authorization", "Basic " + base64.b64encode(b"flower:flower").decode())
        try:
            with urllib.request.urlopen(request) as response:
                last = json.load(response)["active_queues"]
        except urllib.error.URLError as error:
            last = str(error)
            continue
        if any(queue.get("messages") == 3 for queue in last):
            return [{key: queue[key] for key in ("name", "messages", "messages_unacknowledged", "consumers")} for queue in last]
    return {"failed": last}


change_vhost("PUT")
for _ in range(3):
    app.send_task("add")
with socket.socket() as probe:
    probe.bind(("127.0.0.1", 0))
    PORT = probe.getsockname()[1]
options = ["--address=127.0.0.1", f"--port={PORT}", "--basic-auth=flower:flower", f"--broker-api={MANAGEMENT}/api/"]
flower = subprocess.Popen([sys.executable, "-m", "celery", "--broker", BROKER, "flower", *options], stdout=sys.stderr)
try:
    print(json.dumps(["queue lengths", queues(PORT)]), flush=True)
finally:
    flower.kill()
    change_vhost("DELETE")
