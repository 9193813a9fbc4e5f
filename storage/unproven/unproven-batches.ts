/**
 * The rule for intact batches that no list proves. Only an operator restores them. See docs/internals/repair.md.
 *
 * Such a batch is offered if it lies in order, no list contradicts it, and no replica has another one in its place.
 * Nothing is offered from a file that is evidently another log's.
 */
import type { Donor, OffsetRange, Sighting, UnprovenOffer } from '../log-integrity.ts';
import { askForReports } from '../repair/batch-reports.ts';
import type { RangeReport } from '../repair/batch-reports.ts';
import { BatchTable } from '../repair/batch-table.ts';
import { endsExactly, isNewerThanMark, isUnproven, overlapping, searchHoles } from '../repair/hole-search.ts';
import type { HoleSearch } from '../repair/hole-search.ts';
import type { RepairedLog } from '../repair/repaired-log.ts';
import { restoredFrom } from '../repair/segment-rewrite.ts';
import type { Segment } from '../segment/segment.ts';
import { without } from '../spans.ts';
import type { Span } from '../spans.ts';
import { isForeignFile } from './foreign-file.ts';
import { addBatch, bytesOf, continues, hasBatch, inOrder } from './runs.ts';
import type { Run } from './runs.ts';

/** Of one segment. Valid until its holes change. */
export interface UnprovenBatches extends UnprovenOffer {
  /** Ascending. Their batches are offered, except for the disputed ones. */
  readonly runs: readonly Run[];
  /** The batches in whose place another replica has a different one, by their first byte. */
  readonly disputed: ReadonlyMap<number, Span>;
  /** Some may be the last copy: no list contradicts them, and no replica serves their offsets. */
  readonly mayHaveLastCopy: boolean;
}

const NO_UNPROVEN: UnprovenBatches = {
  runs: [],
  disputed: new Map(),
  mayHaveLastCopy: false,
  ranges: [],
  foreignFiles: [],
};

/** What the other replicas say of this one's batches, which are named by their first byte. */
interface Comparison {
  readonly contradicted: Set<number>;
  readonly disputed: Map<number, Span>;
  readonly served: Span[];
}

/** Changes nothing. A donor that does not answer contradicts no batch, and serves none. */
export async function findUnproven(
  target: RepairedLog,
  segment: Segment,
  donors: readonly Donor[],
): Promise<UnprovenBatches> {
  if (segment.list === null) return NO_UNPROVEN;
  if (await isForeignFile(target, segment)) return { ...NO_UNPROVEN, foreignFiles: [segment.path] };
  const search = await searchHoles(target, segment);
  if (!(await search.hasCandidate(isUnproven))) return NO_UNPROVEN;
  const { hasGaps } = target.log.set;
  const { contradicted, disputed, served } = await compare(target, search, donors);
  const unserved = without(served);
  const restored = await restoredFrom(target, segment);
  const found: Run[] = [];
  let mayHaveLastCopy = false;
  for await (const headers of search.sections()) {
    const candidates = (await search.candidatesAmong(headers)).filter(
      (each) => isUnproven(each) && !isNewerThanMark(each, restored) && !contradicted.has(each.batch.from),
    );
    const possible = new Set(candidates.map(({ batch }) => batch));
    mayHaveLastCopy ||= candidates.some(({ batch }) => unserved(batch).length > 0);
    for (const batch of headers)
      if (possible.has(batch)) addBatch(found, batch, hasGaps);
      else if (continues(found.at(-1), batch) && passesEndOfHole(segment, batch)) found.pop();
  }
  const ordered = inOrder(found, hasGaps);
  const runs = disputed.size === 0 && contradictsHash(segment, ordered) ? [] : ordered;
  // In a compacted log, what another replica serves may be another version.
  const ranges = joined(runs).flatMap(without([...disputed.values(), ...(hasGaps ? [] : served)]));
  return { runs, disputed, mayHaveLastCopy, ranges, foreignFiles: [] };
}

/** The offsets of the runs, with the compaction gaps between those that touch. */
function joined(runs: readonly Run[]): readonly Span[] {
  const spans: Span[] = [];
  for (const [at, { base, end, from }] of runs.entries())
    spans.push({ base: runs[at - 1]?.to === from ? (spans.pop()?.base ?? base) : base, end });
  return spans;
}

async function compare(target: RepairedLog, search: HoleSearch, donors: readonly Donor[]): Promise<Comparison> {
  const result: Comparison = { contradicted: new Set(), disputed: new Map(), served: [] };
  for (const donor of donors)
    for (const hole of search.holes)
      for await (const report of reportsOn(target, donor, hole)) {
        const { base, end, isServed } = report;
        if (isServed) result.served.push({ base, end });
        const listed = new BatchTable(report.listed);
        const rivals = new BatchTable(
          intactInOrder(report.isForeign === true ? [] : report.found, target.log.set.hasGaps),
        );
        for (const batch of (await search.near(report)).filter(overlapping(report))) {
          if (!batch.isIntact) continue;
          if (listed.conflictsWith(batch).length > 0) result.contradicted.add(batch.from);
          else if (!listed.has(batch) && rivals.conflictsWith(batch).length > 0) result.disputed.set(batch.from, batch);
        }
      }
  return result;
}

/** One at a time, because a hole can have millions of batches. */
async function* reportsOn(target: RepairedLog, donor: Donor, { base, end }: OffsetRange): AsyncGenerator<RangeReport> {
  for (let from = base; from < end;) {
    const [report] = (await askForReports(target, donor, { base: from, end }, false, () => true)) ?? [];
    if (report === undefined) return;
    yield report;
    from = report.end;
  }
}

function intactInOrder(found: readonly Sighting[], hasGaps: boolean): readonly Sighting[] {
  const intact = found.filter(({ isIntact }) => isIntact);
  const runs: Run[] = [];
  for (const batch of intact) addBatch(runs, batch, hasGaps);
  const ordered = inOrder(runs, hasGaps);
  return intact.filter((batch) => hasBatch(ordered, batch));
}

/** The end of a hole is recorded outside the file. A run that passes it is out of order with the rest of the log. */
function passesEndOfHole(segment: Segment, batch: Sighting): boolean {
  const hole = segment.holes.findLast(({ from }) => from <= batch.from);
  // The number of offsets in a damaged header may be wrong.
  const last = batch.isIntact ? batch.end - 1 : batch.base;
  return hole !== undefined && endsExactly(segment, hole) && last >= hole.end;
}

/** The holes look undamaged, yet the list could not be rebuilt from them. So some batch is wrong, and nothing shows which. */
function contradictsHash({ list, holes }: Segment, runs: readonly Run[]): boolean {
  const total = (ranges: readonly Pick<Run, 'from' | 'to'>[]): number =>
    ranges.reduce((sum, each) => sum + bytesOf(each), 0);
  return list?.isDamaged === true && total(runs) === total(holes);
}
