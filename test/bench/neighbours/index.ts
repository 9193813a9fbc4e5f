/**
 * A quiet job beside busy clients, useful throughput under overload, and the longest turns, on one node. Times are the
 * CPU time of its event loop.
 * With `--against CHECKOUT`, each workload runs on this build and then on the other. Linux only.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { flotillaProgram } from '../../../chaos/live/node-program.ts';
import { startCluster } from '../../../chaos/testing.ts';
import type { RealCluster } from '../../../chaos/testing.ts';
import { connect } from '../../../src/client/connect.ts';
import { connectClient } from '../bench-cluster.ts';
import { percentile } from '../figure.ts';
import { eventLoopCpuMs } from '../node-processes.ts';
import { withProbe } from '../probe.ts';
import type { Workload } from '../workloads/workload.ts';
import { amqpPublisher, BUSY_TOPIC, gzipProducers } from './busy-clients.ts';
import type { BusyLoad } from './busy-clients.ts';
import { offer } from './overload.ts';
import { SLOW_GZIP_PROBE, spike } from './spike.ts';
import { SURVEY } from './survey.ts';
import { longestTurnMs, TURN_PROBE } from './turn-probe.ts';

interface Run {
  readonly cluster: RealCluster;
  readonly client: Awaited<ReturnType<typeof connect>>;
  /** Of each phase. The warm-up takes half as long. */
  readonly durationMs: number;
  readonly cpuMs: () => number;
  /** The directory of `TURN_PROBE`. */
  readonly probes: string;
  readonly add: (what: string, value: number, unit: string) => void;
}

const JOB_INTERVAL_MS = 20;

/** Units per second of the event loop's CPU time, and of wall time. */
async function rates(run: Run, count: () => number, work: Promise<unknown>): Promise<{ cpu: number; wall: number }> {
  const before = { count: count(), cpuMs: run.cpuMs(), at: performance.now() };
  await work;
  const units = 1000 * (count() - before.count);
  return { cpu: units / (run.cpuMs() - before.cpuMs), wall: units / (performance.now() - before.at) };
}

/** From sending a job until its handler starts. */
async function quietJob(run: Run, start: (cluster: RealCluster) => Promise<BusyLoad>, unit: string): Promise<void> {
  const queue = await run.client.queue('quiet');
  let onJob = (): void => undefined;
  const worker = queue.work(() => onJob());
  const probe = async (durationMs: number, times: number[] = []): Promise<void> => {
    for (const end = performance.now() + durationMs; performance.now() < end; await sleep(JOB_INTERVAL_MS)) {
      const before = run.cpuMs();
      const handled = new Promise<number>((resolve) => (onJob = () => resolve(run.cpuMs())));
      await queue.send('job');
      times.push((await handled) - before);
    }
  };
  await probe(run.durationMs / 4);
  const load = await start(run.cluster);
  await probe(run.durationMs / 2);
  const alone = await rates(run, () => load.count(), sleep(run.durationMs / 2));
  const times: number[] = [];
  const beside = await rates(run, () => load.count(), probe(run.durationMs, times));
  await load.stop();
  await worker.stop();
  run.add('quiet job p50', percentile(times, 0.5), 'ms of CPU');
  run.add('quiet job p99', percentile(times, 0.99), 'ms of CPU');
  run.add('busy load alone', 1e6 / alone.cpu, `µs of CPU per ${unit}`);
  run.add('busy load beside the jobs', 1e6 / beside.cpu, `µs of CPU per ${unit}`);
}

async function capacityOf(run: Run): ReturnType<typeof rates> {
  const load = await gzipProducers(run.cluster, 20);
  await sleep(run.durationMs / 2);
  const capacity = await rates(run, () => load.count(), sleep(run.durationMs / 2));
  await load.stop();
  return capacity;
}

/** The node still appends what the producers have left behind. */
async function untilIdle(run: Run): Promise<void> {
  for (let before = -Infinity; run.cpuMs() - before > 100; await sleep(1000)) before = run.cpuMs();
}

/** A machine's speed drifts, so the capacity is the mean of one measurement before and one after. */
async function overload(run: Run, isIdempotent: boolean): Promise<void> {
  const before = await capacityOf(run);
  const offered = await offer(run.cluster, 2 * before.wall, isIdempotent);
  await sleep(run.durationMs / 2);
  const useful = await rates(run, () => offered.acknowledged(), sleep(run.durationMs));
  await offered.stop();
  await untilIdle(run);
  const after = await capacityOf(run);
  const capacity = { wall: (before.wall + after.wall) / 2, cpu: (before.cpu + after.cpu) / 2 };
  run.add('capacity', capacity.wall, 'batches/s');
  run.add('useful throughput', (100 * useful.wall) / capacity.wall, '% of capacity');
  run.add('useful throughput for its CPU time', (100 * useful.cpu) / capacity.cpu, '% of capacity');
}

/** While a quiet job passes every 20 ms. */
async function turns(run: Run): Promise<void> {
  const queue = await run.client.queue('quiet');
  const worker = queue.work(() => undefined);
  const site = { cluster: run.cluster, kafka: connectClient(run.cluster.bootstrap), durationMs: run.durationMs / 4 };
  const state = { isRunning: true };
  const beQuiet = async (): Promise<void> => {
    for (; state.isRunning; await sleep(JOB_INTERVAL_MS)) await queue.send('job');
  };
  const survey = async (): Promise<void> => {
    await site.kafka.refresh([BUSY_TOPIC]);
    for (const [name, operation] of Object.entries(SURVEY)) {
      await operation.prepare?.(site);
      await operation.run(site, 0);
      const since = Date.now();
      await operation.run(site, 1);
      await sleep(JOB_INTERVAL_MS);
      run.add(name, longestTurnMs(run.probes, run.cluster.pid(1), since), 'ms of CPU');
    }
  };
  await Promise.all([beQuiet(), survey().finally(() => (state.isRunning = false))]).finally(() => site.kafka.close());
  await worker.stop();
}

const TURN_SETTINGS = { 'metadata.snapshot.bytes': 4096 };

const SCENARIOS: readonly (readonly [string, string, (run: Run) => Promise<void>])[] = [
  [
    'gzip',
    'a job every 20 ms beside 20 producers of gzip batches of 10,000 records',
    (run) => quietJob(run, (cluster) => gzipProducers(cluster, 20), 'batch'),
  ],
  [
    'amqp',
    'a job every 20 ms beside an AMQP publisher without confirms',
    (run) => quietJob(run, amqpPublisher, 'message'),
  ],
  ['overload', '200 producers offer twice the capacity, with timeouts of 1 s', (run) => overload(run, false)],
  ['overload-idempotent', 'the same with idempotent producers, which retry', (run) => overload(run, true)],
  ['spike', '20 producers of flotilla/client offer eight times the capacity, then half of it', spike],
  ['turns', 'the longest turn of the event loop during each large operation', turns],
];

/** @param other the program of another build */
export function neighbourWorkloads(other?: string): readonly Workload[] {
  return SCENARIOS.map(([name, about, scenario]) => ({
    name: `neighbours/${name}`,
    about,
    run: async (flush, figures, { quick }) => {
      for (const build of other === undefined ? [{}] : [{}, { program: other }]) {
        const probes = mkdtempSync(join(tmpdir(), 'flotilla-turns-'));
        const program = build.program ?? flotillaProgram();
        const cluster = await startCluster({
          nodes: 1,
          faults: false,
          ...(scenario === turns
            ? {
                protocols: ['amqp', 'rabbitmq-management'],
                settings: { flush, ...TURN_SETTINGS },
                program: withProbe(program, probes, TURN_PROBE),
              }
            : {
                protocols: ['amqp'],
                settings: { flush },
                program: scenario === spike ? withProbe(program, probes, SLOW_GZIP_PROBE) : program,
              }),
        });
        let client: Run['client'] | undefined;
        try {
          client = await connect(cluster.bootstrap);
          await client.createTopic(BUSY_TOPIC, { partitions: 1 });
          await client.produce(BUSY_TOPIC, 'first');
          const prefix = 'program' in build ? 'other build: ' : '';
          await scenario({
            cluster,
            client,
            probes,
            durationMs: quick ? 4000 : 12_000,
            cpuMs: () => eventLoopCpuMs(cluster.pid(1)),
            add: (what, value, unit) => figures.add(prefix + what, value, unit),
          });
        } finally {
          await client?.close();
          await cluster.stop();
          rmSync(probes, { recursive: true });
        }
      }
    },
  }));
}
