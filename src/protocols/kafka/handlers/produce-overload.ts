/**
 * Drops the batches of a client that has given up, before their records are decoded.
 *
 * A client that times out closes its connection and sends its batches again, so a node that appended every stale batch would never
 * catch up. A client that is still connected is never refused for its wait. A request's timeout is only its wait for replicas, and
 * kafkajs lets later sends overtake a refused one, with idempotence too.
 */
import { Scheduler } from '../../../../storage/index.ts';
import type { Steps } from '../../../../storage/index.ts';
import type { Partition, PartitionRefusal, SequencedBatch } from '../../../partition/index.ts';
import type { RequestContext } from '../server/index.ts';
import type { BrokerView } from './broker-view.ts';

/** The default request timeout of most clients. One that has left after a shorter wait may have sent and exited. */
const ABANDONED_MS = 30_000;

interface Send {
  readonly broker: BrokerView;
  readonly context: RequestContext;
  /** False for acks=0, which its client never sends again. */
  readonly isRetried: boolean;
}

const ABANDONED = {
  kind: 'overloaded',
  reason: `the node is overloaded: a batch waited for more than ${ABANDONED_MS} ms, and its client has disconnected`,
} as const;

/** The connection's later batches are dropped too, so that none overtakes this one. */
export function refuseOverload({ broker, context, isRetried }: Send): PartitionRefusal | null {
  const { backlog } = context;
  if (backlog === undefined || !isRetried) return null;
  const { budget, waitedMsBefore, sends } = backlog;
  if (!sends.areStopped && !(context.isGone?.() === true && budget.waitedMs - waitedMsBefore > ABANDONED_MS))
    return null;
  if (!sends.areStopped) sends.stop(ABANDONED.reason);
  Scheduler.of(broker.clock).stats.refused += 1;
  return ABANDONED;
}

/** True for a batch that its client has left behind and has sent again, if that copy has been appended first. */
export function isStaleCopy({ context }: Send, partition: Partition, batch: SequencedBatch | null): boolean {
  if (batch === null || context.isGone?.() !== true || !partition.producers.ready) return false;
  const checked = partition.producers.state.check(batch);
  return checked.kind === 'duplicate' || (checked.kind === 'out-of-order' && batch.lastSequence < checked.expected);
}

/** After its first step, a large batch waits for the large batches of other clients. So it is checked again. */
export function* unlessOverloaded<Result>(send: Send, steps: Steps<Result>): Steps<Result | PartitionRefusal> {
  const first = steps.next();
  if (first.done === true) return first.value;
  yield;
  return refuseOverload(send) ?? (yield* steps);
}
