/**
 * `--against CHECKOUT`: runs a cluster of this build and one of another, and alternates slices of a load between them, so that the
 * machine's drift affects both alike. A build's CPU time is counted over the whole pair, which includes the work that it defers.
 */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { startCluster } from '../../../chaos/testing.ts';
import { connectClient } from '../bench-cluster.ts';
import { percentile, rounded } from '../figure.ts';
import type { Figures } from '../figure.ts';
import { neighbourWorkloads } from '../neighbours/index.ts';
import { threadTotals } from '../node-processes.ts';
import type { Workload } from '../workloads/workload.ts';
import { pairedRatio } from './paired-ratio.ts';
import { SLICED_LOADS } from './slices.ts';
import type { Side, SlicedLoad, Slices } from './slices.ts';

interface Build {
  readonly pids: readonly number[];
  readonly slices: Slices;
  /** Seconds per unit, for each slice. */
  readonly cpu: number[];
  readonly time: number[];
}

export function programOf(checkout: string): string {
  return resolve(process.env['INIT_CWD'] ?? '.', checkout, 'dist/bin/flotilla.js');
}

/** A string says what is wrong with `program`. `more` are offered too. */
export function workloadsAgainst(program: string, more: readonly Workload[]): readonly Workload[] | string {
  if (!existsSync(program)) return `${program} does not exist; run npm ci and npm run build in that checkout`;
  const sliced = SLICED_LOADS.map((load): Workload => ({
    name: load.name,
    about: load.about,
    run: (flush, figures, { quick }) => compare(load, program, flush, quick ? 6 : 16, figures),
  }));
  return [...sliced, ...neighbourWorkloads(program), ...more];
}

async function compare(
  load: SlicedLoad,
  program: string,
  flush: string,
  pairs: number,
  figures: Figures,
): Promise<void> {
  const sides: Side[] = [];
  const open = async (other: { readonly program?: string }): Promise<Build> => {
    const cluster = await startCluster({ faults: false, protocols: ['amqp'], settings: { flush }, ...other });
    const side = { cluster, client: connectClient(cluster.bootstrap) };
    sides.push(side);
    const pids = cluster.nodes.map(({ id }) => cluster.pid(id));
    return { pids, slices: await load.open(side, load.name), cpu: [], time: [] };
  };
  try {
    const [ours, theirs] = [await open({}), await open({ program })];
    for (let pair = 0; pair < load.warmUpSlices + pairs; pair += 1)
      await runPair(pair % 2 === 0 ? [ours, theirs] : [theirs, ours]);
    for (const { slices } of [ours, theirs]) await slices.close?.();
    report(figures, `server CPU per ${load.unit}`, ours.cpu.slice(-pairs), theirs.cpu.slice(-pairs));
    report(figures, `time per ${load.unit}`, ours.time.slice(-pairs), theirs.time.slice(-pairs));
  } finally {
    for (const { client } of sides) client.close();
    await Promise.all(sides.map(({ cluster }) => cluster.stop()));
  }
}

async function runPair(builds: readonly Build[]): Promise<void> {
  for (const { slices } of builds) await slices.prepare?.();
  const runs = builds.map((build) => ({ build, cpuBefore: threadTotals(build.pids).cpu, units: 0 }));
  for (const run of runs) {
    const started = performance.now();
    run.units = await run.build.slices.run();
    run.build.time.push((performance.now() - started) / 1000 / run.units);
  }
  for (const { build, cpuBefore, units } of runs) build.cpu.push((threadTotals(build.pids).cpu - cpuBefore) / units);
}

function report(figures: Figures, what: string, ours: readonly number[], theirs: readonly number[]): void {
  const { ratio, low, high } = pairedRatio(ours.map((value, pair) => [value, theirs[pair] ?? Number.NaN]));
  const medians = [ours, theirs].map((values) => `${rounded(percentile(values, 0.5))} s`).join(' against ');
  figures.add(what, ratio, '×', `95 %: ${rounded(low)}–${rounded(high)}; ${medians}`);
}
