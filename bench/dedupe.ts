/**
 * `npm run task -- jobs:dedupe [--ids 10000000 --partitions 1 --in-flight 4096]`: fills a queue's window with ids through
 * `flotilla/client` on three nodes, and compares the rate with that of the same sends without ids.
 *
 * The two queues take turns, so a change in the machine's load affects both. Both are purged after each round, so the logs are
 * reclaimed and the ids repeated. It then kills the owner of the ids, and checks that a sample of them is still known.
 */
import { parseArgs } from 'node:util';
import { connect } from '../src/client/connect.ts';
import { startBenchCluster } from './bench-cluster.ts';
import { residentBytes, Stretch } from './node-processes.ts';

const ROUNDS = 10;
const SAMPLE = 1000;
const VALUE = Buffer.alloc(100, 'flotilla ');

const { values } = parseArgs({
  options: {
    ids: { type: 'string', default: '10000000' },
    partitions: { type: 'string', default: '1' },
    'in-flight': { type: 'string', default: '4096' },
  },
});
const [perRound, inFlight] = [Math.ceil(Number(values.ids) / ROUNDS), Number(values['in-flight'])];
const idOf = (number: number): string => `welcome-${number}`;

async function sendRange(from: number, count: number, send: (number: number) => Promise<unknown>): Promise<void> {
  let next = from;
  const sender = async (): Promise<void> => {
    while (next < from + count) await send((next += 1) - 1);
  };
  await Promise.all(Array.from({ length: inFlight }, sender));
}

const bench = await startBenchCluster('always');
const client = await connect(bench.cluster.bootstrap.join(','));
let peakBytes = 0;
const sampler = setInterval(() => (peakBytes = Math.max(peakBytes, ...bench.pids().map(residentBytes))), 200);
const peak = (): string => `${Math.round(peakBytes / 2 ** 20)} MiB`;
try {
  const options = { partitions: Number(values.partitions), dedupeWindow: '24h' };
  const [plain, withIds] = [await client.queue('plain', options), await client.queue('with-ids', options)];
  const seconds = { plain: 0, withIds: 0 };
  const timed = async (kind: keyof typeof seconds, work: () => Promise<void>): Promise<string> => {
    const stretch = new Stretch(bench.pids());
    await work();
    const used = stretch.end();
    seconds[kind] += used.seconds;
    const micros = (cpu: number): string => ((1e6 * cpu) / perRound).toFixed(1);
    return `${Math.round(perRound / used.seconds)}/s (CPU µs: nodes ${micros(used.nodesCpu)}, client ${micros(used.ownCpu)})`;
  };
  for (let round = 0; round < ROUNDS; round += 1) {
    const without = await timed('plain', () => sendRange(0, perRound, () => plain.send(VALUE)));
    await plain.purge();
    const send = (number: number): Promise<unknown> => withIds.send(VALUE, { dedupeId: idOf(number) });
    const using = await timed('withIds', () => sendRange(round * perRound, perRound, send));
    const purged = await withIds.purge();
    if (purged !== perRound) throw new Error(`${perRound} new ids made ${purged} messages`);
    console.log(`${(round + 1) * perRound} ids: without ${without}, with ${using}, largest node ${peak()}`);
  }
  console.log(`sends with ids: ${(seconds.plain / seconds.withIds).toFixed(2)} times the rate without; peak ${peak()}`);

  clearInterval(sampler);
  const owner = (await bench.client().topic('with-ids')).partitions[0]?.leader ?? 1;
  const killedAt = performance.now();
  await bench.cluster.kill(owner);
  const sample = Array.from({ length: SAMPLE }, (_, index) => Math.floor((index * ROUNDS * perRound) / SAMPLE));
  const again = await Promise.all(sample.map((number) => withIds.send(VALUE, { dedupeId: idOf(number) })));
  const known = again.filter(({ duplicate }) => duplicate === true).length;
  const after = ((performance.now() - killedAt) / 1000).toFixed(1);
  console.log(`${after} s after the owner was killed, ${known} of ${SAMPLE} sampled ids were duplicates`);
  if (known < SAMPLE) process.exitCode = 1;
} finally {
  clearInterval(sampler);
  await client.close();
  await bench.close();
}
