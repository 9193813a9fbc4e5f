/**
 * When balancing is worth starting: a machine is more than 20% off its share, and the moves would bring it noticeably closer.
 *
 * Balancing also evens out single replicas, preferred leaders and kilobytes. Every restart, new topic and write disturbs those, so
 * without this rule a cluster that cannot be evened out would never come to rest.
 */
import { BALANCE_START, ByteBalance } from './byte-balance.ts';
import type { Draft } from './draft.ts';
import type { Deviation, Load, Machine, Measure } from './loads.ts';

const GAIN_SHARE_MIN = 0.05;

/**
 * Of each machine's bytes, replicas and preferred leaders, and of each worker's replicas. Their order does not change
 * with the draft's steps.
 */
export function deviationsOf(draft: Draft): readonly Deviation[] {
  const { machines } = draft;
  const counts = (['replicas', 'leads'] as const).flatMap((measure) => {
    const byCapacity = countDeviations(machines, measure, ({ weight }) => weight).map(sideOf);
    const byRacks = measure === 'leads' ? sidesByRacks(draft) : null;
    // Even bytes on unequal disks mean uneven counts, so anything between an equal share and the disk's share is fine.
    return countDeviations(machines, measure).map((each, at) => ({
      ...each,
      isUneven: each.isUneven && sideOf(each) === byCapacity[at] && (byRacks === null || sideOf(each) === byRacks[at]),
    }));
  });
  const ofWorkers = machines.flatMap(({ workers }) => countDeviations(workers.filter(({ isOpen }) => isOpen)));
  return [...new ByteBalance(draft).deviations(), ...counts, ...ofWorkers];
}

/** With preferred racks, a machine's share of the leaders may also be that of the partitions which it is allowed to lead. */
function sidesByRacks({ machines, topics }: Draft): readonly number[] | null {
  const shares = new Map<Machine, number>();
  for (const partitions of topics.values()) {
    const racks = partitions[0]?.info.leaderRacks ?? [];
    const preferred = racks.length === 0 ? [] : machines.filter((machine) => machine.isIn(racks));
    for (const machine of preferred)
      shares.set(machine, (shares.get(machine) ?? 0) + partitions.length / preferred.length);
  }
  if (shares.size === 0) return null;
  const leads = machines.reduce((sum, machine) => sum + machine.count('leads'), 0);
  const others = Math.max(0, leads - [...shares.values()].reduce((sum, each) => sum + each, 0)) / machines.length;
  return countDeviations(machines, 'leads', (machine) => others + (shares.get(machine) ?? 0)).map(sideOf);
}

/** Whether something that was uneven has come closer to its share, by at least 5% of that. */
export function isNoticeableGain(before: readonly Deviation[], after: readonly Deviation[]): boolean {
  return before.some(
    ({ isUneven, surplus, share }, at) =>
      isUneven && Math.abs(surplus) - Math.abs(after[at]?.surplus ?? 0) >= GAIN_SHARE_MIN * share,
  );
}

function countDeviations<Holder extends Load>(
  holders: readonly Holder[],
  measure: Measure = 'replicas',
  weightOf: (holder: Holder) => number = () => 1,
): readonly Deviation[] {
  const total = holders.reduce((sum, each) => sum + each.count(measure), 0);
  const perWeight = total / holders.reduce((sum, each) => sum + weightOf(each), 0);
  return holders.map((holder) => {
    const share = perWeight * weightOf(holder);
    const surplus = holder.count(measure) - share;
    return { share, surplus, isUneven: Math.abs(surplus) > Math.max(BALANCE_START * share, 1) };
  });
}

function sideOf({ isUneven, surplus }: Deviation): number {
  return isUneven ? Math.sign(surplus) : 0;
}
