/**
 * Making a log of what the checkpoint, the journal and the files say. Never shortens what was durable: damage makes a
 * log that has failed, and names the place.
 */
import { METADATA_GROUP, offset } from '../../raft/index.ts';
import { isUnreadable, SyncRefused } from '../disk.ts';
import { NO_RECORDS } from '../journal/record-scan.ts';
import type { LogRecords } from '../journal/record-scan.ts';
import { DiskLog } from '../log/disk-log.ts';
import { storedFailure } from '../log/checkpoint/group-record.ts';
import type { GroupRecord } from '../log/checkpoint/group-record.ts';
import { reachedSince } from '../log/checkpoint/truncated-since.ts';
import type { LogEnvironment } from '../log/log-environment.ts';
import { failureOf } from '../log/log-failed.ts';
import { idleSegments, recoverFiles } from '../log/recovery/recover-files.ts';
import { planRecovery } from '../log/recovery/recovery-plan.ts';
import type { RecoveryPlan } from '../log/recovery/recovery-plan.ts';
import { proveSegment } from '../log/recovery/segment-proof.ts';
import type { LogFailure, LogSettings } from '../replica-log.ts';
import { DamageError } from '../segment/damage.ts';
import { SegmentSet } from '../segment/segment-set.ts';
import { checkAccess } from './access-check.ts';
import { readRescued, rescuedPath, rescueRecords } from './rescued-records.ts';

export interface Circumstances {
  /** Look at every file: the node did not stop in order. */
  readonly thorough: boolean;
  readonly powerLost: boolean;
  /** An idle log's files are checked when it is first used. */
  readonly mayDefer?: boolean;
}

type Failed = Pick<GroupRecord, 'whole' | 'lossy'> &
  Partial<ReturnType<typeof reachedSince>> & { readonly failure: LogFailure };

/** The log as it was at its checkpoint; nothing was written after it. */
export async function reopenLog(
  environment: LogEnvironment,
  path: string,
  record: GroupRecord,
  settings: LogSettings,
  thorough: boolean,
  mayDefer = false,
): Promise<DiskLog> {
  if (record.failure !== null) return lookAgain(environment, path, record, settings);
  return recoverLog(environment, path, record, NO_RECORDS, settings, { thorough, powerLost: false, mayDefer });
}

/**
 * A log that had failed: the fault may have passed. It is used again only if it reaches the end that it had. Damage becomes holes
 * where it can be repaired. Any other log is read and checked from end to end.
 */
async function lookAgain(
  environment: LogEnvironment,
  path: string,
  record: GroupRecord,
  settings: LogSettings,
): Promise<DiskLog> {
  const broken = (failure: LogFailure | null): DiskLog =>
    brokenLog(environment, path, { ...record, failure }, settings);
  if (!record.whole) return broken(storedFailure(record.failure));
  try {
    const { ports } = environment;
    await checkAccess(ports.disk, path);
    const rescued = record.rescued ? await readRescued(ports.disk, path, record.log) : NO_RECORDS;
    if (rescued instanceof DamageError) return broken(damageOf(rescued));
    const before = { ...record, failure: null, whole: false };
    const circumstances = { thorough: true, powerLost: record.lossy };
    const log = await tryRecover(environment, path, before, rescued, settings, circumstances);
    if ('failed' in log) return broken(log.failed.failure);
    if (ports.isRepairable?.(record.group) === true) return log;
    for (const summary of log.set.summaries()) {
      const { damage } = await proveSegment(ports, path, summary, log.set.hasGaps);
      if (damage !== null) return broken(damage);
    }
    return log;
  } catch (error) {
    const failure = failureOf(error);
    if (failure === null) throw error;
    return broken(lasting(environment, error, failure, record));
  }
}

function brokenLog(environment: LogEnvironment, path: string, record: GroupRecord, settings: LogSettings): DiskLog {
  const set = new SegmentSet(environment.ports, path, settings, [], record.facts.logEnd);
  return new DiskLog(environment, record, record.facts, set, settings);
}

/**
 * The log after the journal's `records` of it. Its files are written but not synced: a checkpoint must follow before
 * it is used.
 */
export async function recoverLog(
  environment: LogEnvironment,
  path: string,
  record: GroupRecord,
  records: LogRecords,
  settings: LogSettings,
  circumstances: Circumstances,
): Promise<DiskLog> {
  const recovered =
    record.failure !== null
      ? { failed: { failure: record.failure, whole: false, lossy: record.lossy } }
      : await tryRecover(environment, path, record, records, settings, circumstances);
  if (recovered instanceof DiskLog) return recovered;
  const { failed } = recovered;
  const rescued = failed.whole && !records.isEmpty;
  if (rescued)
    await rescueRecords(environment.ports.disk, rescuedPath(path, record.log, environment.formatVersion), records);
  const log = brokenLog(environment, path, { ...record, ...failed, rescued }, settings);
  // The journal's records of it will be recycled: that it is not well must be known for ever.
  if (!records.isEmpty) environment.changed(log);
  return log;
}

async function tryRecover(
  environment: LogEnvironment,
  path: string,
  record: GroupRecord,
  records: LogRecords,
  settings: LogSettings,
  { thorough, powerLost, mayDefer = false }: Circumstances,
): Promise<DiskLog | { readonly failed: Failed }> {
  const plan = await planRecovery(record, records);
  if (plan instanceof DamageError) return { failed: { failure: damageOf(plan), whole: false, lossy: record.lossy } };
  const segments = mayDefer && record.group !== METADATA_GROUP && !record.rescued ? idleSegments(record, plan) : null;
  if (segments !== null) {
    const set = new SegmentSet(environment.ports, path, settings, segments, plan.from);
    set.hasGaps ||= record.gaps;
    set.keepClosed(record.segments);
    const log = new DiskLog(environment, record, plan.facts, set, settings);
    log.deferCheck(() => checkIdleFiles(environment, set, record, plan));
    if (!records.isEmpty) environment.changed(log);
    return log;
  }
  const lost = plan.unsynced && powerLost;
  try {
    // Without records in the journal nothing is said of what was written since, nor of how it ended.
    const isWritten = !records.isEmpty && !powerLost;
    const recovered = await recoverFiles(environment.ports, path, record, plan, settings, thorough, isWritten);
    const { set, facts, mayLackEnd } = recovered;
    const log = new DiskLog(environment, record, facts, set, settings, plan.keep ?? offset(0));
    if (thorough && plan.touchesFiles) set.distrustCache();
    // A cut that is not synced could come undone behind what is appended next.
    if (!records.isEmpty) environment.changed(log);
    else if (set.dirty) await set.sync();
    if (lost || mayLackEnd) log.markLossy();
    return log;
  } catch (error) {
    const failure = failureOf(error);
    if (failure === null) throw error;
    return {
      failed: {
        ...reachedSince(record, plan.facts, environment.formatVersion),
        failure: lasting(environment, error, failure, record),
        whole: true,
        lossy: record.lossy || lost || (plan.unsynced && error instanceof SyncRefused && error.mayHaveDropped),
      },
    };
  }
}

/** Always thorough: a clean stop may have followed the crash, with no check in between. */
async function checkIdleFiles(
  environment: LogEnvironment,
  { ports, directory, shape, segments }: SegmentSet,
  record: GroupRecord,
  plan: RecoveryPlan,
): Promise<LogFailure | null> {
  try {
    const { set } = await recoverFiles(ports, directory, record, plan, shape, true, false);
    if (plan.touchesFiles) set.distrustCache();
    if (set.dirty) await set.sync();
    for (const [index, segment] of segments.entries()) {
      const { holes, isProven } = set.segments[index] ?? segment;
      Object.assign(segment, { holes, isProven });
    }
    return null;
  } catch (error) {
    const failure = failureOf(error);
    if (failure === null) throw error;
    return lasting(environment, error, failure, record);
  }
}

/**
 * What a fault of the disk means at a start. Nothing waits for space then. A sector that cannot be read is damage of this log, which
 * its peers can make good; but of metadata, without which a node can do nothing.
 */
function lasting(environment: LogEnvironment, error: unknown, failure: LogFailure, { group }: GroupRecord): LogFailure {
  const isLocal = isUnreadable(error) && group !== METADATA_GROUP;
  if (isLocal && environment.ioErrorIsDamage) return { ...failure, kind: 'damaged' };
  return failure.kind === 'full' ? { ...failure, kind: 'disk', transient: 'full' } : failure;
}

function damageOf({ path, position, reason }: DamageError): LogFailure {
  return { kind: 'damaged', path, position, reason };
}
