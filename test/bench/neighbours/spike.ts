/** Producers of `flotilla/client` with default settings offer eight times a node's capacity for 10 s, and then half of it. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { RealCluster } from '../../../chaos/testing.ts';
import { connect } from '../../../src/client/connect.ts';
import { ClientError } from '../../../src/client/index.ts';

const PRODUCERS = 20;
const TOPIC = 'spike';
const VALUE = 'click '.repeat(170);
const SPIKE = { times: 8, seconds: 10 };
/** The calm lasts until the records of the spike have timed out, and then for the seconds that show the recovery. */
const CALM = { times: 0.5, seconds: 45, judgedSeconds: 10 };

/** The node compresses this topic. Slowing that down keeps the node the bottleneck, although the clients share its machine. */
export const SLOW_GZIP_PROBE = `{
  const zlib = process.getBuiltinModule('node:zlib');
  const [deflate, never] = [zlib.deflateRawSync, new Int32Array(new SharedArrayBuffer(4))];
  zlib.deflateRawSync = (input, options) => {
    Atomics.wait(never, 0, 0, input.length / 100);
    return deflate(input, options);
  };
}`;

type Client = Awaited<ReturnType<typeof connect>>;

interface Site {
  readonly cluster: RealCluster;
  readonly client: Client;
  readonly add: (what: string, value: number, unit: string) => void;
}

interface Send {
  readonly second: number;
  /** Null: it was not acknowledged within the client's timeout. */
  readonly latencyMs: number | null;
}

/** In records a second. */
async function capacityOf(producers: readonly Client[]): Promise<number> {
  const [startedAt, rounds, batch] = [performance.now(), 3, 10];
  const send = async (producer: Client): Promise<void> => {
    for (let round = 0; round < rounds; round += 1)
      await Promise.all(Array.from({ length: batch }, () => producer.produce(TOPIC, VALUE)));
  };
  await Promise.all(producers.map(send));
  return (1000 * rounds * batch * producers.length) / (performance.now() - startedAt);
}

async function timedSend(producer: Client, second: number): Promise<Send> {
  const sentAt = performance.now();
  try {
    await producer.produce(TOPIC, VALUE);
    return { second, latencyMs: performance.now() - sentAt };
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return { second, latencyMs: null };
  }
}

async function offer(producers: readonly Client[], capacity: number): Promise<readonly Send[]> {
  const sends: Promise<Send>[] = [];
  const startedAt = performance.now();
  for (let second = 0; second < SPIKE.seconds + CALM.seconds; second = (performance.now() - startedAt) / 1000) {
    const inSpike = Math.min(second, SPIKE.seconds);
    const due = capacity * (SPIKE.times * inSpike + CALM.times * (second - inSpike));
    while (sends.length < due) sends.push(timedSend(producers[sends.length % PRODUCERS] as Client, second));
    await sleep(10);
  }
  return Promise.all(sends);
}

export async function spike({ cluster, client, add }: Site): Promise<void> {
  await client.createTopic(TOPIC, { partitions: 1, config: { 'compression.type': 'gzip' } });
  const producers = await Promise.all(Array.from({ length: PRODUCERS }, () => connect(cluster.bootstrap)));
  try {
    await Promise.all(producers.map((producer) => producer.produce(TOPIC, VALUE)));
    const capacity = await capacityOf(producers);
    const first = await client.produce(TOPIC, VALUE);
    const sends = await offer(producers, capacity);
    const last = await client.produce(TOPIC, VALUE);
    const isAcknowledged = ({ latencyMs }: Send): boolean => latencyMs !== null;
    const stored = Number(last.offset) - Number(first.offset) - 1;
    const judged = sends.filter(({ second }) => second >= SPIKE.seconds + CALM.seconds - CALM.judgedSeconds);
    add('capacity', capacity, 'records/s');
    add('stored', (100 * stored) / sends.length, '% of the offered records');
    add('acknowledged in time', (100 * sends.filter(isAcknowledged).length) / stored, '% of the stored records');
    add('acknowledged at the end', (100 * judged.filter(isAcknowledged).length) / judged.length, '% of the sends');
    add('slowest send at the end', Math.max(...judged.map(({ latencyMs }) => latencyMs ?? 0)), 'ms');
  } finally {
    await Promise.all(producers.map((producer) => producer.close()));
  }
}
