/**
 * The group coordinator of a node: the partitions of `__consumer_offsets` that it leads, and the way to them.
 *
 * ```
 *  partition owner ── lead(log) ──▶ CoordinatorPartition (one term) ◀── partition of the group id ── request
 *                  ── resign(n) ──▶ closed: everything waiting gets 16
 * ```
 *
 * A request for a group whose partition is not led here is refused with 16, while its log is being read with 14, and
 * with 15 as long as the topic does not exist (FindCoordinator has it made).
 */
import type { Random, Term } from '../../../raft/index.ts';
import type { Clock } from '../../../storage/index.ts';
import { CoordinatorMemory, InternalTopic, LedPartitions } from '../log/index.ts';
import type { Heap, LogMarker, PartitionLog } from '../log/index.ts';
import { describeNames } from '../../cluster/memory/index.ts';
import { lastLossTerm } from '../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import { keptName } from '../../platform/bytes/index.ts';
import type { LogSink, TopicPatterns } from '../../platform/ports/index.ts';
import { ERROR_CODES, WireCodec } from '../../kafka-wire/index.ts';
import type { RpcClient } from '../../replication/rpc/index.ts';
import type { NamedOffset } from './coordinator-image.ts';
import { CoordinatorPartition } from './coordinator-partition.ts';
import { MemberMemory } from './member-memory.ts';
import { suggestsRocketMq } from './offsets/offset-expiry.ts';
import type { AskTermStarts } from './offsets/offset-lowering.ts';
import { RebalanceHistory } from './rebalance-history.ts';
import type { CoordinatorSettings } from './settings.ts';
import { topicsView } from './consumer/topics-view.ts';
import type { TopicFilter } from './consumer/topics-view.ts';

/** The internal topic that holds groups and offsets: 50 partitions, `cleanup.policy=compact`. */
export const OFFSETS_TOPIC = '__consumer_offsets';

/** The part of the memory limit that new groups leave to existing ones. */
const MEMORY_RESERVE = 0.2;

export interface GroupCoordinatorOptions {
  readonly settings: CoordinatorSettings;
  readonly clock: Clock;
  readonly random: Random;
  readonly sink: LogSink;
  readonly patterns: TopicPatterns;
  /** The newest metadata that this node has applied. */
  readonly image: () => MetadataImage;
  /** The node's metadata may be out of date, so another node may coordinate its groups by now. */
  readonly isStale?: () => boolean;
  /** Have {@link OFFSETS_TOPIC} made; called for every request that misses it, so it must remember that it is at it. */
  readonly ensureOffsetsTopic: () => void;
  /** How an offset commit in a transaction is verified: see `TransactionVerifier` of the handlers. */
  readonly verify: VerifyOffsets;
  readonly rpc: RpcClient;
  readonly askTermStarts: AskTermStarts;
  readonly servesRocketMq?: boolean;
  readonly heap?: Heap;
}

export type VerifyOffsets = (request: {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly adds: boolean;
  readonly partitions: readonly { readonly topic: string; readonly index: number }[];
}) => Promise<readonly number[]>;

export type FoundPartition =
  | { readonly kind: 'here'; readonly partition: CoordinatorPartition }
  /** 14, 15, 16 or 24. */
  | { readonly kind: 'refused'; readonly error: number };

/** What a handler has to know about a request beside its body. */
export interface GroupRequestContext {
  readonly version: number;
  /** Null or empty when the client does not name itself. */
  readonly clientId: string | null;
  /** Address of the client as Kafka shows it: `/127.0.0.1`. */
  readonly clientHost: string;
  /** When the request reached this node; monotonic. Absent: now. */
  readonly receivedAt?: number | undefined;
  /** Absent: all topics. */
  readonly topicFilter?: TopicFilter | undefined;
}

/** UTF-16 units of a client's name that are kept. */
const CLIENT_NAME_LENGTH_MAX = 249;

/** The client's name as groups keep it. No character is cut in two: a half of one could not be written. */
export function clientNameOf({ clientId }: GroupRequestContext): string {
  const name = clientId ?? '';
  return keptName(name, name.slice(0, CLIENT_NAME_LENGTH_MAX).replace(/\p{Surrogate}$/u, '').length);
}

export class GroupCoordinator {
  readonly options: GroupCoordinatorOptions;
  readonly topic: InternalTopic;
  readonly memory: CoordinatorMemory;
  readonly members: MemberMemory;
  readonly rebalances = new RebalanceHistory();
  readonly #codec = new WireCodec();
  readonly #led = new LedPartitions((log) => this.#make(log));

  constructor(options: GroupCoordinatorOptions) {
    this.options = options;
    this.topic = new InternalTopic({
      name: OFFSETS_TOPIC,
      image: options.image,
      ensure: options.ensureOffsetsTopic,
    });
    const { image, clock, sink } = options;
    this.memory = new CoordinatorMemory({
      kind: 'groups',
      topic: OFFSETS_TOPIC,
      reserve: MEMORY_RESERVE,
      image,
      clock,
      sink,
      heap: options.heap,
      led: () => this.partitions(),
    });
    this.members = new MemberMemory(this.memory, clock, () => this.partitions());
  }

  /** For a warning about memory. */
  describeGroups(): string {
    const groups = this.partitions().flatMap((led) => [
      ...led.groups(),
      ...led.consumers.groups(),
      ...led.shares.groups(),
    ]);
    return describeNames(
      groups.length,
      'groups',
      groups.map(({ id }) => id),
    );
  }

  /** This node leads a partition in a (new) term: what an earlier term left is dropped, and the log is read. */
  lead(log: PartitionLog): void {
    this.#led.lead(log);
  }

  #make(log: PartitionLog): CoordinatorPartition {
    const { settings, clock, random, sink, patterns, image, askTermStarts, servesRocketMq = false } = this.options;
    const forked = random.fork(`groups ${log.partition} ${log.term}`);
    const [codec, topics] = [this.#codec, () => topicsView(image())];
    const around = { settings, clock, random: forked, sink, codec, patterns, topics, losses: { image, askTermStarts } };
    const mayBeRocketMq = (group: string, stored: NamedOffset): boolean =>
      suggestsRocketMq(image(), servesRocketMq, group, stored);
    return new CoordinatorPartition({
      log,
      ...around,
      mayBeRocketMq,
      rebalances: this.rebalances,
      memory: this.memory,
    });
  }

  /** This node does not lead the partition any more, or not in `term`. Does nothing when a later term has begun already. */
  resign(partition: number, term: Term): void {
    this.#led.resign(partition, term);
  }

  /** Ends all; every waiting request is answered with 16. */
  close(): void {
    this.#led.close();
  }

  /** Applied metadata says that the topic was deleted: offsets in it are deleted too. */
  topicDeleted(name: string, topicId: string): void {
    for (const partition of this.#led.all()) partition.topicDeleted(name, topicId);
  }

  /** Applied metadata says that a partition's log may have become shorter. */
  onLossTerm(): void {
    for (const partition of this.#led.all()) partition.lowering.search();
  }

  /** What a commit must store, so that it is known to be from after the partition's losses so far. */
  lossTermOf(topicId: string, index: number): number | undefined {
    return lastLossTerm(this.options.image().topicsById.get(topicId)?.partitions[index]);
  }

  /** A marker is committed in a partition of {@link OFFSETS_TOPIC} that this node leads. */
  transactionEnded(partition: number, marker: LogMarker): void {
    this.#led.get(partition)?.transactionEnded(marker);
  }

  /** The partitions led here, in the order in which they came. */
  partitions(): readonly CoordinatorPartition[] {
    return this.#led.all();
  }

  /** Number of the partition of `groupId`; null when the topic does not exist (it is then asked for). */
  partitionOf(groupId: string): number | null {
    return this.topic.partitionOf(groupId);
  }

  /** The coordinator of `groupId` when it is here and ready. Kafka lets offsets be stored under the empty id: `emptyAllowed`. */
  find(groupId: string, emptyAllowed: boolean): FoundPartition {
    const invalid = invalidGroupId(groupId, emptyAllowed, this.options.settings.groupIdLengthMax);
    if (invalid !== null) return { kind: 'refused', error: ERROR_CODES.INVALID_GROUP_ID.code };
    return this.#led.find(this.partitionOf(groupId));
  }

  /** Like {@link find}, for a request that would report an unknown group as missing. */
  findExisting(groupId: string, emptyAllowed: boolean): FoundPartition {
    const found = this.find(groupId, emptyAllowed);
    if (found.kind === 'refused' || this.options.isStale?.() !== true) return found;
    const { partition } = found;
    const group = partition.group(groupId) ?? partition.consumers.group(groupId) ?? partition.shares.group(groupId);
    return group === null ? { kind: 'refused', error: ERROR_CODES.COORDINATOR_NOT_AVAILABLE.code } : found;
  }

  /** Name and id of a topic of a request: requests carry the one or (from some version on) the other. Null: unknown here. */
  resolveTopic(
    name: string,
    topicId: string,
    byId: boolean,
  ): { readonly name: string; readonly id: string; readonly partitions: number } | null {
    const image = this.options.image();
    const topic = byId ? image.topicsById.get(topicId) : image.topicsByName.get(name);
    return topic === undefined ? null : { name: topic.name, id: topic.id, partitions: topic.partitions.length };
  }
}

/** Why `groupId` cannot be one, or null. */
export function invalidGroupId(groupId: string, emptyAllowed: boolean, lengthMax: number): string | null {
  if (groupId === '' && !emptyAllowed) return 'a group id must not be empty';
  if (groupId.length > lengthMax) return `a group id has at most ${lengthMax} characters, not ${groupId.length}`;
  return null;
}
