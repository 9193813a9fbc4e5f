/**
 * The metadata log of a starting node that cannot apply it: what it lacks, and which snapshot may replace that.
 *
 * Term, vote, log end and the term of each offset are in the key-value store and the journal, so damage here does not change them.
 * Neither may the repair: the node will vote with a log that is at least as up to date as the one it had.
 */
import { isUpToDate, METADATA_GROUP, offset, present } from '../../../raft/index.ts';
import type { LogPosition, NodeId, Offset, Voter } from '../../../raft/index.ts';
import { lastingFailure, LogFailed, RangeDamaged } from '../../../storage/index.ts';
import type { LogSettings, ReplicaLog, Store } from '../../../storage/index.ts';
import type { Registration } from '../../replication/peer/index.ts';
import { recoveredTermBefore, scanLog } from '../../replication/replica/index.ts';
import { decodeImage } from '../metadata/index.ts';
import { METADATA_DIRECTORY } from './metadata-group.ts';
import { isWanted, storedImage } from './snapshot-copy.ts';
import type { SnapshotCopy, SnapshotRequest } from './snapshot-copy.ts';
import { UnappliedBrokers } from './unapplied-brokers.ts';

/** The methods reject with the disk's errors. */
export class DamagedMetadata {
  /** The registrations that are still readable. */
  readonly brokers: ReadonlyMap<NodeId, Registration>;
  readonly #store: Store;
  readonly #log: ReplicaLog;
  /** Where the damaged or missing snapshot ended. */
  readonly #lostSnapshot: LogPosition | null;

  /** Reads the whole log, and so finds its holes. */
  static async inspect(store: Store, settings: LogSettings): Promise<DamagedMetadata> {
    const log = await store.openLog(METADATA_GROUP, METADATA_DIRECTORY, settings);
    const failure = lastingFailure(log);
    if (failure !== null) throw new LogFailed(failure);
    const { metadataSnapshots: snapshots } = store;
    const image = await storedImage(store);
    const found = new UnappliedBrokers(log.logEnd, image?.brokers);
    for (let from: Offset | null = log.logStart; from !== null;)
      from = await scanLog(log, from, ({ bytes }) => found.scan(bytes)).then(() => null, endOfHole);
    const unreadable = snapshots.damaged?.last ?? (image === null ? snapshots.newest()?.last : null) ?? null;
    const isMissing = (unreadable?.end ?? image?.end ?? 0) < log.logStart;
    const start = { end: log.logStart, term: log.recovered.logStartTerm };
    return new DamagedMetadata(store, log, isMissing ? start : unreadable, found.all);
  }

  private constructor(store: Store, log: ReplicaLog, lost: LogPosition | null, brokers: DamagedMetadata['brokers']) {
    this.#store = store;
    this.#log = log;
    this.#lostSnapshot = lost;
    this.brokers = brokers;
  }

  /** Empty if only the lost snapshot named them. */
  get voters(): readonly Voter[] {
    return this.#log.recovered.voters.at(-1)?.voters ?? this.#store.metadataSnapshots.newest()?.voters ?? [];
  }

  get missingOffsets(): number {
    return this.#log.integrity.holes.reduce((sum, { base, end }) => sum + end - base, this.#lostSnapshot?.end ?? 0);
  }

  /** Asks for a snapshot that covers the first damage. Null: there is none. */
  request(): SnapshotRequest | null {
    const { recovered, integrity } = this.#log;
    const lost = this.#lostSnapshot;
    const endMin = lost?.end ?? (integrity.holes[0] && offset(integrity.holes[0].base + 1));
    if (endMin === undefined) return null;
    // A donor can only use a position that its log reaches.
    return { committed: lost ?? this.#committed(), endMin, lastTerm: this.#positionAt(recovered.logEnd).term };
  }

  /** Resolves to the snapshot's position, or to null if it does not fit. After a success, inspect the log again. */
  async install({ voters, state }: SnapshotCopy): Promise<LogPosition | null> {
    const [store, log, request] = [this.#store, this.#log, this.request()];
    const decoded = decodeImage(state);
    if (request === null || decoded.kind === 'invalid') return null;
    const { end, term, clusterId } = decoded.image;
    const last = { end, term };
    const isForeign = clusterId !== null && clusterId !== (store.identity.clusterId ?? clusterId);
    const isPrefix = recoveredTermBefore(log.recovered, end) === term;
    // What this log has beyond a conflict with a committed position can never be committed.
    const supersedes = end >= this.#committed().end && isUpToDate(last, this.#positionAt(log.logEnd));
    if (isForeign || !isWanted(request, last) || !(isPrefix || supersedes)) return null;
    await store.metadataSnapshots.write(last, voters, state);
    // Appends go to a new file, and a later snapshot deletes the damaged one.
    await log.roll();
    const change = isPrefix ? { reset: null, logStart: end } : { reset: last, logStart: null };
    log.persist({ hardState: null, truncateTo: null, openTerms: [], append: [], ...change }, () => undefined);
    // This makes the change durable, and the next `openLog` has it in `recovered`.
    await store.closeLog(METADATA_GROUP);
    return last;
  }

  #committed(): LogPosition {
    const snapshot = this.#lostSnapshot ?? this.#store.metadataSnapshots.newest()?.last;
    const { highWatermark } = this.#log.recovered;
    return snapshot !== undefined && snapshot.end > highWatermark ? snapshot : this.#positionAt(highWatermark);
  }

  #positionAt(end: Offset): LogPosition {
    return { end, term: present(recoveredTermBefore(this.#log.recovered, end), 'a term inside the log') };
  }
}

function endOfHole(error: unknown): Offset {
  if (!(error instanceof RangeDamaged)) throw error;
  return error.hole.end;
}
