// amqp091-go: pipelined confirms, order, every header type, multiple acks, returns and cancel notification.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
)

const count = 5000

var name = fmt.Sprintf("go%x", time.Now().UnixNano())

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func show(step string, outcome ...any) {
	fmt.Println(strings.ReplaceAll(string(must(json.Marshal([]any{step, outcome}))), name, "N"))
}

func open(address string) *amqp.Channel {
	return must(must(amqp.Dial("amqp://" + address + "/")).Channel())
}

func main() {
	ctx := context.Background()
	producer, consumer := open(os.Args[1]), open(os.Args[len(os.Args)-1])
	must(producer.QueueDeclare(name, true, false, false, false, amqp.Table{"x-queue-type": "quorum"}))
	check(producer.Confirm(false))
	confirms := producer.NotifyPublish(make(chan amqp.Confirmation, count+2))
	returns := producer.NotifyReturn(make(chan amqp.Return, 1))
	for i := range count {
		check(producer.PublishWithContext(ctx, "", name, true, false, amqp.Publishing{Body: []byte(strconv.Itoa(i))}))
	}
	inOrder := true
	for i := range count {
		confirm := <-confirms
		inOrder = inOrder && confirm.Ack && confirm.DeliveryTag == uint64(i+1)
	}
	show("confirms", inOrder)

	check(consumer.Qos(500, 0, false))
	cancels := consumer.NotifyCancel(make(chan string, 1))
	deliveries := must(consumer.Consume(name, "tag", false, false, false, false, nil))
	for i := range count {
		delivery := <-deliveries
		inOrder = inOrder && string(delivery.Body) == strconv.Itoa(i) && !delivery.Redelivered
		if i%100 == 99 {
			check(delivery.Ack(true))
		}
	}
	show("deliveries", inOrder)

	headers := amqp.Table{"i8": int8(-1), "u8": byte(200), "i16": int16(-2), "i32": int32(-3), "i64": int64(-1<<63 + 1),
		"f32": float32(0.1), "f64": 1e300, "decimal": amqp.Decimal{Scale: 3, Value: -5}, "bytes": []byte{1}, "binary": "\xff",
		"nested": amqp.Table{"list": []any{int64(1<<62 + 1), "\xfe", float32(1), nil}}}
	check(producer.PublishWithContext(ctx, "", name, false, false, amqp.Publishing{Headers: headers, CorrelationId: "\xff\x00"}))
	typed := <-deliveries
	types := map[string]string{}
	for key := range headers {
		types[key] = fmt.Sprintf("%T %#v", typed.Headers[key], typed.Headers[key])
	}
	show("header types", types, []byte(typed.CorrelationId), typed.DeliveryMode)

	check(producer.PublishWithContext(ctx, "amq.topic", name, true, false, amqp.Publishing{}))
	returned := <-returns
	show("return", returned.ReplyCode, returned.ReplyText, returned.RoutingKey)
	must(producer.QueueDelete(name, false, false, false))
	show("cancel", <-cancels)
	_, err := consumer.QueueDeclarePassive(name, true, false, false, false, nil)
	show("missing queue", err.Error())
}
