/**
 * Commits the positions of one assignment of a group member: by time, and in the transactions of `atomically`.
 *
 * The commit that reaches the coordinator last counts. A partition therefore has one commit under way at a time, and a request
 * that may still arrive is fenced by joining the group as a new member, which then reads the positions again.
 */
import { ClientError } from '../../client-error.ts';
import { REBALANCE_TIMEOUT_MS } from '../../group-membership.ts';
import type { GroupMembership } from '../../group-membership.ts';
import type { KafkaClient } from '../../kafka-client.ts';
import { partitionName } from '../../leader-requests.ts';
import { countMetadata } from '../../partition-counts.ts';
import type { CommitPosition } from '../../queue/commit-call.ts';
import { CommitError } from '../../queue/commit-error.ts';
import { positionRefused } from './handler-call.ts';
import type { Failure, PositionOwner } from './handler-call.ts';
import type { PartitionRunner } from './partition-runner.ts';
import type { RunningCalls } from './running-calls.ts';
import type { ErrorListener } from './topic-types.ts';
import type { Wakeup } from '../wakeup.ts';

const COMMIT_INTERVAL_MS = 250;

export interface PositionsContext {
  readonly kafka: KafkaClient;
  readonly member: GroupMembership;
  readonly wakeup: Wakeup;
  readonly onError: ErrorListener;
  readonly running: RunningCalls;
  /** By topic, the partition count to store with each commit. */
  readonly counts: ReadonlyMap<string, number>;
  isReading(): boolean;
  isStopping(): boolean;
}

export class GroupPositions {
  readonly #context: PositionsContext;
  readonly #runners: readonly PartitionRunner[];
  readonly #credentials: GroupMembership['credentials'];
  /** The handover waits for their handlers, and not for those that are left from an earlier assignment. */
  readonly #started = new Set<PartitionRunner>();
  readonly #inTransaction = new Set<PartitionRunner>();
  /** Moved by a seek, and not yet part of a commit. */
  readonly #sought = new Set<PartitionRunner>();
  /** Those of the plain commit that is under way, and whether a seek had moved them. */
  #committing = new Map<PartitionRunner, boolean>();
  #hasEnded = false;

  constructor(context: PositionsContext, runners: readonly PartitionRunner[]) {
    this.#context = context;
    this.#runners = runners;
    this.#credentials = context.member.credentials;
  }

  /** For a runner that starts. */
  ownerOf(runner: PartitionRunner): PositionOwner {
    this.#started.add(runner);
    return {
      begin: (offset) => this.#begin(runner, offset),
      end: (offset, failure) => this.#end(runner, offset, failure),
    };
  }

  onSought(runner: PartitionRunner): void {
    this.#sought.add(runner);
  }

  isSeekCommitted(runner: PartitionRunner): boolean {
    return !this.#sought.has(runner) && this.#committing.get(runner) !== true;
  }

  /** Commits by time and when a partition has caught up, until reading has ended and the last handlers are committed. */
  async commitUntilHandover(): Promise<void> {
    const context = this.#context;
    const { kafka, member, wakeup } = context;
    const { clock } = kafka.ports;
    let readAt = clock.now();
    // A call that has outlasted an earlier handover would only stop the whole group for another five minutes.
    const isLate = (): boolean => clock.now() - readAt > REBALANCE_TIMEOUT_MS || context.running.areAllLeftOver();
    const isOver = (): boolean =>
      !context.isReading() && ([...this.#started].every(({ isIdle }) => isIdle) || (!context.isStopping() && isLate()));
    const isDue = (): boolean =>
      isOver() || this.#runners.some((runner) => (runner.isIdle || this.#sought.has(runner)) && this.#hasMoved(runner));
    try {
      for (let isLast = false; !isLast;) {
        await wakeup.until(isDue, COMMIT_INTERVAL_MS);
        if (!member.isMember || kafka.closed) return;
        if (context.isReading()) readAt = clock.now();
        isLast = isOver();
        await this.#commit();
      }
    } finally {
      this.#hasEnded = true;
      if (this.#inTransaction.size > 0) member.fence();
      context.running.onHandover();
      for (const runner of this.#sought) runner.onSeekAbandoned();
    }
  }

  /** A position in a deleted topic would skip records of its successor. */
  #hasMoved(runner: PartitionRunner): boolean {
    return (
      (runner.position !== runner.committed || this.#sought.has(runner)) &&
      runner.lookup === null &&
      !this.#inTransaction.has(runner) &&
      this.#context.kafka.metadata.topics.get(runner.topic)?.id === runner.topicId
    );
  }

  #metadataOf(topic: string): string {
    return countMetadata(this.#context.counts.get(topic) ?? 0);
  }

  async #commit(): Promise<void> {
    const { member, wakeup, onError } = this.#context;
    const runners = this.#runners.filter((runner) => this.#hasMoved(runner));
    if (runners.length === 0) return;
    const offsets = runners.map(({ topic, topicId, partition, position: offset }) => ({
      topic,
      topicId,
      partition,
      offset,
      metadata: this.#metadataOf(topic),
    }));
    this.#committing = new Map(runners.map((runner) => [runner, this.#sought.delete(runner)]));
    for (const runner of runners) runner.onCommitSent(runner.position);
    let isCommitted = false;
    try {
      isCommitted = await member.commit(offsets);
      if (isCommitted) for (const [at, runner] of runners.entries()) runner.onCommitted(offsets[at]?.offset ?? null);
    } catch (error) {
      if (!(error instanceof ClientError) || !error.retriable) throw error;
      onError(error);
      await wakeup.wait(COMMIT_INTERVAL_MS);
    } finally {
      for (const [runner, wasSought] of this.#committing) if (wasSought && !isCommitted) this.#sought.add(runner);
      this.#committing = new Map();
      wakeup.notify();
    }
  }

  async #begin(runner: PartitionRunner, offset: number): Promise<CommitPosition> {
    const { kafka, member, wakeup } = this.#context;
    const { topic, topicId, partition } = runner;
    this.#inTransaction.add(runner);
    while (this.#committing.has(runner)) await wakeup.wait();
    if (!this.#hasEnded && member.hasLostCommit) member.fence();
    const isLost = this.#hasEnded || !member.isMember || kafka.closed;
    if (!isLost && !runner.isMoved && topicId !== null)
      return { ...this.#credentials, topic, topicId, partition, offset, metadata: this.#metadataOf(topic) };
    const reason = isLost ? 'is being reassigned' : 'was moved by a seek';
    throw positionRefused(`${partitionName(runner)} ${reason}`);
  }

  #end(runner: PartitionRunner, offset: number, failure: Failure | null): void {
    const { member, wakeup } = this.#context;
    this.#inTransaction.delete(runner);
    if (failure === null) runner.advanceTo(offset);
    if (this.#hasEnded) return;
    if (failure === null) runner.onCommitted(offset);
    else if (!(failure.error instanceof CommitError && failure.error.outcome === 'aborted')) member.fence();
    if (this.#sought.has(runner) || !member.isMember) wakeup.notify();
  }
}
