/** A queue without room, so that every message is dead-lettered through a fanout exchange to two plain topics. */
import { millis, present } from '../../raft/index.ts';
import type { RoutingChange } from '../../src/cluster/metadata/routing/index.ts';
import type { Stage } from './stage.ts';

export const MAIL = 'mail';
const TARGETS = ['mail-a', 'mail-b'];
const EXCHANGE = 'amq.fanout';
const TIMEOUT = millis(10_000);

async function apply(stage: Stage, change: RoutingChange): Promise<void> {
  const { node } = present(stage.cluster.nodes()[0], 'a running node');
  const outcome = await stage.wait(node.commands().submit({ kind: 'change-routing', change }, TIMEOUT));
  if (outcome.kind !== 'answer' || outcome.answer.kind !== 'done')
    throw new Error(`cannot ${change.kind}: ${JSON.stringify(outcome)}`);
}

export async function makeFanOut(
  stage: Stage,
  make: (name: string, partitions: number) => Promise<void>,
): Promise<void> {
  const { queues } = stage.invariants;
  queues.follow(MAIL, { order: 'none', deliveryLimit: null, deadLetter: 'topic', lengthMax: 0, fansOutTo: TARGETS });
  for (const [index, topic] of TARGETS.entries()) {
    queues.follow(topic, null);
    stage.history.forwardTargets.add(topic);
    await make(topic, index + 1);
    await apply(stage, {
      kind: 'bind',
      binding: { vhost: '/', source: EXCHANGE, destination: topic, topic, routingKey: '', arguments: {} },
    });
  }
  // Created last, so that a node that knows the queue also knows the bindings.
  const given = { 'x-max-length': 0, 'x-dead-letter-exchange': EXCHANGE };
  const queue = {
    vhost: '/',
    name: MAIL,
    topic: MAIL,
    durable: true,
    autoDelete: false,
    arguments: given,
    configs: {},
    home: null,
  };
  await apply(stage, { kind: 'declare-queue', queue });
}
