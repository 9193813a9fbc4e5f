/** Finds the best layouts of a segment, by a beam search over its claims with a backward pass (Viterbi). Pure. */
import type { Steps } from '../steps.ts';
import type { Claim, Evidence } from './claims.ts';
import { LayoutScores, stateOf } from './layouts.ts';
import type { Layout } from './layouts.ts';

/** With this lead, a claim is decided. It takes more than one run of a few pages. */
export const DECISIVE_LEAD = 6;
/** A layout this far behind the best is given up. */
const DEFICIT_MAX = 64;
/** A search keeps as many layouts as let it make about this many extensions. */
const EXTENSIONS = 1 << 18;
const WIDTH_MIN = 8;
const WIDTH_MAX = 256;
const STEP_EXTENSIONS = 4096;

/** One way to reach a state. */
interface Decision {
  readonly isAccepted: boolean;
  readonly score: number;
  readonly previous: Decision | null;
  /** Another way to the same state, whose score is close to the best. */
  rival: Decision | null;
}

interface Path {
  readonly layout: Layout;
  readonly decision: Decision | null;
}

/** For each claim, the lead of the best layout with it over the best without it, within ±{@link DECISIVE_LEAD}. */
export function* leadsOf(claims: readonly Claim[], evidence: Evidence): Steps<ReadonlyMap<Claim, number>> {
  const scores = yield* LayoutScores.of(claims, evidence);
  const width = Math.min(WIDTH_MAX, Math.max(WIDTH_MIN, EXTENSIONS / claims.length));
  let paths: readonly Path[] = [{ layout: scores.empty, decision: null }];
  let [listedEnd, work] = [0, 0];
  for (const [at, claim] of claims.entries()) {
    const nextBase = claims[at + 1]?.base ?? Infinity;
    if (claim.isTrue === true && claim.base < claim.end) listedEnd = Math.max(listedEnd, claim.end);
    if (nextBase === Infinity) listedEnd = evidence.end;
    const extended: Extension[] = [];
    for (const { layout, decision: previous } of paths)
      for (const isAccepted of claim.isTrue === null ? [true, false] : [claim.isTrue]) {
        const decided = isAccepted ? scores.accept(layout, claim) : scores.reject(layout, claim);
        if (decided === null) continue;
        const next = nextBase > claim.base ? scores.advance(decided, nextBase, listedEnd) : decided;
        extended.push({ layout: next, decision: { isAccepted, score: next.score, previous, rival: null } });
      }
    paths = bestOf(extended, width);
    work += extended.length;
    if (work < STEP_EXTENSIONS) continue;
    work = 0;
    yield;
  }
  return yield* traceBack(claims, paths);
}

type Extension = Path & { readonly decision: Decision };

/** The best path to each state, in the order of their scores. */
function bestOf(extended: Extension[], width: number): readonly Path[] {
  extended.sort((left, right) => right.layout.score - left.layout.score);
  const floor = (extended[0]?.layout.score ?? 0) - DEFICIT_MAX;
  const byState = new Map<number, Extension>();
  for (const path of extended) {
    const { layout, decision } = path;
    const state = stateOf(layout);
    const best = byState.get(state)?.decision;
    if (best === undefined) {
      if (byState.size < width && layout.score > floor) byState.set(state, path);
    } else if (best.score - decision.score < DECISIVE_LEAD) [decision.rival, best.rival] = [best.rival, decision];
  }
  return [...byState.values()];
}

function* traceBack(claims: readonly Claim[], paths: readonly Path[]): Steps<ReadonlyMap<Claim, number>> {
  const leads = new Map<Claim, number>();
  // How far the best whole layout through each state is behind the best of all.
  let deficits = new Map(paths.map(({ layout, decision }) => [decision, (paths[0]?.layout.score ?? 0) - layout.score]));
  for (const claim of claims.toReversed()) {
    const earlier = new Map<Decision | null, number>();
    let [accepting, rejecting] = [DECISIVE_LEAD, DECISIVE_LEAD];
    for (const [best, least] of deficits)
      for (let decision = best; best !== null && decision !== null; decision = decision.rival) {
        const deficit = least + (best.score - decision.score);
        if (decision.isAccepted) accepting = Math.min(accepting, deficit);
        else rejecting = Math.min(rejecting, deficit);
        if (deficit < (earlier.get(decision.previous) ?? DECISIVE_LEAD)) earlier.set(decision.previous, deficit);
      }
    deficits = earlier;
    if (leads.set(claim, rejecting - accepting).size % STEP_EXTENSIONS === 0) yield;
  }
  return leads;
}
