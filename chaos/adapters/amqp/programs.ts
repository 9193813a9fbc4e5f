/** The publishers and consumers that most AMQP scenarios are made of. */
import type { SendOptions, TrackedMessage, TrackedQueue } from '../ledger/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import { AmqpUser, NOT_FOUND } from './amqp-user.ts';
import type { Address, Arguments, Channel, ChannelMode, Received, Verdict } from './channel.ts';

export type Outgoing = Omit<SendOptions, 'from'> & Address;

export const toQueue = (queue: TrackedQueue): Outgoing => ({ to: [queue], routingKey: queue.name });

/** Resolves when the message has an outcome. */
export async function send({ context, user }: AmqpUser, channel: Channel, outgoing: Outgoing): Promise<TrackedMessage> {
  const message = context.ledger.send({ from: user.name, bytes: context.bytes, ...outgoing });
  await channel.publish(message, outgoing);
  return message;
}

export function burst(
  amqp: AmqpUser,
  channel: Channel,
  count: number,
  next: (index: number) => Outgoing,
): Promise<readonly TrackedMessage[]> {
  return Promise.all(Array.from({ length: count }, (_, index) => send(amqp, channel, next(index))));
}

/** In any of the ways in which real programs end a channel. */
async function endChannel(amqp: AmqpUser, channel: Channel): Promise<void> {
  const how = amqp.user.pick('channel', 'close', 'reset', 'missing exchange', 'unknown tag', 'missing queue');
  if (how === 'channel') await channel.close();
  else if (how === 'close' || how === 'reset') await amqp.disconnect(how);
  else await channel.provokeError(how);
}

export interface PublisherOptions {
  readonly everyMs?: number;
  readonly mode?: ChannelMode;
  readonly onOutcome?: (message: TrackedMessage, outgoing: Outgoing) => void;
}

/** Publishes small bursts until the drain. */
export function startPublisher(
  context: ScenarioContext,
  name: string,
  next: (amqp: AmqpUser) => Outgoing,
  options: PublisherOptions = {},
): void {
  const { everyMs = 200, onOutcome } = options;
  context.task(name, async (user) => {
    const amqp = new AmqpUser(context, user);
    while (context.isBusy()) {
      const mode = options.mode ?? user.pick('confirm', 'confirm', 'tx');
      const channel = await amqp.channel(mode);
      while (context.isBusy() && channel.isOpen) {
        for (let left = user.pick(1, 1, 2, 5); left > 0; left -= 1) {
          const outgoing = next(amqp);
          void send(amqp, channel, outgoing).then((message) => onOutcome?.(message, outgoing));
        }
        if (user.oneIn(12)) await endChannel(amqp, channel);
        else if (mode === 'tx') await (user.oneIn(4) ? channel.rollback() : channel.commit());
        await user.pause(everyMs);
      }
    }
  });
}

export interface ConsumerOptions {
  /** What it does with a delivery until the drain. Null: it holds the message until then. Default: ack. */
  readonly verdict?: (received: Received, amqp: AmqpUser) => Verdict | null;
  /** Until the drain it also uses transactions, cancels, recovers, provokes channel errors and disconnects. */
  readonly isErratic?: boolean;
  /** The queue may be missing. */
  readonly mayVanish?: boolean;
  /** 0: no limit. */
  readonly prefetch?: number;
  readonly values?: Arguments;
  /** Called for each channel, once the consumer is attached. */
  readonly onAttached?: (channel: Channel) => void;
}

export function startConsumer(
  context: ScenarioContext,
  name: string,
  queue: TrackedQueue,
  options: ConsumerOptions = {},
): void {
  context.spawn(name, (user) => consumeForever(new AmqpUser(context, user), queue, options));
}

/** Reconnects whenever its channel ends. */
export async function consumeForever(
  amqp: AmqpUser,
  queue: TrackedQueue,
  options: ConsumerOptions = {},
): Promise<never> {
  const { context, user } = amqp;
  const { isErratic = false, mayVanish = false } = options;
  for (;;) {
    const mode = isErratic && user.oneIn(3) ? 'tx' : 'confirm';
    const channel = await amqp.channel(mode);
    if (mayVanish) channel.expectedErrors.add(NOT_FOUND);
    channel.onCancel = () => {
      if (!mayVanish)
        context.ledger.report('A7', `the consumer of ${queue.name} was cancelled, although nobody deleted the queue`);
      void channel.close();
    };
    const onDelivery = (received: Received): void => void handle(amqp, channel, mode, received, options);
    const tag = await channel.consume(queue, options.prefetch ?? user.pick(1, 3, 20, 0), onDelivery, options.values);
    if (tag !== null) options.onAttached?.(channel);
    if (tag !== null && isErratic) await misbehave(amqp, channel, mode, tag);
    await channel.ended;
    await user.pause(tag === null ? 1000 : 30);
  }
}

async function handle(
  amqp: AmqpUser,
  channel: Channel,
  mode: ChannelMode,
  received: Received,
  { verdict, isErratic }: ConsumerOptions,
): Promise<void> {
  const { context, user } = amqp;
  const chosen = context.isBusy() && verdict !== undefined ? verdict(received, amqp) : 'ack';
  if (isErratic === true) await user.pause(8);
  while (chosen === null && context.isBusy()) await user.sleep(250);
  channel.settle(received, chosen ?? 'ack');
  if (mode === 'confirm') return void (user.oneIn(4) && channel.call('basic.qos', { prefetchCount: 1 }));
  if (context.isBusy() && user.oneIn(6)) {
    await channel.rollback();
    channel.settle(received, 'ack');
  }
  await channel.commit();
}

async function misbehave(amqp: AmqpUser, channel: Channel, mode: ChannelMode, consumerTag: string): Promise<void> {
  const { context, user } = amqp;
  await user.pause(400);
  if (mode === 'confirm' && context.isBusy() && user.oneIn(3)) {
    await channel.recover();
    await user.pause(200);
  }
  if (!context.isBusy()) return;
  if (user.oneIn(4)) {
    await channel.call('basic.cancel', { consumerTag });
    await user.pause(10);
  }
  await endChannel(amqp, channel);
}

/** A handler that often fails, and sometimes gives up. */
export function anyVerdict(_: Received, { user }: AmqpUser): Verdict {
  return user.pick('ack', 'ack', 'ack-multiple', 'nack-requeue', 'nack-requeue', 'reject-requeue', 'nack', 'reject');
}

/** Polls with `basic.get` until the drain. */
export function startGetter(context: ScenarioContext, name: string, queue: TrackedQueue): void {
  context.task(name, async (user) => {
    const amqp = new AmqpUser(context, user);
    while (context.isBusy()) {
      const channel = await amqp.channel();
      while (context.isBusy() && channel.isOpen && !user.oneIn(8)) {
        const received = await channel.get(queue);
        await user.pause(100);
        if (received !== null && !user.oneIn(5)) channel.settle(received, anyVerdict(received, amqp));
      }
      await endChannel(amqp, channel);
    }
  });
}

/** Runs `round` again and again until the drain, which waits for the last one. */
export function startRounds(
  context: ScenarioContext,
  name: string,
  everyMs: number,
  round: (amqp: AmqpUser, index: number) => Promise<unknown>,
): void {
  context.task(name, async (user) => {
    const amqp = new AmqpUser(context, user);
    for (let index = 1; context.isBusy(); index += 1) {
      await round(amqp, index);
      await user.pause(everyMs);
    }
  });
}
