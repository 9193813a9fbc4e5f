/** Scenarios in which messages are sent over one protocol and consumed over another. */
import { consumeOverBeanstalk, produceOverBeanstalk } from '../beanstalk/clients.ts';
import { Api } from '../http/api.ts';
import { consumeOverHttp, produceOverHttp } from '../http/clients.ts';
import type { TrackedQueue } from '../ledger/index.ts';
import { produceNatively, workNatively } from '../native/clients.ts';
import { delayNearRetention } from '../native/retention.ts';
import { sendSenselessRequests } from '../native/senseless-requests.ts';
import { poisonShareGroup } from '../native/share-poison.ts';
import { createQueue, createTopic, Source } from '../programs/index.ts';
import type { SendPlan } from '../programs/index.ts';
import { consumeOverGrpc, produceOverGrpc } from '../rocketmq/grpc.ts';
import { produceOverRemoting, pullOverRemoting } from '../rocketmq/remoting.ts';
import type { Scenario, ScenarioContext } from '../scenario.ts';
import { consumeOverStomp } from '../stomp/consumer.ts';
import { produceOverStomp } from '../stomp/producer.ts';
import type { User } from '../user.ts';
import { sendHalvesNatively, sendHalvesOverGrpc, sendHalvesOverRemoting } from './half-senders.ts';
import type { Plans } from './half-senders.ts';
import { reuseOldReceipts } from './old-receipts.ts';

type Program = (user: User) => Promise<void>;

/** A job's time to run overrides the lock of any consumer, and a lost response keeps the job locked for that long. */
const JOB_LOCK_MS = 10_000;
const LENGTH_MAX = 5;
const SMALL_BYTES = 2500;

function drawSome({ random }: ScenarioContext, programs: Record<string, Program>, count: number): [string, Program][] {
  const left = Object.entries(programs);
  return Array.from({ length: count }, () => left.splice(random.below(left.length), 1)).flat();
}

function producersOf(context: ScenarioContext, plan: SendPlan): Record<string, Program> {
  return {
    stomp: (user) => produceOverStomp(context, user, plan),
    beanstalk: (user) => produceOverBeanstalk(context, user, plan, JOB_LOCK_MS),
    remoting: (user) => produceOverRemoting(context, user, plan),
    grpc: (user) => produceOverGrpc(context, user, plan),
    http: (user) => produceOverHttp(context, user, plan),
    native: (user) => produceNatively(context, user, plan, 'queue'),
  };
}

/** Three producers and three consumers of different protocols share one queue, with each other and with AMQP scenarios. */
export const crossing: Scenario = {
  protocols: ['stomp', 'beanstalk', 'rocketmq', 'rocketmq.grpc'],
  async start(context) {
    const queue = await context.sharedQueue();
    await context.user('setup').sleep(50);
    const plan = { topic: queue.name, everyMs: 600, delays: true, next: () => ({ to: [queue] }) };
    const [source, lockMs] = [new Source(context, queue), JOB_LOCK_MS];
    const consumers: Record<string, Program> = {
      stomp: (user) => consumeOverStomp(context, user, { source, lockMs }),
      beanstalk: (user) => consumeOverBeanstalk(context, user, [{ source, lockMs }]),
      grpc: (user) => consumeOverGrpc(context, user, { source, lockMs, isPush: user.oneIn(2) }),
      http: (user) => consumeOverHttp(context, user, { source }),
      native: (user) => workNatively(context, user, { source, open: (client) => client.queue(queue.name) }),
    };
    for (const [name, program] of drawSome(context, producersOf(context, plan), 3))
      context.task(`from-${name}`, program);
    for (const [name, program] of drawSome(context, consumers, 3)) context.spawn(`to-${name}`, program);
  },
};

/** Producers of every protocol send to a queue that is often full. A message that it refuses must not be confirmed. */
export const fullQueue: Scenario = {
  protocols: ['stomp', 'beanstalk', 'rocketmq', 'rocketmq.grpc'],
  async start(context) {
    const { name, ledger } = context;
    await createQueue(context, name, { 'queue.max.length': LENGTH_MAX });
    const queue = ledger.queue(name, { lengthMax: LENGTH_MAX });
    const plan = { topic: name, everyMs: 500, next: () => ({ to: [queue] }) };
    for (const [each, program] of Object.entries(producersOf(context, plan))) context.task(each, program);
    const source = new Source(context, queue, { behaves: true });
    context.spawn('consumer', (user) => consumeOverHttp(context, user, { source, restMs: 200 }));
  },
};

/** Deletes a queue to which half messages are on their way, and creates it again. */
async function recreate(context: ScenarioContext, user: User, queue: TrackedQueue): Promise<void> {
  const api = new Api(context, user);
  await user.pause(1000);
  // It stays open: a half message that names the old queue may be committed at any later time.
  queue.remove('delete');
  await api.insist(`DELETE /topics/${queue.name}`);
  await user.pause(500);
  await api.insist('POST /queues', { name: queue.name, replicationFactor: Math.min(3, context.stage.nodes) }, [409]);
}

/** Half messages for a queue, and for targets that are too small, compacted, missing or deleted. What is committed must arrive. */
export const halfMessages: Scenario = {
  protocols: ['rocketmq', 'rocketmq.grpc'],
  async start(context) {
    const { name, ledger } = context;
    const [queue, deleted] = [ledger.queue(name), ledger.queue(`${name}-deleted`, { topic: null })];
    const plain = (kind: string): TrackedQueue => ledger.queue(`${name}-${kind}`, { topic: null });
    const [small, compacted, missing] = [plain('small'), plain('compacted'), plain('missing')];
    await Promise.all([
      createQueue(context, queue.name),
      createQueue(context, deleted.name),
      createTopic(context, small.name, { 'max.message.bytes': SMALL_BYTES }),
      createTopic(context, compacted.name, { 'cleanup.policy': 'compact' }),
    ]);
    const planFor = (target: TrackedQueue, bytes = context.bytes): SendPlan => {
      const mayBeRefused = target !== queue && !(target === small && bytes === 0);
      return { topic: target.name, everyMs: 0, next: () => ({ to: [target], bytes, mayBeRefused }) };
    };
    const sizes = [0, SMALL_BYTES - 300, SMALL_BYTES].map((bytes) => planFor(small, bytes));
    const plans: Plans = [planFor(queue), planFor(queue), planFor(queue), ...sizes, planFor(compacted)];
    context.spawn('remoting', (user) => sendHalvesOverRemoting(context, user, plans));
    context.spawn('grpc', (user) => sendHalvesOverGrpc(context, user, [...plans, planFor(deleted)]));
    context.task('native', (user) => sendHalvesNatively(context, user, [...plans, planFor(deleted), planFor(missing)]));
    context.task('operator', (user) => recreate(context, user, deleted));
    const source = new Source(context, queue, { behaves: true });
    context.spawn('queue', (user) => consumeOverHttp(context, user, { source }));
    context.spawn('small', (user) => pullOverRemoting(context, user, { source: new Source(context, small) }));
  },
};

/** Four short cases at the edges of the queue APIs. */
export const edges: Scenario = {
  protocols: [],
  async start(context) {
    context.task('receipts', (user) => reuseOldReceipts(context, user));
    await Promise.all([delayNearRetention(context), poisonShareGroup(context), sendSenselessRequests(context)]);
  },
};
