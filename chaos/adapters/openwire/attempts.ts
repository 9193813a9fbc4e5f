/**
 * JMS consumers that prefetch two queues, take a few messages, and then close in every way or crash. The client dead-letters by the
 * redelivery count, so that count must not exceed a message's own failures, whatever the faults. A taken message must return flagged.
 */
import { ACK, FRAME_BYTES_MAX } from '../../../src/protocols/openwire/codec/index.ts';
import { OpenWireClient } from '../../wire/index.ts';
import type { OpenWireDelivery } from '../../wire/index.ts';
import type { TrackedDelivery, TrackedMessage, TrackedQueue } from '../ledger/index.ts';
import { checkRefusal, compose, createQueue, reconnecting, sendInRounds, track } from '../programs/index.ts';
import type { Connector } from '../programs/index.ts';
import type { Scenario, ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';

type Held = OpenWireDelivery & { readonly tracked: TrackedDelivery };

const THINK_MS = 60;
const DUPLICATE = { className: 'java.lang.Throwable', message: 'Suppressing duplicate delivery on connection' };
const TOPIC_PREFETCH = 4;
const PROMPT_MS = 1000;

function connector({ name }: User): Connector<OpenWireClient> {
  let connections = 0;
  return [() => new OpenWireClient(`${name}-${(connections += 1)}`), 'openwire'];
}

/** An upper bound of each message's failures. */
class Failures {
  readonly #context: ScenarioContext;
  readonly #counts = new Map<TrackedMessage, number>();
  readonly taken = new Set<TrackedMessage>();
  /** Connections that were lost while an unknown message may have been the oldest. The node can notice that much later. */
  unknown = 0;

  constructor(context: ScenarioContext) {
    this.#context = context;
  }

  add({ tracked: { message } }: Held): void {
    this.#counts.set(message, (this.#counts.get(message) ?? 0) + 1);
  }

  check({ tracked: { message, at }, redeliveries }: Held): void {
    if (redeliveries === 0 && this.taken.has(message) && !this.#context.health.mayBeUnsynced(message.sentAt, at))
      this.#context.ledger.report('A5', `${message.id} reached the application, but returns without JMSRedelivered`);
    const most = (this.#counts.get(message) ?? 0) + this.unknown;
    if (redeliveries > Math.max(most, 1))
      this.#context.ledger.report(
        'A5',
        `${message.id} has ${redeliveries} redeliveries after at most ${most} failures`,
      );
  }
}

async function consume(context: ScenarioContext, user: User, queues: readonly TrackedQueue[]): Promise<void> {
  const failures = new Failures(context);
  await reconnecting(context, user, connector(user), async (client) => {
    if ((await client.logIn()) !== null) return;
    const feeds = queues.map((queue) => ({
      info: client.consumer(queue.name),
      consumer: queue.consumer(user.name),
      prefetched: [] as Held[],
      last: null as Held | null,
    }));
    client.onDispatch = (delivery) => {
      const feed = feeds.find(({ info }) => info.consumerId?.value === delivery.consumerId.value);
      const tracked = feed?.consumer.received(Buffer.from(delivery.body));
      if (feed === undefined || tracked == null) return;
      failures.check({ ...delivery, tracked });
      feed.prefetched.push({ ...delivery, tracked });
    };
    client.onClose = () => {
      for (const { consumer, prefetched } of feeds) {
        consumer.close();
        if (prefetched[0] === undefined) failures.unknown += 1;
        else failures.add(prefetched[0]);
      }
    };
    for (const { info } of feeds) if ((await client.request(info)) !== null) return;
    let hasFailed = false;
    do {
      while (feeds.every(({ prefetched }) => prefetched.length === 0)) await client.nextFrame();
      if (context.isBusy()) await user.pause(THINK_MS);
      for (const feed of feeds) {
        const held = client.closed ? undefined : feed.prefetched.shift();
        if (held === undefined) continue;
        failures.add((feed.last = held));
        failures.taken.add(held.tracked.message);
        hasFailed ||= context.isBusy() && user.oneIn(4);
        if (!hasFailed && !(await settle(client, held, context.isBusy() && user.oneIn(6)))) return;
      }
    } while (!hasFailed && !client.closed && (!context.isBusy() || user.oneIn(3)));
    if (user.oneIn(3) && feeds.every(({ prefetched }) => prefetched.length > 0)) return;
    for (const { consumer } of feeds) consumer.close();
    await close(
      client,
      feeds.flatMap(({ last }) => last ?? []),
      user.pick('ConsumerId', 'SessionId', 'ConnectionId'),
    );
    client.onClose = () => undefined;
  });
}

async function settle(client: OpenWireClient, held: Held, isDuplicate: boolean): Promise<boolean> {
  const settlement = held.tracked.settle(isDuplicate ? 'requeue' : 'ack');
  const failure = await client.request(
    client.ack(held, isDuplicate ? { ackType: ACK.poison, poisonCause: DUPLICATE } : {}),
  );
  if (failure === null) settlement.committed();
  return failure === null;
}

/** @param lasts what each consumer has received last */
async function close(
  client: OpenWireClient,
  lasts: readonly Held[],
  kind: 'ConsumerId' | 'SessionId' | 'ConnectionId',
): Promise<void> {
  const sequenceOf = ({ message }: Held): number => message.messageId.brokerSequence;
  const sorted = lasts.toSorted((left, right) => sequenceOf(left) - sequenceOf(right));
  for (const last of kind === 'ConsumerId' ? sorted : sorted.slice(-1))
    await client.request({ kind: 'RemoveInfo', id: { ...last.consumerId, kind }, lastDelivered: sequenceOf(last) });
  if (kind !== 'ConnectionId')
    await client.request({ kind: 'RemoveInfo', id: { kind: 'ConnectionId', connection: '' }, lastDelivered: -1 });
}

/** In some seeds one send exceeds the frame limit. The connection must outlive it. */
function produce(context: ScenarioContext, user: User, queues: readonly TrackedQueue[]): Promise<void> {
  let roundsToOversized = user.pick(3, Infinity, Infinity, Infinity);
  const round = async (client: OpenWireClient): Promise<void> => {
    if ((roundsToOversized -= 1) === 0) {
      const fields = { kind: 'bytes', content: Buffer.alloc(FRAME_BYTES_MAX) } as const;
      const failure = await client.request(client.message(`topic://${context.name}`, '', fields));
      if (failure === null) context.ledger.report('A1', 'a send beyond the frame limit was confirmed');
    }
    const sent = [...queues, ...queues, ...queues].map((queue) => {
      const outgoing = compose(context, user, { topic: queue.name, everyMs: 0, next: () => ({ to: [queue] }) });
      return track([outgoing], client.request(client.message(queue.name, outgoing.message.body.toString())));
    });
    await Promise.all(sent);
  };
  return sendInRounds(context, user, connector(user), { everyMs: 500 }, round, (client) => client.logIn());
}

/** As with DUPS_OK_ACKNOWLEDGE, it acknowledges after half its prefetch. It must get all its own messages. */
function subscribe(context: ScenarioContext, user: User): Promise<void> {
  const topic = `topic://${context.name}`;
  const work = async (client: OpenWireClient): Promise<void> => {
    const [since, count] = [context.ledger.now(), TOPIC_PREFETCH / 2];
    let [sent, received] = [0, 0];
    client.onDispatch = (delivery) => {
      if ((received += 1) % count === 0) client.send(client.ack(delivery, { ackType: ACK.standard, count }));
    };
    if (
      ((await client.logIn()) ?? (await client.request(client.consumer(topic, { prefetch: TOPIC_PREFETCH })))) !== null
    )
      return;
    while (context.isBusy() && received >= sent) {
      for (const end = sent + TOPIC_PREFETCH + 1; sent < end; sent += 1)
        if ((await client.request(client.message(topic, 'price'))) !== null) return;
      await user.sleep(PROMPT_MS);
    }
    if (received < sent) checkRefusal(context, since, `${user.name} got ${received} of ${sent} messages`);
  };
  return reconnecting(context, user, connector(user), work, () => context.isBusy());
}

export const jmsAttempts: Scenario = {
  protocols: ['openwire'],
  async start(context) {
    const queues = ['orders', 'prices'].map((kind) => context.ledger.queue(`${context.name}.${kind}`));
    for (const { name } of queues) await createQueue(context, name, {}, 1 + context.random.below(2));
    context.task('producer', (user) => produce(context, user, queues));
    context.task('subscriber', (user) => subscribe(context, user));
    context.spawn('consumer', (user) => consume(context, user, queues));
  },
};
