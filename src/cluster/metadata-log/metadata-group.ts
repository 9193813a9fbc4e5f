/**
 * The metadata group on this node: its replica, the state machine over it, its snapshots, and the controller's port to it.
 *
 * ```
 *  open: newest snapshot ─▶ image ─▶ voters entries of the log ─▶ replica (core) ─▶ machine applies what is committed
 *  run:  commit ─▶ machine ─▶ onImage (node, controller)      append ─▶ propose … settled when applied in the same term
 *  now and then: image ─▶ snapshot file ─▶ log start moves up
 * ```
 */
import { assert, byteCount, hearsMajority, METADATA_GROUP, present, termBefore } from '../../../raft/index.ts';
import type {
  ByteCount,
  GroupConfig,
  Millis,
  NodeId,
  Offset,
  RecoveredLog,
  SnapshotMeta,
  Term,
  Voter,
} from '../../../raft/index.ts';
import { buildBatch, readBatchHeader } from '../../../storage/batch/index.ts';
import { crc32c, describeFailure, failureOf, inSlices, lastingFailure, Scheduler } from '../../../storage/index.ts';
import type { Clock, LogFailure, LogSettings, ReplicaLog, Store } from '../../../storage/index.ts';
import { decodeImage, emptyImage, encodeImageSteps, encodeRecord, IF_RESCUED_SEPARATELY } from '../metadata/index.ts';
import type { MetadataImage, MetadataRecord } from '../metadata/index.ts';
import type { PeerTransport, Registration } from '../../replication/peer/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';
import { readSnapshotChunk, recoverLog, Replica, resetLog, scanLog } from '../../replication/replica/index.ts';
import type { Notice, SnapshotSender, TurnQueue } from '../../replication/replica/index.ts';
import { isRegistered } from '../serving/index.ts';
import type { MetadataHistory } from './metadata-history.ts';
import { MetadataMachine } from './metadata-machine.ts';
import { logPartitionChanges } from './partition-change-log.ts';
import { UnappliedBrokers } from './unapplied-brokers.ts';

export interface MetadataGroupEvents {
  /** After each applied run of batches, in order; also once at the start for what is known to be committed. */
  onImage(image: MetadataImage): void;
  /** This node's replica leads the group from `termStart` on. */
  onLeadership(term: Term, termStart: Offset, cause: string): void;
  onLeadershipLost(): void;
  /** The leader as this node knows it changed. */
  onLeader(leader: NodeId | null, term: Term): void;
}

export interface MetadataGroupOptions {
  readonly config: GroupConfig;
  readonly store: Store;
  readonly settings: LogSettings;
  /** Voters when the log names none: a group of one. Null: bootstrap decides. */
  readonly initialVoters: readonly Voter[] | null;
  readonly clock: Clock;
  readonly transport: PeerTransport;
  readonly turns: TurnQueue;
  readonly sink: LogSink;
  /** Bytes of applied batches after which a snapshot is taken. */
  readonly snapshotEveryBytes: number;
  /** Default: {@link LARGE_COMMIT_RECORDS}. */
  readonly largeCommitRecords?: number | undefined;
  readonly history?: MetadataHistory;
  readonly onDue: (due: Millis, replica: Replica) => void;
  readonly events: MetadataGroupEvents;
  readonly fatal: (reason: string) => never;
}

/** An append of the controller that waits to be applied in its term. */
interface WaitingAppend {
  readonly end: Offset;
  readonly term: Term;
  readonly settle: (settlement: 'committed' | 'lost') => void;
}

interface WaitingRead {
  readonly end: Offset | null;
  readonly settle: (settlement: 'confirmed' | 'lost') => void;
}

export async function readLog(
  log: ReplicaLog,
  meta: SnapshotMeta | null,
  visitUnconfirmed?: (batch: Uint8Array) => void,
): Promise<{ readonly recovered: RecoveredLog; readonly entries: RecoveredLog['voters']; readonly time: number }> {
  const recovered = await recoverLog(log, meta);
  const entries: RecoveredLog['voters'][number][] = [];
  let time = 0;
  await scanLog(log, log.logStart, ({ position: { base, control }, bytes }) => {
    time = readBatchHeader(bytes).maxTimestamp;
    if (control?.kind === 'voters') entries.push({ base, voters: control.voters });
    if (base >= recovered.highWatermark) visitUnconfirmed?.(bytes);
  });
  return { recovered, entries, time };
}

/** Below `logs/`. */
export const METADATA_DIRECTORY = '@metadata';
/** A batch has to fit into one frame between nodes (64 MiB, with its header), or it could never be replicated. */
const BATCH_BYTES_MAX = 60 << 20;
const LARGE_COMMIT_RECORDS = 16;

export class MetadataGroup implements SnapshotSender {
  readonly #options: MetadataGroupOptions;
  readonly #machine: MetadataMachine;
  readonly replica: Replica;
  /** Timestamp of the last batch that the log held when it was opened; 0 if none. */
  recoveredTime = 0;
  #unapplied: UnappliedBrokers | null = null;
  readonly #appends: WaitingAppend[] = [];
  readonly #reads = new Map<number, WaitingRead>();
  #nextRead = 1;
  #leads = false;
  /** A snapshot is due when the image reaches this offset. */
  #snapshotAt = Infinity;
  #snapshotting: Promise<void> | null = null;

  /** Opens log and newest snapshot; or says what makes the log unusable. */
  static async open(options: MetadataGroupOptions): Promise<MetadataGroup | { readonly failed: LogFailure }> {
    const { store } = options;
    const log = await store.openLog(METADATA_GROUP, METADATA_DIRECTORY, options.settings);
    const failed = lastingFailure(log) ?? store.metadataSnapshots.damaged?.failure ?? null;
    if (failed !== null) return { failed };
    const meta = store.metadataSnapshots.newest();
    const image = meta === null ? emptyImage() : await readImage(store, meta).then((read) => read, refusedRead);
    if ('failed' in image) return image;
    const unapplied = new UnappliedBrokers(log.logEnd);
    const whole = await readLog(log, meta, (batch) => unapplied.scan(batch)).then(
      (read) => read,
      // Damage below what a start looks at is found by reading.
      (error: unknown) => lastingFailure(log) ?? refusedRead(error).failed,
    );
    if ('path' in whole) return { failed: whole };
    const { recovered, entries } = whole;
    if (image.end < recovered.logStart)
      return damaged(`the log starts at ${recovered.logStart}, but the latest snapshot ends at ${image.end}`);
    const start = meta === null ? [] : [{ base: recovered.logStart, voters: meta.voters }];
    const voters = [...start.filter(({ voters: named }) => named.length > 0), ...entries];
    const group = new MetadataGroup(
      options,
      log,
      { ...recovered, voters, initialVoters: options.initialVoters, restarted: options.store.standing.kind !== 'new' },
      image,
      meta?.voters ?? [],
    );
    group.recoveredTime = whole.time;
    group.#unapplied = unapplied;
    return group;
  }

  private constructor(
    options: MetadataGroupOptions,
    log: ReplicaLog,
    recovered: RecoveredLog,
    image: MetadataImage,
    voters: readonly Voter[],
  ) {
    this.#options = options;
    this.#machine = new MetadataMachine({
      log,
      image,
      voters,
      budget: Scheduler.of(options.clock).replication,
      history: options.history,
      onImage: (next) => this.#onImage(next),
      onRecords: (before, after, records) => {
        // Records before this process registered are history that it replays.
        const { self, incarnation } = options.config;
        if (isRegistered(after, self.node, incarnation)) logPartitionChanges(before, after, records, options.sink);
      },
      fatal: options.fatal,
    });
    this.replica = new Replica({
      config: options.config,
      group: METADATA_GROUP,
      log,
      recovered,
      clock: options.clock,
      transport: options.transport,
      turns: options.turns,
      sink: options.sink,
      snapshots: this,
      notify: (notice) => this.#notice(notice),
      onDue: options.onDue,
    });
  }

  /** Applies what is known to be committed; called once the node can take images. */
  start(): void {
    this.#options.events.onImage(this.#machine.image);
    this.#machine.advance(this.replica.highWatermark);
  }

  get image(): MetadataImage {
    return this.#machine.image;
  }

  /** The nodes to stay in contact with. After a crash, the image alone may know too few of them for an election. */
  get knownBrokers(): ReadonlyMap<NodeId, Registration> {
    return this.#unapplied?.addTo(this.image) ?? this.image.brokers;
  }

  /** See `MetadataLog.append` (controller). */
  append(
    term: Term,
    records: readonly MetadataRecord[],
  ): { readonly base: Offset; readonly settled: Promise<'committed' | 'lost'> } | null {
    if (!this.#leads || this.replica.term !== term) return null;
    const timestamp = this.#options.clock.wallNow();
    const batch = buildBatch({
      records: records.map((record) => ({ key: null, value: encodeRecord(record), timestamp })),
    });
    const bytes = Buffer.from(batch.buffer, batch.byteOffset, batch.byteLength);
    if (bytes.length > BATCH_BYTES_MAX) {
      this.#options.sink.log('error', 'controller batch is too large for the metadata log', { bytes: bytes.length });
      return null;
    }
    const proposed = this.replica.propose([{ bytes, offsets: records.length }]);
    if (proposed.kind === 'unwritable') return this.#standDown(proposed.reason);
    if (proposed.kind === 'refused') return null;
    const { base, end } = proposed;
    const settled = new Promise<'committed' | 'lost'>((settle) => this.#appends.push({ end, term, settle }));
    this.#settleAppends();
    return { base, settled };
  }

  /** A controller whose disk is full can decide nothing: another voter may have room. A log that failed ends the process elsewhere. */
  #standDown(reason: string): null {
    const { sink, clock } = this.#options;
    sink.log('error', 'controller resigning: cannot write the metadata log', { reason });
    clock.defer(() => this.replica.input({ kind: 'resign' }));
    return null;
  }

  /** See `MetadataLog.hearsMajority` (controller). */
  hearsMajority(): boolean {
    return hearsMajority(this.replica.core, this.#options.clock.now());
  }

  /** See `MetadataLog.confirm` (controller). */
  confirm(term: Term): Promise<'confirmed' | 'lost'> {
    if (!this.#leads || this.replica.term !== term) return Promise.resolve('lost');
    const id = this.#nextRead;
    this.#nextRead += 1;
    return new Promise((settle) => {
      this.#reads.set(id, { end: null, settle });
      this.replica.input({ kind: 'read', id });
    });
  }

  read(meta: SnapshotMeta | null, position: ByteCount, bytesMax: ByteCount): ReturnType<SnapshotSender['read']> {
    return readSnapshotChunk(this.#options.store.metadataSnapshots, meta, position, bytesMax);
  }

  async receive(meta: SnapshotMeta, position: ByteCount, chunk: Uint8Array): Promise<ByteCount> {
    const wanted = byteCount(await this.#options.store.metadataSnapshots.receive(meta, position, chunk));
    if (wanted < meta.bytes || meta.last.end <= this.replica.highWatermark) return wanted;
    const image = await readImage(this.#options.store, meta);
    if ('failed' in image) return this.#options.fatal(describeFailure(image.failed));
    if (meta.last.end <= this.replica.highWatermark) return wanted;
    // What the log held may be another history than the snapshot's, and must never be sent to anybody. The core hears of
    // it in this turn; the snapshot is durable, and a crash before the reset is finds it when it starts.
    resetLog(this.replica.log, meta, () => undefined);
    this.#machine.replace(image, meta.voters);
    return wanted;
  }

  #notice(notice: Notice): void {
    switch (notice.kind) {
      case 'commit':
        return this.#onCommit(notice.highWatermark);
      case 'role':
        return this.#roleChanged(notice);
      case 'read-ready': {
        const read = this.#reads.get(notice.id);
        if (read === undefined) return;
        this.#reads.set(notice.id, { ...read, end: notice.highWatermark });
        return this.#settleReads();
      }
      case 'read-refused':
        this.#reads.get(notice.id)?.settle('lost');
        this.#reads.delete(notice.id);
        return;
      case 'violation':
        return this.#options.fatal(`metadata group: ${notice.reason}; ${IF_RESCUED_SEPARATELY}`);
      case 'durable':
      case 'log-cut':
      case 'log-grew':
      case 'propose-isr':
      case 'voters':
        return;
    }
  }

  /** The leader first lets the news of a large commit leave, so that all nodes apply it at the same time. */
  #onCommit(highWatermark: Offset): void {
    const { clock, largeCommitRecords = LARGE_COMMIT_RECORDS } = this.#options;
    if (!this.#leads || highWatermark - this.image.end < largeCommitRecords)
      return this.#machine.advance(highWatermark);
    clock.defer(() => this.#machine.advance(highWatermark));
  }

  #roleChanged(notice: Extract<Notice, { kind: 'role' }>): void {
    const { events } = this.#options;
    const leads = notice.role === 'leader';
    const led = this.#leads;
    this.#leads = leads;
    if (led) {
      for (const { settle } of this.#appends.splice(0)) settle('lost');
      for (const { settle } of this.#reads.values()) settle('lost');
      this.#reads.clear();
      events.onLeadershipLost();
    }
    events.onLeader(notice.leader, notice.term);
    if (leads)
      events.onLeadership(notice.term, present(notice.termStart, 'start of the own term'), this.replica.electionCause);
  }

  #onImage(image: MetadataImage): void {
    this.#options.events.onImage(image);
    this.#settleAppends();
    this.#settleReads();
    if (this.#machine.appliedBytes >= this.#options.snapshotEveryBytes || image.end >= this.#snapshotAt)
      void this.#snapshot();
  }

  /** Replaces the snapshot and all present segments by a snapshot of the image, as soon as they have been applied. */
  async replaceFiles(): Promise<void> {
    const { log } = this.replica;
    // A failed metadata log ends the process elsewhere.
    if ((await log.roll().then(() => null, refusedRead)) !== null) return;
    await this.#snapshotting;
    this.#snapshotAt = log.logEnd;
    if (this.image.end >= log.logEnd) await this.#snapshot();
  }

  /** Continues from a peer's image, if this log has committed its last offset and term. */
  skipTo(image: MetadataImage, voters: readonly Voter[]): void {
    const { core, highWatermark } = this.replica;
    if (image.end <= this.image.end || image.end > highWatermark || termBefore(core, image.end) !== image.term) return;
    this.#snapshotAt = Math.min(this.#snapshotAt, image.end);
    this.#machine.replace(image, voters);
  }

  async #snapshot(): Promise<void> {
    if (this.image.mustSkipIds === true || this.image.end === 0) return;
    this.#snapshotting ??= this.#takeSnapshot();
    await this.#snapshotting;
  }

  #settleAppends(): void {
    const { term } = this.replica;
    for (
      let first = this.#appends[0];
      first !== undefined && first.end <= this.#machine.image.end;
      first = this.#appends[0]
    ) {
      this.#appends.shift();
      first.settle(this.#leads && first.term === term ? 'committed' : 'lost');
    }
  }

  #settleReads(): void {
    for (const [id, { end, settle }] of [...this.#reads]) {
      if (end === null || end > this.#machine.image.end) continue;
      this.#reads.delete(id);
      settle('confirmed');
    }
  }

  async *#encode(image: MetadataImage): AsyncGenerator<Uint8Array> {
    yield await inSlices(Scheduler.of(this.#options.clock).background, encodeImageSteps(image));
  }

  async #takeSnapshot(): Promise<void> {
    this.#machine.resetAppliedBytes();
    const { image, voters } = this.#machine;
    if (image.end >= this.#snapshotAt) this.#snapshotAt = Infinity;
    assert(image.end > 0, 'a snapshot of nothing');
    this.#options.history?.startSpan(image);
    const { sink, store } = this.#options;
    const { end, term } = image;
    await store.metadataSnapshots.write({ end, term }, voters, this.#encode(image)).then(
      () => {
        this.replica.input({ kind: 'advance-log-start', to: end });
        sink.log('info', 'metadata snapshot taken', { end, term });
      },
      // A full disk, mostly. The log stays as it is, and the next snapshot is due after as many bytes again.
      (error: unknown) => sink.log('error', 'a metadata snapshot could not be written', { end, reason: String(error) }),
    );
    this.#snapshotting = null;
  }
}

export async function readImage(
  store: Store,
  meta: SnapshotMeta,
): Promise<MetadataImage | { readonly failed: LogFailure }> {
  const state = await store.metadataSnapshots.read(meta, 0, meta.bytes);
  if (crc32c(state) !== meta.crc) return damaged(`the snapshot at ${meta.last.end}: its CRC does not match`);
  const decoded = decodeImage(state);
  return decoded.kind === 'image' ? decoded.image : damaged(`the snapshot at ${meta.last.end}: ${decoded.reason}`);
}

/** The disk did not give what is there. Anything else is a bug, and thrown again. */
function refusedRead(error: unknown): { readonly failed: LogFailure } {
  const failed = failureOf(error);
  if (failed === null) throw error;
  return { failed };
}

export function damaged(reason: string): { readonly failed: LogFailure } {
  return { failed: { kind: 'damaged', path: `logs/${METADATA_DIRECTORY}`, position: null, reason } };
}
