/** Remembers the unproven batches that a rewrite is to use, as runs, and reads them again. */
import { offset } from '../../raft/index.ts';
import { emptyBatch } from '../batch/index.ts';
import type { OffsetRange, Sighting } from '../log-integrity.ts';
import type { Piece } from '../repair/donations.ts';
import { overlapping } from '../repair/hole-search.ts';
import type { Extent } from '../repair/hole-search.ts';
import { RepairAbandoned } from '../repair/repaired-log.ts';
import type { RepairedLog } from '../repair/repaired-log.ts';
import { misnamed, termBefore } from '../segment/batch-place.ts';
import { FileWindow } from '../segment/file-window.ts';
import { mix } from '../segment/mix.ts';
import type { Segment } from '../segment/segment.ts';
import type { Span } from './claims.ts';

/** Batches that touch in the file, with nothing but compaction gaps between their offsets. */
export interface UsedRun extends Extent {
  /** Of their offsets and CRCs. */
  readonly digest: number;
}

const NEW_DAMAGE = 'the segment has new damage';

const digestWith = (digest: number, { base, crc }: Pick<Sighting, 'base' | 'crc'>): number =>
  mix(mix(digest, base), crc);

/** Ascending. */
export function joinRuns(
  batches: readonly Sighting[],
  outsideGaps: (span: Span) => readonly Span[],
): readonly UsedRun[] {
  const runs: UsedRun[] = [];
  for (const batch of batches.toSorted((left, right) => left.base - right.base || left.from - right.from)) {
    const { base, end, from, to } = batch;
    const last = runs.at(-1);
    if (
      last?.to === from &&
      (last.end === base || (last.end < base && outsideGaps({ base: last.end, end: base }).length === 0))
    )
      runs[runs.length - 1] = { base: last.base, end, from: last.from, to, digest: digestWith(last.digest, batch) };
    else runs.push({ base, end, from, to, digest: digestWith(0, batch) });
  }
  return runs;
}

/** `PieceSource.read` for one hole. A run that has changed rejects at its end, so the pieces count only if all were read. */
export async function* readRuns(
  { log }: RepairedLog,
  segment: Segment,
  runs: readonly UsedRun[],
  outsideGaps: (span: Span) => readonly Span[],
  range: OffsetRange,
): AsyncGenerator<Piece> {
  const { set, facts } = log;
  const hole = segment.holes.find(({ base, end }) => base === range.base && end === range.end);
  if (hole === undefined) throw new RepairAbandoned('the holes have changed');
  let previous = { to: hole.from, end: hole.base as number };
  const missingBefore = (next: Pick<Sighting, 'from' | 'base'>): readonly Piece[] => {
    const within = { from: previous.to, to: next.from };
    const isInOrder =
      hole.kind === 'bytes' && hole.from <= within.from && within.from <= within.to && within.to <= hole.to;
    return outsideGaps({ base: Math.max(previous.end, facts.logStart), end: next.base }).flatMap(
      ({ base, end }): Piece[] => {
        const missing = { base: offset(base), end: offset(end), bytes: null, ...(isInOrder && { within }) };
        if (end === next.base) return [missing];
        // A hole reaches to the next batch, and would swallow the gap.
        const padding = { base: missing.end, end: offset(end + 1) };
        return [missing, { ...padding, bytes: emptyBatch(padding, termBefore(facts, padding.end), -1) }];
      },
    );
  };
  const window = await FileWindow.open(set.ports, segment.path);
  try {
    for (const run of runs.filter(overlapping(range))) {
      let [digest, gapBase] = [0, run.base];
      for (let { from } = run; from < run.to;) {
        const header = await window.batchAt(from, run.to);
        if (
          typeof header === 'string' ||
          header.base < gapBase ||
          header.end > run.end ||
          misnamed(header, facts) !== null
        )
          throw new RepairAbandoned(NEW_DAMAGE);
        const { base, end, bytes } = header;
        if (base >= previous.end && end <= range.end && end > facts.logStart) {
          const isAfterGap = set.hasGaps && from > run.from && Math.max(previous.end, facts.logStart) >= gapBase;
          if (base > previous.end && !isAfterGap) yield* missingBefore({ from, base });
          yield { base: offset(base), end: offset(end), bytes: Buffer.from(window.view(from, bytes)) };
          previous = { to: from + bytes, end };
        }
        [digest, gapBase, from] = [digestWith(digest, header), end, from + bytes];
      }
      if (digest !== run.digest) throw new RepairAbandoned(NEW_DAMAGE);
    }
    yield* missingBefore({ from: hole.to, base: hole.end });
  } finally {
    await window.close();
  }
}
