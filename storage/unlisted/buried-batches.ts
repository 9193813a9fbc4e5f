/**
 * Intact batches inside a segment's holes: between two destroyed headers, or in the remains of a hole mark.
 *
 * They may be a misplaced block of another log, so they are used only with proof: the segment's checksums, or `witnesses.ts`.
 */
import { offset } from '../../raft/index.ts';
import type { Offset } from '../../raft/index.ts';
import { isHoleMark } from '../batch/index.ts';
import type { Donor, OffsetRange } from '../log-integrity.ts';
import { BATCH_HEADER_BYTES } from '../segment/batch-header.ts';
import { misnamed } from '../segment/batch-place.ts';
import type { FoundBatch } from '../segment/batch-scan.ts';
import { DamageError } from '../segment/damage.ts';
import { FileWindow } from '../segment/file-window.ts';
import { headerAt, headerLookalikes } from '../segment/header-search.ts';
import type { Segment, SegmentHole } from '../segment/segment.ts';
import { selfDonor } from '../repair/donations.ts';
import type { Piece, PieceSource } from '../repair/donations.ts';
import type { RepairedLog } from '../repair/repaired-log.ts';
import { chainsOf, compareChain, endsOf, isInPlace, NEIGHBOURS, tracedByDonors } from './witnesses.ts';

/** The usable batches, as the segment was when `find` searched it. */
export class BuriedBatches implements PieceSource {
  readonly compactedEnd: Offset = offset(0);
  readonly isOwn = true;
  /** Some batch that no replica serves is too doubtful to use. A later repair beside it may still prove its place. */
  hasDoubtful = false;
  readonly #log: RepairedLog['log'];
  readonly #segment: Segment;
  readonly #found: FoundBatch[] = [];
  /** Either their base offset or that of a neighbour is damaged. */
  readonly #contradicted: FoundBatch[] = [];
  /** All batches that the search met, damaged ones too, by the byte after them. */
  readonly #byEnd = new Map<number, FoundBatch>();
  /** By position, the batches in and right after holes that the segment's checksums list: where their predecessor ended. */
  readonly #listed = new Map<number, number>();

  private constructor({ log }: RepairedLog, segment: Segment) {
    this.#log = log;
    this.#segment = segment;
  }

  static async find(target: RepairedLog, segment: Segment, donors: readonly Donor[]): Promise<BuriedBatches> {
    const buried = new BuriedBatches(target, segment);
    const window = await FileWindow.open(target.log.set.ports, segment.path);
    await window.use(() => buried.#judge(target, window, donors));
    return buried;
  }

  async #judge(target: RepairedLog, window: FileWindow, donors: readonly Donor[]): Promise<void> {
    const segment = this.#segment;
    const witnesses: readonly Donor[] = [selfDonor(target), ...donors];
    const isMissing = ({ header }: FoundBatch): boolean =>
      header.end > target.log.facts.logStart &&
      segment.holes.some(({ base, end }) => base <= header.base && header.end <= end);
    const placed = await this.#search(window);
    const intact = [...placed, ...this.#contradicted];
    if (!intact.some(isMissing)) return;
    const displaced = await this.#lookUp(window, intact);
    for (const batch of intact) if (isMissing(batch) && this.#listed.has(batch.position)) this.#found.push(batch);
    const isNeeded = (batch: FoundBatch): boolean => isMissing(batch) && !this.#listed.has(batch.position);
    const chains = [...chainsOf(placed, true), ...this.#contradicted.map((batch) => [batch])];
    const traced: FoundBatch[] = [];
    for (const chain of chains) {
      if (!chain.some(isNeeded)) continue;
      const comparison = chain.some((batch) => displaced.has(batch))
        ? null
        : await compareChain(target.log, chain, witnesses);
      // A misplaced block may end exactly where a batch of this log begins.
      const parts = comparison === null ? chainsOf(chain, false) : [];
      if (parts.length > 1) for (const part of parts) chains.push(part);
      const needed = comparison?.usable.filter(isNeeded) ?? [];
      const hole = segment.holes.find(({ to }) => to > endsOf(chain)[0].position);
      if (needed.length === 0 || hole === undefined) continue;
      const isConfirmed = comparison?.isConfirmed === true;
      const unconfirmed = { chain, linked: isConfirmed ? chain : await this.#linked(window, chain, hole), hole };
      const isProven = isConfirmed || (await isInPlace(target.log, window, unconfirmed, witnesses));
      const proven = isProven ? needed : await tracedByDonors(target.log, unconfirmed, needed, witnesses);
      for (const batch of proven) (isProven ? this.#found : traced).push(batch);
      this.hasDoubtful ||= proven.length < needed.length;
    }
    // Of two batches at one offset, the first is used, and a trace is the weaker proof.
    for (const batch of traced) this.#found.push(batch);
    this.#found.sort((left, right) => left.header.base - right.header.base);
  }

  /** Fills `#listed`. Resolves to the batches that are listed elsewhere, or at whose offset only others are. */
  async #lookUp(window: FileWindow, batches: readonly FoundBatch[]): Promise<ReadonlySet<FoundBatch>> {
    const sought = [...batches];
    for (const { to } of this.#segment.holes) {
      const header = await headerAt(window, to);
      if (header !== null) sought.push({ header, position: to });
    }
    const byEnd = new Map<number, FoundBatch[]>();
    for (const batch of sought) byEnd.set(batch.header.end, [batch, ...(byEnd.get(batch.header.end) ?? [])]);
    const { ports } = this.#log.set;
    for await (const entries of this.#segment.checksums.read(ports))
      for (const entry of entries) {
        const batch = byEnd.get(entry.end)?.find(({ header }) => this.#segment.checksums.isEntryOf(header, entry));
        if (batch !== undefined) this.#listed.set(batch.position, entry.previousEnd);
      }
    // The last CRC may be that of a hole mark around these batches.
    const checksums = this.#segment.checksums.cursor(ports, { ...this.#segment.summary(), lastCrc: null });
    const displaced = new Set<FoundBatch>();
    for (const batch of batches.filter(({ position }) => !this.#listed.has(position))) {
      const floor = this.#segment.holes.find(({ to }) => to > batch.position)?.base ?? this.#segment.base;
      const fault = await checksums.faultAfterHole(batch.header, Math.min(floor, batch.header.base), this.#log.facts);
      if (fault !== null) displaced.add(batch);
    }
    return displaced;
  }

  async #linked(window: FileWindow, chain: readonly FoundBatch[], hole: SegmentHole): Promise<readonly FoundBatch[]> {
    const linked = [...chain];
    for (let step = 0, length = 0; step < NEIGHBOURS && linked.length > length; step += 1) {
      length = linked.length;
      const [first, last] = endsOf(linked);
      const before = this.#byEnd.get(first.position);
      if (before?.header.end === first.header.base) linked.unshift(before);
      const position = last.position + last.header.bytes;
      const header = position < hole.to ? await headerAt(window, position) : null;
      if (header?.base === last.header.end) linked.push({ header, position });
    }
    return linked;
  }

  async *read(range: OffsetRange): AsyncGenerator<Piece> {
    const { set, facts } = this.#log;
    const window = await FileWindow.open(set.ports, this.#segment.path);
    try {
      const hole = this.#segment.holes.find(({ base, end }) => base === range.base && end === range.end);
      let [at, previousTo] = [range.base, hole?.from];
      // Being adjacent is the weaker proof: another log may have the same two markers, with nothing between them.
      const followsGap = (position: number | undefined, ifUnlisted: boolean): boolean => {
        if (!set.hasGaps || position === undefined || position !== previousTo) return false;
        const previousEnd = this.#listed.get(position);
        return previousEnd === undefined ? ifUnlisted : previousEnd <= at;
      };
      for (const { header, position } of this.#found) {
        if (header.base < at || header.end > range.end || header.end <= facts.logStart) continue;
        const [base, end] = [offset(header.base), offset(header.end)];
        if (!followsGap(position, at > range.base)) yield* this.#missing(at, base);
        const again = await window.batchAt(position, window.size);
        if (typeof again === 'string') throw new DamageError(this.#segment.path, position, again);
        yield { base, end, bytes: Buffer.from(window.view(position, header.bytes)) };
        [at, previousTo] = [end, position + header.bytes];
      }
      if (!followsGap(hole?.to, false)) yield* this.#missing(at, range.end);
    } finally {
      await window.close();
    }
  }

  #missing(from: Offset, end: Offset): readonly Piece[] {
    const base = offset(Math.max(from, this.#log.facts.logStart));
    return base < end ? [{ base, end, bytes: null }] : [];
  }

  async #search(window: FileWindow): Promise<readonly FoundBatch[]> {
    const found: FoundBatch[] = [];
    for (const hole of this.#segment.isDoubted ? [] : this.#segment.holes)
      for await (const batch of this.#searchHole(window, hole)) found.push(batch);
    return found;
  }

  async *#searchHole(window: FileWindow, hole: SegmentHole): AsyncGenerator<FoundBatch> {
    const { set, facts } = this.#log;
    let previous = { to: hole.from, end: hole.base as number };
    for await (const position of headerLookalikes(window, hole.from, hole.to)) {
      // What lies inside a batch is payload.
      const header = position < previous.to ? null : await headerAt(window, position);
      if (header === null) continue;
      if (isHoleMark(window.view(position, BATCH_HEADER_BYTES))) {
        previous = { to: position + BATCH_HEADER_BYTES, end: header.base };
        continue;
      }
      const to = position + header.bytes;
      const isIntact = typeof (await window.batchAt(position, hole.to)) !== 'string';
      const nextBase = to === hole.to ? hole.end : (await headerAt(window, to))?.base;
      if (!isIntact && nextBase !== header.end) continue;
      // The base offset lies outside the CRC: a neighbour must confirm it, or none may contradict it.
      const distances = [
        ...(position === previous.to ? [header.base - previous.end] : []),
        ...(nextBase === undefined ? [] : [nextBase - header.end]),
      ];
      const isPlaced = distances.includes(0) || distances.every((distance) => set.hasGaps && distance > 0);
      previous = { to, end: header.end };
      this.#byEnd.set(to, { header, position });
      // The survey has rejected the first one, but perhaps only because a later one contradicts its offset.
      const isRejected = position === hole.from && !(set.hasGaps && header.base > hole.base && to < hole.to);
      if (!isIntact || isRejected || misnamed(header, facts) !== null) continue;
      if (isPlaced) yield { header, position };
      else this.#contradicted.push({ header, position });
    }
  }
}
