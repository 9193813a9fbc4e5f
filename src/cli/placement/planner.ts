/**
 * Plans replica placement over nodes that fail independently; `machine-planner.ts` applies it to workers.
 * In order of priority: each partition spans as many racks as it can, each topic is spread evenly,
 * and all nodes hold equally many replicas. Where several moves would do, the smallest partition moves.
 */
import { present } from '../../../raft/index.ts';

export interface PlanNode {
  readonly node: number;
  readonly rack: string | null;
  /** It may receive replicas. */
  readonly eligible: boolean;
}

export interface PlanPartition {
  readonly topic: string;
  readonly partition: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly bytes: number;
  /** A rebalance counts it, but does not move it. */
  readonly pinned?: boolean;
}

export interface Planned extends PlanPartition {
  target: readonly number[];
}

/** Stands for all topics in the counts. No topic has this name. */
const ALL = '';

export class Planner {
  /** Smallest first. */
  readonly partitions: readonly Planned[];
  readonly eligible: readonly number[];
  readonly #racks: ReadonlyMap<number, string | null>;
  readonly #counts = new Map<string, Map<number, number>>();

  constructor(nodes: readonly PlanNode[], partitions: readonly PlanPartition[]) {
    this.eligible = nodes.filter(({ eligible }) => eligible).map(({ node }) => node);
    this.#racks = new Map(nodes.map(({ node, rack }) => [node, rack]));
    this.partitions = partitions.map((each) => ({ ...each, target: each.replicas })).sort((a, b) => a.bytes - b.bytes);
    for (const each of this.partitions) this.#tally(each, 1);
  }

  /** Replaces the replica on `node`. False if no node can take it. */
  evict(partition: Planned, node: number): boolean {
    const to = this.#bestNewNode(partition, without(partition.target, node));
    if (to !== undefined) this.#assign(partition, replaced(partition.target, node, to));
    return to !== undefined;
  }

  /** False if there are too few nodes. */
  resize(partition: Planned, size: number): boolean {
    while (partition.target.length > size)
      this.#assign(partition, without(partition.target, this.#mostDispensable(partition)));
    while (partition.target.length < size) {
      const to = this.#bestNewNode(partition, partition.target);
      if (to === undefined) return false;
      this.#assign(partition, [...partition.target, to]);
    }
    return true;
  }

  rebalance(): void {
    const topics = new Map<string, Planned[]>(this.partitions.map(({ topic }) => [topic, []]));
    for (const each of this.partitions) {
      this.#spreadOverRacks(each);
      topics.get(each.topic)?.push(each);
    }
    for (let moved = true; moved;) {
      moved = false;
      for (const [topic, partitions] of [...topics, [ALL, this.partitions] as const])
        while (this.#moveOne(topic, partitions)) moved = true;
    }
    for (const partitions of topics.values()) this.#balanceLeaders(partitions, () => true);
    const leads = (topic: string, node: number): number =>
      topics.get(topic)?.filter(({ target }) => target[0] === node).length ?? 0;
    this.#balanceLeaders(this.partitions, (topic, from, to) => leads(topic, from) > leads(topic, to));
  }

  #spreadOverRacks(partition: Planned): void {
    for (;;) {
      const { target, topic } = partition;
      const from = present(
        lowest(target, (node) => [-this.#inRackOf(node, target), -this.#count(topic, node)]),
        'a replica',
      );
      const rest = without(target, from);
      const to = this.#bestNewNode(partition, rest);
      if (to === undefined || this.#inRackOf(to, rest) >= this.#inRackOf(from, rest)) return;
      this.#assign(partition, replaced(target, from, to));
    }
  }

  /** Moves one replica to a node that has at least two fewer within `scope`. */
  #moveOne(scope: string, partitions: readonly Planned[]): boolean {
    const nodes = this.eligible.toSorted(
      (a, b) => this.#count(scope, a) - this.#count(scope, b) || this.#count(ALL, a) - this.#count(ALL, b),
    );
    for (const to of nodes) {
      for (const from of nodes.toReversed()) {
        if (this.#count(scope, from) - this.#count(scope, to) < 2) break;
        const found = partitions.find((each) => this.#mayMove(each, from, to));
        if (found === undefined) continue;
        this.#assign(found, replaced(found.target, from, to));
        return true;
      }
    }
    return false;
  }

  #mayMove({ topic, target, pinned }: Planned, from: number, to: number): boolean {
    if (pinned === true) return false;
    if (target.includes(to) || !target.includes(from) || this.#count(topic, from) <= this.#count(topic, to))
      return false;
    const rest = without(target, from);
    return this.#inRackOf(to, rest) <= this.#inRackOf(from, rest);
  }

  /** Only reorders replicas, which copies nothing. */
  #balanceLeaders(partitions: readonly Planned[], allows: (topic: string, from: number, to: number) => boolean): void {
    const counts = new Map<number | undefined, number>();
    const leads = (node: number | undefined): number => counts.get(node) ?? 0;
    for (const { target } of partitions) counts.set(target[0], leads(target[0]) + 1);
    for (let moved = true; moved;) {
      moved = false;
      for (const each of partitions) {
        const from = present(each.target[0], 'a replica');
        const to = lowest(
          each.target.filter((node) => this.eligible.includes(node)),
          (node) => [leads(node)],
        );
        if (to === undefined || leads(from) - leads(to) < 2 || !allows(each.topic, from, to)) continue;
        each.target = [to, ...without(each.target, to)];
        counts.set(from, leads(from) - 1).set(to, leads(to) + 1);
        moved = true;
      }
    }
  }

  #bestNewNode({ topic, target }: Planned, kept: readonly number[]): number | undefined {
    const free = this.eligible.filter((node) => !target.includes(node));
    return lowest(free, (node) => [this.#inRackOf(node, kept), this.#count(topic, node), this.#count(ALL, node)]);
  }

  #mostDispensable({ topic, target, isr }: Planned): number {
    const rank = (node: number): readonly number[] => [
      Number(isr.includes(node)),
      Number(this.eligible.includes(node)),
      -this.#inRackOf(node, target),
      Number(node === target[0]),
      -this.#count(topic, node),
      -this.#count(ALL, node),
    ];
    return present(lowest(target, rank), 'a replica');
  }

  /** How many of `nodes` are in the rack of `node`. A node without a rack is a rack of its own. */
  #inRackOf(node: number, nodes: readonly number[]): number {
    return nodes.filter((other) => (this.#racks.get(other) ?? other) === (this.#racks.get(node) ?? node)).length;
  }

  #count(scope: string, node: number): number {
    return this.#counts.get(scope)?.get(node) ?? 0;
  }

  #assign(partition: Planned, target: readonly number[]): void {
    this.#tally(partition, -1);
    partition.target = target;
    this.#tally(partition, 1);
  }

  #tally({ topic, target }: Planned, change: number): void {
    for (const scope of [topic, ALL]) {
      const counts = this.#counts.get(scope) ?? new Map<number, number>();
      for (const node of target) counts.set(node, (counts.get(node) ?? 0) + change);
      this.#counts.set(scope, counts);
    }
  }
}

function without(nodes: readonly number[], node: number): readonly number[] {
  return nodes.filter((each) => each !== node);
}

export function replaced(nodes: readonly number[], from: number, to: number): readonly number[] {
  return nodes.map((each) => (each === from ? to : each));
}

/** Ranks are compared element by element. */
export function lowest(nodes: readonly number[], rankOf: (node: number) => readonly number[]): number | undefined {
  return nodes
    .map((node) => ({ node, rank: rankOf(node) }))
    .sort((a, b) => a.rank.reduce((order, value, at) => order || value - (b.rank[at] ?? 0), 0))[0]?.node;
}
