/**
 * Gets a queue's leader past a hole that stops its index and that no replica can fill. See docs/internals/gaps.md.
 *
 * An index that read the range before the damage is the last copy of its schedules and ids. So the replica with the furthest index
 * leads, and retention or an erasure gives up only what no index has read, or what the leader has logged again.
 */
import type { NodeId } from '../../../raft/index.ts';
import { isName, isWhole } from '../../../storage/index.ts';
import type { ControllerClient } from '../../cluster/controller/index.ts';
import { isInRacks, PREFERRED_RACKS, preferredRacks } from '../../cluster/metadata/index.ts';
import type { MetadataImage, Partition as PartitionRecord } from '../../cluster/metadata/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';
import { defineMethod, hasFields } from '../../replication/rpc/index.ts';
import type { Rpc } from '../../replication/rpc/index.ts';
import { REQUEST_TIMEOUT } from '../hosting/controller-requests.ts';
import type { Hosting } from '../hosting/hosting.ts';
import type { Partition } from '../partition.ts';
import type { GapRecovery, Release } from './gap-recovery.ts';

/** Null: the replica is offline, or its index is being loaded. */
const INDEXED_END = defineMethod<Pick<PartitionRecord, 'topicId' | 'index'>, number | null>('loss.indexed-end', {
  timeoutMs: 5000,
  isRequest: hasFields({ topicId: isName, index: isWhole }),
});

export interface QueueHolesPorts {
  readonly self: { readonly node: NodeId };
  readonly client: Pick<ControllerClient, 'ask'>;
  readonly sink: LogSink;
  readonly rpc: Pick<Rpc, 'call' | 'serve'>;
  readonly hosting: Pick<Hosting, 'partition'>;
  readonly recovery: Pick<GapRecovery, 'release'>;
  readonly image: () => MetadataImage;
}

interface FollowerIndex {
  readonly node: NodeId;
  /** Null: unknown. */
  readonly end: number | null;
}

export class QueueHoles {
  readonly #ports: QueueHolesPorts;

  constructor(ports: QueueHolesPorts) {
    this.#ports = ports;
    const { rpc, hosting } = ports;
    rpc.serve(INDEXED_END, ({ topicId, index }) => hosting.partition(topicId, index)?.queueHooks?.indexedEnd ?? null);
  }

  /** Resolves to whether a follower with a further index was asked to lead. The next failed repair repeats a request that fails. */
  async handOver(partition: Partition): Promise<boolean> {
    const { client, sink } = this.#ports;
    const [stop, record] = [stoppedAt(partition), this.#recordOf(partition)];
    if (stop === null || record === undefined || record.reassignment !== undefined) return false;
    const [best] = (await this.#followerIndexes(record))
      .filter(({ node, end }) => (end ?? 0) > stop && record.isr.includes(node))
      .sort((a, b) => (b.end ?? 0) - (a.end ?? 0));
    if (best === undefined) return false;
    const place = { topic: partition.id.topic, partition: record.index };
    // It must be the preferred replica, or the balancer would move the leadership back.
    if (record.replicas[0] !== best.node) {
      sink.log('warn', 'the queue index waits at damage: preferring another replica', { ...place, replica: best.node });
      const replicas = [best.node, ...record.replicas.filter((node) => node !== best.node)];
      const partitions = [{ ...place, replicas, expected: { topicId: record.topicId, version: record.version } }];
      const command = { kind: 'reassign-partitions', partitions, allowReplicationFactorChange: false } as const;
      await client.ask(command, REQUEST_TIMEOUT, 'repeatable');
    }
    await this.#preferRackOf(best.node, place.topic);
    await client.ask(
      { kind: 'elect-leaders', election: 'preferred', partitions: [place] },
      REQUEST_TIMEOUT,
      'repeatable',
    );
    return true;
  }

  /** Availability comes before the preferred racks. A node without a rack ends the queue's preference. */
  async #preferRackOf(node: NodeId, name: string): Promise<void> {
    const { client, image, sink } = this.#ports;
    const racks = preferredRacks(image(), image().topicsByName.get(name));
    if (racks.length === 0 || isInRacks(image(), racks, node)) return;
    const rack = image().brokers.get(node)?.rack ?? null;
    const value = rack === null ? '' : [...racks, rack].join(',');
    sink.log('warn', `the queue index waits at damage: changing ${PREFERRED_RACKS}`, { topic: name, value });
    const changes = [{ key: PREFERRED_RACKS, operation: 'set', value } as const];
    const resources = [{ resource: { kind: 'topic', name }, replaceAll: false, changes } as const];
    await client.ask({ kind: 'alter-configs', resources, validateOnly: false }, REQUEST_TIMEOUT, 'repeatable');
  }

  /** A fanout moves its log start only when its index has read the whole log. Call this while every replica lacks the holes. */
  async expire(partition: Partition, wallNow: number): Promise<void> {
    if (partition.settings.queue !== 'subscriptions') return;
    const target = (): number => partition.replica.log.retentionTarget(wallNow, partition.highWatermark) ?? 0;
    await this.#release(partition, 'expired', target);
  }

  /** Before a queue is purged and erased, on the same condition. False: it needs an operator. True: look at its leader again. */
  async beforeErasure(partition: Partition): Promise<boolean> {
    if (await this.handOver(partition)) return true;
    const isReleased = await this.#release(partition, 'erased', () => partition.highWatermark);
    return isReleased || this.#recordOf(partition)?.reassignment !== undefined;
  }

  async #release(partition: Partition, cause: Release['cause'], target: () => number): Promise<boolean> {
    const { id, leading, replica, queueHooks } = partition;
    if (leading === null || queueHooks === null || partition.isHeld) return false;
    const [end, stop] = [target(), stoppedAt(partition)];
    const { integrity } = replica.log;
    // A gap below the index's end rebuilds the index, which would then stop at any later hole.
    const isDue = (): boolean => integrity.holes.every((hole) => hole.end <= end || hole.base > (stop ?? Infinity));
    if (!isDue() || !integrity.holes.some((hole) => queueHooks.waitsAt(hole))) return false;
    const confirm: Release['confirm'] = async ({ gaps, withheld }) => {
      const gapEnd = gaps.at(-1)?.end;
      if (gapEnd === undefined || !isDue() || (cause === 'erased' && withheld.length > 0)) return false;
      // Repeated state in the same segment would make it young again.
      if (stop === null && (replica.log.closedSegmentEnds().at(-1) ?? 0) < gapEnd) await replica.log.roll();
      const isKept = await (stop === null ? queueHooks.repeatState(gapEnd) : this.#isFurthest(partition, stop));
      return isKept && stoppedAt(partition) === stop && !partition.isHeld && gapEnd <= target();
    };
    const known = integrity.holes.length;
    const release = { cause, base: stop ?? 0, end, skipsVerify: stop !== null, confirm };
    const outcome = await this.#ports.recovery.release(partition, release);
    if (outcome?.kind !== 'refused' || integrity.holes.length !== known) return true;
    const fields = { topic: id.topic, partition: id.index, reason: outcome.error };
    this.#ports.sink.log('warn', `${cause} damage cannot be given up yet`, fields);
    return false;
  }

  async #isFurthest(partition: Partition, stop: number): Promise<boolean> {
    const record = this.#recordOf(partition);
    return (
      record !== undefined && (await this.#followerIndexes(record)).every(({ end }) => end !== null && end <= stop)
    );
  }

  #followerIndexes({ topicId, index, replicas }: PartitionRecord): Promise<readonly FollowerIndex[]> {
    const { rpc, self } = this.#ports;
    const ask = async (node: NodeId): Promise<FollowerIndex> => ({
      node,
      end: (await rpc.call(node, INDEXED_END, { topicId, index })).value ?? null,
    });
    return Promise.all(replicas.filter((node) => node !== self.node).map(ask));
  }

  #recordOf({ id }: Partition): PartitionRecord | undefined {
    return this.#ports.image().topicsById.get(id.topicId)?.partitions[id.index];
  }
}

/** Where a leader's index waits in a hole, or null. */
function stoppedAt({ leading, queueHooks, replica }: Partition): number | null {
  const at = leading === null ? null : (queueHooks?.indexedEnd ?? null);
  return at !== null && replica.log.integrity.holes.some(({ base, end }) => base <= at && at < end) ? at : null;
}
