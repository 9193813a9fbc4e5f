/**
 * The leader's side of a publish stream: appends each batch and reports its outcome, in order. Nothing is appended after a failed
 * batch, because a partition accepts any sequence number from a producer that it does not know.
 */
import type { BatchFit } from '../../message/index.ts';
import { refusesSends } from '../../partition/index.ts';
import type { Partition, PartitionRefusal, ProduceOutcome } from '../../partition/index.ts';
import type { ServerStream } from '../../replication/rpc/index.ts';
import type { QueueEngine } from '../engine/index.ts';
import type { LeaderMethod, StreamHandler } from './relay/router.ts';
import { queueError } from './result.ts';
import type { QueueError } from './result.ts';

/** See `BatchOrigin` for `placedAmong`. */
export type PublishedBatch = Uint8Array | { readonly batch: Uint8Array; readonly placedAmong: number };

export const PUBLISH: LeaderMethod<null, PublishedBatch, BatchOutcome> = { name: 'publish' };
/** Batches are checked like those of this Produce version. */
export const PRODUCE_VERSION = 11;

export type BatchOutcome =
  | { readonly kind: 'committed'; readonly base: number }
  | {
      readonly kind: 'refused';
      readonly error: QueueError;
      /** The indexes of those at fault; empty if it is the whole batch. */
      readonly records: readonly number[];
      /** Set by a full queue. */
      readonly fit?: BatchFit | null;
      /** No earlier attempt with this batch was appended either. */
      readonly isFinal?: boolean;
      /** The log lacks earlier batches of this producer, as after an unclean election. Nothing is wrong with this one. */
      readonly isOutOfOrder?: boolean;
    };

export function errorOfRefusal(refusal: PartitionRefusal): QueueError {
  const kind: string = refusal.kind;
  const reason = 'reason' in refusal ? refusal.reason : kind.replaceAll('-', ' ');
  if (kind === 'too-large' || kind === 'larger-than-segment') return queueError('too-large', reason);
  if (kind === 'queue-full') return { ...queueError('full', reason), isLengthLimit: true };
  if (refusal.kind === 'stale-partition-count')
    return { ...queueError('conflict', reason), partitionCount: refusal.partitions };
  if (kind === 'read-only') return queueError('conflict', reason);
  const isFinal = kind.startsWith('invalid-') || ['corrupt', 'out-of-order-sequence', 'producer-fenced'].includes(kind);
  return queueError(isFinal ? 'invalid' : 'unavailable', reason);
}

/**
 * Whether a batch that is not in this log can no longer return from the log of an earlier leader. That holds once a record of this
 * term is committed.
 */
async function isLogFinal(partition: Partition, queues: QueueEngine): Promise<boolean> {
  if (partition.highWatermark > (partition.leading?.termStart ?? Infinity)) return true;
  return (await queues.leader(partition)?.confirmLeadership()) === true;
}

type Outcome = ProduceOutcome & { readonly isFinal?: boolean };

function report(stream: ServerStream<BatchOutcome, QueueError>, partition: Partition, outcome: Outcome): void {
  if (outcome.kind === 'acknowledged') return stream.send({ kind: 'committed', base: outcome.base });
  const error = errorOfRefusal(outcome);
  if (error.code === 'unavailable')
    return stream.end(partition.leading !== null && refusesSends(partition) ? { ...error, isDiskFull: true } : error);
  const records = 'records' in outcome ? outcome.records : [];
  const fit = outcome.kind === 'queue-full' ? outcome.fit : null;
  const isOutOfOrder = outcome.kind === 'out-of-order-sequence';
  stream.send({ kind: 'refused', error, records, fit, isFinal: outcome.isFinal === true, isOutOfOrder });
}

export function servePublish(queues: () => QueueEngine): StreamHandler<null, PublishedBatch, BatchOutcome> {
  return (partition, _request, stream) => {
    const waiting: { outcome: Outcome | null }[] = [];
    let hasFailed = false;
    const origin = {
      internal: false,
      version: PRODUCE_VERSION,
      isVerified: true,
      isWithdrawn: () => hasFailed,
    } as const;
    const finish = (slot: (typeof waiting)[number], result: Outcome): void => {
      slot.outcome = result;
      for (let outcome = waiting[0]?.outcome; outcome; outcome = waiting[0]?.outcome) {
        waiting.shift();
        report(stream, partition, outcome);
      }
    };
    return {
      onMessage: (sent) => {
        const [batch, from] =
          'batch' in sent ? [sent.batch, { ...origin, placedAmong: sent.placedAmong }] : [sent, origin];
        const slot: (typeof waiting)[number] = { outcome: null };
        waiting.push(slot);
        partition.produce(Buffer.from(batch.buffer, batch.byteOffset, batch.length), 'all', from, (outcome) => {
          hasFailed ||= outcome.kind !== 'acknowledged';
          // Only the length and the partition count are checked after the duplicate check. A batch that is too large now
          // may be in the log already.
          if (outcome.kind !== 'queue-full' && outcome.kind !== 'stale-partition-count') return finish(slot, outcome);
          void isLogFinal(partition, queues()).then((isFinal) => finish(slot, { ...outcome, isFinal }));
        });
      },
      onAbort: () => {
        hasFailed = true;
      },
    };
  };
}
