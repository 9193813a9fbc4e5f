/** Decides when a connection may start its next request: it waits for its quotas, and before a publish for the publish buffer. */
import { SECURITY_NAME_MAX } from '../cluster/metadata/index.ts';
import { acquireAll, QuotaAccount, userName } from '../security/index.ts';
import type { Caller, Claim, Cost, Quotas, QuotaSubject } from '../security/index.ts';
import { keptName } from '../platform/bytes/index.ts';
import type { ClientLogin } from './login.ts';

/** The size of a publish, `consume` for a request that returns messages, or null for any other request. */
export type Traffic = number | 'consume' | null;

export interface PublishBuffer {
  /** Null: there is room. */
  backpressure(): Promise<void> | null;
}

/** A smaller publish is received before it waits for its quota. */
const PREPAID_BYTES_MIN = 64 << 10;

export function costsOf(traffic: Traffic, requests = 1): readonly Cost[] {
  const moved: Cost = typeof traffic === 'number' ? ['producer_byte_rate', traffic] : ['consumer_byte_rate', 0];
  return [['request_rate', requests], ['request_percentage', 0], ...(traffic === null ? [] : [moved])];
}

export class Admission {
  readonly #login: ClientLogin;
  readonly #quotas: Quotas;
  readonly #onReady: () => void;
  readonly #buffer: PublishBuffer | null;
  #account: QuotaAccount;
  /** Whose quotas the account holds, besides the address's. */
  #client: { readonly caller: Caller; readonly clientId: string } | null = null;
  /** The user and client id have yet to be charged for this connection. */
  #owesConnection: boolean;
  #waits = 0;
  readonly #quotaWaits = new Set<{ cancel(): void }>();
  #deliveryWait: { cancel(): void } | null = null;
  #isPaid = false;
  #prepaidBytes = 0;
  #isEstimate = false;
  /** The node is the slow one, not the client or its quota. */
  waitsForBuffer = false;

  /**
   * @param clientId null if it is not known yet: call {@link identify} later
   * @param onReady a wait has ended: call `admit` again
   */
  constructor(login: ClientLogin, clientId: string | null, onReady: () => void, buffer: PublishBuffer | null = null) {
    this.#login = login;
    this.#quotas = login.security.quotas;
    this.#onReady = onReady;
    this.#buffer = buffer;
    this.#account = new QuotaAccount(this.#quotas, [{ ip: login.caller.host }]);
    this.#owesConnection = this.#quotas.enabled && !login.isRelayed;
    if (clientId !== null) this.identify(clientId);
  }

  get isWaiting(): boolean {
    return this.#waits > 0;
  }

  get account(): QuotaAccount {
    return this.#account;
  }

  /**
   * Names the client of the next requests, and charges a new connection to `connection_creation_rate`.
   * Before the login only the address counts, so that a stranger cannot use up the quota of a client id.
   */
  identify(givenId: string): void {
    // No quota tells longer ids apart.
    const clientId = keptName(givenId, SECURITY_NAME_MAX + 1);
    const { caller, isAuthenticated } = this.#login;
    if (this.#client?.clientId === clientId && this.#client.caller === caller) return;
    const address: QuotaSubject = { ip: caller.host };
    const claims = new QuotaAccount(this.#quotas, [address]).claims(this.#login.takeConnectionCost());
    if (isAuthenticated) {
      const client: QuotaSubject = { user: userName(caller.principal), 'client-id': clientId };
      if (this.#owesConnection)
        claims.push(...new QuotaAccount(this.#quotas, [client]).claims([['connection_creation_rate', 1]]));
      this.#owesConnection = false;
      this.#client = { caller, clientId };
      this.#account = new QuotaAccount(this.#quotas, [address, client]);
    }
    this.#pay(claims);
  }

  /** Admits nothing until the promise resolves. */
  waitFor(event: Promise<unknown>): void {
    this.#waits += 1;
    void event.then(() => this.#onWaitOver());
  }

  /**
   * True: start the request now. False: call again with the same request after `onReady`. It is charged once.
   * @param hold for a publish without a confirmation. That wait may be long, so it keeps request memory no better than a quota's.
   */
  admit(traffic: Traffic, hold: PublishBuffer | null = null): boolean {
    if (this.#waits > 0) return false;
    const held = hold?.backpressure() ?? null;
    const room = held ?? (typeof traffic === 'number' ? (this.#buffer?.backpressure() ?? null) : null);
    this.waitsForBuffer = room !== null && held === null;
    if (room !== null) this.waitFor(room);
    else if (!this.#isPaid && this.#quotas.enabled) {
      this.#isPaid = true;
      this.#pay(this.#account.claims(this.#unpaid(traffic)));
    }
    if (this.#waits > 0) return false;
    this.#isPaid = false;
    return true;
  }

  /**
   * Pays for a large publish before it is received. False: read no more of it until `onReady`.
   * It then waits in the socket. In the request memory it would keep others out.
   *
   * @param estimate what to pay if `bytes` is not its cost; the next `admit` refunds the difference
   */
  prepay(bytes: number, estimate?: number): boolean {
    if (bytes < PREPAID_BYTES_MIN || !this.#quotas.enabled) return true;
    const due = (estimate ?? bytes) - this.#prepaidBytes;
    if (this.#waits === 0 && due > 0 && !this.#isPaid) {
      this.#pay(this.#account.claims(costsOf(due, this.#prepaidBytes === 0 ? 1 : 0)));
      this.#prepaidBytes += due;
      this.#isEstimate ||= estimate !== undefined;
    }
    return this.#waits === 0;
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
    if (this.#isEstimate && this.#waits === 0) this.#unpaid(0);
    for (const wait of this.#quotaWaits) wait.cancel();
    this.#deliveryWait?.cancel();
  }

  /** A prepaid publish does not wait again for the rest, such as its headers. */
  #unpaid(traffic: Traffic): readonly Cost[] {
    const [prepaid, bytes] = [this.#prepaidBytes, typeof traffic === 'number' ? traffic : 0];
    if (prepaid === 0 || (bytes < PREPAID_BYTES_MIN && !this.#isEstimate)) return costsOf(traffic);
    if (bytes > prepaid || this.#isEstimate) this.#account.charge('producer_byte_rate', bytes - prepaid);
    this.#prepaidBytes = this.#isEstimate ? 0 : Math.max(0, prepaid - bytes);
    this.#isEstimate = false;
    return traffic === 'consume' ? costsOf(traffic, 0) : [];
  }

  #onWaitOver(): void {
    this.waitsForBuffer = false;
    this.#waits -= 1;
    this.#onReady();
  }

  #pay(claims: readonly Claim[]): void {
    if (claims.length === 0) return;
    const wait = acquireAll(this.#quotas, claims, () => {
      if (wait !== null) this.#quotaWaits.delete(wait);
      this.#onWaitOver();
    });
    if (wait === null) return;
    this.#quotaWaits.add(wait);
    this.#waits += 1;
  }
}
