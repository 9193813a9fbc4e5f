// go-amqp: every type and body kind, settle modes, credit and errors. RabbitMQ's client declares the queues.
package main

import (
	"bytes"
	"context"
	"fmt"
	"reflect"
	"strconv"
	"time"

	"github.com/Azure/go-amqp"
	rabbit "github.com/rabbitmq/rabbitmq-amqp-go-client/pkg/rabbitmqamqp"

	. "interop-amqp1/steps"
)

type rig struct {
	ctx              context.Context
	address          string
	sending, reading *amqp.Session
	deleteQueue      func()
}

func step(title string, work func(r rig) any) {
	Run(title, func(ctx context.Context, name string) any {
		admin := Must(rabbit.Dial(ctx, Last(), nil))
		defer admin.Close(ctx)
		Must(admin.Management().DeclareQueue(ctx, &rabbit.QuorumQueueSpecification{Name: name}))
		deleteQueue := func() { Check(admin.Management().DeleteQueue(context.Background(), name)) }
		defer deleteQueue()
		first, last := Must(amqp.Dial(ctx, First(), nil)), Must(amqp.Dial(ctx, Last(), nil))
		defer first.Close()
		defer last.Close()
		return work(rig{ctx, "/queues/" + name, Must(first.NewSession(ctx, nil)), Must(last.NewSession(ctx, nil)), deleteQueue})
	})
}

func (r rig) sender(options *amqp.SenderOptions) *amqp.Sender {
	return Must(r.sending.NewSender(r.ctx, r.address, options))
}

func (r rig) receiver(options *amqp.ReceiverOptions) *amqp.Receiver {
	return Must(r.reading.NewReceiver(r.ctx, r.address, options))
}

func (r rig) fill(count int, options *amqp.SenderOptions) {
	sender := r.sender(options)
	for i := range count {
		Check(sender.Send(r.ctx, amqp.NewMessage([]byte(strconv.Itoa(i))), nil))
	}
}

func (r rig) roundTrip(message *amqp.Message) *amqp.Message {
	Check(r.sender(nil).Send(r.ctx, message, nil))
	receiver := r.receiver(nil)
	defer receiver.Close(r.ctx)
	received := Must(receiver.Receive(r.ctx, nil))
	Check(receiver.AcceptMessage(r.ctx, received))
	return received
}

// bare leaves out the sections that a broker may change. Decoding it again gives both sides the same Go types.
func bare(message amqp.Message) amqp.Message {
	message.Header, message.DeliveryAnnotations, message.Annotations = nil, nil, nil
	var decoded amqp.Message
	Check(decoded.UnmarshalBinary(Must(message.MarshalBinary())))
	return decoded
}

func messages() {
	moment, id := time.UnixMilli(1_700_000_000_123), amqp.UUID{1, 2, 3, 15: 255}
	simple := map[string]any{"null": nil, "bool": true, "i8": int8(-1), "u8": uint8(200), "i16": int16(-2), "u16": uint16(60000),
		"i32": int32(-3), "u32": uint32(4e9), "i64": int64(-1 << 63), "u64": uint64(1<<64 - 1), "f32": float32(0.1), "f64": 1e300,
		"time": moment, "uuid": id, "binary": []byte{255, 0}, "string": "é😀\x00", "symbol": amqp.Symbol("s"), "": "empty name"}
	withID := func(id any) *amqp.Message {
		return &amqp.Message{Value: "a", Properties: &amqp.MessageProperties{MessageID: id, CorrelationID: id}}
	}
	for title, message := range map[string]*amqp.Message{
		"empty data":             {Data: [][]byte{{}}},
		"two data sections":      {Data: [][]byte{[]byte("a"), []byte("b")}},
		"large data":             {Data: [][]byte{bytes.Repeat([]byte("0123456"), 100_000)}},
		"string value":           {Value: "é😀"},
		"binary value":           {Value: []byte{255}},
		"null value":             {Value: amqp.Null{}},
		"nested value":           {Value: map[string]any{"list": []any{int8(1), "a", []int32{1, 2}}, "map": simple}},
		"two sequences":          {Sequence: [][]any{{int64(1), "a"}, {true}}},
		"footer":                 {Data: [][]byte{{1}}, Footer: amqp.Annotations{"x-sum": int64(7)}},
		"application properties": {Value: "a", ApplicationProperties: simple},
		"numeric ids":            withID(uint64(1<<64 - 1)),
		"UUIDs":                  withID(id),
		"binary ids":             withID([]byte{255, 0}),
		"long ids":               withID(string(bytes.Repeat([]byte("i"), 300))),
		"properties": {Value: "a", Properties: &amqp.MessageProperties{UserID: []byte("guest"), To: new("to"), Subject: new("subject"),
			ReplyTo: new("reply"), ContentType: new("text/plain"), ContentEncoding: new("identity"), CreationTime: &moment,
			AbsoluteExpiryTime: new(time.Now().Add(time.Hour)), GroupID: new("g"), GroupSequence: new(uint32(3)), ReplyToGroupID: new("r")}},
	} {
		step("unchanged: "+title, func(r rig) any { return reflect.DeepEqual(bare(*r.roundTrip(message)), bare(*message)) })
	}
	step("annotations", func(r rig) any {
		received := r.roundTrip(&amqp.Message{Value: "a", DeliveryAnnotations: amqp.Annotations{"x-hop": "a"},
			Annotations: amqp.Annotations{"x-opt-n": uint16(7), "x-list": []any{"a", int8(1)}}})
		return fmt.Sprintf("%d %T %v", len(received.DeliveryAnnotations), received.Annotations["x-opt-n"], received.Annotations)
	})
}

func main() {
	messages()
	for title, options := range map[string]*amqp.ConnOptions{
		"ANONYMOUS":      {SASLType: amqp.SASLTypeAnonymous()},
		"wrong password": {SASLType: amqp.SASLTypePlain("nobody", "wrong")},
	} {
		Run("login: "+title, func(ctx context.Context, _ string) any {
			connection, err := amqp.Dial(ctx, "amqp://"+First()[len("amqp://guest:guest@"):], options)
			if err == nil {
				err = connection.Close()
			}
			return Condition(err)
		})
	}
	for title, mode := range map[string]amqp.SenderSettleMode{
		"unsettled": amqp.SenderSettleModeUnsettled, "settled": amqp.SenderSettleModeSettled,
	} {
		step("settle mode: "+title, func(r rig) any {
			r.fill(20, &amqp.SenderOptions{SettlementMode: &mode})
			receiver, bodies := r.receiver(&amqp.ReceiverOptions{RequestedSenderSettleMode: &mode}), ""
			for range 20 {
				message := Must(receiver.Receive(r.ctx, nil))
				bodies += string(message.GetData()) + " "
				Check(receiver.AcceptMessage(r.ctx, message))
			}
			return bodies
		})
	}
	step("delivery counts", func(r rig) any {
		r.fill(1, nil)
		receiver, counts := r.receiver(nil), []uint32{}
		for _, failed := range []bool{false, true, true, false} {
			message := Must(receiver.Receive(r.ctx, nil))
			counts = append(counts, message.Header.DeliveryCount)
			if failed {
				Check(receiver.ModifyMessage(r.ctx, message, &amqp.ModifyMessageOptions{DeliveryFailed: true}))
			} else {
				Check(receiver.ReleaseMessage(r.ctx, message))
			}
		}
		return counts
	})
	step("manual credit and drain", func(r rig) any {
		r.fill(3, nil)
		receiver, rounds := r.receiver(&amqp.ReceiverOptions{Credit: -1}), []int{}
		for range 3 {
			Check(receiver.IssueCredit(2))
			time.Sleep(Quiet)
			Check(receiver.DrainCredit(r.ctx, nil))
			count := 0
			for message := receiver.Prefetched(); message != nil; message = receiver.Prefetched() {
				Check(receiver.AcceptMessage(r.ctx, message))
				count++
			}
			rounds = append(rounds, count)
		}
		return rounds
	})
	step("missing queue", func(r rig) any {
		_, target := r.sending.NewSender(r.ctx, r.address+"missing", nil)
		_, source := r.reading.NewReceiver(r.ctx, r.address+"missing", nil)
		return []string{Condition(target), Condition(source)}
	})
	step("deleted queue", func(r rig) any {
		receiver := r.receiver(nil)
		r.deleteQueue()
		_, err := receiver.Receive(r.ctx, nil)
		return Condition(err)
	})
}
