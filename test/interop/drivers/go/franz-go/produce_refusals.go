package main

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"hash/crc32"
	"os"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	. "interop/driver"
)

// Requests to the leaders of one topic, as they are.
type topicSender struct {
	*kgo.Client
	kadm.TopicDetail
}

// version is the newest that the client uses of the request with this key; -1: the newest of all.
func senderTo(topic string, key, version int16) topicSender {
	versions := kversion.Stable()
	if version >= 0 {
		versions.SetMaxKeyVersion(key, version)
	}
	sender := client(kgo.MaxVersions(versions))
	return topicSender{sender, Got(kadm.NewClient(sender).ListTopics(ctx, topic))[topic]}
}

func (self topicSender) toLeader(partition int32, request kmsg.Request) kmsg.Response {
	return Got(self.Broker(int(self.Partitions[partition].Leader)).Request(ctx, request))
}

// The client writes its own acks into what it knows as a request to write.
type produceAsIs struct{ *kmsg.ProduceRequest }

func (self topicSender) produceOnce(partition int32, records []byte, change func(*kmsg.ProduceRequest)) *kmsg.ProduceResponse {
	request := kmsg.NewPtrProduceRequest()
	request.Acks, request.TimeoutMillis = -1, 20_000
	part := kmsg.NewProduceRequestTopicPartition()
	part.Partition, part.Records = partition, records
	to := kmsg.NewProduceRequestTopic()
	to.Topic, to.TopicID, to.Partitions = self.Topic, self.ID, append(to.Partitions, part)
	request.Topics = append(request.Topics, to)
	if change != nil {
		change(request)
	}
	return self.toLeader(partition, produceAsIs{request}).(*kmsg.ProduceResponse)
}

// The name of the answer; a leader that is not ready yet is asked again.
func (self topicSender) produce(partition int32, records []byte, change func(*kmsg.ProduceRequest)) string {
	told := ""
	Until("a leader", func() bool {
		answer := self.produceOnce(partition, records, change)
		told = code(answer.Topics[0].Partitions[0].ErrorCode)
		return told != "NOT_LEADER_FOR_PARTITION"
	})
	return told
}

// A batch of one record, as it goes over the wire; change makes it lie before its CRC is taken.
func batchOf(value []byte, change func(*kmsg.RecordBatch)) []byte {
	record := kmsg.Record{Value: value}
	record.Length = int32(len(record.AppendTo(nil)) - 1)
	now := time.Now().UnixMilli()
	batch := kmsg.RecordBatch{PartitionLeaderEpoch: -1, Magic: 2, FirstTimestamp: now, MaxTimestamp: now,
		ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1, NumRecords: 1, Records: record.AppendTo(nil)}
	if change != nil {
		change(&batch)
	}
	batch.Length = int32(len(batch.AppendTo(nil)) - 12)
	bytes := batch.AppendTo(nil)
	binary.BigEndian.PutUint32(bytes[17:], crc32.Checksum(bytes[21:], crc32.MakeTable(crc32.Castagnoli)))
	return bytes
}

func gzipped(plain []byte) []byte {
	var packed bytes.Buffer
	writer := gzip.NewWriter(&packed)
	Got(writer.Write(plain))
	Must(writer.Close())
	return packed.Bytes()
}

// Where Flotilla answers otherwise on purpose: docs/reference/kafka.md.
var notCompared = []string{"fuzz-byte-fixed-crc-5", "gzip-second-member-garbage"}

// Each broken, lying or odd batch that Kafka's own classes judged (test/fixtures/wire), to a partition of its own; named is what is
// answered otherwise than they said: they knew of no request around it, and their clock was another.
func goldenBatches(topic string) any {
	type golden struct {
		Name, Hex string
		// -1: Kafka stumbles over it; then any refusal is right.
		Code int16
	}
	var batches []golden
	lines := json.NewDecoder(Got(gzip.NewReader(Got(os.Open("test/fixtures/wire/corrupt.jsonl.gz")))))
	for lines.More() {
		var each golden
		Must(lines.Decode(&each))
		if !slices.Contains(notCompared, each.Name) {
			batches = append(batches, each)
		}
	}
	create(topic, int32(len(batches)), nil)
	sender := senderTo(topic, 0, -1)
	defer sender.Close()
	others := M{}
	for at, each := range batches {
		told := sender.produce(int32(at), Got(hex.DecodeString(each.Hex)), nil)
		refused := slices.Contains([]string{"UNKNOWN_SERVER_ERROR", "CORRUPT_MESSAGE", "INVALID_RECORD"}, told)
		if told != code(each.Code) && !(each.Code == -1 && refused) {
			others[each.Name] = told
		}
	}
	return M{"sent": len(batches), "others": others}
}

// What is refused of a request to write, code by code.
func produceRefusals(topic string) any {
	create(topic, 1, nil)
	sender := senderTo(topic, 0, -1)
	defer sender.Close()
	plain := batchOf([]byte("v"), nil)
	answers := func(acks int16) string {
		return sender.produce(0, plain, func(request *kmsg.ProduceRequest) { request.Acks = acks })
	}
	outcome := M{
		"golden": goldenBatches(topic + "-golden"), "right": answers(-1), "acks 2": answers(2), "acks -2": answers(-2),
		"unknown id":   sender.produce(0, plain, func(request *kmsg.ProduceRequest) { request.Topics[0].TopicID[0]++ }),
		"no partition": sender.produce(0, plain, func(request *kmsg.ProduceRequest) { request.Topics[0].Partitions[0].Partition = 9 }),
		"two batches":  sender.produce(0, slices.Concat(plain, plain), nil),
		"100 MB in 100 KB": sender.produce(0, batchOf(nil, func(batch *kmsg.RecordBatch) {
			large := kmsg.Record{Value: make([]byte, 100_000_000)}
			large.Length = int32(len(large.AppendTo(nil)) - 1)
			batch.Attributes, batch.Records = 1, gzipped(large.AppendTo(nil))
		}), nil),
	}
	old := senderTo(topic, 0, 6)
	defer old.Close()
	outcome["zstd before version 7"] = old.produce(0, batchOf(nil, func(batch *kmsg.RecordBatch) { batch.Attributes = 4 }), nil)

	create(topic+"-segment", 1, config("segment.bytes", "1048576", "max.message.bytes", "3000000"))
	toSegment := senderTo(topic+"-segment", 0, -1)
	defer toSegment.Close()
	outcome["larger than a segment"] = toSegment.produce(0, batchOf(make([]byte, 2_000_000), nil), nil)
	outcome["idempotent"], outcome["transactional"] = idempotentRefusals(topic), transactionalRefusals(topic)
	return outcome
}

func newProducer(id *string) (int64, int16) {
	request := kmsg.NewPtrInitProducerIDRequest()
	request.TransactionalID, request.TransactionTimeoutMillis = id, 20_000
	answer := Got(request.RequestWith(ctx, clientOfAdmin))
	Must(kerr.ErrorForCode(answer.ErrorCode))
	return answer.ProducerID, answer.ProducerEpoch
}

func idempotentRefusals(topic string) any {
	sender := senderTo(topic, 0, -1)
	defer sender.Close()
	producer, term := newProducer(nil)
	write := func(term int16, sequence int32) string {
		return sender.produce(0, batchOf([]byte("v"), func(batch *kmsg.RecordBatch) {
			batch.ProducerID, batch.ProducerEpoch, batch.FirstSequence = producer, term, sequence
		}), nil)
	}
	return []string{write(term, 0), write(term, 0), write(term, 5), write(term, 1), write(term+1, 3), write(term+1, 0), write(term, 2)}
}

// Batches of a transaction that does not have the partition; by the version of the request, as clients know different codes.
func transactionalRefusals(topic string) any {
	outcome := M{}
	for name, version := range map[string]int16{"version 9": 9, "version 11": 11, "newest": -1} {
		sender := senderTo(topic, 0, version)
		defer sender.Close()
		id := topic + "-id " + name
		producer, term := newProducer(&id)
		write := func(transactional *string, change func(*kmsg.RecordBatch)) string {
			return sender.produce(0, batchOf([]byte("v"), func(batch *kmsg.RecordBatch) {
				batch.Attributes, batch.ProducerID, batch.ProducerEpoch, batch.FirstSequence = 0x10, producer, term, 0
				change(batch)
			}), func(request *kmsg.ProduceRequest) { request.TransactionID = transactional })
		}
		cases := M{
			"no id":          write(nil, func(*kmsg.RecordBatch) {}),
			"old term":       write(&id, func(batch *kmsg.RecordBatch) { batch.ProducerEpoch-- }),
			"other producer": write(&id, func(batch *kmsg.RecordBatch) { batch.ProducerID += 100_000 }),
			"right":          write(&id, func(*kmsg.RecordBatch) {}),
		}
		if name == "newest" {
			cases["marker"] = write(&id, func(batch *kmsg.RecordBatch) { batch.Attributes |= 0x20 })
		}
		outcome[name] = cases
	}
	return outcome
}
