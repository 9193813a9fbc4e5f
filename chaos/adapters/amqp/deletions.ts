/** Queues that are deleted on request, on a condition or automatically, while messages arrive and leave. */
import type { TrackedMessage, TrackedQueue } from '../ledger/index.ts';
import { AmqpUser, amqpScenario, deadLettersTo, PRECONDITION_FAILED } from './amqp-user.ts';
import type { Channel } from './channel.ts';
import { burst, consumeForever, send, startConsumer, startPublisher, startRounds, toQueue } from './programs.ts';

const isDecided = ({ outcome }: TrackedMessage): boolean => outcome === 'confirmed' || outcome === 'refused';

/** Leaves a queue, which may still exist, to a consumer. */
function abandon(janitor: AmqpUser, queue: TrackedQueue): void {
  void consumeForever(janitor, queue, { mayVanish: true });
}

async function ackAll(channel: Channel, queue: TrackedQueue): Promise<void> {
  for (let received = await channel.get(queue); received !== null; received = await channel.get(queue))
    channel.settle(received, 'ack');
  await channel.close();
}

/** A deletion races with mandatory publishes. The name is used again, unless a request may still be on its way. */
export const recreate = amqpScenario((context) => {
  const [publisher, janitor] = [new AmqpUser(context, 'publisher'), new AmqpUser(context, 'janitor')];
  let generation = 1;
  startRounds(context, 'admin', 250, async (admin) => {
    const { user } = admin;
    const since = context.ledger.now();
    const queue = await admin.queue(`jobs${generation}`);
    const channel = await publisher.channel();
    const ifEmpty = !user.oneIn(3);
    const first = user.oneIn(3) ? [await send(publisher, channel, toQueue(queue))] : [];
    channel.onReturn = (message) => message.refused('');
    const racing = publisher.user
      .pause(1)
      .then(() => burst(publisher, channel, 2, () => ({ ...toQueue(queue), mandatory: true })));
    await user.pause(0.5);
    const removal = queue.remove(ifEmpty ? 'delete-if-empty' : 'delete');
    const outcome = await admin.attempt(
      removal,
      'queue.delete',
      { queue: queue.name, ifEmpty },
      ifEmpty ? [PRECONDITION_FAILED] : [],
    );
    const messages = [...first, ...(await racing)];
    await channel.close();
    const isCertain = (): boolean => messages.every(isDecided) && context.health.isCalm(since, context.ledger.now());
    if (outcome === 'refused' && isCertain()) await ackAll(await admin.channel(), queue);
    if (outcome === 'done' && isCertain()) return;
    const isGone =
      outcome === 'refused' &&
      isCertain() &&
      (await admin.attempt(queue.remove('delete-if-empty'), 'queue.delete', { queue: queue.name, ifEmpty }, [])) ===
        'done';
    if (isGone && isCertain()) return;
    generation += 1;
    abandon(janitor, queue);
  });
  return Promise.resolve();
});

/** A consumer rejects its messages, and then its queue goes away. The dead letters must still arrive. */
export const rejectAndLeave = amqpScenario(async (context) => {
  const janitor = new AmqpUser(context, 'janitor');
  const dead = await janitor.queue('dead');
  const { values, rules } = deadLettersTo(dead);
  startConsumer(context, 'undertaker', dead);
  startRounds(context, 'worker', 400, async (amqp, round) => {
    const how = amqp.user.pick('auto-delete', 'auto-delete', 'if-empty', 'if-unused', 'expires');
    const expires = how === 'expires' ? { 'x-expires': 300 } : {};
    const queue = await amqp.queue(`jobs${round}`, { ...values, ...expires }, rules, {
      autoDelete: how === 'auto-delete',
    });
    const channel = await amqp.channel();
    channel.onReturn = (message) => message.refused('');
    const consumerTag = await channel.consume(queue, 0, (received) => channel.settle(received, 'reject'));
    const sent = await burst(amqp, channel, 3, () => ({ ...toQueue(queue), mandatory: true }));
    const deadline = context.ledger.now() + 1000;
    while (sent.some((message) => !queue.deliveries.has(message)) && context.ledger.now() < deadline)
      await amqp.user.sleep(0.2 + (context.ledger.now() - deadline + 1000) / 2);
    const removal = queue.remove(how === 'if-empty' ? 'delete-if-empty' : 'auto-delete');
    if (consumerTag !== null) await channel.call('basic.cancel', { consumerTag });
    const conditions = { ifEmpty: how === 'if-empty', ifUnused: how === 'if-unused' };
    channel.expectedErrors.add(PRECONDITION_FAILED);
    if (how.startsWith('if-') && (await channel.call('queue.delete', { queue: queue.name, ...conditions })) !== null)
      removal.done();
    await channel.close();
    if (
      sent.some((message) => !queue.deliveries.has(message)) ||
      !context.health.isCalm(deadline - 1000, context.ledger.now())
    )
      abandon(janitor, queue);
  });
});

/** An auto-delete queue and an expiring one must stay while they have a consumer, and so must one that is deleted only if unused. */
export const inUse = amqpScenario(async (context) => {
  const { ledger, health } = context;
  const admin = new AmqpUser(context, 'setup');
  const how = admin.user.pick('auto-delete', 'expires', 'if-unused');
  const queue = await admin.queue(
    'jobs',
    how === 'expires' ? { 'x-expires': 400 } : {},
    {},
    { autoDelete: how === 'auto-delete' },
  );
  const since = ledger.now();
  let isLeft = false;
  const mayBeUnused = (): void => {
    if (!isLeft) queue.remove('auto-delete');
    isLeft = true;
  };
  await new Promise((onAttached) => startConsumer(context, 'worker', queue, { mayVanish: true, onAttached }));
  context.task('watcher', async (user) => {
    while (context.isBusy() && health.isCalm(since, ledger.now())) await user.sleep(100);
    if (!health.isCalm(since, ledger.now())) mayBeUnused();
  });
  startPublisher(context, 'publisher', () => toQueue(queue));
  startRounds(context, 'visitor', 400, async (amqp) => {
    if (how === 'if-unused')
      return amqp.attempt(null, 'queue.delete', { queue: queue.name, ifUnused: true }, [PRECONDITION_FAILED]);
    const channel = await amqp.channel();
    await channel.consume(queue, 1, (received) => channel.settle(received, 'ack'));
    await amqp.user.pause(100);
    return channel.close();
  });
});

/** An exclusive queue gets its copies from any node while its connection lasts. The durable queue beside it gets all of them. */
export const exclusive = amqpScenario(async (context) => {
  const { ledger, health } = context;
  const publisher = new AmqpUser(context, 'publisher');
  const exchange = await publisher.exchange('events', 'direct');
  const archive = await publisher.queue('archive');
  startConsumer(context, 'archivist', archive);
  startRounds(context, 'listener', 300, async (amqp, round) => {
    const since = ledger.now();
    const routingKey = `${context.name}.own${round}`;
    const queue = ledger.queue(routingKey, { topic: null });
    await publisher.bind(archive, exchange, routingKey);
    const channel = await amqp.channel();
    await channel.call('queue.declare', { queue: queue.name, exclusive: true });
    await channel.call('queue.bind', { queue: queue.name, exchange, routingKey });
    await channel.consume(queue, 2, (received) =>
      channel.settle(received, received.redelivered ? 'ack' : amqp.user.pick('ack', 'nack-requeue')),
    );
    const own = await publisher.channel();
    const sent = await burst(publisher, own, 4, () => ({ exchange, routingKey, to: [archive, queue] }));
    await own.close();
    const mayBeLost = (): boolean => !channel.isOpen || !health.isCalm(since, ledger.now());
    await context.expect(
      `the exclusive queue ${queue.name} has delivered its messages`,
      () => mayBeLost() || sent.every((message) => queue.isAcked(message)),
    );
    queue.remove('delete');
    await amqp.disconnect(amqp.user.pick('close', 'reset'));
  });
});

/** A server-named queue gets replies from any node as soon as it is declared or bound, whether its entry is in the table or not. */
export const replies = amqpScenario(async (context) => {
  const { ledger, health } = context;
  const server = new AmqpUser(context, 'server');
  const exchange = await server.exchange('replies', 'direct');
  startRounds(context, 'caller', 150, async (amqp) => {
    const since = ledger.now();
    const [channel, own] = [await amqp.channel(), await server.channel()];
    const declared = await channel.call('queue.declare', { queue: '', exclusive: true });
    if (declared?.name !== 'queue.declare-ok') return own.close();
    const queue = ledger.queue(declared.queue, { topic: null });
    const address = { exchange: amqp.user.pick('', exchange), routingKey: queue.name };
    const mayBeLost = (): boolean => !channel.isOpen || !health.isCalm(since, ledger.now());
    if (address.exchange !== '') await channel.call('queue.bind', { queue: queue.name, ...address });
    await channel.consume(queue, 2, (received) => channel.settle(received, 'ack'));
    const sent = await burst(server, own, 2, () => ({ ...address, to: [queue] }));
    await own.close();
    await context.expect(
      `the reply queue ${queue.name} has delivered its messages`,
      () => mayBeLost() || sent.every((message) => message.outcome !== 'confirmed' || queue.isAcked(message)),
    );
    queue.remove('delete');
    return amqp.disconnect(amqp.user.pick('close', 'reset'));
  });
});
