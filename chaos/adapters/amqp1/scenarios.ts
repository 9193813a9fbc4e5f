/** The AMQP 1.0 scenarios, by name. An AMQP 0-9-1 client declares their queues. */
import { durableQueueName } from '../../../src/queue/activemq/index.ts';
import { AmqpUser, amqpScenario, deadLettersTo } from '../amqp/amqp-user.ts';
import { anyVerdict, startConsumer, startPublisher, startRounds, toQueue } from '../amqp/programs.ts';
import { consumeOverHttp } from '../http/clients.ts';
import type { TrackedQueue } from '../ledger/index.ts';
import { produceNatively } from '../native/clients.ts';
import { confirmIfCalm, createQueue, Source } from '../programs/index.ts';
import type { SendPlan } from '../programs/index.ts';
import type { Scenario, ScenarioContext } from '../scenario.ts';
import { consumeOverStomp } from '../stomp/consumer.ts';
import { produceOverStomp } from '../stomp/producer.ts';
import { openAccounts, startMovers } from '../transfers/scenario.ts';
import { beginSession, connectorOf, logIn } from './connection.ts';
import { consumeOverAmqp1 } from './consumer.ts';
import type { Amqp1Subscription } from './consumer.ts';
import { moveOverAmqp1 } from './mover.ts';
import { produceOverAmqp1, producePreSettled } from './producer.ts';
import type { Amqp1Plan } from './producer.ts';

const LENGTH_MAX = 3;

const addressOf = ({ name }: TrackedQueue): string => `/queues/${name}`;

function planFor(queue: TrackedQueue, everyMs: number): SendPlan {
  return { topic: addressOf(queue), everyMs, next: () => ({ to: [queue] }) };
}

function subscriptionTo(context: ScenarioContext, queue: TrackedQueue, rejects = false): Amqp1Subscription {
  return { source: new Source(context, queue, { rejects }), terminus: { address: addressOf(queue) } };
}

function spawnProducer(context: ScenarioContext, name: string, plan: Amqp1Plan): void {
  context.task(name, (user) => produceOverAmqp1(context, user, plan));
}

function spawnConsumer(context: ScenarioContext, name: string, subscription: Amqp1Subscription): void {
  context.spawn(name, (user) => consumeOverAmqp1(context, user, subscription));
}

/** Competing consumers on a queue with dead letters. An exchange copies some messages to a second queue. */
const work = amqpScenario(async (context) => {
  const admin = new AmqpUser(context, 'setup');
  const [dead, copies] = [await admin.queue('dead'), await admin.queue('copies')];
  const { values, rules } = deadLettersTo(dead);
  const jobs = await admin.queue('jobs', values, rules);
  const exchange = await admin.exchange('both', 'fanout');
  for (const queue of [jobs, copies]) await admin.bind(queue, exchange);
  spawnProducer(context, 'producer', planFor(jobs, 200));
  spawnProducer(context, 'fanout', {
    topic: `/exchanges/${exchange}`,
    everyMs: 600,
    next: () => ({ to: [jobs, copies] }),
  });
  context.spawn('pre-settled', (user) => producePreSettled(context, user, planFor(jobs, 300)));
  for (const name of ['worker1', 'worker2']) spawnConsumer(context, name, subscriptionTo(context, jobs, true));
  spawnConsumer(context, 'undertaker', subscriptionTo(context, dead));
  spawnConsumer(context, 'copies', subscriptionTo(context, copies));
});

/** One queue is often full. The other is deleted and declared again under its links. */
const churn = amqpScenario(async (context) => {
  const admin = new AmqpUser(context, 'setup');
  const limit = { 'x-max-length': LENGTH_MAX, 'x-overflow': 'reject-publish' };
  const full = await admin.queue('full', limit, { lengthMax: LENGTH_MAX });
  spawnProducer(context, 'filler', planFor(full, 250));
  spawnConsumer(context, 'emptier', subscriptionTo(context, full));
  const queue = context.ledger.queue(`${context.name}.recreated`);
  const declaration = { queue: queue.name, durable: true };
  const exists = context.ledger.condition(true);
  await admin.ensure('queue.declare', declaration);
  const next = () => ({ to: [{ queue, when: [exists] }] });
  spawnProducer(context, 'producer', { topic: addressOf(queue), everyMs: 200, mayVanish: true, next });
  spawnConsumer(context, 'worker', { ...subscriptionTo(context, queue), expected: /not-found|resource-deleted/ });
  startRounds(context, 'deleter', 1000, async (amqp) => {
    await amqp.user.pause(500);
    const [absence, removal] = [exists.set(false), queue.remove('delete')];
    const isDeleted = (await amqp.attempt(null, 'queue.delete', { queue: queue.name })) === 'done';
    if (isDeleted) await confirmIfCalm(context, amqp.user, absence);
    const creation = exists.set(true);
    if ((await amqp.ensure('queue.declare', declaration)) && isDeleted)
      await confirmIfCalm(context, amqp.user, creation, removal);
  });
});

/** A topic with a durable subscription, a shared one, and one whose consumer keeps deleting it. */
const topics = amqpScenario(async (context) => {
  const { name: scenario, ledger } = context;
  const address = `topic://${scenario}.news`;
  const subscribe = (name: string, isShared = false): Amqp1Subscription => ({
    source: new Source(context, ledger.queue(durableQueueName(isShared ? '' : scenario, name))),
    terminus: { address, durable: 2, capabilities: isShared ? ['topic', 'shared', 'global'] : ['topic'] },
    name,
    // Another node may not have noticed yet that the previous connection has ended.
    ...(!isShared && { expected: /resource-locked/ }),
  });
  const [own, shared] = [subscribe('own'), subscribe(`${scenario}-shared`, true)];
  const passing = { ...subscribe('passing'), closes: true };
  const setup = context.user('setup');
  const client = await setup.connect(...connectorOf(setup));
  await logIn(context, setup, client);
  const session = beginSession(setup, client);
  for (const { terminus, name = '' } of [own, shared]) await (await session.receiver(terminus, { name })).detach(false);
  await client.close();
  // These stay open, so nothing is owed to it.
  const exists = ledger.condition(false);
  exists.set(true);
  passing.source.queue.remove('delete');
  const to = [own.source.queue, shared.source.queue, { queue: passing.source.queue, when: [exists] }];
  spawnProducer(context, 'producer', { topic: address, everyMs: 400, next: () => ({ to }) });
  for (const [name, each] of Object.entries({ own, shared1: shared, shared2: shared, passing }))
    spawnConsumer(context, name, each);
});

/** One queue with producers and consumers of AMQP 1.0 and of other protocols. */
const crossing: Scenario = {
  ...amqpScenario(async (context) => {
    const { name, ledger, lockMs } = context;
    await createQueue(context, name, { 'queue.lock.ms': lockMs, 'queue.dead.letter': 'drop' });
    const queue = ledger.queue(name);
    const subscription = subscriptionTo(context, queue);
    const { source } = subscription;
    const plan = { ...planFor(queue, 900), topic: name, delays: true };
    spawnProducer(context, 'from-amqp1', { ...planFor(queue, 300), delays: true });
    startPublisher(context, 'from-amqp', () => toQueue(queue), { everyMs: 900 });
    context.task('from-stomp', (user) => produceOverStomp(context, user, plan));
    context.task('from-native', (user) => produceNatively(context, user, plan, 'queue'));
    spawnConsumer(context, 'to-amqp1', subscription);
    const other = context.random.below(3);
    if (other === 0) startConsumer(context, 'to-amqp', queue, { verdict: anyVerdict, isErratic: true });
    else if (other === 1) context.spawn('to-stomp', (user) => consumeOverStomp(context, user, { source }));
    else context.spawn('to-http', (user) => consumeOverHttp(context, user, { source }));
  }),
  protocols: ['amqp', 'stomp'],
};

/** The bank of `transfers`, with two AMQP 1.0 movers. */
const transfers = amqpScenario(async (context) => {
  startMovers(context, await openAccounts(context), { mover1: moveOverAmqp1, mover2: moveOverAmqp1 });
});

export const AMQP1_SCENARIOS: Readonly<Record<string, Scenario>> = {
  'amqp1-work': work,
  'amqp1-churn': churn,
  'amqp1-topics': topics,
  'amqp1-crossing': crossing,
  'amqp1-transfers': transfers,
};
