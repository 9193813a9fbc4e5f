/**
 * Plans in two steps: which machines hold a partition, then which worker of each. A partition therefore never gets two replicas
 * on one machine, and a replica leaves its machine only if the machines are uneven.
 */
import { present } from '../../../raft/index.ts';
import { lowest, Planner, replaced } from './planner.ts';
import type { Planned, PlanNode, PlanPartition } from './planner.ts';

export interface WorkerNode extends PlanNode {
  readonly machine: number;
}

export class MachinePlanner {
  /** Smallest first. */
  readonly partitions: readonly Planned[];
  readonly #machineIds: ReadonlyMap<number, number>;
  readonly #workers = new Map<number, readonly WorkerNode[]>();
  /** Its nodes are machines. */
  readonly #machines: Planner;
  readonly #onMachines: ReadonlyMap<Planned, Planned>;
  /** Replicas and preferred leaders of each worker, by `countKeys`. */
  readonly #counts = new Map<string, number>();

  constructor(nodes: readonly WorkerNode[], partitions: readonly PlanPartition[]) {
    this.#machineIds = new Map(nodes.map(({ node, machine }) => [node, machine]));
    for (const each of nodes) this.#workers.set(each.machine, [...(this.#workers.get(each.machine) ?? []), each]);
    this.partitions = partitions.map((each) => ({ ...each, target: each.replicas })).sort((a, b) => a.bytes - b.bytes);
    const machinesOf = (ids: readonly number[]): readonly number[] => ids.map((node) => this.#machineOf(node));
    this.#machines = new Planner(
      [...this.#workers].map(([node, workers]) => ({
        node,
        rack: workers[0]?.rack ?? null,
        eligible: workers.some(({ eligible }) => eligible),
      })),
      this.partitions.map((each) => ({ ...each, replicas: machinesOf(each.replicas), isr: machinesOf(each.isr) })),
    );
    this.#onMachines = new Map(
      this.partitions.map((each, at) => [each, present(this.#machines.partitions[at], 'a partition')]),
    );
    for (const each of this.partitions) this.#tally(each, 1);
  }

  /** How many machines may receive replicas. */
  get eligibleMachines(): number {
    return this.#machines.eligible.length;
  }

  changes(): readonly Planned[] {
    return this.partitions
      .filter(({ replicas, target }) => replicas.join() !== target.join())
      .sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1));
  }

  /** Replaces the replica on `node`, which must not be eligible, if possible within its machine. False if no node can take it. */
  evict(partition: Planned, node: number): boolean {
    const machine = this.#machineOf(node);
    const sibling = this.#bestWorker(partition, machine, partition.target[0] === node);
    if (sibling === undefined) return this.#acrossMachines(partition, (each) => this.#machines.evict(each, machine));
    this.#assign(partition, replaced(partition.target, node, sibling));
    return true;
  }

  /** False if there are too few machines. */
  resize(partition: Planned, size: number): boolean {
    return this.#acrossMachines(partition, (each) => this.#machines.resize(each, size));
  }

  rebalance(): void {
    this.#machines.rebalance();
    for (const each of this.partitions) this.#acrossMachines(each, () => true);
    for (const [machine, workers] of this.#workers) if (workers.length > 1) this.#balanceWorkers(machine, workers);
  }

  /** Applies `change` to the partition's machines, and chooses a worker on each new one. */
  #acrossMachines(partition: Planned, change: (onMachines: Planned) => boolean): boolean {
    const onMachines = present(this.#onMachines.get(partition), 'a planned partition');
    const succeeded = change(onMachines);
    const target = onMachines.target.map(
      (machine, at) =>
        partition.target.find((node) => this.#machineOf(node) === machine) ??
        present(this.#bestWorker(partition, machine, at === 0), 'an eligible worker'),
    );
    this.#assign(partition, target);
    return succeeded;
  }

  /** Leaders first: a worker can lead only what it holds, so they are evened out by moving too. The followers even out the rest. */
  #balanceWorkers(machine: number, workers: readonly WorkerNode[]): void {
    const isHere = (node: number | undefined): boolean => node !== undefined && this.#machineOf(node) === machine;
    const balance = (partitions: readonly Planned[], pinsLeaders: boolean): void => {
      const planner = new Planner(
        workers,
        partitions.map((each) => ({
          ...each,
          replicas: each.target.filter(isHere),
          pinned: pinsLeaders && isHere(each.target[0]),
        })),
      );
      planner.rebalance();
      for (const [at, each] of partitions.entries()) {
        const worker = present(planner.partitions[at]?.target[0], 'a worker');
        this.#assign(
          each,
          each.target.map((node) => (isHere(node) ? worker : node)),
        );
      }
    };
    balance(
      this.partitions.filter(({ target }) => isHere(target[0])),
      false,
    );
    balance(
      this.partitions.filter(({ target }) => target.some(isHere)),
      true,
    );
  }

  #bestWorker({ topic }: Planned, machine: number, leads: boolean): number | undefined {
    const eligible = (this.#workers.get(machine) ?? []).filter((each) => each.eligible).map(({ node }) => node);
    return lowest(eligible, (node) => countKeys(topic, node, leads).map((key) => this.#counts.get(key) ?? 0));
  }

  #machineOf(node: number): number {
    return this.#machineIds.get(node) ?? node;
  }

  #assign(partition: Planned, target: readonly number[]): void {
    this.#tally(partition, -1);
    partition.target = target;
    this.#tally(partition, 1);
  }

  #tally({ topic, target }: Planned, change: number): void {
    for (const key of target.flatMap((node, at) => countKeys(topic, node, at === 0)))
      this.#counts.set(key, (this.#counts.get(key) ?? 0) + change);
  }
}

/** The counts that a replica adds to, most important first. */
function countKeys(topic: string, node: number, leads: boolean): readonly string[] {
  const scopes = [`${node} ${topic}`, `${node}`];
  return leads ? [...scopes.map((scope) => `leaders ${scope}`), ...scopes] : scopes;
}
