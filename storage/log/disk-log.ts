/**
 * The log of one group on disk: see `storage/replica-log.ts` for what it promises.
 *
 * ```
 *  persist ─▶ facts, tail (at once) ─▶ LogPipeline ─▶ journal, segments ─▶ done
 *  read    ─▶ LogReader: tail | segments
 * ```
 */
import { assert, byteCount, METADATA_GROUP, offset } from '../../raft/index.ts';
import { SyncRefused } from '../disk.ts';
import type { ByteCount, GroupId, LogPosition, Offset, RecoveredLog, Removals, TermStart } from '../../raft/index.ts';
import { marksHole } from '../batch/index.ts';
import { headerOf } from '../batches-of.ts';
import { REBUILD_FORMAT } from '../formats.ts';
import type { LogIntegrity } from '../log-integrity.ts';
import { holdAll } from '../receive-buffers.ts';
import { DiskIntegrity } from '../repair/disk-integrity.ts';
import { LogHoles } from '../repair/log-holes.ts';
import { UnlinkedSegments } from '../repair/unlinked-segments.ts';
import type {
  BatchPlace,
  BatchRun,
  CompactionNeed,
  LogChange,
  LogFailure,
  LogSettings,
  PrefixState,
  ReadLimit,
  ReplicaLog,
  RetentionLimits,
  StoredBatch,
  TimestampedOffset,
} from '../replica-log.ts';
import type { SegmentSet } from '../segment/segment-set.ts';
import type { SpaceAccount, SpaceUse } from '../space-account.ts';
import { Scheduler } from '../scheduler.ts';
import type { FileRegion } from '../zero-copy.ts';
import { FileMoves } from './compaction/file-moves.ts';
import type { FileMove } from './compaction/file-moves.ts';
import {
  compactedAtMost,
  encodeGroupRecord,
  groupKey,
  reachedBy,
  rewrittenFrom,
  tombstonesGoneEnd,
} from './checkpoint/group-record.ts';
import type { GroupRecord, Reached } from './checkpoint/group-record.ts';
import { effectiveSettings, recoveredOf } from './log-beginning.ts';
import { captureOf } from './checkpoint/log-capture.ts';
import type { LogCapture } from './checkpoint/log-capture.ts';
import { LogCleaner } from './compaction/log-cleaner.ts';
import type { HostedLog, LogEnvironment } from './log-environment.ts';
import { failureOf, LogClosed, LogFailed } from './log-failed.ts';
import { LogHealth } from './log-health.ts';
import { LogPipeline } from './write/log-pipeline.ts';
import type { LogStep } from './write/log-pipeline.ts';
import { LogReader } from './read/log-reader.ts';
import { SpaceWaits } from './read/space-waits.ts';
import { applyOperation, invalidOperation, reaches, wipedTo, withoutLost } from './log-state.ts';
import type { LogFacts, LogOperation } from './log-state.ts';
import { termBefore } from '../segment/batch-place.ts';
import { changesRecovery, PolicyChange } from './write/policy-change.ts';
import { retentionTarget } from './retention.ts';
import { SavedStates } from './checkpoint/saved-states.ts';
import { quarantineSuffix } from './suffix-copy.ts';
import { memoryOf, Tail } from './read/tail.ts';

/** One per group; made by `DiskStore` and by recovery. */
export class DiskLog implements ReplicaLog, HostedLog {
  readonly group: GroupId;
  readonly recovered: RecoveredLog;
  readonly set: SegmentSet;
  readonly pipeline: LogPipeline;
  readonly holes: LogHoles = new LogHoles(this);
  readonly unlinked: UnlinkedSegments;
  #integrity: DiskIntegrity | null = null;
  readonly #environment: LogEnvironment;
  readonly #tail: Tail;
  readonly #reader: LogReader;
  #spaceWaits: SpaceWaits | null = null;
  readonly #states: SavedStates;
  #record: GroupRecord;
  #facts: LogFacts;
  /** In force. */
  #settings: LogSettings;
  /** As asked for: the same, unless the flush policy is being changed. */
  #wanted: LogSettings;
  #highWatermark: Offset;
  #lossy: boolean;
  rebuildTo: LogPosition | undefined;
  readonly reached?: Reached | null;
  readonly health: LogHealth;
  #closed = false;
  #cuts = 0;
  /** `compactedEnd` of the files, while their truncation waits for a quarantine copy. */
  #heldCompactedEnd: Offset | null = null;
  readonly #moves = new FileMoves();
  readonly #cleaner: LogCleaner;
  readonly #policy = new PolicyChange();
  /** Null once the files are checked. Until then nothing else touches them. */
  #deferredCheck: (() => Promise<LogFailure | null>) | null = null;
  #checking: Promise<void> | null = null;

  /** @param kept up to here the log is the one that `record` tells of; above it was cut, and may have been written again */
  constructor(
    environment: LogEnvironment,
    record: GroupRecord,
    facts: LogFacts,
    set: SegmentSet,
    settings: LogSettings,
    kept: Offset = facts.logEnd,
  ) {
    this.#environment = environment;
    const { group, log } = record;
    this.group = group;
    this.set = set;
    set.isRepairable = () => environment.ports.isRepairable?.(group) === true;
    set.onListRebuilt = ({ path }) => {
      environment.warn('a batch list was damaged, and has been rebuilt', { path });
      if (this.unusable() !== null) return;
      environment.changed(this);
      environment.requestCheckpoint();
    };
    this.#record = compactedAtMost(record, kept);
    this.#facts = withoutLost(facts);
    this.#settings = { ...settings, flush: record.flush };
    this.#wanted = this.#settings;
    this.health = new LogHealth(record.failure);
    this.#lossy = record.lossy;
    this.rebuildTo = record.rebuildTo;
    if (record.failure !== null) this.reached = record.reached ?? (record.rescued ? null : reachedBy(facts));
    this.#highWatermark = offset(Math.max(Math.min(record.highWatermark, kept), facts.logStart));
    this.#tail = new Tail(facts.logEnd);
    this.#states = new SavedStates(record.log, record.states, kept);
    this.recovered = recoveredOf(this.#facts, this.#highWatermark);
    this.#reader = new LogReader(
      set,
      this.#tail,
      this,
      Scheduler.of(environment.clock).anyClient,
      environment.readAhead,
      (error) => this.#onFault(error),
    );
    const onWritten = (batches: readonly StoredBatch[]): void => {
      this.#tail.markWritten(batches);
      this.holes.onWritten(batches);
      environment.tails.trim(this.#tail);
    };
    const onError = (error: unknown): void => this.onDiskError(error);
    const whileReadsWait = (cut: () => Promise<void>): Promise<void> =>
      this.#moves.during(cut).then(() => this.holes.onFilesCut());
    this.pipeline = new LogPipeline({ environment, owner: this, group, log, set, onWritten, whileReadsWait, onError });
    this.unlinked = new UnlinkedSegments(environment, this, () => environment.changed(this));
    this.#cleaner = new LogCleaner(this, this.#moves, environment, {
      closed: () => this.#closed || !this.isChecked || this.#policy.copy !== null,
      store: (changed, move) => this.#store(changed, move),
      onReadError: (error) => this.#reader.onError(error, 0),
    });
    this.holes.update();
  }

  get integrity(): LogIntegrity {
    return (this.#integrity ??= this.#newIntegrity());
  }

  #newIntegrity(): DiskIntegrity {
    return new DiskIntegrity({
      log: this,
      holes: this.holes,
      cleaner: this.#cleaner,
      environment: this.#environment,
      dropStates: (from) => {
        this.#states.truncate(from);
        this.#record = rewrittenFrom(this.#record, from);
      },
      onFault: (error) => this.#onFault(error),
    });
  }

  unusable(): LogFailed | null {
    return this.#closed ? new LogClosed(this.set.directory) : this.health.offlineError();
  }

  onHoles(): void {
    this.#environment.holesChanged(this);
  }

  get facts(): LogFacts {
    return this.#facts;
  }

  get logStart(): Offset {
    return this.#facts.logStart;
  }

  get logEnd(): Offset {
    return this.#facts.logEnd;
  }

  get cuts(): number {
    return this.#cuts + this.#moves.turns + this.holes.version;
  }

  get moveFailure(): LogFailure | null {
    return this.#moves.failure;
  }

  get moving(): Promise<void> | null {
    return this.#moves.moving;
  }

  get sizeBytes(): ByteCount {
    return byteCount(this.set.bytes + this.#tail.unwrittenBytes);
  }

  get settings(): LogSettings {
    return this.#wanted;
  }

  get lossy(): boolean {
    return this.#lossy;
  }

  get failure(): LogFailure | null {
    return this.health.failure ?? this.#environment.fullness(this.group === METADATA_GROUP);
  }

  get space(): SpaceAccount {
    return this.#environment.space;
  }

  refusal(wanted: SpaceUse, bytes: number): string | null {
    // Topics can be deleted only while metadata is written.
    const use = this.group === METADATA_GROUP ? 'freeing' : wanted;
    const failure = this.health.failure ?? this.#environment.fullness(use === 'decision' || use === 'freeing');
    if (failure !== null || this.space.admits(use, bytes)) return failure?.reason ?? null;
    this.#environment.watchSpace();
    return `${Math.max(0, this.space.freeBytes)} bytes are free, which leaves no room for ${bytes} more`;
  }

  /** As the last checkpoint has it. */
  get record(): GroupRecord {
    return this.#record;
  }

  get offline(): boolean {
    return this.health.offline;
  }

  get isChecked(): boolean {
    return this.#deferredCheck === null;
  }

  /** Resolves when the changes that wait for the check have been submitted. Null if there are none. */
  afterHeldChanges(): Promise<void> | null {
    return this.isChecked || this.#policy.copy === null ? null : this.#policy.ended();
  }

  /** Call before the first use. `check` resolves to null if the files are whole. */
  deferCheck(check: () => Promise<LogFailure | null>): void {
    this.#deferredCheck = check;
  }

  check(): Promise<void> {
    const check = this.#deferredCheck;
    if (check === null) return Promise.resolve();
    this.#checking ??= this.set.ports.files.inTurn(async () => {
      // A stopped log's directory may belong to its successor.
      const failure = this.pipeline.stopped ? null : await check();
      this.#deferredCheck = null;
      if (failure !== null && !this.pipeline.stopped) this.#fail(failure);
      this.holes.update();
    });
    return this.#checking;
  }

  persist(change: LogChange, done: () => void): void {
    if (this.offline || this.#closed) return;
    if (!this.isChecked) this.#policy.holdForCopy(this.#facts, () => this.check().then(() => !this.offline));
    if (change.quarantine === true) this.#quarantine(change.reset === null ? change.truncateTo : this.logStart);
    const steps: LogStep[] = [];
    if (change.hardState !== null) this.#step(steps, { kind: 'hard-state', hardState: change.hardState });
    if (change.truncateTo !== null && reaches(this.#facts, change.truncateTo)) this.#truncate(steps, change.truncateTo);
    if (change.reset !== null) {
      const { voters, ...to } = change.reset;
      // The voters go first, as with a batch: a torn round must not leave the reset without them.
      if (voters !== undefined) this.#step(steps, { kind: 'voters', entry: { base: this.logEnd, voters } });
      this.#step(steps, { kind: 'reset', to });
      this.#environment.tails.shrank(this.#tail.reset(change.reset.end));
      this.#record = compactedAtMost(this.#record, offset(0));
      this.#states.truncate(offset(0));
      this.holes.onCut(offset(0));
      this.#cleaner.noteCut();
      this.#cuts += 1;
      this.noteHighWatermark(change.reset.end);
    }
    for (const batch of change.append) this.#append(steps, batch, change.openTerms);
    this.#openTerms(steps, change.openTerms, Infinity);
    if (change.logStart !== null && change.logStart > this.logStart) {
      this.#step(steps, { kind: 'log-start', to: change.logStart, before: termBefore(this.#facts, change.logStart) });
      this.#cuts += 1;
      if (this.holes.list.length > 0) this.holes.update();
    }
    // The tail may evict a batch that is in its segment, but not yet in the journal.
    const release = holdAll(change.append.map(({ bytes }) => bytes));
    const onDone = release === null ? done : (): void => (release(), done());
    this.#policy.pass(() => this.pipeline.submit(steps, this.#settings.flush, onDone));
  }

  get tailStart(): Offset {
    return this.#tail.begin;
  }

  keepTail(isKept: boolean): void {
    this.#environment.tails.keep(this.#tail, isKept);
  }

  read(from: Offset, limit: ReadLimit): BatchRun | Promise<BatchRun> {
    if (!this.isChecked) return this.check().then(() => this.read(from, limit));
    const failed = this.health.offlineError();
    if (failed !== null) return Promise.reject(failed);
    const read = this.#reader.read(from, limit);
    if (limit.waitsForSpace !== true || !(read instanceof Promise)) return read;
    this.#spaceWaits ??= new SpaceWaits(this.#environment.clock, () => this.unusable());
    return this.#spaceWaits.retry(read, () => this.#reader.read(from, limit));
  }

  readPart(place: BatchPlace, from: number, length: number): Buffer | Promise<Buffer | null> | null {
    return this.isChecked && !this.#closed && !this.health.offline ? this.#reader.readPart(place, from, length) : null;
  }

  region(from: Offset, limit: ReadLimit): FileRegion | null {
    if (!this.isChecked) return null;
    return this.#reader.region(from, limit, () =>
      this.health.offline ? 'log-failed' : this.#closed ? 'log-changed' : null,
    );
  }

  findTimestamp(timestamp: number, end: Offset, start?: Offset): Promise<TimestampedOffset | null> {
    if (!this.isChecked) return this.check().then(() => this.findTimestamp(timestamp, end, start));
    const failed = this.health.offlineError();
    return failed === null ? this.#reader.findTimestamp(timestamp, end, start) : Promise.reject(failed);
  }

  findMaxTimestamp(end: Offset, start?: Offset): Promise<TimestampedOffset | null> {
    if (!this.isChecked) return this.check().then(() => this.findMaxTimestamp(end, start));
    const failed = this.health.offlineError();
    return failed === null ? this.#reader.findLargest(end, start) : Promise.reject(failed);
  }

  retentionTarget(wallNow: number, highWatermark: Offset, limits?: RetentionLimits): Offset | null {
    const { logStart, logEnd } = this.#facts;
    const settings = limits === undefined ? this.#settings : { ...this.#settings, ...limits, delete: true };
    return retentionTarget(this.set.segments, settings, { wallNow, highWatermark, logStart, logEnd });
  }

  closedSegmentEnds(): readonly Offset[] {
    return this.set.segments.slice(0, -1).map(({ end }) => end);
  }

  segmentSizes(): readonly { readonly end: Offset; readonly bytes: number }[] {
    return this.set.segments.map(({ end, bytes }) => ({ end, bytes }));
  }

  compactionNeed(wallNow: number, stableEnd: Offset, expiredEnd = 0): CompactionNeed | null {
    // A hole below the log start is not listed, but stops the cleaner until a repair drops it.
    if (this.holes.list.length === 0 && this.set.segments.some(({ holes }) => holes.length > 0)) this.onHoles();
    return this.#cleaner.need(wallNow, stableEnd, expiredEnd);
  }

  roll(): Promise<void> {
    return this.#cleaner.roll();
  }

  rollIfOld(wallNow: number): Promise<void> {
    return this.#cleaner.rollIfOld(wallNow);
  }

  compact(...pass: Parameters<ReplicaLog['compact']>): Promise<number> {
    return this.#cleaner.compact(...pass);
  }

  get compactedEnd(): Offset {
    return this.#record.compactedEnd;
  }

  get cleanEnd(): Offset {
    return offset(Math.max(this.#record.cleaned, this.goneEnd));
  }

  get goneEnd(): Offset {
    return tombstonesGoneEnd(this.#record);
  }

  inheritRemovals({ goneEnd }: Removals): void {
    const end = offset(Math.min(goneEnd, this.logEnd));
    if (end <= this.goneEnd) return;
    this.#record = { ...this.#record, tombstonesGoneEnd: end };
    this.#environment.changed(this);
    // The journal does not have it. A copy that is interrupted earlier starts again anyway.
    if (end === goneEnd) this.#environment.requestCheckpoint();
  }

  noteHighWatermark(highWatermark: Offset): void {
    if (highWatermark === this.#highWatermark) return;
    this.#note(() => (this.#highWatermark = highWatermark));
  }

  noteCaughtUp(hasGaps = false): void {
    const { rebuildTo } = this;
    if (!this.#lossy && rebuildTo === undefined) return;
    this.rebuildTo = undefined;
    this.#lossy = false;
    this.#environment.changed(this);
    // Without `rebuildTo`, a rebuild marks its log as lossy, and a crash would cost the replica its eligibility.
    if (this.#environment.formatVersion < REBUILD_FORMAT) void this.#environment.checkpoint();
    if (rebuildTo !== undefined && !hasGaps) void this.#releaseSaved(rebuildTo);
  }

  async #releaseSaved(position: LogPosition): Promise<void> {
    await this.#environment.checkpoint();
    const { facts, directory } = this.#record;
    const end = position.end > facts.logStart ? position.end : facts.logStart;
    const isRebuilt = end <= facts.logEnd && termBefore(facts, end) === position.term;
    if (isRebuilt && !this.offline && this.holes.list.length === 0)
      await this.#environment.quarantine.release(directory, position);
  }

  saveState(name: string, end: Offset, state: Uint8Array): void {
    assert(end <= this.logEnd, () => `state ${name} at ${end} is beyond the log end ${this.logEnd}`);
    this.#note(() => this.#states.save(name, end, state));
  }

  loadState(name: string, atMost: Offset): Promise<{ readonly end: Offset; readonly state: Uint8Array } | null> {
    return this.#states.load(this.#environment.keyValue(), name, atMost);
  }

  saveStartState(state: PrefixState, holdsChanges: boolean): void {
    if (this.offline || this.#closed) return;
    const saved = this.#environment.startStates.save(this.#record.log, state);
    if (holdsChanges) this.#policy.holdForCopy(this.#facts, () => saved.then(() => !this.pipeline.stopped));
  }

  loadStartState(): Promise<PrefixState | null> {
    return this.#environment.startStates.load(this.#record.log);
  }

  configure(settings: LogSettings): Promise<void> {
    this.#wanted = effectiveSettings(this.group, settings);
    return this.#policy.alone(async () => {
      while (this.#settings !== this.#wanted) {
        const isForRecovery = changesRecovery(this.#settings, this.#wanted, this.#record);
        if (isForRecovery && this.#policy.facts !== null) {
          // Without a copy under way, it was abandoned: the log is closed or has failed.
          if (this.#policy.copy === null) return;
          await this.#policy.copy;
          continue;
        }
        this.set.shape = this.#wanted;
        this.#settings = this.#wanted;
        this.#environment.changed(this);
        if (!isForRecovery || this.offline) continue;
        await this.#policy.during(this.#facts, () => this.#environment.checkpoint());
      }
    });
  }

  /** A power loss may have taken acknowledged records. */
  markLossy(): void {
    this.#lossy = true;
    this.#environment.changed(this);
  }

  /** There may be space again. */
  retry(): void {
    this.health.retry();
    this.pipeline.retry();
  }

  /** A full disk waits for space, any other fault takes the log offline; a stopped one tells nobody: its group may have another by now. */
  onDiskError(error: unknown): void {
    const failure = failureOf(error);
    if (failure === null) throw error;
    if (this.pipeline.stopped) return;
    const isFull = failure.kind === 'full' && !this.offline;
    // Like a power loss, it may have taken the batches that bypassed the journal.
    const isJournaled = this.#settings.flush === 'always' && this.#record.flush === 'always';
    if (error instanceof SyncRefused && error.mayHaveDropped && !isJournaled) this.markLossy();
    this.#fail(failure);
    if (isFull) return;
    this.health.halt(failure);
    this.#environment.tails.shrank(this.#tail.reset(this.logEnd));
    void this.pipeline.stop();
  }

  /** Makes what was written durable; a failure takes the log offline. */
  sync(): Promise<void> {
    return this.set.sync().catch((error: unknown) => this.onDiskError(error));
  }

  /** For checkpoints. */
  async removeOldChecksums(): Promise<void> {
    if (await this.set.removeOldChecksums(this.#record.segments)) this.#environment.changed(this);
  }

  /** Before closing: the next life need not walk over segments. */
  async saveIndexes(): Promise<void> {
    try {
      await this.set.saveIndexes(true);
    } catch (error) {
      this.onDiskError(error);
    }
  }

  /** The log as it is now, resolved when its segments are written up to here; they are to be synced before it is recorded. */
  async capture(): Promise<LogCapture | null> {
    const facts = this.#policy.facts ?? this.#facts;
    const highWatermark = offset(Math.min(this.#highWatermark, facts.logEnd));
    const states = this.#states.capture(facts.logEnd);
    const record = {
      ...this.#record,
      flush: this.#settings.flush,
      facts,
      highWatermark,
      lossy: this.#lossy,
      // The changes that completed a rebuild may still be held back.
      rebuildTo: this.#policy.facts === null ? this.rebuildTo : this.#record.rebuildTo,
      states: states.states,
    };
    const wasOffline = this.offline;
    this.pipeline.forgetMark();
    // Ahead of the barrier, so that the journal keeps its records until then.
    if (this.unlinked.needRestore) void this.unlinked.restoreAll();
    // What is moved from the barrier on is not in its list of segments.
    const segments = this.health.halted ? null : await this.pipeline.barrier(() => this.#moves.forget());
    return captureOf(
      this.#record,
      { record: { ...record, gaps: this.set.hasGaps }, states },
      segments,
      this.health,
      wasOffline,
    );
  }

  /** The capture goes to the store now; answers the record to put there. Since it was made, files may have been moved, or cut. */
  issued(capture: LogCapture): GroupRecord {
    const segments = this.#moves.patched(capture.record.segments);
    const { moving, cleaned, compactedEnd, leftovers } = this.#record;
    const gone = { tombstonesGoneEnd: this.#record.tombstonesGoneEnd };
    this.#record = { ...capture.record, ...gone, segments, moving, cleaned, compactedEnd, leftovers };
    return { ...this.#record, compactedEnd: this.#heldCompactedEnd ?? compactedEnd };
  }

  /** Nothing is accepted from now on; what was accepted is still carried out, and all of it has begun when this resolves. */
  refuse(): Promise<void> {
    this.#closed = true;
    return this.#policy.ended();
  }

  /** Ends everything; resolves when nothing touches the files any more. */
  stop(): Promise<void> {
    this.#closed = true;
    this.holes.wake();
    this.#spaceWaits?.wake();
    this.#environment.tails.forget(this.#tail);
    const stopped = this.pipeline.stop();
    const checked = this.#checking?.then(() => stopped) ?? stopped;
    return this.#cleaner.fileStep?.then(() => checked) ?? checked;
  }

  /** What is told of changes that are held back waits with them, and is nothing when they are cut off before. */
  #note(note: () => void): void {
    const cuts = this.#cuts;
    this.#policy.pass(() => {
      if (cuts === this.#cuts) note();
      this.#environment.changed(this);
    });
  }

  #step(steps: LogStep[], operation: LogOperation, batch: StoredBatch | null = null): void {
    const reason = invalidOperation(this.#facts, operation);
    assert(reason === null, () => `${this.group}: ${reason}`);
    steps.push({ operation, end: this.#facts.logEnd, batch, wipedTo: wipedTo(this.#facts, operation) });
    this.#facts = applyOperation(this.#facts, operation);
  }

  #quarantine(from: Offset | null): void {
    if (from === null || from >= this.logEnd) return;
    const { compactedEnd } = this.#record;
    this.#policy.holdForCopy(this.#facts, async () => {
      this.#heldCompactedEnd = compactedEnd;
      const isCopied = await quarantineSuffix(this.#environment, this, from, () => this.#closed);
      if (isCopied) this.#heldCompactedEnd = null;
      return isCopied;
    });
  }

  #truncate(steps: LogStep[], to: Offset): void {
    this.#step(steps, { kind: 'truncate', to });
    this.holes.onCut(to);
    this.#environment.tails.shrank(this.#tail.truncate(to));
    this.#states.truncate(to);
    this.#highWatermark = offset(Math.min(this.#highWatermark, to));
    this.#record = compactedAtMost(this.#record, to);
    this.#cleaner.noteCut();
    this.#cuts += 1;
  }

  /** Those that begin between the log end and `to`. */
  #openTerms(steps: LogStep[], terms: readonly TermStart[], to: number): void {
    for (const entry of terms)
      if (entry.start >= this.logEnd && entry.start <= to) this.#step(steps, { kind: 'open-term', start: entry });
  }

  #append(steps: LogStep[], batch: StoredBatch, terms: readonly TermStart[]): void {
    const { position } = batch;
    assert(
      batch.bytes.length === position.bytes,
      () => `batch ${position.base} has ${batch.bytes.length} bytes, not ${position.bytes}`,
    );
    // Terms and voters before their batch: a torn round may then leave them without it, which recovery drops, never the reverse.
    this.#openTerms(steps, terms, position.base);
    if (position.control?.kind === 'voters')
      this.#step(steps, { kind: 'voters', entry: { base: position.base, voters: position.control.voters } });
    this.#step(steps, { kind: 'append', position }, batch);
    this.#tail.push(batch);
    // The journal may have to grow too.
    this.#environment.charge(position.bytes * (this.#settings.flush === 'always' ? 2 : 1));
    if (marksHole(headerOf(batch))) this.holes.onMark(batch);
    this.#environment.tails.grew(this.#tail, memoryOf(batch));
  }

  /** Puts a record with other segments than the checkpoint's. */
  #store(record: GroupRecord, move?: FileMove): Promise<void> {
    if (move !== undefined) {
      this.#moves.note(move);
      // The tail must not serve records that the new segment no longer has.
      this.#environment.tails.outdate(this.#tail, move.after.end);
    }
    this.#record = record;
    const put = {
      kind: 'put',
      key: groupKey(record.group),
      value: encodeGroupRecord(record, this.#environment.formatVersion),
    } as const;
    return this.#environment.keyValue().apply([put], { sync: true });
  }

  /**
   * A read found it: the log goes offline, unless it is stopped (see {@link onDiskError}); answers what the read rejects with.
   * What was accepted before still goes to the segments, so that the next checkpoint names it all.
   */
  #onFault(error: unknown): unknown {
    const failure = failureOf(error);
    if (failure === null || error instanceof LogFailed) return error;
    if (!this.pipeline.stopped) this.#fail(failure);
    return new LogFailed(failure, { cause: error });
  }

  #fail(failure: LogFailure): void {
    if (!this.health.fail(failure)) return;
    this.holes.wake();
    this.#environment.changed(this);
    this.#environment.failed(this, failure);
    if (failure.kind === 'full') this.#environment.full(this);
  }
}
