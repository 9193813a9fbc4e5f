/**
 * Releases the pins that forwarded batches hold on their target's log, by asking each source whether it has settled its batch.
 *
 * Being settled is a committed fact that never changes, so each replica asks for itself. A batch that its successor replaces within
 * one interval is never asked about. No timer runs while nothing is pinned.
 */
import { millis } from '../../../raft/index.ts';
import { isAfter } from '../../message/index.ts';
import type { ForwardId } from '../../message/index.ts';
import type { ForwardMark, Partition } from '../../partition/index.ts';
import { Periodic } from '../../platform/ports/index.ts';
import { ok, queueError } from '../service/index.ts';
import type { PartitionRef, Result } from '../service/index.ts';
import { wasDeleted } from './context.ts';
import type { ForwardingContext } from './context.ts';
import { intentFor } from './intent.ts';

const INTERVAL = millis(1000);
const CALL_TIMEOUT_MS = 5000;
const NOT_LEADER = queueError('unavailable', 'the leader of the source changed');

interface SettledQuery {
  readonly id: ForwardId;
  readonly target: PartitionRef;
}

/** Runs at the source's leader. */
async function isSettled(
  context: ForwardingContext,
  source: Partition,
  { id, target }: SettledQuery,
): Promise<Result<boolean>> {
  const leader = await context.engine.whenLeader(source);
  // A deposed leader may never have seen the intent.
  if (leader === null || (source.leading?.term ?? -1) < id.term) return NOT_LEADER;
  const subscription = leader.subscription(id.group);
  if (subscription === null) return ok(!leader.groups().includes(id.group));
  const intent = intentFor(subscription, target);
  if (intent !== null && !isAfter(intent, id)) return ok(false);
  return (await subscription.commit()) ? ok(true) : NOT_LEADER;
}

export class PinRelease {
  readonly #context: ForwardingContext;
  readonly #ask: (source: PartitionRef, query: SettledQuery, timeoutMs: number) => Promise<Result<boolean>>;
  readonly #pinned = new Set<Partition>();
  readonly #progress = new WeakMap<ForwardMark, 'seen' | 'asking'>();
  readonly #checks: Periodic;

  constructor(context: ForwardingContext) {
    this.#context = context;
    this.#checks = new Periodic(context.clock, INTERVAL, () => this.#check());
    this.#ask = context.queues.leaders.define('forward-settled', (source, query: SettledQuery) =>
      isSettled(context, source, query),
    );
  }

  onPinned(partition: Partition): void {
    this.#pinned.add(partition);
    this.#checks.start();
  }

  close(): void {
    this.#checks.stop();
  }

  #check(): void {
    this.#checks.pause();
    const partitions = [...this.#pinned];
    this.#pinned.clear();
    for (const partition of partitions) {
      const { failed, state } = partition.producers;
      state.forwards.forgetSettled((id) => wasDeleted(this.#context.image(), id.topicId, id.metadataOffset));
      if (failed || state.forwards.unsettled.size === 0) continue;
      this.onPinned(partition);
      for (const mark of state.forwards.unsettled) {
        if (this.#progress.get(mark) === 'seen') void this.#release(partition, mark);
        else if (!this.#progress.has(mark)) this.#progress.set(mark, 'seen');
      }
    }
  }

  async #release(partition: Partition, mark: ForwardMark): Promise<void> {
    const { id } = mark;
    if (wasDeleted(this.#context.image(), id.topicId, id.metadataOffset)) return partition.settleForward(mark);
    this.#progress.set(mark, 'asking');
    const target = { topicId: partition.id.topicId, partition: partition.id.index };
    const result = await this.#ask({ topicId: id.topicId, partition: id.partition }, { id, target }, CALL_TIMEOUT_MS);
    this.#progress.set(mark, 'seen');
    if (result.kind === 'ok' && result.value) partition.settleForward(mark);
  }
}
