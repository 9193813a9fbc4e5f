/**
 * Opens the files of one log. The ledger is saved with the store's checkpoints, so only the batches after the last one are read.
 */
import { offset as toOffset, groupId } from '../../raft/index.ts';
import type { GroupId, Offset, RecoveredLog } from '../../raft/index.ts';
import {
  isJsonObject,
  isListOf,
  isVoters,
  isWhole,
  lastingFailure,
  PLAIN_LOG,
  RangeDamaged,
  readJson,
  SnapshotFiles,
} from '../../storage/index.ts';
import type { ReplicaLog, Store, StoredBatch } from '../../storage/index.ts';
import { recoverLog, scanLog } from '../replication/replica/index.ts';
import type { Replica } from '../replication/replica/index.ts';
import { AppliedFile } from './applied-file.ts';
import type { Host, Settings, Sizes } from './contract.ts';
import { logDirectoryName, logPath } from './directory.ts';
import { damagedError, failureError } from './errors.ts';
import { loadIdentity } from './identity.ts';
import type { Identity } from './identity.ts';
import { isFacts, Ledger } from './ledger.ts';
import { readFacts } from './snapshots.ts';

const STATE_NAME = 'ledger';

type VotersEntry = RecoveredLog['voters'][number];

export interface RecoveredGroup {
  readonly log: ReplicaLog;
  readonly recovered: RecoveredLog;
  readonly files: SnapshotFiles;
  readonly ledger: Ledger;
  /** The ledger covers the log below this offset: the log end, unless there is a hole. */
  readonly ledgerEnd: number;
  readonly appliedFile: AppliedFile;
  readonly identity: Identity;
}

export function groupIdOf(name: string): GroupId {
  return groupId(`log:${name}`);
}

/** `end` is committed, and the ledger knows that. */
export function saveLedger({ log, core }: Replica, ledger: Ledger, end: number): void {
  const voters = core.log.voters.filter(({ base }) => base < end);
  log.saveState(STATE_NAME, toOffset(end), Buffer.from(JSON.stringify({ facts: ledger.facts(), voters })));
}

function isVotersEntry(value: unknown): value is VotersEntry {
  return isJsonObject(value) && isWhole(value['base']) && isVoters(value['voters']);
}

/** Returns where the scan has to begin, and the voters entries below that. */
async function loadLedger(
  log: ReplicaLog,
  ledger: Ledger,
): Promise<{ readonly end: Offset; readonly voters: VotersEntry[] }> {
  const saved = await log.loadState(STATE_NAME, log.logEnd);
  const json = saved === null ? null : readJson(saved.state);
  const { facts, voters } = isJsonObject(json) ? json : {};
  if (saved === null || saved.end < log.logStart || !isFacts(facts) || !isListOf(voters, isVotersEntry))
    return { end: log.logStart, voters: [] };
  ledger.merge(facts);
  return { end: saved.end, voters: voters.filter(({ base }) => base >= log.logStart) };
}

/** Resolves to where it stopped. */
function scanToHole(log: ReplicaLog, from: Offset, visit: (batch: StoredBatch) => void): Promise<number> {
  let end = from;
  return scanLog(log, from, (batch) => {
    visit(batch);
    end = batch.position.end;
  }).then(
    () => end,
    (error: Error) => (error instanceof RangeDamaged ? end : Promise.reject(error)),
  );
}

/** What was applied is committed, but a follower may have lost it since: it can apply a batch before that is durable. */
export function appliedEnd({ logEnd, terms }: RecoveredLog, { record }: AppliedFile): number {
  if (record === null || record.end > logEnd) return 0;
  return terms.findLast(({ start }) => start < record.end)?.term === record.term ? record.end : 0;
}

export async function openStoredLog(store: Store, name: string, sizes: Sizes): Promise<ReplicaLog> {
  const settings = { ...PLAIN_LOG, segmentBytesMax: sizes.segmentBytes, delete: false };
  const log = await store.openLog(groupIdOf(name), logDirectoryName(name), settings);
  const failure = lastingFailure(log);
  if (failure !== null) throw failureError(failure);
  return log;
}

/** Rejects with a `LogError` or the storage layer's error. */
export async function recoverGroup(
  { store, ports }: Pick<Host, 'store' | 'ports'>,
  settings: Settings,
  sizes: Sizes,
): Promise<RecoveredGroup> {
  const path = logPath(settings);
  const directory = logDirectoryName(settings.name);
  // The store's entry held this voter's term and vote, so it must not start afresh under the same directory id.
  if (store.status().quarantine.some(({ reason, log }) => reason === 'unknown-log' && log === directory))
    throw damagedError(`${path}: the key-value store has no entry for it`);
  const log = await openStoredLog(store, settings.name, sizes);
  const identity = await loadIdentity(ports.disk, settings);
  const { founders, restore } = identity;
  const files = new SnapshotFiles(ports.disk, path);
  const damage = await files.load();
  if (damage !== null) throw damage;
  const meta = files.newest();
  if (
    founders === null &&
    restore === undefined &&
    (meta !== null || log.logEnd > 0 || log.recovered.hardState.term > 0)
  )
    throw damagedError(`${path}/identity is missing`);
  if ((meta?.last.end ?? 0) < log.logStart)
    throw damagedError(`${path}: the snapshot for offset ${log.logStart} is missing`);
  const found = await recoverLog(log, meta);
  const appliedFile = new AppliedFile(ports.disk, path, ports.log);
  await appliedFile.load();
  const committed = Math.max(found.highWatermark, appliedEnd(found, appliedFile));
  const ledger = new Ledger();
  if (meta !== null) ledger.merge(await readFacts(files, meta));
  const { end, voters } = await loadLedger(log, ledger);
  const visit = (batch: StoredBatch): void => {
    const { base, control } = batch.position;
    if (control?.kind === 'voters') voters.push({ base, voters: control.voters });
    ledger.append(batch);
    ledger.commit(committed);
  };
  // The store records the voters entries too.
  const skip = (from: number, to: number): void =>
    void voters.push(...found.voters.filter(({ base }) => from <= base && base < to));
  let ledgerEnd = await scanToHole(log, end, visit);
  if (meta !== null && ledgerEnd < meta.last.end) {
    skip(ledgerEnd, meta.last.end);
    ledgerEnd = await scanToHole(log, meta.last.end, visit);
  }
  skip(ledgerEnd, log.logEnd);
  if (meta !== null && meta.voters.length > 0 && log.logStart > 0)
    voters.unshift({ base: log.logStart, voters: meta.voters });
  const restarted = founders !== null || store.standing.kind !== 'new';
  const highWatermark = toOffset(Math.max(committed, end));
  if (settings.mode === 'machine') await appliedFile.open();
  return {
    log,
    files,
    ledger,
    ledgerEnd,
    appliedFile,
    identity,
    recovered: { ...found, highWatermark, voters, initialVoters: founders, restarted },
  };
}
