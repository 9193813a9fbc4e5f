/**
 * `npm run task -- backup:speed [--megabytes 5000 --throttle 50MB --encrypt --directory DIR]`: fills a topic on three nodes, backs it up
 * beside a producer, adds 1% and backs it up again.
 *
 * The producer sends 1-KiB records on a fixed schedule. Latency counts from the scheduled time, so a stall delays every record in it.
 */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { runCommand } from '../test/e2e/command.ts';
import { batchOf, leaderOf, makeTopic, produceTo, startBenchCluster } from './bench-cluster.ts';
import { percentile } from './figure.ts';

const PARTITIONS = 6;
const BASELINE_MS = 10_000;
const SEND_INTERVAL_MS = 5;

const { values } = parseArgs({
  options: {
    megabytes: { type: 'string', default: '5000' },
    throttle: { type: 'string', default: '0' },
    encrypt: { type: 'boolean', default: false },
    directory: { type: 'string', default: tmpdir() },
  },
});
const bench = await startBenchCluster('always');
const folder = mkdtempSync(join(values.directory, 'flotilla-backup-'));
const client = bench.client();
const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`;

const send = (topic: string, partition: number, records: Uint8Array): Promise<void> =>
  produceTo(client, leaderOf(client, topic, partition), topic, [{ partition, records }]);

/** Each partition gets its own batch, since a repository stores equal chunks once. */
async function fill(bytes: number): Promise<void> {
  const writers = Array.from({ length: PARTITIONS }, async (_, partition) => {
    const records = batchOf(64 + partition, 1024);
    for (let sent = 0; sent < bytes / PARTITIONS; sent += records.length) await send('bulk', partition, records);
  });
  await Promise.all(writers);
}

/** Runs `work` beside the producer, and returns the producer's p99 in milliseconds. */
async function underLoad<T>(work: Promise<T>): Promise<{ readonly result: T; readonly p99: number }> {
  const [records, sends] = [batchOf(1, 1024), [] as Promise<number>[]];
  const state = { isDone: false };
  const finished = work.finally(() => (state.isDone = true));
  const produce = async (): Promise<readonly number[]> => {
    for (let due = performance.now(); !state.isDone; due += SEND_INTERVAL_MS) {
      if (due > performance.now()) await pause(due - performance.now());
      const began = Math.min(due, performance.now());
      sends.push(send('live', sends.length % PARTITIONS, records).then(() => performance.now() - began));
    }
    return Promise.all(sends);
  };
  const [result, latencies] = await Promise.all([finished, produce()]);
  return { result, p99: percentile(latencies, 0.99) };
}

async function backUp(): Promise<{ readonly bytes: number; readonly uploadedBytes: number; readonly seconds: number }> {
  const options = [
    '--throttle',
    values.throttle,
    ...(values.encrypt ? ['--key-file', join(folder, 'key')] : []),
    '-o',
    'json',
  ];
  const args = [
    'backup',
    'create',
    '--to',
    join(folder, 'repository'),
    '--bootstrap',
    bench.cluster.bootstrap.join(','),
    ...options,
  ];
  const began = performance.now();
  const { code, stdout, stderr } = await runCommand(args, { milliseconds: 3_600_000 });
  if (code !== 0) throw new Error(stderr);
  return { ...JSON.parse(stdout), seconds: (performance.now() - began) / 1000 };
}

try {
  writeFileSync(join(folder, 'key'), randomBytes(32).toString('hex'));
  for (const topic of ['bulk', 'live']) await makeTopic(client, topic, PARTITIONS);
  // The baseline comes first, because latency stays high for a while after the fill.
  await underLoad(pause(BASELINE_MS));
  const baseline = (await underLoad(pause(BASELINE_MS))).p99;
  console.log(`producer alone: p99 ${baseline.toFixed(1)} ms`);
  await fill(Number(values.megabytes) * 1e6);
  await underLoad(pause(2 * BASELINE_MS));
  const { result: first, p99 } = await underLoad(backUp());
  console.log(
    `first backup: ${megabytes(first.bytes)} in ${first.seconds.toFixed(1)} s, ${megabytes(first.bytes / first.seconds)}/s`,
  );
  console.log(`producer beside it: p99 ${p99.toFixed(1)} ms, ${(p99 / baseline).toFixed(2)} times as high`);
  await fill(first.bytes / 100);
  const second = await backUp();
  const percent = (bytes: number): string => `${((100 * bytes) / first.bytes).toFixed(2)}%`;
  const upload = `${megabytes(second.uploadedBytes)} (${percent(second.uploadedBytes)})`;
  console.log(
    `second backup, after ${percent(second.bytes - first.bytes)} more: uploaded ${upload} in ${second.seconds.toFixed(1)} s`,
  );
} finally {
  await bench.close();
  rmSync(folder, { recursive: true, force: true });
}
