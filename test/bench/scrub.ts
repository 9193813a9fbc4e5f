/**
 * `npm run task -- scrub:speed [--megabytes 1000 --seconds 8 --rounds 3]`: the speed and memory of `partition verify` on three
 * nodes, and a producer's p99 with and without the default scrub. Linux only.
 *
 * Each latency sample follows a restart. The nodes scrub after those restarts for which `logs/@scrub` was deleted.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { AdminClient } from '../../src/client/index.ts';
import type { VerifyResult } from '../../src/partition/index.ts';
import type { IntegrityView } from '../../src/protocols/http/index.ts';
import { runCommand } from '../e2e/command.ts';
import { batchOf, leaderOf, makeTopic, produceTo, startBenchCluster } from './bench-cluster.ts';
import { percentile } from './figure.ts';
import { p99During } from './workloads/bystander.ts';

/** Longer than the scrub's delay after a start. */
const WARM_UP_MS = 6000;

const { values } = parseArgs({
  options: {
    megabytes: { type: 'string', default: '1000' },
    seconds: { type: 'string', default: '8' },
    rounds: { type: 'string', default: '3' },
  },
});
const bench = await startBenchCluster('always');
const { cluster } = bench;
const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(0)} MB`;

async function command<Output>(...words: readonly string[]): Promise<Output> {
  const args = [...words, '-b', cluster.bootstrap.join(), '-o', 'json'];
  const { code, stdout, stderr } = await runCommand(args, { milliseconds: 600_000 });
  if (code !== 0) throw new Error(`${words.join(' ')} exited with ${code}: ${stderr}${stdout}`);
  return JSON.parse(stdout) as Output;
}

/** Of the largest node. */
function residentBytes(): number {
  const sizes = bench.pids().map((pid) => /VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);
  return 1024 * Math.max(...sizes.map(Number));
}

async function fill(topic: string, bytes: number): Promise<void> {
  const [client, records] = [bench.client(), batchOf(64, 1000)];
  await makeTopic(client, topic, 1);
  const writers = Array.from({ length: 8 }, async () => {
    for (let sent = 0; sent < bytes / 8; sent += records.length)
      await produceTo(client, leaderOf(client, topic, 0), topic, [{ partition: 0, records }]);
  });
  await Promise.all(writers);
  client.close();
}

async function verify(topic: string): Promise<void> {
  const [before, began] = [residentBytes(), performance.now()];
  let peak = before;
  const sampler = setInterval(() => (peak = Math.max(peak, residentBytes())), 20);
  const { checkedBytes } = await command<VerifyResult>('partition', 'verify', topic).finally(() =>
    clearInterval(sampler),
  );
  const rate = (1000 * checkedBytes) / (performance.now() - began);
  const memory = `largest node: ${megabytes(before)} before, ${megabytes(peak)} at most`;
  console.log(`verify: ${megabytes(checkedBytes)} in three replicas at ${megabytes(rate)}/s; ${memory}`);
}

async function p99(isScrubbing: boolean): Promise<number> {
  const client = bench.client();
  await makeTopic(client, 'other', 1);
  await p99During(client, pause(WARM_UP_MS));
  const measured = await p99During(client, pause(1000 * Number(values.seconds)));
  client.close();
  const { brokers } = await command<{ brokers: { integrity: IntegrityView }[] }>('cluster', 'status');
  if (brokers.some(({ integrity }) => integrity.scrubbing !== isScrubbing))
    throw new Error(isScrubbing ? 'the scrub ended too early; raise --megabytes' : 'a scrub ran during the baseline');
  console.log(`producer ${isScrubbing ? 'during the scrub' : 'alone'}: p99 ${measured.toFixed(2)} ms`);
  return measured;
}

try {
  // A leader that moves would fail the producer's request.
  await new AdminClient(bench.client()).alterConfigs({ kind: 'broker', node: null }, [
    { key: 'auto.leader.rebalance.enable', value: 'false' },
  ]);
  await fill('small', Number(values.megabytes) * 2e5);
  await fill('large', Number(values.megabytes) * 1e6);
  await cluster.stopNode('all');
  const paths = cluster.nodes.map(({ dataDir }) => join(dataDir, 'logs', '@scrub'));
  const idleFiles = new Map(paths.map((path) => [path, readFileSync(path)]));
  await cluster.start('all');
  for (const topic of ['small', 'large']) await verify(topic);
  const sample = async (isScrubbing: boolean): Promise<number> => {
    await cluster.stopNode('all');
    for (const [path, bytes] of idleFiles)
      if (isScrubbing) rmSync(path);
      else writeFileSync(path, bytes);
    await cluster.start('all');
    return p99(isScrubbing);
  };
  const ratios: number[] = [];
  while (ratios.length < Number(values.rounds)) ratios.push((await sample(true)) / (await sample(false)));
  console.log(`p99 during the scrub: ${percentile(ratios, 0.5).toFixed(2)} times as high (median of ${ratios.length})`);
} finally {
  await bench.close();
}
