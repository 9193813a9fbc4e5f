/**
 * The leader's side of a publish stream: appends each batch and reports its outcome, in order. Nothing is appended after a failed
 * batch, because a partition accepts any sequence number from a producer that it does not know.
 */
import type { BatchFit } from '../../message/index.ts';
import type { Partition, PartitionRefusal, ProduceOutcome } from '../../partition/index.ts';
import type { QueueEngine } from '../index.ts';
import type { LeaderStream, StreamHandler } from './relay/relay.ts';
import { queueError } from './result.ts';
import type { QueueError } from './result.ts';

export const PUBLISH = 'publish';
/** Batches are checked like those of this Produce version. */
const PRODUCE_VERSION = 11;

export type BatchOutcome =
  | { readonly kind: 'committed'; readonly base: number }
  | {
      readonly kind: 'refused';
      readonly error: QueueError;
      /** The indexes of those at fault; empty if it is the whole batch. */
      readonly records: readonly number[];
      /** From a full queue, which thereby promises that no earlier attempt was appended. Older nodes neither send nor read it. */
      readonly fit?: BatchFit | undefined;
    };

export function errorOfRefusal(refusal: PartitionRefusal): QueueError {
  const kind: string = refusal.kind;
  const reason = 'reason' in refusal ? refusal.reason : kind.replaceAll('-', ' ');
  if (kind === 'too-large' || kind === 'larger-than-segment') return queueError('too-large', reason);
  if (kind === 'queue-full') return queueError('full', reason);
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

function report(stream: LeaderStream<BatchOutcome>, outcome: ProduceOutcome): void {
  if (outcome.kind === 'acknowledged') return stream.send({ kind: 'committed', base: outcome.base });
  const error = errorOfRefusal(outcome);
  if (error.code === 'unavailable') return stream.end(error);
  const records = 'records' in outcome ? outcome.records : [];
  const fit = outcome.kind === 'queue-full' ? (outcome.fit ?? { fits: false, count: 1 }) : undefined;
  stream.send({ kind: 'refused', error, records, fit });
}

export function servePublish(queues: () => QueueEngine): StreamHandler<null, Uint8Array, BatchOutcome> {
  return (partition, _request, stream) => {
    const waiting: { outcome: ProduceOutcome | null }[] = [];
    let hasFailed = false;
    const origin = { internal: false, version: PRODUCE_VERSION, isWithdrawn: () => hasFailed } as const;
    const finish = (slot: (typeof waiting)[number], result: ProduceOutcome): void => {
      slot.outcome = result;
      for (let outcome = waiting[0]?.outcome; outcome; outcome = waiting[0]?.outcome) {
        waiting.shift();
        report(stream, outcome);
      }
    };
    return {
      onMessage: (batch) => {
        const slot: (typeof waiting)[number] = { outcome: null };
        waiting.push(slot);
        partition.produce(Buffer.from(batch.buffer, batch.byteOffset, batch.length), 'all', origin, (outcome) => {
          hasFailed ||= outcome.kind !== 'acknowledged';
          if (outcome.kind !== 'queue-full') return finish(slot, outcome);
          void isLogFinal(partition, queues()).then((isFinal) =>
            finish(slot, isFinal ? outcome : partition.notServing()),
          );
        });
      },
      onAbort: () => {
        hasFailed = true;
      },
    };
  };
}
