/** Y1: what should expire does, within a stated delay, and nothing expires early. */
import { checked } from '../activity.ts';
import { violated } from '../workload/index.ts';

export interface Lifetime {
  /** It exists for at least so many days. */
  readonly kept: number;
  /** It is gone after so many. */
  readonly gone: number;
}

/** With the shipped settings. A record waits a week for its segment to be closed. Each step may take one daily check. */
export const LIFETIMES = {
  record: { kept: 7, gone: 17 },
  localCopy: { kept: 1, gone: 8 },
  tieredRecord: { kept: 14, gone: 20 },
  tieredObject: { kept: 15, gone: 24 },
  retiredTier: { kept: 1, gone: 5 },
  overwrittenValue: { kept: 0, gone: 17 },
  finishedJob: { kept: 0, gone: 17 },
  abortedTransaction: { kept: 0, gone: 25 },
  group: { kept: 7, gone: 11 },
  transactionalId: { kept: 7, gone: 11 },
  producer: { kept: 1, gone: 4 },
  expiringQueue: { kept: 6, gone: 10 },
  replyTube: { kept: 0, gone: 4 },
  connectionState: { kept: 0, gone: 4 },
  durable: { kept: Infinity, gone: Infinity },
} satisfies Record<string, Lifetime>;

interface Expected extends Lifetime {
  readonly lifetime: Lifetime;
  readonly what: string;
  readonly exists: () => boolean;
  days: number;
  outageDays: number;
}

export class Expiries {
  readonly #expected = new Set<Expected>();

  expect(what: string, lifetime: Lifetime, exists: () => boolean): void {
    this.#expected.add({ ...lifetime, lifetime, what, exists, days: 0, outageDays: 0 });
  }

  /** Days without a running node may count towards an expiry, but need not. */
  pass(days: number, kind: 'days' | 'outageDays'): void {
    for (const each of this.#expected) each[kind] += days;
  }

  /** How many of this kind have yet to expire. */
  count(kind: keyof typeof LIFETIMES): number {
    return [...this.#expected].filter(({ lifetime }) => lifetime === LIFETIMES[kind]).length;
  }

  hasOverdue(): boolean {
    return [...this.#expected].some(({ days, gone, exists }) => days >= gone && exists());
  }

  check(): void {
    for (const each of this.#expected) {
      const { what, days, outageDays, kept, gone } = each;
      checked('Y1');
      if (each.exists()) {
        if (days >= gone) violated('Y1', `${what} still exists after ${days} days`);
      } else if (days + outageDays < kept) violated('Y1', `${what} is gone after only ${days + outageDays} days`);
      else this.#expected.delete(each);
    }
  }
}
