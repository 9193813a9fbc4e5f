/** Removes finished jobs from the outcomes and the history. Their records stay in the log until they are reclaimed. */
import { assert, present } from '../../../../raft/index.ts';
import type { Clock } from '../../../../storage/index.ts';
import { finishedState } from '../../../message/index.ts';
import type { Partition } from '../../../partition/index.ts';
import { unlessDamaged } from '../index-store/index.ts';
import type { Outcome } from '../machine/index.ts';
import type { ControlEntry } from './control-record.ts';
import type { MessageReader } from './message-reader.ts';
import { applyEntry } from './partition-state.ts';
import type { StoredSubscription } from './partition-state.ts';
import { isPurged } from './purged-jobs.ts';
import type { StoredReport } from './report-index.ts';
import { decodeOutcome, encodeOutcome, holdOf } from './report-record.ts';
import type { JobOutcome, Report } from './report-record.ts';

const EXPIRED = 1;

interface Leader {
  readonly partition: Partition;
  readonly clock: Clock;
  readonly reader: MessageReader;
  readonly state: { readonly applied: number };
  flush(): boolean;
  append(entries: readonly ControlEntry[]): boolean;
  commit(): Promise<boolean>;
  confirmLeadership(id: number): Promise<boolean>;
  onDamage(error: Error): void;
}

interface Target {
  readonly stored: StoredSubscription;
  readonly id: number;
  readonly closed: boolean;
}

/** By offset. */
type Removals = ReadonlyMap<number, Outcome>;

/** An outcome covers several jobs. Its last part takes its row. */
function without(stored: StoredReport, outcome: JobOutcome, offsets: readonly number[]): readonly Report[] {
  assert(
    offsets.every((offset) => stored.first <= offset && offset <= stored.last),
    'the outcome is not that of the job',
  );
  const part = (first: number, last: number): Report => {
    const results = outcome.results.slice(first - stored.first, last - stored.first + 1);
    const labels = new Map([...outcome.labels].filter(([at]) => at >= first && at <= last));
    return {
      first,
      last,
      slot: stored.slot,
      expiresAt: stored.expiresAt,
      data: encodeOutcome({ ...outcome, results, labels }),
    };
  };
  const blank = encodeOutcome({ ...outcome, results: [], labels: new Map() });
  const parts: Report[] = [];
  let next = stored.first;
  for (const offset of offsets.toSorted((left, right) => left - right)) {
    if (next < offset) parts.push(part(next, offset - 1));
    parts.push({ first: offset, last: offset, slot: stored.slot, expiresAt: EXPIRED, data: blank });
    next = offset + 1;
  }
  return next <= stored.last ? [...parts, part(next, stored.last)] : parts;
}

function guard<T>(leader: Leader, { closed }: Target, action: () => T): T | null {
  if (closed || !leader.flush()) return null;
  return unlessDamaged<T | null>(action, (error) => {
    leader.onDamage(error);
    return null;
  });
}

function liveOutcome(leader: Leader, { stored }: Target, offset: number): StoredReport | null {
  const report = stored.reports.outcome(offset);
  const isLive = report !== null && report.expiresAt > leader.clock.wallNow();
  return isLive && report.location >= leader.partition.localStart ? report : null;
}

function isInHistory({ stored }: Target, offset: number): boolean {
  const kept = stored.state.history.at(offset);
  return kept !== null && !isPurged(stored, finishedState(kept.forwardCause ?? kept.cause), offset, kept.finishedAt);
}

/** The jobs have the same outcome, or none. One record removes them all. */
async function removeTogether(
  leader: Leader,
  target: Target,
  offsets: readonly [number, ...number[]],
): Promise<Removals | null> {
  const { stored, id } = target;
  const before = guard(leader, target, () => ({ report: liveOutcome(leader, target, offsets[0]) }));
  const data = before?.report && (await leader.reader.read(before.report.location))?.report(id, before.report);
  const result = guard(leader, target, (): Removals | 'moved' | null => {
    const isUnapplied = (offset: number): boolean => offset >= leader.state.applied && offset < leader.partition.logEnd;
    if (before === null || offsets.some(isUnapplied)) return null;
    if (offsets.some((offset) => liveOutcome(leader, target, offset)?.location !== before.report?.location))
      return 'moved';
    const report = liveOutcome(leader, target, offsets[0]);
    const isHeld = holdOf(report?.expiresAt ?? 0) !== null;
    const ended = offsets.filter((offset) => !isHeld && stored.state.at(offset) === null);
    const removals = new Map<number, Outcome>(offsets.map((offset) => [offset, 'stale']));
    if (ended.length === 0) return removals;
    if (report !== null && !data) return null;
    const outcome = data && decodeOutcome(data);
    const isKept = report && outcome && !isPurged(stored, finishedState(outcome.cause), report.first, outcome.time);
    const inHistory = new Set(ended.filter((offset) => isInHistory(target, offset)));
    for (const offset of ended) removals.set(offset, isKept || inHistory.has(offset) ? 'ok' : 'finished');
    const removalOf = (offset: number): ControlEntry => ({ kind: 'remove', id, offset });
    const entries = [...inHistory].map(removalOf);
    if (isKept) entries.unshift({ kind: 'reports', id, reports: without(report, outcome, ended) });
    if (entries.length > 0 && !leader.append(entries)) return null;
    for (const offset of isKept ? ended : inHistory) applyEntry(stored, removalOf(offset), 0);
    return removals;
  });
  return result === 'moved' ? removeAll(leader, target, offsets) : result;
}

async function removeAll(leader: Leader, target: Target, offsets: Iterable<number>): Promise<Removals | null> {
  const groups = guard(leader, target, () =>
    Map.groupBy(offsets, (offset) => liveOutcome(leader, target, offset)?.last),
  );
  if (groups === null) return null;
  const parts = await Promise.all(
    groups.values().map((group) => removeTogether(leader, target, group as [number, ...number[]])),
  );
  return parts.includes(null) ? null : new Map(parts.flatMap((part) => [...(part ?? [])]));
}

/**
 * For each offset, `stale`: it is unfinished, or its parent still needs its outcome. `finished`: nothing is kept of it.
 * Null: try again.
 */
export async function removeFinished(
  leader: Leader,
  target: Target,
  offsets: readonly number[],
): Promise<readonly Outcome[] | null> {
  const removals = await removeAll(leader, target, new Set(offsets));
  if (removals === null) return null;
  const outcomes = offsets.map((offset) => present(removals.get(offset), 'the result of a removal'));
  return (await (outcomes.includes('ok') ? leader.commit() : leader.confirmLeadership(target.id))) ? outcomes : null;
}
