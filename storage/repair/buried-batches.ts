/**
 * Intact batches inside a segment's holes: between two destroyed headers, or in the remains of a hole mark.
 *
 * They may be a misplaced block of another log, so they are used only with proof (`witnesses.ts`).
 */
import { offset, present } from '../../raft/index.ts';
import type { Offset } from '../../raft/index.ts';
import { isHoleMark } from '../batch/index.ts';
import type { Donor, OffsetRange } from '../log-integrity.ts';
import { BATCH_HEADER_BYTES } from '../segment/batch-header.ts';
import { misnamed } from '../segment/batch-place.ts';
import type { FoundBatch } from '../segment/batch-scan.ts';
import { DamageError } from '../segment/damage.ts';
import { FileWindow } from '../segment/file-window.ts';
import { headerAt, headerLookalikes } from '../segment/next-boundary.ts';
import type { Segment, SegmentHole } from '../segment/segment.ts';
import { donate } from './donations.ts';
import type { Piece, PieceSource } from './donations.ts';
import type { RepairedLog } from './repaired-log.ts';
import { chainsOf, compareChain, isInPlace } from './witnesses.ts';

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
    const witnesses: readonly Donor[] = [(request) => donate(target, request), ...donors];
    const isNeeded = ({ header }: FoundBatch): boolean =>
      header.end > target.log.facts.logStart &&
      segment.holes.some(({ base, end }) => base <= header.base && header.end <= end);
    const chains = chainsOf(await this.#search(window));
    for (const chain of [...chains, ...this.#contradicted.map((batch) => [batch])]) {
      if (!chain.some(isNeeded)) continue;
      const { isConfirmed, usable } = await compareChain(target.log, chain, witnesses);
      const needed = usable.filter(isNeeded);
      const { position } = present(chain[0], 'a batch');
      const hole = segment.holes.find(({ to }) => to > position);
      if (needed.length === 0 || hole === undefined) continue;
      if (isConfirmed || (await isInPlace(target.log, window, chain, hole, witnesses)))
        for (const batch of needed) this.#found.push(batch);
      else this.hasDoubtful = true;
    }
    this.#found.sort((left, right) => left.header.base - right.header.base);
  }

  async *read(range: OffsetRange): AsyncGenerator<Piece> {
    const { set, facts } = this.#log;
    const window = await FileWindow.open(set.ports, this.#segment.path);
    try {
      let [at, previousTo] = [range.base, -1];
      for (const { header, position } of this.#found) {
        if (header.base < at || header.end > range.end || header.end <= facts.logStart) continue;
        const [base, end] = [offset(header.base), offset(header.end)];
        const isGap = set.hasGaps && position === previousTo;
        if (!isGap) yield* this.#missing(at, base);
        const again = await window.batchAt(position, window.size);
        if (typeof again === 'string') throw new DamageError(this.#segment.path, position, again);
        yield { base, end, bytes: Buffer.from(window.view(position, header.bytes)) };
        [at, previousTo] = [end, position + header.bytes];
      }
      yield* this.#missing(at, range.end);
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
      // The survey has rejected the first one.
      if (!isIntact || position === hole.from || misnamed(header, facts) !== null) continue;
      if (isPlaced) yield { header, position };
      else this.#contradicted.push({ header, position });
    }
  }
}
