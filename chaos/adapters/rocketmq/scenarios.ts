/** The RocketMQ scenarios. Each has clients of the remoting protocol and of the gRPC API. */
import { REQUEST } from '../../../src/protocols/rocketmq/remoting/codes.ts';
import type { TrackedQueue } from '../ledger/index.ts';
import { createQueue, GroupOrder, Source } from '../programs/index.ts';
import type { SendPlan } from '../programs/index.ts';
import type { Scenario, ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';
import { consumeOverGrpc, produceOverGrpc } from './grpc.ts';
import type { GrpcSubscription } from './grpc.ts';
import { failureOf, produceOverRemoting, pullOverRemoting, REMOTING } from './remoting.ts';
import type { PullPlan } from './remoting.ts';
import { resetOverRemoting } from './resets.ts';

const PROTOCOLS = ['rocketmq', 'rocketmq.grpc'] as const;
const SUBSCRIPTIONS = { 'queue.mode': 'subscriptions' };

/** As `mqadmin` would. */
async function administer(
  context: ScenarioContext,
  code: number,
  fields: Record<string, string | number>,
  body = {},
): Promise<void> {
  const user = context.user('admin');
  const client = await user.connect(...REMOTING);
  const failure = failureOf(await client.call(code, fields, body));
  if (failure !== null) context.ledger.report('A7', `request ${code} of ${user.name} failed (${failure})`);
  client.end();
  await user.sleep(50);
}

function spawnPuller(context: ScenarioContext, name: string, plan: PullPlan): void {
  context.spawn(name, (user) => pullOverRemoting(context, user, plan));
}

function spawnConsumer(context: ScenarioContext, name: string, subscription: GrpcSubscription): void {
  context.spawn(name, (user) => consumeOverGrpc(context, user, subscription));
}

/** Messages with the tag `a` go to `picky` too. */
function tagged(topic: string, all: readonly TrackedQueue[], picky: readonly TrackedQueue[]): SendPlan {
  const next = (user: User) => (user.oneIn(2) ? { tag: 'a', to: [...all, ...picky] } : { tag: 'b', to: all });
  return { topic, everyMs: 500, delays: true, next };
}

function spawnProducers(context: ScenarioContext, plan: SendPlan, queues: number): void {
  context.task('remoting', (user) => produceOverRemoting(context, user, plan, queues));
  context.task('grpc', (user) => produceOverGrpc(context, user, plan));
}

/** A pull consumer with a tag filter, committed offsets, retries and dead letters, and one whose offset is reset. */
export const rocketPull: Scenario = {
  protocols: PROTOCOLS,
  async start(context) {
    const { name: topic, name: group, ledger, random } = context;
    const queues = 1 + random.below(2);
    await administer(context, REQUEST.createTopic, { topic, readQueueNums: queues, writeQueueNums: queues });
    const dead = ledger.queue(`%DLQ%${group}`, { topic: null });
    const retries = ledger.queue(`%RETRY%${group}`, { topic: null, deadLetter: [{ queue: dead }] });
    const main = ledger.queue(topic, { topic: null, deadLetter: [{ queue: retries }] });
    const filters = random.below(2) === 0;
    spawnProducers(context, filters ? tagged(topic, [], [main]) : tagged(topic, [main], []), queues);
    const source = new Source(context, main, { group, rejects: true, ...(filters && { tag: 'a' }) });
    for (let queueId = 0; queueId < queues; queueId += 1)
      spawnPuller(context, `puller${queueId}`, { source, queueId, commits: true });
    const created = { mayBeMissing: true, mayRepeat: true };
    spawnPuller(context, 'retries', { ...created, source: new Source(context, retries, { group, rejects: true }) });
    spawnPuller(context, 'dead-letters', { ...created, source: new Source(context, dead, { group }) });
    context.task('resets', (user) => resetOverRemoting(context, user));
  },
};

/** Two gRPC groups on one topic. The first has a simple and a push consumer and dead letters, and the second a filter. */
export const rocketLeases: Scenario = {
  protocols: PROTOCOLS,
  async start(context) {
    const { name: topic, name: group, ledger, random } = context;
    const partitions = 1 + random.below(2);
    await createQueue(context, topic, SUBSCRIPTIONS, partitions);
    const dead = ledger.queue(`%DLQ%${group}`, { topic: null });
    const all = ledger.queue(topic, { group, deadLetter: [{ queue: dead }] });
    const picky = ledger.queue(`${topic} (picky)`, { topic, group: `${group}-picky` });
    spawnProducers(context, tagged(topic, [all], [picky]), partitions);
    const source = new Source(context, all, { rejects: true });
    spawnConsumer(context, 'simple', { source, isPush: false });
    spawnConsumer(context, 'push', { source, isPush: true });
    const filtered = new Source(context, picky, { topic, tag: 'a' });
    spawnConsumer(context, 'picky', { source: filtered, isPush: random.below(2) === 0 });
    spawnPuller(context, 'dead-letters', { source: new Source(context, dead, { group }), mayBeMissing: true });
  },
};

/** Two groups with different tag filters share a queue, so each must leave the other's messages alone. */
async function shareQueue(context: ScenarioContext): Promise<void> {
  const { name, ledger, random } = context;
  await createQueue(context, name);
  const queue = ledger.queue(name);
  spawnProducers(context, tagged(name, [queue], []), 1);
  for (const tag of ['a', 'b']) {
    const source = new Source(context, queue, { group: `${name}-${tag}`, tag });
    spawnConsumer(context, tag, { source, isPush: random.below(2) === 0 });
  }
}

/** A group that was created with `consumeMessageOrderly` gets one message of each message group at a time. */
async function keepOrder(context: ScenarioContext): Promise<void> {
  const { name: topic, name: group, ledger, random } = context;
  await createQueue(context, topic, SUBSCRIPTIONS, 1 + random.below(2));
  await administer(context, REQUEST.createGroup, {}, { groupName: group, consumeMessageOrderly: true });
  const queue = ledger.queue(topic, { group });
  const { onSend, onDelivery } = new GroupOrder(context, queue, false);
  const next = (user: User) => ({ to: [queue], group: user.pick('x', 'y', 'z') });
  context.task('producer', (user) => produceOverGrpc(context, user, { topic, everyMs: 400, next, onSend }));
  const source = new Source(context, queue, { onDelivery });
  spawnConsumer(context, 'simple', { source, isPush: false });
  spawnConsumer(context, 'push', { source, isPush: true });
}

export const rocketGroups: Scenario = {
  protocols: PROTOCOLS,
  start: (context) => (context.random.below(2) === 0 ? shareQueue(context) : keepOrder(context)),
};
