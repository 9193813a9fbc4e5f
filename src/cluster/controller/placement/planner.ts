/**
 * Plans moves: from a snapshot and goals to steps and obstacles. Pure and deterministic. See docs/internals/placement.md.
 *
 * No step puts two replicas on one machine or exceeds a disk. Only `shrink` lowers the number of replicas, and only a
 * replacement that finds no better rack crowds one. A partition that cannot move is reported, and holds up no other.
 */
import { ByteBalance, relieveDisks } from './byte-balance.ts';
import { evenLeaders, evenReplicas, evenWorkers } from './count-balance.ts';
import { Draft } from './draft.ts';
import type { Work } from './draft.ts';
import type { Deviation } from './loads.ts';
import type { Plan, PlanOptions, Snapshot } from './plan.ts';
import { repairPartitions, spreadOverRacks } from './repair.ts';
import { deviationsOf, isNoticeableGain } from './unevenness.ts';

/** A slice ends once it has looked at this many partitions or machines. */
const SLICE_WORK = 2000;
/** Counting a partition in takes about as long as looking at this many. */
const ADD_WORK = 5;

export function planMoves(snapshot: Snapshot, options: PlanOptions): Plan {
  const slices = planInSlices(snapshot, options);
  for (;;) {
    const slice = slices.next();
    if (slice.done === true) return slice.value;
  }
}

/** Each `next()` does a bounded amount of work. The snapshot must not change meanwhile. */
export function* planInSlices(snapshot: Snapshot, options: PlanOptions): Generator<void, Plan, void> {
  const work = plan(snapshot, options);
  for (let done = 0; ;) {
    const next = work.next();
    if (next.done === true) return next.value;
    done += next.value;
    if (done < SLICE_WORK) continue;
    done = 0;
    yield;
  }
}

function* plan(snapshot: Snapshot, options: PlanOptions): Work<Plan> {
  const draft = new Draft(snapshot.nodes, options);
  for (const partition of snapshot.partitions) {
    draft.add(partition);
    yield ADD_WORK;
  }
  const before = deviationsOf(draft);
  yield* repairPartitions(draft);
  if (draft.pursues('racks')) yield* spreadOverRacks(draft);
  if (draft.pursues('disks')) yield* relieveDisks(draft);
  // Balancing before the more urgent steps are planned would move bytes twice.
  if (!draft.pursues('balance') || draft.deferrals > 0) return yield* planOf(draft, before, options.balancing ?? []);
  return yield* balance(snapshot, draft, before);
}

/** Whether balancing starts is judged by all of its moves. Only the plan that starts it is made again, within the limits. */
function* balance(snapshot: Snapshot, draft: Draft, before: readonly Deviation[]): Work<Plan> {
  const { options } = draft;
  if (options.balancing !== null) return yield* planOf(draft, before, yield* evenAll(draft));
  const unbalanced = yield* planOf(draft, before, []);
  if (!unbalanced.isUneven) return unbalanced;
  const obstacles = [...unbalanced.obstacles, ...new ByteBalance(draft).obstacles()];
  const hadLimits = draft.liftLimits();
  yield* evenAll(draft);
  if (!isNoticeableGain(before, deviationsOf(draft))) return { ...unbalanced, obstacles };
  return yield* hadLimits ? plan(snapshot, { ...options, balancing: [] }) : planOf(draft, before, []);
}

function* planOf(draft: Draft, before: readonly Deviation[], balancing: readonly number[]): Work<Plan> {
  return {
    steps: yield* draft.steps(),
    obstacles: draft.obstacles,
    hasMore: draft.deferrals > 0,
    awaited: [...draft.awaited],
    balancing,
    isUneven: before.some(({ isUneven }) => isUneven),
  };
}

/** Returns the machines whose bytes a limit left uneven. */
function* evenAll(draft: Draft): Work<readonly number[]> {
  const bytes = new ByteBalance(draft);
  do {
    while (yield* bytes.moveOne()) continue;
    if (draft.deferrals > 0) return bytes.uneven('stop').map(({ id }) => id);
  } while (yield* evenReplicas(draft, bytes));
  draft.obstacles.push(...bytes.obstacles());
  while (draft.deferrals === 0 && (yield* evenLeaders(draft))) continue;
  for (const machine of draft.machines) if (draft.deferrals === 0) yield* evenWorkers(draft, machine);
  return [];
}
