/** Samples the memory, file descriptors and disk use of a cluster between equal steps of work. Linux only. */
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { BenchCluster } from './bench-cluster.ts';
import { rounded } from './figure.ts';
import type { Figures } from './figure.ts';
import { residentBytes } from './node-processes.ts';

export const STEPS = 10;
/** For deletions and closed sockets to finish. */
const SETTLE_MS = 300;

/** `du` exits with 1 if a file disappears while it runs, but still prints the total. */
export function diskMiB(path: string): number {
  return Number.parseInt(spawnSync('du', ['-sk', path], { encoding: 'utf8' }).stdout, 10) / 1024;
}

/** Reports the last sample of each resource, with the whole series as its note. A sample is the maximum over the nodes. */
export async function sampleResources(
  bench: BenchCluster,
  figures: Figures,
  step: (number: number) => Promise<void>,
): Promise<void> {
  const series = new Map<string, number[]>();
  const add = (what: string, values: readonly number[]): void =>
    void series.set(what, [...(series.get(what) ?? []), Math.max(...values)]);
  for (let number = 0; number < STEPS; number += 1) {
    const started = performance.now();
    await step(number);
    add('time per step:s', [(performance.now() - started) / 1000]);
    await sleep(SETTLE_MS);
    add(
      'resident memory:MiB',
      bench.pids().map((pid) => residentBytes(pid) / 2 ** 20),
    );
    add(
      'file descriptors:open',
      bench.pids().map((pid) => readdirSync(`/proc/${pid}/fd`).length),
    );
    for (const part of ['logs', 'journal', 'meta'])
      add(
        `disk in ${part}/:MiB`,
        bench.cluster.nodes.map(({ dataDir }) => diskMiB(join(dataDir, part))),
      );
  }
  for (const [name, values] of series) {
    const [what = '', unit = ''] = name.split(':');
    figures.add(what, values.at(-1) ?? Number.NaN, unit, values.map(rounded).join(' '));
  }
}
