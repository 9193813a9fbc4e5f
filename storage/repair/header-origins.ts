/**
 * Groups the headers that the replicas find in their holes by the log that they come from. Pure.
 *
 * A misdirected write replaces whole sectors. So two headers have one *origin* if they touch inside a sector, or if they have the
 * same offset and CRC. All listed batches have one origin, which is this log.
 */
import type { ReportedBatch, Sighting } from '../log-integrity.ts';
import { UNCOVERED_BYTES } from '../segment/batch-header.ts';
import { SECTOR_BYTES } from '../segment/file-window.ts';
import { eachItem } from '../steps.ts';
import type { Steps } from '../steps.ts';
import { differInLineage } from './batch-table.ts';

/** A header is compared with at most this many that share an offset with it. A payload can hold any number. */
export const RIVALS_MAX = 64;
/** In place of a replica: a listed batch, which has no position. */
export const LISTS = -1;
/** A misplaced block is expected to be this many times smaller than the log around it. */
const DECISIVE_RATIO = 4;

/** A set of headers that come from one log. */
export class Origin {
  /** The files that have a part of it. */
  replicas: readonly number[];
  /** Of its intact batches. */
  bytes = 0;
  isAtEdge = false;
  /** Another replica or a list knows one of its batches, perhaps in a compacted version. */
  isConfirmed: boolean;
  #parent: Origin = this;

  constructor(replica: number) {
    this.replicas = [replica];
    this.isConfirmed = replica === LISTS;
  }

  /** The origin that has absorbed this one. */
  get root(): Origin {
    while (this.#parent.#parent !== this.#parent) this.#parent = this.#parent.#parent;
    return this.#parent;
  }

  get isListed(): boolean {
    return this.replicas.includes(LISTS);
  }

  get rank(): number {
    return this.isListed ? Number.MAX_SAFE_INTEGER : this.replicas.length;
  }

  /** Positive if this origin is more likely to be the log than `other`, and 0 if nothing decides. */
  leadOver(other: Origin): number {
    const signs = (one: Origin, rival: Origin): number =>
      Number(one.bytes >= DECISIVE_RATIO * rival.bytes) + Number(one.isAtEdge);
    return (
      this.rank - other.rank ||
      Number(this.isConfirmed) - Number(other.isConfirmed) ||
      signs(this, other) - signs(other, this)
    );
  }

  join(other: Origin): void {
    const [kept, gone] = this.root.bytes >= other.root.bytes ? [this.root, other.root] : [other.root, this.root];
    if (kept === gone) return;
    gone.#parent = kept;
    kept.bytes += gone.bytes;
    kept.isAtEdge ||= gone.isAtEdge;
    kept.isConfirmed ||= gone.isConfirmed;
    kept.replicas = kept.replicas.concat(gone.replicas.filter((replica) => !kept.replicas.includes(replica)));
  }
}

export interface TracedHeader extends Sighting {
  readonly replica: number;
  origin: Origin;
  /** A list has this version of the batch at this offset. */
  isListed: boolean;
  /** Another replica or a list has some version of it at this offset. */
  isWitnessed: boolean;
  /** On how many sides its offsets continue those of its neighbour in the file. */
  readonly joints: number;
  /** It touches a neighbour or an edge on each side, and its offsets lie between theirs. */
  isEnclosed: boolean;
}

/** Returns the listed batches, and then the headers of each file in their order. */
export function* traceOrigins(
  files: readonly (readonly Sighting[])[],
  listed: readonly ReportedBatch[],
  hasGaps: boolean,
): Steps<readonly TracedHeader[]> {
  const all: TracedHeader[] = [];
  let origin = new Origin(LISTS);
  yield* eachItem(listed, (batch) => all.push(traced(batch, NO_PLACE, LISTS, origin, 2)));
  for (const [replica, file] of files.entries())
    yield* eachItem(file, (header, at) => {
      const before = file[at - 1];
      if (before === undefined || !haveOneOrigin(before, header)) origin = new Origin(replica);
      if (header.isIntact) origin.bytes += header.bytes;
      origin.isAtEdge ||= header.isAtEdge;
      const joints = Number(leadsTo(before, header)) + Number(leadsTo(header, file[at + 1])) + Number(header.isAtEdge);
      const added = traced(header, header, replica, origin, joints);
      added.isEnclosed =
        (header.gapFrom < header.base || leadsTo(before, header, hasGaps)) &&
        (header.end < header.gapTo || leadsTo(header, file[at + 1], hasGaps));
      all.push(added);
    });
  let others: TracedHeader[] = [];
  yield* eachItem(all.toSorted(byBase), (header) => {
    if (others[0]?.base !== header.base) others = [];
    for (const other of others) if (other.replica !== header.replica) compare(header, other);
    if (others.length < RIVALS_MAX) others.push(header);
  });
  // Without a confirmation to pass on, batches that follow each other stand or fall together.
  yield* eachItem(all, (header, at) => {
    const next = all[at + 1];
    if (next?.replica !== header.replica || header.origin.root.isConfirmed || next.origin.root.isConfirmed) return;
    if (leadsTo(header, next, hasGaps)) header.origin.join(next.origin);
  });
  yield* eachItem(all, (header) => (header.origin = header.origin.root));
  return all;
}

const NO_PLACE = { from: 0, to: 0, isIntact: true, isAtEdge: false, gapFrom: Number.POSITIVE_INFINITY, gapTo: 0 };

/** The fields are named, because a spread is many times slower and larger. */
function traced(
  { base, end, crc, bytes, isOriginal, isDistinctive, lineage }: ReportedBatch,
  { from, to, isIntact, isAtEdge, gapFrom, gapTo }: Omit<Sighting, keyof ReportedBatch>,
  replica: number,
  origin: Origin,
  joints: number,
): TracedHeader {
  const isListed = replica === LISTS;
  return {
    base,
    end,
    crc,
    bytes,
    isOriginal,
    isDistinctive,
    lineage,
    from,
    to,
    isIntact,
    isAtEdge,
    gapFrom,
    gapTo,
    replica,
    origin,
    joints,
    isEnclosed: false,
    isListed,
    isWitnessed: isListed,
  };
}

export function byBase(left: ReportedBatch, right: ReportedBatch): number {
  return left.base - right.base;
}

/** Whether the offsets of two batches fit their places in one file. The bytes between them need an offset too. */
export function mayFollow(before: Sighting, after: Sighting, hasGaps: boolean): boolean {
  if (before.to !== after.from) return before.end < after.base;
  return hasGaps ? before.end <= after.base : before.end === after.base;
}

export function leadsTo(before: Sighting | undefined, after: Sighting | undefined, hasGaps = false): boolean {
  return before !== undefined && before.to === after?.from && mayFollow(before, after, hasGaps);
}

/**
 * A valid CRC ties all sectors of a batch to the one that has the CRC. Another log's sector is only likely to continue both the bytes
 * and the offsets if the batches are of one size.
 */
function haveOneOrigin(before: Sighting, after: Sighting): boolean {
  if (before.isIntact && leadsTo(before, after) && before.bytes !== after.bytes) return true;
  const [lastKnown, crcEnd] = [before.isIntact ? before.to - 1 : before.from, after.from + UNCOVERED_BYTES - 1];
  return before.to === after.from && Math.floor(lastKnown / SECTOR_BYTES) === Math.floor(crcEnd / SECTOR_BYTES);
}

/** Several logs can have the same marker or empty batch. A torn header does not show whether it is one. */
const isTelling = ({ isDistinctive, isIntact }: Sighting): boolean => isDistinctive || !isIntact;

/** Both have the same base offset, and only `other` may be a list entry. Compaction changes a batch's CRC, but never its offsets. */
function compare(one: TracedHeader, other: TracedHeader): void {
  const isSame = one.crc === other.crc;
  if (!isSame && (one.end !== other.end || (one.isOriginal && other.isOriginal))) return;
  const areTelling = isTelling(one) && isTelling(other);
  // Any two batches of one record have the same offsets.
  if (!isSame && areTelling && (one.end - one.base === 1 || differInLineage(one, other))) return;
  one.isWitnessed = other.isWitnessed = true;
  one.isListed ||= isSame && other.isListed;
  if (!areTelling) return;
  if (isSame) one.origin.join(other.origin);
  one.origin.root.isConfirmed = other.origin.root.isConfirmed = true;
}
