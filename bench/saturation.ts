/**
 * `npm run task -- saturation [--seconds 300 --busy 8 --flush always]`: saturating acks=all writes to three nodes beside
 * processes that burn CPU. No node fails, so no leader may change. Exits with 1 if one does, and prints the nodes' reasons.
 */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { logFileOf } from '../src/cli/up/child-node.ts';
import type { KafkaClient } from '../src/client/index.ts';
import { batchOf, leaderOf, makeTopic, produceTo, startBenchCluster } from './bench-cluster.ts';
import type { BenchCluster } from './bench-cluster.ts';

const TOPIC = 'saturation';
const PARTITIONS = 24;
const CLIENTS = 4;
const RETRY_MS = 100;
/** Retention keeps the three nodes' data at about 7 GB. */
const SETTINGS = [
  `log.segment.bytes=${32 << 20}`,
  `log.retention.bytes=${64 << 20}`,
  'log.retention.check.interval.ms=5000',
];
const LOG_LINES = /leader changed|controller changed|stepped down|fencing|cut off/;

interface Totals {
  bytes: number;
  slowestMs: number;
  readonly errors: Map<string, number>;
}

/** Ends by itself, in case this process is killed. */
function startBusyProcess(seconds: number): ChildProcess {
  const loop = `for (const end = Date.now() + ${seconds * 1000}; Date.now() < end; );`;
  return spawn(process.execPath, ['-e', loop], { stdio: 'ignore' });
}

/** Every leader change raises a term, so differences between two readings miss none. */
async function readTerms(bench: BenchCluster, client: KafkaClient): Promise<{ partitions: number; metadata: number }> {
  await client.retry(() => client.refresh([TOPIC]));
  const partitions = client.metadata.topics.get(TOPIC)?.partitions ?? [];
  const metrics = await (await fetch(`${bench.cluster.node(1).admin}/metrics`)).text();
  return {
    partitions: partitions.reduce((sum, { term }) => sum + term, 0),
    metadata: Number(/^flotilla_metadata_term\S* (\d+)/m.exec(metrics)?.[1]),
  };
}

/** Keeps one batch of 1 MB in flight. */
async function produceUntil(end: number, client: KafkaClient, partition: number, totals: Totals): Promise<void> {
  const records = batchOf(960, 1024);
  let isStale = true;
  while (performance.now() < end) {
    try {
      if (isStale) await client.refresh([TOPIC]);
      isStale = false;
      const sentAt = performance.now();
      await produceTo(client, leaderOf(client, TOPIC, partition), TOPIC, [{ partition, records }]);
      totals.bytes += records.length;
      totals.slowestMs = Math.max(totals.slowestMs, performance.now() - sentAt);
    } catch (error) {
      const text = String(error).replace(/partition \d+: /, '');
      totals.errors.set(text, (totals.errors.get(text) ?? 0) + 1);
      isStale = true;
      await sleep(RETRY_MS);
    }
  }
}

function printLogs({ cluster }: BenchCluster): void {
  const lines = cluster.nodes.flatMap(({ id }) => readFileSync(logFileOf(cluster.dataDir, id), 'utf8').split('\n'));
  for (const line of lines.filter((each) => LOG_LINES.test(each)).sort()) console.log(line);
  console.log(`log lines about ISR changes, all nodes: ${lines.filter((line) => line.includes('ISR changed')).length}`);
}

/** Resolves to true if records were written and no leader changed. */
async function measure(bench: BenchCluster, seconds: number, busy: number): Promise<boolean> {
  const observer = bench.client();
  await makeTopic(observer, TOPIC, PARTITIONS);
  const before = await readTerms(bench, observer);
  const totals: Totals = { bytes: 0, slowestMs: 0, errors: new Map() };
  const children = Array.from({ length: busy }, () => startBusyProcess(seconds));
  const start = performance.now();
  const writers = Array.from({ length: CLIENTS }, () => bench.client()).flatMap((client) =>
    Array.from({ length: PARTITIONS }, (_, index) => produceUntil(start + seconds * 1000, client, index, totals)),
  );
  await Promise.all(writers);
  const rate = totals.bytes / 1000 / (performance.now() - start);
  for (const child of children) child.kill();
  const after = await readTerms(bench, observer);
  printLogs(bench);
  for (const [text, count] of totals.errors) console.log(`${count} requests failed: ${text}`);
  console.log(`acknowledged: ${rate.toFixed(1)} MB/s; slowest request: ${Math.round(totals.slowestMs)} ms`);
  console.log(`partition leader changes: ${after.partitions - before.partitions}`);
  console.log(`controller elections: ${after.metadata - before.metadata}`);
  return totals.bytes > 0 && after.partitions === before.partitions && after.metadata === before.metadata;
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      seconds: { type: 'string', default: '300' },
      busy: { type: 'string', default: '8' },
      flush: { type: 'string', default: 'always' },
    },
  });
  if (!/^[1-9]\d{0,4}$/.test(values.seconds) || !/^\d{1,2}$/.test(values.busy)) {
    console.error(`--seconds must be 1 to 99999 and --busy 0 to 99; got ${values.seconds} and ${values.busy}`);
    return 64;
  }
  const bench = await startBenchCluster(values.flush, SETTINGS);
  try {
    return (await measure(bench, Number(values.seconds), Number(values.busy))) ? 0 : 1;
  } finally {
    await bench.close();
  }
}

process.exitCode = await main();
