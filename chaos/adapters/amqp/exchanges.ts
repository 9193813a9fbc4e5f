/** Hash exchanges, and queues that dead-letter the publishes that they refuse. */
import type { Route, TrackedMessage, TrackedQueue } from '../ledger/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import { AmqpUser, amqpScenario, deadLettersTo } from './amqp-user.ts';
import { burst, startConsumer, startPublisher, startRounds } from './programs.ts';
import type { Outgoing } from './programs.ts';

const KEYS = [...'abcdefgh'];

/** A route that a message may or may not take. The scenario checks the rest. */
function uncertain({ ledger }: ScenarioContext, queue: TrackedQueue): Route {
  const isOpen = ledger.condition(false);
  isOpen.set(true);
  return { queue, when: [isOpen] };
}

/** Learns the queue of each key, by sending one message with it. */
async function probe(
  admin: AmqpUser,
  queues: readonly TrackedQueue[],
  addressOf: (key: string) => Omit<Outgoing, 'to'>,
): Promise<readonly TrackedQueue[]> {
  const { context } = admin;
  const to = queues.map((queue) => uncertain(context, queue));
  const sent = await burst(admin, await admin.channel(), KEYS.length, (index) => ({
    ...addressOf(KEYS[index] ?? ''),
    to,
  }));
  const placesOf = (message: TrackedMessage): TrackedQueue[] => queues.filter((queue) => queue.isAcked(message));
  await context.expect('each key has reached exactly one queue', () =>
    sent.every((each) => placesOf(each).length === 1),
  );
  return sent.flatMap(placesOf);
}

/** One of three queues is unbound and bound again. With the same bindings, a key reaches the same queue on every node. */
export const hashed = amqpScenario(async (context) => {
  const { ledger } = context;
  const admin = new AmqpUser(context, 'setup');
  const type = admin.user.pick('x-consistent-hash', 'x-modulus-hash');
  const byHeader = type === 'x-consistent-hash' && admin.user.oneIn(2);
  const exchange = await admin.exchange('shards', type, byHeader ? { 'hash-header': 'shard' } : {});
  const addressOf = (key: string): Omit<Outgoing, 'to'> => ({
    exchange,
    routingKey: byHeader ? '' : key,
    headers: { shard: key },
  });
  const queues = [await admin.queue('a'), await admin.queue('b'), await admin.queue('c')] as const;
  const passing = admin.user.pick(...queues);
  const binding = { queue: passing.name, exchange, routingKey: '2' };
  for (const queue of queues) startConsumer(context, queue.name.slice(-1), queue);
  for (const queue of queues) await admin.bind(queue, exchange, queue === passing ? '2' : '1');
  const whileBound = await probe(admin, queues, addressOf);
  await admin.ensure('queue.unbind', binding);
  const whileUnbound = await probe(
    admin,
    queues.filter((queue) => queue !== passing),
    addressOf,
  );
  const moves = (queue: TrackedQueue, index: number): boolean => queue !== passing && queue !== whileUnbound[index];
  if (type === 'x-consistent-hash' && whileBound.some(moves))
    ledger.report('A3', `unbinding ${passing.name} moved a key between the other queues`);
  const [isBound, isUnbound] = [ledger.condition(false), ledger.condition(true)];
  const next = ({ user }: AmqpUser): Outgoing => {
    const index = user.random.below(KEYS.length);
    const [bound = passing, unbound = passing] = [whileBound[index], whileUnbound[index]];
    const either = [
      { queue: bound, when: [isBound] },
      { queue: unbound, when: [isUnbound] },
    ];
    return { ...addressOf(KEYS[index] ?? ''), to: bound === unbound ? [bound] : either, mandatory: true };
  };
  startPublisher(context, 'publisher', next);
  startRounds(context, 'binder', 400, async (amqp) => {
    const binds = !isBound.latest;
    const opposite = isUnbound.set(!binds);
    const outcome = await amqp.attempt(isBound.set(binds), binds ? 'queue.bind' : 'queue.unbind', binding);
    if (outcome !== 'unknown') opposite[outcome]();
    const channel = await amqp.channel();
    await burst(amqp, channel, 4, () => next(amqp));
    await channel.close();
  });
});

/** `reject-publish-dlx`: a message ends in the queue or among its dead letters, and never in both. */
export const refusedDeadLetters = amqpScenario(async (context) => {
  const { ledger, health } = context;
  const admin = new AmqpUser(context, 'setup');
  const dead = await admin.queue('dead');
  const { values, rules } = deadLettersTo(dead);
  const lengthMax = admin.user.pick(1, 3);
  const limit = { 'x-max-length': lengthMax, 'x-overflow': 'reject-publish-dlx' };
  const jobs = await admin.queue('jobs', { ...values, ...limit }, { ...rules, lengthMax });
  const outgoing = { routingKey: jobs.name, to: [jobs, uncertain(context, dead)] };
  startConsumer(context, 'worker', jobs, { prefetch: 1 });
  startConsumer(context, 'undertaker', dead);
  context.task('publisher', async (user) => {
    const amqp = new AmqpUser(context, user);
    const sent: TrackedMessage[] = [];
    while (context.isBusy()) {
      const channel = await amqp.channel();
      sent.push(...(await burst(amqp, channel, lengthMax + user.pick(0, 2, 6), () => outgoing)));
      await channel.close();
      await user.pause(400);
    }
    const isOwed = ({ outcome, sentAt, resolvedAt }: TrackedMessage): boolean =>
      outcome === 'failed' && health.isCalm(sentAt, resolvedAt) && !health.mayBeUnsynced(sentAt, resolvedAt);
    await context.expect(`${dead.name} has the messages that ${jobs.name} refused`, () =>
      sent.every((message) => dead.isAcked(message) || !isOwed(message)),
    );
    for (const message of sent.filter((each) => dead.deliveries.has(each)))
      if (message.outcome === 'confirmed' || jobs.deliveries.has(message))
        ledger.report('A3', `${message.id} was dead-lettered although ${jobs.name} accepted it`);
  });
});
