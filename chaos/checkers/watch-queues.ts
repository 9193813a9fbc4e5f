/**
 * Tells a queue's ledger which acquisitions the cluster has cut off from their consumers: by a new leader, a broken link, or a
 * settlement that did not arrive. The log does not show that, and only these may end without counting as an attempt.
 * It also reports which deliveries left the leader, because only those may count.
 */
import { present } from '../../raft/index.ts';
import type { Consumer, NodeQueueEngine, Subscription } from '../../src/queue/engine/index.ts';
import type { QueueLedger } from './queue-ledger.ts';

type Taken = ReturnType<Consumer['take']>;

export function listenToQueues(
  engine: NodeQueueEngine,
  ledgerOf: (topic: string, partition: number) => QueueLedger | null,
): void {
  const seen = new WeakSet<Subscription>();
  const listen = (subscription: Subscription): void => {
    const { partition, id } = subscription;
    const ledger = seen.has(subscription) ? null : ledgerOf(partition.id.topic, partition.id.index);
    seen.add(subscription);
    if (ledger === null) return;
    const { state } = present(engine.inspect(partition)?.subscriptions.get(id), 'the state of a led subscription');
    ledger.onNewLeader(state.totals.sequence);
    listenToConsumers(subscription, ledger);
  };
  engine.onSubscription(listen);
  // A consumer can attach before the subscription is announced.
  engine.onLeader((leader) => {
    const find = leader.subscription.bind(leader);
    leader.subscription = (group) => {
      const subscription = find(group);
      if (subscription?.closed === false) listen(subscription);
      return subscription;
    };
  });
}

function listenToConsumers(subscription: Subscription, ledger: QueueLedger): void {
  const attach = subscription.attach.bind(subscription);
  subscription.attach = (options) => {
    ledger.onCutOff(options.unsettled ?? []);
    const consumer = attach({
      ...options,
      onDeliveries: (deliveries) => {
        ledger.onSent(deliveries);
        options.onDeliveries?.(deliveries);
      },
    });
    const reported = (taken: Taken): Taken => {
      void taken.then((deliveries) => ledger.onSent(deliveries ?? []));
      return taken;
    };
    const [take, takeOffset] = [consumer.take.bind(consumer), consumer.takeOffset.bind(consumer)];
    consumer.take = (...request) => reported(take(...request));
    consumer.takeOffset = (offset) => reported(takeOffset(offset));
    const detach = consumer.detach.bind(consumer);
    consumer.detach = (held, settling = []) => {
      ledger.onCutOff(held === 'grace' ? consumer.held() : settling);
      detach(held, settling);
    };
    return consumer;
  };
}
