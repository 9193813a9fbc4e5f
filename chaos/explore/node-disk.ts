/**
 * What a node has of its group: hard state, batches with what they stand for, opened terms.
 *
 * Two of these per node: `memory`, which a persist effect changes at once, and `disk`, which it changes when it is durable. A
 * crash drops the memory. Values are never changed in place: states share them.
 */
import type {
  BatchPosition,
  HardState,
  LogPosition,
  Persist,
  Policy,
  RecoveredLog,
  TermStart,
  Voter,
} from '../../raft/index.ts';
import { assert, byteCount, offset, term } from '../../raft/index.ts';
import type { LogReport } from '../../src/cluster/controller/index.ts';
import { positionReport } from '../../src/partition/recovery/log-report.ts';
import { PLAIN_LOG } from '../../storage/index.ts';

/** A batch and what it stands for: 0 a no-op, above that the number of a proposal. */
export interface ValuedBatch {
  readonly position: BatchPosition;
  readonly value: number;
}

export interface NodeDisk {
  readonly start: LogPosition;
  readonly hardState: HardState;
  readonly batches: readonly ValuedBatch[];
  readonly opened: readonly TermStart[];
}

/** A quorum log begins after a snapshot that names the voters, so the first leader need not write them. */
const STARTS: Readonly<Record<Policy, LogPosition>> = {
  quorum: { end: offset(1), term: term(1) },
  isr: { end: offset(0), term: term(0) },
};

/** A batch of any kind takes this much of an append. */
export const BATCH_BYTES = byteCount(100);

export function freshDisk(policy: Policy): NodeDisk {
  const start = STARTS[policy];
  return { start, hardState: { term: start.term, votedFor: null }, batches: [], opened: [] };
}

export function logEndOf(disk: NodeDisk): number {
  return disk.batches.at(-1)?.position.end ?? disk.start.end;
}

/** `disk` after a persist effect; `values` holds the value of each appended batch, in order. */
export function persisted(disk: NodeDisk, persist: Persist, values: readonly number[]): NodeDisk {
  let { batches, opened } = disk;
  const { truncateTo, openTerms } = persist;
  assert(persist.reset === null && persist.logStart === null, 'the log start offset must not change');
  if (truncateTo !== null) {
    batches = batches.filter(({ position }) => position.end <= truncateTo);
    opened = opened.filter(({ start }) => start < truncateTo);
    assert(
      logEndOf({ ...disk, batches }) === truncateTo,
      () => `truncation to ${truncateTo} is not at a batch boundary`,
    );
  }
  for (const entry of openTerms) opened = [...opened.filter(({ start }) => start < entry.start), entry];
  for (const [index, position] of persist.append.entries()) {
    assert(position.base === logEndOf({ ...disk, batches }), () => `batch at ${position.base} leaves a gap`);
    batches = [...batches, { position: { ...position, bytes: BATCH_BYTES }, value: values[index] ?? 0 }];
  }
  return { start: disk.start, hardState: persist.hardState ?? disk.hardState, batches, opened };
}

/** Terms with where each begins: opened ones, and the first batch of each. */
function termsOf(disk: NodeDisk): readonly TermStart[] {
  const starts = [...disk.opened];
  for (const { position } of disk.batches) {
    if (!starts.some((entry) => entry.term === position.term))
      starts.push({ term: position.term, start: position.base });
  }
  starts.sort((left, right) => left.term - right.term);
  // An opened term that was never written in, and whose place was taken, is no more.
  return starts.filter(({ term: opened, start }, at) => {
    const next = starts[at + 1];
    return opened > disk.start.term && (next === undefined || next.start > start);
  });
}

/** What a start finds. */
export function recover(disk: NodeDisk, voters: readonly Voter[]): RecoveredLog {
  return {
    hardState: disk.hardState,
    logStart: disk.start.end,
    logStartTerm: disk.start.term,
    logEnd: offset(logEndOf(disk)),
    terms: termsOf(disk),
    voters: voters.length === 0 ? [] : [{ base: disk.start.end, voters }],
    initialVoters: null,
    highWatermark: disk.start.end,
  };
}

/** What a node that starts on `disk` tells the controller. */
export function reportOf(disk: NodeDisk): LogReport {
  const { terms, logStartTerm, logEnd } = recover(disk, []);
  const log = { logEnd, lossy: false, rebuildTo: undefined, settings: PLAIN_LOG };
  return positionReport(log, terms.at(-1)?.term ?? logStartTerm, disk.hardState.matched);
}
