/** Decides when a connection may start its next request: it waits for its quotas, and before a publish for the publish buffer. */
import { acquireAll, QuotaAccount, userName } from '../security/index.ts';
import type { Caller, Cost, Quotas } from '../security/index.ts';
import type { NodeServices } from './protocol.ts';

export class Admission {
  readonly #node: NodeServices;
  readonly #quotas: Quotas;
  readonly #account: QuotaAccount;
  readonly #onReady: () => void;
  #waits = 0;
  #quotaWait: { cancel(): void } | null = null;
  #deliveryWait: { cancel(): void } | null = null;
  #isPaid = false;

  /**
   * Charges the connection to `connection_creation_rate`.
   * @param onReady a wait has ended: call `admit` again
   */
  constructor(node: NodeServices, caller: Caller, clientId: string, onReady: () => void) {
    this.#node = node;
    this.#quotas = node.security.quotas;
    this.#onReady = onReady;
    const subjects = [{ user: userName(caller.principal), 'client-id': clientId }, { ip: caller.host }];
    this.#account = new QuotaAccount(this.#quotas, subjects);
    this.#pay([['connection_creation_rate', 1]]);
  }

  get isWaiting(): boolean {
    return this.#waits > 0;
  }

  /** Admits nothing until the promise resolves. */
  waitFor(event: Promise<unknown>): void {
    this.#waits += 1;
    void event.then(() => this.#onWaitOver());
  }

  /**
   * True: start the request now. False: call again with the same request after `onReady`. It is charged once.
   * @param bytes the size of a publish, `consume` for a request that returns messages, or null
   */
  admit(bytes: number | 'consume' | null): boolean {
    if (this.#waits > 0) return false;
    const room = typeof bytes === 'number' ? this.#node.queues.internal.backpressure() : null;
    if (room !== null) this.waitFor(room);
    else if (!this.#isPaid && this.#quotas.enabled) {
      this.#isPaid = true;
      const moved: Cost = typeof bytes === 'number' ? ['producer_byte_rate', bytes] : ['consumer_byte_rate', 0];
      this.#pay([['request_rate', 1], ['request_percentage', 0], ...(bytes === null ? [] : [moved])]);
    }
    if (this.#waits > 0) return false;
    this.#isPaid = false;
    return true;
  }

  /** Charges the time that `work` takes to `request_percentage`. */
  timed(work: () => void): void {
    if (this.#quotas.enabled) this.#account.timed(work);
    else work();
  }

  chargeDelivery(bytes: number): void {
    if (this.#quotas.enabled) this.#account.charge('consumer_byte_rate', bytes);
  }

  /** For protocols that push. False: `consumer_byte_rate` is exceeded, so stop the consumers until `onReady`. */
  mayDeliver(): boolean {
    if (this.#deliveryWait === null && this.#quotas.enabled)
      this.#deliveryWait = acquireAll(this.#quotas, this.#account.claims([['consumer_byte_rate', 0]]), () => {
        this.#deliveryWait = null;
        this.#onReady();
      });
    return this.#deliveryWait === null;
  }

  close(): void {
    this.#quotaWait?.cancel();
    this.#deliveryWait?.cancel();
  }

  #onWaitOver(): void {
    this.#waits -= 1;
    this.#onReady();
  }

  #pay(costs: readonly Cost[]): void {
    this.#quotaWait = this.#quotas.enabled
      ? acquireAll(this.#quotas, this.#account.claims(costs), () => this.#onWaitOver())
      : null;
    if (this.#quotaWait !== null) this.#waits += 1;
  }
}
