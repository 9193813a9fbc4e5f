/**
 * The kinds of state that clients can make a node remember: what an item costs, and the kind's share of the node's state memory.
 * See docs/internals/state-memory.md.
 */
import type { NodeId } from '../../../raft/index.ts';
import type { MetadataImage } from '../metadata/index.ts';

const KIB = 1024;
/** A twentieth of the state memory. */
const HELD_RESERVE = 1 / 14;

interface KindDefinition {
  /** Completes "no memory for more …". */
  readonly label: string;
  /** Of the state memory. The shares add up to more than 1, so a kind gets its share only while the others leave it. */
  readonly share: number;
  /** Of the share; see {@link kindReserve}. A tenth if absent. */
  readonly reserve?: number;
  /** It is held in buffers. */
  readonly isOffHeap?: true;
  /** Clients work without it, so a full share is no reason for a warning. */
  readonly isCache?: true;
  /** Bytes for each item. */
  readonly costs: Readonly<Record<string, number>>;
  /** How to free some. */
  readonly remedy: string;
}

export const STATE_KINDS = {
  replicas: {
    label: 'topics and queues',
    share: 0.55,
    // Every node pays for `topic` and `partition`. A node with a replica also pays for that.
    costs: {
      topic: 3 * KIB,
      partition: KIB,
      subscription: 512,
      // Of a subscription's name, and of the long values of configs.
      character: 2,
      // Of a filter, compiled for each partition.
      filterCharacter: 64,
      topicReplica: 22 * KIB,
      queueReplica: 60 * KIB,
      subscriptionReplica: 24 * KIB,
      // The least that they take, without any record.
      idleTopicReplica: 15 * KIB,
      idleQueueReplica: 50 * KIB,
      idleSubscriptionReplica: 12 * KIB,
    },
    remedy: 'use fewer partitions, delete unused topics or queues, add nodes',
  },
  groups: {
    label: 'groups and offsets',
    share: 0.25,
    // `record`: of a group, a member or a share partition. `topic`: each one in which a group has offsets.
    costs: { group: 1900, topic: 300, offset: 380, character: 2, record: 1000, recordByte: 5, regexInstruction: 200 },
    remedy: 'delete unused groups',
  },
  configs: {
    label: 'group configs',
    share: 0.01,
    costs: { group: 300, entry: 80, character: 2 },
    remedy: 'delete the configs of unused groups',
  },
  producers: {
    label: 'producers',
    share: 0.08,
    // In each replica, with all five batches.
    costs: { producer: 1000 },
    remedy: 'reuse producers, lower producer.id.expiration.ms',
  },
  transactions: {
    label: 'transactional ids',
    share: 0.1,
    costs: { transactionalId: 650, recordByte: 4 },
    remedy: 'reuse transactional ids, lower transactional.id.expiration.ms',
  },
  aborts: {
    label: 'aborted transactions',
    share: 0.25,
    isOffHeap: true,
    // In each replica that the transaction wrote to. One partition may have fewer, because it saves them all at once, as JSON.
    costs: { abort: 12, abortInOnePartition: 32 },
    remedy: 'fix the producers that keep aborting, shorten the retention of their topics',
  },
  deduplication: {
    label: 'deduplication ids',
    share: 0.3,
    isOffHeap: true,
    // On the leader of partition 0.
    costs: { id: 8 },
    remedy: 'shorten queue.dedupe.window.ms',
  },
  schedules: {
    label: 'schedules',
    share: 0.12,
    costs: { schedule: 4608, storedByte: 2 },
    remedy: 'delete unused schedules',
  },
  routing: {
    label: 'exchanges, bindings, policies, AMQP queues and topic subscriptions',
    share: 0.25,
    // For each byte of `RoutingTable.bytes`.
    costs: { tableByte: 12 },
    remedy: 'delete unused bindings, queues or exchanges, end unused subscriptions',
  },
  schemas: {
    label: 'schemas',
    share: 0.2,
    // For each byte of `SchemaState.bytes`.
    costs: { registryByte: 3 },
    remedy: 'delete unused subjects permanently',
  },
  security: {
    label: 'users, ACLs and quotas',
    share: 0.15,
    costs: { entry: 512, character: 2 },
    remedy: 'delete unused users, ACLs or quotas',
  },
  tiers: {
    label: 'ranges of tiered topics',
    share: 0.1,
    // On every node. `partition`: also a retired tier. `entry`: a range, the start of a term, or a spanning transaction.
    costs: { partition: 600, entry: 270 },
    remedy: 'shorten the retention of tiered topics, raise their segment.ms',
  },
  connections: {
    label: 'connections',
    share: 0.7,
    reserve: HELD_RESERVE,
    // By protocol. An AMQP connection includes one channel.
    costs: { kafka: 8 * KIB, amqp: 20 * KIB, other: 14 * KIB },
    remedy: 'close unused clients, reuse connections',
  },
  consumers: {
    label: 'consumers',
    share: 0.7,
    reserve: HELD_RESERVE,
    // `partition`: on the consumer's node. `attachment`: on each partition's leader, which also compiles the selector.
    costs: { partition: 4 * KIB, attachment: 3584, selectorCharacter: 64 },
    remedy: 'stop unused consumers and workers, use fewer partitions',
  },
  locks: {
    label: 'locked messages',
    share: 0.7,
    reserve: HELD_RESERVE,
    costs: { lock: 360 },
    remedy: 'acknowledge or release what consumers have received, shorten their locks',
  },
  sessions: {
    label: 'fetch sessions',
    share: 0.2,
    isCache: true,
    costs: { partition: 430 },
    remedy: 'close unused consumers',
  },
} as const satisfies Record<string, KindDefinition>;

export type StateKind = keyof typeof STATE_KINDS;

/** A kind's limit in bytes on a node with this much state memory. An unknown size limits nothing. */
export function kindLimit(stateBytes: number | undefined, kind: StateKind): number {
  return stateBytes === undefined ? Infinity : Math.floor(stateBytes * STATE_KINDS[kind].share);
}

/** The part of its share that the other kinds never take, so that a leak of theirs does not stop it. */
export function kindReserve(stateBytes: number, kind: StateKind): number {
  const { reserve = 0.1 }: KindDefinition = STATE_KINDS[kind];
  return Math.floor(kindLimit(stateBytes, kind) * reserve);
}

/** Above this share of the old space, V8 does little but collect garbage. */
const USABLE_SHARE = 0.9;
const EMPTY_NODE_BYTES = 20 << 20;

/** The most state that a heap can hold at all. An unknown size limits nothing. */
export function heapCapacity(oldSpaceBytes: number | undefined): number {
  return (oldSpaceBytes ?? Infinity) * USABLE_SHARE - EMPTY_NODE_BYTES;
}

/** What a node reports as its state memory while its heap is nearly full. It leaves 0 bytes for every kind. */
export const HEAP_SHORT_STATE_BYTES = 1;

/** Undefined: unknown. A shortage of heap ends with its process, so that of a fenced node limits nothing. */
export function nodeStateBytes({ brokers }: Pick<MetadataImage, 'brokers'>, node: NodeId): number | undefined {
  const broker = brokers.get(node);
  const bytes = broker?.settings?.stateBytes;
  return bytes === HEAP_SHORT_STATE_BYTES && broker?.fenced === true ? undefined : bytes;
}

/** The kind's share on a node, whatever the other kinds leave. */
export function nodeShare(image: Pick<MetadataImage, 'brokers'>, node: NodeId, kind: StateKind): number {
  return kindLimit(nodeStateBytes(image, node), kind);
}

export function nodeLimit(image: Pick<MetadataImage, 'brokers'>, node: NodeId, kind: StateKind): number {
  const broker = image.brokers.get(node);
  // What a fenced node held for its clients has ended with its process.
  const lowered = broker?.fenced === true ? undefined : broker?.settings?.loweredLimits?.[kind];
  return Math.min(nodeShare(image, node, kind), lowered ?? Infinity);
}

/** The limit of the smallest registered node, fenced or not. It applies to state that any node may have to hold. */
export function clusterLimit(image: Pick<MetadataImage, 'brokers'>, kind: StateKind): number {
  let limit = Infinity;
  for (const node of image.brokers.keys()) limit = Math.min(limit, nodeLimit(image, node, kind));
  return limit;
}

export function mebibytes(bytes: number): string {
  return `${(bytes / 2 ** 20).toFixed(1)} MiB`;
}

export function memoryRemedy(kind: StateKind): string {
  return `${STATE_KINDS[kind].remedy}, or give the nodes more memory`;
}

/** The message of a refusal, for every protocol. */
export function noMemoryFor(kind: StateKind, limit: number, node?: NodeId): string {
  const where = node === undefined ? '' : ` on node ${node}`;
  const cause = limit <= HEAP_SHORT_STATE_BYTES ? "a node's heap is nearly full" : `limit ${mebibytes(limit)}`;
  return `no memory for more ${STATE_KINDS[kind].label}${where} (${cause}): ${memoryRemedy(kind)}`;
}
