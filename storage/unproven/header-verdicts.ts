/**
 * Judges the intact batches that have lost their list entries on every replica. Pure.
 *
 * Such a batch may have a rotted offset, or be another log's. Its verdict follows from how much better the replicas' files are
 * explained with it than without it.
 */
import type { Sighting } from '../log-integrity.ts';
import { BATCH_HEADER_BYTES } from '../segment/batch-header.ts';
import { eachItem } from '../steps.ts';
import type { Steps } from '../steps.ts';
import { without } from '../spans.ts';
import type { Span } from '../spans.ts';
import { collectClaims, runsOf } from './claims.ts';
import type { Claim, Evidence, Header, ReplicaHole } from './claims.ts';
import { DECISIVE_LEAD, leadsOf } from './layout-search.ts';
import { showsGap } from './layouts.ts';

/** `unconfirmed`: the best layout has it, but is not far ahead. `disputed`: a layout with it is as good, or not far behind. */
export type Verdict = 'listed' | 'confirmed' | 'unconfirmed' | 'disputed' | 'refuted';

/** A smaller lead is a tie. */
const LEAD_MIN = 0.05;

export interface Judgement {
  /** The intact batches of this replica. */
  readonly own: Readonly<Record<Verdict, readonly Sighting[]>>;
  /** The batches of the best layout that some replica has intact, and its compaction gaps. */
  readonly standing: readonly Span[];
  readonly gaps: readonly Gap[];
  /** An intact batch of some replica is disputed. */
  readonly hasDispute: boolean;
}

export interface Gap extends Span {
  readonly shownBy: readonly Sighting[];
  readonly isConfirmed: boolean;
}

interface Searched {
  readonly claims: readonly Claim[];
  readonly leadOf: (claim: Claim) => number;
  readonly gaps: readonly Gap[];
}

/** Searches again without the batches that turn out to be needless, because a foreign one may show a false gap. */
export function* judgeHeaders(evidence: Evidence): Steps<Judgement> {
  const first = yield* search(evidence);
  const needless = yield* needlessIn(first, evidence);
  const pruned = (hole: ReplicaHole): ReplicaHole => ({
    ...hole,
    found: hole.found.filter((each) => !needless.has(each)),
  });
  const { claims, leadOf, gaps } =
    needless.size === 0 ? first : yield* search({ ...evidence, holes: evidence.holes.map(pruned) });
  const standing = claims.filter((claim) => claim.batch !== null && claim.hasCopy && leadOf(claim) > LEAD_MIN);
  // Otherwise the layouts that are close behind only add batches that do not fit.
  const isInDoubt = standing.some((claim) => leadOf(claim) < DECISIVE_LEAD);
  const verdictOf = (claim: Claim): Verdict => {
    const lead = leadOf(claim);
    if (claim.isTrue === true) return 'listed';
    if (lead > LEAD_MIN) return lead < DECISIVE_LEAD ? 'unconfirmed' : 'confirmed';
    return lead > -(isInDoubt ? DECISIVE_LEAD : LEAD_MIN) ? 'disputed' : 'refuted';
  };
  const verdicts = new Map<Sighting | null, Verdict>();
  yield* eachItem(claims, (claim) => {
    for (const { hole, sighting } of claim.headers) if (hole.replica === 0) verdicts.set(sighting, verdictOf(claim));
  });
  const own: Record<Verdict, Sighting[]> = { listed: [], confirmed: [], unconfirmed: [], disputed: [], refuted: [] };
  for (const { found } of evidence.holes.filter(({ replica }) => replica === 0))
    yield* eachItem(found, (each) => each.isIntact && own[verdicts.get(each) ?? 'refuted'].push(each));
  return { own, standing, gaps, hasDispute: claims.some((claim) => claim.hasCopy && verdictOf(claim) === 'disputed') };
}

function* search(evidence: Evidence): Steps<Searched> {
  const claims = yield* collectClaims(evidence);
  const leads = yield* leadsOf(claims, evidence);
  const leadOf = (claim: Claim): number => leads.get(claim) ?? 0;
  const gaps: Gap[] = [];
  const lastClaims = new Map<ReplicaHole, Claim>();
  yield* eachItem(claims, (claim) => {
    if (leadOf(claim) <= LEAD_MIN) return;
    for (const header of claim.headers) {
      const { previous, hole } = header;
      if (previous === null || lastClaims.get(hole) !== previous.claim || !showsGap(previous, header)) continue;
      gaps.push({
        base: previous.claim.end,
        end: claim.base,
        shownBy: [previous, header].flatMap(({ sighting }) => sighting ?? []),
        isConfirmed: Math.min(leadOf(previous.claim), leadOf(claim)) >= DECISIVE_LEAD,
      });
    }
    for (const { hole } of claim.headers) lastClaims.set(hole, claim);
  });
  return { claims, leadOf, gaps };
}

/** A run inside confirmed compaction gaps is another log's, or is no longer needed. */
function* needlessIn(
  { claims, leadOf, gaps }: Searched,
  { served, listed, hasGaps }: Evidence,
): Steps<ReadonlySet<Sighting | null>> {
  const needless = new Set<Sighting | null>();
  if (!hasGaps) return needless;
  const servedGaps = served.flatMap(without(listed.filter(({ bytes }) => bytes > BATCH_HEADER_BYTES)));
  const outsideGaps = without(servedGaps.concat(gaps.filter(({ isConfirmed }) => isConfirmed)));
  const isInGap = ({ claim }: Header): boolean => claim.isTrue !== true && outsideGaps(claim).length === 0;
  yield* eachItem(yield* runsOf(claims), (run) => {
    const isWhole = run.every(isInGap);
    for (const header of run)
      if (isWhole || (Math.abs(leadOf(header.claim)) < DECISIVE_LEAD && isInGap(header))) needless.add(header.sighting);
  });
  return needless;
}
