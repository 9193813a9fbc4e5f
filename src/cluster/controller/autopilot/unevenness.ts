/**
 * When balancing starts: a machine is more than 20% off its share, and the moves would bring it noticeably closer.
 *
 * The planner alone would also even out single replicas, preferred leaders and kilobytes. Every restart, new topic and write disturbs
 * those, so a cluster that cannot be evened out would never come to rest.
 */
import type { Obstacle, Snapshot, Step } from '../placement/index.ts';

const UNEVEN_SHARE = 0.2;
const GAIN_SHARE_MIN = 0.05;

/** Of a machine's bytes or replicas, or of a worker's replicas from its machine's mean. */
interface Deviation {
  readonly share: number;
  /** Positive above the share. */
  readonly surplus: number;
  readonly isUneven: boolean;
}

interface Deviations {
  /** By machine. */
  readonly bytes: ReadonlyMap<number, Deviation | undefined>;
  /** In the same order for all layouts on the same nodes. */
  readonly all: readonly Deviation[];
}

export function isUneven(snapshot: Snapshot, negligibleBytes: number): boolean {
  return deviationsOf(snapshot, [], negligibleBytes).all.some((each) => each.isUneven);
}

/** Whether the steps bring something that is uneven closer to its share, by at least 5% of that. */
export function isWorthwhile(snapshot: Snapshot, steps: readonly Step[], negligibleBytes: number): boolean {
  const after = deviationsOf(snapshot, steps, negligibleBytes).all;
  return deviationsOf(snapshot, [], negligibleBytes).all.some(
    (before, at) =>
      before.isUneven && Math.abs(before.surplus) - Math.abs(after[at]?.surplus ?? 0) >= GAIN_SHARE_MIN * before.share,
  );
}

/** What stays unmet if nothing is balanced. */
export function byteObstacles(snapshot: Snapshot, negligibleBytes: number): readonly Obstacle[] {
  return [...deviationsOf(snapshot, [], negligibleBytes).bytes]
    .filter(([, deviation]) => deviation?.isUneven === true)
    .map(([machine]) => ({ goal: 'balance', reason: 'no-move', machine }));
}

function deviationsOf({ nodes, partitions }: Snapshot, steps: readonly Step[], negligibleBytes: number): Deviations {
  const open = nodes.filter(({ liveness, restriction }) => liveness === 'live' && restriction === undefined);
  const loads = new Map(open.map(({ node }) => [node, { bytes: 0, count: 0 }]));
  const targets = new Map(steps.map(({ topic, partition, target }) => [`${topic}/${partition}`, target]));
  for (const { topic, partition, replicas, bytes } of partitions) {
    for (const node of (targets.size > 0 ? targets.get(`${topic}/${partition}`) : undefined) ?? replicas) {
      const load = loads.get(node);
      if (load === undefined) continue;
      load.bytes += bytes;
      load.count += 1;
    }
  }
  const machines = [...new Set(open.map(({ machine }) => machine))].map((id) => {
    const workers = open.filter(({ machine }) => machine === id);
    const each = (key: 'bytes' | 'count'): number[] => workers.map(({ node }) => loads.get(node)?.[key] ?? 0);
    return { id, capacity: workers[0]?.disk?.capacityBytes ?? 1, bytes: sumOf(each('bytes')), counts: each('count') };
  });
  const capacities = machines.map(({ capacity }) => capacity);
  const bytes = fromShares(
    machines.map((each) => each.bytes),
    negligibleBytes,
    capacities,
  );
  const counts = machines.map((each) => sumOf(each.counts));
  const byCapacity = fromShares(counts, 1, capacities).map(sideOf);
  // Even bytes on unequal disks mean uneven counts, so anything between an equal share and the disk's share is fine.
  const replicas = fromShares(counts, 1).map((each, at) => ({
    ...each,
    isUneven: each.isUneven && sideOf(each) === byCapacity[at],
  }));
  return {
    bytes: new Map(machines.map(({ id }, at) => [id, bytes[at]])),
    all: [...bytes, ...replicas, ...machines.flatMap((each) => fromShares(each.counts, 1))],
  };
}

function fromShares(values: readonly number[], negligible: number, weights = values.map(() => 1)): Deviation[] {
  const perWeight = sumOf(values) / sumOf(weights);
  return values.map((value, at) => {
    const share = perWeight * (weights[at] ?? 0);
    const surplus = value - share;
    return { share, surplus, isUneven: Math.abs(surplus) > Math.max(UNEVEN_SHARE * share, negligible) };
  });
}

function sideOf(deviation: Deviation): number {
  return deviation.isUneven ? Math.sign(deviation.surplus) : 0;
}

function sumOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0);
}
