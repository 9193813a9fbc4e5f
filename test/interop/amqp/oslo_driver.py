"""oslo.messaging with rabbit_stream_fanout: two RPC servers each get every fanout cast, and a call is answered."""
import os
import sys
import tempfile
import time

from oslo_config import cfg
from oslo_service import backend
from steps import FIRST, LAST, NAME, show

# The default backend needs eventlet, and the import below fixes the choice.
backend.init_backend(backend.BackendType.THREADING)
import oslo_messaging  # noqa: E402

OPTIONS = """
[oslo_messaging_rabbit]
rabbit_stream_fanout = true
rabbit_quorum_queue = true
rabbit_transient_quorum_queue = true
rabbit_qos_prefetch_count = 5
"""


class Endpoint:
    def __init__(self):
        self.numbers = []

    def note(self, _context, number):
        self.numbers.append(number)

    def double(self, _context, number):
        return 2 * number


def transport(url):
    return oslo_messaging.get_rpc_transport(cfg.CONF, url.replace("amqp:", "rabbit:"))


with tempfile.NamedTemporaryFile("w", suffix=".conf") as file:
    file.write(OPTIONS)
    file.flush()
    cfg.CONF(["--config-file", file.name])

endpoints = [Endpoint(), Endpoint()]
for index, url in enumerate([FIRST, LAST]):
    target = oslo_messaging.Target(exchange=NAME, topic=NAME, server=f"server{index}")
    oslo_messaging.get_rpc_server(transport(url), target, [endpoints[index]]).start()
client = oslo_messaging.get_rpc_client(transport(FIRST), oslo_messaging.Target(exchange=NAME, topic=NAME), timeout=20)
show("calls", [client.prepare(server=f"server{index}").call({}, "double", number=21) for index in range(2)])
for number in range(50):
    client.prepare(fanout=True).cast({}, "note", number=number)
deadline = time.monotonic() + 20
while time.monotonic() < deadline and any(len(each.numbers) < 50 for each in endpoints):
    time.sleep(0.05)
show("fanout", [sorted(each.numbers) == list(range(50)) for each in endpoints])
sys.stdout.flush()
# Its threads would otherwise keep the process for several seconds.
os._exit(0)
