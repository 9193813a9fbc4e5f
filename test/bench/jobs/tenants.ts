/** A limit for each key, on Flotilla alone: the time from send to handler of a small tenant's job behind another tenant's backlog. */
import { connect } from '../../../src/client/connect.ts';
import { startBenchCluster } from '../bench-cluster.ts';
import { percentile } from '../figure.ts';
import type { Figures } from '../figure.ts';
import { emailOf } from './job-system.ts';

const [LIMIT, BULK, SAMPLES] = [4, 10_000, 20];

export async function measureTenants(backlog: number, figures: Figures): Promise<void> {
  const bench = await startBenchCluster('always');
  const client = await connect(bench.cluster.bootstrap);
  try {
    const queue = await client.queue('tenants', { replicationFactor: 3, maxConcurrencyPerKey: LIMIT });
    for (let first = 0; first < backlog; first += BULK)
      await queue.sendBulk(
        Array.from({ length: Math.min(BULK, backlog - first) }, (_, at) => ({
          value: emailOf(first + at),
          options: { key: 'large' },
        })),
      );
    let onSmall = (): void => undefined;
    const worker = queue.work(
      async (job) => {
        if (job.json<unknown>() === null) onSmall();
        else await new Promise((resolve) => setTimeout(resolve, 50));
      },
      { concurrency: 2 * LIMIT },
    );
    const times: number[] = [];
    for (let sample = 0; sample <= SAMPLES; sample += 1) {
      const sentAt = performance.now();
      const started = new Promise<number>((resolve) => (onSmall = () => resolve(performance.now())));
      await queue.send(Buffer.from('null'), { key: 'small' });
      times.push((await started) - sentAt);
    }
    await worker.stop();
    const [first = Number.NaN, ...rest] = times;
    figures.add(`first job behind ${backlog}`, first, 'ms', "with the worker's start");
    figures.add(`job behind ${backlog}, median`, percentile(rest, 0.5), 'ms');
    figures.add(`job behind ${backlog}`, Math.max(...rest), 'ms', `slowest of ${rest.length}`);
  } finally {
    await client.close();
    await bench.close();
  }
}
