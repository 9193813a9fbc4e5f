/**
 * Notices that the cluster has lowered a group's commit after a loss (docs/internals/coordinators.md).
 *
 * A fetch finds a truncation by the term of the last record that was read. A partition that was paused, or has read nothing yet,
 * has no such term. Under a new leader it therefore waits until its commit has been read again.
 */
import { ClientError } from '../../client-error.ts';
import { GroupAdmin } from '../../group-admin.ts';
import type { KafkaClient } from '../../kafka-client.ts';
import { partitionName } from '../../leader-requests.ts';
import type { PartitionRunner } from './partition-runner.ts';

export interface LoweringContext {
  readonly kafka: KafkaClient;
  readonly fetcher: KafkaClient;
  readonly group: string;
  readonly onChecked: () => void;
}

function termOf(kafka: KafkaClient, { topic, partition }: PartitionRunner): number {
  return kafka.leaderOf(topic, partition)?.term ?? -1;
}

export class LoweredCommits {
  readonly #context: LoweringContext;
  /** Of the partitions without a record's term: the leader's term in which their positions were valid. */
  readonly #terms = new Map<PartitionRunner, number>();
  #isChecking = false;
  #mustRejoin = false;

  constructor(context: LoweringContext, runners: readonly PartitionRunner[]) {
    this.#context = context;
    for (const runner of runners) this.#terms.set(runner, termOf(context.kafka, runner));
  }

  /** The next assignment starts from the lowered commits. It also meets a failure of the check that cannot be retried. */
  get mustRejoin(): boolean {
    return this.#mustRejoin;
  }

  onRecords(runner: PartitionRunner): void {
    this.#terms.delete(runner);
  }

  /** Its fetches have ended, and the term of its last record is forgotten. */
  onRemoved(runner: PartitionRunner): void {
    if (!this.#terms.has(runner)) this.#terms.set(runner, termOf(this.#context.fetcher, runner));
  }

  /** Starts the check that it waits for. */
  mustWait(runner: PartitionRunner): boolean {
    if (!this.#hasNewLeader(runner)) return false;
    if (!this.#isChecking && !this.#mustRejoin) void this.#check();
    return true;
  }

  #hasNewLeader(runner: PartitionRunner): boolean {
    const known = this.#terms.get(runner);
    return known !== undefined && termOf(this.#context.fetcher, runner) > known;
  }

  async #check(): Promise<void> {
    const { kafka, fetcher, group, onChecked } = this.#context;
    const waiting = [...this.#terms.keys()]
      .filter((runner) => this.#hasNewLeader(runner))
      .map((runner) => ({ runner, committed: runner.committed ?? 0, term: termOf(fetcher, runner) }));
    this.#isChecking = true;
    try {
      const commits = await new GroupAdmin(kafka).offsets(group);
      const offsets = new Map(commits.map((each) => [partitionName(each), each.offset]));
      for (const { runner, committed, term } of waiting)
        if ((offsets.get(partitionName(runner)) ?? committed) < committed) this.#mustRejoin = true;
        else this.#terms.set(runner, term);
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      this.#mustRejoin = !error.retriable;
      if (error.retriable) await kafka.sleep(kafka.backoffMs(1));
    }
    this.#isChecking = false;
    onChecked();
  }
}
