/** What a survey of a segment is asked, and what it finds. `segment-survey.ts` runs one. */
import type { Boundary } from './batch-boundaries.ts';
import type { BatchHeader } from './batch-header.ts';
import type { KnownTerms } from './batch-place.ts';
import type { IndexPorts } from './segment-index.ts';
import type { SegmentHole } from './segment.ts';

/** What a survey needs of a `SegmentSet`. */
export interface SurveyedLog {
  readonly ports: IndexPorts;
  readonly hasGaps: boolean;
  readonly shape: { readonly indexIntervalBytes: number };
}

export interface SurveyOptions {
  /** An offset, or the place of a batch. */
  readonly from: number | Boundary;
  /** Null: the file may still have batches that the log has truncated, so neither terms nor the file's identity are checked. */
  readonly terms: KnownTerms | null;
  readonly isUncached?: boolean;
  /** The bytes lie beyond the last checkpoint, and `visit` adds them to the log. */
  readonly isRecovery?: boolean;
  /** About how much `visit` wants to see. It limits the read-ahead. */
  readonly bytesWanted?: number;
  /** Without a list: boundaries that the caller has proof of. */
  readonly anchors?: readonly Boundary[];
  /** Sees each good batch, with the hole that ends at it. False ends the survey, once it has left all known holes. */
  readonly visit?: (header: BatchHeader, position: number, hole: SegmentHole | null) => boolean;
}

/** The holes of the bytes `[from, to)`; see `Segment.setHoles`. */
export interface Survey {
  readonly from: number;
  readonly to: number;
  readonly holes: readonly SegmentHole[];
}
