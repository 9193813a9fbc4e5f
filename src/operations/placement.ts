/** Reads where replicas are, how large they are, and how far reassignments have come. */
import { ClientError, partitionName, ReassignmentAdmin } from '../client/index.ts';
import type { OngoingReassignment, TopicPartition } from '../client/index.ts';
import { API_TABLE } from '../kafka-wire/index.ts';
import type { OperationContext } from './operation-context.ts';

/** `replicas` is where it will be once its reassignment, if any, completes. */
export interface PlacedPartition extends TopicPartition {
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly bytes: number;
  /** The nodes that host it now. */
  readonly hosts: readonly number[];
  readonly leader: number | null;
  readonly ongoing: OngoingReassignment | null;
  /** Bytes that its new replicas already hold. */
  readonly copiedBytes: number;
}

/** A log directory or a reassignment names it, but the listing of topics does not. ACLs filter only that listing. */
export interface UnlistedPartition extends TopicPartition {
  /** As far as they are known. */
  readonly hosts: readonly number[];
  readonly ongoing: OngoingReassignment | null;
}

export interface Placement {
  /** By `partitionName`. */
  readonly partitions: ReadonlyMap<string, PlacedPartition>;
  readonly unlisted: readonly UnlistedPartition[];
  readonly disks: ReadonlyMap<number, Disk | null>;
}

interface Disk {
  /** Negative if unknown. */
  readonly freeBytes: number;
  /** Negative if unknown. */
  readonly totalBytes: number;
  /** By `partitionName`. */
  readonly replicas: ReadonlyMap<string, TopicPartition & { readonly bytes: number }>;
}

export async function readPlacement(access: OperationContext['access']): Promise<Placement> {
  const listed = new Map((await new ReassignmentAdmin(access.kafka).list()).map((each) => [partitionName(each), each]));
  const { topics, brokers } = await access.kafka.refresh(null);
  const disks = new Map(
    await Promise.all([...brokers.keys()].map(async (node) => [node, await readDisk(access, node)] as const)),
  );
  const partitions = new Map<string, PlacedPartition>();
  for (const [topic, known] of topics) {
    for (const { index: partition, replicas: hosts, isr, leader } of known.partitions) {
      const name = partitionName({ topic, partition });
      const sizeOn = (node: number): number => disks.get(node)?.replicas.get(name)?.bytes ?? 0;
      const ongoing = listed.get(name) ?? null;
      const bytes = Math.max(0, ...hosts.map(sizeOn));
      const copiedBytes = (ongoing?.adding ?? []).reduce((sum, node) => sum + Math.min(bytes, sizeOn(node)), 0);
      partitions.set(name, {
        topic,
        partition,
        replicas: ongoing?.target ?? hosts,
        hosts,
        isr,
        leader,
        ongoing,
        bytes,
        copiedBytes,
      });
    }
  }
  return { partitions, unlisted: unlistedIn(partitions, listed, disks), disks };
}

function unlistedIn(
  partitions: Placement['partitions'],
  moves: ReadonlyMap<string, OngoingReassignment>,
  disks: Placement['disks'],
): readonly UnlistedPartition[] {
  const unlisted = new Map<string, UnlistedPartition>();
  const add = (name: string, { topic, partition }: TopicPartition, nodes: readonly number[]): void => {
    if (partitions.has(name)) return;
    const hosts = [...new Set([...(unlisted.get(name)?.hosts ?? []), ...nodes])];
    unlisted.set(name, { topic, partition, hosts, ongoing: moves.get(name) ?? null });
  };
  for (const [name, move] of moves) add(name, move, [...move.target, ...move.removing]);
  for (const [node, disk] of disks) for (const [name, replica] of disk?.replicas ?? []) add(name, replica, [node]);
  return [...unlisted.values()];
}

/** Null if the node does not respond: it counts as down. */
async function readDisk({ kafka, leaderTimeoutMs }: OperationContext['access'], node: number): Promise<Disk | null> {
  try {
    const [directory] = (await kafka.on(node, API_TABLE.describeLogDirs.schema, { topics: null }, 2 * leaderTimeoutMs))
      .results;
    const found = (directory?.topics ?? []).flatMap(({ name, partitions }) =>
      partitions.map((each) => ({ topic: name, partition: each.partitionIndex, bytes: each.partitionSize })),
    );
    const replicas = new Map(found.map((each) => [partitionName(each), each]));
    return { freeBytes: directory?.usableBytes ?? -1, totalBytes: directory?.totalBytes ?? -1, replicas };
  } catch (error) {
    if (error instanceof ClientError && error.retriable) return null;
    throw error;
  }
}
