/**
 * One slice of a kick of delayed messages.
 *
 * A kicked message that fails returns anywhere in the `delayed` line, so a long kick cannot follow that line. It goes by offset
 * instead, which meets each message once. If it may not take all, it first reads the line to find the last one that it may take.
 */
import type { Run, SubscriptionMachine } from '../machine/index.ts';
import type { BulkPosition } from './bulk-api.ts';

/** The kick takes the messages before this place in the line. The place is final once no message is `missing`. */
export type Cutoff = readonly [dueAt: number, offset: number, missing: number];

export interface KickProgress extends BulkPosition {
  readonly cutoff?: Cutoff | undefined;
}

const ALL: Cutoff = [Number.MAX_VALUE, 0, 0];

function search(
  { state }: SubscriptionMachine,
  { next, end }: BulkPosition,
  [dueAt, offset, missing]: Cutoff,
  runsMax: number,
): { readonly runs: readonly Run[]; readonly cutoff: Cutoff } {
  const runs: Run[] = [];
  for (let steps = runsMax; steps > 0 && missing > 0; steps -= 1) {
    const run = state.first('delayed', dueAt, offset);
    if (run === null) return { runs, cutoff: ALL };
    if (run.first >= next && run.first < end) {
      run.last = Math.min(run.last, run.first + missing - 1);
      missing -= run.last - run.first + 1;
      runs.push(run);
    }
    [dueAt, offset] = [run.mark, run.last + 1];
  }
  return { runs, cutoff: [dueAt, offset, missing] };
}

export function kickDelayed(machine: SubscriptionMachine, from: KickProgress, runsMax: number): KickProgress {
  const { state } = machine;
  const { end, max } = from;
  let { count } = from;
  if (from.cutoff?.[2] !== 0) {
    const { runs, cutoff } = search(machine, from, from.cutoff ?? [0, 0, max - count], runsMax);
    const fitsOneSlice = from.cutoff === undefined && cutoff[2] === 0;
    if (!fitsOneSlice) return { ...from, cutoff: state.count('delayed') <= max - count ? ALL : cutoff };
    for (const run of runs) count += machine.kick(run, max - count);
    return { ...from, next: end, count };
  }
  const [dueAt, offset] = from.cutoff;
  let steps = runsMax;
  for (const run of state.runs(from.next, end - 1)) {
    if (count >= max || state.count('delayed') === 0) break;
    if (steps === 0) return { ...from, next: run.first, count };
    steps -= 1;
    if (run.state !== 'delayed' || run.mark > dueAt) continue;
    count += machine.kick(run, Math.min(max - count, run.mark < dueAt ? Infinity : offset - run.first));
  }
  return { ...from, next: end, count };
}
