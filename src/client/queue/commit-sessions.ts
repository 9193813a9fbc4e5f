/** The sessions under which a client commits. Each has one commit at a time, so the cluster keeps only its last. */
import type { Random } from '../../../raft/index.ts';

const SESSIONS_MAX = 256;
/** The sequence is also the producer's epoch, an int16. A commit uses one more for each final refusal. */
const SEQUENCE_MAX = 16_000;

export interface CommitSession {
  readonly id: string;
  sequence: number;
  /** For commits that are one append. Null until the first. `moves` are those of the client when it got the id. */
  producer: { readonly id: number; readonly moves: number } | null;
}

export class CommitSessions {
  /** By node: the coordinator that it last advised, which is one that it leads if it can. */
  readonly coordinators = new Map<number, number>();
  readonly #random: Random;
  readonly #free: CommitSession[] = [];
  readonly #waiting: ((session: CommitSession) => void)[] = [];
  #busy = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  /** Waits while all sessions are in use. */
  async use<Value>(commit: (session: CommitSession) => Promise<Value>): Promise<Value> {
    const session =
      (this.#busy += 1) > SESSIONS_MAX
        ? await new Promise<CommitSession>((resolve) => this.#waiting.push(resolve))
        : (this.#free.pop() ?? this.#create());
    try {
      return await commit(session);
    } finally {
      this.#busy -= 1;
      const next = (session.sequence += 1) > SEQUENCE_MAX ? this.#create() : session;
      const waiter = this.#waiting.shift();
      if (waiter === undefined) this.#free.push(next);
      else waiter(next);
    }
  }

  #create(): CommitSession {
    return { id: Buffer.from(this.#random.bytes(16)).toString('base64url'), sequence: 0, producer: null };
  }
}
