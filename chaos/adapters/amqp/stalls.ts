/** Consumers that stop reading with more unsent than their node's response memory, beside queues that must go on. */
import type { TrackedQueue } from '../ledger/index.ts';
import type { Scenario, ScenarioContext } from '../scenario.ts';
import { AmqpUser, amqpScenario } from './amqp-user.ts';
import { burst, send, startConsumer, startPublisher, toQueue } from './programs.ts';

/** Together, the large messages are more than twice the response memory. */
const LARGE_BYTES = 2_600_000;

async function setSizes({ stage }: ScenarioContext, { name }: TrackedQueue, bytes: number): Promise<void> {
  const configs = ['segment.bytes', 'max.message.bytes'].map((key) => ({ key, value: String(bytes) }));
  await stage.admin.alterConfigs({ kind: 'topic', name }, configs);
}

/** Reads nothing until a new consumer has had a message from `quiet`. */
async function stall(amqp: AmqpUser, large: TrackedQueue, quiet: TrackedQueue): Promise<void> {
  const { context, user } = amqp;
  const stalled = await amqp.channel();
  const resume = await amqp.stopReading();
  void stalled.consume(large, user.pick(1, 0), (received) => stalled.settle(received, 'ack'));
  await user.pause(500);
  const other = new AmqpUser(context, `neighbour-of-${user.name}`);
  const message = await send(other, await other.channel(), toQueue(quiet));
  startConsumer(context, `newcomer-beside-${user.name}`, quiet);
  if (message.outcome === 'confirmed')
    await context.expect(`${message.id} is delivered beside a stalled consumer`, () => quiet.deliveries.has(message));
  if (user.oneIn(2)) await amqp.disconnect('reset');
  else resume();
  startConsumer(context, `successor-of-${user.name}`, large);
}

async function start(context: ScenarioContext): Promise<void> {
  const admin = new AmqpUser(context, 'setup');
  const [large, steady] = [await admin.queue('large'), await admin.queue('steady')];
  await setSizes(context, large, 3 << 20);
  const quiet = await admin.queue('quiet');
  const count = admin.user.pick(1, 2, 2, 20);
  await burst(admin, await admin.channel(), count, () => ({ ...toQueue(large), bytes: LARGE_BYTES / count }));
  // This closes the large segment. Freed only at the end of the run, it would undo the fault of a tight disk.
  await setSizes(context, large, 1 << 20);
  startPublisher(context, 'publisher', () => toQueue(steady));
  startConsumer(context, 'worker', steady);
  for (const name of count === 2 ? ['stalled', 'stalled-too'] : ['stalled'])
    context.task(name, (user) => stall(new AmqpUser(context, user), large, quiet));
}

const plain = amqpScenario(start);
export const stalls: Scenario = {
  ...plain,
  settings: [...(plain.settings ?? []), `queued.responses.max.bytes=${1 << 20}`],
};
