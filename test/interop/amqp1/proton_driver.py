"""Qpid Proton: its blocking and its event-driven API, with the types that only Proton can send."""
import uuid

import proton
from proton import Described, Message, symbol
from proton.handlers import MessagingHandler
from proton.reactor import AtMostOnce, Container, Copy, Selector
from proton.utils import BlockingConnection, LinkDetached, SendException, SyncRequestResponse
from rabbitmq_amqp_python_client import Environment, QuorumQueueSpecification
from steps import FIRST, LAST, NAME, show

WAIT_S = 20
management_connection = Environment(uri=LAST).connection()
management_connection.dial()
management = management_connection.management()


def step(title, work):
    management.declare_queue(QuorumQueueSpecification(name=NAME))
    connection = BlockingConnection(LAST, timeout=WAIT_S)
    try:
        show(title, work(connection, f"/queues/{NAME}"))
    except LinkDetached as error:
        show(title, ["detached", error.condition])
    except SendException as error:
        show(title, ["not accepted", str(error.state)])
    except proton.ProtonException as error:
        show(title, {"failed": repr(error)})
    connection.close()
    management.delete_queue(NAME)


def round_trip(message, read):
    def work(connection, address):
        connection.create_sender(address).send(message)
        return repr(read(connection.create_receiver(address).receive()))

    return work


VALUES = {
    "char": proton.char("é"),
    "decimal32": proton.decimal32(7),
    "decimal64": proton.decimal64(7),
    "decimal128": proton.decimal128(b"0123456789abcdef"),
    "float": proton.float32(0.5),
    "infinity": float("inf"),
    "symbol": symbol("s"),
    "timestamp": proton.timestamp(-1),
    "ulong": proton.ulong(2**64 - 1),
    "uuid": uuid.UUID(int=7),
}
BODIES = {
    "text": "é😀",
    "list": list(VALUES.values()),
    "map": {1: "a", symbol("k"): [None]},
    "array": proton.Array(proton.UNDESCRIBED, proton.Data.INT, 1, 2),
    "described": Described(symbol("app:point"), [1, 2]),
    "none": None,
}
for kind, body in BODIES.items():
    step(f"body: {kind}", round_trip(Message(body=body), lambda message: message.body))
step("body: data", round_trip(Message(body=b"\xff", inferred=True), lambda message: (bytes(message.body), message.inferred)))
step("body: large", round_trip(Message(body="é" * 400_000), lambda message: message.body == "é" * 400_000))
step("property types", round_trip(Message(body="a", properties=VALUES), lambda message: message.properties))
step("default header", round_trip(Message(body="a"), lambda message: (message.durable, message.priority, message.ttl)))


def outcomes(connection, address):
    connection.create_sender(address).send(Message(body="a"))
    receiver = connection.create_receiver(address)
    counts = []
    for settle in (lambda: receiver.release(delivered=False), receiver.release, receiver.settle):
        counts.append(receiver.receive().delivery_count)
        settle()
    return counts


def at_most_once(connection, address):
    connection.create_sender(address, options=AtMostOnce()).send(Message(body="a"))
    return connection.create_receiver(address, options=AtMostOnce()).receive().body


def first_with(option):
    def work(connection, address):
        sender = connection.create_sender(address)
        for n in (1, 2):
            sender.send(Message(body=n, properties={"n": n}))
        return connection.create_receiver(address, options=option).receive().body

    return work


class Pipeline(MessagingHandler):
    """Proton's introductory sender and receiver."""

    COUNT = 1000

    def __init__(self, address):
        super().__init__()
        self.address, self.sent, self.accepted, self.received = address, 0, 0, []

    def on_start(self, event):
        self.connections = [event.container.connect(url) for url in (FIRST, LAST)]
        event.container.create_sender(self.connections[0], self.address)
        event.container.create_receiver(self.connections[1], self.address)
        self.timer = event.container.schedule(WAIT_S, self)

    def on_sendable(self, event):
        while event.sender.credit and self.sent < self.COUNT:
            event.sender.send(Message(id=self.sent, body={"sequence": self.sent}))
            self.sent += 1

    def on_accepted(self, event):
        self.accepted += 1
        self.finish()

    def on_message(self, event):
        self.received.append(event.message.body["sequence"])
        self.finish()

    def on_timer_task(self, event):
        event.container.stop()

    def finish(self):
        if self.accepted == len(self.received) == self.COUNT:
            self.timer.cancel()
            for connection in self.connections:
                connection.close()


def pipeline(_, address):
    handler = Pipeline(address)
    Container(handler).run()
    return [handler.accepted, handler.received == list(range(Pipeline.COUNT))]


step("outcomes", outcomes)
step("at most once", at_most_once)
step("pipeline", pipeline)
step("selector", first_with(Selector("n = 2")))
step("copy", first_with(Copy()))
step("unroutable", lambda connection, _: connection.create_sender(f"/exchanges/amq.direct/{NAME}").send(Message(body="a")))
step("missing queue", lambda connection, address: connection.create_receiver(f"{address}missing").receive())
step("dynamic reply address", lambda connection, address: bool(SyncRequestResponse(connection, address).reply_to))
management_connection.close()
