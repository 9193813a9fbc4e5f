/**
 * What is to be done to a log's files at start: computed from the checkpoint and the journal records after it.
 *
 * ```
 *  always      checkpointed end E ──cuts in the journal──▶ keep ≤ E: cut the files there, then write the journal's batches again;
 *              up to the last reference the files are read and verified instead
 *  os          keep as above, then scan: whole good batches with rising offsets stay, the torn tail goes;
 *              after a cut that the journal does not know to be done, nothing above the cut is believed
 * ```
 * A journal record names the log end before it: one that does not fit is a gap, and is refused.
 */
import { offset } from '../../../raft/index.ts';
import type { BatchPosition, Offset, TermStart } from '../../../raft/index.ts';
import type { PlacedRecord } from '../../journal/journal-replay.ts';
import type { LogRecords } from '../../journal/record-scan.ts';
import type { StoredBatch } from '../../replica-log.ts';
import { DamageError } from '../../segment/damage.ts';
import type { GroupRecord } from '../checkpoint/group-record.ts';
import { applyOperation, invalidOperation, wipedTo } from '../log-state.ts';
import type { LogFacts } from '../log-state.ts';

/** Passes batches to `write` in order, a non-empty chunk at a time. */
export type BatchScan = (write: (batches: readonly StoredBatch[]) => Promise<void>) => Promise<void>;

/** Appends between two truncations. Those that end above `end` were truncated later. */
interface AppendRun {
  readonly firstSequence: number;
  lastSequence: number;
  readonly base: Offset;
  end: Offset;
}

/** The segments were synced up to `end`, which lies above `keep` and the log start. */
export interface Referenced {
  readonly end: Offset;
  /** The CRC of each referenced batch, by its end offset. */
  readonly crcs: ReadonlyMap<number, number>;
  /** All batches since the checkpoint, in order. The first call scans the journal again. */
  readonly positions: () => Promise<readonly BatchPosition[]>;
}

export interface RecoveryPlan {
  /** After everything that the journal says; for os and interval `logEnd` is where the scan begins. */
  readonly facts: LogFacts;
  /** The files are trusted up to here; null: they are of before a reset, and all go. */
  readonly keep: Offset | null;
  /** End of the files that are kept: `keep`, or where the log was wiped to. The first file of a scan begins here. */
  readonly from: Offset;
  readonly referenced: Referenced | null;
  /** To be written from `keep` on, or after the references (always); null: none. */
  readonly batches: BatchScan | null;
  /** Null: nothing is scanned. Else batches above `keep` are believed that end at or below `limit`. */
  readonly scan: { readonly limit: Offset | null; readonly opened: readonly TermStart[] } | null;
  /** The log was written after the checkpoint without the journal. */
  readonly unsynced: boolean;
  /** False if the log's batches go through the journal, and that has only terms and votes for it. */
  readonly touchesFiles: boolean;
}

/** Scans `records` once; the plan's `batches` scans them again. Inconsistent records are returned as damage. */
export async function planRecovery(record: GroupRecord, records: LogRecords): Promise<RecoveryPlan | DamageError> {
  if (record.flush !== 'always') {
    // Batches of these logs bypass the journal, so there are few records.
    const all: (readonly PlacedRecord[])[] = [];
    await records.scan((chunk) => void all.push(chunk));
    return planScanned(record, all.flat());
  }
  try {
    return await planJournaled(record, records);
  } catch (error) {
    if (error instanceof DamageError) return error;
    throw error;
  }
}

async function planJournaled(record: GroupRecord, records: LogRecords): Promise<RecoveryPlan> {
  let facts = record.facts;
  let keep: Offset | null = facts.logEnd;
  let wiped = facts.logStart;
  let runs: AppendRun[] = [];
  let open: AppendRun | null = null;
  let syncedEnd: Offset = offset(0);
  const crcs = new Map<number, number>();
  let touchesFiles = false;
  const add = (placed: PlacedRecord): void => {
    const { operation, sequence, referenceCrc } = placed.record;
    const endBefore = placed.record.end;
    touchesFiles ||= operation.kind !== 'hard-state' && operation.kind !== 'open-term';
    if (operation.kind === 'cut-done' || operation.kind === 'unsynced') return;
    const isPositioned = operation.kind === 'append' || operation.kind === 'hard-state';
    if (isPositioned && endBefore !== facts.logEnd)
      throw refused(placed, `gap in the log: expected log end ${endBefore}, found ${facts.logEnd}`);
    const reason = invalidOperation(facts, operation);
    if (reason !== null) throw refused(placed, reason);
    const end = wipedTo(facts, operation);
    if (end !== null) {
      keep = null;
      wiped = end;
      runs = [];
      open = null;
      syncedEnd = offset(0);
      crcs.clear();
    } else if (operation.kind === 'truncate') {
      if (keep !== null && operation.to <= keep) {
        keep = operation.to;
        runs = [];
      } else runs = truncateRuns(runs, operation.to);
      open = null;
      syncedEnd = offset(Math.min(syncedEnd, operation.to));
      for (const batchEnd of crcs.keys()) if (batchEnd > operation.to) crcs.delete(batchEnd);
    } else if (operation.kind === 'append' && referenceCrc !== undefined) {
      // The sync covered the batches before it too.
      runs = [];
      open = null;
      syncedEnd = operation.position.end;
      crcs.set(syncedEnd, referenceCrc);
    } else if (operation.kind === 'append') {
      const { position } = operation;
      if (open === null) {
        open = { firstSequence: sequence, lastSequence: sequence, base: position.base, end: position.end };
        runs.push(open);
      }
      open.lastSequence = sequence;
      open.end = position.end;
    }
    facts = applyOperation(facts, operation);
  };
  await records.scan((chunk) => chunk.forEach(add));
  const batches = survivingBatches(records, runs, facts.logStart);
  const trusted = keep ?? wiped;
  let scanned: Promise<readonly BatchPosition[]> | undefined;
  const positions = (): Promise<readonly BatchPosition[]> => (scanned ??= appendedPositions(records));
  const referenced = syncedEnd > Math.max(trusted, facts.logStart) ? { end: syncedEnd, crcs, positions } : null;
  const from = referenced === null ? offset(Math.max(trusted, syncedEnd)) : trusted;
  return { facts, keep, from, referenced, batches, scan: null, unsynced: false, touchesFiles };
}

/** An append replaces the earlier ones that end above its base. */
async function appendedPositions(records: LogRecords): Promise<readonly BatchPosition[]> {
  const positions: BatchPosition[] = [];
  await records.scan((chunk) => {
    for (const { record } of chunk) {
      if (record.operation.kind !== 'append') continue;
      const { position } = record.operation;
      while ((positions.at(-1)?.end ?? 0) > position.base) positions.pop();
      positions.push(position);
    }
  });
  return positions;
}

function truncateRuns(runs: readonly AppendRun[], to: Offset): AppendRun[] {
  return runs.filter(({ base }) => base < to).map((run) => ({ ...run, end: offset(Math.min(run.end, to)) }));
}

function survivingBatches(records: LogRecords, runs: readonly AppendRun[], logStart: Offset): BatchScan | null {
  if (runs.every(({ end }) => end <= logStart)) return null;
  return (write) => {
    let index = 0;
    return records.scan(async (chunk) => {
      const batches: StoredBatch[] = [];
      for (const { record } of chunk) {
        const { operation, sequence, bytes } = record;
        while (sequence > (runs[index]?.lastSequence ?? Infinity)) index += 1;
        const run = runs[index];
        if (operation.kind !== 'append' || bytes === null || run === undefined || sequence < run.firstSequence)
          continue;
        const { position } = operation;
        if (position.end <= run.end && position.end > logStart) batches.push({ position, bytes });
      }
      if (batches.length > 0) await write(batches);
    });
  };
}

function planScanned(record: GroupRecord, records: readonly PlacedRecord[]): RecoveryPlan | DamageError {
  let facts = record.facts;
  let keep: Offset | null = facts.logEnd;
  let wiped = facts.logStart;
  /** Cuts that may not have been carried out: behind the lowest of them the files may be of before it. */
  let pending: { readonly sequence: number; readonly to: Offset }[] = [];
  let opened: TermStart[] = [];
  let unsynced = false;
  for (const { record: read } of records) {
    const { operation } = read;
    if (operation.kind === 'cut-done') pending = pending.filter((cut) => cut.sequence > operation.cut);
    else if (operation.kind === 'unsynced') unsynced = true;
    else if (operation.kind === 'open-term') opened.push(operation.start);
    else {
      // The batches since the checkpoint are not in the journal: what they did to the end is told by the record itself.
      const end = wipedTo(facts, operation);
      if (end !== null) {
        keep = null;
        wiped = end;
        pending = [{ sequence: read.sequence, to: end }];
        opened = [];
      } else if (operation.kind === 'truncate') {
        if (keep !== null && operation.to < keep) keep = operation.to;
        pending.push({ sequence: read.sequence, to: operation.to });
        opened = opened.filter((entry) => entry.start < operation.to);
      }
      const ending =
        operation.kind === 'truncate' || operation.kind === 'log-start'
          ? Math.max(facts.logEnd, operation.to)
          : facts.logEnd;
      facts = applyOperation({ ...facts, logEnd: offset(ending) }, operation);
    }
  }
  const from = keep ?? wiped;
  const limit = pending.length === 0 ? null : offset(Math.min(...pending.map((cut) => cut.to)));
  const scanned = { limit, opened };
  const start = Math.max(from, facts.logStart);
  // Terms of batches that only the files know are not known here; what a raised log start made of the older ones is a guess.
  const isKnown = (entry: TermStart): boolean =>
    entry.start < from || (entry.start === from && record.facts.terms.includes(entry));
  return {
    facts: { ...facts, logEnd: offset(start), terms: facts.terms.filter(isKnown) },
    keep,
    from,
    referenced: null,
    batches: null,
    scan: unsynced || records.length > 0 ? scanned : null,
    unsynced,
    touchesFiles: true,
  };
}

function refused(placed: PlacedRecord, reason: string): DamageError {
  return new DamageError(
    placed.path,
    placed.position,
    `journal record ${placed.record.sequence} does not follow: ${reason}`,
  );
}
