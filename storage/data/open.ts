/**
 * Opening a data directory.
 *
 * ```
 *  lock, identity ─▶ what did the last life leave? ─▶ read the journal, sync it ─▶ each log in it is cut, written again, scanned
 *     ─▶ ONE checkpoint, synced: recovered logs, this life's number, the boot id, "not clean" ─▶ the journal begins anew
 * ```
 * Nothing is written that the checkpoint does not carry: a crash anywhere in here finds the old checkpoint and the old
 * journal, and does it all again.
 */
import { METADATA_GROUP } from '../../raft/index.ts';
import type { GroupId } from '../../raft/index.ts';
import { DEFERRED_CHECKS_FORMAT } from '../formats.ts';
import { FILE_VERSION, isJournalName, JournalFiles, versionOfJournal } from '../journal/journal-file.ts';
import { EMPTY_REPLAY, replayJournal } from '../journal/journal-replay.ts';
import type { JournalFileBytes, Replay } from '../journal/journal-replay.ts';
import { Journal } from '../journal/journal.ts';
import { readRanges, runWithSharedScans } from '../journal/record-scan.ts';
import type { JournalPass, LogRecovery } from '../journal/record-scan.ts';
import type { KeyValueChange, KeyValueError } from '../key-value.ts';
import type { DiskLog } from '../log/disk-log.ts';
import {
  decodeGroupRecord,
  encodeGroupRecord,
  GROUP_PREFIX,
  GROUP_PREFIX_END,
  groupKey,
} from '../log/checkpoint/group-record.ts';
import type { GroupRecord } from '../log/checkpoint/group-record.ts';
import { TailBudget } from '../log/read/tail-budget.ts';
import type { OpenStore, StoreOptions } from '../open-store.ts';
import { PLAIN_LOG } from '../replica-log.ts';
import { readWhole } from '../read-whole.ts';
import type { LogFailure } from '../replica-log.ts';
import { BufferPool } from '../segment/buffer-pool.ts';
import { DamageError } from '../segment/damage.ts';
import { FileCache } from '../segment/file-cache.ts';
import { saltSequence } from '../segment/mix.ts';
import type { Standing, StoreRefusal } from '../store.ts';
import { SpaceAccount } from '../space-account.ts';
import { Checkpointer } from './checkpointer.ts';
import { diskRefusal, journalPath, logsPath, metaPath, openDirectory } from './data-directory.ts';
import type { OpenedDirectory } from './data-directory.ts';
import { DELETING_PREFIX, DELETING_PREFIX_END, getCheckpoint, getNextLog, getStanding, putJson } from './data-keys.ts';
import type { StoredCheckpoint, StoredStanding } from './data-keys.ts';
import { DiskStore } from './disk-store.ts';
import type { StoreListeners } from './disk-store.ts';
import { JournalRescue } from './journal-rescue.ts';
import type { JournalRescueOptions } from './journal-rescue.ts';
import { LogHost } from './log-host.ts';
import type { LogHostOptions } from './log-host.ts';
import { removeLogDirectory } from './log-removal.ts';
import { recoverLog } from './log-reopening.ts';
import type { Circumstances } from './log-reopening.ts';
import { MetaStore } from './meta-store.ts';
import { Quarantine } from './quarantine.ts';
import { journalLoss, metaLoss } from './replay-checks.ts';
import { removeStaleRescued } from './rescued-records.ts';
import { readSequences, SequenceFile, sequencePath } from './sequence-file.ts';
import { snapshotDirectory, SnapshotFiles } from './snapshot-files.ts';
import { clearUnknownLogs } from './unknown-logs.ts';
import { WaitingDisk } from './waiting-disk.ts';

const READ_BUFFER_BYTES = 256 * 1024;
/** Holds the 1 MiB that clients fetch per partition by default, and what an index lookup skips. */
const LARGE_READ_BUFFER_BYTES = 1088 * 1024;
const READ_BUFFERS_KEPT = 8;

/** Everything that the key-value store says at start. */
interface Found {
  readonly checkpoint: StoredCheckpoint;
  readonly stored: StoredStanding | null;
  readonly records: Map<GroupId, GroupRecord>;
  readonly nextLog: number;
}

export const openStore: OpenStore = async (options) => {
  try {
    const opened = await openDirectory(options);
    if ('kind' in opened) return opened;
    try {
      const store = await openInside(options, opened);
      if (store instanceof DiskStore) return store;
      await opened.keyValue.close();
      return store;
    } catch (error) {
      const refusal = diskRefusal(error);
      if (refusal !== null) await opened.keyValue.close();
      throw error;
    }
  } catch (error) {
    const refusal = diskRefusal(error);
    if (refusal === null) throw error;
    return refusal;
  }
};

async function openInside(given: StoreOptions, opened: OpenedDirectory): Promise<DiskStore | StoreRefusal> {
  const disk = new WaitingDisk(given.disk, given.clock);
  const options = { ...given, disk };
  const found = await readFound(opened);
  if ('kind' in found) return found;
  const standing = standingOf(options, found.stored);
  const replayed = await replay(options, opened, found);
  if ('kind' in replayed) return replayed;
  const snapshots = new SnapshotFiles(options.disk, snapshotDirectory(logsPath(options.directory)));
  const repairsMetadata = found.records.has(METADATA_GROUP) && options.isRepairable?.(METADATA_GROUP) === true;
  if (repairsMetadata) await ensureMetadataDirectory(options);
  const damaged = await snapshots.load(repairsMetadata);
  if (damaged !== null && !repairsMetadata) return damageRefusal(damaged);
  // The journal waits by itself, and tells who writes.
  const files = new JournalFiles(
    given.disk,
    journalPath(options.directory),
    opened.identity.salt,
    options.limits.journalFileBytes,
  );
  const parts = await construct(options, opened, found, replayed, files);
  const mayDefer = defersChecks(options, opened, found);
  const powerLost = standing.kind === 'other-boot';
  const marked = powerLost ? markUnsyncedLossy(found.records, opened.identity.formatVersion) : [];
  await removeStaleRescued(disk, options.directory, found.records.values());
  await recoverLogs(options, parts, found, replayed, { thorough: true, powerLost, mayDefer });
  const refusing = refusingDisk(options, parts.logs, found.records);
  if (refusing !== null) return { kind: 'disk', path: refusing.path, reason: refusing.reason };
  // All logs are known. From here on a want of handles would pass for their failure, and be recorded as one.
  disk.beginToWait({
    makeRoom: () => parts.files.segments.closeIdle(),
    onWait: (refusal) => parts.host.noteSpace('file calls', refusal),
  });
  const { registered, attempted } = standing;
  const stored: StoredStanding = { registered, attempted, bootId: options.bootId, clean: false };
  const identity =
    opened.isNew || (opened.identity.clusterId === null && options.clusterId !== null)
      ? [putJson('identity', { ...opened.identity, clusterId: options.clusterId ?? opened.identity.clusterId })]
      : [];
  const deleted = await finishDeletions(options, parts.meta);
  const known = new Set([...found.records.values()].map((record) => record.directory));
  await parts.quarantine.load();
  await clearUnknownLogs(disk, parts.quarantine, logsPath(options.directory), known);
  const finished = deleted.map((key) => ({ kind: 'delete', key }) as const);
  await parts.checkpointer.run([...identity, ...marked, putJson('standing', stored), ...finished]);
  const gaveUp = parts.meta.gaveUp ?? parts.rescue.gaveUp;
  if (gaveUp !== null) return { kind: 'disk', path: gaveUp.path, reason: gaveUp.message };
  await parts.files.journal.adopt(parts.files.names);
  await parts.files.journal.prepare();
  await parts.sequences.open(disk, sequencePath(options.directory));
  parts.meta.beginToWait();
  parts.rescue.beginToWait();
  // The last process may have ended before a wipe that was due.
  if (parts.files.names.length > 0) parts.host.wipeJournal();
  const empty =
    // A rebuilt node belongs to a cluster that exists, and must not help to bootstrap a new one.
    !parts.quarantine.entries.some(({ reason }) => reason === 'damaged-directory') &&
    snapshots.newest() === null &&
    [...found.records.values()].every((record) => isEmpty(parts.logs.get(record.group)?.recovered ?? record.facts));
  return new DiskStore({
    ...parts,
    directory: options.directory,
    disk,
    files: parts.files.segments,
    snapshots,
    identity: { ...opened.identity, clusterId: options.clusterId ?? opened.identity.clusterId },
    standing,
    stored,
    records: found.records,
    nextLog: found.nextLog,
    empty,
    mayDefer,
  });
}

function defersChecks(
  { checkedLogsMax = Infinity }: StoreOptions,
  { identity }: OpenedDirectory,
  found: Found,
): boolean {
  return identity.formatVersion >= DEFERRED_CHECKS_FORMAT && found.records.size > checkedLogsMax;
}

/** Without its directory the log would fail. With an empty one, its segments are holes and it keeps its end. */
async function ensureMetadataDirectory({ disk, directory }: StoreOptions): Promise<void> {
  const path = snapshotDirectory(logsPath(directory));
  if (await disk.exists(path)) return;
  await disk.makeDirectory(path);
  await disk.syncDirectory(logsPath(directory));
}

/** An offline log could not sync the batches that bypassed the journal. It may be reopened many starts after the power loss. */
function markUnsyncedLossy(records: Found['records'], formatVersion: number): readonly KeyValueChange[] {
  const changes: KeyValueChange[] = [];
  for (const [group, known] of records) {
    if (!known.rescued || known.flush === 'always') continue;
    const record = { ...known, lossy: true };
    records.set(group, record);
    changes.push({ kind: 'put', key: groupKey(group), value: encodeGroupRecord(record, formatVersion) });
  }
  return changes;
}

/**
 * The fault of the disk that keeps this start from knowing a log: to be repaired first, and nothing is lost till then. A sector that
 * cannot be read is no such fault, but damage of its log (`log-reopening.ts`); nor is what an earlier life has recorded: that log
 * stays offline, and the others serve. The same holds for a partition whose files the node may not open.
 */
function refusingDisk(
  { isRepairable }: StoreOptions,
  logs: ReadonlyMap<GroupId, DiskLog>,
  records: Found['records'],
): LogFailure | null {
  for (const [group, { failure }] of logs) {
    const isOld = group !== METADATA_GROUP && records.get(group)?.failure !== null;
    if (failure?.transient === 'denied' && group !== METADATA_GROUP && isRepairable?.(group) === true) continue;
    if (failure?.kind === 'disk' && !isOld) return failure;
  }
  return null;
}

function isEmpty(facts: {
  readonly logStart: number;
  readonly logEnd: number;
  readonly hardState: { readonly term: number };
}): boolean {
  return facts.logStart === 0 && facts.logEnd === 0 && facts.hardState.term === 0;
}

async function readFound(opened: OpenedDirectory): Promise<Found | StoreRefusal> {
  const { entries: keyValue } = opened;
  const records = new Map<GroupId, GroupRecord>();
  for (const [key, value] of await keyValue.range({ from: GROUP_PREFIX, to: GROUP_PREFIX_END })) {
    const record = decodeGroupRecord(value);
    if (typeof record === 'string') return { kind: 'damaged', path: key, position: null, reason: record };
    records.set(record.group, record);
  }
  return {
    checkpoint: await getCheckpoint(keyValue),
    stored: await getStanding(keyValue),
    records,
    nextLog: await getNextLog(keyValue),
  };
}

function standingOf(options: StoreOptions, stored: StoredStanding | null): Standing {
  if (stored === null) return { kind: 'new', registered: null, attempted: [] };
  const { registered, attempted } = stored;
  if (stored.clean) return { kind: 'clean', registered, attempted };
  const sameBoot = stored.bootId === options.bootId && options.bootId !== '';
  return { kind: sameBoot ? 'same-boot' : 'other-boot', registered, attempted };
}

async function journalNames(options: StoreOptions): Promise<readonly string[]> {
  const entries = await options.disk.list(journalPath(options.directory));
  return entries.map((entry) => entry.name).filter(isJournalName);
}

function damageRefusal({ path, position, reason }: DamageError): StoreRefusal {
  return { kind: 'damaged', path, position, reason };
}

async function* readJournalFiles(options: StoreOptions): AsyncGenerator<JournalFileBytes> {
  for (const name of await journalNames(options)) {
    const path = `${journalPath(options.directory)}/${name}`;
    yield { path, bytes: await readWhole(options.disk, path) };
  }
}

async function replay(
  options: StoreOptions,
  opened: OpenedDirectory,
  { checkpoint, stored, nextLog }: Found,
): Promise<Replay | StoreRefusal> {
  const { sequences, identity } = opened;
  // Without a sequence file, the clean flag itself may be the result of a rollback.
  if (stored === null || (stored.clean && sequences !== null)) return EMPTY_REPLAY;
  for await (const file of readJournalFiles(options)) {
    const version = versionOfJournal(file.bytes) ?? FILE_VERSION;
    if (version !== FILE_VERSION) return { kind: 'format', path: file.path, found: version, supported: FILE_VERSION };
    const rollback = sequences === null ? metaLoss(file, identity.salt, checkpoint.life, nextLog) : null;
    if (rollback !== null)
      return { kind: 'damaged', path: metaPath(options.directory), position: null, reason: rollback };
  }
  if (stored.clean) return EMPTY_REPLAY;
  const replayed = await replayJournal(readJournalFiles(options), checkpoint.sequence, checkpoint.life, identity.salt);
  if (replayed instanceof DamageError) return damageRefusal(replayed);
  const loss = journalLoss(journalPath(options.directory), replayed, checkpoint, sequences);
  if (loss !== null) return damageRefusal(loss);
  await makeDurable(options, new Set(replayed.ranges.map(({ path }) => path)));
  return replayed;
}

/**
 * What a killed process wrote may be in the page cache only. Recovery cuts files because of it: if the power then took the
 * records and left the cut, what the checkpoint promises would be missing.
 */
async function makeDurable(options: StoreOptions, paths: ReadonlySet<string>): Promise<void> {
  for (const path of paths) {
    const file = await options.disk.open(path, 'write');
    try {
      await file.datasync();
    } finally {
      await file.close();
    }
  }
  if (paths.size > 0) await options.disk.syncDirectory(journalPath(options.directory));
}

function constructMeta(
  { keyValues, disk, directory, clock, fatal, warn = () => undefined }: StoreOptions,
  { identity, entries, keyValue }: OpenedDirectory,
  life: number,
  onFull: (error: KeyValueError | null) => void,
): { readonly meta: MetaStore; readonly sequences: SequenceFile } {
  const sequences = new SequenceFile(identity.salt, life, warn);
  sequences.useIdentity(identity);
  const onDurable = (sequence: number): void => sequences.recordMeta(sequence);
  const isInPlace = async (): Promise<boolean> => {
    const found = await readSequences(disk, sequencePath(directory));
    return found === null ? disk.exists(logsPath(directory)) : found.salt === identity.salt && found.life <= life;
  };
  const path = metaPath(directory);
  const options = { opener: keyValues, path, clock, entries, isInPlace, onDurable, onFull, warn, fatal };
  return { meta: new MetaStore(options, keyValue), sequences };
}

async function construct(
  options: StoreOptions,
  opened: OpenedDirectory,
  found: Found,
  replayed: Replay,
  files: JournalFiles,
) {
  const { disk, clock, limits, directory, fatal, isRepairable, isPreview, warn } = options;
  const life = found.checkpoint.life + 1;
  const { meta, sequences } = constructMeta(options, opened, life, (error) => host.noteSpace('key-value store', error));
  const logs = new Map<GroupId, DiskLog>();
  const segments = new FileCache(disk, limits.openFilesMax, (path) => restoreSegment(options, logs, path));
  const listeners: StoreListeners = { failure: [], heldUp: [], holes: [], rewritten: [] };
  const journal: Journal = new Journal({
    files,
    clock,
    sequence: replayed.ranges.at(-1)?.last ?? found.checkpoint.sequence,
    life,
    salt: opened.identity.salt,
    fileBytes: limits.journalFileBytes,
    checkpointBytes: limits.checkpointBytes,
    onDurable: (sequence) => {
      sequences.recordJournal(sequence);
      host.onDurable(sequence);
    },
    onPressure: () => host.requestCheckpoint(),
    onFull: (error) => host.noteSpace('journal', error),
    fatal,
  });
  const pass: JournalPass = () => readRanges(disk, replayed.ranges, opened.identity.salt);
  const formatVersion = (): number => host.formatVersion;
  const onFull: JournalRescueOptions['onFull'] = (error) => host.noteSpace('rescue', error);
  const rescue = new JournalRescue({ formatVersion, disk, clock, journal, replayed: pass, onFull });
  const checkpointer = new Checkpointer({ journal, meta, life, formatVersion, logOf: (id) => logs.get(id), rescue });
  const space = new SpaceAccount(options);
  const quarantine = new Quarantine(options, space);
  const buffers = new BufferPool(READ_BUFFER_BYTES, READ_BUFFERS_KEPT, LARGE_READ_BUFFER_BYTES);
  const newSalt = saltSequence(opened.identity.salt, life);
  const host: LogHost = new LogHost({
    quarantine,
    space,
    warn,
    directory,
    ports: { disk, clock, files: segments, buffers, newSalt, formatVersion, isRepairable, isPreview, warn },
    clock,
    disk,
    journal,
    keyValue: meta,
    tails: new TailBudget(clock, limits.tailBytesMax, limits.tailBytesPerLogMax, limits.tailBytesRetained),
    limits,
    ioErrorIsDamage: options.ioErrorIsDamage ?? true,
    checkpointer,
    ...tellers(listeners, fatal, () => host.requestCheckpoint()),
  });
  host.useFormat(opened.identity.formatVersion);
  // Work that waited for space goes on at once, and an account without a measurement admits everything.
  if (!opened.isNew) await space.measure();
  return {
    meta,
    sequences,
    quarantine,
    journal,
    host,
    checkpointer,
    rescue,
    pass,
    logs,
    listeners,
    files: { segments, journal: files, names: await journalNames(options) },
  };
}

/** False: no log has a segment at `path`. */
function restoreSegment({ clock }: StoreOptions, logs: ReadonlyMap<GroupId, DiskLog>, path: string): boolean {
  const owner = [...logs.values()].find(({ set }) => set.segments.some((each) => each.path === path && !each.removed));
  // Later, because the cache may be called from within this log's writes.
  if (owner !== undefined) clock.defer(() => void owner.unlinked.restoreAll());
  return owner !== undefined;
}

/** What the logs' host finds out goes to who uses the store. */
function tellers(
  listeners: StoreListeners,
  fatal: StoreOptions['fatal'],
  checkpoint: () => void,
): Pick<LogHostOptions, 'onFailure' | 'onFull' | 'onHeldUp' | 'onHoles' | 'onRewritten'> {
  return {
    onFailure: (log, failure) => {
      // Nothing can be done without it, and the journal still holds what its files have lost: the next start writes it again.
      if (log.group === METADATA_GROUP && failure.kind === 'disk')
        fatal(`metadata log failed: ${failure.path}: ${failure.reason}`);
      for (const listener of listeners.failure) listener(log.group, failure);
      // A crash must not forget it: the next start need not read what is damaged.
      if (failure.kind !== 'full') checkpoint();
    },
    onFull: (failure) => {
      for (const listener of listeners.failure) listener(METADATA_GROUP, failure);
    },
    onHoles: (group) => {
      for (const listener of listeners.holes) listener(group);
    },
    onRewritten: (group, from) => {
      for (const listener of listeners.rewritten) listener(group, from);
    },
    onHeldUp: (group, reason) => {
      for (const listener of listeners.heldUp) listener(group, reason);
    },
  };
}

async function recoverLogs(
  options: StoreOptions,
  parts: { readonly host: LogHost; readonly logs: Map<GroupId, DiskLog>; readonly pass: JournalPass },
  found: Found,
  replayed: Replay,
  circumstances: Circumstances,
): Promise<void> {
  const recoveries = new Map<number, LogRecovery>();
  for (const [group, known] of found.records) {
    // Records of a deleted log are ignored: a group that was created again has a new log number.
    if (!replayed.logs.has(known.log)) continue;
    // So are those of a log that halted: it accepted nothing since, and its records were rescued.
    if (known.failure !== null && known.rescued) continue;
    const path = `${logsPath(options.directory)}/${known.directory}`;
    // Until the owner names the log's settings: what recovery writes goes by these.
    const settings = { ...PLAIN_LOG, flush: known.flush };
    recoveries.set(known.log, async (records) => {
      parts.logs.set(group, await recoverLog(parts.host, path, known, records, settings, circumstances));
    });
  }
  await runWithSharedScans(parts.pass, recoveries);
}

/** Removes the trees whose deletion a crash interrupted; answers the marks that can go. */
async function finishDeletions(options: StoreOptions, meta: MetaStore): Promise<readonly string[]> {
  const marks = await meta.range({ from: DELETING_PREFIX, to: DELETING_PREFIX_END });
  for (const [, value] of marks) {
    const name = JSON.parse(Buffer.from(value).toString('utf8')) as string;
    await removeLogDirectory(options.disk, `${logsPath(options.directory)}/${name}`);
    await options.disk.syncDirectory(logsPath(options.directory));
  }
  return marks.map(([key]) => key);
}
