/** Charges what can outlive a connection, such as a queue lock, to its user's share of the node's session memory. */
import { queueError } from '../../queue/service/index.ts';

export const NO_MEMORY = queueError(
  'full',
  "group members, queue locks and awaited replies fill this user's share of memory.budget.bytes; close unused clients",
);

interface SessionMemory {
  resize(user: string, before: number, after: number): boolean;
}

export class UserMemory {
  readonly #sessions: SessionMemory;
  readonly #bytes = new Map<string, number>();

  constructor(sessions: SessionMemory) {
    this.#sessions = sessions;
  }

  /** False: it does not fit. A negative amount frees memory. */
  charge(user: string, bytes: number): boolean {
    const before = this.#bytes.get(user) ?? 0;
    if (!this.#sessions.resize(user, before, before + bytes)) return false;
    if (before + bytes > 0) this.#bytes.set(user, before + bytes);
    else this.#bytes.delete(user);
    return true;
  }
}
