/** The STOMP scenarios. STOMP creates their queues, so they have ActiveMQ's policy. */
import type { StompClient, StompHeaders } from '../../wire/index.ts';
import type { Timeline, TrackedQueue } from '../ledger/index.ts';
import { checkRefusal, checkSoon, compose, GroupOrder, Source } from '../programs/index.ts';
import type { SendPlan } from '../programs/index.ts';
import type { Scenario, ScenarioContext } from '../scenario.ts';
import { untilClosed } from '../user.ts';
import type { User } from '../user.ts';
import { consumeOverStomp } from './consumer.ts';
import type { StompSubscription } from './consumer.ts';
import { failureOf, produceOverStomp, sendOverStomp, STOMP } from './producer.ts';

/** Above the default `max.message.bytes` of a topic. */
const LARGE_BYTES = 1_100_000;
const PROMPT_MS = 2000;

async function logIn(user: User, headers: StompHeaders = {}): Promise<StompClient> {
  const client = await user.connect(...STOMP);
  await client.logIn(headers);
  return client;
}

function spawnConsumer(context: ScenarioContext, name: string, subscription: StompSubscription): void {
  context.spawn(name, (user) => consumeOverStomp(context, user, subscription));
}

/** Sends some messages, and settles them once a new subscriber holds them all. */
async function holdAll(
  context: ScenarioContext,
  plan: SendPlan,
  queue: TrackedQueue,
  count: number,
  command: 'ACK' | 'NACK',
): Promise<void> {
  const user = context.user('first');
  const client = await logIn(user);
  const consumer = queue.consumer(user.name);
  const settles: (() => Promise<unknown>)[] = [];
  client.onFrame = ({ headers, body }) => {
    const delivery = consumer.received(Buffer.from(body), headers);
    settles.push(() => {
      delivery?.settle(command === 'ACK' ? 'ack' : 'reject');
      return client.request(command, { id: headers['ack'] ?? '' });
    });
  };
  const batch = Array.from({ length: count }, () => compose(context, user, plan));
  await sendOverStomp(client, plan.topic, batch);
  await client.request('SUBSCRIBE', { id: 1, destination: plan.topic, ack: 'client-individual' });
  await checkSoon(context, user, PROMPT_MS, `it held ${count} messages of one group`, () => settles.length >= count);
  for (const settle of settles.splice(0)) await settle();
  consumer.close();
  await client.request('DISCONNECT');
}

/** Competing consumers, some with selectors. NACK leads to ActiveMQ.DLQ, also for a message that a default topic would refuse. */
export const stompQueue: Scenario = {
  protocols: ['stomp'],
  async start(context) {
    const { name, ledger, random } = context;
    const deadLetters = ledger.queue('ActiveMQ.DLQ');
    const queue = ledger.queue(name, { deadLetter: [{ queue: deadLetters }] });
    // No message can be larger than a segment, and most seeds have tiny ones.
    const isLarge = context.stage.cluster.config(1).topics.segmentBytes > 2 * LARGE_BYTES;
    const first = { to: [queue], ...(isLarge && { bytes: LARGE_BYTES }) };
    await holdAll(context, { topic: name, everyMs: 0, next: () => first }, queue, 1, 'NACK');
    const next = (user: User) => ({ to: [queue], tag: user.pick('a', 'b') });
    const destination = (): string => (random.below(2) === 0 ? name : `/amq/queue/${name}`);
    const plan = { topic: destination(), everyMs: 240, delays: true, next };
    context.task('producer', (user) => produceOverStomp(context, user, plan));
    const selects = random.below(2) === 0;
    for (const tag of ['a', 'b']) {
      const options = { topic: destination(), rejects: true, ...(selects && { tag }) };
      spawnConsumer(context, tag, { source: new Source(context, queue, options) });
    }
    spawnConsumer(context, 'dead-letters', { source: new Source(context, deadLetters) });
  },
};

/** JMSXGroupID: a consumer gets the messages of a group in order, without acknowledging each before the next. */
export const stompGroups: Scenario = {
  protocols: ['stomp'],
  async start(context) {
    const { name, ledger } = context;
    const queue = ledger.queue(name);
    await holdAll(context, { topic: name, everyMs: 0, next: () => ({ to: [queue], group: 'first' }) }, queue, 3, 'ACK');
    const { onSend, onDelivery } = new GroupOrder(context, queue, true);
    const next = (user: User) => ({ to: [queue], group: user.pick('x', 'y', 'z') });
    context.task('producer', (user) => produceOverStomp(context, user, { topic: name, everyMs: 300, next, onSend }));
    for (const each of ['a', 'b']) spawnConsumer(context, each, { source: new Source(context, queue, { onDelivery }) });
  },
};

function durable(context: ScenarioContext, name: string, tag?: string): StompSubscription {
  const queue = context.ledger.queue(`stomp-durable.${name}.news`);
  return {
    source: new Source(context, queue, { topic: '/topic/VirtualTopic.*', ...(tag !== undefined && { tag }) }),
    login: { 'client-id': name },
    headers: { 'activemq.subscriptionName': 'news' },
  };
}

/** Subscribes and leaves at once, or deletes the subscription. Resolves to whether the broker confirmed it. */
async function change(
  context: ScenarioContext,
  user: User,
  { source, login, headers }: StompSubscription,
  command: 'SUBSCRIBE' | 'UNSUBSCRIBE',
): Promise<boolean> {
  const since = context.ledger.now();
  const client = await user.connect(...STOMP);
  const selector = source.tag === undefined ? {} : { selector: `tag = '${source.tag}'` };
  const fields = { id: 1, destination: source.topic, ack: 'client', ...selector, ...headers };
  const work = async (): Promise<string | null> =>
    failureOf(await client.logIn(login)) ??
    failureOf(await client.request(command, fields)) ??
    failureOf(await client.request('DISCONNECT'));
  const failure = await untilClosed(work().then((reason) => ({ reason })));
  client.destroy();
  if (failure?.reason != null) checkRefusal(context, since, `${command} of ${user.name} failed (${failure.reason})`);
  return failure?.reason === null;
}

/** Uses a durable subscription for a while, deletes it, and creates it again. It ends subscribed. */
async function comeAndGo(
  context: ScenarioContext,
  user: User,
  subscription: StompSubscription,
  exists: Timeline<boolean>,
): Promise<void> {
  const { ledger } = context;
  for (;;) {
    const until = ledger.now() + user.pick(300, 1500);
    await consumeOverStomp(context, user, { ...subscription, goesOn: () => !context.isBusy() || ledger.now() < until });
    const deletion = [exists.set(false), subscription.source.queue.remove('delete')];
    if (await change(context, user, subscription, 'UNSUBSCRIBE')) for (const each of deletion) each.done();
    await user.pause(200);
    const creation = exists.set(true);
    if (await change(context, user, subscription, 'SUBSCRIBE')) creation.done();
  }
}

/**
 * A topic with a virtual topic's queue and three durable subscriptions. One has a selector, one comes and goes, and one is to
 * the topic's exchange.
 */
export const stompTopics: Scenario = {
  protocols: ['stomp'],
  async start(context) {
    const { ledger } = context;
    const virtual = { source: new Source(context, ledger.queue('Consumer.A.VirtualTopic.news')) };
    const [picky, passing] = [durable(context, 'picky', 'a'), durable(context, 'passing')];
    const viaExchange = '/exchange/amq.topic/VirtualTopic.news';
    const relay = {
      source: new Source(context, ledger.queue('relay'), { topic: viaExchange }),
      headers: { 'x-queue-name': 'relay', durable: true, exclusive: false, 'auto-delete': false },
    };
    const setup = context.user('setup');
    for (const each of [virtual, picky, passing, relay]) await change(context, setup, each, 'SUBSCRIBE');
    const exists = ledger.condition(true);
    const next = (user: User) => {
      const tag = user.pick('a', 'b');
      const always = [virtual, relay, ...(tag === 'a' ? [picky] : [])].map(({ source }) => source.queue);
      return { tag, to: [...always, { queue: passing.source.queue, when: [exists] }] };
    };
    const plan = { topic: setup.pick('/topic/VirtualTopic.news', viaExchange), everyMs: 400, next };
    context.task('producer', (user) => produceOverStomp(context, user, plan));
    spawnConsumer(context, 'virtual', virtual);
    spawnConsumer(context, 'picky', picky);
    spawnConsumer(context, 'relay', relay);
    context.spawn('passing', (user) => comeAndGo(context, user, passing, exists));
  },
};
