/**
 * Producers of one partition: per producer id its epoch, its last five batches, its open transaction; and what transactions
 * leave behind for readers.
 *
 * ```
 *  data batch, transactional ─▶ open from its first offset ─marker (commit | abort)─▶ ended     aborted ─▶ index
 * ```
 * A function of the log prefix: `apply` is called for each batch that is appended, on the leader and on followers
 * alike, and replaying the log from empty gives the same state. Source: kafka-protocol facts on idempotence, KIP-98, KIP-890.
 *
 * Words: `producerEpoch` is the wire's word for the life of a producer; it is no term.
 */
import { offset as toOffset } from '../../../raft/index.ts';
import { AbortedIndex, overlapping } from '../transactions/aborted-index.ts';
import { ForwardMarks } from './forward-marks.ts';
import { OpenTransactions } from '../transactions/open-transactions.ts';
import { decodeProducers, encodeProducers } from './producer-snapshot.ts';
import { isImportedProducer } from './producer.ts';
import type {
  MarkerEntry,
  Producer,
  ProducerBatch,
  ProducerEntry,
  ProducerWindow,
  SequencedBatch,
} from './producer.ts';
import type { TransactionMarker } from '../transactions/transaction-marker.ts';

export interface DescribedProducer extends Producer {
  readonly producerId: number;
  /** Of its newest batch; -1: none is known. */
  readonly lastSequence: number;
}

interface SeenProducer extends Producer {
  /** Monotonic instant at which its newest batch was taken in by this process. */
  readonly seenAt: number;
  /** End offset of its newest batch or marker. */
  readonly end: number;
}

/** Batches that a producer may have in flight, and that are remembered for duplicates (KIP-98: five). */
const WINDOW = 5;
/**
 * Producers of one partition that are remembered: some 400 bytes each. Beyond, those that wrote longest ago are forgotten, as if their time
 * were over; a repeat of theirs would no longer be recognized.
 */
const PRODUCERS_MAX = 100_000;
/** Who has a transaction open is kept, and so many are passed over to find one who has not. */
const OLDEST_LOOKED_AT = 100;
/** Of the producers of deleted records, the newest so many are stored with each move of the log start. */
const START_PRODUCERS_MAX = 10_000;
const SEQUENCE_LIMIT = 2 ** 31;

export type SequenceCheck =
  | { readonly kind: 'next' }
  /** The very batch is in the log already: answer with the offsets it has there. */
  | { readonly kind: 'duplicate'; readonly original: ProducerBatch }
  | { readonly kind: 'out-of-order'; readonly expected: number }
  | { readonly kind: 'fenced'; readonly producerEpoch: number }
  /** Not transactional, while the producer's transaction is open. */
  | { readonly kind: 'inside-transaction'; readonly openFrom: number };

/** Why a marker must not be written. */
export type MarkerRefusal =
  | { readonly kind: 'producer-fenced'; readonly reason: string }
  | { readonly kind: 'coordinator-fenced'; readonly known: number };

const NEXT: SequenceCheck = { kind: 'next' };

/** Sequences wrap from 2^31-1 to 0. */
export function sequenceAfter(sequence: number, count: number): number {
  return (sequence + count) % SEQUENCE_LIMIT;
}

export class ProducerState {
  readonly forwards = new ForwardMarks();
  readonly #producers = new Map<number, SeenProducer>();
  readonly #transactions = new OpenTransactions();
  readonly #aborted = new AbortedIndex();
  readonly #producersMax: number;
  readonly #onAdded: ((producers: number) => void) | undefined;
  /** If the map has this producer, it is the last one. */
  #newest = -1;

  /** `onAdded` may call {@link shrinkTo}. */
  constructor(producersMax = PRODUCERS_MAX, onAdded?: (producers: number) => void) {
    this.#onAdded = onAdded;
    this.#producersMax = producersMax;
  }

  get size(): number {
    return this.#producers.size;
  }

  /** Transactions that hold the last stable offset back. */
  get transactions(): OpenTransactions {
    return this.#transactions;
  }

  get aborted(): AbortedIndex {
    return this.#aborted;
  }

  get(producerId: number): Producer | null {
    return this.#producers.get(producerId) ?? null;
  }

  /** Whether the producer's transaction is open in this partition. */
  isOpen({ producerId, producerEpoch }: Pick<SequencedBatch, 'producerId' | 'producerEpoch'>): boolean {
    const known = this.#producers.get(producerId);
    return known !== undefined && known.openFrom !== null && known.producerEpoch === producerEpoch;
  }

  /** What has become of the transaction of this producer's batch at `base`. */
  outcomeAt(producerId: number, base: number): 'open' | 'committed' | 'aborted' {
    if ((this.#producers.get(producerId)?.openFrom ?? Infinity) <= base) return 'open';
    const aborted = overlapping(this.#aborted.entries, base, base + 1);
    return aborted.some((each) => each.producerId === producerId) ? 'aborted' : 'committed';
  }

  /** The remembered batches with the sequences of `batch`, the newest first. */
  withSequencesOf(batch: SequencedBatch): readonly ProducerBatch[] {
    return (this.#producers.get(batch.producerId)?.batches ?? [])
      .filter((each) => hasSameSequences(each, batch))
      .reverse();
  }

  /** Whether a batch that a client sent may be appended now. `isNew`: it is known to be no retry, whatever its sequences. */
  check(batch: SequencedBatch, isNew = false): SequenceCheck {
    const known = this.#producers.get(batch.producerId);
    // As if the last epoch had been -1, which is written, too, where a producer has none.
    if (known === undefined) return batch.producerEpoch < -1 ? { kind: 'fenced', producerEpoch: -1 } : NEXT;
    const checked = checkSequence(batch, known, isNew);
    const { openFrom } = known;
    return checked.kind === 'next' && openFrom !== null && !batch.transactional
      ? { kind: 'inside-transaction', openFrom }
      : checked;
  }

  /** Why the marker must not be appended; null: it may be, perhaps once more (KIP-98; epochs as KIP-890 has them). */
  checkMarker(marker: TransactionMarker): MarkerRefusal | null {
    const known = this.#producers.get(marker.producerId);
    if (known === undefined) return null;
    const { producerEpoch, coordinatorTerm } = known;
    // TV2: the marker's epoch is the next one. The same one is a repeat, unless a transaction of that epoch goes on.
    const isTaken =
      marker.transactionVersion === 2 && known.openFrom !== null && marker.producerEpoch === producerEpoch;
    if (marker.producerEpoch < producerEpoch || isTaken) {
      return {
        kind: 'producer-fenced',
        reason: `marker has epoch ${marker.producerEpoch}, but the producer has epoch ${producerEpoch}`,
      };
    }
    return coordinatorTerm !== null && marker.coordinatorTerm < coordinatorTerm
      ? { kind: 'coordinator-fenced', known: coordinatorTerm }
      : null;
  }

  /** Takes in a batch that was appended; batches of the log are never refused. `now` is monotonic. */
  apply(entry: ProducerEntry, now: number, logStart = 0): void {
    if (entry.kind === 'data') this.#applyData(entry.batch, now);
    else if (entry.kind === 'forward') this.forwards.apply(entry.mark);
    else if (entry.kind === 'window') this.#applyWindow(entry, now);
    else if (entry.kind === 'gap') this.#applyGap(entry.marker, now, logStart);
    else this.#applyMarker(entry, now);
  }

  #applyGap(marker: MarkerEntry | null, now: number, logStart: number): void {
    if (marker !== null) this.#applyMarker(marker, now);
    // A gap has no marker for a transaction whose batches were all deleted, although the lost records may have had one.
    for (const producerId of this.#transactions.openProducers)
      if ((this.#producers.get(producerId)?.end ?? Infinity) <= logStart) this.forgetTransaction(producerId);
    for (const [producerId, known] of this.#producers)
      if (known.isSequenceUnknown !== true) this.#producers.set(producerId, { ...known, isSequenceUnknown: true });
  }

  /** Of the idempotent producers that were seen since `since` (monotonic) and have a batch below `offset`; the newest last. */
  windowsBelow(offset: number, since: number): readonly ProducerWindow[] {
    const windows: ProducerWindow[] = [];
    for (const [producerId, { seenAt, producerEpoch, batches }] of this.#producers) {
      const [oldest] = batches;
      if (seenAt >= since && oldest !== undefined && oldest.base < offset && !oldest.transactional)
        windows.push({ kind: 'window', producerId, producerEpoch, batches });
    }
    // A replay meets a window after newer batches of other producers.
    return windows.sort((a, b) => (a.batches.at(-1)?.end ?? 0) - (b.batches.at(-1)?.end ?? 0));
  }

  /** A window is no activity of its producer: it does not delay the expiry of one that is known. */
  #applyWindow({ producerId, producerEpoch, batches }: ProducerWindow, now: number): void {
    const known = this.#producers.get(producerId);
    if (known === undefined) for (const batch of batches) this.#applyData(batch, now);
    else if (known.producerEpoch === producerEpoch) {
      const older = batches.filter(({ base }) => base < (known.batches[0]?.base ?? Infinity));
      this.#producers.set(producerId, { ...known, batches: [...older, ...known.batches].slice(-WINDOW) });
    }
  }

  #applyData(batch: ProducerBatch, now: number): void {
    const { producerId, producerEpoch, base } = batch;
    const known = this.#producers.get(producerId);
    const kept = known !== undefined && known.producerEpoch === producerEpoch ? known.batches : [];
    const open = known?.openFrom ?? null;
    const begins = batch.transactional && open === null;
    this.#put(producerId, {
      producerEpoch,
      batches: batch.firstSequence < 0 ? kept : [...kept.slice(-(WINDOW - 1)), batch],
      lastTimestamp: batch.timestamp,
      coordinatorTerm: known?.coordinatorTerm ?? null,
      openFrom: begins ? toOffset(base) : open,
      seenAt: now,
      end: batch.end,
    });
    if (begins) this.#transactions.begin(producerId, toOffset(base));
  }

  #applyMarker(marker: MarkerEntry, now: number): void {
    const { producerId, producerEpoch, committed } = marker;
    const known = this.#producers.get(producerId);
    const open = known?.openFrom ?? null;
    this.#put(producerId, {
      producerEpoch,
      batches: known !== undefined && known.producerEpoch === producerEpoch ? known.batches : [],
      lastTimestamp: marker.timestamp,
      coordinatorTerm: marker.coordinatorTerm ?? known?.coordinatorTerm ?? null,
      openFrom: committed === null ? open : null,
      seenAt: now,
      end: marker.markerOffset + 1,
      isSequenceUnknown:
        known === undefined || (known.producerEpoch === producerEpoch && known.isSequenceUnknown === true),
    });
    if (open === null || committed === null) return;
    const markerOffset = toOffset(marker.markerOffset);
    this.#transactions.end(producerId, open, markerOffset);
    if (committed) return;
    const lastStableOffset = this.#transactions.oldestOpen ?? toOffset(markerOffset + 1);
    this.#aborted.add({ producerId, firstOffset: open, markerOffset, lastStableOffset });
  }

  /** Ends an open transaction of which the log has nothing left. */
  forgetTransaction(producerId: number): void {
    const known = this.#producers.get(producerId);
    if (known === undefined) return;
    this.#transactions.forget(producerId);
    if (isImportedProducer(producerId)) this.#producers.delete(producerId);
    else this.#producers.set(producerId, { ...known, openFrom: null });
  }

  #put(producerId: number, producer: SeenProducer): void {
    // An imported producer never writes here, so only its open transaction matters.
    if (producer.openFrom === null && isImportedProducer(producerId)) return void this.#producers.delete(producerId);
    const { size } = this.#producers;
    // Delete first: the map then runs from the producer that wrote longest ago to the newest.
    if (producerId !== this.#newest) this.#producers.delete(producerId);
    this.#newest = producerId;
    this.#producers.set(producerId, producer);
    if (this.#producers.size > this.#producersMax) this.#forgetOldest();
    if (this.#producers.size > size) this.#onAdded?.(1);
  }

  /** Forgets the least recent producers until `size` are left, but none with an open transaction. Counts those that are `isRecent`. */
  shrinkTo(size: number, isRecent: (seenAt: number, lastTimestamp: number) => boolean): number {
    let recent = 0;
    for (const [producerId, { openFrom, seenAt, lastTimestamp }] of this.#producers) {
      // The producer that is writing stays, however many transactions are open.
      if (this.#producers.size <= size || producerId === this.#newest) break;
      if (openFrom !== null) continue;
      this.#producers.delete(producerId);
      if (isRecent(seenAt, lastTimestamp)) recent += 1;
    }
    return recent;
  }

  /** Who wrote longest ago and has no transaction open; nobody when the first ones all have. */
  #forgetOldest(): void {
    let looked = 0;
    for (const [producerId, { openFrom }] of this.#producers) {
      if (openFrom === null) return void this.#producers.delete(producerId);
      looked += 1;
      if (looked === OLDEST_LOOKED_AT) return;
    }
  }

  /**
   * Forgets producers of which this process has seen nothing since `before` (monotonic), but none with an open transaction.
   * Timestamps of batches do not count: clients choose them, and a wall clock may leap.
   * Returns the end offset of the newest batch of those that it forgot, or 0.
   */
  expire(before: number): number {
    let expiredEnd = 0;
    for (const [producerId, { seenAt, openFrom, end }] of this.#producers) {
      if (seenAt >= before) break;
      if (openFrom !== null) continue;
      this.#producers.delete(producerId);
      expiredEnd = Math.max(expiredEnd, end);
    }
    return expiredEnd;
  }

  /** Forgets the producers that wrote nothing at or above `offset`, but none with an open transaction. */
  expireBelow(offset: number): void {
    for (const [producerId, { openFrom, end }] of this.#producers)
      if (end <= offset && openFrom === null) this.#producers.delete(producerId);
  }

  clear(): void {
    this.forwards.clear();
    this.#producers.clear();
    this.#newest = -1;
    this.#transactions.clear();
    this.#aborted.replace([]);
  }

  /** All producers and aborted transactions, for `ReplicaLog.saveState`. */
  encode(): Uint8Array {
    return encodeProducers({
      producers: this.#producers,
      aborted: this.#aborted.entries,
      forwards: [...this.forwards.unsettled],
      ended: this.#transactions.ended,
    });
  }

  /**
   * What a replay from `start` cannot find: the epochs and batches below it. These are committed, so no truncation invalidates them.
   * Transactions are left out. The replay opens those that still have records.
   */
  below(start: number): ProducerState {
    const kept: (readonly [number, SeenProducer])[] = [];
    for (const [producerId, producer] of this.#producers) {
      const batches = producer.batches.filter(({ end }) => end <= start);
      const end = producer.end <= start ? producer.end : batches.at(-1)?.end;
      if (end !== undefined) kept.push([producerId, { ...producer, batches, end, openFrom: null }]);
    }
    kept.sort(([, a], [, b]) => a.end - b.end);
    const state = new ProducerState();
    for (const [producerId, producer] of kept.slice(-START_PRODUCERS_MAX)) state.#put(producerId, producer);
    return state;
  }

  /** Replaces everything by what `encode` gave; all count as seen `now`. `savedAt` is the offset that the state covers. */
  restore(state: Uint8Array, now: number, savedAt = Number.MAX_SAFE_INTEGER): void {
    this.clear();
    const saved = decodeProducers(state);
    for (const mark of saved.forwards ?? []) this.forwards.apply(mark);
    for (const [producerId, producer] of saved.producers)
      this.#producers.set(producerId, { ...producer, end: producer.end ?? savedAt, seenAt: now });
    const open = [...saved.producers].flatMap(([id, { openFrom }]) =>
      openFrom === null ? [] : [[id, openFrom] as const],
    );
    for (const [id, from] of open.sort(([, a], [, b]) => a - b)) this.#transactions.begin(id, from);
    this.#transactions.restoreEnded(saved.ended ?? []);
    this.#aborted.replace(saved.aborted);
    this.#onAdded?.(this.#producers.size);
  }

  /** For requests, status and comparison in tests; ascending by producer id. */
  describe(): readonly DescribedProducer[] {
    return [...this.#producers]
      .map(([producerId, { seenAt: _seenAt, end: _end, isSequenceUnknown: _unknown, ...producer }]) => ({
        producerId,
        lastSequence: producer.batches.at(-1)?.lastSequence ?? -1,
        ...producer,
      }))
      .sort((a, b) => a.producerId - b.producerId);
  }
}

function mayFollowLostBatches({ producerEpoch, firstSequence }: SequencedBatch, known: Producer): boolean {
  const last = known.batches.at(-1);
  if (last === undefined) return producerEpoch === known.producerEpoch;
  const skipped = sequenceAfter(firstSequence, SEQUENCE_LIMIT - last.lastSequence - 1);
  return producerEpoch > known.producerEpoch || skipped < SEQUENCE_LIMIT / 2;
}

function hasSameSequences(one: SequencedBatch, other: SequencedBatch): boolean {
  return one.firstSequence === other.firstSequence && one.lastSequence === other.lastSequence;
}

/** After `last` has reused a sequence, the producer may also continue behind a higher one that it had reached before. */
function continuesEarlier({ firstSequence }: SequencedBatch, known: Producer, last: ProducerBatch): boolean {
  const isAhead = sequenceAfter(firstSequence, SEQUENCE_LIMIT - last.lastSequence - 1) < SEQUENCE_LIMIT / 2;
  return isAhead && known.batches.some(({ lastSequence }) => sequenceAfter(lastSequence, 1) === firstSequence);
}

function checkSequence(batch: SequencedBatch, known: Producer, isNew: boolean): SequenceCheck {
  if (batch.producerEpoch < known.producerEpoch) return { kind: 'fenced', producerEpoch: known.producerEpoch };
  if (batch.firstSequence < 0) return NEXT;
  if (known.isSequenceUnknown === true && mayFollowLostBatches(batch, known)) return NEXT;
  if (batch.producerEpoch > known.producerEpoch)
    return batch.firstSequence === 0 ? NEXT : { kind: 'out-of-order', expected: 0 };
  const original = known.batches.find((each) => hasSameSequences(each, batch));
  if (original !== undefined) return isNew ? NEXT : { kind: 'duplicate', original };
  const last = known.batches.at(-1);
  const expected = last === undefined ? 0 : sequenceAfter(last.lastSequence, 1);
  if (batch.firstSequence === expected) return NEXT;
  return last !== undefined && continuesEarlier(batch, known, last) ? NEXT : { kind: 'out-of-order', expected };
}
