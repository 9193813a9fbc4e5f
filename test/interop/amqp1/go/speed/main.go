// One round of the benchmark amqp1. Arguments: URL, address, messages, window, bytes in a body. Prints both rates as JSON.
package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/Azure/go-amqp"

	. "interop-amqp1/steps"
)

func number(position int) int { return Must(strconv.Atoi(os.Args[position])) }

var address, count, window, size = os.Args[2], number(3), number(4), number(5)

// The first bytes of a body hold the round's id, so that a redelivery from an earlier round is noticed.
var round = uint64(time.Now().UnixNano())

func send(ctx context.Context, session *amqp.Session) {
	sender := Must(session.NewSender(ctx, address, nil))
	message := amqp.NewMessage(make([]byte, size))
	message.Header = &amqp.MessageHeader{Durable: true, Priority: 4}
	binary.BigEndian.PutUint64(message.GetData(), round)
	receipts := make(chan amqp.SendReceipt, window)
	go func() {
		for range count {
			receipts <- Must(sender.SendWithReceipt(ctx, message, nil))
		}
		close(receipts)
	}()
	for receipt := range receipts {
		state := Must(receipt.Wait(ctx))
		if _, isAccepted := state.(*amqp.StateAccepted); !isAccepted {
			panic(fmt.Sprintf("a message was not accepted: %v", state))
		}
	}
}

func receive(ctx context.Context, session *amqp.Session) {
	receiver := Must(session.NewReceiver(ctx, address, &amqp.ReceiverOptions{Credit: int32(window)}))
	for range count {
		message := Must(receiver.Receive(ctx, nil))
		if binary.BigEndian.Uint64(message.GetData()) != round {
			panic("a message was redelivered, so the figures would be wrong")
		}
		Check(receiver.AcceptMessage(ctx, message))
	}
}

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	connection := Must(amqp.Dial(ctx, os.Args[1], &amqp.ConnOptions{SASLType: amqp.SASLTypeAnonymous()}))
	defer connection.Close()
	rateOf := func(work func(context.Context, *amqp.Session)) float64 {
		session, started := Must(connection.NewSession(ctx, nil)), time.Now()
		work(ctx, session)
		return float64(count) / time.Since(started).Seconds()
	}
	fmt.Printf(`{"sent":%f,"received":%f}`, rateOf(send), rateOf(receive))
	// RabbitMQ can redeliver what was accepted just before the connection closed.
	time.Sleep(Quiet)
}
