"""stomp.py in all three protocol versions. Arguments: addresses."""
import itertools
import json
import queue
import sys

import stomp

receipts = itertools.count()


class Client(stomp.ConnectionListener):
    def __init__(self, kind, address, headers=None):
        host, port = address.split(":")
        self.messages, self.responses = queue.Queue(), queue.Queue()
        self.connection = kind([(host, int(port))])
        self.connection.set_listener("driver", self)
        self.connection.connect("admin", "admin", wait=True, headers=headers)

    def on_message(self, frame):
        self.messages.put(frame)

    def on_receipt(self, frame):
        self.responses.put(frame.cmd)

    on_error = on_receipt

    def call(self, method, *args, **options):
        getattr(self.connection, method)(*args, receipt=str(next(receipts)), **options)
        return self.responses.get(timeout=10)

    def receive(self, count):
        frames = [self.messages.get(timeout=10) for _ in range(count)]
        try:
            while True:
                frames.append(self.messages.get(timeout=0.3))
        except queue.Empty:
            return frames

    def acknowledge(self, frame, **options):
        if self.connection.version == "1.1":
            return self.call("ack", frame.headers["message-id"], frame.headers["subscription"], **options)
        return self.call("ack", frame.headers.get("ack", frame.headers["message-id"]), **options)


def run(version, kind):
    def report(step, outcome):
        print(json.dumps([f"{version} {step}", outcome]), flush=True)

    name = "py" + version.replace(".", "")
    producer, consumer = Client(kind, sys.argv[1]), Client(kind, sys.argv[-1])
    for body in ["a", "é", "c"]:
        producer.call("send", f"/queue/{name}", body, "text/plain", headers={"persistent": "true", "url": "http://x/y"})
    consumer.call("subscribe", f"/queue/{name}", id="1", ack="client")
    frames = consumer.receive(3)
    report("queue", [[each.body, each.headers["url"], each.headers["content-type"]] for each in frames])

    consumer.connection.begin("t")
    consumer.acknowledge(frames[1], transaction="t")
    consumer.call("send", f"/queue/{name}", "d", transaction="t", persistent="true")
    consumer.call("commit", "t")
    consumer.receive(1)
    consumer.call("disconnect")

    durable = {"activemq.subscriptionName": "s"}
    consumer = Client(kind, sys.argv[-1], {"client-id": name})
    consumer.call("subscribe", f"/queue/{name}", id="1")
    report("transaction and redelivery", [[each.body, each.headers.get("redelivered")] for each in consumer.receive(2)])

    consumer.call("subscribe", f"/topic/{name}", id="2", headers=durable)
    consumer.call("disconnect")
    producer.call("send", f"/topic/{name}", "missed", persistent="true")
    consumer = Client(kind, sys.argv[1], {"client-id": name})
    consumer.call("subscribe", f"/topic/{name}", id="2", headers=durable)
    report("durable subscription", [[each.body, each.headers["destination"]] for each in consumer.receive(1)])
    report("disconnect", [client.call("disconnect") for client in (producer, consumer)])


for each in [("1.0", stomp.Connection10), ("1.1", stomp.Connection11), ("1.2", stomp.Connection12)]:
    run(*each)
