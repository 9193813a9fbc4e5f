/**
 * One node returns from an older copy of its disk, votes included, and cannot know it.
 *
 *   rollback-node     one node is killed and rolled back while the others run
 *   rollback-outage   all nodes are killed, one is rolled back, and they restart in any order
 *   rollback-lagging  the same, after a second node has missed everything since the copy
 *
 * A rollback costs as much of the budget as a lost disk.
 */
import { allWhole, duration, running, shuffled } from './harm.ts';
import type { NodeFaultContext } from './harm.ts';

/** Within `election.compare.wait.ms` of the rollback. */
const REVIVE_AFTER_MS = [4000, 6500];

function rollBack(context: NodeFaultContext, scope: 'node' | 'outage' | 'lagging'): void {
  const { cluster, random, budget, act, later, restart } = context;
  const [node, lagging] = shuffled(context, running(cluster));
  if (node === undefined || lagging === undefined || !allWhole(cluster)) return;
  if (!act({ kind: 'remember-disk', node })) return;
  const age = duration(random, 200, 1000);
  if (scope === 'lagging' && act({ kind: 'kill', node: lagging })) restart(lagging, age + duration(random, 20, 500));
  later(age, () => {
    // A node that another fault keeps down may stay away for longer than the comparison waits, which is beyond the guarantee.
    const absent = cluster.numbers().filter((each) => !running(cluster).includes(each));
    if (!budget.mayWipe(node) || absent.some((each) => scope !== 'lagging' || each !== lagging)) return;
    const killed = (scope === 'node' ? [node] : running(cluster)).filter((each) => act({ kind: 'kill', node: each }));
    act({ kind: 'restore-disk', node });
    for (const each of killed) restart(each, duration(random, 20, 2000));
    // So may one that a later fault kills.
    for (const delay of REVIVE_AFTER_MS)
      later(delay, () => {
        for (const each of killed) if (!running(cluster).includes(each)) restart(each, 0);
      });
  });
}

export const ROLLBACK_FAULTS = {
  'rollback-node': (context: NodeFaultContext): void => rollBack(context, 'node'),
  'rollback-outage': (context: NodeFaultContext): void => rollBack(context, 'outage'),
  'rollback-lagging': (context: NodeFaultContext): void => rollBack(context, 'lagging'),
} as const;
