/** What a connection knows about the wait of its produce requests. `produce-overload.ts` decides from it which batches to drop. */
import type { WorkBudget } from '../../../../storage/index.ts';

/** Shared by the produce requests of one connection. */
export interface ConnectionSends {
  /** A later connection has a higher one. */
  readonly connectionId: number;
  /** Set when it has closed: its oldest unanswered produce request, and how long it was certainly open after that arrived. */
  left: { readonly oldest: SendBacklog; readonly openMs: number } | null;
  /** It has stayed open beyond a request's timeout, so its client's own timeout is longer. */
  isPatient: boolean;
  /** Once they are stopped, the connection's remaining batches are dropped. */
  areStopped: boolean;
  stop(reason: string): void;
}

export interface SendBacklog {
  /** The connection's, and its `waitedMs` when the request arrived. */
  readonly budget: WorkBudget;
  readonly waitedMsBefore: number;
  readonly receivedAt: number;
  /** The request's, once it is decoded. Infinity if it has none, or gets no response. */
  timeoutMs: number;
  readonly sends: ConnectionSends;
}

/** How long the request has waited for the scheduler. */
export function waitedMsOf({ budget, waitedMsBefore }: SendBacklog): number {
  return budget.waitedMs - waitedMsBefore;
}
