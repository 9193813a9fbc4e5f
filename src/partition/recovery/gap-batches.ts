/** The batches that stand in gaps. Every replica builds the same bytes. */
import { byteCount, offset, term } from '../../../raft/index.ts';
import {
  buildBatch,
  buildControlBatch,
  GAP_SEQUENCE,
  isGapMark,
  markerBody,
  stampBatch,
} from '../../../storage/batch/index.ts';
import type { BatchHeader } from '../../../storage/batch/index.ts';
import type { Gap } from '../../cluster/metadata/index.ts';
import { buildControl } from '../../replication/replica/index.ts';

const GAP_MARK = { id: -1, epoch: -1, baseSequence: GAP_SEQUENCE };

/** Its timestamp is 0, so it does not delay retention. */
export function gapBatch(gap: Gap): Uint8Array {
  const { base, end, marker, voters } = gap;
  const position = { base: offset(base), end: offset(end), term: term(gap.term), bytes: byteCount(0) };
  if (voters !== undefined) return buildControl({ ...position, control: { kind: 'voters', voters } }, 0);
  const batch =
    marker === null
      ? buildBatch({
          records: [],
          lastOffsetDelta: end - base - 1,
          producer: GAP_MARK,
          baseTimestamp: 0,
          maxTimestamp: 0,
        })
      : buildControlBatch({
          type: marker.committed ? 'commit' : 'abort',
          body: markerBody(0),
          timestamp: 0,
          producer: { ...GAP_MARK, id: marker.producerId, epoch: marker.producerEpoch },
        });
  stampBatch(batch, position.base, position.term);
  return batch;
}

export function isBatchOf({ marker, voters }: Gap, header: BatchHeader): boolean {
  if (voters !== undefined) return header.control && header.maxTimestamp === 0;
  return isGapMark(header) && header.producerId === (marker?.producerId ?? -1);
}

export interface GapRun {
  readonly base: number;
  end: number;
  readonly gaps: Gap[];
}

/** Joins the neighbours among ascending gaps. */
export function gapRuns(gaps: readonly Gap[]): readonly GapRun[] {
  const runs: GapRun[] = [];
  for (const gap of gaps) {
    const last = runs.at(-1);
    if (last?.end === gap.base) {
      last.end = gap.end;
      last.gaps.push(gap);
    } else runs.push({ base: gap.base, end: gap.end, gaps: [gap] });
  }
  return runs;
}
