/** Well-formed requests of the private queue APIs whose fields make little sense together. None may end a node. */
import type { KafkaClient, Receipt } from '../../../src/client/index.ts';
import { API_TABLE } from '../../../src/kafka-wire/index.ts';
import { checkRefusal, createQueue } from '../programs/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';
import { connectNatively, failureOf, orClientError } from './clients.ts';

const EVERY_MS = 25;
const REQUESTS = 80;
const INT32_MAX = 2 ** 31 - 1;
const ACTIONS = [
  'unsubscribe',
  'purge',
  'cancel',
  'kick-buried',
  'kick-delayed',
  'subscribe-earliest',
  'subscribe-latest',
] as const;

/** What earlier responses named, for use with any topic or group. */
interface Known {
  readonly topics: readonly [string, ...string[]];
  readonly receipts: Receipt[];
  readonly halves: string[];
}

async function request(
  user: User,
  kafka: KafkaClient,
  node: number,
  { topics, receipts, halves }: Known,
): Promise<unknown> {
  const source = { topic: user.pick(...topics), group: user.pick('', '', 'odd', 'other', ' ') };
  const count = (): number => user.pick(1, 3, 3, 0, -1, INT32_MAX);
  const made = { partition: user.pick(0, 0, 1, -1, 9), offset: user.pick(0, 1, 5, -1, 2 ** 52), token: count() };
  const receipt = (): Receipt => user.pick(made, ...receipts.slice(-4));
  const { partition, offset } = receipt();
  const [place, consumerId] = [{ partition, offset }, user.pick('', '', 'odd')];
  const [transactionalId, waitMs] = [user.pick('odd', 'odd', ''), user.pick(0, 20, -1)];
  const key = Buffer.from('k');
  switch (
    user.pick(
      'control',
      'control',
      'receive',
      'settle',
      'peek',
      'describe',
      'redrive',
      'trace',
      'prepare',
      'decide',
      'check',
    )
  ) {
    case 'control':
      return kafka.on(node, API_TABLE.queueControl.schema, {
        ...source,
        ...place,
        action: user.pick<string>(...ACTIONS),
        maxMessages: count(),
      });
    case 'receive': {
      const fields = {
        consumerId,
        maxMessages: count(),
        maxBytes: user.pick(1 << 20, count()),
        waitMs,
        lockMs: user.pick(0, count()),
      };
      return receipts.push(...(await kafka.on(node, API_TABLE.queueReceive.schema, { ...source, ...fields })).messages);
    }
    case 'settle': {
      const settlements = [receipt(), receipt()].map((each) => ({
        ...each,
        action: user.random.below(7),
        durationMs: user.pick(-1, count()),
      }));
      return kafka.on(node, API_TABLE.queueSettle.schema, { ...source, consumerId, close: user.oneIn(4), settlements });
    }
    case 'peek': {
      const state = user.pick('', 'ready', 'acquired', 'buried', 'forwarding');
      return kafka.on(node, API_TABLE.queuePeek.schema, {
        ...source,
        ...place,
        state,
        maxMessages: count(),
        maxBytes: count(),
      });
    }
    case 'describe':
      return kafka.on(node, API_TABLE.queueDescribe.schema, { topic: source.topic, withCounts: true });
    case 'redrive': {
      const fields = {
        only: user.pick(null, [place, place]),
        filter: user.pick(null, 'a = 1'),
        cursor: user.pick(null, '0:0', '9:-1'),
      };
      return kafka.on(node, API_TABLE.queueRedrive.schema, { topic: source.topic, maxMessages: count(), ...fields });
    }
    case 'trace':
      await kafka.on(node, API_TABLE.messageFind.schema, { topic: source.topic, key, maxMessages: count() });
      return kafka.on(node, API_TABLE.messageTrace.schema, { topic: source.topic, ...place });
    case 'prepare': {
      const fields = { key, value: null, headers: [], checkAfterMs: count(), checkEveryMs: user.pick(-1, count()) };
      const { id } = await kafka.on(node, API_TABLE.halfPrepare.schema, {
        transactionalId,
        topic: source.topic,
        ...fields,
      });
      return id !== null && halves.push(id);
    }
    case 'decide':
      return kafka.on(node, API_TABLE.halfDecide.schema, {
        transactionalId,
        id: user.pick(':', ...halves.slice(-2)),
        commit: user.oneIn(2),
      });
    default:
      return kafka.on(node, API_TABLE.halfCheckBacks.schema, { transactionalId, maxMessages: count(), waitMs });
  }
}

export async function sendSenselessRequests(context: ScenarioContext): Promise<void> {
  const [queue, fanout] = [`${context.name}-queue`, `${context.name}-fanout`];
  await Promise.all([
    createQueue(context, queue, { 'queue.trace': 'true' }),
    createQueue(context, fanout, { 'queue.mode': 'subscriptions', 'queue.dead.letter': 'bury' }, 2),
  ]);
  const topics = [queue, queue, queue, fanout, fanout, `${queue}.dlq`, '__half.odd', 'missing', ''] as const;
  const known: Known = { topics, receipts: [], halves: [] };
  // Every action comes once for each kind of source, which chance alone would not ensure.
  const controls = [queue, fanout].flatMap((topic) =>
    ['', 'odd'].flatMap((group) => ACTIONS.map((action) => ({ topic, group, action, maxMessages: 1 }))),
  );
  context.task('senseless', async (user) => {
    const { client, kafka } = connectNatively(context, user);
    const anyNode = (): number => 1 + user.random.below(context.stage.nodes);
    for (let count = 0; count < REQUESTS && context.isBusy(); count += 1) {
      if (count % 8 === 0) await orClientError(client.produce(user.pick(queue, fanout), 'x', { key: `${count}` }));
      const [control] = controls.splice(user.random.below(Math.max(1, controls.length)), 1);
      const since = context.ledger.now();
      const send = async (): Promise<unknown> => {
        if (kafka.metadata.brokers.size < context.stage.nodes) await kafka.refresh([]);
        if (control !== undefined) await kafka.on(anyNode(), API_TABLE.queueControl.schema, control);
        return request(user, kafka, anyNode(), known);
      };
      // An error code in the response is fine. This is the lack of a response.
      const failure = failureOf(await orClientError(send()));
      if (failure !== null) checkRefusal(context, since, `a request of ${user.name} got no response (${failure})`);
      await user.pause(failure === null ? EVERY_MS : 8 * EVERY_MS);
    }
    kafka.close();
  });
}
