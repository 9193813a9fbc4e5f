/**
 * `npm run task -- work [SHAPE] [--checkout DIR] [--functions] [--messages N]`: counts the calls that three real nodes make for one
 * message, and the bytes that they allocate on the heap, by folder. Periodic work counts too, so use a quiet machine.
 *
 *   SHAPE        an AMQP shape of `bench everyday`; default many-queues
 *   --checkout   counts the build of another checkout
 *   --functions  lists functions instead of folders
 *   --messages   in each of the two counts, after twice as many to warm up; default 3000
 */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { HeapProfiler, Profiler } from 'node:inspector';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { startCluster } from '../../../chaos/testing.ts';
import { AmqpClients } from '../everyday/amqp-clients.ts';
import { AMQP_SHAPES } from '../everyday/amqp-shapes.ts';
import { Load } from '../everyday/load.ts';
import { Tally } from './tally.ts';

const SAMPLING = {
  samplingInterval: 16_384,
  includeObjectsCollectedByMajorGC: true,
  includeObjectsCollectedByMinorGC: true,
};
const STEPS = {
  'batch headers parsed': / readBatchHeader$/,
  'turns of a queue partition': /queue-partition\.ts:\d+ #turn$/,
  'clock reads': /node-clock\.ts:\d+ (now|wallNow|utilization)$/,
};

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    checkout: { type: 'string', default: '.' },
    functions: { type: 'boolean', default: false },
    messages: { type: 'string', default: '3000' },
  },
});
const shape = AMQP_SHAPES[positionals[0] ?? 'many-queues'];
const messages = Number(values.messages);
if (shape === undefined || positionals.length > 1 || !(messages >= 1)) {
  console.error(`usage: work [${Object.keys(AMQP_SHAPES).join('|')}] [--checkout DIR] [--functions] [--messages N]`);
  process.exit(64);
}

const directory = mkdtempSync(join(tmpdir(), 'flotilla-work-'));
process.env['WORK_PROBE'] = directory;
process.env['WORK_PROGRAM'] = resolve(values.checkout, 'dist/bin/flotilla.js');
const cluster = await startCluster({
  faults: false,
  protocols: 'amqp',
  program: resolve('test/bench/message-work/up.mjs'),
});
const load = new Load(true);
const clients = new AmqpClients(
  cluster.nodes.map(({ amqp }) => `amqp://${amqp}`),
  load,
);

function inspect<Result>(...commands: readonly (readonly [string, object?])[]): Promise<Result[]> {
  writeFileSync(join(directory, 'request'), JSON.stringify(commands));
  return Promise.all(
    cluster.nodes.map(async ({ id }) => {
      const response = join(directory, String(cluster.pid(id)));
      rmSync(response, { force: true });
      process.kill(cluster.pid(id), 'SIGWINCH');
      // Signal 0 throws if the node has ended.
      while (!existsSync(response) && process.kill(cluster.pid(id), 0)) await sleep(5);
      return JSON.parse(readFileSync(response, 'utf8')) as Result;
    }),
  );
}

async function countAllocations(): Promise<Tally> {
  await inspect(['HeapProfiler.startSampling', SAMPLING]);
  const tally = new Tally(await load.receive(messages));
  const results = await inspect<HeapProfiler.StopSamplingReturnType>(['HeapProfiler.stopSampling']);
  for (const { profile } of results) tally.addAllocations(profile.head);
  return tally;
}

/** This turns the optimizing compiler off, so it comes last. */
async function countCalls(): Promise<Tally> {
  await inspect(['Profiler.enable'], ['Profiler.startPreciseCoverage', { callCount: true }]);
  const tally = new Tally(await load.receive(messages));
  const results = await inspect<Profiler.TakePreciseCoverageReturnType>(['Profiler.takePreciseCoverage']);
  for (const script of results.flatMap(({ result }) => result)) tally.addCalls(script);
  return tally;
}

function folderOf(key: string): string {
  if (key.startsWith('node:') || !key.includes('/')) return 'Node.js';
  const folders = key.split('/').slice(0, -1);
  return folders.slice(0, key.startsWith('src/') ? 3 : 2).join('/');
}

function print(calls: Tally, bytes: Tally): void {
  const groupOf = values.functions ? String : folderOf;
  const [callsOf, bytesOf] = [calls.groupedBy(groupOf), bytes.groupedBy(groupOf)];
  const row = (count: number, size: number, name: string): void =>
    console.log(`${count.toFixed(1).padStart(8)} ${size.toFixed(0).padStart(7)}  ${name}`);
  console.log('   calls   bytes  for each message, on three nodes');
  for (const name of new Set([...callsOf.keys(), ...bytesOf.keys()])) {
    const [count, size] = [callsOf.get(name) ?? 0, bytesOf.get(name) ?? 0];
    if (count >= 0.5 || size >= 100) row(count, size, name);
  }
  row(calls.sum(), bytes.sum(), 'total');
  for (const [name, pattern] of Object.entries(STEPS)) console.log(`${name}: ${calls.sum(pattern).toFixed(1)}`);
}

try {
  await shape.start(clients, load);
  await load.receive(2 * messages);
  const bytes = await countAllocations();
  print(await countCalls(), bytes);
  await load.stop();
  await clients.close();
} finally {
  await cluster.stop();
  rmSync(directory, { recursive: true });
}
