/** Fan-outs on nodes that are short of memory for copies, and delayed exchanges that are deleted with their messages. */
import type { ScenarioContext } from '../scenario.ts';
import { AmqpUser, amqpScenario } from './amqp-user.ts';
import { burst, startConsumer, startPublisher, startRounds, toQueue } from './programs.ts';
import type { Outgoing } from './programs.ts';

const DELAYED_FANOUT = { 'x-delayed-type': 'fanout' };
/** Forwarding leaves a value of this size in the log. */
const LARGE_BYTES = 270_000;

/** Takes the whole copy budget of one node after another, as a fan-out would that is too large to simulate. */
function startCrowding(context: ScenarioContext): void {
  const { cluster } = context.stage;
  context.task('crowd', async (user) => {
    while (context.isBusy()) {
      const number = 1 + user.random.below(cluster.numbers().length);
      const running = cluster.node(number);
      const copies = running?.node.queues.publisher.copies;
      const leases = Array.from({ length: 20 }, (_, index) => copies?.request(1 << 20, index < 4, () => undefined));
      await user.pause(150);
      if (cluster.node(number) === running) for (const lease of leases) lease?.release();
    }
  });
}

export const fanOut = amqpScenario(async (context) => {
  const admin = new AmqpUser(context, 'setup');
  const exchange = await admin.exchange('all', 'x-delayed-message', DELAYED_FANOUT);
  const to = [await admin.queue('a'), await admin.queue('b'), await admin.queue('c')];
  for (const queue of to) {
    await admin.bind(queue, exchange);
    startConsumer(context, queue.name.slice(-1), queue);
  }
  const jobs = await admin.queue(
    'jobs',
    { 'x-dead-letter-exchange': exchange },
    { deadLetter: to.map((queue) => ({ queue })) },
  );
  startConsumer(context, 'worker', jobs, { verdict: () => 'reject' });
  const { topics, settings } = context.stage.cluster.config(1);
  const takesLarge = topics.segmentBytes > 2 * LARGE_BYTES;
  const direct = { exchange, routingKey: '', to };
  const next = ({ user }: AmqpUser): Outgoing => ({
    ...user.pick<Outgoing>(direct, direct, { ...direct, delayMs: 300 }, toQueue(jobs)),
    ...(takesLarge && user.oneIn(20) && { bytes: LARGE_BYTES }),
  });
  // Two large messages exceed the share that open transactions have of the simulator's small budget.
  const hasBudget = settings.some(({ key, place }) => key === 'memory.budget.bytes' && place !== 'default');
  startPublisher(context, 'publisher', next, takesLarge && hasBudget ? { mode: 'confirm' } : {});
  startCrowding(context);
});

/** An exchange without bindings takes messages and is deleted. Its successor has a queue, which must not get them. */
export const deletedDelays = amqpScenario(async (context) => {
  const admin = new AmqpUser(context, 'setup');
  const jobs = await admin.queue('jobs');
  const lasting = await admin.exchange('lasting', 'x-delayed-message', DELAYED_FANOUT);
  await admin.bind(jobs, lasting);
  startConsumer(context, 'worker', jobs);
  let rounds = 0;
  startRounds(context, 'tenant', 600, async (amqp) => {
    const name = `round${(rounds += 1)}`;
    const exchange = await amqp.exchange(name, 'x-delayed-message', DELAYED_FANOUT);
    const channel = await amqp.channel();
    const sent = await burst(amqp, channel, 4, (index) => ({
      ...(index < 2 ? { exchange, to: [] } : { exchange: lasting, to: [jobs] }),
      routingKey: '',
      delayMs: amqp.user.pick(500, 8000),
    }));
    await channel.close();
    // A request with an unknown outcome may still reach the successor.
    if (sent.some(({ outcome }) => outcome !== 'confirmed')) return;
    if ((await amqp.attempt(null, 'exchange.delete', { exchange })) !== 'done') return;
    await amqp.bind(jobs, await amqp.exchange(name, 'x-delayed-message', DELAYED_FANOUT));
  });
});
