/** Hosted replicas whose log files have not been checked since the start. See "Idle partitions" in docs/internals/replication.md. */
import type { GroupId } from '../../raft/index.ts';
import { forEachConcurrently, RECOVERY_CONCURRENCY } from '../../storage/index.ts';
import type { ReplicaLog } from '../../storage/index.ts';

export class UncheckedLogs {
  readonly #onChecked: (group: GroupId) => void;
  readonly #logs = new Map<GroupId, ReplicaLog>();
  #isCheckingAll = false;

  /** `onChecked` is not called after `delete`. */
  constructor(onChecked: (group: GroupId) => void) {
    this.#onChecked = onChecked;
  }

  get size(): number {
    return this.#logs.size;
  }

  has(group: GroupId): boolean {
    return this.#logs.size > 0 && this.#logs.has(group);
  }

  add(log: ReplicaLog): void {
    this.#logs.set(log.group, log);
  }

  delete(group: GroupId): void {
    this.#logs.delete(group);
  }

  clear(): void {
    this.#logs.clear();
  }

  async check(group: GroupId): Promise<void> {
    await this.#logs.get(group)?.check();
    if (this.#logs.delete(group)) this.#onChecked(group);
  }

  /** A few at a time, so that a log which is needed does not wait for the others. */
  async checkAll(): Promise<void> {
    if (this.#isCheckingAll) return;
    this.#isCheckingAll = true;
    await forEachConcurrently([...this.#logs.keys()], RECOVERY_CONCURRENCY, (group) => this.check(group));
    this.#isCheckingAll = false;
  }
}
