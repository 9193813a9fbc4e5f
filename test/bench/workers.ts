/**
 * `npm run task -- workers:speed [--workers 2 --megabytes 800 --rounds 3 --load kafka|amqp]`: how the workers of one machine split
 * the CPU, and their CPU per byte against a single process. The two configurations take turns. Linux only.
 *
 * kafka: 1-KiB records in batches of 1 MB to 4 partitions per worker, one replica, synced.
 * amqp: confirmed 1-KiB messages to one queue per connection, through the shared port.
 */
import { parseArgs } from 'node:util';
import { connect } from 'amqplib';
import { AdminClient } from '../../src/client/index.ts';
import { until } from '../e2e/deadline.ts';
import { WorkerMachine } from '../e2e/worker-machine.ts';
import { batchOf, connectClient, leaderOf, produceTo } from './bench-cluster.ts';
import { cpuSeconds, residentBytes } from './node-processes.ts';

const VALUE_BYTES = 1024;
const BATCH_RECORDS = 967;
const AMQP_WINDOW = 200;
/** Reuses the page cache. On a virtual machine, the first use of a page can cost more than the broker's own work on it. */
const RETENTION = ['log.segment.bytes=32MiB', 'log.retention.bytes=32MiB', 'log.retention.check.interval.ms=500'];

const { values } = parseArgs({
  options: {
    workers: { type: 'string', default: '2' },
    megabytes: { type: 'string' },
    rounds: { type: 'string', default: '3' },
    load: { type: 'string', default: 'kafka' },
  },
});
if (values.load !== 'kafka' && values.load !== 'amqp') throw new Error('--load is kafka or amqp');
const workers = Number(values.workers);
if (!(workers >= 2 && workers <= 16)) throw new Error('--workers is from 2 to 16');
const bytes = 1e6 * Number(values.megabytes ?? (values.load === 'kafka' ? 800 : 60));
/** Partitions or queues. Both configurations get the same load. */
const lanes = Array.from({ length: 4 * workers }, (_, lane) => lane);

interface Load {
  readonly stepBytes: number;
  step(lane: number): Promise<void>;
  close(): unknown;
}

async function kafkaLoad(machine: WorkerMachine): Promise<Load> {
  const client = connectClient([machine.bootstrap]);
  const records = batchOf(BATCH_RECORDS, VALUE_BYTES);
  const send = (partition: number): Promise<void> =>
    produceTo(client, leaderOf(client, 'bench', partition), 'bench', [{ partition, records }]);
  await new AdminClient(client).createTopic({
    name: 'bench',
    partitions: lanes.length,
    replicationFactor: 1,
    configs: {},
  });
  await until('leaders', 10_000, async () => {
    await client.refresh(['bench']);
    return Promise.all(lanes.map(send));
  });
  return { stepBytes: BATCH_RECORDS * VALUE_BYTES, step: send, close: () => client.close() };
}

async function amqpLoad(machine: WorkerMachine): Promise<Load> {
  const body = Buffer.alloc(VALUE_BYTES, 'flotilla ');
  const connections = await Promise.all(lanes.map(() => connect(`amqp://127.0.0.1:${machine.ports.amqp}`)));
  const channels = await Promise.all(connections.map((connection) => connection.createConfirmChannel()));
  for (const [lane, channel] of channels.entries()) await channel.assertQueue(`bench-${lane}`);
  const step = async (lane: number): Promise<void> => {
    for (let sent = 0; sent < AMQP_WINDOW; sent += 1) channels[lane]?.sendToQueue(`bench-${lane}`, body);
    await channels[lane]?.waitForConfirms();
  };
  return {
    stepBytes: AMQP_WINDOW * VALUE_BYTES,
    step,
    close: () => Promise.all(connections.map((each) => each.close())),
  };
}

/** Returns the bytes sent: the same on every lane. */
async function drive(load: Load, total: number): Promise<number> {
  const steps = Math.ceil(total / load.stepBytes / lanes.length);
  const lane = async (index: number): Promise<void> => {
    for (let step = 0; step < steps; step += 1) await load.step(index);
  };
  await Promise.all(lanes.map(lane));
  return steps * lanes.length * load.stepBytes;
}

interface Subject {
  readonly count: number;
  readonly machine: WorkerMachine;
  readonly load: Load;
}

/** Every worker warms up with one round's bytes, because each process compiles its own code. */
async function prepare(machine: WorkerMachine, count: number): Promise<Subject> {
  await machine.start(count, values.load === 'amqp' ? ['protocols=amqp'] : RETENTION);
  const load = await (values.load === 'amqp' ? amqpLoad : kafkaLoad)(machine);
  await drive(load, count * bytes);
  return { count, machine, load };
}

/** `spread`: how much more CPU the busiest worker used than the idlest. */
async function measure({
  count,
  machine,
  load,
}: Subject): Promise<{ readonly cpuPerGb: number; readonly spread: number }> {
  const pids = [machine.pid, ...machine.workerPids];
  const [before, started] = [pids.map((pid) => cpuSeconds([pid])), performance.now()];
  const sent = await drive(load, bytes);
  const rate = sent / 1000 / (performance.now() - started);
  const used = pids.map((pid, at) => cpuSeconds([pid]) - (before[at] ?? 0));
  const cpuPerGb = used.reduce((sum, each) => sum + each) / (sent / 1e9);
  const processes = pids.map((pid, at) => {
    const name = count === 1 ? 'node' : at === 0 ? 'supervisor' : `worker ${at - 1}`;
    return `${name} ${used[at]?.toFixed(2)} s, ${(residentBytes(pid) / 2 ** 20).toFixed(0)} MiB`;
  });
  console.log(`--workers ${count}: ${rate.toFixed(0)} MB/s, ${cpuPerGb.toFixed(2)} CPU s/GB (${processes.join('; ')})`);
  return { cpuPerGb, spread: Math.max(...used.slice(1)) / Math.min(...used.slice(1)) - 1 };
}

const median = (numbers: readonly number[]): number =>
  numbers.toSorted((a, b) => a - b)[numbers.length >> 1] ?? Number.NaN;
const machines = [await WorkerMachine.create(), await WorkerMachine.create()] as const;
try {
  const [single, several] = [await prepare(machines[0], 1), await prepare(machines[1], workers)];
  const costs: number[] = [];
  const spreads: number[] = [];
  for (let round = 0; round < Number(values.rounds); round += 1) {
    const [one, many] = [await measure(single), await measure(several)];
    costs.push(many.cpuPerGb / one.cpuPerGb);
    spreads.push(many.spread);
  }
  console.log(`CPU per byte: ${median(costs).toFixed(2)} times that of one process (median of ${costs.length})`);
  console.log(`the busiest worker used ${(100 * median(spreads)).toFixed(0)}% more CPU than the idlest`);
  await Promise.all([single.load.close(), several.load.close()]);
} finally {
  await Promise.all(machines.map((machine) => machine.remove()));
}
