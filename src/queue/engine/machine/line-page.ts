/** Pages through the messages of one state. A page starts with a seek, so its cost does not depend on its position. */
import { positionOf } from './ready-line.ts';
import type { Run } from './run.ts';
import type { SubscriptionState } from './subscription-state.ts';
import type { MessageState } from './types.ts';

/** Where a page starts. Empty: at the front. Only the code that has made one reads its numbers. */
export type PagePosition = readonly number[];

export interface OffsetPage {
  /** Each with the position that follows it. */
  readonly entries: readonly (readonly [offset: number, after: PagePosition])[];
  /** Null at the end. */
  readonly next: PagePosition | null;
}

export type PagedState = Exclude<MessageState, 'uncommitted'>;

const SCAN_RUNS_MAX = 5000;

function runAt(state: SubscriptionState, name: PagedState, [a = 0, b = 0, c = 0]: PagePosition): Run | null {
  if (name === 'ready') return state.firstReady([a, b, c]);
  const run = state.first(name, a, b);
  if (run !== null && (name === 'acquired' || run.mark === a)) run.first = Math.max(run.first, b);
  return run;
}

function positionAfter(run: Run, offset: number): PagePosition {
  if (run.state === 'ready') return positionOf({ ...run, first: offset + 1 });
  return [run.state === 'acquired' ? 0 : run.mark, offset + 1];
}

function readyByOffset(state: SubscriptionState, from: number, count: number): OffsetPage {
  const entries: [number, PagePosition][] = [];
  let steps = SCAN_RUNS_MAX;
  for (const run of state.count('ready') === 0 ? [] : state.runs(from)) {
    if ((steps -= 1) < 0) return { entries, next: [run.first] };
    for (let offset = run.first; run.state === 'ready' && offset <= run.last; offset += 1) {
      if (entries.length === count) return { entries, next: [offset] };
      entries.push([offset, [offset + 1]]);
    }
  }
  return { entries, next: null };
}

/**
 * In the order in which the messages leave the state.
 *
 * @param isOrdered the `ready` line then lacks those that wait behind their key. They are found by offset, and a page may be short.
 */
export function linePage(
  state: SubscriptionState,
  name: PagedState,
  from: PagePosition,
  count: number,
  isOrdered: boolean,
): OffsetPage {
  const isByOffset = from.length === 0 ? isOrdered || state.outdated !== null : from.length === 1;
  if (name === 'ready' && isByOffset) return readyByOffset(state, from[0] ?? 0, count);
  const entries: [number, PagePosition][] = [];
  let position = from;
  for (let run = runAt(state, name, position); run !== null; run = runAt(state, name, position))
    for (let offset = run.first; offset <= run.last; offset += 1) {
      if (entries.length === count) return { entries, next: position };
      position = positionAfter(run, offset);
      entries.push([offset, position]);
    }
  return { entries, next: null };
}
