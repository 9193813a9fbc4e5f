/**
 * Groups the headers that the replicas find in their holes by the log that they come from. Pure.
 *
 * A misdirected write replaces whole sectors. So two headers have one *origin* if they touch inside a sector, or if they have the
 * same offset and CRC. All listed batches have one origin, which is this log.
 */
import type { ReportedBatch, Sighting } from '../log-integrity.ts';
import { SECTOR_BYTES } from '../segment/file-window.ts';

/** A payload can hold any number of headers. */
const SAME_BASE_MAX = 64;
/** A misplaced block is expected to have this many times fewer headers than the log around it. */
const DECISIVE_RATIO = 4;

/** A set of headers that come from one log. */
export class Origin {
  /** The files that have a part of it. */
  readonly replicas = new Set<number>();
  headers = 0;
  isListed = false;
  isAtEdge = false;
  /** Another replica or a list knows one of its batches, perhaps in a compacted version. */
  isConfirmed = false;
  #parent: Origin = this;

  /** The origin that has absorbed this one. */
  get root(): Origin {
    while (this.#parent.#parent !== this.#parent) this.#parent = this.#parent.#parent;
    return this.#parent;
  }

  get rank(): number {
    return this.isListed ? Number.MAX_SAFE_INTEGER : this.replicas.size;
  }

  /** Positive if this origin is more likely to be the log than `other`, and 0 if nothing decides. */
  leadOver(other: Origin): number {
    const dwarfs = (large: Origin, small: Origin): number => Number(large.headers >= DECISIVE_RATIO * small.headers);
    return (
      this.rank - other.rank ||
      dwarfs(this, other) - dwarfs(other, this) ||
      Number(this.isAtEdge) - Number(other.isAtEdge)
    );
  }

  join(other: Origin): void {
    const [kept, gone] = this.root.headers >= other.root.headers ? [this.root, other.root] : [other.root, this.root];
    if (kept === gone) return;
    gone.#parent = kept;
    kept.headers += gone.headers;
    kept.isListed ||= gone.isListed;
    kept.isAtEdge ||= gone.isAtEdge;
    kept.isConfirmed ||= gone.isConfirmed;
    for (const replica of gone.replicas) kept.replicas.add(replica);
  }
}

export interface FoundHeader extends Sighting {
  /** For the first header of a compacted file: the offset from which that file has no earlier batch. */
  readonly gapFrom?: number;
}

export interface TracedHeader extends FoundHeader {
  /** {@link LISTS} for a listed batch, which has no position. */
  readonly replica: number;
  origin: Origin;
  /** Another replica or a list has this batch at this offset. */
  isWitnessed: boolean;
  /** On how many sides its offsets continue those of its neighbour in the file. */
  readonly joints: number;
}

export const LISTS = -1;

/** Returns the listed batches, and then the headers of each file in their order. */
export function traceOrigins(
  files: readonly (readonly FoundHeader[])[],
  listed: readonly ReportedBatch[],
): readonly TracedHeader[] {
  const log = Object.assign(new Origin(), { isListed: true, isConfirmed: true });
  const entry = {
    from: 0,
    to: 0,
    isIntact: true,
    isAtEdge: false,
    replica: LISTS,
    origin: log,
    isWitnessed: true,
    joints: 2,
  };
  const all = [...listed.map((batch): TracedHeader => ({ ...batch, ...entry })), ...files.flatMap(traceFile)];
  const byBase = new Map<number, TracedHeader[]>();
  for (const header of all) {
    const others = byBase.get(header.base) ?? [];
    for (const other of others) if (other.replica !== header.replica) compare(header, other);
    if (others.length < SAME_BASE_MAX) byBase.set(header.base, [...others, header]);
  }
  for (const header of all) header.origin = header.origin.root;
  return all;
}

function traceFile(file: readonly FoundHeader[], replica: number): readonly TracedHeader[] {
  let origin = new Origin();
  return file.map((header, at) => {
    const [before, after] = [file[at - 1], file[at + 1]];
    if (before !== undefined && !touchInSector(before, header)) origin = new Origin();
    origin.replicas.add(replica);
    origin.headers += 1;
    origin.isAtEdge ||= header.isAtEdge;
    const joints = [before?.end === header.base, after?.base === header.end, header.isAtEdge].filter(Boolean).length;
    return { ...header, replica, origin, isWitnessed: false, joints };
  });
}

/** A valid CRC ties all sectors of a batch together. */
function touchInSector(before: Sighting, after: Sighting): boolean {
  const lastKnown = before.isIntact ? before.to - 1 : before.from;
  return before.to === after.from && Math.floor(lastKnown / SECTOR_BYTES) === Math.floor(after.from / SECTOR_BYTES);
}

/** Both have the same base offset. Compaction changes a batch's CRC, but never its offsets. */
function compare(one: TracedHeader, other: TracedHeader): void {
  const isSame = one.crc === other.crc;
  if (!isSame && (one.end !== other.end || (one.isOriginal && other.isOriginal))) return;
  // Several logs can have the same marker or empty batch. A torn header does not show whether it is one.
  const isTelling = [one, other].every(({ isDistinctive, isIntact }) => isDistinctive || !isIntact);
  // Any two batches of one record have the same offsets.
  if (!isSame && isTelling && one.end - one.base === 1) return;
  one.isWitnessed = other.isWitnessed = true;
  if (!isTelling) return;
  if (isSame) one.origin.join(other.origin);
  one.origin.root.isConfirmed = other.origin.root.isConfirmed = true;
}
