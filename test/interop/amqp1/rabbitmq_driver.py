"""RabbitMQ's Python client: management, publishers, consumers and streams."""
from datetime import UTC, datetime, timedelta

import rabbitmq_amqp_python_client as rabbit
from steps import LAST, NAME, show

ADDRESS = rabbit.AddressHelper.queue_address(NAME)


class Finished(Exception):
    """Ends a consumer's loop."""


class Handler(rabbit.AMQPMessagingHandler):
    """Settles the messages with the named methods of the delivery context, in turn."""

    def __init__(self, settlements):
        super().__init__()
        self.settlements, self.seen = settlements, []

    def on_amqp_message(self, event):
        getattr(self.delivery_context, self.settlements[len(self.seen)])(event)
        self.seen.append([bytes(event.message.body).decode(), event.message.delivery_count])
        if len(self.seen) == len(self.settlements):
            raise Finished


def connect():
    connection = rabbit.Environment(uri=LAST).connection()
    connection.dial()
    return connection


def consume(address, *settlements, options=None):
    connection, handler = connect(), Handler(settlements)
    consumer = connection.consumer(address, message_handler=handler, consumer_options=options)
    try:
        consumer.run()
    except Finished:
        consumer.close()
    connection.close()
    return handler.seen


def publish(address, *bodies):
    publisher = connection.publisher(address)
    messages = (
        rabbit.Message(body=body.encode(), subject=body, annotations={rabbit.symbol("x-stream-filter-value"): body}) for body in bodies
    )
    outcomes = [attempt(lambda: str(publisher.publish(message).remote_state)) for message in messages]
    publisher.close()
    return outcomes


def attempt(work):
    try:
        return work()
    except BaseException as error:  # The errors of this client are not instances of Exception.
        return type(error).__name__


def step(title, queue, work):
    show(title, attempt(lambda: (management.declare_queue(queue), work())[1]))
    management.delete_queue(NAME)


def describe():
    info = management.queue_info(NAME)
    return [info.name, info.queue_type.value, info.is_durable, info.is_auto_delete, info.arguments, bool(info.leader)]


def purge():
    publish(ADDRESS, "a", "b")
    return [management.queue_info(NAME).message_count, management.purge_queue(NAME)]


def bindings():
    management.declare_exchange(rabbit.ExchangeSpecification(name=NAME))
    binding = rabbit.ExchangeToQueueBindingSpecification(source_exchange=NAME, destination_queue=NAME, binding_key="a key")
    address = rabbit.AddressHelper.exchange_address(NAME, "a key")
    management.bind(binding)
    bound = publish(address, "a")
    management.unbind(binding)
    unbound = publish(address, "b")
    management.delete_exchange(NAME)
    return [bound, unbound, consume(ADDRESS, "accept")]


def settlements():
    publish(ADDRESS, "a")
    return consume(ADDRESS, "requeue", "discard")


def stream(**options):
    def work():
        publish(ADDRESS, "a", "b", "c")
        return consume(ADDRESS, "accept", options=rabbit.StreamConsumerOptions(**options))

    return work


connection = connect()
management = connection.management()
QUORUM, CLASSIC, STREAM = (
    kind(name=NAME) for kind in (rabbit.QuorumQueueSpecification, rabbit.ClassicQueueSpecification, rabbit.StreamSpecification)
)
FIRST = rabbit.OffsetSpecification.first
step("declare: quorum", rabbit.QuorumQueueSpecification(name=NAME, deliver_limit=3, message_ttl=timedelta(minutes=1)), describe)
step("declare: classic", rabbit.ClassicQueueSpecification(name=NAME, max_priority=5), describe)
step("declare: stream", rabbit.StreamSpecification(name=NAME, max_age=timedelta(hours=1)), describe)
step("conflicting declaration", QUORUM, lambda: management.declare_queue(STREAM).name)
step("missing queue", QUORUM, lambda: management.queue_info(f"{NAME}missing"))
step("count and purge", CLASSIC, purge)
step("bind and unbind", QUORUM, bindings)
step("requeue and discard", QUORUM, settlements)
step("full queue", rabbit.ClassicQueueSpecification(name=NAME, max_len=1, overflow_behaviour="reject-publish"), lambda: publish(ADDRESS, "a", "b"))
step("stream: first", STREAM, stream(offset_specification=FIRST))
step("stream: offset", STREAM, stream(offset_specification=2))
step("stream: timestamp", STREAM, stream(offset_specification=datetime(2020, 1, 1, tzinfo=UTC)))
step("stream: filter value", STREAM, stream(offset_specification=FIRST, filter_options=rabbit.StreamFilterOptions(values=["b"])))
by_subject = rabbit.StreamFilterOptions(message_properties=rabbit.MessageProperties(subject="c"))
step("stream: properties", STREAM, stream(offset_specification=FIRST, filter_options=by_subject))
connection.close()
