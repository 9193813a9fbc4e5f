// The steps of the Go client. Takes the name servers as arguments, and prints one line of JSON per step.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	rocketmq "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/apache/rocketmq-client-go/v2/rlog"
)

const traceTopic = "RMQ_SYS_TRACE_TOPIC"

var (
	run         = strconv.FormatInt(time.Now().UnixMilli(), 36)
	count       atomic.Int64
	background  = context.Background()
	credentials = primitive.Credentials{AccessKey: "interop", SecretKey: "interop-secret"}
	sender      rocketmq.Producer
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// Every client gets all name servers. It asks them in turn, so it keeps moving between nodes.
func nameServers() primitive.NsResolver { return primitive.NewPassthroughResolver(os.Args[1:]) }
func instance() string                  { return fmt.Sprint(run, "-", count.Add(1)) }

func producerOptions(group string) []producer.Option {
	return []producer.Option{producer.WithNsResolver(nameServers()), producer.WithGroupName(group + run),
		producer.WithInstanceName(instance()), producer.WithCredentials(credentials), producer.WithSendMsgTimeout(20 * time.Second)}
}

func newProducer() rocketmq.Producer {
	made := must(rocketmq.NewProducer(producerOptions("producers")...))
	check(made.Start())
	return made
}

func message(topic, body string) *primitive.Message {
	return primitive.NewMessage(topic+run, []byte(body))
}

func send(messages ...*primitive.Message) *primitive.SendResult {
	return must(sender.SendSync(background, messages...))
}

type handler func(*primitive.MessageExt, context.Context) consumer.ConsumeResult

// consume starts a push consumer. A new topic takes RocketMQ's name server a moment.
func consume(group, topic string, selector consumer.MessageSelector, handle handler, more ...consumer.Option) {
	name := topic + run
	if topic == traceTopic {
		name = topic
	}
	for attempt := 0; ; attempt++ {
		made := must(rocketmq.NewPushConsumer(append(more, consumer.WithNsResolver(nameServers()), consumer.WithGroupName(group+run),
			consumer.WithInstance(instance()), consumer.WithCredentials(credentials),
			consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))...))
		check(made.Subscribe(name, selector, func(ctx context.Context, got ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
			return handle(got[0], ctx), nil
		}))
		if err := made.Start(); err == nil || attempt == 60 {
			check(err)
			return
		}
		time.Sleep(time.Second)
	}
}

// take returns the first count values, and any that follow within a second.
func take(values chan string, count int) (taken []string) {
	for {
		wait := time.Second
		if len(taken) < count {
			wait = 100 * time.Second
		}
		select {
		case value := <-values:
			taken = append(taken, value)
		case <-time.After(wait):
			return taken
		}
	}
}

func read(topic string, selector consumer.MessageSelector, count int, show func(*primitive.MessageExt) string) []string {
	values := make(chan string, 100)
	consume("reader"+instance(), topic, selector, func(got *primitive.MessageExt, _ context.Context) consumer.ConsumeResult {
		values <- show(got)
		return consumer.ConsumeSuccess
	})
	return slices.Sorted(slices.Values(take(values, count)))
}

func body(got *primitive.MessageExt) string { return string(got.Body) }

var all = consumer.MessageSelector{}

func roundTrip() any {
	sent := message("trip", "héllo").WithTag("paid").WithKeys([]string{"k1", "k2"}).WithShardingKey("shard")
	sent.WithProperty("region", "eu")
	sent.Flag = 7
	result := send(sent)
	return read("trip", all, 1, func(got *primitive.MessageExt) string {
		return fmt.Sprintln(body(got), got.GetTags(), got.GetKeys(), got.GetShardingKey(), got.GetProperty("region"), got.Flag,
			got.MsgId == result.MsgID, got.OffsetMsgId[16:] == result.OffsetMsgID[16:], got.QueueOffset)
	})
}

func sendModes() any {
	send(message("modes", "batch 1"), message("modes", "batch 2"))
	send(message("modes", strings.Repeat("compressed", 2000)))
	check(sender.SendOneWay(background, message("modes", "one-way")))
	check(sender.SendAsync(background, func(context.Context, *primitive.SendResult, error) {}, message("modes", "async")))
	return read("modes", all, 5, func(got *primitive.MessageExt) string { return fmt.Sprintf("%.10s %d", got.Body, len(got.Body)) })
}

func filters() any {
	for number, tag := range []string{"a", "b", "c", "a"} {
		sent := message("filters", fmt.Sprint("m", number)).WithTag(tag)
		sent.WithProperty("amount", fmt.Sprint(number))
		send(sent)
	}
	return [][]string{read("filters", consumer.MessageSelector{Type: consumer.TAG, Expression: "a || c"}, 3, body),
		read("filters", consumer.MessageSelector{Type: consumer.SQL92, Expression: "amount > 1"}, 2, body)}
}

func delayLevel() any {
	send(message("delay", "now"))
	send(message("delay", "later").WithDelayTimeLevel(2))
	return read("delay", all, 2, func(got *primitive.MessageExt) string {
		return fmt.Sprintln(body(got), body(got) == "now" || got.StoreTimestamp-got.BornTimestamp >= 5000)
	})
}

func retries() any {
	send(message("retries", "poison"))
	attempts := make(chan string, 100)
	consume("retries", "retries", all, func(got *primitive.MessageExt, ctx context.Context) consumer.ConsumeResult {
		attempts <- fmt.Sprintln(got.ReconsumeTimes, got.Topic == "retries"+run)
		current, _ := primitive.GetConcurrentlyCtx(ctx)
		current.DelayLevelWhenNextConsume = 1
		return consumer.ConsumeRetryLater
	}, consumer.WithMaxReconsumeTimes(2))
	return [][]string{take(attempts, 3), read("%DLQ%retries", all, 1, body)}
}

func orderly() any {
	ordered := must(rocketmq.NewProducer(append(producerOptions("ordered"), producer.WithQueueSelector(producer.NewHashQueueSelector()))...))
	check(ordered.Start())
	for number := range 8 {
		must(ordered.SendSync(background, message("orderly", fmt.Sprint(number)).WithShardingKey("one")))
	}
	values := make(chan string, 100)
	consume("orderly", "orderly", all, func(got *primitive.MessageExt, _ context.Context) consumer.ConsumeResult {
		values <- body(got)
		return consumer.ConsumeSuccess
	}, consumer.WithConsumerOrder(true))
	return take(values, 8)
}

type decisions struct{}

func (decisions) ExecuteLocalTransaction(half *primitive.Message) primitive.LocalTransactionState {
	return map[string]primitive.LocalTransactionState{"commit": primitive.CommitMessageState,
		"rollback": primitive.RollbackMessageState, "check": primitive.UnknowState}[string(half.Body)]
}

func (decisions) CheckLocalTransaction(half *primitive.MessageExt) primitive.LocalTransactionState {
	if body(half) == "rollback" {
		return primitive.RollbackMessageState
	}
	return primitive.CommitMessageState
}

func transactions() any {
	made := must(rocketmq.NewTransactionProducer(decisions{}, producerOptions("transactions")...))
	check(made.Start())
	for _, text := range []string{"rollback", "check", "commit"} {
		must(made.SendMessageInTransaction(background, message("transactions", text)))
	}
	return read("transactions", all, 2, body)
}

func requestReply() any {
	requester, replier := newProducer(), newProducer()
	send(message("requests", "create"))
	consume("requests", "requests", all, func(got *primitive.MessageExt, _ context.Context) consumer.ConsumeResult {
		if body(got) == "ping" {
			reply := must(consumer.CreateReplyMessage(got, nil))
			// CreateReplyMessage drops the body that it is given.
			reply.Body = []byte("pong")
			must(replier.SendSync(background, reply))
		}
		return consumer.ConsumeSuccess
	})
	return string(must(requester.Request(background, 60*time.Second, message("requests", "ping"))).Body)
}

func outcome(step func() any) (value any) {
	defer func() {
		if failure := recover(); failure != nil {
			value = fmt.Sprint("error: ", failure)
		}
	}()
	return step()
}

func trace() any {
	config := &primitive.TraceConfig{Access: primitive.Local, Resolver: nameServers(), Credentials: credentials}
	traced := must(rocketmq.NewProducer(append(producerOptions("traced"), producer.WithTrace(config))...))
	check(traced.Start())
	id := must(traced.SendSync(background, message("traced", "traced"))).MsgID
	kinds := make(chan string, 100)
	consume("traces", traceTopic, consumer.MessageSelector{}, func(got *primitive.MessageExt, _ context.Context) consumer.ConsumeResult {
		if kind, _, _ := strings.Cut(body(got), "\x01"); strings.Contains(body(got), id) {
			kinds <- kind
		}
		return consumer.ConsumeSuccess
	})
	return take(kinds, 1)
}

func main() {
	rlog.SetLogLevel("fatal")
	sender = newProducer()
	steps := map[string]func() any{"round trip": roundTrip, "send modes": sendModes, "filters": filters, "delay level": delayLevel,
		"retries and dead letters": retries, "orderly consumer": orderly, "transactions": transactions, "request-reply": requestReply,
		"trace": trace}
	var running sync.WaitGroup
	for name, step := range steps {
		running.Go(func() { fmt.Println(string(must(json.Marshal([]any{name, outcome(step)})))) })
	}
	running.Wait()
}
