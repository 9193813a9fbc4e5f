/**
 * Movers of every protocol compete for one queue. Each acknowledges its inputs and sends their outputs in one transaction.
 *
 * ```
 *  feeder ─▶ source ─▶ movers ─▶ debits, credits, the topic events, and sometimes the source or a full or deleted queue
 * ```
 */
import type { Message } from '../../../src/client/index.ts';
import { AmqpUser, PRECONDITION_FAILED } from '../amqp/amqp-user.ts';
import type { Channel } from '../amqp/channel.ts';
import { burst, consumeForever, startConsumer, startPublisher, startRounds, toQueue } from '../amqp/programs.ts';
import type { QueueOptions, TrackedQueue } from '../ledger/index.ts';
import { connectNatively, insist } from '../native/clients.ts';
import { createQueue, createTopic } from '../programs/index.ts';
import type { Scenario, ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';
import { Bank } from './bank.ts';
import type { Accounts, Mover } from './bank.ts';
import { startChains } from './chains.ts';
import { moveInBatches, moveNatively } from './native-mover.ts';
import { moveOverOpenWire } from './openwire-mover.ts';
import { moveOverAmqp, moveOverStomp } from './wire-movers.ts';

const MOVERS: Readonly<Record<string, Mover>> = {
  native: moveNatively,
  amqp: moveOverAmqp,
  stomp: moveOverStomp,
  openwire: moveOverOpenWire,
};

async function openAccount(context: ScenarioContext, kind: string, partitions = 1): Promise<TrackedQueue> {
  const name = `${context.name}.${kind}`;
  await createQueue(context, name, { 'queue.lock.ms': context.lockMs }, partitions);
  return context.ledger.queue(name);
}

async function untilDrain(context: ScenarioContext, user: User): Promise<void> {
  while (context.isBusy()) await user.sleep(250);
}

/** One queue refuses the transfer. The other would drop its only message for it, which an aborted send must not cause. */
async function fullQueues(context: ScenarioContext): Promise<readonly TrackedQueue[]> {
  const admin = new AmqpUser(context, 'setup');
  const fill = async (name: string, overflow: string, rules: QueueOptions): Promise<TrackedQueue> => {
    const queue = await admin.queue(name, { 'x-max-length': 1, 'x-overflow': overflow }, { lengthMax: 1, ...rules });
    await burst(admin, await admin.channel(), 1, () => toQueue(queue));
    context.spawn(name, async (user) => {
      await untilDrain(context, user);
      await consumeForever(new AmqpUser(context, user), queue);
    });
    return queue;
  };
  return [await fill('evicting', 'drop-head', { overflow: 'drop-head' }), await fill('full', 'reject-publish', {})];
}

/** Nothing is expected of it. STOMP's sends create it too, with other arguments. */
function deletedQueue(context: ScenarioContext): TrackedQueue {
  const queue = context.ledger.queue(`${context.name}.deleted`, { topic: null });
  queue.remove('delete');
  startRounds(context, 'deleter', 500, async (amqp) => {
    await amqp.attempt(null, 'queue.delete', { queue: queue.name });
    await amqp.user.pause(200);
    await amqp.attempt(null, 'queue.declare', { queue: queue.name, durable: true }, [PRECONDITION_FAILED]);
  });
  return queue;
}

/** Makes the movers' commits overlap, until the first faults. A whole run at this rate would be expensive. */
async function feedBursts(context: ScenarioContext, user: User, source: TrackedQueue): Promise<void> {
  const amqp = new AmqpUser(context, user);
  const channel = await amqp.channel();
  for (let left = 5; left > 0 && channel.isOpen; left -= 1) {
    await user.pause(400);
    if (channel.isOpen) await burst(amqp, channel, 8, () => toQueue(source));
  }
}

/** A source of its own, whose bursts one client moves with concurrent commits. On a busy node, these share transactions. */
async function startBatches(context: ScenarioContext, accounts: Accounts): Promise<void> {
  const source = await openAccount(context, 'batches');
  const bank = new Bank(context, { ...accounts, source, targets: [accounts.debits] });
  context.spawn('batches', (user) => moveInBatches(context, user, bank));
  let channel: Channel | null = null;
  startRounds(context, 'batch-feeder', 1500, async (amqp) => {
    if (channel?.isOpen !== true) channel = await amqp.channel();
    await burst(amqp, channel, 6, () => toQueue(source));
  });
}

function purgeOnce(context: ScenarioContext, queue: TrackedQueue): void {
  context.task('purger', async (user) => {
    await user.pause(1000);
    await new AmqpUser(context, user).attempt(queue.remove('purge'), 'queue.purge', { queue: queue.name });
  });
}

/** It starts with the drain, when no power loss can truncate the log behind it. */
async function readEvents(context: ScenarioContext, user: User, events: TrackedQueue): Promise<void> {
  await untilDrain(context, user);
  const { client } = connectNatively(context, user);
  const consumer = events.consumer(user.name);
  const onEvent = ({ value, headers }: Message): void =>
    void consumer.received(value ?? Buffer.alloc(0), headers)?.settle('ack');
  const reader = await insist(context, user, () => client.consume(events.name, onEvent, { from: 'earliest' }));
  await reader.done;
}

export async function openAccounts(context: ScenarioContext): Promise<Accounts> {
  const { name, ledger, random } = context;
  const events = ledger.queue(`${name}.events`, { topic: null });
  const [source, debits, credits] = await Promise.all([
    openAccount(context, 'source', 1 + random.below(2)),
    openAccount(context, 'debits'),
    openAccount(context, 'credits', 1 + random.below(2)),
    createTopic(context, events.name),
  ]);
  const trouble = (['none', 'deleted', 'purged'] as const)[random.below(3)];
  if (trouble === 'purged') purgeOnce(context, random.below(2) === 0 ? source : credits);
  const hazards = [await fullQueues(context), ...(trouble === 'deleted' ? [[deletedQueue(context)]] : [])] as const;
  return { source, debits, credits, events, hazards };
}

/** Also feeds the source, and consumes what the movers send. */
export function startMovers(
  context: ScenarioContext,
  accounts: Accounts,
  movers: Readonly<Record<string, Mover>>,
): void {
  const { source, debits, credits, events } = accounts;
  const bank = new Bank(context, accounts);
  startPublisher(context, 'feeder', () => toQueue(source), { everyMs: 200, mode: 'confirm' });
  context.task('burster', (user) => feedBursts(context, user, source));
  for (const [name, move] of Object.entries(movers)) context.spawn(name, (user) => move(context, user, bank));
  startConsumer(context, 'debits', debits);
  startConsumer(context, 'credits', credits);
  context.spawn('events', (user) => readEvents(context, user, events));
}

export const transfers: Scenario = {
  protocols: ['amqp', 'stomp', 'openwire'],
  settings: ['amqp.guest.loopback.only=false'],
  async start(context) {
    const accounts = await openAccounts(context);
    await startBatches(context, accounts);
    await startChains(context);
    startMovers(context, accounts, MOVERS);
  },
};
