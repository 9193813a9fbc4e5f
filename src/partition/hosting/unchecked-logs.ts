/** Hosted replicas whose log files have not been checked since the start. See "Unchecked logs" in docs/internals/replication.md. */
import type { GroupId } from '../../../raft/index.ts';
import { forEachConcurrently, RECOVERY_CONCURRENCY } from '../../../storage/index.ts';
import type { BackgroundLoads } from '../producers/background-loads.ts';
import type { Partition } from '../partition.ts';

export class UncheckedLogs {
  readonly #loads: BackgroundLoads;
  readonly #onChecked: (group: GroupId) => void;
  readonly #partitions = new Map<GroupId, Partition>();
  #isCheckingAll = false;

  constructor(loads: BackgroundLoads, onChecked: (group: GroupId) => void) {
    this.#onChecked = onChecked;
    this.#loads = loads;
  }

  get size(): number {
    return this.#partitions.size;
  }

  has(group: GroupId): boolean {
    return this.#partitions.has(group);
  }

  add(partition: Partition): void {
    this.#partitions.set(partition.replica.group, partition);
  }

  delete(group: GroupId): void {
    this.#partitions.delete(group);
  }

  async check(group: GroupId): Promise<void> {
    const partition = this.#partitions.get(group);
    if (partition === undefined) return;
    await partition.replica.log.check();
    if (this.#partitions.delete(group)) this.#loads.add(partition.producers);
    this.#onChecked(group);
  }

  /** A few at a time, so that a log which is needed does not wait for the others. */
  async checkAll(): Promise<void> {
    if (this.#isCheckingAll) return;
    this.#isCheckingAll = true;
    await forEachConcurrently([...this.#partitions.keys()], RECOVERY_CONCURRENCY, (group) => this.check(group));
    this.#isCheckingAll = false;
  }
}
