/**
 * Ranks the chains of uploads above the tiered end that may continue a partition's history. Pure. Terms can only rule a chain
 * out, so `ChainCheck` then compares its records.
 *
 * An upload that was never recorded can belong to a history that an unclean election has ended. Each leader continues at the
 * recorded end, so the upload of the highest term, and then of the highest starting point, includes everything that was recorded.
 */
import { offset, termBefore } from '../../../../raft/index.ts';
import type { CoreState } from '../../../../raft/index.ts';
import type { AdoptTierRanges } from '../../../cluster/controller/index.ts';
import { rangeAt } from '../../../cluster/metadata/index.ts';
import type { PartitionTier } from '../../../cluster/metadata/index.ts';
import { INDEX_BYTES_MAX } from '../../format/index.ts';
import type { ObjectName } from '../../format/index.ts';
import type { Upload } from './listed-uploads.ts';

export type Adoption = Pick<AdoptTierRanges, 'ranges' | 'logStart' | 'uploaderTerm' | 'terms' | 'spanning'>;

/**
 * What a replica may take from the store. With `own-log`, only uploads of what it has itself. It may also take later records and a
 * log start after a `rescue`, or if it was `trimmed` past the recorded end.
 */
export type Scope = 'own-log' | 'trimmed' | 'rescue';

export const NOTHING: Adoption = { ranges: [], logStart: 0, uploaderTerm: 0, terms: [], spanning: [] };

const newestFirst = (a: Upload, b: Upload): number =>
  b.uploaderTerm - a.uploaderTerm || b.from - a.from || b.range.end - a.range.end;

/** The best first. A log is trimmed only along recorded uploads, so a chain that leads to its start beats one of a higher term. */
export function* candidateChains(
  uploads: readonly Upload[],
  tier: PartitionTier,
  core: CoreState,
  scope: Scope,
): Generator<Adoption> {
  const { start, startTerm } = core.log;
  const leadsToLog = ({ ranges, terms, logStart }: Adoption): boolean =>
    start <= Math.max(tier.tieredEnd, logStart) ||
    ((ranges.at(-1)?.end ?? 0) >= start && terms.findLast((each) => each.start < start)?.term === startTerm);
  yield* rankedChains(uploads, tier, core, scope).filter(leadsToLog);
  yield* rankedChains(uploads, tier, core, scope).filter((chain) => !leadsToLog(chain));
}

function* rankedChains(
  uploads: readonly Upload[],
  tier: PartitionTier,
  core: CoreState,
  scope: Scope,
): Generator<Adoption> {
  const candidates = uploads
    .filter((each) => agreesWithTier(each, tier) && agreesWithLog(each, core))
    .filter((each) => scope !== 'own-log' || isInLog(each, core))
    .sort(newestFirst);
  const byDigest = new Map(uploads.map((each) => [each.range.indexDigest, each]));
  // No link leads past a lost index, so only an upload that `ChainCheck` compares with the log may take its place.
  const standIns = candidates.filter(({ range }) => core.log.start < range.end && range.end <= core.log.end);
  for (const best of candidates)
    for (const newest of new Set([candidates.find((each) => isRewriteOf(each, best)) ?? best, best])) {
      const logStart = Math.max(tier.logStart, scope === 'own-log' ? 0 : newest.logStart);
      const chain = chainOf(newest, { byDigest, standIns, tier, logStart });
      if (chain === null) continue;
      const [uploaderTerm, spanning] = [best.uploaderTerm, newest.spanning];
      const terms = chain.flatMap((each) => each.terms);
      yield { ranges: chain.map(({ range }) => range), logStart, uploaderTerm, terms, spanning };
    }
}

/** A copy of the cluster may have ended a spanning transaction otherwise. */
function isInLog({ range, spanning }: Upload, { role, log, highWatermark }: CoreState): boolean {
  return spanning.length === 0 && range.end <= (role.kind === 'leader' ? highWatermark : log.end);
}

/** A range that was written again after a loss in the store ranks below the earlier, shorter versions of its index. */
function isRewriteOf({ range, from, terms }: Upload, earlier: Upload): boolean {
  if (from !== range.base || range.base !== earlier.range.base || range.end <= earlier.range.end) return false;
  return terms.findLast(({ start }) => start < earlier.range.end)?.term === earlier.terms.at(-1)?.term;
}

function agreesWithTier({ uploaderTerm, terms }: Upload, tier: PartitionTier): boolean {
  const recorded = tier.terms.at(-1)?.term ?? 0;
  const own = terms.findLast(({ start }) => start < tier.tieredEnd)?.term ?? recorded;
  return recorded === 0 || (uploaderTerm >= recorded && own === recorded);
}

/** Records of a later term within its offsets show that its history has ended. A log that already leads cannot start again. */
function agreesWithLog({ uploaderTerm, range, terms }: Upload, core: CoreState): boolean {
  const { log, role } = core;
  if (range.end <= log.start) return true;
  const own = termBefore(core, offset(Math.min(range.end, log.end))) ?? 0;
  return role.kind === 'leader' ? range.end <= log.end && own === terms.at(-1)?.term : own <= uploaderTerm;
}

interface Search {
  readonly byDigest: ReadonlyMap<string, Upload>;
  /** For lost indexes. Newest first. */
  readonly standIns: readonly Upload[];
  readonly tier: PartitionTier;
  readonly logStart: number;
}

/** Oldest first. Null if it does not join the recorded ranges. */
function chainOf(newest: Upload, { byDigest, standIns, tier, logStart }: Search): readonly Upload[] | null {
  const chain = [newest];
  let oldest = newest;
  while (oldest.range.base > Math.max(logStart, tier.tieredEnd)) {
    const { previous } = oldest;
    if (previous === null) return null;
    const found = byDigest.get(previous.digest) ?? standIns.find(({ range }) => range.end === previous.end);
    oldest = found ?? unreadable(previous, oldest, standIns, tier);
    chain.push(oldest);
  }
  const { base } = oldest.range;
  return base <= logStart || base === (rangeAt(tier, base)?.base ?? tier.tieredEnd) ? chain.reverse() : null;
}

/**
 * Stands for an index of which both copies are lost, from the end of the newest stand-in before it. Readers wait there as at any
 * damaged object, and the later ranges are kept.
 */
function unreadable(name: ObjectName, next: Upload, standIns: readonly Upload[], tier: PartitionTier): Upload {
  const earlier = standIns.find(({ range }) => range.end < name.end);
  const base = earlier?.range.end ?? Math.max(tier.tieredEnd, Math.min(next.logStart, name.end - 1));
  const term = (earlier ?? tier).terms.at(-1)?.term ?? 0;
  const { digestSum: _ofNext, ...guessed } = next.range;
  return {
    ...next,
    previous: earlier === undefined ? null : { end: base, digest: earlier.range.indexDigest },
    terms: [{ term, start: base }],
    range: { ...guessed, base, end: name.end, indexDigest: name.digest, indexBytes: INDEX_BYTES_MAX, bytes: 0 },
  };
}
