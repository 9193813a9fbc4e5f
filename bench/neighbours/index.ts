/**
 * A quiet job beside busy clients, and useful throughput under overload, on one node. Times are the CPU time of its event loop.
 * With `--against CHECKOUT`, each workload runs on this build and then on the other. Linux only.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { startCluster } from '../../chaos/testing.ts';
import type { RealCluster } from '../../chaos/testing.ts';
import { connect } from '../../src/client/connect.ts';
import { percentile } from '../figure.ts';
import { eventLoopCpuMs } from '../node-processes.ts';
import type { Workload } from '../workloads/workload.ts';
import { amqpPublisher, BUSY_TOPIC, gzipProducers } from './busy-clients.ts';
import type { BusyLoad } from './busy-clients.ts';
import { offer } from './overload.ts';

interface Run {
  readonly cluster: RealCluster;
  readonly client: Awaited<ReturnType<typeof connect>>;
  /** Of each phase. The warm-up takes half as long. */
  readonly durationMs: number;
  readonly cpuMs: () => number;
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

async function overload(run: Run): Promise<void> {
  const load = await gzipProducers(run.cluster, 20);
  await sleep(run.durationMs / 2);
  const capacity = await rates(run, () => load.count(), sleep(run.durationMs / 2));
  await load.stop();
  const offered = await offer(run.cluster, 2 * capacity.wall);
  await sleep(run.durationMs / 2);
  const useful = await rates(run, () => offered.acknowledged(), sleep(run.durationMs));
  await offered.stop();
  run.add('capacity', capacity.wall, 'batches/s');
  run.add('useful throughput', (100 * useful.wall) / capacity.wall, '% of capacity');
  run.add('useful throughput for its CPU time', (100 * useful.cpu) / capacity.cpu, '% of capacity');
}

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
  ['overload', '200 producers offer twice the capacity, with timeouts of 1 s', overload],
];

/** @param other the program of another build */
export function neighbourWorkloads(other?: string): readonly Workload[] {
  return SCENARIOS.map(([name, about, scenario]) => ({
    name: `neighbours/${name}`,
    about,
    run: async (flush, figures, { quick }) => {
      for (const build of other === undefined ? [{}] : [{}, { program: other }]) {
        const cluster = await startCluster({
          nodes: 1,
          faults: false,
          protocols: ['amqp'],
          settings: { flush },
          ...build,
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
            durationMs: quick ? 4000 : 12_000,
            cpuMs: () => eventLoopCpuMs(cluster.pid(1)),
            add: (what, value, unit) => figures.add(prefix + what, value, unit),
          });
        } finally {
          await client?.close();
          await cluster.stop();
        }
      }
    },
  }));
}
