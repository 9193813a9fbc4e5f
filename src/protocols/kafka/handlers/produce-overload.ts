/**
 * Refuses batches that have waited too long for the scheduler, before their records are decoded.
 *
 * A client that times out sends its batch again, so a node that appends stale batches spends its time on duplicates. No later batch
 * may overtake a refused one. The partition's `RefusedBatches` sees to that for an idempotent producer. Any other producer's
 * connection appends nothing more, and closes after its responses.
 */
import { BATCH_HEADER_SIZE, readBatchHeader } from '../../../../storage/batch/index.ts';
import { Scheduler } from '../../../../storage/index.ts';
import type { Steps } from '../../../../storage/index.ts';
import type { PartitionRefusal } from '../../../partition/index.ts';
import { schedulerWaitMsMax } from '../../../server/index.ts';
import { waitedMs } from '../server/index.ts';
import type { RequestContext } from '../server/index.ts';
import type { BrokerView } from './broker-view.ts';

interface Send {
  readonly broker: BrokerView;
  readonly context: RequestContext;
  /** How long the request may take; Infinity if it wants no acknowledgement. */
  readonly timeoutMs: number;
}

const STOPPED: PartitionRefusal = {
  kind: 'overloaded',
  reason: 'the node is overloaded and has refused an earlier batch of this connection; retry',
};

/** Without idempotence, kafkajs sends sequence 0 and no producer id. */
function isSequenced(batch: Buffer): boolean {
  if (batch.length < BATCH_HEADER_SIZE) return false;
  const { producerId, baseSequence } = readBatchHeader(batch);
  return producerId >= 0 && baseSequence >= 0;
}

/** Once true, it stays true. */
export function isRefused({ backlog }: RequestContext, timeoutMs: number): boolean {
  return backlog !== undefined && (backlog.sends.areStopped || waitedMs(backlog) > schedulerWaitMsMax(timeoutMs));
}

function refusalOf({ context, timeoutMs }: Send, batch: Buffer): PartitionRefusal | null {
  const { backlog } = context;
  if (backlog === undefined || !isRefused(context, timeoutMs)) return null;
  if (backlog.sends.areStopped) return STOPPED;
  backlog.sends.areStopped = !isSequenced(batch);
  const reason = `the node is overloaded: the batch waited ${Math.round(waitedMs(backlog))} ms; retry`;
  return { kind: 'overloaded', reason };
}

export function refuseOverload(send: Send, batch: Buffer): PartitionRefusal | null {
  const refusal = refusalOf(send, batch);
  if (refusal !== null) Scheduler.of(send.broker.clock).stats.refused += 1;
  return refusal;
}

/** After its first step, a large batch waits for the large batches of other clients. So it is checked again. */
export function* unlessOverloaded<Result>(
  send: Send,
  batch: Buffer,
  steps: Steps<Result>,
): Steps<Result | PartitionRefusal> {
  const first = steps.next();
  if (first.done === true) return first.value;
  yield;
  return refuseOverload(send, batch) ?? (yield* steps);
}
