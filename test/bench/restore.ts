/**
 * `npm run task -- backup:disaster [--megabytes 1500 --partitions 1]`: backs up three nodes under load, destroys all their disks,
 * and restores into a new cluster through the CLI. The first restore is killed halfway.
 *
 * It checks the result against the clients' own record of what was acknowledged before the backup began. It then compares the
 * speed of a restore with that of producing the same 1-KiB records. The restore's time includes the start of the command.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { connect } from '../../src/client/connect.ts';
import { GroupAdmin, importingTopics, Producer } from '../../src/client/index.ts';
import { runCommand, startCommand } from '../e2e/command.ts';
import { until } from '../e2e/deadline.ts';
import { readAll } from '../e2e/stock-client.ts';
import { batchOf, leaderOf, makeTopic, produceTo, startBenchCluster } from './bench-cluster.ts';
import type { BenchCluster } from './bench-cluster.ts';
import { Stretch } from './node-processes.ts';

const RECORDS_PER_BATCH = 967;
const PATIENCE_MS = 600_000;

const { values } = parseArgs({
  options: { megabytes: { type: 'string', default: '1500' }, partitions: { type: 'string', default: '1' } },
});
const partitions = Number(values.partitions);
const batches = Math.ceil((Number(values.megabytes) * 1e6) / (RECORDS_PER_BATCH * 1024));
const repository = mkdtempSync(join(tmpdir(), 'flotilla-restore-'));

/** What the clients were told. */
interface Ledger {
  /** The value at each offset of `events`. */
  readonly events: Map<number, string>;
  committed: number;
  readonly jobs: Set<string>;
  /** Jobs whose acknowledgement was sent, and those for which it was confirmed. */
  readonly acking: Set<string>;
  readonly acked: Set<string>;
}

const argsOf = ({ cluster }: BenchCluster, words: readonly string[]): string[] => [
  'backup',
  ...words,
  '-b',
  cluster.bootstrap.join(),
];

async function backup(bench: BenchCluster, ...words: readonly string[]): Promise<void> {
  const { code, stderr } = await runCommand(argsOf(bench, words), { milliseconds: PATIENCE_MS });
  assert.equal(code, 0, stderr);
}

async function rateOf(bench: BenchCluster, label: string, work: () => Promise<unknown>): Promise<number> {
  const stretch = new Stretch(bench.pids());
  await work();
  const { seconds, nodesCpu } = stretch.end();
  const rate = (batches * RECORDS_PER_BATCH * 1024) / 1e6 / seconds;
  console.log(
    `${label}: ${rate.toFixed(0)} MB/s (${seconds.toFixed(1)} s, ${nodesCpu.toFixed(1)} s of the nodes' CPU)`,
  );
  return rate;
}

/** As the benchmark `stream-1k`. */
async function stream(bench: BenchCluster, topic: string): Promise<number> {
  const client = bench.client();
  await makeTopic(client, topic, partitions);
  const records = batchOf(RECORDS_PER_BATCH, 1024);
  let next = 0;
  const lane = async (): Promise<void> => {
    while (next < batches) {
      const partition = (next += 1) % partitions;
      await produceTo(client, leaderOf(client, topic, partition), topic, [{ partition, records }]);
    }
  };
  return rateOf(bench, `produce ${topic}`, () =>
    Promise.all(Array.from({ length: 5 * Math.min(partitions, 3) }, lane)),
  );
}

/** Writes records, commits and jobs until `isOver`. Every job passes through a queue that forwards it. */
async function load(bench: BenchCluster, ledger: Ledger, isOver: () => boolean): Promise<void> {
  const kafka = bench.client();
  await makeTopic(kafka, 'events', 1);
  await makeTopic(kafka, 'jobs', 3, { 'queue.mode': 'queue', 'queue.failover.grace.ms': '1000' });
  await makeTopic(kafka, 'inbox', 3, { 'queue.mode': 'queue', 'queue.forward.topic': 'jobs' });
  const client = await connect(bench.cluster.bootstrap.join());
  const [producer, groups, inbox, jobs] = [
    new Producer(kafka, {}),
    new GroupAdmin(kafka),
    await client.queue('inbox'),
    await client.queue('jobs'),
  ];
  const repeat = async (step: (value: string) => Promise<unknown>): Promise<void> => {
    for (let count = 0; !isOver(); count += 1) await step(String(count));
  };
  await Promise.all([
    repeat(async (value) => {
      const { offset } = await producer.send({ topic: 'events', key: null, value: Buffer.from(value) });
      ledger.events.set(Number(offset), value);
      await groups.commit('readers', [{ topic: 'events', partition: 0, offset: Number(offset) + 1 }]);
      ledger.committed = Number(offset) + 1;
    }),
    repeat((value) => inbox.send(value, { delay: 20 }).then(() => ledger.jobs.add(value))),
    repeat(async () => {
      for (const job of await jobs.receive({ max: 1, wait: 100 })) {
        ledger.acking.add(job.text());
        await job.ack();
        ledger.acked.add(job.text());
      }
      await sleep(20);
    }),
  ]);
  await client.close();
}

async function verify(bench: BenchCluster, before: Ledger, atEnd: Ledger): Promise<void> {
  const events = (await readAll(bench.cluster.bootstrap, 'events')).map(({ value }) => value);
  for (const [offset, value] of before.events) assert.equal(events[offset], value, `offset ${offset} of events`);
  const offset = (await new GroupAdmin(bench.client()).offsets('readers'))[0]?.offset ?? -1;
  assert.ok(offset >= before.committed && offset <= events.length, `the group is at ${offset}`);
  const client = await connect(bench.cluster.bootstrap.join());
  const jobs = await client.queue('jobs');
  const delivered = new Set<string>();
  for (let more = true; more;) {
    const received = await jobs.receive({ max: 1000, wait: 3000 });
    for (const job of received) {
      assert.ok(!delivered.has(job.text()) && !before.acked.has(job.text()), `job ${job.text()} came twice`);
      delivered.add(job.text());
    }
    await Promise.all(received.map((job) => job.ack()));
    more = received.length > 0;
  }
  await client.close();
  for (const job of before.jobs) assert.ok(delivered.has(job) || atEnd.acking.has(job), `job ${job} is lost`);
  console.log(
    `restored ${before.events.size} records and ${before.jobs.size} jobs, of which ${before.acked.size} were done: all as acknowledged`,
  );
}

async function withCluster<T>(work: (bench: BenchCluster) => Promise<T>): Promise<T> {
  const bench = await startBenchCluster('always');
  try {
    return await work(bench);
  } finally {
    await bench.close();
  }
}

try {
  const ledger: Ledger = { events: new Map(), committed: 0, jobs: new Set(), acking: new Set(), acked: new Set() };
  const before = await withCluster(async (bench) => {
    await stream(bench, 'bulk');
    let isOver = false;
    const backUp = async (): Promise<Ledger> => {
      await until('the load is running', PATIENCE_MS, async () => ledger.acked.size >= 100);
      const copy = structuredClone(ledger);
      await backup(bench, 'create', '--to', repository);
      return copy;
    };
    const [copy] = await Promise.all([backUp().finally(() => (isOver = true)), load(bench, ledger, () => isOver)]);
    await bench.cluster.kill('all');
    return copy;
  });
  await withCluster(async (bench) => {
    const first = startCommand(argsOf(bench, ['restore', '--from', repository]));
    const ended = once(first, 'exit');
    const kafka = bench.client();
    await until(
      'the restore has begun',
      PATIENCE_MS,
      async () => first.exitCode !== null || (await importingTopics(kafka)).length > 0,
    );
    await sleep(batches / 2);
    first.kill('SIGKILL');
    assert.equal((await ended)[1], 'SIGKILL', 'the restore ended before it was killed: use more --megabytes');
    await backup(bench, 'restore', '--from', repository);
    await verify(bench, before, ledger);
    const produced = await stream(bench, 'plain');
    const restored = await rateOf(bench, 'restore', () =>
      backup(bench, 'restore', '--from', repository, '--topics', 'bulk', '--as', 'copy'),
    );
    console.log(`restore / produce: ${(restored / produced).toFixed(2)}`);
  });
} finally {
  rmSync(repository, { recursive: true });
}
