// The usual flows of the registry clients of confluent-kafka-go and franz-go.
// Arguments: confluent or franz, the URL to write through, and the URL to read through.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/avrov2"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/jsonschema"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/serde/protobuf"
	"github.com/confluentinc/confluent-kafka-go/v2/schemaregistry/test"
	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/proto"
)

type Order struct {
	Cents int32 `avro:"cents" json:"cents"`
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func check(what string, holds bool) {
	if !holds {
		panic("failed: " + what)
	}
	fmt.Println("ok", what)
}

func confluent(writeURL, readURL string) {
	client := func(url string) schemaregistry.Client {
		return must(schemaregistry.NewClient(schemaregistry.NewConfig(url)))
	}
	roundTrip := func(topic string, from serde.Serializer, to serde.Deserializer, value, into any) {
		must(0, to.DeserializeInto(topic, must(from.Serialize(topic, value)), into))
	}
	for _, register := range []bool{true, false} {
		var avroOrder, jsonOrder Order
		avroConfig := avrov2.NewSerializerConfig()
		avroConfig.AutoRegisterSchemas = register
		roundTrip("go-avro", must(avrov2.NewSerializer(client(writeURL), serde.ValueSerde, avroConfig)),
			must(avrov2.NewDeserializer(client(readURL), serde.ValueSerde, avrov2.NewDeserializerConfig())), &Order{7}, &avroOrder)
		check(fmt.Sprint("Avro, registering: ", register), avroOrder.Cents == 7)

		jsonConfig := jsonschema.NewSerializerConfig()
		jsonConfig.AutoRegisterSchemas = register
		roundTrip("go-json", must(jsonschema.NewSerializer(client(writeURL), serde.ValueSerde, jsonConfig)),
			must(jsonschema.NewDeserializer(client(readURL), serde.ValueSerde, jsonschema.NewDeserializerConfig())), &Order{7}, &jsonOrder)
		check(fmt.Sprint("JSON, registering: ", register), jsonOrder.Cents == 7)

		// The client's own sample messages: imports, nesting, options and a cycle.
		messages := []proto.Message{
			&test.Author{Name: "a"},
			&test.DependencyMessage{IsActive: true, TestMesssage: &test.TestMessage{TestString: "a"}},
			&test.NestedMessage_InnerMessage{Id: "a"},
			&test.LinkedList{Value: 1, Next: &test.LinkedList{Value: 2}},
		}
		for at, message := range messages {
			config := protobuf.NewSerializerConfig()
			config.AutoRegisterSchemas = register
			into := message.ProtoReflect().New().Interface()
			roundTrip(fmt.Sprint("go-proto", at), must(protobuf.NewSerializer(client(writeURL), serde.ValueSerde, config)),
				must(protobuf.NewDeserializer(client(readURL), serde.ValueSerde, protobuf.NewDeserializerConfig())), message, into)
			check(fmt.Sprintf("%T, registering: %v", message, register), proto.Equal(message, into))
		}
	}
	writer, reader := client(writeURL), client(readURL)
	must(writer.UpdateCompatibility("go-avro-value", schemaregistry.Full))
	check("levels", must(reader.GetCompatibility("go-avro-value")) == schemaregistry.Full)
	check("compatibility", !must(reader.TestCompatibility("go-avro-value", 1, schemaregistry.SchemaInfo{Schema: `"string"`})))
	check("deletion", len(must(writer.DeleteSubject("go-avro-value", false))) == 1)
}

func franz(writeURL, readURL string) {
	ctx := context.Background()
	writer, reader := must(sr.NewClient(sr.URLs(writeURL))), must(sr.NewClient(sr.URLs(readURL)))
	money := sr.Schema{Schema: `{"type":"record","name":"Money","namespace":"franz","fields":[{"name":"cents","type":"int"}]}`}
	order := sr.Schema{
		Schema:     `{"type":"record","name":"Order","fields":[{"name":"price","type":"franz.Money"}]}`,
		References: []sr.SchemaReference{{Name: "franz.Money", Subject: "franz/money", Version: 1}},
	}
	base := must(writer.CreateSchema(ctx, "franz/money", money))
	top := must(writer.CreateSchema(ctx, "franz-value", order))
	check("types", len(must(reader.SupportedTypes(ctx))) == 3)
	check("by id", must(reader.SchemaTextByID(ctx, base.ID)) == money.Schema)
	check("by version", must(reader.SchemaByVersion(ctx, "franz-value", -1)).ID == top.ID)
	check("lookup", must(reader.LookupSchema(ctx, "franz-value", order)).Version == 1)
	check("references", must(reader.SchemaReferences(ctx, "franz/money", 1))[0].ID == top.ID)
	check("lists", len(must(reader.AllSchemas(sr.WithParams(ctx, sr.SubjectPrefix("franz"))))) == 2)
	verdict := must(reader.CheckCompatibility(sr.WithParams(ctx, sr.Verbose), "franz/money", -1, sr.Schema{Schema: `"int"`}))
	check("compatibility", !verdict.Is && len(verdict.Messages) > 0)
	must(0, writer.SetCompatibility(ctx, sr.SetCompatibility{Level: sr.CompatFull}, "franz-value")[0].Err)
	check("levels", reader.Compatibility(ctx, "franz-value")[0].Level == sr.CompatFull)
	must(0, writer.ResetCompatibility(ctx, "franz-value")[0].Err)
	must(0, writer.SetMode(ctx, sr.ModeImport, "franz-imported")[0].Err)
	imported := must(writer.CreateSchemaWithIDAndVersion(ctx, "franz-imported", sr.Schema{Schema: `"bytes"`}, 5000, 3))
	check("import", imported.ID == 5000 && imported.Version == 3 && reader.Mode(ctx)[0].Mode == sr.ModeReadWrite)
	var refusal *sr.ResponseError
	_, err := writer.DeleteSubject(ctx, "franz/money", sr.SoftDelete)
	check("a referenced subject stays", errors.As(err, &refusal) && refusal.ErrorCode == 42206)
	must(writer.DeleteSubject(ctx, "franz-value", sr.SoftDelete))
	check("deletion", len(must(writer.DeleteSubject(ctx, "franz-value", sr.HardDelete))) == 1)
}

func main() {
	map[string]func(string, string){"confluent": confluent, "franz": franz}[os.Args[1]](os.Args[2], os.Args[3])
}
