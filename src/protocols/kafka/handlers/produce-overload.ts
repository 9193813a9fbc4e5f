/**
 * Refuses batches that have waited too long for the scheduler, before their records are decoded.
 *
 * A client that times out sends its batch again, so a node that appends stale batches spends its time on duplicates. No later batch
 * may overtake a refused one. The partition's `RefusedBatches` sees to that for an idempotent producer. Any other producer's
 * connection appends nothing more, and closes after its responses.
 */
import { BATCH_HEADER_SIZE, readBatchHeader } from '../../../../storage/batch/index.ts';
import type { PartitionRefusal } from '../../../partition/index.ts';
import type { RequestContext } from '../server/index.ts';

/** The rest of a request's time is needed to replicate it and to respond. */
const WAIT_SHARE = 1 / 2;
/** A shorter wait is no overload, whatever the request's timeout. */
const WAIT_MS_MIN = 250;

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

/** @param timeoutMs how long the request may take; Infinity if it wants no acknowledgement */
export function refuseOverload({ backlog }: RequestContext, timeoutMs: number, batch: Buffer): PartitionRefusal | null {
  if (backlog === undefined) return null;
  if (backlog.sends.areStopped) return STOPPED;
  const waitedMs = backlog.budget.waitedMs - backlog.waitedMsBefore;
  if (waitedMs <= Math.max(WAIT_MS_MIN, timeoutMs * WAIT_SHARE)) return null;
  backlog.sends.areStopped = !isSequenced(batch);
  return { kind: 'overloaded', reason: `the node is overloaded: the batch waited ${Math.round(waitedMs)} ms; retry` };
}
