/** Exchanges whose bindings change while messages pass, and delayed exchanges. */
import type { Route, Timeline, TrackedQueue } from '../ledger/index.ts';
import { AmqpUser, amqpScenario } from './amqp-user.ts';
import { argumentTable } from './channel.ts';
import { burst, consumeForever, startConsumer, startPublisher, startRounds, toQueue } from './programs.ts';
import type { Outgoing, PublisherOptions } from './programs.ts';

const KEYS = ['a', 'a.b', 'a.b.c', 'b.b'] as const;
const UNBOUND_KEY = 'z';
/** Each topic pattern with the keys that it matches. */
const PATTERNS = { 'a.#': ['a', 'a.b', 'a.b.c'], '*.b': ['a.b', 'b.b'], '#.c': ['a.b.c'], 'a.*': ['a.b'] } as const;

interface Binding {
  readonly queue: TrackedQueue;
  readonly key: string;
  readonly matches: readonly string[];
  readonly isBound: Timeline<boolean>;
}

export const bindings = amqpScenario(async (context) => {
  const { ledger } = context;
  const admin = new AmqpUser(context, 'setup');
  const { user } = admin;
  const type = user.pick('topic', 'topic', 'direct', 'fanout', 'headers');
  const inner = await admin.exchange('inner', type);
  const exchange = user.oneIn(2) ? inner : await admin.exchange('outer', 'fanout');
  if (exchange !== inner) await admin.ensure('exchange.bind', { source: exchange, destination: inner });
  const all: Binding[] = [];
  for (const name of ['left', 'right']) {
    const queue = await admin.queue(name);
    startConsumer(context, name, queue);
    const keys =
      type === 'topic'
        ? Object.entries(PATTERNS)
        : KEYS.map((key) => [key, type === 'fanout' ? [...KEYS, UNBOUND_KEY] : [key]] as const);
    for (const [key, matches] of keys) all.push({ queue, key, matches, isBound: ledger.condition(false) });
  }
  const next = (amqp: AmqpUser): Outgoing => {
    const key = amqp.user.pick<string>(...KEYS, UNBOUND_KEY);
    const to = all
      .filter(({ matches }) => matches.includes(key))
      .map(({ queue, isBound }): Route => ({ queue, when: [isBound] }));
    return { exchange, routingKey: key, headers: { kind: key }, to, mandatory: amqp.user.oneIn(2) };
  };
  const options: PublisherOptions = {
    onOutcome: ({ id, outcome, routes, sentAt, resolvedAt }, { mandatory }) => {
      const mayBeRouted = routes.some(({ when }) => when?.[0]?.possible(sentAt, resolvedAt).includes(true));
      if (mandatory === true && outcome === 'confirmed' && !mayBeRouted)
        ledger.report('A1', `${id} had no route, and was not returned`);
    },
    everyMs: 300,
  };
  for (const mode of ['confirm', 'tx'] as const) startPublisher(context, mode, next, { ...options, mode });
  const follower = new AmqpUser(context, 'follower');
  startRounds(context, 'binder', 150, async (amqp) => {
    const { queue, key, isBound } = all[amqp.user.random.below(all.length)] as Binding;
    const values = argumentTable(type === 'headers' ? { 'x-match': 'all', kind: key } : {});
    const channel = await follower.channel();
    const binds = !isBound.latest;
    await amqp.attempt(isBound.set(binds), binds ? 'queue.bind' : 'queue.unbind', {
      queue: queue.name,
      exchange: inner,
      routingKey: key,
      arguments: values,
    });
    // A confirmed change holds on every node at once.
    await burst(follower, channel, 2, () => next(follower));
    await channel.close();
  });
});

/** One queue behind a delayed exchange is full until the others have had their messages. */
export const delayed = amqpScenario(async (context) => {
  const admin = new AmqpUser(context, 'setup');
  const delayedExchange = (name: string): Promise<string> =>
    admin.exchange(name, 'x-delayed-message', { 'x-delayed-type': 'fanout' });
  const [first, second] = [await delayedExchange('first'), await delayedExchange('second')];
  const [beside, apart] = [await admin.queue('beside'), await admin.queue('apart')];
  const lengthMax = admin.user.pick(2, 10_000);
  const slow = await admin.queue('slow', { 'x-max-length': lengthMax, 'x-overflow': 'reject-publish' }, { lengthMax });
  await admin.bind(beside, first);
  await admin.bind(slow, first);
  await admin.bind(apart, second);
  for (const [name, queue] of Object.entries({ beside, apart })) startConsumer(context, name, queue);
  const next = ({ user }: AmqpUser): Outgoing => ({
    ...(user.oneIn(2) ? { exchange: first, to: [beside, slow] } : { exchange: second, to: [apart] }),
    routingKey: '',
    delayMs: user.pick(20, 300, 1500),
  });
  const waiting: (() => boolean)[] = [];
  startPublisher(context, 'publisher', next, {
    onOutcome: (message, { exchange }) => {
      const queue = exchange === first ? beside : apart;
      const mayBeLost = (): boolean => context.health.mayBeUnsynced(message.sentAt, Infinity);
      if (message.outcome === 'confirmed') waiting.push(() => queue.isAcked(message) || mayBeLost());
    },
  });
  context.spawn('slow', async (user) => {
    const amqp = new AmqpUser(context, user);
    while (context.isBusy()) await user.sleep(250);
    await context.expect(`the queues beside the full ${slow.name} have their delayed messages`, () =>
      waiting.every((holds) => holds()),
    );
    await consumeForever(amqp, slow);
  });
});

/** Dead letters go through a fanout exchange to one queue that is always there, and to one that is full, deleted or declared late. */
export const deadLetterTargets = amqpScenario(async (context) => {
  const { ledger } = context;
  const admin = new AmqpUser(context, 'setup');
  const trouble = admin.user.pick('full', 'deleted', 'late');
  const exchange = await admin.exchange('dead', 'fanout');
  const limit = trouble === 'full' ? { 'x-max-length': 2, 'x-overflow': 'reject-publish' } : {};
  const troubled = await admin.queue('troubled', limit);
  const targets = trouble === 'late' ? [troubled] : [await admin.queue('steady'), troubled];
  for (const queue of trouble === 'late' ? [] : targets) await admin.bind(queue, exchange);
  const atLeastOnce = {
    'x-queue-type': 'quorum',
    'x-dead-letter-strategy': 'at-least-once',
    'x-overflow': 'reject-publish',
    'x-delivery-limit': -1,
  };
  const values = { 'x-dead-letter-exchange': exchange, ...(trouble === 'late' && atLeastOnce) };
  const jobs = await admin.queue('jobs', values, { deadLetter: targets.map((queue) => ({ queue })) });
  const rejected = await burst(admin, await admin.channel(), 4, () => toQueue(jobs));
  startPublisher(context, 'publisher', () => toQueue(jobs));
  startConsumer(context, 'worker', jobs, {
    verdict: ({ delivery }, { user }) => (rejected.includes(delivery.message) || user.oneIn(2) ? 'reject' : 'ack'),
  });
  const [steady = troubled] = targets;
  if (steady !== troubled) startConsumer(context, 'steady', steady);
  context.task('admin', async (user) => {
    const amqp = new AmqpUser(context, user);
    await user.pause(700);
    if (trouble === 'late') await amqp.bind(troubled, exchange);
    else if (trouble === 'deleted') {
      // It stays deleted, so the removal has no end.
      troubled.remove('delete');
      await amqp.attempt(null, 'queue.delete', { queue: troubled.name });
    } else {
      const isArrived = (): boolean =>
        rejected.every((message) => steady.isAcked(message) || jobs.isAcked(message)) ||
        context.health.mayBeUnsynced(0, ledger.now());
      await context.expect(`${steady.name} has its dead letters, although ${troubled.name} is full`, isArrived);
    }
    void consumeForever(amqp, troubled, { mayVanish: trouble === 'deleted' });
  });
});
