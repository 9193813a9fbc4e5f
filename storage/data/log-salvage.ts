/**
 * Makes a log usable that cannot be reopened as it is. What it gives up goes to the quarantine first.
 * See "Rebuilding" in docs/internals/replica-stages.md.
 *
 * - After a failed write or sync, or damage after the checkpoint, the batches with certain offsets and terms stay.
 * - If the rescued journal records are lost, the log returns to its checkpoint, less what it has truncated since.
 * - If the directory is missing, the log starts empty.
 *
 * For an operator it keeps more: every batch in the segments, and the log end if that is known. Missing records become holes.
 */
import { assert, isUpToDate, offset, term } from '../../raft/index.ts';
import { DiskError } from '../disk.ts';
import { REBUILD_FORMAT } from '../formats.ts';
import { NO_RECORDS } from '../journal/record-scan.ts';
import { compactedAtMost, reachedBy } from '../log/checkpoint/group-record.ts';
import type { GroupRecord, Reached } from '../log/checkpoint/group-record.ts';
import { untruncatedEnd } from '../log/checkpoint/truncated-since.ts';
import type { LogEnvironment } from '../log/log-environment.ts';
import { applyOperation, EMPTY_FACTS } from '../log/log-state.ts';
import { planRecovery } from '../log/recovery/recovery-plan.ts';
import type { RecoveryPlan } from '../log/recovery/recovery-plan.ts';
import { salvageFiles } from '../log/recovery/salvage.ts';
import type { FilePiece, SalvagedFiles } from '../log/recovery/salvage.ts';
import type { LogFailure } from '../replica-log.ts';
import { DamageError } from '../segment/damage.ts';
import { FileWindow, salvageInto } from '../segment/file-window.ts';
import { segmentFileName } from '../segment/segment-name.ts';
import { findRescued, readRescued } from './rescued-records.ts';

/** A `follower` or `voter` gets the rest from its leader. For an `operator` there is no other source. */
export type SalvagePurpose = 'follower' | 'voter' | 'operator';

export interface FailedLog {
  readonly directory: string;
  readonly record: GroupRecord;
  /** Why it could not be reopened. */
  readonly fault: LogFailure;
}

/**
 * Resolves to the record that the caller must store, or to null if the old one should be tried again.
 * Rejects with `DiskError`, and can be repeated.
 */
export async function salvage(
  environment: LogEnvironment,
  log: FailedLog,
  purpose: SalvagePurpose,
): Promise<GroupRecord | null> {
  const { ports } = environment;
  const { directory, record, fault } = log;
  if (fault.transient !== undefined) throw unwritable(fault);
  const acceptsLoss = purpose === 'operator';
  const { plan, isComplete } = await planOf(environment, log, acceptsLoss);
  const isMissing = !(await ports.disk.exists(directory));
  if (isMissing && acceptsLoss) await makeLogDirectory(environment, directory);
  const startsEmpty = isMissing && !acceptsLoss;
  if (record.flush === 'always' && isComplete && !startsEmpty) {
    if (!isMissing) await removeForeignFile(environment, log);
    return null;
  }
  const reached = record.reached ?? (isComplete ? reachedBy(plan.facts) : undefined);
  if (purpose === 'voter' && (reached === undefined || environment.formatVersion < REBUILD_FORMAT))
    throw new DiskError('io', directory, 'the vote of this quorum replica is unknown: move it to another node');
  // Without the journal's records, only an operator may trust the batches after the checkpoint.
  const endMax = isComplete || acceptsLoss ? (plan.scan?.limit ?? Infinity) : plan.facts.logEnd;
  const rules = {
    endMax,
    termMax: reached?.hardState.term ?? Infinity,
    acceptsLoss,
    formatVersion: environment.formatVersion,
  };
  const left = startsEmpty ? NOTHING : await salvageFiles(ports, directory, record, plan, rules);
  const rescued = !isComplete || plan.batches !== null ? await findRescued(ports.disk, directory, record.log) : null;
  const journal = rescued === null ? [] : [await wholeFile(environment, rescued)];
  const until = startsEmpty && isComplete ? reached?.position : undefined;
  await quarantine(environment, record, [...left.unplaced, ...journal], until);
  // Removing the directory is the way out of a conflict, and the term may be a part of that.
  const { hardState } = startsEmpty && purpose === 'follower' ? left.facts : (reached ?? left.facts);
  const lastTerm = left.facts.terms.at(-1)?.term ?? term(0);
  const kept = offset(Math.min(plan.keep ?? 0, left.facts.logEnd));
  const isMarked = !acceptsLoss && environment.formatVersion >= REBUILD_FORMAT;
  return {
    ...compactedAtMost(record, kept),
    facts: { ...left.facts, hardState: hardState.term < lastTerm ? { term: lastTerm, votedFor: null } : hardState },
    highWatermark: offset(Math.min(record.highWatermark, kept)),
    segments: left.segments,
    moving: [],
    states: [],
    lossy: record.lossy || !isMarked,
    failure: null,
    whole: false,
    rescued: false,
    reached: undefined,
    rebuildTo: isMarked ? rebuildTarget(record, reached ?? reachedBy(plan.facts)) : undefined,
  };
}

const NOTHING: SalvagedFiles = {
  facts: { ...EMPTY_FACTS, hardState: { term: term(0), votedFor: null } },
  segments: [],
  unplaced: [],
};

/** Durably. Rejects with the disk's error. */
export async function makeLogDirectory({ ports: { disk } }: LogEnvironment, directory: string): Promise<void> {
  await disk.makeDirectory(directory);
  await disk.syncDirectory(directory.slice(0, directory.lastIndexOf('/')));
}

/** A log may fail again while it is rebuilt. */
function rebuildTarget({ rebuildTo }: GroupRecord, { position }: Reached): Reached['position'] {
  return rebuildTo !== undefined && isUpToDate(rebuildTo, position) ? rebuildTo : position;
}

/** `isComplete`: it includes all that the journal had of the log. Otherwise it is the checkpoint's. */
async function planOf(
  { ports }: LogEnvironment,
  { directory, record }: FailedLog,
  acceptsLoss: boolean,
): Promise<{ readonly plan: RecoveryPlan; readonly isComplete: boolean }> {
  const rescued = record.rescued ? await readRescued(ports.disk, directory, record.log) : NO_RECORDS;
  const plan = rescued instanceof DamageError ? rescued : await planRecovery(record, rescued);
  if (!(plan instanceof DamageError) && (record.whole || record.rescued)) return { plan, isComplete: true };
  const facts = untruncatedFacts(record, acceptsLoss);
  const checkpoint = await planRecovery({ ...record, facts }, NO_RECORDS);
  assert(!(checkpoint instanceof DamageError), 'a plan without records is consistent');
  return { plan: checkpoint, isComplete: false };
}

/** The checkpoint's facts, without what the log has truncated since. Only an operator keeps what is in doubt. */
function untruncatedFacts(record: GroupRecord, acceptsLoss: boolean): GroupRecord['facts'] {
  const { facts, highWatermark } = record;
  const to = untruncatedEnd(record) ?? (acceptsLoss ? facts.logEnd : offset(Math.max(highWatermark, facts.logStart)));
  return to >= facts.logEnd ? facts : applyOperation(facts, { kind: 'truncate', to });
}

function unwritable({ path, reason }: LogFailure): DiskError {
  return new DiskError('io', path, `no data is lost, but the disk is not writable: ${reason}`);
}

/** The journal knows all offsets and terms, so any damage becomes a hole, except for a file that contradicts it. */
async function removeForeignFile(environment: LogEnvironment, { record, fault }: FailedLog): Promise<void> {
  if (fault.position === null) throw unwritable(fault);
  assert(environment.ports.isRepairable?.(record.group) === true, 'only a log that can have holes is salvaged');
  const piece = await wholeFile(environment, fault.path);
  // Recovery would only create it again.
  if (piece.to === 0) throw new DiskError('io', fault.path, fault.reason);
  await quarantine(environment, record, [piece]);
  await environment.ports.disk.removeFile(fault.path);
}

async function wholeFile({ ports }: LogEnvironment, path: string): Promise<FilePiece> {
  const file = await FileWindow.open(ports, path);
  await file.close();
  return { path, from: 0, to: file.size };
}

async function quarantine(
  environment: LogEnvironment,
  record: GroupRecord,
  pieces: readonly FilePiece[],
  until?: Reached['position'],
): Promise<void> {
  const bytes = pieces.reduce((sum, { from, to }) => sum + to - from, 0);
  if (bytes === 0) return;
  const write = async (target: string): Promise<void> => {
    const names = new Set<string>();
    for (const [index, piece] of pieces.entries()) {
      const { path, base } = piece;
      const name = base === undefined ? path.slice(path.lastIndexOf('/') + 1) : segmentFileName(base, 'log');
      await salvageInto(environment.ports, path, piece, `${target}/${names.has(name) ? `${name}.${index}` : name}`);
      names.add(name);
    }
  };
  const isCopied = await environment.quarantine.copy(record.directory, bytes, write, { until, isMove: true });
  if (!isCopied) throw new DiskError('full', record.directory, `the quarantine needs ${bytes} free bytes`);
}
