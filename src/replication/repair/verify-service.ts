/** Reads this node's replicas for a `Verification`, and keeps track of the damage in their logs and snapshots. */
import { METADATA_GROUP, offset, termBefore } from '../../../raft/index.ts';
import type { GroupId, SnapshotMeta } from '../../../raft/index.ts';
import { covers, describeFailure, failureOf } from '../../../storage/index.ts';
import type { OffsetRange, SnapshotPace, SnapshotStore, Store } from '../../../storage/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';
import type { Replica } from '../replica/index.ts';
import type { Rpc } from '../rpc/index.ts';
import type { LogRepairs } from './log-repairs.ts';
import { EXTENT, FINISH, RANGES_MAX, STEP, STEP_BYTES_MAX } from './verify-methods.ts';
import type { Found, FoundSince, Offline, Remaining, Step, StepRequest } from './verify-methods.ts';

export interface GroupSnapshots {
  readonly store: Pick<SnapshotStore, 'newest' | 'verify'>;
  /** Writes a snapshot of the state in memory, and trims the log. It logs its own failures. */
  rewrite(): Promise<void>;
}

export interface VerifyServicePorts {
  readonly sink: LogSink;
  readonly rpc: Pick<Rpc, 'call' | 'serve'>;
  readonly repairs: Pick<LogRepairs, 'repairNow' | 'listSegments'>;
  /** The group's replica on this node, or why it cannot be read. */
  readonly replica: (group: GroupId) => Replica | string;
  readonly snapshots: (group: GroupId) => GroupSnapshots | null;
  /** The data directory, for the one group with which its other files are checked. */
  readonly store: (group: GroupId) => Pick<Store, 'verify'> | null;
}

export interface GroupRange extends OffsetRange {
  readonly group: GroupId;
}

export class VerifyService {
  checkedBytes = 0;
  readonly #ports: VerifyServicePorts;
  readonly #onDamage: () => void;
  readonly #onOffline: (damage: readonly GroupRange[]) => void;
  /** The damage of each group when it last changed. */
  readonly #known = new Map<GroupId, readonly OffsetRange[]>();
  readonly #badSnapshots = new WeakSet<SnapshotMeta>();
  /** The newest findings. A repair may be over before the verification that caused it asks. */
  readonly #found: (GroupRange & { readonly count: number })[] = [];
  #foundCount = 0;

  /**
   * @param onDamage called when damage is found or repaired
   * @param onOffline gets the damage of a replica that has gone offline. Its log will not know it when it is reopened.
   */
  constructor(ports: VerifyServicePorts, onDamage: () => void, onOffline: (damage: readonly GroupRange[]) => void) {
    this.#onOffline = onOffline;
    this.#ports = ports;
    this.#onDamage = onDamage;
    ports.rpc.serve(EXTENT, (group) =>
      this.#using(group, async ({ log, highWatermark }) => {
        const [holes, foundCount] = [this.#holes(group), this.#foundCount];
        const isRebuilding = log.rebuildTo != null;
        return {
          base: log.logStart,
          end: log.logEnd,
          highWatermark,
          compactedEnd: log.compactedEnd,
          bytes: log.sizeBytes,
          holes,
          foundCount,
          isRebuilding,
        };
      }),
    );
    ports.rpc.serve(STEP, (request) => this.#using(request.group, (replica) => this.#step(replica, request)));
    ports.rpc.serve(FINISH, async (request) => {
      const { group } = request;
      const read = await this.checkSnapshot(group, async () => true);
      if ('offline' in read) return read;
      const remaining = request.repair
        ? await this.repair(group)
        : { holes: this.#holes(group), unasked: [], error: null };
      const store = await this.checkStore(group);
      if (store !== null) return store;
      // A replica that has gone offline lists no holes.
      return this.#using(group, async () => ({ ...remaining, ...this.#since(request, read.bytes) }));
    });
  }

  /** The damage of the replicas that are online. A damaged snapshot counts as the offsets that it covers. */
  damage(): readonly GroupRange[] {
    return [...this.#known.keys()].flatMap((group) => {
      const holes = this.#holes(group);
      if (holes.length === 0) this.#forget(group);
      return holes.map((hole) => ({ group, ...hole }));
    });
  }

  onHoles(group: GroupId): void {
    const [before, holes] = [this.#known.get(group) ?? [], this.#holes(group)];
    const fresh = holes.filter((hole) => !before.some((old) => covers(old, hole)));
    this.#noteFound(group, fresh);
    if (holes.length > 0) this.#known.set(group, holes);
    else if (!this.#forget(group)) return;
    this.#onDamage();
  }

  checkSnapshot(group: GroupId, pace: SnapshotPace): Promise<{ readonly bytes: number } | Offline> {
    return this.#using(group, async () => {
      const store = this.#ports.snapshots(group)?.store;
      const meta = store?.newest() ?? null;
      if (store === undefined || meta === null) return { bytes: 0 };
      const reason = await store.verify(pace);
      this.checkedBytes += meta.bytes;
      if (reason !== null && !this.#badSnapshots.has(meta)) {
        this.#ports.sink.log('error', 'snapshot is damaged', { group, reason });
        this.#badSnapshots.add(meta);
        this.onHoles(group);
      }
      return { bytes: meta.bytes };
    });
  }

  /** Null: the key-value store is intact now. On a broker, its repair is reported as an empty range of the metadata log. */
  async checkStore(group: GroupId): Promise<Offline | null> {
    const result = await this.#ports.store(group)?.verify();
    if (result?.kind === 'repaired' && group === METADATA_GROUP)
      this.#noteFound(group, [{ base: offset(0), end: offset(0) }]);
    return result?.kind === 'failed' ? { offline: result.reason } : null;
  }

  /** One attempt: from the other replicas, and failing that by a new snapshot. */
  async repair(group: GroupId): Promise<Remaining> {
    if (this.#holes(group).length === 0) return { holes: [], unasked: [], error: null };
    const { unasked, error, unproven, offer } = await this.#ports.repairs.repairNow(group);
    const snapshots = this.#ports.snapshots(group);
    if (snapshots !== null && this.#holes(group).length > 0) {
      await snapshots.rewrite();
      if (this.#holes(group).length === 0) this.onHoles(group);
    }
    return { holes: this.#holes(group), unasked, error, ...(unproven && { unproven }), ...(offer && { offer }) };
  }

  #forget(group: GroupId): boolean {
    const known = this.#known.get(group);
    if (known !== undefined && typeof this.#ports.replica(group) === 'string')
      this.#onOffline(known.map((range) => ({ group, ...range })));
    return this.#known.delete(group);
  }

  #noteFound(group: GroupId, ranges: readonly OffsetRange[]): void {
    for (const range of ranges) this.#found.push({ group, ...range, count: (this.#foundCount += 1) });
    this.#found.splice(0, this.#found.length - RANGES_MAX);
  }

  #holes(group: GroupId): readonly OffsetRange[] {
    const replica = this.#ports.replica(group);
    if (typeof replica === 'string') return [];
    const holes = replica.log.integrity.holes.slice(0, RANGES_MAX).map(({ base, end }) => ({ base, end }));
    const meta = this.#ports.snapshots(group)?.store.newest() ?? null;
    return meta !== null && this.#badSnapshots.has(meta) ? [{ base: offset(0), end: meta.last.end }, ...holes] : holes;
  }

  #since({ group, since }: FoundSince, bytes: number): Found {
    const found = this.#found.filter((each) => each.count > since && each.group === group);
    return { found: found.map(({ base, end }) => ({ base, end })), foundCount: this.#foundCount, bytes };
  }

  async #step(replica: Replica, request: StepRequest): Promise<Step> {
    const { log, core, highWatermark } = replica;
    const range = {
      base: offset(Math.max(request.base, log.logStart)),
      end: offset(Math.min(request.end, log.logEnd)),
    };
    if (range.base >= range.end) return { end: request.end, digest: null, ...this.#since(request, 0) };
    const lastTerm = termBefore(core, range.end);
    const {
      end,
      bytes,
      digest,
      relisted = [],
    } = await log.integrity.verify(range, Math.min(request.bytesMax, STEP_BYTES_MAX));
    this.checkedBytes += bytes;
    this.#noteFound(request.group, relisted);
    const term = termBefore(core, end);
    // The log may have been trimmed, compacted or, after an unclean election, truncated during the read.
    const isComparable =
      digest !== null &&
      term !== null &&
      request.base >= Math.max(log.logStart, core.log.start, log.compactedEnd) &&
      end <= Math.min(highWatermark, replica.highWatermark) &&
      termBefore(core, range.end) === lastTerm;
    return {
      end,
      digest: isComparable ? { term, value: digest } : null,
      ...this.#since(request, bytes),
    };
  }

  async #using<Result>(group: GroupId, work: (replica: Replica) => Promise<Result>): Promise<Result | Offline> {
    const replica = this.#ports.replica(group);
    if (typeof replica === 'string') return { offline: replica };
    return work(replica).then(undefined, (error: unknown) => {
      const failure = failureOf(error);
      if (failure === null) throw error;
      return { offline: describeFailure(failure) };
    });
  }
}
