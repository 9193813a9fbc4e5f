/** Three nodes that nobody talks to: memory and CPU of each, and the time of a cold CLI command. */
import { setTimeout as sleep } from 'node:timers/promises';
import { runCommand } from '../../e2e/command.ts';
import { startBenchCluster } from '../bench-cluster.ts';
import { percentile } from '../figure.ts';
import type { Figures } from '../figure.ts';
import { residentBytes, threadTotals } from '../node-processes.ts';
import type { Workload } from './workload.ts';

export async function measureIdle(
  pids: readonly number[],
  figures: Figures,
  prefix: string,
  seconds: number,
): Promise<void> {
  const before = threadTotals(pids);
  await sleep(seconds * 1000);
  const after = threadTotals(pids);
  figures.add(`${prefix}CPU, all nodes`, ((after.cpu - before.cpu) / seconds) * 100, '% of a core');
  figures.add(`${prefix}wake-ups, all nodes`, (after.wakeUps - before.wakeUps) / seconds, '/s');
}

export const idle: Workload = {
  name: 'idle',
  about: 'three idle nodes after two minutes: RSS, and CPU for one minute; and a cold CLI command',
  run: async (flush, figures, { quick }) => {
    const bench = await startBenchCluster(flush);
    try {
      await sleep(quick ? 5000 : 120_000);
      await measureIdle(bench.pids(), figures, '', quick ? 10 : 60);
      for (const { id } of bench.cluster.nodes)
        figures.add(`RSS of node ${id}`, residentBytes(bench.cluster.pid(id)) / 2 ** 20, 'MiB');
      const times: number[] = [];
      for (let round = 0; round < 10; round += 1) {
        const began = performance.now();
        const { code, stderr } = await runCommand(['topic', 'list', '--bootstrap', bench.cluster.bootstrap.join()]);
        if (code !== 0) throw new Error(stderr);
        times.push(performance.now() - began);
      }
      figures.add('`topic list`, median of 10', percentile(times, 0.5), 'ms');
    } finally {
      await bench.close();
    }
  },
};
