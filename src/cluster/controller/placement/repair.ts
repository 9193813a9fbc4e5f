/** The goals that each partition has by itself: its number of copies, none on dead or draining nodes, and its spread over racks. */
import { present } from '../../../../raft/index.ts';
import { fitOn, isMovable, isSame, leadOf } from './draft.ts';
import type { Draft, Planned, Work } from './draft.ts';
import { Fit } from './file-system.ts';
import { bestMachine, lowest } from './loads.ts';
import type { Machine, Worker } from './loads.ts';
import type { Goal } from './plan.ts';

export function* repairPartitions(draft: Draft): Work {
  const needy: { readonly partition: Planned; readonly goal: Goal; readonly urgency: number }[] = [];
  for (const partition of draft.partitions) {
    const goal = unmetGoal(draft, partition, partition.target);
    const copies = partition.target.filter(({ isLive }) => isLive).length;
    if (goal !== null) needy.push({ partition, goal, urgency: 2 * copies - Number(partition.info.internal === true) });
    yield 1;
  }
  // Among equals the largest go first, while there is most choice.
  needy.sort((a, b) => a.urgency - b.urgency || b.partition.info.bytes - a.partition.info.bytes);
  yield needy.length;
  for (const machine of needy.length === 0 ? [] : draft.receivers) {
    const mayReceive = ({ target }: Planned): boolean =>
      target.every((worker) => worker.machine !== machine || whyLeaving(draft, worker) !== null);
    const sizes = needy.flatMap(({ partition, goal }) =>
      goal !== 'shrink' && mayReceive(partition) ? partition.info.bytes : [],
    );
    for (const { fileSystem } of machine.workers) fileSystem.expect(sizes, draft.options.negligibleBytes);
    yield needy.length;
  }
  for (const { partition, goal } of needy) {
    repair(draft, partition, goal);
    yield draft.machines.length;
  }
}

function wantedOf({ info }: Planned): number {
  return info.wanted ?? info.replicas.length;
}

function unmetGoal(draft: Draft, partition: Planned, target: readonly Worker[]): Goal | null {
  const reasons = target.map((worker) => whyLeaving(draft, worker));
  if (reasons.includes('copies') || (draft.pursues('copies') && target.length < wantedOf(partition))) return 'copies';
  if (reasons.includes('drains')) return 'drains';
  return draft.pursues('shrink') && target.length > wantedOf(partition) ? 'shrink' : null;
}

function whyLeaving(draft: Draft, { info }: Worker): Goal | null {
  if (info.liveness === 'dead' && draft.pursues('copies')) return 'copies';
  return info.restriction === 'draining' && draft.pursues('drains') ? 'drains' : null;
}

/** Does as much as it can in one step, and reports the rest. */
function repair(draft: Draft, partition: Planned, goal: Goal): void {
  if (partition.info.leader === null) return draft.report(partition, goal, 'no-leader');
  const target = [...partition.target];
  while (draft.pursues('shrink') && target.length > wantedOf(partition))
    target.splice(target.indexOf(mostDispensable(partition, target)), 1);
  const isKept = ({ info }: Worker): boolean => partition.info.kept?.includes(info.node) === true;
  // If receivers are scarce, the replicas that are not live get them.
  const leaving = target.filter((worker) => whyLeaving(draft, worker) !== null && !isKept(worker));
  for (const worker of leaving.sort((a, b) => Number(a.isLive) - Number(b.isLive)))
    target[target.indexOf(worker)] = receiverFor(draft, partition, target, worker) ?? worker;
  while (draft.pursues('copies') && target.length < wantedOf(partition)) {
    const worker = receiverFor(draft, partition, target);
    if (worker === undefined) break;
    target.push(worker);
  }
  const isPair = partition.target.length === 1 && target.length === 2 && wantedOf(partition) > 2;
  if (isPair && partition.info.isQuorum === true) {
    draft.report(partition, goal, machinesBeside(draft, target).length === 0 ? 'no-machine' : 'no-space');
    target.pop();
    if (!isSame(target, partition.target)) draft.assign(partition, target, goal);
    return;
  }
  if (!isSame(target, partition.target)) {
    const live = target.filter(({ isLive }) => isLive).length;
    if (live < Math.min(target.length, partition.info.liveMin ?? 1))
      return draft.report(partition, goal, 'too-few-live');
    const ordered = draft.options.automatic ? withEvenLeader(draft, partition, target) : target;
    draft.assign(partition, withLastResortsLast(partition, ordered), goal);
  }
  const unmet = unmetGoal(draft, partition, target);
  if (unmet === null) return;
  if (target.some(isKept)) return draft.report(partition, unmet, 'pinned');
  const staying = target.filter((worker) => whyLeaving(draft, worker) === null);
  draft.report(partition, unmet, machinesBeside(draft, staying).length === 0 ? 'no-machine' : 'no-space');
}

/** A pin fixes the order too. */
function withLastResortsLast({ info }: Planned, target: readonly Worker[]): readonly Worker[] {
  if (info.kept !== undefined) return target;
  return target.toSorted((a, b) => Number(a.machine.isLastResort) - Number(b.machine.isLastResort));
}

/** A single node leads everything, and nothing else would change that once all machines hold the same replicas. */
function withEvenLeader(draft: Draft, { info, target: before }: Planned, target: readonly Worker[]): readonly Worker[] {
  const [first] = target;
  if (first === undefined || target.length <= before.length || info.move !== undefined) return target;
  if (target.some(({ machine }) => machine.isIn(info.leaderRacks))) return target;
  const leadsOf = ({ machine }: Worker): number => machine.count('leads');
  const added = lowest(target.slice(before.length), (worker) => [leadsOf(worker)]);
  const share = draft.partitions.length / draft.machines.length;
  if (added === undefined || leadsOf(first) <= share || leadsOf(first) - leadsOf(added) < 2) return target;
  return [added, ...target.filter((worker) => worker !== added)];
}

/** A replica stays on its machine if another worker there can take it. */
function receiverFor(
  draft: Draft,
  partition: Planned,
  target: readonly Worker[],
  replaced?: Worker,
): Worker | undefined {
  const { info, holders } = partition;
  const others = target.filter((worker) => worker !== replaced);
  const fitMin = leastFit(draft, partition, target);
  const candidates = machinesBeside(draft, others).filter(
    (machine) =>
      fitOn(partition, machine.workers) >= fitMin ||
      holders.some((worker) => worker.machine === machine && worker.isOpen),
  );
  const kept = others.filter((worker) => whyLeaving(draft, worker) === null).map(({ machine }) => machine);
  const machine =
    candidates.find((each) => each === replaced?.machine) ??
    bestMachine(candidates, kept, info, draft.weightOf(partition), draft.options.copiesPerMachineMax);
  return machine && draft.workerFor(partition, machine, replaced === leadOf(info, target));
}

/**
 * Autopilot fills a disk further only with small copies, or for a partition that cannot take writes otherwise, and
 * never so that another one stops.
 */
function leastFit({ options }: Draft, { info }: Planned, target: readonly Worker[]): number {
  if (!options.automatic) return Fit.Tight;
  return target.filter(({ isLive }) => isLive).length < (info.liveMin ?? 1) ? Fit.Harmless : Fit.Small;
}

function machinesBeside({ receivers }: Draft, workers: readonly Worker[]): readonly Machine[] {
  return receivers.filter((machine) => !workers.some((worker) => worker.machine === machine));
}

function mostDispensable({ info }: Planned, target: readonly Worker[]): Worker {
  const machines = target.map(({ machine }) => machine);
  const rank = (worker: Worker): readonly number[] => [
    Number(info.isr.includes(worker.info.node)),
    Number(worker.isOpen),
    -worker.machine.inSameRack(machines),
    Number(worker === leadOf(info, target)),
    -worker.machine.count('replicas', info.topic),
    -worker.machine.count('replicas'),
  ];
  return present(lowest(target, rank), 'a replica');
}

export function* spreadOverRacks(draft: Draft): Work {
  for (const partition of draft.partitions) {
    while (leaveCrowdedRack(draft, partition)) yield draft.machines.length;
    yield draft.machines.length;
  }
}

function leaveCrowdedRack(draft: Draft, partition: Planned): boolean {
  const { info, target } = partition;
  const machines = target.map(({ machine }) => machine);
  const bytes = draft.weightOf(partition);
  const from = lowest(machines, (machine) => [
    -machine.inSameRack(machines),
    bytes === 0 ? 0 : -machine.bytes / machine.weight,
    -machine.count('replicas', info.topic),
  ]);
  // A running move is judged when it has completed.
  if (from === undefined || from.inSameRack(machines) === 1 || info.move !== undefined) return false;
  const rest = machines.filter((machine) => machine !== from);
  const better = machinesBeside(draft, target).filter(
    (machine) => !machine.isLastResort && machine.inSameRack(rest) < from.inSameRack(rest),
  );
  if (better.length === 0) return false;
  const candidates = better.filter((machine) => draft.hasSpareRoom(partition, machine.workers));
  const to = bestMachine(candidates, rest, info, bytes, draft.options.copiesPerMachineMax);
  if (to !== undefined && isMovable(partition)) return draft.move(partition, from, to, 'racks');
  if (info.pinned === true) draft.report(partition, 'racks', 'pinned');
  else if (info.leader === null) draft.report(partition, 'racks', 'no-leader');
  else draft.report(partition, 'racks', to === undefined ? 'no-space' : 'too-few-live');
  return false;
}
