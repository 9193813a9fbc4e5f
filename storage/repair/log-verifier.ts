/** `LogIntegrity.verify`: reads a range from the disk, in steps that continue each other without an index. */
import { offset } from '../../raft/index.ts';
import type { Offset } from '../../raft/index.ts';
import type { OffsetRange, Verified } from '../log-integrity.ts';
import type { Boundary } from '../segment/batch-boundaries.ts';
import { isOriginal } from '../segment/batch-header.ts';
import type { BatchHeader } from '../segment/batch-header.ts';
import { mix } from '../segment/mix.ts';
import { segmentFor } from '../segment/segment-read.ts';
import type { Segment } from '../segment/segment.ts';
import { RepairAbandoned } from './repaired-log.ts';
import type { RepairedLog } from './repaired-log.ts';

/** Verifications at a time whose place is remembered. */
const PLACES_MAX = 8;

interface Place extends Boundary {
  readonly segment: Segment;
  readonly cuts: number;
}

/** One per log, shared by concurrent verifications. */
export class LogVerifier {
  readonly #target: RepairedLog;
  #places: readonly Place[] = [];

  constructor(target: RepairedLog) {
    this.#target = target;
  }

  async verify(range: OffsetRange, bytesMax: number): Promise<Verified> {
    const { log, holes } = this.#target;
    // On a full disk, the rest may not be written for a long time.
    if (range.end > log.set.end && log.failure === null) await log.pipeline.barrier(() => undefined);
    let done: Verified = { end: range.base, bytes: 0, digest: 0 };
    const relisted: OffsetRange[] = [];
    while (done.end < range.end && (done.bytes < bytesMax || done.end === range.base)) {
      await holes.untilSteady();
      if (done.end < log.facts.logStart) done = { ...done, end: log.facts.logStart, digest: null };
      const segment = segmentFor(log.set.segments, done.end);
      if (segment === undefined || done.end >= range.end) return { ...done, end: range.end, digest: null };
      if (segment.removed) throw new RepairAbandoned(`${segment.path} is being replaced`);
      const rebuilds = segment.list?.rebuilds ?? 0;
      const step = await this.#verifySegment(segment, done, range.end, bytesMax);
      done = step?.done ?? done;
      if ((segment.list?.rebuilds ?? 0) > rebuilds) relisted.push({ base: segment.base, end: segment.end });
      if (relisted.length > 0) done = { ...done, relisted };
      if (step?.isPaused === true) break;
    }
    return done;
  }

  async #verifySegment(
    segment: Segment,
    before: Verified,
    limit: Offset,
    bytesMax: number,
  ): Promise<{ readonly done: Verified; readonly isPaused: boolean } | null> {
    const { cuts, end: segmentEnd } = segment;
    let { end, bytes, digest } = before;
    let next: number | null = null;
    let isPaused = false;
    const place = this.#places.find((each) => each.segment === segment && each.cuts === cuts && each.offset === end);
    const survey = await this.#target.holes.survey(segment, {
      from: segment.holes.length === 0 ? (place ?? end) : end,
      isUncached: true,
      bytesWanted: bytesMax - bytes,
      visit: (header, position, hole) => {
        if (header.end <= end) return true;
        if (header.base > end) digest = null;
        if (header.end > limit) return false;
        digest = digest !== null && isOriginal(header) ? mixed(digest, header) : null;
        bytes += header.bytes + (hole === null ? 0 : hole.to - hole.from);
        end = header.end as Offset;
        next = position + header.bytes;
        // One more batch like this would take another read.
        isPaused = bytes + header.bytes > bytesMax;
        return !isPaused && end < limit;
      },
    });
    if (survey === null) return null;
    if (next !== null)
      this.#places = [{ segment, cuts, offset: end, position: next }, ...this.#places].slice(0, PLACES_MAX);
    const reached = isPaused ? end : offset(Math.min(limit, Math.max(end, segmentEnd)));
    const hasHole = survey.holes.some((hole) => hole.end > before.end && hole.base < reached);
    return { done: { end: reached, bytes, digest: hasHole ? null : digest }, isPaused };
  }
}

/** Nodes compare digests: this is a wire format. */
function mixed(digest: number, { end, term, crc }: BatchHeader): number {
  return mix(mix(mix(digest, end), term), crc) >>> 0;
}
