/**
 * Repairs the metadata log of a starting node from its peers. The node has no Raft replica until then, so it cannot vote.
 * See "The metadata log" in docs/internals/repair.md.
 */
import { METADATA_GROUP, millis, offset, present, termBefore } from '../../../raft/index.ts';
import type { NodeId } from '../../../raft/index.ts';
import { describeFailure, failureOf, lastingFailure } from '../../../storage/index.ts';
import type { Clock, LogFailure, LogSettings, Store } from '../../../storage/index.ts';
import { FLOOR_LEVEL } from '../../platform/feature-level/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';
import type { PeerTransport, Registration } from '../../replication/peer/index.ts';
import type { LogRepairs } from '../../replication/repair/index.ts';
import type { Streams } from '../../replication/rpc/index.ts';
import { decodeImage, IF_MAJORITY_IS_LOST } from '../metadata/index.ts';
import type { MetadataImage } from '../metadata/index.ts';
import { DamagedMetadata } from './damaged-metadata.ts';
import type { MetadataGroup } from './metadata-group.ts';
import { COPY_SNAPSHOT, donateSnapshot } from './snapshot-copy.ts';
import type { SnapshotRequest, SnapshotResponse } from './snapshot-copy.ts';

const RETRY_MS = 200;
const RETRY_MAX_MS = 2000;
const COPY_TIMEOUT_MS = 10_000;
/** Nodes that only the damaged part of the log names dial this one several times meanwhile. */
const FUTILE_ATTEMPTS = 15;
/** A node that has given up still answers for so many attempts, so that its damaged peers can reach the same verdict. */
const LINGER_ATTEMPTS = 15;
const FIRST_WARNING_MS = 2000;
const WARNING_INTERVAL_MS = 30_000;

export interface StartupRepairOptions {
  readonly self: NodeId;
  readonly store: Store;
  readonly settings: LogSettings;
  readonly clock: Clock;
  readonly sink: LogSink;
  readonly streams: Streams;
  readonly transport: Pick<PeerTransport, 'status'>;
  readonly repairs: Pick<LogRepairs, 'repairNow'>;
  /** They stand in if the log no longer names its voters. */
  readonly configuredVoters: readonly NodeId[];
  /** The workers of this machine. */
  readonly workers: readonly NodeId[];
  /** The node has peers, even if it knows none of their ids. */
  readonly joins: boolean;
  /** Null until the metadata group runs. */
  readonly applied: () => MetadataImage | null;
  readonly onBrokers: () => void;
}

/** `older`: it does not support the floor, and is not asked. */
type PeerState = SnapshotResponse['donor'] | 'older' | 'unreachable';
type Answers = ReadonlyMap<NodeId, PeerState>;

/** One per node. It also serves the requests of peers, for as long as the node runs. */
export class StartupRepair {
  readonly #options: StartupRepairOptions;
  readonly #callers = new Set<NodeId>();
  #damage: DamagedMetadata | null = null;
  #isStuck = false;
  #isStopped = false;
  #onStop: () => void = () => undefined;
  #warnAt = 0;

  constructor(options: StartupRepairOptions) {
    this.#options = options;
    options.streams.serve(COPY_SNAPSHOT, async (request) => {
      const applied = options.applied();
      const donor = applied !== null ? 'running' : this.#isStuck ? 'stuck' : 'starting';
      return { kind: 'ok', value: { donor, snapshot: await donateSnapshot(options.store, applied, request) } } as const;
    });
  }

  get brokers(): ReadonlyMap<NodeId, Registration> {
    return this.#damage?.brokers ?? new Map();
  }

  /** The nodes that may have a copy. */
  get peers(): readonly NodeId[] {
    const { self, workers } = this.#options;
    const all = new Set([...this.#voters(), ...this.brokers.keys(), ...workers, ...this.#callers]);
    return [...all].filter((node) => node !== self);
  }

  get connected(): readonly NodeId[] {
    return [...this.#callers].filter((node) => this.#options.transport.status(node)?.connected === true);
  }

  onConnected(node: NodeId): void {
    this.#callers.add(node);
  }

  stop(): void {
    this.#isStopped = true;
    this.#onStop();
  }

  /** Resolves to null when no known damage is left, and otherwise when no peer can repair it or the node stops. */
  run(failure: LogFailure): Promise<LogFailure | null> {
    const { sink, clock } = this.#options;
    sink.log('warn', 'the metadata log is damaged: asking peers for a copy', { reason: describeFailure(failure) });
    this.#warnAt = clock.now() + FIRST_WARNING_MS;
    const stopped = new Promise<LogFailure>((resolve) => (this.#onStop = () => resolve(failure)));
    return Promise.race([stopped, this.#repair(failure).catch(diskFailure)]);
  }

  /** For damage that arose after the log was opened, but before it was applied: no snapshot from memory can cover that. */
  async skipHole(group: MetadataGroup, peers: readonly NodeId[]): Promise<void> {
    for (const node of peers) {
      const { core, log, highWatermark: end } = group.replica;
      const applied = group.image.end;
      if (applied >= end || !log.integrity.holes.some((hole) => hole.base <= applied && applied < hole.end)) return;
      const committed = { end, term: present(termBefore(core, end), 'the term at the high watermark') };
      const { snapshot } = await this.#ask(node, { committed, endMin: offset(applied + 1), lastTerm: core.term });
      if (snapshot === null || this.#isStopped) continue;
      const decoded = decodeImage(snapshot.state);
      if (decoded.kind === 'image') group.skipTo(decoded.image, snapshot.voters);
    }
  }

  async #repair(failure: LogFailure): Promise<LogFailure | null> {
    const { store, settings, onBrokers } = this.#options;
    while (!this.#isStopped) {
      this.#isStuck = false;
      this.#damage = await DamagedMetadata.inspect(store, settings);
      if (this.#damage.request() === null) return null;
      onBrokers();
      const verdict = await this.#untilProgress(this.#damage, failure);
      if (verdict !== null) return verdict;
    }
    return failure;
  }

  async #untilProgress(damage: DamagedMetadata, failure: LogFailure): Promise<LogFailure | null> {
    const { clock, repairs, store } = this.#options;
    const missing = damage.missingOffsets;
    for (let futile = 0; !this.#isStopped;) {
      const began = clock.now();
      const { error } = await repairs.repairNow(METADATA_GROUP);
      const log = store.logOf(METADATA_GROUP);
      if (log === null || lastingFailure(log) !== null || damage.missingOffsets < missing) return null;
      const copied = await this.#copySnapshot(damage).catch(diskFailure);
      if (copied === null) return null;
      const answers: Answers = 'path' in copied ? new Map() : copied;
      const refusal = 'path' in copied ? describeFailure(copied) : null;
      const obstacle = refusal ?? (answers.size > 0 ? error : null) ?? this.#obstacle(answers);
      this.#isStuck = obstacle === null || futile >= FUTILE_ATTEMPTS;
      const isFutile = obstacle === null && nodesIn(answers, 'starting').length === 0;
      futile = isFutile || futile >= FUTILE_ATTEMPTS ? futile + 1 : 0;
      if (futile >= FUTILE_ATTEMPTS + (answers.size > 0 ? LINGER_ATTEMPTS : 0)) return verdictOn(failure, answers);
      if (futile === 0) this.#warn(obstacle ?? `node ${nodesIn(answers, 'starting').join(', ')} is still starting`);
      const pause = Math.min(RETRY_MAX_MS, RETRY_MS + (futile === 0 ? 4 * (clock.now() - began) : 0));
      await new Promise<void>((resolve) => clock.setTimer(millis(pause), resolve));
    }
    return failure;
  }

  /** Null: progress. This node comes first, because its log may cover its snapshot, or the reverse. */
  async #copySnapshot(damage: DamagedMetadata): Promise<Answers | null> {
    const { self, sink } = this.#options;
    const answers = new Map<NodeId, PeerState>();
    for (const node of [self, ...this.peers]) {
      const request = damage.request();
      if (request === null) return null;
      const { donor, snapshot } = await this.#ask(node, request);
      const installed = snapshot === null || this.#isStopped ? null : await damage.install(snapshot);
      if (installed !== null) {
        sink.log('warn', 'damaged metadata replaced by a snapshot', { from: node, ...installed });
        return null;
      }
      if (node !== self) answers.set(node, donor);
    }
    return answers;
  }

  async #ask(
    node: NodeId,
    request: SnapshotRequest,
  ): Promise<Pick<SnapshotResponse, 'snapshot'> & { donor: PeerState }> {
    const { self, store, transport, streams } = this.#options;
    if (node === self) return { donor: 'starting', snapshot: await donateSnapshot(store, null, request) };
    const status = transport.status(node);
    if (this.#isStopped || status?.connected !== true) return { donor: 'unreachable', snapshot: null };
    if ((status.identity?.software.maxLevel ?? 0) < FLOOR_LEVEL) return { donor: 'older', snapshot: null };
    const result = await streams.transfer(node, COPY_SNAPSHOT, request, COPY_TIMEOUT_MS);
    return result.kind === 'ok' ? result.value : { donor: 'unreachable', snapshot: null };
  }

  /** What is worth waiting for. Null: nothing. */
  #obstacle(answers: Answers): string | null {
    const { joins, transport } = this.#options;
    const unreachable = nodesIn(answers, 'unreachable');
    if (unreachable.length > 0) return `node ${unreachable.join(', ')} cannot be reached`;
    if (joins && answers.size === 0) return 'no address in the join setting can be reached';
    if (nodesIn(answers, 'running').length === 0) return null;
    // Their leader's first commit covers or supersedes the damage.
    const voters = this.#damage?.voters ?? [];
    const intact = voters.filter(
      ({ node, directory }) =>
        ['running', 'older'].includes(answers.get(node) ?? '') &&
        transport.status(node)?.identity?.directory === directory,
    );
    return voters.length === 0 || 2 * intact.length > voters.length ? 'the other voters have no controller yet' : null;
  }

  #voters(): readonly NodeId[] {
    const logged = this.#damage?.voters ?? [];
    return logged.length > 0 ? logged.map(({ node }) => node) : this.#options.configuredVoters;
  }

  #warn(reason: string): void {
    const { clock, sink } = this.#options;
    if (clock.now() < this.#warnAt) return;
    this.#warnAt = clock.now() + WARNING_INTERVAL_MS;
    sink.log('error', 'waiting for an intact copy of the metadata log', {
      reason,
      next: `start all other nodes; ${IF_MAJORITY_IS_LOST}`,
    });
  }
}

function nodesIn(answers: Answers, state: PeerState): readonly NodeId[] {
  return [...answers.keys()].filter((node) => answers.get(node) === state);
}

function verdictOn(failure: LogFailure, answers: Answers): LogFailure {
  const older = nodesIn(answers, 'older');
  const cause =
    older.length > 0
      ? `no node has provided a copy, and the older release on node ${older.join(', ')} is not asked for one`
      : 'no other node has an intact copy';
  return { ...failure, reason: `${failure.reason}; ${cause}` };
}

function diskFailure(error: unknown): LogFailure {
  const failure = failureOf(error);
  if (failure === null) throw error;
  return failure;
}
