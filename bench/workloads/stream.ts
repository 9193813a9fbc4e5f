/**
 * Streams with acks=all into a topic of RF 3, five requests of about 1 MB in flight per leader, then the catch-up read.
 *
 * Cold: right after start, on memory that the host may have taken back. Warm: a few gigabytes were written and removed
 * just before. The same for every server that is compared.
 */
import { closeSync, fdatasyncSync, openSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nextBatch, readBatchHeader } from '../../storage/batch/index.ts';
import { batchOf, fetchFrom, leaderOf, produceTo } from '../bench-cluster.ts';
import { openTarget } from '../bench-target.ts';
import type { BenchTarget } from '../bench-target.ts';
import type { Figures } from '../figure.ts';
import { residentBytes, Stretch, writtenBytes } from '../node-processes.ts';
import type { Workload } from './workload.ts';

const IN_FLIGHT = 5;
const BATCH_BYTES = 1_000_000;
const WARMING_BYTES = 3 * 1024 ** 3;

interface Shape {
  readonly valueBytes: number;
  readonly partitions: number;
}

/** Writes and removes a few gigabytes, so that the guest has its memory from the host. */
export function warmMemory(): void {
  const path = join(tmpdir(), `flotilla-bench-${process.pid}`);
  const chunk = Buffer.alloc(8 << 20, 1);
  const file = openSync(path, 'w');
  try {
    for (let written = 0; written < WARMING_BYTES; written += chunk.length) writeSync(file, chunk);
    fdatasyncSync(file);
  } finally {
    closeSync(file);
    rmSync(path);
  }
}

export async function stream(
  bench: BenchTarget,
  figures: Figures,
  { valueBytes, partitions }: Shape,
  totalBytes: number,
  label: string,
): Promise<string> {
  const client = bench.client();
  const topic = await bench.topic(client, label, partitions);
  const records = Math.max(1, Math.floor(BATCH_BYTES / (valueBytes + 10)));
  const batch = batchOf(records, valueBytes);
  const send = (number: number): Promise<void> => {
    const partition = number % partitions;
    return produceTo(client, leaderOf(client, topic, partition), topic, [{ partition, records: batch }]);
  };
  const batches = Math.ceil(totalBytes / (records * valueBytes));
  for (let warm = 0; warm < 20; warm += 1) await send(warm);
  const times: number[] = [];
  let next = 0;
  const lane = async (): Promise<void> => {
    while (next < batches) {
      next += 1;
      const sent = performance.now();
      await send(next);
      times.push(performance.now() - sent);
    }
  };
  const stretch = new Stretch(bench.pids);
  const writtenBefore = writtenBytes(bench.pids);
  await Promise.all(Array.from({ length: IN_FLIGHT * Math.min(partitions, 3) }, lane));
  const { seconds, nodesCpu, ownCpu, otherCores } = stretch.end();
  const bytes = batches * records * valueBytes;
  figures.add(`${label} records`, (batches * records) / seconds, '/s');
  figures.add(`${label}`, bytes / seconds / 1e6, 'MB/s');
  figures.latencies(`${label} batch ack`, times);
  figures.add(`${label} server CPU`, nodesCpu / (bytes / 1e9), 's/GB');
  figures.add(`${label} client CPU`, ownCpu / (bytes / 1e9), 's/GB');
  figures.add(`${label} other work on the machine`, otherCores * 100, '% of a core');
  figures.add(
    `${label} disk writes per node`,
    (writtenBytes(bench.pids) - writtenBefore) / bench.pids.length / bytes,
    'bytes per byte',
  );
  for (const [index, pid] of bench.pids.entries())
    figures.add(`${label} RSS of node ${index + 1}`, residentBytes(pid) / 2 ** 20, 'MiB');
  return topic;
}

/** Reads a topic from its beginning: answers of about a megabyte, one fetch on the way. */
export async function catchUp(
  bench: BenchTarget,
  figures: Figures,
  topic: string,
  valueBytes: number,
  label: string,
): Promise<void> {
  const client = bench.client();
  await client.refresh([topic]);
  const node = leaderOf(client, topic, 0);
  const limits = { maxWaitMs: 100, partitionBytes: 1 << 20, bytes: 50 << 20 };
  const stretch = new Stretch(bench.pids);
  let offset = 0;
  let records = 0;
  for (;;) {
    const answer = await fetchFrom(client, node, topic, 0, offset, limits);
    for (let at = 0; ;) {
      const batch = nextBatch(answer.records, at);
      if (batch.kind !== 'batch') break;
      const header = readBatchHeader(answer.records, at);
      records += header.recordCount;
      offset = header.baseOffset + header.lastOffsetDelta + 1;
      at += batch.size;
    }
    if (offset >= answer.highWatermark) break;
  }
  const { seconds, nodesCpu, otherCores } = stretch.end();
  figures.add(`${label} records`, records / seconds, '/s');
  figures.add(`${label}`, (records * valueBytes) / seconds / 1e6, 'MB/s');
  figures.add(`${label} server CPU`, nodesCpu / ((records * valueBytes) / 1e9), 's/GB');
  figures.add(`${label} other work on the machine`, otherCores * 100, '% of a core');
}

function streamWorkload(name: string, shape: Shape, about: string): Workload {
  const { valueBytes, partitions } = shape;
  return {
    name,
    about,
    run: async (flush, figures, { quick, running }) => {
      const total = (quick ? 300 : 1500) * 1e6 * (valueBytes < 1000 ? 0.4 : 1);
      const bench = await openTarget(flush, running);
      try {
        await stream(bench, figures, shape, total, 'cold');
        warmMemory();
        const topic = await stream(bench, figures, shape, total, 'warm');
        if (partitions === 1) await catchUp(bench, figures, topic, valueBytes, 'catch-up');
      } finally {
        await bench.close();
      }
    },
  };
}

export const stream1024 = streamWorkload(
  'stream-1k',
  { valueBytes: 1024, partitions: 1 },
  '1-KiB records, acks=all, RF 3, one partition; then read back',
);
export const stream100 = streamWorkload(
  'stream-100',
  { valueBytes: 100, partitions: 1 },
  '100-B records, acks=all, RF 3, one partition; then read back',
);
export const streamWide = streamWorkload(
  'stream-wide',
  { valueBytes: 1024, partitions: 200 },
  '1-KiB records, acks=all, RF 3, 200 partitions in turn',
);
