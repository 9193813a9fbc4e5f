/**
 * Request-reply across nodes. The requester's node waits at the coordinator of the correlation id, and the replier's node hands
 * the reply over there. Replies are not stored: one that arrives after its request has timed out is refused.
 */
import { millis } from '../../../raft/index.ts';
import { sleep } from '../../platform/ports/index.ts';
import type { Clock } from '../../platform/ports/index.ts';
import { ok } from '../../queue/service/index.ts';
import type { QueueError, Result } from '../../queue/service/index.ts';
import { hasFields } from '../../replication/rpc/index.ts';
import { defineCoordinatorCall } from './coordinator-call.ts';
import type { CoordinatorCall, GroupNode } from './coordinator-call.ts';
import { NO_MEMORY } from './user-memory.ts';
import type { UserMemory } from './user-memory.ts';

const WAIT_BYTES = 2048;
const TIMEOUT_DEFAULT_MS = 3000;
const TIMEOUT_MAX_MS = 600_000;
/** A reply can overtake the call that waits for it. */
const EARLY_ATTEMPTS = 20;
const EARLY_RETRY_MS = 50;

export interface Reply {
  readonly fields: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
}

interface Waiting {
  readonly key: string;
  readonly principal: string;
  readonly timeoutMs: number;
}

export class Replies {
  readonly #clock: Clock;
  readonly #memory: UserMemory;
  readonly #waiting = new Map<string, { readonly principal: string; readonly end: (reply: Reply | null) => void }>();
  readonly #await: CoordinatorCall<Waiting, Reply | null>;
  readonly #deliver: CoordinatorCall<{ readonly key: string; readonly reply: Reply }, boolean>;

  constructor(node: GroupNode, memory: UserMemory) {
    this.#memory = memory;
    this.#clock = node.options.ports.clock;
    const isWaiting = hasFields({ timeoutMs: Number.isSafeInteger });
    this.#await = defineCoordinatorCall(
      node,
      'await-reply',
      (_partition, waiting) => this.#awaitHere(waiting),
      isWaiting,
    );
    this.#deliver = defineCoordinatorCall(node, 'reply', (_partition, { key, reply }) => this.#deliverHere(key, reply));
  }

  /** Null if no reply arrives within the request's timeout. */
  expect(principal: string, key: string, givenMs: number): Promise<Reply | null> | QueueError {
    if (!this.#memory.charge(principal, WAIT_BYTES)) return NO_MEMORY;
    const timeoutMs = givenMs > 0 ? Math.min(Math.ceil(givenMs), TIMEOUT_MAX_MS) : TIMEOUT_DEFAULT_MS;
    return this.#await(key, { key, principal, timeoutMs }, timeoutMs).then((reply) => {
      this.#memory.charge(principal, -WAIT_BYTES);
      return reply.kind === 'ok' ? reply.value : null;
    });
  }

  /** False: nobody waits for it. */
  deliver(key: string, reply: Reply): Promise<Result<boolean>> {
    return this.#deliver(key, { key, reply });
  }

  stop(): void {
    for (const { end } of this.#waiting.values()) end(null);
  }

  #awaitHere({ key, principal, timeoutMs }: Waiting): Promise<Result<Reply | null>> {
    const earlier = this.#waiting.get(key);
    // A retried send replaces the first. Another user who has seen the request must not take its reply.
    if (earlier !== undefined && earlier.principal !== principal) return Promise.resolve(ok(null));
    earlier?.end(null);
    return new Promise((resolve) => {
      const end = (reply: Reply | null): void => {
        timer.cancel();
        this.#waiting.delete(key);
        resolve(ok(reply));
      };
      const timer = this.#clock.setTimer(millis(timeoutMs), () => end(null));
      this.#waiting.set(key, { principal, end });
    });
  }

  async #deliverHere(key: string, reply: Reply): Promise<Result<boolean>> {
    for (let attempt = 0; attempt < EARLY_ATTEMPTS && !this.#waiting.has(key); attempt += 1)
      await sleep(this.#clock, EARLY_RETRY_MS);
    const waiting = this.#waiting.get(key);
    waiting?.end(reply);
    return ok(waiting !== undefined);
  }
}
