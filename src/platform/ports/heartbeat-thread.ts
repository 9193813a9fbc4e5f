/**
 * The `HeartbeatThread` port: sends heartbeats while the event loop is blocked.
 *
 * Real: `src/platform/runtime/node-heartbeat-thread.ts`. Simulated: `chaos/sim/sim-heartbeat-thread.ts`.
 */
import type { Endpoint } from './endpoint.ts';

export interface HeartbeatPlan {
  /** The thread keeps a connection to each, and to nobody else. */
  readonly peers: readonly Endpoint[];
  /** Written first on each connection. Every later byte is a heartbeat. */
  readonly greeting: string;
  /** Also the delay of the first heartbeat, so a plan that is replaced in time sends none. */
  readonly everyMs: number;
  readonly count: number;
}

export interface HeartbeatThread {
  /** Replaces the previous plan. It takes effect even if the caller's turn never ends. */
  schedule(plan: HeartbeatPlan): void;
  close(): void;
}

/** Resolves once the thread runs, or rejects. `onError`: it has ended later, without `close`. */
export type StartHeartbeatThread = (onError: (error: unknown) => void) => Promise<HeartbeatThread>;
