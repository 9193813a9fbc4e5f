/**
 * Decisions as they are drawn: what each was done to, and until when it lasted. What lasts is ended by another decision, or by the heal.
 *
 * ```
 *  1200 block node1 node3 ├──────────────┤ 1400 unblock node1 node3        900 slow node2 50 ├────────┤ 1100 slow node2 1
 * ```
 */
import { describeDeed, familyOf } from '../schedule/index.ts';
import type { Decision, DecisionKind } from '../schedule/index.ts';
import type { DrawnDecision } from './picture.ts';

/** What is ended by a decision of another kind. */
const ENDED_BY: Partial<Record<DecisionKind, DecisionKind>> = {
  block: 'unblock',
  latency: 'usual-latency',
  stall: 'unstall',
  fail: 'mend',
  freeze: 'thaw',
  twin: 'end-twin',
  'old-twin': 'end-twin',
};

/** What is ended by the same kind, with these arguments. */
const AS_USUAL: Partial<Record<DecisionKind, unknown>> = {
  flips: 0,
  spread: 0,
  drip: 0,
  mtu: 0,
  window: false,
  connects: 'usual',
  slow: 1,
  'slow-sync': 0,
  'read-only': false,
  room: null,
  lie: false,
  handles: false,
  rate: 1,
  skew: 0,
  timers: 0,
  store: 'up',
  'store-link': 'up',
};

/** @param end when everything that was left is undone */
export function drawnDecisions(decisions: readonly Decision[], end: number): readonly DrawnDecision[] {
  return decisions.map((decision, index) => {
    const { at, kind } = decision;
    const place = placeOf(decision);
    const endedBy = endOf(decision);
    const last = decisions.slice(index + 1).find((other) => other.kind === endedBy && placeOf(other) === place);
    const until = endedBy === null ? null : (last?.at ?? Math.max(at, end));
    return { at, until, kind, text: describeDeed(decision), place, family: familyOf(kind) };
  });
}

/** `node2`, `store`, or one direction of a link: `node1 → node3`. */
function placeOf(decision: Decision): string {
  let place = 'store';
  if ('node' in decision) place = `node${decision.node}`;
  else if ('from' in decision) place = `${decision.from} → ${'host' in decision ? decision.host : decision.to}`;
  return decision.cluster === undefined ? place : `${decision.cluster}: ${place}`;
}

/** The kind that ends it; null: it does not last. */
function endOf(decision: Decision): DecisionKind | null {
  const { kind } = decision;
  if (kind === 'fail' && decision.times !== null) return null;
  if (kind === 'store-calls') return decision.fault === 'none' ? null : kind;
  if (kind === 'resolve') return decision.to === decision.host ? null : kind;
  if (!(kind in AS_USUAL)) return ENDED_BY[kind] ?? null;
  const { at: _at, kind: _kind, ...deed } = decision;
  const values = Object.entries(deed).filter(([key]) => !['node', 'from', 'to', 'cluster'].includes(key));
  return values.every(([, value]) => value === AS_USUAL[kind]) ? null : kind;
}
