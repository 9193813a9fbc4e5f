/**
 * What one embedded log does about holes that `LogRepairs` could not fill: it replaces them by a snapshot, gives up a leadership that
 * they block, and tells the readers if the entries are lost. See docs/internals/embedded-log.md.
 */
import { byteCount } from '../../raft/index.ts';
import type { NodeId, Offset } from '../../raft/index.ts';
import { covers, describeFailure, RangeDamaged } from '../../storage/index.ts';
import type { BatchRun, Hole, ReadLimit, SnapshotFiles } from '../../storage/index.ts';
import type { RepairOutcome } from '../replication/repair/index.ts';
import type { SnapshotSender } from '../replication/replica/index.ts';
import type { Group, Repair, SnapshotSource } from './contract.ts';
import { LogError, storageError } from './errors.ts';
import type { LedgerReplay } from './ledger-replay.ts';
import { abortError, PendingCalls } from './pending-calls.ts';
import type { Call } from './pending-calls.ts';
import { fetchSnapshot } from './snapshot-fetch.ts';
import type { ChunkRequest, ChunkResponse } from './snapshot-fetch.ts';

/** Every member takes the snapshot that one asks for. */
const SNAPSHOT_PAUSE_MS = 10_000;

/** A donor's hole can hide intact batches until its own repair has narrowed it. This outlasts two of its attempts. */
const LOST_AFTER_MS = 10_000;

interface Reader extends Call<void> {
  readonly from: Offset;
}

export interface RepairParts {
  readonly files: SnapshotFiles;
  readonly replay: LedgerReplay;
  readonly readChunk: SnapshotSender['read'];
  /** For work on files, which has to end before the log is opened again. */
  readonly track: <T>(work: Promise<T>) => Promise<T>;
  /** Drops the batches below `end` as far as the newest snapshot covers them. */
  readonly skipTo: (end: number) => Promise<void>;
  readonly emptyState: () => Uint8Array;
}

export class GroupRepair implements Repair {
  machine: SnapshotSource | null = null;
  readonly #group: Group;
  readonly #parts: RepairParts;
  readonly #readers: PendingCalls<Reader>;
  readonly #watchers = new Set<() => void>();
  /** At the last attempt, every member answered that it has neither these batches nor a snapshot of them. */
  #lost: readonly Hole[] = [];
  #missing: { readonly base: number; readonly since: number } | null = null;
  #obstacle: string | null = null;
  #isHealing = false;
  #nextSnapshotAt = 0;

  constructor(group: Group, parts: RepairParts) {
    this.#group = group;
    this.#parts = parts;
    const timeout = { ms: group.settings.timeoutMs, diagnosis: () => group.diagnosis() };
    this.#readers = new PendingCalls({ clock: group.host.ports.clock, timeout });
  }

  get files(): SnapshotFiles {
    return this.#parts.files;
  }

  get #holes(): readonly Hole[] {
    return this.#group.replica.log.integrity.holes;
  }

  holeAt(offset: number): Hole | undefined {
    return this.#holes.find(({ base, end }) => base <= offset && offset < end);
  }

  /** Every other node that may have a copy. */
  donors(): readonly NodeId[] {
    const { replica, settings, addresses } = this.#group;
    const known = [...(replica.status().voters ?? []), ...this.#group.peers()].map(({ node }) => node);
    return [...new Set([...known, ...settings.voters.keys(), ...addresses.keys()])].filter(
      (node) => node !== settings.id,
    );
  }

  problems(): readonly string[] {
    const hole = this.#holes.find((each) => this.#isLost(each)) ?? this.#holes[0];
    if (hole === undefined) return [];
    if (this.#isLost(hole)) return [this.#lostError(hole).message];
    return [`${describeHole(hole)}, and await repair${this.#obstacle === null ? '' : `: ${this.#obstacle}`}`];
  }

  /** Like `ReplicaLog.read`. At a hole it waits for at most `timeoutMs`, and rejects as `damaged` if the batches are lost. */
  read(from: Offset, limit: ReadLimit, signal?: AbortSignal): BatchRun | Promise<BatchRun> {
    const reading = this.#group.replica.log.read(from, { ...limit, failsAtHole: true });
    if (!(reading instanceof Promise)) return reading;
    return reading.then(undefined, async (error: unknown) => {
      if (!(error instanceof RangeDamaged)) throw error;
      if (this.#group.stopped !== null) throw this.#group.stopped;
      if (signal?.aborted === true) throw abortError(signal);
      await new Promise<void>((resolve, reject) => {
        const reader = { resolve, reject, signal, deadline: 0, from };
        this.#readers.add(reader);
        this.#settle(reader);
      });
      return this.read(from, { ...limit, end: from < this.#group.replica.log.logStart ? from : limit.end }, signal);
    });
  }

  /** Resolves with `reading`, or as soon as `offset` is known to be in a hole. */
  async untilHole(offset: number, reading: Promise<void>): Promise<void> {
    await new Promise<void>((resolve) => {
      const check = (): void => (this.holeAt(offset) === undefined ? undefined : resolve());
      this.#watchers.add(check);
      check();
      void reading.then(resolve).then(() => this.#watchers.delete(check));
    });
  }

  onHoles(): void {
    for (const check of this.#watchers) check();
    this.#lost = this.#lost.filter(({ end }) => this.holeAt(end - 1) !== undefined);
    if (this.#holes.length === 0) this.#obstacle = this.#missing = null;
    for (const reader of this.#readers) this.#settle(reader);
  }

  #settle(reader: Reader): void {
    const hole = this.holeAt(reader.from);
    if (hole === undefined) this.#readers.resolve(reader, undefined);
    else if (this.#isLost(hole)) this.#readers.reject(reader, this.#lostError(hole));
  }

  /** `outcome` has only the holes that the attempt tried. */
  onUnfilled(outcome: RepairOutcome): void {
    if (this.#group.stopped !== null) return;
    const { unasked, error } = outcome;
    this.#obstacle =
      error ?? (unasked.length === 0 ? null : `node ${unasked.join(', ')} is not connected or did not respond`);
    this.#giveWay(outcome);
    if (this.#isHealing) return;
    this.#isHealing = true;
    void this.#orWarn(this.#heal(outcome)).then(() => (this.#isHealing = false));
  }

  async chunk({ above, position }: ChunkRequest): Promise<ChunkResponse> {
    const { settings, replica } = this.#group;
    const health = this.#group.machineOf(settings.id)?.health;
    if (health === 'diverged') return 'none';
    if (this.#snapshotEnd() <= above) return this.#mayReach(above) ? 'later' : 'none';
    if (settings.mode === 'machine' && (health ?? 'restoring') === 'restoring') return 'later';
    const reading = this.#parts.readChunk(null, byteCount(position), byteCount(replica.core.config.appendBytesMax));
    return (await this.#orWarn(reading)) ?? 'later';
  }

  fetchSnapshot(node: NodeId, above: number): Promise<'stored' | 'none' | 'later' | null> {
    const { files, track } = this.#parts;
    return this.#orWarn(fetchSnapshot(this.#group, node, above, (...chunk) => track(files.receive(...chunk))));
  }

  /** Replaces a damaged snapshot. */
  async rewriteSnapshot(): Promise<void> {
    const { files, track, emptyState } = this.#parts;
    const meta = files.newest();
    if (meta === null || this.#group.stopped !== null) return;
    if (this.#group.settings.mode === 'log')
      await this.#orWarn(track(files.write(meta.last, meta.voters, emptyState())));
    else if (this.#holes.length === 0) await this.#takeSnapshot();
  }

  stop(error: LogError): void {
    this.#readers.rejectAll(error);
  }

  /** Whether the machine has passed `offset`, so that its next snapshot will. */
  #mayReach(offset: number): boolean {
    return (this.machine?.applied() ?? 0) > offset;
  }

  #snapshotEnd(): number {
    return this.files.newest()?.last.end ?? 0;
  }

  #isLost(hole: Hole): boolean {
    return this.#lost.some((range) => covers(range, hole));
  }

  #lostError(hole: Hole): LogError {
    const mayTrim = this.#group.settings.mode === 'log' && this.#parts.replay.isDone;
    const next = mayTrim ? `read from ${hole.end}, trim before it, or restore a backup` : 'restore a backup';
    return new LogError('damaged', `${describeHole(hole)}, and no member has an intact copy: ${next}`);
  }

  /** A successor truncates an uncommitted hole. */
  #giveWay({ holes }: RepairOutcome): void {
    const { replica, sink } = this.#group;
    if (!replica.leads || !replica.status().peers.some(({ connected, isVoter }) => connected && isVoter)) return;
    const isUncommitted = holes.some(({ end }) => end > replica.highWatermark);
    if (this.#parts.replay.isDone && !isUncommitted) return;
    sink.log('warn', 'resigning because of damage', { reason: this.problems().join() });
    replica.input({ kind: 'resign' });
  }

  async #heal({ holes, unasked, error }: RepairOutcome): Promise<void> {
    const group = this.#group;
    const committed = holes.filter(({ end }) => end <= group.replica.highWatermark);
    // A machine that waits at a later hole can take no snapshot, and a peer's covers the earlier holes too.
    const first = committed.find(({ end }) => end > this.#snapshotEnd() && !this.#mayReach(end - 1)) ?? committed[0];
    if (first === undefined) return;
    let isMissing = false;
    if (this.#snapshotEnd() <= first.base) {
      if (this.#mayReach(first.end - 1)) await this.#takeSnapshot();
      else isMissing = (await this.#fetch(first, unasked)) === 'none' && unasked.length === 0 && error === null;
    }
    if (group.stopped !== null) return;
    if (!isMissing) this.#missing = null;
    const isLost = isMissing && this.#staysMissing(first);
    this.#lost = isLost ? committed.filter(({ base }) => base >= first.base) : [];
    this.onHoles();
    const covered = committed.findLast(({ base }) => base < this.#snapshotEnd());
    if (covered !== undefined) await this.#parts.skipTo(covered.end);
    const blocking = this.holeAt(this.#parts.replay.end);
    if (blocking !== undefined && this.#isLost(blocking)) group.fail(this.#lostError(blocking));
  }

  #staysMissing({ base }: Hole): boolean {
    const now = this.#group.host.ports.clock.now();
    if (this.#missing?.base !== base) this.#missing = { base, since: now };
    return this.donors().length === 0 || now - this.#missing.since >= LOST_AFTER_MS;
  }

  async #fetch({ base }: Hole, unasked: readonly NodeId[]): Promise<'stored' | 'none' | 'later'> {
    let verdict: 'none' | 'later' = 'none';
    for (const node of this.donors().filter((each) => !unasked.includes(each))) {
      const result = await this.fetchSnapshot(node, base);
      if (result === 'stored') return result;
      if (result !== 'none') verdict = 'later';
    }
    return verdict;
  }

  async #takeSnapshot(): Promise<void> {
    const now = this.#group.host.ports.clock.now();
    if (this.machine === null || now < this.#nextSnapshotAt) return;
    this.#nextSnapshotAt = now + SNAPSHOT_PAUSE_MS;
    await this.#orWarn(this.machine.snapshot());
  }

  /** Null: it failed, and the next attempt repeats it. */
  #orWarn<T>(work: Promise<T>): Promise<T | null> {
    return work.then(undefined, (error: unknown) => {
      const known = storageError(error);
      if (!(known instanceof LogError)) throw known;
      if (this.#group.stopped === null)
        this.#group.sink.log('warn', 'cannot repair by a snapshot', { reason: known.message });
      return null;
    });
  }
}

function describeHole(hole: Hole): string {
  return `offsets ${hole.base} to ${hole.end - 1} are damaged (${describeFailure({ kind: 'damaged', ...hole })})`;
}
