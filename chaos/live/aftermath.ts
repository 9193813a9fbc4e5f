/**
 * After the faults: the real cluster comes back in bounded time, everything that was acknowledged is there, and the files of
 * all replicas are the same.
 *
 *   L1 L2 L4 everybody ready, every partition led, all replicas in sync     L3 new writes     D1 D3 D4 D6 D10 E1 on what is read back
 *   P4 byte for byte, once all have stopped in order
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { AdminClient, ClientError, Producer } from '../../src/client/index.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import { API_TABLE } from '../../src/kafka-wire/index.ts';
import { judgeLogs, KeyedRecords, readPartition } from '../checkers/index.ts';
import type { FinalLog } from '../checkers/index.ts';
import { contentOf, outgoingContent, violated } from '../workload/index.ts';
import type { History } from '../workload/index.ts';
import type { LiveCluster } from './live-cluster.ts';
import type { LiveHome } from './live-home.ts';
import type { LiveStage } from './live-stage.ts';
import { patience } from './real-time.ts';

/** Milliseconds of a machine that is ours (`real-time.ts`); it still does more than in virtual time, so these are wider. */
export const LIVE_BOUNDS = { ready: 60_000, inSync: 90_000, writes: 30_000, stop: 30_000, reading: 60_000 } as const;

/** Of the coordinators. */
const INTERNAL: readonly string[] = ['__consumer_offsets', '__transaction_state'];

/**
 * What every node says of every partition: led, and all replicas in sync. Null: as it should be; else who says what.
 *
 * @param staying topics that stay; of others a node that lost its disk may have had the only replica
 */
export async function notInSync(
  cluster: LiveCluster,
  client: KafkaClient,
  staying: readonly string[],
): Promise<string | null> {
  try {
    if (client.metadata.brokers.size < cluster.numbers().length) await client.refresh(null);
    for (const node of cluster.numbers()) {
      const body = { topics: null, allowAutoTopicCreation: false };
      const { topics } = await client.on(node, API_TABLE.metadata.schema, body, 2000);
      for (const { name, partitions } of topics) {
        if (name === null || !(staying.includes(name) || INTERNAL.includes(name))) continue;
        for (const { partitionIndex, leaderId, isrNodes, replicaNodes } of partitions) {
          if (leaderId < 0 || isrNodes.length !== replicaNodes.length)
            return `node ${node}: ${name}-${partitionIndex} leader ${leaderId}, isr ${isrNodes.join()} of ${replicaNodes.join()}`;
        }
      }
    }
    return null;
  } catch (error) {
    if (error instanceof ClientError) return error.message;
    throw error;
  }
}

/** L1, L2, L4: waits until everybody is ready and in sync; throws a violation when that takes too long. */
export async function comesBack(cluster: LiveCluster, home: LiveHome, staying: readonly string[]): Promise<void> {
  const client = home.client('observer', { requestTimeoutMs: 2000 });
  if (!(await home.time.eventually(() => cluster.allReady(), LIVE_BOUNDS.ready))) {
    const late = cluster.numbers().filter((number) => !cluster.node(number).ready);
    violated('L1', `nodes ${late.join()} are not ready ${LIVE_BOUNDS.ready} ms after faults ended`);
  }
  let last: string | null = null;
  const good = await home.time.eventually(async () => {
    last = await notInSync(cluster, client, staying);
    return last === null;
  }, LIVE_BOUNDS.inSync);
  client.close();
  if (!good) violated('L4', `replicas are not in sync ${LIVE_BOUNDS.inSync} ms after faults ended: ${last ?? ''}`);
}

/** L3: a write to every partition succeeds in time. */
export async function takesWrites({ cluster: home, history, topics }: LiveStage): Promise<void> {
  const client = home.client('prober', { requestTimeoutMs: 3000 });
  const producer = new Producer(client, {
    acks: 'all',
    idempotent: false,
    deliveryTimeoutMs: patience(LIVE_BOUNDS.writes),
  });
  for (const [topic, partitions] of await partitionsOf(client, topics)) {
    for (let partition = 0; partition < partitions; partition += 1) {
      const id = `prober-${topic}-${partition}-${Math.floor(home.world.now())}`;
      const content = contentOf(partition, 0, client.ports.clock.wallNow());
      const sent = { id, topic, partition, writer: id, number: 0, sentAt: home.world.now(), kept: true, once: false };
      const record = history.add({ ...sent, content });
      try {
        const { offset } = await producer.send({ topic, partition, ...outgoingContent(content, id) });
        history.ack(record, offset, home.world.now());
      } catch (error) {
        if (!(error instanceof ClientError)) throw error;
        violated('L3', `a write to ${topic}-${partition} failed after faults ended: ${error.message}`);
      }
    }
  }
  client.close();
}

/** How many partitions each of these topics has. */
async function partitionsOf(client: KafkaClient, topics: readonly string[]): Promise<ReadonlyMap<string, number>> {
  const known = await Promise.all(topics.map((topic) => client.topic(topic)));
  return new Map(known.map(({ name, partitions }) => [name, partitions.length]));
}

/** Reads everything that is there; nothing is judged yet. */
export async function readBackAll({ cluster: home, history, topics }: LiveStage): Promise<readonly FinalLog[]> {
  const client = home.client('auditor', { requestTimeoutMs: 5000, callTimeoutMs: patience(LIVE_BOUNDS.reading) });
  const admin = new AdminClient(client);
  const logs: FinalLog[] = [];
  for (const [topic, partitions] of await partitionsOf(client, topics)) {
    for (let partition = 0; partition < partitions; partition += 1) {
      const values = await readPartition(client, topic, partition);
      const [found] = await client.retry(() => admin.listOffsets(topic, [partition], 'earliest'));
      const start = found?.offset ?? 0;
      logs.push({
        topic,
        partition,
        start,
        highestStart: Math.max(start, history.starts.highest(topic, partition)),
        values,
      });
    }
  }
  client.close();
  return logs;
}

/** D1 D3 D4 D6 D10 E1 and the anomalies of queues, on what was read back. Throws the first violation. */
export function judgeReadBack(history: History, logs: readonly FinalLog[]): void {
  for (const { topic, partition, start, values } of logs) {
    for (const [offset, value] of values) history.noteRead(topic, partition, offset, value, 'auditor');
    const wrong = history.starts.invalid(topic, partition, start, null);
    if (wrong !== null) violated('D1', wrong);
  }
  judgeLogs(history, logs);
  const keyed = new KeyedRecords(history);
  for (const { topic, partition, start, values } of logs) {
    const log = { topic, partition, start, end: Number.POSITIVE_INFINITY, values };
    keyed.judgeLog(`${topic}-${partition}`, log, true);
  }
}

/**
 * Everybody stops in order; the files of each partition's replicas are the same.
 *
 * @param damaged a node with a flipped bit that nobody may have read yet
 */
export async function sameFiles(cluster: LiveCluster, home: LiveHome, damaged: number | null): Promise<void> {
  const numbers = cluster.numbers();
  for (const number of numbers) void cluster.node(number).stop('SIGUSR2');
  const stopped = (): boolean => numbers.every((number) => !cluster.node(number).running);
  if (!(await home.time.eventually(stopped, LIVE_BOUNDS.stop)))
    violated('L3', `a node did not exit within ${LIVE_BOUNDS.stop} ms of cluster shutdown`);
  const first = new Map<string, { readonly node: number; readonly bytes: Buffer }>();
  for (const number of numbers.filter((each) => each !== damaged)) {
    for (const [replica, bytes] of replicaFiles(cluster.dataDirectory(number))) {
      const other = first.get(replica);
      if (other === undefined) first.set(replica, { node: number, bytes });
      else if (Buffer.compare(bytes, other.bytes) !== 0)
        violated('P4', differs(replica, other, { node: number, bytes }));
    }
  }
}

/** The segments of each replica of topics that nothing is taken from, one after the other. */
function replicaFiles(directory: string): ReadonlyMap<string, Buffer> {
  const logs = join(directory, 'logs');
  const replicas = readdirSync(logs).filter((name) => /^[tqsxio]-\d+\./.test(name));
  return new Map(
    replicas.map((name) => {
      const segments = readdirSync(join(logs, name)).filter((file) => file.endsWith('.log'));
      return [name, Buffer.concat(segments.sort().map((file) => readFileSync(join(logs, name, file))))];
    }),
  );
}

function differs(
  replica: string,
  one: { readonly node: number; readonly bytes: Buffer },
  other: { readonly node: number; readonly bytes: Buffer },
): string {
  const length = Math.min(one.bytes.length, other.bytes.length);
  let at = 0;
  while (at < length && one.bytes[at] === other.bytes[at]) at += 1;
  const sizes = `${one.bytes.length} bytes on node ${one.node}, ${other.bytes.length} on node ${other.node}`;
  return `the files of ${replica} differ at byte ${at}: ${sizes}`;
}
