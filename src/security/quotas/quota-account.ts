/** The quotas of one client on one connection. A protocol asks here before it reads a request, and reports what the request used. */
import type { QuotaName } from '../../cluster/metadata/index.ts';
import type { QuotaSubject } from './precedence.ts';
import type { Buckets, Quotas } from './quotas.ts';
import type { TokenBucket, Waiter } from './token-bucket.ts';

/** An amount of 0 only waits until earlier charges are repaid. */
export type Cost = readonly [name: QuotaName, amount: number];

export interface Claim {
  readonly bucket: TokenBucket;
  readonly amount: number;
}

export class QuotaAccount {
  readonly #quotas: Quotas;
  readonly #subjects: readonly QuotaSubject[];
  #buckets: readonly Buckets[] = [];
  #generation = -1;

  constructor(quotas: Quotas, subjects: readonly QuotaSubject[]) {
    this.#quotas = quotas;
    this.#subjects = subjects;
  }

  /** Empty if no quota limits any of the costs. */
  claims(costs: readonly Cost[]): Claim[] {
    const claims: Claim[] = [];
    for (const buckets of this.#current()) {
      for (const [name, amount] of costs) {
        const bucket = buckets[name];
        if (bucket !== undefined) claims.push({ bucket, amount });
      }
    }
    return claims;
  }

  charge(name: QuotaName, amount: number): void {
    for (const buckets of this.#current()) buckets[name]?.charge(amount);
  }

  /** Charges the time that `work` takes to `request_percentage`, of which one token is 10 ms. */
  timed<Result>(work: () => Result): Result {
    const { clock } = this.#quotas;
    const began = clock.now();
    const result = work();
    this.charge('request_percentage', (clock.now() - began) / 10);
    return result;
  }

  /** How long the client should wait before it sends a similar request. */
  delayMs(costs: readonly Cost[]): number {
    return Math.max(0, ...this.claims(costs).map(({ bucket }) => bucket.delayMs()));
  }

  /** Infinity if there is no such quota. */
  allowance(name: QuotaName): number {
    return Math.min(...this.claims([[name, 0]]).map(({ bucket }) => bucket.allowance()));
  }

  #current(): readonly Buckets[] {
    if (this.#generation !== this.#quotas.generation) {
      this.#buckets = this.#quotas.bucketsOf(this.#subjects);
      this.#generation = this.#quotas.generation;
    }
    return this.#buckets;
  }
}

/** Takes the claims in order. Null: all were granted at once. Otherwise `granted` is called later, unless the wait is cancelled. */
export function acquireAll(quotas: Quotas, claims: readonly Claim[], granted: () => void): { cancel(): void } | null {
  const began = quotas.clock.now();
  const { entries } = quotas;
  const remaining = [...claims];
  let cancel: (() => void) | undefined;
  const advance = (): boolean => {
    for (let claim = remaining.shift(); claim !== undefined; claim = remaining.shift()) {
      const { bucket, amount } = claim;
      const waiter: Waiter = { amount, granted: resume };
      cancel = () => bucket.cancel(waiter);
      if (!bucket.acquire(waiter)) return false;
    }
    return true;
  };
  const resume = (): void => {
    // After a change of the entries, the remaining claims may be on quotas that no longer exist.
    if (quotas.entries === entries && !advance()) return;
    quotas.throttled.milliseconds += quotas.clock.now() - began;
    granted();
  };
  if (advance()) return null;
  quotas.throttled.count += 1;
  return { cancel: () => cancel?.() };
}
