/**
 * Decides which batches replace a log's holes. A transaction that is open at a hole may have lost its marker there, and its
 * producer's next marker must not decide it wrongly. docs/internals/gaps.md lists the rules.
 */
import type { Voter } from '../../../raft/index.ts';
import { readBatchHeader, readControlBatch } from '../../../storage/batch/index.ts';
import type { BatchHeader } from '../../../storage/batch/index.ts';
import type { Gap, SpanningTransaction } from '../../cluster/metadata/index.ts';
import type { ProducerState } from '../producers/producer-state.ts';
import { endsSpan, extendSpan } from './transaction-spans.ts';
import type { TransactionSpan } from './transaction-spans.ts';

type Outcome = ReturnType<ProducerState['outcomeAt']>;

interface Outcomes {
  /** Null: unknown. */
  outcomeAt(producerId: number, base: number): Outcome | null;
}

export interface GapPlan {
  /** Ascending. */
  readonly gaps: readonly Gap[];
  /** Intact records that count as aborted because their outcome is unknown. */
  readonly withheld: readonly TransactionSpan[];
}

export type LastBatch = Pick<BatchHeader, 'producerId' | 'producerEpoch' | 'baseOffset' | 'lastOffsetDelta' | 'term'>;

/** Lost offsets of one term. Markers take them from the front. */
interface Room {
  base: number;
  readonly end: number;
  readonly term: number;
}

/** A producer's transactional batches with no hole or marker between them. */
interface Stretch {
  span: TransactionSpan;
  last: LastBatch;
  /** Only other replicas have its batches. They are aborted or outdated, so an abort loses nothing. */
  readonly isCompacted?: true;
  /** Its transaction began below the tiered end, and the metadata has this outcome. */
  readonly tiered?: Outcome;
  /** The holes between it and its producer's next batch. */
  readonly rooms: Room[];
  /** Set if that batch is no marker. */
  next: Stretch | null;
  /** The producer's next intact marker. */
  marker: { readonly outcome: Outcome; readonly epoch: number } | null;
}

/** Give it the batches and holes of a log in order. */
export class GapPlanner {
  readonly #partition: number;
  readonly #rooms: Room[] = [];
  readonly #voters: Gap[] = [];
  /** By producer: the stretches since its last marker. */
  readonly #open = new Map<number, Stretch[]>();
  readonly #interrupted: Stretch[] = [];
  /** Producers that get a new epoch with each commit (KIP-890). */
  readonly #bumping = new Set<number>();
  /** By the base of each hole. */
  readonly #openProducers = new Map<number, readonly number[]>();
  #unended = 0;

  constructor(partition: number) {
    this.#partition = partition;
  }

  /** Whether a transaction that was open at a hole has not met a marker yet. */
  get needsMore(): boolean {
    return this.#unended > 0;
  }

  /** Of each transaction that was open at a hole, the last batch before it. */
  get interrupted(): readonly LastBatch[] {
    return this.#interrupted.map(({ last }) => last);
  }

  /** One of another replica's {@link interrupted} batches, which this log may have lost to compaction. */
  addForeign(last: LastBatch): void {
    const { producerId, baseOffset } = last;
    // An open transaction of this log gets its own marker.
    if (this.#open.get(producerId)?.some(({ isCompacted }) => isCompacted !== true) === true) return;
    const stretches = this.#withoutCompacted(producerId);
    const span = { producerId, first: baseOffset, last: baseOffset, records: 0 };
    this.#open.set(producerId, [...stretches, { span, last, isCompacted: true, rooms: [], next: null, marker: null }]);
  }

  /** Call it first, and continue with the batch at the tiered end. */
  addSpanning({ producerId, producerEpoch, firstOffset, committed }: SpanningTransaction): void {
    const span = { producerId, first: firstOffset, last: firstOffset, records: 0 };
    const last = { producerId, producerEpoch, baseOffset: firstOffset, lastOffsetDelta: 0, term: 0 };
    const tiered = committed ? 'committed' : 'aborted';
    this.#open.set(producerId, [{ span, last, tiered, rooms: [], next: null, marker: null }]);
  }

  addHole(base: number, end: number, term: number): void {
    const room = { base, end, term };
    this.#rooms.push(room);
    this.#openProducers.set(base, [...this.#open.keys()]);
    for (const stretches of this.#open.values()) {
      const stretch = stretches.at(-1);
      if (stretch?.rooms.push(room) !== 1) continue;
      this.#interrupted.push(stretch);
      this.#unended += 1;
    }
  }

  /** A lost change of voters, which the replica also keeps outside its segments. */
  addVoters(base: number, term: number, voters: readonly Voter[]): void {
    this.#voters.push({ partition: this.#partition, base, end: base + 1, term, marker: null, voters });
  }

  addBatch(bytes: Uint8Array): void {
    const header = readBatchHeader(bytes);
    if (!header.transactional) return;
    const stretches = this.#withoutCompacted(header.producerId);
    if (endsSpan(bytes, header)) return this.#end(stretches, header, readControlBatch(bytes)?.[0]?.type === 'commit');
    const previous = stretches.at(-1);
    if (previous?.rooms.length === 0) {
      previous.span = extendSpan(previous.span, header);
      previous.last = header;
      return;
    }
    const stretch = { span: extendSpan(undefined, header), last: header, rooms: [], next: null, marker: null };
    if (previous !== undefined) previous.next = stretch;
    this.#open.set(header.producerId, [...stretches, stretch]);
  }

  /** Call it once. `known` is the producer state. With `listsOpen`, the gaps get their `openProducers`. */
  finish(known: Outcomes | null, listsOpen = false): GapPlan {
    const partition = this.#partition;
    const gaps = [...this.#voters];
    const withheld: TransactionSpan[] = [];
    // The earliest deadline chooses first, which finds a place for every marker if there is one.
    const deadline = ({ rooms }: Stretch): number => rooms.at(-1)?.end ?? 0;
    const rank = ({ isCompacted, tiered }: Stretch): number =>
      tiered === undefined ? Number(isCompacted === true) : -1;
    for (const stretch of this.#interrupted.toSorted((a, b) => rank(a) - rank(b) || deadline(a) - deadline(b))) {
      const { span, last, next, marker } = stretch;
      const { producerId, producerEpoch } = last;
      const recorded = stretch.tiered ?? known?.outcomeAt(producerId, span.first) ?? null;
      if (recorded === null && this.#isProvenCommitted(stretch)) continue;
      if (recorded === null && span.records > 0) withheld.push(span);
      const outcome = (stretch.isCompacted ? null : recorded) ?? 'aborted';
      const following =
        next !== null && recorded !== null && stretch.tiered === undefined
          ? known?.outcomeAt(producerId, next.span.first)
          : marker?.outcome;
      if (outcome === 'open' || outcome === following) continue;
      const room = stretch.rooms.find(({ base, end }) => base < end) ?? this.#giveUp(last);
      const written = { producerId, producerEpoch, committed: outcome === 'committed' };
      gaps.push({ partition, base: room.base, end: room.base + 1, term: room.term, marker: written });
      room.base += 1;
    }
    for (const room of this.#rooms) if (room.base < room.end) gaps.push({ partition, ...room, marker: null });
    const listed = gaps.map((gap) => {
      const openProducers = listsOpen ? this.#openProducers.get(gap.base) : undefined;
      return openProducers === undefined ? gap : { ...gap, openProducers };
    });
    return { gaps: listed.sort((a, b) => a.base - b.base), withheld: withheld.sort((a, b) => a.first - b.first) };
  }

  /** The producer's open stretches. A compacted one matters only if a hole follows it. */
  #withoutCompacted(producerId: number): Stretch[] {
    const stretches = this.#open.get(producerId) ?? [];
    if (stretches.at(-1)?.isCompacted === true && stretches.at(-1)?.rooms.length === 0) stretches.pop();
    return stretches;
  }

  #end(stretches: readonly Stretch[], { producerId, producerEpoch: epoch }: BatchHeader, committed: boolean): void {
    for (const stretch of stretches) {
      stretch.marker = { outcome: committed ? 'committed' : 'aborted', epoch };
      if (stretch.rooms.length > 0) this.#unended -= 1;
      else if (committed && epoch === stretch.last.producerEpoch + 1) this.#bumping.add(producerId);
    }
    this.#open.delete(producerId);
  }

  #isProvenCommitted({ last, marker }: Stretch): boolean {
    if (!this.#bumping.has(last.producerId)) return false;
    return marker?.outcome === 'committed' && marker.epoch === last.producerEpoch + 1;
  }

  /** The holes have no offset left for a marker, so it replaces the last batch of its own transaction. */
  #giveUp({ baseOffset: base, lastOffsetDelta, term }: LastBatch): Room {
    const room = { base, end: base + lastOffsetDelta + 1, term };
    this.#rooms.push(room);
    return room;
  }
}
