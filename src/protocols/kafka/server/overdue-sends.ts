/**
 * Tells when a connection's next send has waited too long for the scheduler. Its handler refuses it then, which is cheap, so it starts
 * out of turn. Its turn may come only after the client has timed out, and has dropped the connection with all its other requests.
 */
import { millis } from '../../../../raft/index.ts';
import { WireError } from '../../../kafka-wire/index.ts';
import type { Clock, Timer } from '../../../platform/ports/index.ts';
import { SEND_WAIT_MS_MIN } from '../../../server/index.ts';
import type { ApiHandler, RequestContext, SendBacklog } from './api-handler.ts';

interface QueuedRequest {
  readonly handler: ApiHandler;
  readonly context: RequestContext;
  readonly read: () => unknown;
}

export function waitedMs({ budget, waitedMsBefore }: SendBacklog): number {
  return budget.waitedMs - waitedMsBefore;
}

export class OverdueSends {
  readonly #clock: Clock;
  readonly #onDue: () => void;
  #timer: Timer | null = null;
  /** Of the last request that was read to learn it. */
  #limit: { readonly backlog: SendBacklog; readonly ms: number } | null = null;

  constructor(clock: Clock, onDue: () => void) {
    this.#clock = clock;
    this.#onDue = onDue;
  }

  /** For the next request, which waits for the scheduler. After false, `onDue` is called no later than it becomes overdue. */
  isOverdue(request: QueuedRequest): boolean {
    const { backlog } = request.context;
    if (backlog === undefined) return false;
    if (backlog.sends.areStopped) return true;
    const waited = waitedMs(backlog);
    const leftMs = (waited < SEND_WAIT_MS_MIN ? SEND_WAIT_MS_MIN : this.#limitOf(request, backlog)) - waited;
    if (leftMs >= 0 && leftMs !== Infinity) this.#timer ??= this.#clock.setTimer(millis(leftMs + 1), this.#onTimer);
    return leftMs < 0;
  }

  close(): void {
    this.#timer?.cancel();
  }

  readonly #onTimer = (): void => {
    this.#timer = null;
    this.#onDue();
  };

  #limitOf(request: QueuedRequest, backlog: SendBacklog): number {
    if (this.#limit?.backlog !== backlog) this.#limit = { backlog, ms: readLimit(request) };
    return this.#limit.ms;
  }
}

function readLimit({ handler, read }: QueuedRequest): number {
  try {
    return handler.waitMsMax?.(read()) ?? Infinity;
  } catch (error) {
    // It closes the connection when it starts.
    if (error instanceof WireError) return 0;
    throw error;
  }
}
