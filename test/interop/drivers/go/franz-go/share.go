package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	. "interop/driver"
)

// Creates the topic and makes the share group of the same name start at its first record.
func prepareShare(topic string, partitions int32) {
	create(topic, partitions, nil)
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	change := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: "share.auto.offset.reset", Value: kmsg.StringPtr("earliest")}
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: topic, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{change},
	}}
	if result := code(Got(request.RequestWith(ctx, clientOfAdmin)).Resources[0].ErrorCode); result != "ok" {
		panic(fmt.Errorf("share.auto.offset.reset cannot be set: %s", result))
	}
}

// Takes at least count deliveries as a new member, and acknowledges each as decide says.
func takeShared(topic string, count int, decide func(*kgo.Record) kgo.AckStatus, options ...kgo.Opt) []string {
	member := client(append(options, kgo.ShareGroup(topic), kgo.ConsumeTopics(topic), kgo.FetchMaxWait(200*time.Millisecond))...)
	defer member.Close()
	var seen []string
	for last := time.Now().Add(40 * time.Second); len(seen) < count; {
		if time.Now().After(last) {
			panic(fmt.Errorf("only %d of %d deliveries within 40 s", len(seen), count))
		}
		waiting, cancel := context.WithTimeout(ctx, time.Second)
		fetches := member.PollFetches(waiting)
		cancel()
		for _, each := range fetches.Errors() {
			if !errors.Is(each.Err, context.DeadlineExceeded) {
				panic(each.Err)
			}
		}
		fetches.EachRecord(func(record *kgo.Record) {
			seen = append(seen, fmt.Sprintf("%s #%d", record.Value, record.DeliveryCount()))
			record.Ack(decide(record))
		})
		Must(member.FlushAcks(ctx))
	}
	return sorted(seen)
}

func accept(*kgo.Record) kgo.AckStatus { return kgo.AckAccept }

func shareAcknowledge(topic string) any {
	prepareShare(topic, 1)
	send(numbered(topic, 6, "a", 1))
	first := takeShared(topic, 10, func(record *kgo.Record) kgo.AckStatus {
		switch record.Offset {
		case 1:
			return kgo.AckRelease
		case 3:
			return kgo.AckReject
		}
		return kgo.AckAccept
	})
	send(numbered(topic, 5, "b", 1))
	return M{"first": first, "next member": takeShared(topic, 5, accept, kgo.ShareMaxRecords(2), kgo.ShareMaxRecordsStrict())}
}

// Raw requests of one member.
type sharer struct {
	group, member string
	topic         [16]byte
	leader        *kgo.Broker
}

type ack struct {
	first, last int64
	types       []int8
}

func (self sharer) heartbeat(epoch int32, topics ...string) *kmsg.ShareGroupHeartbeatResponse {
	request := kmsg.NewPtrShareGroupHeartbeatRequest()
	request.GroupID, request.MemberID, request.MemberEpoch, request.SubscribedTopicNames = self.group, self.member, epoch, topics
	return Got(request.RequestWith(ctx, clientOfAdmin))
}

func (self sharer) fetch(epoch int32, change func(*kmsg.ShareFetchRequest)) string {
	request := kmsg.NewPtrShareFetchRequest()
	request.GroupID, request.MemberID, request.ShareSessionEpoch = &self.group, &self.member, epoch
	request.MaxWaitMillis, request.MinBytes, request.MaxBytes, request.MaxRecords, request.BatchSize = 5000, 1, 1<<20, 500, 500
	request.Topics = []kmsg.ShareFetchRequestTopic{{TopicID: self.topic, Partitions: []kmsg.ShareFetchRequestTopicPartition{{}}}}
	if change != nil {
		change(request)
	}
	response := Got(request.RequestWith(ctx, self.leader))
	told := code(response.ErrorCode)
	for _, topic := range response.Topics {
		for _, each := range topic.Partitions {
			told += " " + code(each.ErrorCode)
			for _, acquired := range each.AcquiredRecords {
				told += fmt.Sprintf(" %d-%d#%d", acquired.FirstOffset, acquired.LastOffset, acquired.DeliveryCount)
			}
		}
	}
	return told
}

func (self sharer) acknowledge(epoch int32, acks ...ack) string {
	request := kmsg.NewPtrShareAcknowledgeRequest()
	request.GroupID, request.MemberID, request.ShareSessionEpoch = &self.group, &self.member, epoch
	part := kmsg.NewShareAcknowledgeRequestTopicPartition()
	for _, each := range acks {
		batch := kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch{FirstOffset: each.first, LastOffset: each.last, AcknowledgeTypes: each.types}
		part.AcknowledgementBatches = append(part.AcknowledgementBatches, batch)
	}
	request.Topics = []kmsg.ShareAcknowledgeRequestTopic{{TopicID: self.topic, Partitions: []kmsg.ShareAcknowledgeRequestTopicPartition{part}}}
	response := Got(request.RequestWith(ctx, self.leader))
	if response.ErrorCode != 0 || len(response.Topics) == 0 {
		return "request " + code(response.ErrorCode)
	}
	return code(response.Topics[0].Partitions[0].ErrorCode)
}

func shareRefusals(topic string) any {
	prepareShare(topic, 1)
	send(numbered(topic, 6, "a", 1), kgo.ProducerLinger(200*time.Millisecond))
	found := Got(admin.ListTopics(ctx, topic))[topic]
	own := client()
	defer own.Close()
	one := sharer{topic, "b25lb25lb25lb25lb25lbw", found.ID, own.Broker(int(found.Partitions[0].Leader))}
	two, nameless := one, one
	two.member, nameless.member = "dHdvdHdvdHdvdHdvdHdvdA", ""
	outcome := M{
		"heartbeat to no group": code(one.heartbeat(1).ErrorCode),
		"join without topics":   code(one.heartbeat(0).ErrorCode),
		"join without an id":    code(nameless.heartbeat(0, topic).ErrorCode),
	}
	var epoch int32
	Until("an assignment", func() bool {
		response := one.heartbeat(epoch, topic)
		epoch = response.MemberEpoch
		return response.Assignment != nil && slices.ContainsFunc(response.Assignment.TopicPartitions, func(each kmsg.ShareGroupHeartbeatResponseAssignmentTopicPartition) bool {
			return len(each.Partitions) > 0
		})
	})
	outcome["unknown member"] = code(two.heartbeat(1).ErrorCode)
	outcome["epoch ahead"] = code(one.heartbeat(epoch + 5).ErrorCode)
	outcome["epoch -2"] = code(one.heartbeat(-2).ErrorCode)
	outcome["fetch without a session"] = one.fetch(3, nil)
	outcome["acknowledge without a session"] = one.acknowledge(3, ack{0, 0, []int8{1}})
	outcome["acknowledge with epoch 0"] = one.acknowledge(0, ack{0, 0, []int8{1}})
	outcome["open with acknowledgements"] = one.fetch(0, func(request *kmsg.ShareFetchRequest) {
		request.Topics[0].Partitions[0].AcknowledgementBatches = []kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{{AcknowledgeTypes: []int8{1}}}
	})
	outcome["open"] = one.fetch(0, func(request *kmsg.ShareFetchRequest) { request.MaxRecords = 2 })
	outcome["wrong epoch"] = one.fetch(7, nil)
	outcome["last before first"] = one.acknowledge(1, ack{3, 2, []int8{1}})
	outcome["descending"] = one.acknowledge(2, ack{3, 4, []int8{1}}, ack{0, 1, []int8{1}})
	outcome["too few types"] = one.acknowledge(3, ack{0, 2, []int8{1, 1}})
	outcome["unknown type"] = one.acknowledge(4, ack{0, 0, []int8{9}})
	outcome["renew without the flag"] = one.acknowledge(5, ack{0, 0, []int8{4}})
	outcome["mixed types"] = one.acknowledge(6, ack{0, 3, []int8{1, 2, 3, 1}})
	outcome["finished, below the start"] = one.acknowledge(7, ack{0, 0, []int8{1}})
	outcome["finished, above the start"] = one.acknowledge(8, ack{3, 3, []int8{1}})
	outcome["second member"] = two.fetch(0, nil)
	outcome["held by another member"] = two.acknowledge(1, ack{4, 4, []int8{1}})
	outcome["close"] = one.acknowledge(-1, ack{4, 4, []int8{1}})
	outcome["after the close"] = two.fetch(2, nil)
	outcome["closed session"] = one.fetch(9, nil)
	outcome["leave"] = code(one.heartbeat(-1).ErrorCode)
	return outcome
}
