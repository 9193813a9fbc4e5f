/** The produce latency of the topic `other` while a workload runs. */
import type { KafkaClient } from '../../../src/client/index.ts';
import { batchOf, leaderOf, produceTo } from '../bench-cluster.ts';
import { percentile } from '../figure.ts';

/** One small acks=all record in flight until `work` ends. */
export async function p99During(client: KafkaClient, work: Promise<unknown>): Promise<number> {
  const batch = [{ partition: 0, records: batchOf(1, 200) }];
  const times: number[] = [];
  const state = { running: true };
  const probe = async (): Promise<void> => {
    while (state.running) {
      const sent = performance.now();
      await produceTo(client, leaderOf(client, 'other', 0), 'other', batch);
      times.push(performance.now() - sent);
    }
  };
  await Promise.all([probe(), work.finally(() => (state.running = false))]);
  return percentile(times, 0.99);
}
