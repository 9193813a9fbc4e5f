/**
 * Finds those of Autopilot's moves that it should cancel, and all moves that have long copied nothing. The planner itself redirects
 * a move to a dead or drained node.
 */
import type { NodeId } from '../../../../raft/index.ts';
import {
  addingReplicas,
  isOnlyBalancing,
  machineOf,
  reassigningPartitions,
  removingReplicas,
} from '../../metadata/index.ts';
import type { Partition, Topic } from '../../metadata/index.ts';
import { candidatesOf } from './situation.ts';
import type { Situation } from './situation.ts';

export interface Cancellation {
  readonly topic: Topic;
  readonly partition: Partition;
  /** Null: the original replicas. */
  readonly kept: readonly NodeId[] | null;
}

export class MoveWatch {
  /** By partition and receiver: the size of the copy, and when it last changed. */
  #copies = new Map<string, { readonly bytes: number; readonly changedAt: number }>();
  readonly #avoidedUntil = new Map<NodeId, number>();
  /** By partition: since when its move has had no leader to copy from, or nothing left to copy. */
  #idleSince = new Map<string, number>();

  /** Such a move may never end, so it must not use up its receiver's limit of copies. */
  isParked(partition: Partition, now: number, stallMs: number): boolean {
    return isIdle(partition) && now - (this.#idleSince.get(keyOf(partition)) ?? now) >= stallMs;
  }

  avoided(now: number): readonly NodeId[] {
    return [...this.#avoidedUntil].filter(([, until]) => until > now).map(([node]) => node);
  }

  /** A receiver whose copy does not change for `stallMs` is avoided for as long again. Balance gives way on `awaited` machines. */
  toCancel(situation: Situation, awaited: readonly number[], now: number, stallMs: number): readonly Cancellation[] {
    const idle = [...situation.image.topicsById.values()].flatMap(reassigningPartitions).filter(isIdle).map(keyOf);
    this.#idleSince = new Map(idle.map((key) => [key, this.#idleSince.get(key) ?? now]));
    const before = this.#copies;
    this.#copies = new Map();
    const hasStalled = (partition: Partition, node: NodeId): boolean => {
      const key = `${keyOf(partition)}/${node}`;
      const [bytes, last] = [situation.reports.sizeOn(node, partition), before.get(key)];
      const changedAt = last?.bytes === bytes ? last.changedAt : now;
      this.#copies.set(key, { bytes, changedAt });
      if (now - changedAt < stallMs) return false;
      this.#avoidedUntil.set(node, now + stallMs);
      return true;
    };
    return [...situation.image.topicsById.values()].flatMap((topic) =>
      reassigningPartitions(topic).flatMap((partition) => {
        if (partition.reassignment?.goal === undefined || partition.leader === null) return [];
        const copying = addingReplicas(partition).filter((node) => !partition.isr.includes(node));
        const stuck = copying.filter((node) => hasStalled(partition, node) || situation.lowOnSpace.includes(node));
        const isAwaited = copying.some((node) => awaited.includes(machineOf(situation.image, node)));
        const givesWay = isAwaited && isOnlyBalancing(situation.image, partition);
        const cancels = stuck.length > 0 || givesWay || (copying.length > 0 && isNeedless(situation, partition));
        return cancels ? [{ topic, partition, kept: keptOf(partition, stuck) }] : [];
      }),
    );
  }
}

function keyOf({ topicId, index }: Partition): string {
  return `${topicId}/${index}`;
}

function isIdle(partition: Partition): boolean {
  return partition.leader === null || addingReplicas(partition).every((node) => partition.isr.includes(node));
}

/** A move that only adds replicas keeps those that are not stuck, unless they would be a quorum of two. */
function keptOf(partition: Partition, stuck: readonly NodeId[]): readonly NodeId[] | null {
  const kept = partition.replicas.filter((node) => !stuck.includes(node));
  const isPair = partition.replication === 'quorum' && kept.length === 2;
  const keepsNew = addingReplicas(partition).some((node) => kept.includes(node));
  return removingReplicas(partition).length === 0 && keepsNew && !isPair ? kept : null;
}

/** The replicas that a repair replaces have caught up first. One whose node is not stable yet may be in a crash loop. */
function isNeedless(situation: Situation, partition: Partition): boolean {
  const { reassignment, isr } = partition;
  if (reassignment?.goal !== 'copies' || reassignment.target.length !== reassignment.original.length) return false;
  const replaced = removingReplicas(partition).filter((node) => reassignment.original.includes(node));
  const candidates = candidatesOf(situation);
  return replaced.every((node) => isr.includes(node) && candidates.includes(node));
}
