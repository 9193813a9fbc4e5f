/**
 * How much of a log is to go by age and size, over the segments from the oldest on.
 *
 * Whole segments, but never beyond the high watermark. The active segment goes too when all in it is too old, so that
 * a topic that nobody writes any more does not keep its last records for ever (as Kafka does).
 */
import { offset } from '../../raft/index.ts';
import type { Offset } from '../../raft/index.ts';
import type { LogSettings } from '../replica-log.ts';
import { BATCH_HEADER_BYTES } from '../segment/batch-header.ts';
import type { Segment } from '../segment/segment.ts';

export interface RetentionMoment {
  /** Milliseconds since 1970. */
  readonly wallNow: number;
  readonly highWatermark: Offset;
  readonly logStart: Offset;
  readonly logEnd: Offset;
}

/** The new log start; null when nothing is to go. */
export function retentionTarget(
  segments: readonly Segment[],
  settings: LogSettings,
  moment: RetentionMoment,
): Offset | null {
  if (!settings.delete) return null;
  // Starts the clock of all segments with an unknown write time, so that they do not expire one retention period apart.
  for (const segment of segments) segment.age(moment.wallNow);
  let excess =
    settings.retentionBytes === null
      ? 0
      : segments.reduce((sum, segment) => sum + committedBytes(segment, moment.highWatermark), 0) -
        settings.retentionBytes;
  let target: number = moment.logStart;
  for (const [index, segment] of segments.entries()) {
    const isActive = index === segments.length - 1;
    // The active segment may have grown beyond what is known here: never more than what was seen goes.
    if (segment.end > moment.highWatermark || segment.end > moment.logEnd) {
      // Followers with full disks hold the high watermark back, and only a higher log start frees their space.
      if (isActive && segment.end <= moment.logEnd && tooOld(segment, settings, moment.wallNow))
        target = moment.highWatermark;
      break;
    }
    const tooMuch = !isActive && excess >= segment.bytes && settings.retentionBytes !== null;
    if (!tooMuch && !tooOld(segment, settings, moment.wallNow)) break;
    excess -= segment.bytes;
    target = segment.end;
  }
  return target > moment.logStart ? offset(target) : null;
}

/** A lower bound. The other bytes may be truncated, and so must not push out committed ones. */
function committedBytes({ base, end, bytes, offsets }: Segment, highWatermark: Offset): number {
  if (end <= highWatermark) return bytes;
  if (highWatermark <= base) return 0;
  return offsets.lookup(highWatermark - base)?.position ?? BATCH_HEADER_BYTES;
}

function tooOld(segment: Segment, settings: LogSettings, wallNow: number): boolean {
  if (settings.retentionMs === null || segment.largest === null) return false;
  return segment.age(wallNow) > settings.retentionMs;
}
