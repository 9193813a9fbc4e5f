/** A stream that is fed by a binding and by dead letters. The ledger sees each of its readers as a queue of its own. */
import type { TrackedMessage, TrackedQueue } from '../ledger/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import { AmqpUser, amqpScenario } from './amqp-user.ts';
import { argumentTable } from './channel.ts';
import type { Received } from './channel.ts';
import { startConsumer, startPublisher, toQueue } from './programs.ts';

/** Like an application that stores its offset, it resumes behind the last message that it got. */
async function readForever(
  amqp: AmqpUser,
  view: TrackedQueue,
  offsets: Map<TrackedMessage, number>,
  workMs: number,
): Promise<never> {
  const { context, user } = amqp;
  const { ledger, health } = context;
  const mayBeCut = (): boolean => health.mayBeUnsynced(0, Infinity);
  let next = 0;
  let hasRewound = false;
  for (;;) {
    const channel = await amqp.channel();
    // A power loss may have shortened the log, so that its offsets are used again.
    if (mayBeCut() && !hasRewound) [next, hasRewound] = [0, true];
    const onDelivery = async (received: Received): Promise<void> => {
      const { message } = received.delivery;
      const offset = Number(received.headers.get('x-stream-offset')?.value);
      if (!(offset >= next)) ledger.report('A6', `${user.name} got offset ${offset} of ${view.name} after ${next - 1}`);
      if ((offsets.get(message) ?? offset) !== offset && !mayBeCut())
        ledger.report('A2', `${message.id} is in ${view.name} at the offsets ${offsets.get(message)} and ${offset}`);
      offsets.set(message, offset);
      next = offset + 1;
      if (context.isBusy()) await user.pause(workMs);
      channel.settle(received, 'ack');
      if (context.isBusy() && user.oneIn(40)) await (user.oneIn(2) ? channel.close() : amqp.disconnect('reset'));
    };
    const start = { 'x-stream-offset': next === 0 ? 'first' : next };
    await channel.consume(view, user.pick(1, 3, 50), (received) => void onDelivery(received), start);
    await channel.ended;
    // Its offset has moved past these, so they count as processed.
    for (const { delivery } of channel.held.values()) delivery.settle('ack');
    await user.pause(100);
  }
}

function startReaders(context: ScenarioContext, stream: string): readonly TrackedQueue[] {
  const offsets = new Map<TrackedMessage, number>();
  return Object.entries({ quick: 0, slow: 300 }).map(([name, workMs]) => {
    const view = context.ledger.queue(stream, { topic: null });
    context.spawn(name, (user) => readForever(new AmqpUser(context, user), view, offsets, workMs));
    return view;
  });
}

export const streams = amqpScenario(async (context) => {
  const admin = new AmqpUser(context, 'setup');
  const queue = `${context.name}.events`;
  const exchange = await admin.exchange('all', 'fanout');
  await admin.ensure('queue.declare', { queue, durable: true, arguments: argumentTable({ 'x-queue-type': 'stream' }) });
  await admin.ensure('queue.bind', { queue, exchange });
  const views = startReaders(context, queue);
  const deadLetter = views.map((view) => ({ queue: view }));
  const jobs = await admin.queue('jobs', { 'x-dead-letter-exchange': exchange }, { deadLetter });
  const next = ({ user }: AmqpUser): ReturnType<typeof toQueue> =>
    user.pick(toQueue(jobs), { to: views, routingKey: queue }, { to: views, exchange, routingKey: '' });
  startPublisher(context, 'publisher', next, { everyMs: 150 });
  startConsumer(context, 'worker', jobs, { verdict: (_received, { user }) => user.pick('ack', 'reject') });
});
