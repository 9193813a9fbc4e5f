/** The states by which clients list, count and purge jobs, and how the cause of a job's end maps to one. */

/** In the order of a list. */
export const UNFINISHED_STATES = ['ready', 'delayed', 'acquired', 'buried', 'waiting', 'forwarding'] as const;
/** `failed`: dead-lettered. `removed`: finished by anything else but an acknowledgement. */
export const FINISHED_STATES = ['completed', 'failed', 'removed'] as const;
export const LISTED_STATES = [...UNFINISHED_STATES, ...FINISHED_STATES] as const;
export const PURGED_STATES = ['ready', 'delayed', 'buried', 'waiting', ...FINISHED_STATES] as const;

export type FinishedState = (typeof FINISHED_STATES)[number];
export type ListedState = (typeof LISTED_STATES)[number];
export type PurgedState = (typeof PURGED_STATES)[number];

/** `dropped`: a dead letter had no target. */
const FAILURES: readonly string[] = ['rejected', 'attempts', 'expired', 'overflow', 'dropped'];

export function isFinishedState(state: string): state is FinishedState {
  return FINISHED_STATES.some((each) => each === state);
}

/** @param cause for a forwarded message, the cause of forwarding */
export function finishedState(cause: string): FinishedState {
  if (cause === 'acked') return 'completed';
  return FAILURES.includes(cause) ? 'failed' : 'removed';
}

type Totals = Readonly<Record<string, number | undefined>>;

/** Since the queue or subscription was created. */
export function finishedCounts(totals: { readonly finished: Totals; readonly forwarded: Totals }): {
  readonly completed: number;
  readonly failed: number;
} {
  const { finished, forwarded } = totals;
  return {
    completed: finished['acked'] ?? 0,
    failed: FAILURES.reduce((sum, cause) => sum + (finished[cause] ?? 0) + (forwarded[cause] ?? 0), 0),
  };
}
