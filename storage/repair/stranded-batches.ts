/**
 * The last resort for a listed segment: intact batches inside its holes, which no other replica may have. They have lost their entry
 * together with some header, or lie at another byte than their entry says. A rewrite lists them again.
 *
 * The lists of all replicas judge them. A batch that no list knows takes the verdict of the nearest known batches in its *run*: the
 * headers that follow each other in the file, and so have one origin. Using such a batch is a guess.
 */
import { offset } from '../../raft/index.ts';
import type { Offset } from '../../raft/index.ts';
import type { BatchList } from '../batch-list/batch-list.ts';
import type { Donor, OffsetRange, ReportedBatch, Sighting } from '../log-integrity.ts';
import { misnamed } from '../segment/batch-place.ts';
import { FileWindow } from '../segment/file-window.ts';
import type { Segment, SegmentHole } from '../segment/segment.ts';
import { askForReports, reportBatches } from './batch-reports.ts';
import type { RangeReport } from './batch-reports.ts';
import { BatchTable } from './batch-table.ts';
import type { Piece, PieceSource } from './donations.ts';
import { isInOwnList, searchBytes } from './hole-search.ts';
import { RepairAbandoned } from './repaired-log.ts';
import type { RepairedLog } from './repaired-log.ts';

/** Of two batches that conflict, only one with a higher rank is used. */
const RANK = { ruledOut: 0, unknown: 1, besideListed: 2, listed: 3 } as const;

interface Ranked extends Sighting {
  readonly rank: number;
}

/** The usable batches, as the segment was when `find` searched it. */
export class StrandedBatches implements PieceSource {
  readonly compactedEnd: Offset = offset(0);
  readonly isOwn = true;
  /** Some batch is neither used nor ruled out yet. */
  hasDoubtful = false;
  /** The list's hash shows that one of the batches is wrong, and no peer has received them all yet. */
  awaitsPeer = false;
  readonly #log: RepairedLog['log'];
  readonly #segment: Segment;
  /** Ascending. */
  #usable: readonly Sighting[] = [];

  private constructor({ log }: RepairedLog, segment: Segment) {
    this.#log = log;
    this.#segment = segment;
  }

  static async find(
    target: RepairedLog,
    segment: Segment,
    list: BatchList,
    donors: readonly Donor[],
    mayGuess: () => boolean,
  ): Promise<StrandedBatches> {
    const { log } = target;
    const stranded = new StrandedBatches(target, segment);
    let own: readonly Sighting[] = [];
    for (const { from, to } of segment.holes)
      own = own.concat(await searchBytes(log, segment, from, to === segment.bytes ? Infinity : to));
    const missing = new Map<number, boolean | null>();
    for (const batch of own.filter((each) => stranded.#isMissing(each)))
      missing.set(batch.from, await isInOwnList(list, batch));
    stranded.#usable = own.filter(({ from }) => missing.get(from) === true);
    if ([...missing.values()].includes(null) && (donors.length > 0 || !isDisprovedByHash(list, segment, own)))
      await stranded.#judge(target, own, ({ from }) => missing.get(from) === null, donors, mayGuess);
    stranded.#usable = stranded.#usable.toSorted((left, right) => left.base - right.base);
    return stranded;
  }

  #isMissing(batch: Sighting): boolean {
    const isInHole = this.#segment.holes.some(({ base, end }) => base <= batch.base && batch.end <= end);
    return batch.isIntact && isInHole && batch.end > this.#log.facts.logStart;
  }

  async #judge(
    target: RepairedLog,
    own: readonly Sighting[],
    isOpen: (batch: Sighting) => boolean,
    donors: readonly Donor[],
    mayGuess: () => boolean,
  ): Promise<void> {
    const [segment, { hasGaps }] = [this.#segment, this.#log.set];
    const ask = async (donor: Donor): Promise<readonly RangeReport[]> =>
      (await askForReports(target, donor, segment)) ?? [];
    const theirs = (await Promise.all(donors.map(ask))).flat();
    const reports = [...(await ask((request) => reportBatches(target, request))), ...theirs];
    // The group record names the last batch.
    const last = own.filter(({ end, crc }) => end === segment.end && crc === segment.lastCrc);
    const listed = new BatchTable([...reports.flatMap((each) => each.listed), ...last]);
    const ranked = rank(own, listed, hasGaps);
    const all = [...ranked, ...theirs.flatMap(({ found }) => rank(found, listed, hasGaps))];
    const rivals = new BatchTable(all.filter(({ isIntact }) => isIntact));
    const isPlausible = (batch: Ranked): boolean => {
      if (batch.rank === RANK.listed) return true;
      if (batch.rank < (segment.isDoubted ? RANK.besideListed : RANK.unknown)) return false;
      // A replica that serves this offset has compacted the batch, and its copy needs no guess.
      return !reports.some(({ isServed, base, end }) => isServed && base <= batch.base && batch.end <= end);
    };
    const isBest = (batch: Ranked): boolean =>
      [...rivals.conflictsWith(batch), ...(hasGaps ? rivals.twinsOf(batch) : [])].every(
        (other) => other.rank < batch.rank,
      );
    const plausible = ranked.filter((batch) => isOpen(batch) && isPlausible(batch));
    this.awaitsPeer =
      segment.list !== null &&
      isDisprovedByHash(segment.list, segment, own) &&
      plausible.some((batch) => batch.rank !== RANK.listed && theirs.every(({ end }) => end < batch.end));
    const usable = plausible.filter((batch) => batch.rank === RANK.listed || (mayGuess() && isBest(batch)));
    this.hasDoubtful = usable.length < plausible.length;
    this.#usable = this.#usable.concat(usable);
  }

  async *read(range: OffsetRange): AsyncGenerator<Piece> {
    const { set, facts } = this.#log;
    const hole = this.#segment.holes.find(({ base, end }) => base === range.base && end === range.end);
    if (hole === undefined) throw new RepairAbandoned('the holes have changed');
    let previous = { to: hole.from, end: hole.base as number };
    const window = await FileWindow.open(set.ports, this.#segment.path);
    try {
      for (const batch of this.#usable) {
        if (batch.base < previous.end || batch.end > range.end || batch.end <= facts.logStart) continue;
        yield* await this.#missingBetween(hole, previous, batch);
        const header = await window.batchAt(batch.from, batch.to);
        if (
          typeof header === 'string' ||
          header.base !== batch.base ||
          header.crc !== batch.crc ||
          misnamed(header, facts) !== null
        )
          throw new RepairAbandoned('the segment has new damage');
        yield {
          base: offset(batch.base),
          end: offset(batch.end),
          bytes: Buffer.from(window.view(batch.from, header.bytes)),
        };
        previous = batch;
      }
      yield* await this.#missingBetween(hole, previous, { from: hole.to, base: hole.end });
    } finally {
      await window.close();
    }
  }

  async #missingBetween(
    hole: SegmentHole,
    previous: Pick<Sighting, 'to' | 'end'>,
    next: Pick<Sighting, 'from' | 'base'>,
  ): Promise<readonly Piece[]> {
    const { set, facts } = this.#log;
    const [base, end] = [offset(Math.max(previous.end, facts.logStart)), offset(next.base)];
    if (base >= end) return [];
    const within = { from: previous.to, to: next.from };
    const isInOrder =
      hole.kind === 'bytes' && hole.from <= within.from && within.from <= within.to && within.to <= hole.to;
    // Between two batches that touch in the file, compaction has left nothing, unless the list knows better.
    if (set.hasGaps && within.from === within.to && (isInOrder || within.to !== hole.to)) {
      const [entry] = (await this.#segment.list?.find('end', base)) ?? [];
      if (entry !== undefined && (entry.term < 0 ? entry.end >= end : entry.base >= end)) return [];
    }
    return [{ base, end, bytes: null, ...(isInOrder && { within }) }];
  }
}

/** The holes look undamaged, yet the list could not be rebuilt from them. So some batch is wrong, and nothing shows which. */
function isDisprovedByHash(list: BatchList, { holes }: Segment, found: readonly Sighting[]): boolean {
  const bytesOf = (ranges: readonly { readonly from: number; readonly to: number }[]): number =>
    ranges.reduce((sum, { from, to }) => sum + to - from, 0);
  return (
    list.isDamaged &&
    bytesOf(found) === bytesOf(holes) &&
    found.every(({ isIntact, base }, at) => isIntact && base >= (found[at - 1]?.end ?? 0))
  );
}

function rank(found: readonly Sighting[], listed: BatchTable<ReportedBatch>, hasGaps: boolean): readonly Ranked[] {
  const follows = (before: Sighting | undefined, after: Sighting | undefined): boolean =>
    before !== undefined &&
    before.to === after?.from &&
    (hasGaps ? before.end <= after.base : before.end === after.base);
  const isShifted = (batch: Sighting): boolean => hasGaps && listed.twinsOf(batch).length > 0;
  // What each batch says about its run. Several logs can have the same marker or empty batch.
  const verdicts = found.map((batch) => {
    if (listed.has(batch) || isShifted(batch)) return batch.isDistinctive ? RANK.besideListed : RANK.unknown;
    return batch.isIntact && listed.conflictsWith(batch).length > 0 ? RANK.ruledOut : RANK.unknown;
  });
  const [before, after] = [[...verdicts], [...verdicts]];
  for (let at = 1, back = found.length - 2; at < found.length; at += 1, back -= 1) {
    if (before[at] === RANK.unknown && follows(found[at - 1], found[at])) before[at] = before[at - 1] ?? RANK.unknown;
    if (after[back] === RANK.unknown && follows(found[back], found[back + 1]))
      after[back] = after[back + 1] ?? RANK.unknown;
  }
  return found.map((batch, at) => {
    if (listed.has(batch)) return { ...batch, rank: RANK.listed };
    const sides = [before[at] ?? RANK.unknown, after[at] ?? RANK.unknown];
    return { ...batch, rank: isShifted(batch) || sides.includes(RANK.ruledOut) ? RANK.ruledOut : Math.max(...sides) };
  });
}
