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

/** The fields of one request, drawn from valid, extreme and mismatched values. */
function drawFields(user: User, { topics, receipts }: Known) {
  const count = (): number => user.pick(1, 3, 3, 0, -1, INT32_MAX);
  const made = { partition: user.pick(0, 0, 1, -1, 9), offset: user.pick(0, 1, 5, -1, 2 ** 52), token: count() };
  const receipt = (): Receipt => user.pick(made, ...receipts.slice(-4));
  const { partition, offset } = receipt();
  const settlement = () => ({ ...receipt(), action: user.random.below(7), durationMs: user.pick(-1, count()) });
  return {
    ...{ topic: user.pick(...topics), group: user.pick('', '', 'odd', 'other', ' '), partition, offset },
    ...{ maxMessages: count(), maxBytes: user.pick(1 << 20, count()), waitMs: user.pick(0, 20, -1) },
    ...{ consumerId: user.pick('', '', 'odd'), lockMs: user.pick(0, count()), close: user.oneIn(4) },
    ...{ settlements: [settlement(), settlement()], action: user.pick<string>(...ACTIONS), withCounts: true },
    ...{ state: user.pick('', 'ready', 'acquired', 'buried', 'forwarding'), filter: user.pick(null, 'a = 1') },
    ...{ only: user.pick(null, [made, receipt()]), cursor: user.pick(null, '0:0', '9:-1') },
    ...{ key: Buffer.from('1'), value: null, headers: [], transactionalId: user.pick('odd', 'odd', '') },
    ...{ checkAfterMs: count(), checkEveryMs: user.pick(-1, count()), commit: user.oneIn(2) },
  };
}

function request(user: User, kafka: KafkaClient, node: number, known: Known): Promise<unknown> {
  const { receipts, halves } = known;
  const fields = { ...drawFields(user, known), id: user.pick(':', ...halves.slice(-2)) };
  const send = user.pick<() => Promise<unknown>>(
    async () => receipts.push(...(await kafka.on(node, API_TABLE.queueReceive.schema, fields)).messages),
    async () => halves.push((await kafka.on(node, API_TABLE.halfPrepare.schema, fields)).id ?? ''),
    () => kafka.on(node, API_TABLE.queueControl.schema, fields),
    () => kafka.on(node, API_TABLE.queueSettle.schema, fields),
    () => kafka.on(node, API_TABLE.queuePeek.schema, fields),
    () => kafka.on(node, API_TABLE.queueDescribe.schema, fields),
    () => kafka.on(node, API_TABLE.queueRedrive.schema, fields),
    () => kafka.on(node, API_TABLE.messageFind.schema, fields),
    () => kafka.on(node, API_TABLE.messageTrace.schema, fields),
    () => kafka.on(node, API_TABLE.halfDecide.schema, fields),
    () => kafka.on(node, API_TABLE.halfCheckBacks.schema, fields),
  );
  return send();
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
      if (count % 8 === 0) await orClientError(client.produce(user.pick(queue, fanout), 'x', { key: `${count % 3}` }));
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
