/** One record of 200 bytes in flight, acks=all, RF 3: sent to acknowledged. */
import { batchOf, leaderOf, produceTo } from '../bench-cluster.ts';
import { openTarget } from '../bench-target.ts';
import type { BenchTarget } from '../bench-target.ts';
import type { Figures } from '../figure.ts';
import { Stretch } from '../node-processes.ts';
import type { Workload } from './workload.ts';

async function ackLatency(bench: BenchTarget, figures: Figures, warmUpCount: number, count: number): Promise<void> {
  const client = bench.client();
  const topic = await bench.topic(client, 'latency', 1);
  const node = leaderOf(client, topic, 0);
  const batch = [{ partition: 0, records: batchOf(1, 200) }];
  for (let warm = 0; warm < warmUpCount; warm += 1) await produceTo(client, node, topic, batch);
  const times: number[] = [];
  const stretch = new Stretch(bench.pids);
  for (let index = 0; index < count; index += 1) {
    const sent = performance.now();
    await produceTo(client, node, topic, batch);
    times.push(performance.now() - sent);
  }
  const { nodesCpu, otherCores } = stretch.end();
  figures.latencies('ack', times);
  figures.add('server CPU per million', (nodesCpu / count) * 1e6, 's');
  figures.add('other work on the machine', otherCores * 100, '% of a core');
}

export const latency: Workload = {
  name: 'latency',
  about: 'one record of 200 B in flight, acks=all, RF 3',
  run: async (flush, figures, { quick, running }) => {
    const bench = await openTarget(flush, running);
    try {
      await ackLatency(bench, figures, quick ? 2000 : 30_000, quick ? 2000 : 10_000);
    } finally {
      await bench.close();
    }
  },
};
