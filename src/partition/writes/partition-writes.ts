/**
 * What is written to a partition at its leader, and who waits for it.
 *
 * ```
 *  produce ─▶ check batch ─▶ check sequence ─▶ (transaction begins: verify) ─▶ replica.propose ─▶ wait: durable | high watermark
 *  marker  ─▶ check epochs ─▶ control batch ───────────────────────────────▶ replica.propose ─▶ wait: high watermark
 * ```
 * Batches are appended in the order of the calls; while the first batch of a transaction is being verified, or a seeming
 * retry is compared with the log, later ones of the same producer wait behind it, and nobody else.
 */
import { offset as toOffset, present } from '../../../raft/index.ts';
import type { Offset, Term } from '../../../raft/index.ts';
import {
  BATCH_HEADER_SIZE,
  buildControlBatch,
  markerBody,
  readBatchHeader,
  stampTimestamp,
  stampUnverified,
} from '../../../storage/batch/index.ts';
import { finish } from '../../../storage/index.ts';
import { describeSequenceGap } from '../../message/index.ts';
import { readOnlyReason } from '../../cluster/metadata/index.ts';
import type { Replica } from '../../replication/replica/index.ts';
import { admitBatch } from './admission.ts';
import type { Admitted, BatchOrigin, VerifyTransaction } from './admission.ts';
import type { Acknowledgement, PartitionRefusal, ProduceOutcome } from '../outcome.ts';
import type { PartitionSettings } from '../partition-settings.ts';
import { isImportedProducer } from '../producers/producer.ts';
import type { ProducerBatch, SequencedBatch } from '../producers/producer.ts';
import { sequencedOf } from '../producers/producer-entry.ts';
import type { ProducerTracker } from '../producers/producer-tracker.ts';
import type { QueueHooks } from '../queue-hooks.ts';
import { RefusedBatches } from './refused-batches.ts';
import { findOriginal } from './repeated-batch.ts';
import type { ComparedPartition, Original, RunSteps } from './repeated-batch.ts';
import type { AbortMemory } from '../transactions/abort-memory.ts';
import { TransactionGate } from '../transactions/transaction-gate.ts';
import type { HeldWrite } from '../transactions/transaction-gate.ts';
import type { MarkerOutcome, TransactionMarker } from '../transactions/transaction-marker.ts';
import { WaitingAcks } from './waiting-acks.ts';
import type { TopicTraffic } from '../traffic.ts';

export interface Leading {
  readonly term: Term;
  readonly termStart: Offset;
}

/** The partition as its writes see it. */
export interface WrittenPartition extends ComparedPartition {
  readonly id: { readonly topic: string };
  readonly replica: Replica;
  readonly settings: PartitionSettings;
  readonly leading: Leading | null;
  readonly highWatermark: Offset;
  readonly firstOffset: Offset;
  readonly producers: ProducerTracker;
  readonly traffic: TopicTraffic;
  readonly queueHooks: QueueHooks | null;
  readonly awaitsMarkers: boolean;
  notServing(): PartitionRefusal;
}

/** See `PartitionHooks`. */
interface WritesHooks {
  readonly wallNow: () => number;
  readonly pendingStepMs?: () => number | undefined;
  readonly mayTakeMore: () => boolean;
  readonly runSteps?: RunSteps;
  readonly abortMemory?: AbortMemory;
}

type Done = (outcome: ProduceOutcome) => void;

/** An admitted batch on its way into the log. */
interface Write {
  readonly admitted: Admitted;
  readonly acks: Acknowledgement;
  /** Null: it need not be verified. */
  readonly verify: VerifyTransaction | null;
  /** A transaction must begin with sequence 0 (TV2, KIP-890). */
  readonly beginsAtZero: boolean;
  readonly origin: BatchOrigin;
  readonly done: Done;
  /** Set once it has been compared with the stored batches of its sequences. */
  readonly original?: Original;
}

interface Appended {
  readonly base: Offset;
  readonly end: Offset;
  readonly term: Term;
  readonly logAppendTime: number | null;
}

/** First Produce version whose clients bump their epoch with every transaction (TV2). */
export const TV2_SINCE = 12;

export function markerBatch(
  marker: Omit<TransactionMarker, 'transactionVersion'>,
  settings: PartitionSettings,
  timestamp: number,
): Buffer {
  const batch = buildControlBatch({
    type: marker.committed ? 'commit' : 'abort',
    body: markerBody(marker.coordinatorTerm),
    timestamp,
    producer: { id: marker.producerId, epoch: marker.producerEpoch },
  });
  if (settings.admission.timestampType === 'append') stampTimestamp(batch, 'append', timestamp);
  return Buffer.from(batch.buffer, batch.byteOffset, batch.byteLength);
}

/** The producer of a batch that has not been validated. */
export function claimedProducer(bytes: Buffer): SequencedBatch | null {
  return bytes.length < BATCH_HEADER_SIZE ? null : sequencedOf(readBatchHeader(bytes));
}

export class PartitionWrites {
  readonly #partition: WrittenPartition;
  readonly #hooks: WritesHooks;
  readonly #committed = new WaitingAcks();
  readonly #durable = new WaitingAcks();
  readonly #gate = new TransactionGate();
  /** Holds the producers whose seeming retry is being compared. */
  readonly #comparing = new TransactionGate();
  readonly #refused = new RefusedBatches();

  constructor(partition: WrittenPartition, hooks: WritesHooks) {
    this.#partition = partition;
    this.#hooks = hooks;
  }

  /** See `Partition.produce`. */
  produce(bytes: Buffer, acks: Acknowledgement, origin: BatchOrigin, done: Done): void {
    this.#partition.producers.whenSettled(() => {
      const { queueHooks, producers } = this.#partition;
      if (queueHooks === null || origin.internal || producers.blockedBy !== null)
        this.#append(bytes, acks, origin, done);
      else queueHooks.whenWritable(bytes, origin, () => this.#append(bytes, acks, origin, done));
    });
  }

  /** See `Partition.writeMarker`. */
  writeMarker(marker: TransactionMarker, done: (outcome: MarkerOutcome) => void): void {
    this.#partition.producers.whenSettled(() => this.#appendMarker(marker, done));
  }

  /** Calls back, maybe at once, when the high watermark is at or above `end`, or this leadership is lost. */
  whenCommitted(end: Offset, done: (result: 'reached' | 'lost') => void): void {
    if (this.#partition.leading === null) return done('lost');
    if (this.#partition.highWatermark >= end) return done('reached');
    this.#committed.add({ end, done });
  }

  /** At the leader: as {@link whenCommitted}, but a full disk ends the wait too. Null: committed. */
  whenReplicated(end: Offset, done: (refusal: PartitionRefusal | null) => void): void {
    const { leading } = this.#partition;
    if (leading === null) return done(this.#partition.notServing());
    this.#acknowledge('all', { base: end, end, term: leading.term, logAppendTime: null }, (outcome) =>
      done(outcome.kind === 'acknowledged' ? null : outcome),
    );
  }

  onCommitted(highWatermark: Offset): void {
    this.#committed.complete(highWatermark);
    if (this.#durable.size > 0) this.onDurable();
  }

  onDurable(): void {
    this.#durable.complete(this.#partition.replica.localAckEnd);
  }

  /** Fails all waits: this replica leads no more, or in another term. */
  lose(): void {
    this.#gate.lose();
    this.#comparing.lose();
    this.#committed.lose();
    this.#durable.lose();
  }

  /** What was appended waits for space on the disk: who produced it is told so instead of waiting too. */
  refuseWaiting(reason: string): void {
    this.#committed.refuse(reason);
    this.#durable.refuse(reason);
  }

  #append(bytes: Buffer, acks: Acknowledgement, origin: BatchOrigin, done: Done): void {
    if (!origin.internal && origin.refusedBefore !== undefined)
      this.#refused.note(origin.refusedBefore, { kind: 'not-leader', leader: null });
    const refusal = this.#refuse(acks);
    if (refusal !== null) return done(this.#refused.note(claimedProducer(bytes), refusal));
    if (!origin.internal && origin.isWithdrawn?.() === true) return done(this.#partition.notServing());
    if (!origin.internal && !this.#hooks.mayTakeMore())
      return done(
        this.#refused.note(claimedProducer(bytes), { kind: 'storage', reason: 'the disk write queue is full' }),
      );
    const { wallNow, pendingStepMs } = this.#hooks;
    const admitted = admitBatch(bytes, this.#partition.settings.admission, origin, wallNow(), pendingStepMs?.());
    if (admitted.kind !== 'admitted') return done(this.#refused.note(claimedProducer(bytes), admitted));
    // Marking every batch of a Kafka producer is cheaper than looking for asserted headers in it.
    if (this.#partition.settings.isStream === true && !origin.internal && origin.isVerified !== true)
      stampUnverified(admitted.batch);
    const verify = origin.internal ? null : (origin.verify ?? null);
    const beginsAtZero = verify !== null && !origin.internal && origin.version >= TV2_SINCE;
    this.#place({ admitted, acks, verify, beginsAtZero, origin, done });
  }

  #place(write: Write): void {
    const { producer } = write.admitted;
    if (producer === null) return this.#propose(write);
    if (this.#gate.holds(producer.producerId)) return this.#gate.hold(producer.producerId, this.#held(write));
    if (this.#comparing.holds(producer.producerId)) return this.#comparing.hold(producer.producerId, this.#held(write));
    if (this.#refusedBySequence(write, producer)) return;
    const begins = producer.transactional && !this.#partition.producers.state.isOpen(producer);
    if (begins && this.#refusedForMemory(write, producer)) return;
    if (begins && write.verify !== null) return this.#verify(write, producer, write.verify);
    this.#propose(write);
  }

  /** Answers what must not be appended, or is in the log already. */
  #refusedBySequence(write: Write, producer: SequencedBatch): boolean {
    const { admitted, beginsAtZero, done } = write;
    const { state } = this.#partition.producers;
    const checked = state.check(producer, write.original === null);
    const maySkip = checked.kind === 'out-of-order' || state.get(producer.producerId) === null;
    const refusal = maySkip ? this.#refused.refuseBehind(producer) : null;
    if (refusal !== null) {
      done(refusal);
      return true;
    }
    const outOfOrder = (reason: string): boolean => {
      done({ kind: 'out-of-order-sequence', reason });
      return true;
    };
    switch (checked.kind) {
      case 'duplicate':
        this.#onRepeat(write, producer, checked.original);
        return true;
      case 'out-of-order':
        return outOfOrder(describeSequenceGap(producer.firstSequence, checked.expected));
      case 'fenced':
        done({ kind: 'producer-fenced', reason: `a newer producer with epoch ${checked.producerEpoch} has written` });
        return true;
      case 'inside-transaction':
        done({
          kind: 'invalid-transaction-state',
          reason: `non-transactional batch while the transaction that started at offset ${checked.openFrom} is open`,
        });
        return true;
      case 'next':
        break;
    }
    if (!admitted.producer?.transactional || state.isOpen(producer)) return false;
    if (this.#gate.skips(producer))
      return outOfOrder(`sequence ${producer.firstSequence} where an earlier batch of the transaction is missing`);
    if (beginsAtZero && producer.firstSequence > 0 && state.get(producer.producerId) === null)
      return outOfOrder(`sequence ${producer.firstSequence} where an unknown producer must start at sequence 0`);
    return false;
  }

  /** A node may build its own batches anew for a retry, so only those of clients are compared. */
  #onRepeat(write: Write, producer: SequencedBatch, bySequence: ProducerBatch): void {
    const { admitted, acks, origin, done } = write;
    const known = origin.internal || origin.isVerified === true ? bySequence : write.original;
    if (known != null) return this.#answerDuplicate(known, acks, done);
    const candidates = this.#partition.producers.state.withSequencesOf(producer);
    const found = findOriginal(this.#partition, admitted.batch, candidates, this.#hooks.runSteps ?? finish);
    if (!(found instanceof Promise)) return this.#place({ ...write, original: found });
    const comparison = this.#comparing.begin(producer, this.#held(write));
    void Promise.allSettled([found]).then(([result]) => {
      const waiting = this.#comparing.end(comparison);
      // Answered when the leadership was lost.
      if (waiting === null) return;
      this.#comparing.clear(producer.producerId);
      if (result.status === 'fulfilled') this.#again({ ...write, original: result.value });
      else done(this.#refused.note(producer, { kind: 'storage', reason: String(result.reason) }));
      for (const held of waiting) held.resume();
    });
  }

  /** The ids of queue transactions are shared by all clients, so their aborts say nothing about this one. */
  #refusedForMemory({ origin, done }: Write, { producerId }: SequencedBatch): boolean {
    if (origin.internal || origin.isQueueCommit === true) return false;
    const refusal =
      this.#hooks.abortMemory?.refuse(this.#partition.producers.state.aborted.entries, producerId) ?? null;
    if (refusal !== null) done(refusal);
    return refusal !== null;
  }

  #verify(write: Write, producer: SequencedBatch, verify: VerifyTransaction): void {
    const verification = this.#gate.begin(producer, this.#held(write));
    void verify(producer).then((refusal) => {
      const waiting = this.#gate.end(verification);
      // Answered when the leadership was lost.
      if (waiting === null) return;
      // What was asked about has ended meanwhile: the answer may have been about that, or about what begins now.
      if (verification.isVoid) this.#again(write);
      else if (refusal !== null) write.done(refusal);
      else this.#again({ ...write, verify: null });
      for (const held of waiting) held.resume();
    });
  }

  #held(write: Write): HeldWrite {
    return { resume: () => this.#again(write), lose: () => write.done(this.#partition.notServing()) };
  }

  /** Time has passed since the write was admitted. */
  #again(write: Write): void {
    const refusal = this.#refuse(write.acks);
    if (refusal === null) this.#place(write);
    else write.done(this.#refused.note(write.admitted.producer, refusal));
  }

  #propose({ admitted, acks, origin, done }: Write): void {
    const { producer } = admitted;
    const refusal = this.#partition.queueHooks?.refuse(admitted, origin) ?? null;
    if (refusal !== null) return done(this.#refused.note(producer, refusal));
    const batch = { bytes: admitted.batch, offsets: admitted.offsets };
    const proposed =
      !origin.internal && origin.propose ? origin.propose(batch) : this.#partition.replica.propose([batch]);
    if (proposed === null || proposed.kind === 'refused')
      return done(this.#refused.note(producer, this.#partition.notServing()));
    if (proposed.kind === 'unwritable')
      return done(this.#refused.note(producer, { kind: 'storage', reason: proposed.reason }));
    if (producer !== null) {
      this.#gate.clear(producer.producerId);
      this.#refused.clear(producer.producerId);
    }
    this.#partition.traffic.producedRecords += admitted.offsets;
    this.#partition.traffic.producedBytes += admitted.batch.length;
    const { base, end, term } = proposed;
    // A coordinator has applied what it wrote and has a deadline of its own: to be told that the disk is full would end its term.
    this.#acknowledge(acks, { base, end, term, logAppendTime: admitted.logAppendTime }, done, origin.internal);
  }

  #appendMarker(marker: TransactionMarker, done: (outcome: MarkerOutcome) => void): void {
    const { producers, replica, settings } = this.#partition;
    const refusal = this.#refuse('all') ?? producers.state.checkMarker(marker);
    // A local transaction has no records in an importing topic, and its coordinator would retry a refusal for ever.
    if (refusal?.kind === 'read-only' && !isImportedProducer(marker.producerId))
      return done({ kind: 'written', end: this.#partition.highWatermark });
    if (refusal !== null) return done(refusal);
    const bytes = markerBatch(marker, settings, this.#hooks.wallNow());
    const proposed = replica.propose([{ bytes, offsets: 1 }]);
    if (proposed.kind === 'refused') return done(this.#partition.notServing());
    if (proposed.kind === 'unwritable') return done({ kind: 'storage', reason: proposed.reason });
    this.#gate.clear(marker.producerId);
    const { base, end, term } = proposed;
    this.#acknowledge('all', { base, end, term, logAppendTime: null }, (outcome) =>
      done(outcome.kind === 'acknowledged' ? { kind: 'written', end: outcome.end } : outcome),
    );
  }

  #refuse(acks: Acknowledgement): PartitionRefusal | null {
    const { id, leading, settings } = this.#partition;
    if (settings.importing === undefined || leading === null) return this.unavailable(acks);
    return { kind: 'read-only', reason: readOnlyReason(id.topic, settings.importing) };
  }

  /** Why nothing can be appended at the moment. */
  unavailable(acks: Acknowledgement): PartitionRefusal | null {
    const { leading, settings, replica, producers } = this.#partition;
    if (leading === null) return this.#partition.notServing();
    const required = settings.minInsyncReplicas;
    if (acks === 'all' && required !== null) {
      const isr = replica.isrSize;
      if (isr < required) return { kind: 'not-enough-replicas', isr, required };
    }
    if (producers.blockedBy !== null) return { kind: 'storage', reason: producers.blockedBy };
    if (this.#partition.awaitsMarkers)
      return { kind: 'storage', reason: 'the leader is ending transactions whose markers were lost' };
    return producers.failed ? { kind: 'storage', reason: 'cannot read the producer state' } : null;
  }

  #answerDuplicate(original: ProducerBatch, acks: Acknowledgement, done: Done): void {
    const { term } = present(this.#partition.leading, 'leadership');
    const base = toOffset(original.base);
    // As Kafka: a repeat is answered with the timestamp of the batch as it was stored, whatever the topic's kind of time.
    this.#acknowledge(acks, { base, end: toOffset(original.end), term, logAppendTime: original.timestamp }, done);
  }

  #acknowledge(acks: Acknowledgement, appended: Appended, done: Done, waitsForSpace = false): void {
    const { replica, highWatermark } = this.#partition;
    const acknowledge = (): void => done({ kind: 'acknowledged', ...appended, logStart: this.#partition.firstOffset });
    const finish = (result: 'reached' | 'lost'): void => {
      const { queueHooks } = this.#partition;
      if (result === 'lost') done(this.#partition.notServing());
      else if (queueHooks === null) acknowledge();
      else queueHooks.whenIndexed(appended.end, acknowledge);
    };
    const refuse = (reason: string): void => done({ kind: 'storage', reason });
    const { end } = appended;
    const reached = acks === 'all' ? highWatermark : replica.localAckEnd;
    if (reached >= end) return finish('reached');
    const { failure } = replica.log;
    // A repeat of what was refused while it waited.
    if (failure !== null) return refuse(failure.reason);
    const wait = waitsForSpace ? { end, done: finish } : { end, done: finish, refuse };
    (acks === 'all' ? this.#committed : this.#durable).add(wait);
  }
}
