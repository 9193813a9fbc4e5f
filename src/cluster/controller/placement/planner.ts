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
import type { Plan, PlanOptions, Snapshot } from './plan.ts';
import { repairPartitions, spreadOverRacks } from './repair.ts';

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

function* plan({ nodes, partitions }: Snapshot, options: PlanOptions): Work<Plan> {
  const draft = new Draft(nodes, options);
  for (const partition of partitions) {
    draft.add(partition);
    yield ADD_WORK;
  }
  yield* repairPartitions(draft);
  if (draft.pursues('racks')) yield* spreadOverRacks(draft);
  if (draft.pursues('disks')) yield* relieveDisks(draft);
  // Balancing before the more urgent steps are planned would move bytes twice.
  const balancing = draft.pursues('balance') && draft.deferrals === 0 ? yield* balance(draft) : draft.options.balancing;
  return {
    steps: yield* draft.steps(),
    obstacles: draft.obstacles,
    hasMore: draft.deferrals > 0,
    awaited: [...draft.awaited],
    balancing,
  };
}

/** Returns the machines whose bytes a limit left uneven. */
function* balance(draft: Draft): Work<readonly number[]> {
  const bytes = new ByteBalance(draft);
  do {
    while (yield* bytes.moveOne()) continue;
    if (draft.deferrals > 0) return bytes.uneven('stop').map(({ id }) => id);
  } while (yield* evenReplicas(draft, bytes));
  for (const { id } of bytes.uneven('start')) draft.obstacles.push({ goal: 'balance', reason: 'no-move', machine: id });
  while (draft.deferrals === 0 && (yield* evenLeaders(draft))) continue;
  for (const machine of draft.machines) if (draft.deferrals === 0) yield* evenWorkers(draft, machine);
  return [];
}
