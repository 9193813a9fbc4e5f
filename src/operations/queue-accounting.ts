/**
 * Where the confirmed messages of a queue or subscription went: confirmed = acknowledged + dead-lettered + dropped + pending.
 *
 * `confirmed` counts appends, `pending` counts the index, and the rest count state changes. They disagree only after an accepted loss:
 * the logged totals then count messages that are gone, or acknowledgements that are gone and whose messages are delivered again.
 */

/** By name. A missing name counts as 0. */
type Counters = Readonly<Record<string, number | undefined>>;

export interface QueueTotals {
  /** Unfinished messages by state. */
  readonly states: Counters;
  /** State changes by cause. */
  readonly events: Counters;
  /** Finished messages by cause. */
  readonly finished: Counters;
  /** `finished.forwarded` by the cause of the forwarding. It lacks what earlier versions forwarded. */
  readonly forwarded: Counters;
}

export interface QueueAccounting {
  /** Without the messages of open and aborted transactions. */
  readonly confirmed: number;
  /** By a consumer, or by the broker once it has moved the message on. */
  readonly acknowledged: number;
  /** The part of `acknowledged` that was moved on: due timers, redriven dead letters and committed half messages. */
  readonly moved: number;
  /** Committed to the dead-letter topic. */
  readonly deadLettered: number;
  readonly dropped: number;
  /** Zeros are left out. */
  readonly droppedByCause: Readonly<Record<string, number>>;
  /** Ready, delayed, acquired, buried, waiting, or on the way to another topic. */
  readonly pending: number;
}

const DEAD_LETTER_CAUSES = ['rejected', 'attempts', 'expired', 'overflow'];
const MOVE_CAUSES = ['due', 'redrive', 'commit'];
const NOT_DROPS = ['acked', 'forwarded', 'aborted'];

function sum(counters: Counters, names: readonly string[] = Object.keys(counters)): number {
  return names.reduce((total, name) => total + (counters[name] ?? 0), 0);
}

/**
 * Earlier versions kept one total of forwarded messages. The causes for which forwarding began divide it. That is exact unless the
 * queue has both moved messages on and buried some for a dead-letter cause.
 */
function splitForwarded({ events, finished, forwarded }: QueueTotals): Pick<QueueAccounting, 'deadLettered' | 'moved'> {
  const known = { deadLettered: sum(forwarded, DEAD_LETTER_CAUSES), moved: sum(forwarded, MOVE_CAUSES) };
  const earlier = (finished['forwarded'] ?? 0) - known.deadLettered - known.moved;
  const redriven = sum(events, ['redrive']) - sum(forwarded, ['redrive']);
  const begun = sum(events, DEAD_LETTER_CAUSES) - sum(finished, DEAD_LETTER_CAUSES) - known.deadLettered;
  const deadLettered = Math.max(0, Math.min(earlier - redriven, begun));
  return { deadLettered: known.deadLettered + deadLettered, moved: known.moved + earlier - deadLettered };
}

export function queueAccounting(totals: QueueTotals): QueueAccounting {
  const { states, events, finished } = totals;
  const { uncommitted = 0, ...pending } = states;
  const { deadLettered, moved } = splitForwarded(totals);
  const droppedByCause = Object.fromEntries(
    Object.entries(finished).flatMap(([cause, count = 0]) =>
      count === 0 || NOT_DROPS.includes(cause) ? [] : [[cause, count] as const],
    ),
  );
  const confirmed = sum(events, ['published']) - sum(finished, ['aborted']) - uncommitted;
  const acknowledged = sum(finished, ['acked']) + moved;
  // A loss has no counter: it is what the others leave unexplained. A message whose acknowledgement was lost counts as confirmed again.
  const lost = confirmed - acknowledged - deadLettered - sum(droppedByCause) - sum(pending);
  if (lost > 0) droppedByCause['lost'] = lost;
  return {
    confirmed: confirmed + Math.max(0, -lost),
    acknowledged,
    moved,
    deadLettered,
    dropped: sum(droppedByCause),
    droppedByCause,
    pending: sum(pending),
  };
}
