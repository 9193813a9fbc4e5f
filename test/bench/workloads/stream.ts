/**
 * Streams with acks=all into a topic of RF 3, five requests of about 1 MB in flight per leader, then the catch-up read.
 *
 * Cold: right after start, on memory that the host may have taken back. Warm: a few gigabytes were written and removed
 * just before. The same for every server that is compared.
 */
import { closeSync, fdatasyncSync, openSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { KafkaClient } from '../../../src/client/index.ts';
import { nextBatch, readBatchHeader } from '../../../storage/batch/index.ts';
import { batchOf, fetchFrom, leaderOf, produceTo } from '../bench-cluster.ts';
import { openTarget } from '../bench-target.ts';
import type { BenchTarget } from '../bench-target.ts';
import { Figures } from '../figure.ts';
import { deviceWrittenBytes, residentBytes, Stretch } from '../node-processes.ts';
import type { Workload } from './workload.ts';

const IN_FLIGHT = 5;
const REQUEST_BYTES = 1_000_000;
const WARMING_BYTES = 3 * 1024 ** 3;

export interface Shape {
  readonly valueBytes: number;
  readonly partitions: number;
  /** Default: one batch fills a request. */
  readonly batchBytes?: number;
}

/** franz-go moves on to another partition every 64 KiB, so a request holds medium batches for many partitions. */
export const WIDE: Shape = { valueBytes: 1024, partitions: 200, batchBytes: 64 * 1024 };

/** Writes and removes a few gigabytes, so that the guest has its memory from the host. */
function warmMemory(): void {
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

/** Returns what sends about so many bytes of values, and resolves to those bytes and the milliseconds of each request. */
export function streamSender(
  client: KafkaClient,
  topic: string,
  { valueBytes, partitions, batchBytes = REQUEST_BYTES }: Shape,
): (totalBytes: number) => Promise<{ readonly bytes: number; readonly times: readonly number[] }> {
  const records = Math.max(1, Math.floor(batchBytes / (valueBytes + 10)));
  const batch = batchOf(records, valueBytes);
  const perRequest = Math.floor(REQUEST_BYTES / batchBytes);
  const all = Array.from({ length: partitions }, (_, partition) => ({ partition, records: batch }));
  const leaders = [...new Set(all.map(({ partition }) => leaderOf(client, topic, partition)))];
  const led = leaders.map((node) => all.filter(({ partition }) => leaderOf(client, topic, partition) === node));
  const send = (number: number): Promise<void> => {
    const own = led[number % led.length] ?? [];
    const first = Math.floor(number / led.length) * perRequest;
    const batches = Array.from({ length: perRequest }, (_, index) => own[(first + index) % own.length] ?? []).flat();
    return produceTo(client, leaderOf(client, topic, batches[0]?.partition ?? 0), topic, batches);
  };
  return async (totalBytes) => {
    const requests = Math.ceil(totalBytes / (perRequest * records * valueBytes));
    const times: number[] = [];
    let next = 0;
    const lane = async (): Promise<void> => {
      while (next < requests) {
        next += 1;
        const sent = performance.now();
        await send(next);
        times.push(performance.now() - sent);
      }
    };
    await Promise.all(Array.from({ length: IN_FLIGHT * Math.min(partitions, 3) }, lane));
    return { bytes: requests * perRequest * records * valueBytes, times };
  };
}

async function stream(
  bench: BenchTarget,
  figures: Figures,
  shape: Shape,
  totalBytes: number,
  label: string,
): Promise<string> {
  const { valueBytes, partitions } = shape;
  const client = bench.client();
  const topic = await bench.topic(client, label, partitions);
  const send = streamSender(client, topic, shape);
  await send(20 * REQUEST_BYTES);
  const writtenBefore = deviceWrittenBytes(tmpdir());
  const stretch = new Stretch(bench.pids);
  const { bytes, times } = await send(totalBytes);
  const { seconds, nodesCpu, ownCpu, otherCores } = stretch.end();
  figures.add(`${label} records`, bytes / valueBytes / seconds, '/s');
  figures.add(`${label}`, bytes / seconds / 1e6, 'MB/s');
  figures.latencies(`${label} batch ack`, times);
  figures.add(`${label} server CPU`, nodesCpu / (bytes / 1e9), 's/GB');
  figures.add(`${label} client CPU`, ownCpu / (bytes / 1e9), 's/GB');
  figures.add(`${label} other work on the machine`, otherCores * 100, '% of a core');
  if (bench.pids.length > 0) {
    const written = (deviceWrittenBytes(tmpdir()) - writtenBefore) / bench.pids.length;
    figures.add(`${label} disk writes per node`, written / bytes, 'bytes per byte');
  }
  for (const [index, pid] of bench.pids.entries())
    figures.add(`${label} RSS of node ${index + 1}`, residentBytes(pid) / 2 ** 20, 'MiB');
  return topic;
}

/** Reads partition 0 in responses of about a megabyte, one at a time. Resolves to the number of records. */
export async function readToEnd(client: KafkaClient, topic: string, from: number): Promise<number> {
  const node = leaderOf(client, topic, 0);
  const limits = { maxWaitMs: 100, partitionBytes: 1 << 20, bytes: 50 << 20 };
  let offset = from;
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
    if (offset >= answer.highWatermark) return records;
  }
}

async function catchUp(
  bench: BenchTarget,
  figures: Figures,
  topic: string,
  valueBytes: number,
  label: string,
): Promise<void> {
  const client = bench.client();
  await client.refresh([topic]);
  const stretch = new Stretch(bench.pids);
  const records = await readToEnd(client, topic, 0);
  const { seconds, nodesCpu, otherCores } = stretch.end();
  figures.add(`${label} records`, records / seconds, '/s');
  figures.add(`${label}`, (records * valueBytes) / seconds / 1e6, 'MB/s');
  figures.add(`${label} server CPU`, nodesCpu / ((records * valueBytes) / 1e9), 's/GB');
  figures.add(`${label} other work on the machine`, otherCores * 100, '% of a core');
}

const KIB_RECORDS: Shape = { valueBytes: 1024, partitions: 1 };

export const stream1024: Workload = {
  name: 'stream-1k',
  about: '1-KiB records, acks=all, RF 3, one partition; then read back',
  run: async (flush, figures, { quick, running }) => {
    const total = (quick ? 300 : 1500) * 1e6;
    const bench = await openTarget(flush, running);
    try {
      await stream(bench, figures, KIB_RECORDS, total, 'cold');
      warmMemory();
      const topic = await stream(bench, figures, KIB_RECORDS, total, 'warm');
      await catchUp(bench, figures, topic, KIB_RECORDS.valueBytes, 'catch-up');
    } finally {
      await bench.close();
    }
  },
};

export const streamRate: Workload = {
  name: 'stream-rate',
  about: '1 GB of 1-KiB records to one partition, after a warm-up of 300 MB',
  run: async (flush, figures, { quick, running }) => {
    const scale = quick ? 0.02 : 1;
    const bench = await openTarget(flush, running);
    try {
      await stream(bench, new Figures('warm-up', '', () => undefined), KIB_RECORDS, 3e8 * scale, 'warm-up');
      await stream(bench, figures, KIB_RECORDS, 1e9 * scale, '1-KiB');
    } finally {
      await bench.close();
    }
  },
};
