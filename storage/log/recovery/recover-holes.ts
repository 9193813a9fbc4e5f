/** Recovery of a log whose damage can be repaired later: it becomes holes, as long as their offsets and terms are known. */
import type { Offset } from '../../../raft/index.ts';
import type { Boundary } from '../../segment/batch-boundaries.ts';
import type { BatchHeader } from '../../segment/batch-header.ts';
import type { KnownTerms } from '../../segment/batch-place.ts';
import { DamageError } from '../../segment/damage.ts';
import type { SegmentSet } from '../../segment/segment-set.ts';
import { surveySegment } from '../../segment/segment-survey.ts';
import { Segment } from '../../segment/segment.ts';
import type { SegmentHole } from '../../segment/segment.ts';

/** Finds the holes at the end of a recorded segment. */
export async function surveyEnd(set: SegmentSet, segment: Segment, terms: KnownTerms): Promise<void> {
  segment.setHoles(await surveySegment(set, segment, { from: segment.end - 1, terms }));
}

/** The last segment is synced and appended to, so it needs a file. */
export async function createIfMissing(set: SegmentSet, segment: Segment): Promise<void> {
  (await set.ports.files.use(segment.path, 'create')).release();
  set.directoryDirty = true;
}

/**
 * Extends `segment` over the rest of its file, up to `endMax`, with the holes between its good batches.
 * Stops before the first batch that `accept` refuses. Resolves to the reason of the damage after the last good batch, if any.
 */
export async function extendOverHoles(
  set: SegmentSet,
  segment: Segment,
  endMax: Offset,
  terms: KnownTerms | null,
  accept: (header: BatchHeader, hole: SegmentHole | null) => boolean,
  anchors: readonly Boundary[] = [],
): Promise<string | null> {
  if (segment.isDoubted) throw new DamageError(segment.path, 0, 'the file differs from the one that was written');
  const bytes = await set.ports.files.sizeOf(segment.path);
  const file = new Segment(set.directory, { ...segment.summary(), end: endMax, bytes, lastCrc: null });
  // The index files may be older than these batches.
  file.indexedFrom = 0;
  const { holes } = await surveySegment(set, file, {
    from: { position: segment.bytes, offset: segment.end },
    terms,
    anchors,
    isRecovery: true,
    visit: (header, _position, hole) => {
      if (!accept(header, hole)) return false;
      if (hole !== null) segment.noteHole(hole);
      set.note(segment, header);
      return header.end < endMax;
    },
  });
  return holes.find(({ from }) => from === segment.bytes)?.reason ?? null;
}
