package main

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	. "interop/driver"
)

// A request for one partition of the sender's topic, from its beginning.
func (self topicSender) fetchOf(partition int32) *kmsg.FetchRequest {
	request := kmsg.NewPtrFetchRequest()
	request.MaxWaitMillis, request.MaxBytes, request.SessionEpoch = 100, 1_000_000, -1
	part := kmsg.NewFetchRequestTopicPartition()
	part.Partition, part.PartitionMaxBytes = partition, 1_000_000
	of := kmsg.NewFetchRequestTopic()
	of.Topic, of.TopicID, of.Partitions = self.Topic, self.ID, append(of.Partitions, part)
	request.Topics = append(request.Topics, of)
	return request
}

func (self topicSender) fetch(request *kmsg.FetchRequest) *kmsg.FetchResponse {
	return self.toLeader(0, request).(*kmsg.FetchResponse)
}

// The error of the whole answer, or that of its one partition.
func fetchError(answer *kmsg.FetchResponse) string {
	if answer.ErrorCode != 0 || len(answer.Topics) == 0 {
		return code(answer.ErrorCode)
	}
	return code(answer.Topics[0].Partitions[0].ErrorCode)
}

// What is refused of a request to read or to look an offset up, code by code.
func fetchRefusals(topic string) any {
	create(topic, 1, nil)
	send(numbered(topic, 3, "v", 1))
	sender := senderTo(topic, 1, -1)
	defer sender.Close()
	partition := func(change func(*kmsg.FetchRequestTopicPartition)) string {
		request := sender.fetchOf(0)
		change(&request.Topics[0].Partitions[0])
		return fetchError(sender.fetch(request))
	}
	return M{
		"right":           partition(func(*kmsg.FetchRequestTopicPartition) {}),
		"no partition":    partition(func(asked *kmsg.FetchRequestTopicPartition) { asked.Partition = 9 }),
		"behind the end":  partition(func(asked *kmsg.FetchRequestTopicPartition) { asked.FetchOffset = 4 }),
		"negative offset": partition(func(asked *kmsg.FetchRequestTopicPartition) { asked.FetchOffset = -1 }),
		"a later leader":  partition(func(asked *kmsg.FetchRequestTopicPartition) { asked.CurrentLeaderEpoch = 1000 }),
		"unknown id": func() string {
			request := sender.fetchOf(0)
			request.Topics[0].TopicID[0]++
			return fetchError(sender.fetch(request))
		}(),
		"sessions": sessionRefusals(topic), "offsets": offsetRefusals(sender),
	}
}

func sessionRefusals(topic string) any {
	byId, byName := senderTo(topic, 1, -1), senderTo(topic, 1, 12)
	defer byId.Close()
	defer byName.Close()
	ask := func(sender topicSender, session, number int32) *kmsg.FetchResponse {
		request := sender.fetchOf(0)
		request.SessionID, request.SessionEpoch = session, number
		return sender.fetch(request)
	}
	opened := ask(byId, 0, 0)
	id := opened.SessionID
	outcome := M{"opened": []any{fetchError(opened), id > 0}}
	outcome["second"] = fetchError(ask(byId, id, 1))
	outcome["second again"] = fetchError(ask(byId, id, 1))
	outcome["from the future"] = fetchError(ask(byId, id, 7))
	outcome["by name in a session of ids"] = fetchError(ask(byName, id, 2))
	outcome["third"] = fetchError(ask(byId, id, 2))
	outcome["closed"] = fetchError(ask(byId, id, -1))
	outcome["after its end"] = fetchError(ask(byId, id, 3))
	return outcome
}

func offsetRefusals(sender topicSender) any {
	list := func(partition, term int32, timestamp int64) []any {
		request := kmsg.NewPtrListOffsetsRequest()
		part := kmsg.NewListOffsetsRequestTopicPartition()
		part.Partition, part.CurrentLeaderEpoch, part.Timestamp = partition, term, timestamp
		of := kmsg.NewListOffsetsRequestTopic()
		of.Topic, of.Partitions = sender.Topic, append(of.Partitions, part)
		request.Topics = append(request.Topics, of)
		answer := sender.toLeader(0, request).(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0]
		return []any{code(answer.ErrorCode), answer.Offset}
	}
	endOf := func(current, term int32) []any {
		request := kmsg.NewPtrOffsetForLeaderEpochRequest()
		part := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
		part.CurrentLeaderEpoch, part.LeaderEpoch = current, term
		of := kmsg.NewOffsetForLeaderEpochRequestTopic()
		of.Topic, of.Partitions = sender.Topic, append(of.Partitions, part)
		request.Topics = append(request.Topics, of)
		answer := sender.toLeader(0, request).(*kmsg.OffsetForLeaderEpochResponse).Topics[0].Partitions[0]
		return []any{code(answer.ErrorCode), answer.EndOffset}
	}
	return M{
		"right": list(0, -1, -1), "no partition": list(9, -1, -1), "a later leader": list(0, 1000, -1), "no such time": list(0, -1, -7),
		"end of a later term": endOf(-1, 1000), "end for a later leader": endOf(1000, 0),
	}
}
