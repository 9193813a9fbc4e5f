/**
 * The comparison with Kafka: streams, a catch-up read and two latencies on one cluster. `warm-up` runs the same phases without
 * reporting them, with enough single records for a JIT compiler to finish. Run it first against a cluster given by `--bootstrap`.
 */
import { openTarget } from '../bench-target.ts';
import type { BenchTarget } from '../bench-target.ts';
import { Figures } from '../figure.ts';
import { deliveryLatency } from './end-to-end.ts';
import { ackLatency } from './latency.ts';
import { catchUp, stream, warmMemory, WIDE } from './stream.ts';
import type { Workload } from './workload.ts';

const KIB_RECORDS = { valueBytes: 1024, partitions: 1 };
const QUICK_SCALE = 0.02;

const unreported = (): Figures => new Figures('warm-up', '', () => undefined);

async function phases(bench: BenchTarget, figures: Figures, scale: number, singleRecords: number): Promise<void> {
  const topic = await stream(bench, figures, KIB_RECORDS, 1e9 * scale, '1-KiB');
  await catchUp(bench, figures, topic, KIB_RECORDS.valueBytes, 'catch-up');
  await stream(bench, figures, { valueBytes: 100, partitions: 1 }, 3e8 * scale, '100-byte');
  await stream(bench, figures, WIDE, 4e8 * scale, '200-partition');
  await ackLatency(bench, figures, 200 * scale, singleRecords * scale);
  await deliveryLatency(bench, figures, 1, Math.ceil(8 * scale));
}

function workload(
  name: string,
  about: string,
  run: (bench: BenchTarget, figures: Figures, scale: number) => Promise<unknown>,
): Workload {
  return {
    name,
    about,
    run: async (flush, figures, { quick, running }) => {
      const bench = await openTarget(flush, running);
      try {
        await run(bench, figures, quick ? QUICK_SCALE : 1);
      } finally {
        await bench.close();
      }
    },
  };
}

export const COMPARISON_WORKLOADS: readonly Workload[] = [
  workload('warm-up', 'the phases of compare with 30,000 single records, unreported', (bench, _, scale) => {
    if (scale === 1) warmMemory();
    return phases(bench, unreported(), scale, 30_000);
  }),
  workload('compare', 'three streams, a catch-up read and two latencies', (bench, figures, scale) =>
    phases(bench, figures, scale, 4000),
  ),
  workload(
    'stream-rate',
    'only the 1-KiB stream of compare, after a warm-up of 300 MB',
    async (bench, figures, scale) => {
      await stream(bench, unreported(), KIB_RECORDS, 3e8 * scale, 'warm-up');
      await stream(bench, figures, KIB_RECORDS, 1e9 * scale, '1-KiB');
    },
  ),
];
