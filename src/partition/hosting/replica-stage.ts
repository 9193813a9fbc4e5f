/**
 * The life cycle of a hosted replica, ISR or quorum. Pure: `Hosting` runs the effects. See docs/internals/replica-stages.md.
 *
 * ```
 *  opening ─▶ dormant ◀─▶ active ◀─▶ repairing          any ─ refused access, stepping aside ─▶ blocked ─ reopened ─▶ active
 *                           ▲                           any ─ other faults ─▶ failed ─ rebuilt ─▶ rebuilding
 *                           └─ caught up ─ rebuilding   any ─ unassigned ─▶ removed
 * ```
 */
import type { Term } from '../../../raft/index.ts';
import { retryDelayMs } from '../../platform/ports/index.ts';

export type ReplicaStage =
  | 'opening'
  | 'dormant'
  | 'active'
  | 'repairing'
  | 'blocked'
  | 'failed'
  | 'rebuilding'
  | 'removed';

const STAGE_OF_CAUSE = {
  /** The operating system refuses access to its files. */
  environment: 'blocked',
  /** Its log could not be created. */
  unmade: 'blocked',
  'stepped-aside': 'blocked',
  /** A failed write or sync, or damage that is no hole. */
  'log-failed': 'failed',
  /** Its committed records differ from its leader's. */
  conflict: 'failed',
  /** It was elected cleanly, and lacks records that are in the store. */
  'behind-tier': 'failed',
} as const;

/** Why a replica is blocked or failed. */
export interface Outage {
  readonly cause: keyof typeof STAGE_OF_CAUSE;
  readonly reason: string;
  /** The newest term in which a leader may have counted on it. Null: it has not run. */
  readonly term: Term | null;
  readonly since: number;
}

export interface ReplicaState {
  readonly stage: ReplicaStage;
  /** Not null in the stages `blocked` and `failed`. */
  readonly outage: Outage | null;
  /** It runs, and has yet to be given its newest assignment. */
  readonly isDeferred: boolean;
  readonly isReopening: boolean;
  /** Recent attempts to reopen its log, the time of the last one, and the end of its backoff. */
  readonly retries: number;
  readonly triedAt: number;
  readonly retryAt: number;
}

/** What the log of a running replica contributes to its stage. */
export interface Activity {
  readonly isChecked: boolean;
  readonly hasHoles: boolean;
  /** It may lack records that it once acknowledged. */
  readonly isIncomplete: boolean;
}

export type ReplicaEvent =
  | { readonly kind: 'opened' | 'changed' | 'deferred' | 'assigned'; readonly activity: Activity }
  | { readonly kind: 'fault'; readonly outage: Outage }
  | { readonly kind: 'reopen' | 'rebuild'; readonly now: number }
  | { readonly kind: 'removed' };

export const OPENING: ReplicaState = {
  stage: 'opening',
  outage: null,
  isDeferred: false,
  isReopening: false,
  retries: 0,
  triedAt: 0,
  retryAt: 0,
};

const RETRY_MS_MIN = 1000;
const REOPEN_MS_MAX = 8000;
const REBUILD_MS_MAX = 60_000;
/** After this long without a fault, the backoff starts again. */
const STABLE_MS = 60_000;

export function isRunning({ stage, outage }: ReplicaState): boolean {
  return outage === null && stage !== 'opening' && stage !== 'removed';
}

export function nextState(state: ReplicaState, event: ReplicaEvent): ReplicaState {
  if (state.stage === 'removed') return state;
  switch (event.kind) {
    case 'opened':
      return { ...state, stage: runningStage(event.activity, state.isDeferred), outage: null, isReopening: false };
    case 'changed':
      return whileRunning(state, event.activity, state.isDeferred);
    case 'deferred':
      return whileRunning(state, event.activity, true);
    case 'assigned':
      return whileRunning(state, event.activity, false);
    case 'fault': {
      const { cause, reason } = event.outage;
      const { term, since } = state.outage ?? event.outage;
      const retries = since > state.retryAt + STABLE_MS ? 0 : state.retries;
      const outage = { cause, reason, term, since };
      return { ...state, stage: STAGE_OF_CAUSE[cause], outage, isDeferred: false, isReopening: false, retries };
    }
    case 'reopen':
    case 'rebuild': {
      const pauseMax = event.kind === 'reopen' ? REOPEN_MS_MAX : REBUILD_MS_MAX;
      const retryAt = event.now + retryDelayMs(RETRY_MS_MIN, pauseMax, state.retries);
      return { ...state, isReopening: true, retries: state.retries + 1, triedAt: event.now, retryAt };
    }
    case 'removed':
      return { ...OPENING, stage: 'removed' };
  }
}

function whileRunning(state: ReplicaState, activity: Activity, isDeferred: boolean): ReplicaState {
  if (!isRunning(state)) return state;
  const stage = runningStage(activity, isDeferred);
  return stage === state.stage && isDeferred === state.isDeferred ? state : { ...state, stage, isDeferred };
}

function runningStage({ isChecked, hasHoles, isIncomplete }: Activity, isDeferred: boolean): ReplicaStage {
  if (isIncomplete) return 'rebuilding';
  if (hasHoles) return 'repairing';
  return isDeferred || !isChecked ? 'dormant' : 'active';
}
