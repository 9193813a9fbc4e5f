/**
 * 1,000 records of 1 KiB a second: from when a record was due to when the consumer has it.
 *
 * Like a stock producer, it keeps at most five requests in flight and batches what is due. Kafka handles one request of a
 * connection at a time, so a request for each record would only measure its growing backlog.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { buildBatch, nextBatch, readRecords, refuseCompressed } from '../../storage/batch/index.ts';
import { fetchFrom, leaderOf, produceTo } from '../bench-cluster.ts';
import { openTarget } from '../bench-target.ts';
import type { BenchTarget } from '../bench-target.ts';
import type { Figures } from '../figure.ts';
import { residentBytes, Stretch } from '../node-processes.ts';
import type { Workload } from './workload.ts';

const RATE = 1000;
const VALUE_BYTES = 1024;
const IN_FLIGHT = 5;
const BATCH_RECORDS_MAX = 900;

function numbered(first: number, count: number): Uint8Array {
  const records = Array.from({ length: count }, (_, index) => {
    const value = Buffer.alloc(VALUE_BYTES);
    value.writeUInt32BE(first + index);
    return { key: null, value, timestamp: Date.now() };
  });
  return buildBatch({ records });
}

export async function deliveryLatency(
  bench: BenchTarget,
  figures: Figures,
  warmUpSeconds: number,
  measuredSeconds: number,
): Promise<void> {
  const producer = bench.client();
  const consumer = bench.client();
  const topic = await bench.topic(producer, 'e2e', 1);
  await consumer.refresh([topic]);
  const node = leaderOf(producer, topic, 0);
  const count = RATE * (warmUpSeconds + measuredSeconds);
  const warm = RATE * warmUpSeconds;
  const times: number[] = [];
  const started = performance.now() + 200;
  const dueAt = (number: number): number => started + (number * 1000) / RATE;
  const read = async (): Promise<void> => {
    for (let offset = 0; offset < count;) {
      const { records } = await fetchFrom(consumer, node, topic, 0, offset, {
        maxWaitMs: 500,
        partitionBytes: 1 << 20,
        bytes: 50 << 20,
      });
      const now = performance.now();
      for (let at = 0; ;) {
        const batch = nextBatch(records, at);
        if (batch.kind !== 'batch') break;
        const opened = readRecords(records.subarray(at, at + batch.size), refuseCompressed, 1 << 20);
        if (opened.kind === 'refused') throw new Error(opened.detail);
        for (const record of opened.records) {
          const number = Buffer.from(record.value ?? []).readUInt32BE(0);
          if (number >= warm) times.push(now - dueAt(number));
          offset = record.offset + 1;
        }
        at += batch.size;
      }
    }
  };
  let next = 0;
  const lane = async (): Promise<void> => {
    while (next < count) {
      const due = Math.min(count, Math.floor(((performance.now() - started) * RATE) / 1000) + 1);
      const size = Math.min(due - next, BATCH_RECORDS_MAX);
      if (size <= 0) await sleep(1);
      else {
        const records = numbered(next, size);
        next += size;
        await produceTo(producer, node, topic, [{ partition: 0, records }]);
      }
    }
  };
  const warmedUp = sleep(dueAt(warm) - performance.now()).then(() => new Stretch(bench.pids));
  const [stretch] = await Promise.all([warmedUp, read(), ...Array.from({ length: IN_FLIGHT }, lane)]);
  const { seconds, nodesCpu, otherCores } = stretch.end();
  figures.latencies('due to received', times);
  figures.add('server CPU', (nodesCpu / seconds) * 100, '% of a core');
  if (bench.pids.length > 0)
    figures.add('memory of all nodes', bench.pids.reduce((sum, pid) => sum + residentBytes(pid), 0) / 2 ** 20, 'MiB');
  figures.add('other work on the machine', otherCores * 100, '% of a core');
}

export const endToEnd: Workload = {
  name: 'end-to-end',
  about: '1,000 records of 1 KiB a second, acks=all, RF 3: due to received',
  run: async (flush, figures, { quick, running }) => {
    const bench = await openTarget(flush, running);
    try {
      await deliveryLatency(bench, figures, quick ? 3 : 30, quick ? 7 : 15);
    } finally {
      await bench.close();
    }
  },
};
