/**
 * An operator changes the metadata voters during other faults.
 *
 * | fault             | what happens                                                             |
 * |-------------------|--------------------------------------------------------------------------|
 * | change-voters     | up to three nodes are added or removed at once                           |
 * | remove-controller | the controller is removed while another node's disk is slow              |
 * | voters-failover   | the controller fails just after it has accepted a change, on slow disks  |
 */
import { nodeId } from '../../raft/index.ts';
import { hasVote } from '../../src/cluster/metadata/index.ts';
import type { SimCluster } from '../cluster/index.ts';
import { requestVoterChange } from '../schedule/index.ts';
import { violated } from '../workload/history.ts';
import { duration, isolate, kill, pick, shuffled } from './harm.ts';
import type { FaultContext } from './harm.ts';

/** Virtual milliseconds, at the default timeouts. */
const RESTORE_MS = 120_000;
/** Requests that were delayed by faults arrive within this time after the heal. */
const DELAYED_MS = 5000;

function toggle({ cluster, budget, act }: FaultContext, node: number): boolean {
  const on = cluster.image()?.assignedVoters.includes(nodeId(node)) !== true;
  return (on ? budget.mayAddVoter(node) : budget.mayRemoveVoter(node)) && act({ kind: 'voter', node, on });
}

function slowDown({ random, act, later }: FaultContext, node: number | null): void {
  if (node === null || !act({ kind: 'slow', node, factor: 300 })) return;
  later(duration(random, 1000, 4000), () => act({ kind: 'slow', node, factor: 1 }));
}

function changeVoters(context: FaultContext): void {
  for (const node of shuffled(context, context.cluster.numbers()).slice(0, 1 + context.random.below(3)))
    toggle(context, node);
}

function removeController(context: FaultContext): void {
  const { cluster, random } = context;
  const controller = cluster.controller();
  if (controller === null || !toggle(context, controller)) return;
  slowDown(
    context,
    pick(
      random,
      cluster.numbers().filter((node) => node !== controller),
    ),
  );
}

function votersFailover(context: FaultContext): void {
  const { cluster, random, later } = context;
  const controller = cluster.controller();
  changeVoters(context);
  later(duration(random, 20, 250), () => {
    for (const node of cluster.numbers()) slowDown(context, node);
    (random.below(2) === 0 ? kill : isolate)(context, controller);
  });
}

export const VOTER_FAULTS = {
  'change-voters': changeVoters,
  'remove-controller': removeController,
  'voters-failover': votersFailover,
} as const;

/** L7: after the heal, the operator can always return to the first `count` nodes as voters. */
export async function restoreVoters(cluster: SimCluster, count: number, patience: number): Promise<void> {
  const deadline = cluster.world.now() + patience * RESTORE_MS;
  const isWrong = (node: number): boolean => {
    const image = cluster.image();
    if (image === null) return true;
    const states = [image.assignedVoters.includes(nodeId(node)), hasVote(image, image.voters, nodeId(node))];
    return states.includes(node > count);
  };
  const next = (): number | undefined => {
    const wrong = cluster.numbers().filter(isWrong);
    // A machine has one vote, so its first worker can be added only after the one that holds it is removed.
    return wrong.find((node) => !cluster.workersWith(node).some((other) => other > node && wrong.includes(other)));
  };
  await cluster.run(DELAYED_MS);
  for (let node = next(); node !== undefined; node = next()) {
    if (cluster.world.now() > deadline) violated('L7', `voter ${node} cannot be ${node > count ? 'removed' : 'added'}`);
    await cluster.wait(requestVoterChange(cluster, node, node <= count));
    await cluster.run(250);
  }
}
