package main

import (
	"errors"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	. "interop/driver"
)

// A node other than that one.
func another(node int32) kadm.BrokerDetail {
	for _, each := range Got(admin.ListBrokers(ctx)) {
		if each.NodeID != node {
			return each
		}
	}
	panic(errors.New("the cluster has one node only"))
}

// Remembers who sent the last records.
type servedBy struct{ atomic.Int32 }

func (self *servedBy) OnFetchBatchRead(broker kgo.BrokerMetadata, _ string, _ int32, _ kgo.FetchBatchMetrics) {
	self.Store(broker.NodeID)
}

func closestReplica(topic string) any {
	create(topic, 1, nil)
	send(numbered(topic, 3, "v", 1))
	leader := Got(admin.ListTopics(ctx, topic))[topic].Partitions[0].Leader
	follower := another(leader)
	roles := map[int32]string{leader: "the leader", follower.NodeID: "that follower"}
	from := func(rack string) []any {
		var served servedBy
		found := values(read(topic, kgo.ReadCommitted(), kgo.Rack(rack), kgo.WithHooks(&served)))
		return []any{roles[served.Load()], found}
	}
	return M{"no rack": from(""), "unknown rack": from("elsewhere"), "rack of a follower": from(*follower.Rack)}
}

func wrongNode(topic string) any {
	create(topic, 1, nil)
	send(numbered(topic, 3, "v", 1))
	return M{"follower": followerRefusals(topic), "coordinator": coordinatorRefusals(topic)}
}

func followerRefusals(topic string) any {
	// From version 11 on followers may serve.
	sender := senderTo(topic, 1, 10)
	defer sender.Close()
	partition := sender.Partitions[0]
	leader := partition.Leader
	partition.Leader = another(leader).NodeID
	sender.Partitions = kadm.PartitionDetails{0: partition}

	produced := sender.produceOnce(0, batchOf([]byte("v"), nil), nil)
	refused := produced.Topics[0].Partitions[0]
	deletion := kmsg.NewPtrDeleteRecordsRequest()
	deletion.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: 1}}}}
	deleted := sender.toLeader(0, deletion).(*kmsg.DeleteRecordsResponse)
	return M{
		"produce": code(refused.ErrorCode), "names the leader": refused.CurrentLeader.LeaderID == leader, "addresses": len(produced.Brokers),
		"fetch": fetchError(sender.fetch(sender.fetchOf(0))), "offsets": offsetRefusals(sender),
		"delete records": code(deleted.Topics[0].Partitions[0].ErrorCode),
	}
}

func coordinatorRefusals(name string) any {
	others := func(found kadm.FindCoordinatorResponses) *kgo.Broker {
		Must(found[name].Err)
		return clientOfAdmin.Broker(int(another(found[name].NodeID).NodeID))
	}
	ofGroup := Patiently(func() *kgo.Broker { return others(admin.FindGroupCoordinators(ctx, name)) })
	ofTransaction := Patiently(func() *kgo.Broker { return others(admin.FindTxnCoordinators(ctx, name)) })
	heartbeat, offsets := kmsg.NewPtrHeartbeatRequest(), kmsg.NewPtrOffsetFetchRequest()
	heartbeat.Group, heartbeat.MemberID = name, "somebody"
	offsets.Groups = []kmsg.OffsetFetchRequestGroup{{Group: name, MemberEpoch: -1}}
	init, end := kmsg.NewPtrInitProducerIDRequest(), kmsg.NewPtrEndTxnRequest()
	init.TransactionalID, init.TransactionTimeoutMillis, end.TransactionalID = &name, 10_000, name
	return M{
		"heartbeat": code(Got(heartbeat.RequestWith(ctx, ofGroup)).ErrorCode),
		"offsets":   code(Got(offsets.RequestWith(ctx, ofGroup)).Groups[0].ErrorCode),
		"init":      code(Got(init.RequestWith(ctx, ofTransaction)).ErrorCode),
		"end":       code(Got(end.RequestWith(ctx, ofTransaction)).ErrorCode),
	}
}
