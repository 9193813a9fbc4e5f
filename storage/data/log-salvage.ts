/**
 * What an operator goes on with when a log has failed for good: the files before the damage, and the record of them.
 *
 * Segments that may lack what was acknowledged (a write failed) and are good as far as the record knows are read to their
 * end: what reached them is kept.
 */
import { offset } from '../../raft/index.ts';
import { DiskError } from '../disk.ts';
import { NO_RECORDS } from '../journal/record-scan.ts';
import type { GroupRecord } from '../log/group-record.ts';
import { recoverFiles } from '../log/recover-files.ts';
import { planRecovery } from '../log/recovery-plan.ts';
import type { RecoveryPlan } from '../log/recovery-plan.ts';
import { salvageFiles, salvageReferenced } from '../log/salvage.ts';
import type { LogFailure } from '../replica-log.ts';
import { DamageError } from '../segment/damage.ts';
import type { IndexPorts } from '../segment/segment-index.ts';
import type { Salvaged } from '../store.ts';
import { readRescued } from './rescued-records.ts';

/** For what is cut or scanned here; the log's own follow when it is opened. */
const SHAPE = { segmentBytesMax: 1 << 30, indexIntervalBytes: 4096, compact: false };

/**
 * The record is the caller's to store. Rejects with the disk's error; it can be repeated. `fault` is why the log could not be opened:
 * when nothing is damaged, only the disk keeps it from taking back what was rescued, and nobody need go on without.
 */
export async function salvage(
  ports: IndexPorts,
  directory: string,
  failed: GroupRecord,
  fault: LogFailure,
): Promise<{ readonly record: GroupRecord; readonly salvaged: Salvaged }> {
  const plan = await planOf(ports, directory, failed);
  const hadEnd = plan instanceof DamageError ? failed.facts.logEnd : plan.facts.logEnd;
  const known = await salvageFiles(ports, directory, failed);
  const hasReferences = !(plan instanceof DamageError) && plan.referenced !== null;
  const { record } = known;
  const { damage, aside } =
    known.damage === null && hasReferences && fault.kind === 'damaged'
      ? { damage: fault, aside: await salvageReferenced(ports, directory, fault) }
      : known;
  if (failed.rescued && damage === null && !(plan instanceof DamageError))
    throw new DiskError('io', fault.path, `no data is lost, but the disk is not writable: ${fault.reason}`);
  const left = known.damage === null ? await scanned(ports, directory, record) : record;
  const end = left.facts.logEnd;
  return { record: left, salvaged: { end, lostTo: offset(Math.max(end, hadEnd)), damage, aside } };
}

/** What the log was when it failed. */
async function planOf(ports: IndexPorts, directory: string, failed: GroupRecord): Promise<RecoveryPlan | DamageError> {
  const rescued = failed.rescued ? await readRescued(ports.disk, directory, failed.log) : NO_RECORDS;
  return rescued instanceof DamageError ? rescued : planRecovery({ ...failed, failure: null }, rescued);
}

async function scanned(ports: IndexPorts, directory: string, record: GroupRecord): Promise<GroupRecord> {
  const { facts } = record;
  const plan = {
    facts,
    keep: facts.logEnd,
    from: facts.logEnd,
    referenced: null,
    batches: null,
    scan: { limit: null, opened: [] },
    unsynced: false,
    touchesFiles: true,
  };
  const found = await recoverFiles(ports, directory, record, plan, SHAPE, true, false);
  found.set.directoryDirty = true;
  await found.set.sync();
  return { ...record, facts: found.facts, segments: found.set.summaries() };
}
