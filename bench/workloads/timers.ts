/**
 * Timers for plain consumers: 100,000 messages come due over a minute, in random order of their offsets, and are forwarded to a plain
 * topic. In the last third, the leaders of the source and the target are killed.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { AdminClient, Consumer, Producer } from '../../src/client/index.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import { optionHeaders } from '../../src/message/index.ts';
import { leaderOf, makeTopic, startBenchCluster } from '../bench-cluster.ts';
import type { BenchCluster } from '../bench-cluster.ts';
import { Stretch } from '../node-processes.ts';
import type { Workload } from './workload.ts';

const PER_MINUTE = 100_000;
const VALUE_BYTES = 100;
/** Time to send them all. */
const LEAD_MS = 10_000;
/** A prime: multiplying by it scatters the due times over the offsets. */
const STRIDE = 7919;

interface Schedule {
  readonly count: number;
  readonly dueAt: (number: number) => number;
}

async function send(client: KafkaClient, { count, dueAt }: Schedule): Promise<void> {
  const configs = { 'queue.mode': 'queue', 'queue.forward.topic': 'due' };
  await new AdminClient(client).createTopic({ name: 'timers', partitions: 1, replicationFactor: 3, configs });
  const producer = new Producer(client, { batchBytesMax: 16_384 });
  const sent = Array.from({ length: count }, (_, index) => {
    const number = (index * STRIDE) % count;
    const value = Buffer.alloc(VALUE_BYTES);
    value.writeUInt32BE(number);
    return producer.send({ topic: 'timers', key: null, value, headers: optionHeaders({ deliverAt: dueAt(number) }) });
  });
  await Promise.all(sent);
}

/** The lateness of each arrival, by message. Keeps reading for a while after the last one, to see repeats. */
async function receive(client: KafkaClient, { count, dueAt }: Schedule): Promise<readonly number[][]> {
  const consumer = new Consumer(client, { assignments: [{ topic: 'due', partition: 0, from: { offset: 0 } }] });
  const arrivals = Array.from({ length: count }, (): number[] => []);
  while (Date.now() < dueAt(count) + 5000) {
    const polled = await consumer.poll();
    const now = Date.now();
    for (const { value } of polled.flatMap(({ records }) => records)) {
      const number = Buffer.from(value ?? []).readUInt32BE(0);
      arrivals[number]?.push(now - dueAt(number));
    }
  }
  return arrivals;
}

async function killLeader(bench: BenchCluster, topic: string, at: number): Promise<void> {
  await sleep(at - Date.now());
  const client = bench.client();
  await client.refresh([topic]);
  const leader = leaderOf(client, topic, 0);
  await bench.cluster.kill(leader);
  await sleep(1000);
  await bench.cluster.start(leader);
}

export const timers: Workload = {
  name: 'timers',
  about: '100,000 delayed messages a minute, forwarded to a plain topic, RF 3: due to received',
  run: async (flush, figures, { quick }) => {
    const bench = await startBenchCluster(flush);
    try {
      await makeTopic(bench.client(), 'due', 1);
      const count = quick ? PER_MINUTE / 2 : PER_MINUTE;
      const start = Date.now() + LEAD_MS;
      const schedule = { count, dueAt: (number: number): number => start + Math.floor((number * 60_000) / PER_MINUTE) };
      await send(bench.client(), schedule);
      await sleep(start - Date.now());
      const calm = Math.floor((count * 2) / 3);
      const stretch = new Stretch(bench.pids());
      const faults = async (): Promise<void> => {
        await sleep(schedule.dueAt(calm) - Date.now());
        const { seconds, nodesCpu, otherCores } = stretch.end();
        figures.add('server CPU', (nodesCpu / seconds) * 100, '% of a core');
        figures.add('other work on the machine', otherCores * 100, '% of a core');
        await killLeader(bench, 'timers', schedule.dueAt(calm) + 500);
        await killLeader(bench, 'due', schedule.dueAt((calm + count) / 2));
      };
      const [arrivals] = await Promise.all([receive(bench.client(), schedule), faults()]);
      figures.latencies('lateness', arrivals.slice(0, calm).flat());
      figures.latencies('lateness with two leader kills', arrivals.slice(calm).flat());
      figures.add('early', arrivals.flat().filter((lateness) => lateness < 0).length, 'messages');
      figures.add('lost', arrivals.filter(({ length }) => length === 0).length, 'messages');
      figures.add('doubled', arrivals.filter(({ length }) => length > 1).length, 'messages');
    } finally {
      await bench.close();
    }
  },
};
