/** Finds the machines and racks whose replicas Autopilot could not replace, because the other disks are too full. */
import { planInSlices } from '../placement/index.ts';
import type { PlanNode, Snapshot } from '../placement/index.ts';

export interface UnrepairableLoss {
  /** Such as `node 3` or `rack east`. */
  readonly lost: string;
  readonly partitions: number;
}

/** A rack of one machine is named as that machine. */
export function* unrepairableLosses(snapshot: Snapshot): Generator<void, readonly UnrepairableLoss[], void> {
  const live = snapshot.nodes.filter(({ liveness }) => liveness === 'live');
  const domains = new Map<string, (node: PlanNode) => boolean>();
  for (const { machine, rack } of live) {
    domains.set(`node ${machine}`, (node) => node.machine === machine);
    if (rack !== null && live.some((other) => other.rack === rack && other.machine !== machine))
      domains.set(`rack ${rack}`, (node) => node.rack === rack);
  }
  const losses: UnrepairableLoss[] = [];
  for (const [lost, includes] of domains) {
    const nodes = snapshot.nodes.map((node): PlanNode => (includes(node) ? { ...node, liveness: 'dead' } : node));
    const { obstacles } = yield* planInSlices({ ...snapshot, nodes }, { goals: ['copies'], automatic: true });
    const partitions = obstacles.filter(({ reason }) => reason === 'no-space').length;
    if (partitions > 0) losses.push({ lost, partitions });
    yield;
  }
  return losses;
}
