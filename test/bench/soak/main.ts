/**
 * `npm run task -- soak [--minutes 25 --ids 10000000 --program PATH]`: the `year` chaos profile on three real nodes. Linux only.
 *
 * All settings are the defaults. The clocks skip a day every four seconds, or less often on a busy machine. Nodes restart only in the
 * first third, so that leaks add up in the other two. It fails if disk, heap or descriptors grow from the second third to the last.
 * `--program` is another build's `dist/bin/flotilla.js`.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { flotillaProgram } from '../../../chaos/live/node-program.ts';
import { startRealCluster } from '../../../chaos/live/real-cluster.ts';
import { cpuSeconds } from '../node-processes.ts';
import { withProbe } from '../probe.ts';
import { HEAP_PROBE, measureIndex, sample } from './measurements.ts';
import { SoakWorkload } from './workload.ts';

const DAY_TAKES_MS = 4000;
const RESTART_EVERY_DAYS = 5;
const GROWTH_MAX = 1.1;
const JUDGED = ['disk MiB', 'heap MiB', 'descriptors'];
const PROGRESS = [...JUDGED, 'compiled code MiB', 'logs MiB', 'queue-index MiB'];
/** Ids of the last days have not expired when the run ends. */
const WINDOW_DAYS = 4;

const { values } = parseArgs({
  options: { minutes: { type: 'string', default: '25' }, ids: { type: 'string' }, program: { type: 'string' } },
});
const third = Math.round((Number(values.minutes) * 60_000) / DAY_TAKES_MS / 3);
const ids = Number(values.ids ?? 400_000 * Number(values.minutes));
if (!(third >= 5 && ids >= 1)) throw new RangeError('--minutes and --ids must be at least 1');

const probes = mkdtempSync(join(tmpdir(), 'flotilla-soak-'));
const cluster = await startRealCluster({
  protocols: ['amqp', 'stomp', 'openwire', 'beanstalk', 'rocketmq'],
  program: withProbe(resolve(values.program ?? flotillaProgram()), probes, HEAP_PROBE),
});
const samples: ReadonlyMap<string, number>[] = [];

function report(text: string, passes: boolean): void {
  console.log(`${passes ? 'ok  ' : 'FAIL'} ${text}`);
  if (!passes) process.exitCode = 1;
}

function compareThirds(): void {
  for (const name of samples.at(-1)?.keys() ?? []) {
    const mean = (from: number): number =>
      samples.slice(from, from + third).reduce((sum, each) => sum + (each.get(name) ?? 0), 0) / third;
    const [second, last] = [mean(third), mean(2 * third)];
    const text = `${name}: ${second.toFixed(1)} in the second third, ${last.toFixed(1)} in the last`;
    if (JUDGED.includes(name)) report(`${text} (${(last / second).toFixed(2)}×)`, last <= GROWTH_MAX * second);
    else console.log(`     ${text}`);
  }
}

try {
  const idsPerDay = Math.ceil(ids / (3 * third - WINDOW_DAYS));
  const workload = await SoakWorkload.start(cluster, idsPerDay, WINDOW_DAYS);
  const startedAt = performance.now();
  let stoppedCpu = 0;
  try {
    for (let day = 1; day <= 3 * third; day += 1) {
      for (const problem of await workload.work(day)) report(`day ${day}: ${problem}`, false);
      for (const { id } of day < third * 0.75 && day % RESTART_EVERY_DAYS === 0 ? cluster.nodes : []) {
        stoppedCpu += cpuSeconds([cluster.pid(id)]);
        await cluster.stopNode(id);
        await cluster.start(id);
      }
      await cluster.advanceTime('1d');
      await sleep(Math.max(1500, startedAt + day * DAY_TAKES_MS - performance.now()));
      const sizes = await sample(cluster, probes);
      samples.push(sizes);
      if (day % 10 === 0)
        console.log(`day ${day}: ${PROGRESS.map((name) => `${sizes.get(name)?.toFixed(1)} ${name}`).join(', ')}`);
    }
  } finally {
    await workload.close();
  }
  const minutes = ((performance.now() - startedAt) / 60_000).toFixed(1);
  const cpu =
    stoppedCpu + cpuSeconds([process.pid, cluster.pid('up'), ...cluster.nodes.map(({ id }) => cluster.pid(id))]);
  const expired = (3 * third - WINDOW_DAYS) * idsPerDay;
  console.log(`${3 * third} days and ${expired} expired ids in ${minutes} minutes and ${cpu.toFixed(0)} CPU-seconds`);
  console.log(`${workload.retries} client retries; means, summed over the nodes:`);
  compareThirds();
  await cluster.kill('all');
  for (const { id, dataDir } of cluster.nodes) {
    const { onDisk, live } = await measureIndex(dataDir);
    report(
      `queue index of node ${id}: ${onDisk.toFixed(1)} MiB for ${live.toFixed(1)} MiB of contents`,
      onDisk <= 3 * live + 64,
    );
  }
} catch (error) {
  console.error(cluster.log.slice(-8192));
  throw error;
} finally {
  await cluster.stop();
  rmSync(probes, { recursive: true });
}
