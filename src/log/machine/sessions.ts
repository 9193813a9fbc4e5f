/**
 * The replicated table that makes commands exactly-once and ordered (Ongaro's dissertation, 6.3).
 *
 * A session is named by the offset of the entry that opened it, so an expired one can never come back. It accepts only its next
 * batch, and keeps results until its node has them: a node that catches up by a snapshot finds them there.
 */
import type { BatchHeader } from './entries.ts';
import type { Outcome } from './outcome.ts';

export interface Session {
  readonly timeoutMs: number;
  /** In log time. */
  expiresAt: number;
  nextSequence: number;
  /** By sequence, ascending. */
  readonly outcomes: Map<number, readonly Outcome[]>;
}

export type Admission = 'next' | 'duplicate' | 'gap' | 'expired';

export class Sessions {
  /** Plain data: snapshots store it as it is. */
  readonly table: Map<number, Session>;
  /** No session expires earlier. */
  #nextExpiry = 0;

  constructor(table = new Map<number, Session>()) {
    this.table = table;
  }

  open(id: number, timeoutMs: number, now: number): void {
    this.table.set(id, { timeoutMs, expiresAt: now + timeoutMs, nextSequence: 1, outcomes: new Map() });
    this.#nextExpiry = Math.min(this.#nextExpiry, now + timeoutMs);
  }

  admit({ session: id, sequence, settled }: BatchHeader, now: number): Admission {
    const session = this.table.get(id);
    if (session === undefined) return 'expired';
    session.expiresAt = now + session.timeoutMs;
    for (const kept of session.outcomes.keys()) {
      if (kept >= settled) break;
      session.outcomes.delete(kept);
    }
    if (sequence === session.nextSequence) return 'next';
    return sequence < session.nextSequence ? 'duplicate' : 'gap';
  }

  /** Records the results of a batch that was admitted as the next. */
  complete({ session: id, sequence }: BatchHeader, outcomes: readonly Outcome[]): void {
    const session = this.table.get(id);
    if (session === undefined) return;
    session.nextSequence = sequence + 1;
    session.outcomes.set(sequence, outcomes);
  }

  expire(now: number): void {
    if (now < this.#nextExpiry) return;
    this.#nextExpiry = Infinity;
    for (const [id, { expiresAt }] of this.table) {
      if (expiresAt <= now) this.table.delete(id);
      else this.#nextExpiry = Math.min(this.#nextExpiry, expiresAt);
    }
  }
}
