/**
 * Derives the events of one subscription from a control record. It depends on the record alone, so every leader counts the same
 * events in it.
 *
 * Completions and failures are state changes, which are never repeated. Their results and errors are in the reports just before
 * them. Progress is only a report, so the reclaimer marks the records in which it repeats some.
 */
import type { LoggedEvent } from '../../../message/index.ts';
import type { Cause, Change } from '../machine/index.ts';
import type { ControlEntry } from './control-record.ts';
import { FIRST_ERROR_SLOT, OUTCOME_SLOT, PROGRESS_SLOT, WAIT_SLOT } from './report-record.ts';
import type { Report } from './report-record.ts';

/** Never set, so deleting it changes no state. */
const REPEATED_NOTE = 'reports/repeated';
const FINAL_CAUSES: readonly Cause[] = ['rejected', 'attempts', 'buried', 'expired', 'overflow'];
const RETRY_CAUSES: readonly Cause[] = ['released', 'lock-expired', 'consumer-gone'];
const REQUEUED: readonly Change['uncounted'][] = ['requeued', 'closed', 'shutdown'];
/** A lower mark moves a message that is forwarding already into a backlog. */
const FIRST_FORWARDING_MARK = 2 ** 32;

/** One event for each of these consecutive messages. */
export interface EventRun extends Pick<LoggedEvent, 'type' | 'cause' | 'isFinal'> {
  readonly first: number;
  readonly last: number;
  /** Its progress, or the outcomes or errors of its turn. */
  readonly reports: readonly Report[];
}

/** The entries of a record that repeats these reports. */
export function repeatedReports(id: number, reports: readonly Report[]): readonly ControlEntry[] {
  const entries: ControlEntry[] = [{ kind: 'reports', id, reports }];
  if (reports.some(({ slot }) => slot === PROGRESS_SLOT))
    entries.push({ kind: 'note', id, key: REPEATED_NOTE, value: null });
  return entries;
}

function endingOf({ state, cause, mark, uncounted }: Change): Pick<EventRun, 'type' | 'isFinal'> | null {
  if (state === 'done' && cause === 'acked') return { type: 'completed', isFinal: true };
  if (state === 'forwarding' && mark < FIRST_FORWARDING_MARK) return null;
  if (FINAL_CAUSES.includes(cause)) return { type: 'failed', isFinal: true };
  return RETRY_CAUSES.includes(cause) && !REQUEUED.includes(uncounted) ? { type: 'failed', isFinal: false } : null;
}

function changeRuns(changes: readonly Change[], reports: readonly Report[]): EventRun[] {
  const outcomes = reports.filter(({ slot }) => slot === OUTCOME_SLOT);
  const errors = reports.filter(({ slot }) => slot >= FIRST_ERROR_SLOT && slot < WAIT_SLOT);
  return changes.flatMap((change) => {
    const [ending, { first, last, cause }] = [endingOf(change), change];
    return ending === null ? [] : { ...ending, first, last, cause, reports: cause === 'acked' ? outcomes : errors };
  });
}

function progressRun(report: Report): EventRun {
  return { type: 'progress', cause: '', isFinal: false, first: report.first, last: report.last, reports: [report] };
}

export function eventRuns(entries: readonly ControlEntry[], id: number): readonly EventRun[] {
  const own = entries.filter((entry) => entry.id === id);
  if (own.some((entry) => entry.kind === 'note' && entry.key === REPEATED_NOTE)) return [];
  return own.flatMap((entry, at) => {
    if (entry.kind === 'reports') return entry.reports.filter(({ slot }) => slot === PROGRESS_SLOT).map(progressRun);
    const before = own[at - 1];
    return entry.kind === 'changes' ? changeRuns(entry.changes, before?.kind === 'reports' ? before.reports : []) : [];
  });
}
