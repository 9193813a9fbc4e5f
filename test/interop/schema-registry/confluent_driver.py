"""The usual flows of confluent-kafka's registry client. Arguments: the URL to write through, and the URL to read through."""

import json
import sys

from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.error import SchemaRegistryError
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory, timestamp_pb2  # noqa: F401


def client(at):
    return SchemaRegistryClient({"url": sys.argv[at]})


def avro(name, **fields):
    return json.dumps({"type": "record", "name": name, "fields": [{"name": k, "type": v} for k, v in fields.items()]})


def proto_class():
    def field(name, number, type, type_name=None):
        return {"name": name, "number": number, "label": 1, "type": type, "type_name": type_name}

    pool = descriptor_pool.Default()
    money = {"name": "py/money.proto", "message_type": [{"name": "Money", "field": [field("cents", 1, 3)]}]}
    fields = [field("price", 1, 11, ".py.Money"), field("at", 2, 11, ".google.protobuf.Timestamp")]
    order = {
        "name": "py/order.proto",
        "dependency": ["py/money.proto", "google/protobuf/timestamp.proto"],
        "message_type": [{"name": "First"}, {"name": "Order", "field": fields}],
    }
    for file in (money, order):
        pool.AddSerializedFile(descriptor_pb2.FileDescriptorProto(package="py", syntax="proto3", **file).SerializeToString())
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("py.Order"))


writer, reader = client(1), client(2)
writer.register_schema("py-money", Schema(avro("Money", cents="long"), "AVRO"))
AVRO = Schema(avro("Order", price="Money"), "AVRO", [SchemaReference("Money", "py-money", 1)])
JSON = json.dumps({"title": "Order", "type": "object", "properties": {"price": {"type": "object"}}})
# The deserializers refuse a payload below 6 bytes, even if the id is in a header.
VALUE = {"price": {"cents": 7 << 40}}
Order = proto_class()
FORMATS = {
    "avro": (lambda conf: AvroSerializer(client(1), AVRO, conf=conf), lambda: AvroDeserializer(client(2)), VALUE),
    "json": (
        lambda conf: JSONSerializer(JSON, client(1), conf=conf),
        lambda: JSONDeserializer(None, schema_registry_client=client(2)),
        VALUE,
    ),
    "protobuf": (
        lambda conf: ProtobufSerializer(Order, client(1), conf),
        lambda: ProtobufDeserializer(Order, {}, client(2)),
        Order(**VALUE),
    ),
}
CONFIGS = {
    "registration": {},
    "lookup": {"auto.register.schemas": False},
    "normalize": {"normalize.schemas": True},
    "the latest version": {"auto.register.schemas": False, "use.latest.version": True},
    "a GUID header": {"schema.id.serializer": header_schema_id_serializer},
}
for name, (serializer, deserializer, value) in FORMATS.items():
    for flow, conf in CONFIGS.items():
        context = SerializationContext(f"py-{name}", MessageField.VALUE, {})
        assert deserializer()(serializer(conf)(value, context), context) == value
        assert reader.get_versions(f"py-{name}-value") == [1]
        print(f"ok {name} with {flow}")

# A build pipeline registers the text, and the application only looks its descriptor up.
TEXT = """syntax = "proto3"; package py; import "py/money.proto"; import "google/protobuf/timestamp.proto";
message First {} message Order { Money price = 1; google.protobuf.Timestamp at = 2; }"""
registered = reader.get_latest_version("py-protobuf-value").schema
text_id = writer.register_schema("py-text-value", Schema(TEXT, "PROTOBUF", registered.references))
data = ProtobufSerializer(Order, client(1), CONFIGS["lookup"])(Order(**VALUE), SerializationContext("py-text", MessageField.VALUE))
assert int.from_bytes(data[1:5], "big") == text_id
print("ok a descriptor finds the text")

breaking = Schema(avro("Money", cents="string"), "AVRO")
assert not reader.test_compatibility("py-money", breaking)
try:
    writer.register_schema("py-money", breaking)
    raise AssertionError("an incompatible schema was registered")
except SchemaRegistryError as error:
    assert error.http_status_code == 409
writer.set_compatibility("py-money", "NONE")
assert reader.get_compatibility("py-money") == "NONE"
writer.register_schema("py-money", breaking)
assert writer.delete_version("py-money", 2) == 2
assert reader.get_versions("py-money") == [1] and "py-money" in reader.get_subjects()
assert writer.delete_subject("py-avro-value") == [1]
print("ok administration")
