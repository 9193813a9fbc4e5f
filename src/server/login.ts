/**
 * The login of one client connection, for every protocol: the address's quota, the audit entry and the delay after a failure, and
 * the end of a login whose credential is revoked or expires.
 */
import { millis } from '../../raft/index.ts';
import type { NodeConfig } from '../config/index.ts';
import { sleep } from '../platform/ports/index.ts';
import type { Connection, Timer } from '../platform/ports/index.ts';
import { acquireAll, ANONYMOUS, callerOf, permanentLogin, QuotaAccount } from '../security/index.ts';
import type { AuthFailure, AuthResult, Caller, Cost, Login, Principal, Security } from '../security/index.ts';

/** With an empty `user`, the password is a JWT. */
export interface Credentials {
  readonly user: string;
  readonly password: string;
}

/** `unavailable`: the client should retry. `message` may be sent to the client. */
export interface LoginRefusal {
  readonly kind: 'failed' | 'unavailable';
  readonly message: string;
}

interface Authenticated {
  readonly kind: 'authenticated';
  readonly caller: Caller;
  readonly login: Login;
}

export type LoginOutcome = Authenticated | LoginRefusal;

type Check = () => AuthResult | Promise<AuthResult>;

interface ConfiguredNode {
  readonly security: Security;
  readonly options: { readonly config: Pick<NodeConfig, 'listeners'> };
}

const TIMER_MAX_MS = 2 ** 31 - 1;
const NO_CREDENTIALS: AuthFailure = { kind: 'failed', reason: 'no credentials' };
const UNAVAILABLE: LoginRefusal = { kind: 'unavailable', message: 'the node cannot check credentials now; retry' };

/** True if any Kafka listener authenticates its clients, so that enabling a protocol opens no way around that. */
export function requiresLogin({ options }: ConfiguredNode): boolean {
  return options.config.listeners.some(
    ({ protocol, tls }) => protocol.startsWith('SASL') || tls?.clientAuth === 'required',
  );
}

/**
 * Checks a password or a token, or else the client certificate. A cluster with neither authentication nor ACLs ignores credentials
 * unless `alwaysCheck` is set, because many clients send a default pair.
 */
export function checkCredentials(
  node: ConfiguredNode,
  { certificateSubject }: Pick<Connection, 'certificateSubject'>,
  credentials: Credentials | null,
  alwaysCheck = false,
): AuthResult | Promise<AuthResult> {
  const { security } = node;
  if (credentials !== null && (alwaysCheck || requiresLogin(node) || security.authorizer.enabled)) {
    const { user, password } = credentials;
    return user === '' ? security.checkToken(password) : security.checkPassword(user, password);
  }
  if (certificateSubject != null) return security.checkCertificate(certificateSubject);
  return requiresLogin(node) ? NO_CREDENTIALS : permanentLogin(ANONYMOUS);
}

export class ClientLogin {
  readonly security: Security;
  /** Anonymous until the first login. The object changes only with the principal. */
  caller: Caller;
  /** Another node has accepted the client, and counted its connection. */
  readonly isRelayed: boolean;
  readonly #onEnded: ((reason: string) => void) | null;
  #login: Login | null = null;
  #mechanism = 'none';
  /** The address has yet to be charged for this connection, or for its last failed login. */
  #owesConnection: boolean;
  /** The attempt that is waiting or being checked. */
  #running: Promise<unknown> | null = null;
  #endQuotaWait: (() => void) | null = null;
  #unwatch: (() => void) | null = null;
  #expiry: Timer | null = null;
  #isClosed = false;

  /**
   * @param onEnded the credential was revoked or has expired: close the connection. Null if each request has credentials of its
   * own, as in HTTP: then no login is watched, and the principal may change.
   */
  constructor(
    security: Security,
    { remote, relayedFor }: Pick<Connection, 'remote' | 'relayedFor'>,
    onEnded: ((reason: string) => void) | null,
  ) {
    this.security = security;
    this.caller = callerOf(ANONYMOUS, remote);
    this.#onEnded = onEnded;
    this.isRelayed = relayedFor !== undefined;
    this.#owesConnection = security.quotas.enabled && !this.isRelayed;
  }

  get isAuthenticated(): boolean {
    return this.#login !== null;
  }

  /**
   * Runs `check` once the node has its users and the address's `connection_creation_rate` allows it, one attempt at a time.
   * The outcome is synchronous if nothing had to wait, so a protocol that signs each request may call this for each.
   *
   * A later attempt replaces the credential, and must name the same principal. If it fails, the earlier login stays.
   * @param mechanism for the audit log
   */
  attempt(mechanism: string, check: Check): LoginOutcome | Promise<LoginOutcome> {
    if (this.#running !== null) return this.#running.then(() => this.attempt(mechanism, check));
    if (this.#isClosed) return UNAVAILABLE;
    const result = this.#owesConnection || this.#waitsForUsers ? this.#checkLater(check) : check();
    if (!(result instanceof Promise)) return this.conclude(mechanism, result);
    const outcome = result.then<LoginOutcome>((settled) => {
      this.#running = null;
      return settled === null ? UNAVAILABLE : this.conclude(mechanism, settled);
    });
    this.#running = result;
    return outcome;
  }

  /** The second half of {@link attempt}, for an exchange of several steps whose requests pass an `Admission`. */
  conclude(mechanism: string, result: AuthResult): Authenticated | Promise<LoginRefusal> {
    if (result.kind !== 'authenticated') return this.#refuse(mechanism, result);
    const { login } = result;
    const { principal } = this.caller;
    if (login.principal !== principal && this.#login !== null && this.#onEnded !== null)
      return this.#refuse(mechanism, {
        kind: 'failed',
        reason: `re-authentication changed ${principal} to ${login.principal}`,
      });
    if (login.isRevoked()) return this.#refuse(mechanism, { kind: 'failed', reason: revoked(login) });
    this.#mechanism = mechanism;
    this.#accept(login);
    return { kind: 'authenticated', caller: this.caller, login };
  }

  /** For a port without a login, whose clients all act as one principal. */
  assume(principal: Principal): void {
    this.#login = permanentLogin(principal).login;
    this.caller = { ...this.caller, principal };
  }

  /** Audits a failure that gets no delayed response, such as a missed deadline. */
  fail(mechanism: string, reason: string): void {
    this.security.audit.authenticationFailed(this.caller.host, mechanism, { kind: 'failed', reason });
  }

  /** What the address owes for this connection. The caller must charge it. */
  takeConnectionCost(): readonly Cost[] {
    const isOwed = this.#owesConnection;
    this.#owesConnection = false;
    return isOwed ? [['connection_creation_rate', 1]] : [];
  }

  close(): void {
    this.#isClosed = true;
    this.#endQuotaWait?.();
    this.#unwatch?.();
    this.#expiry?.cancel();
  }

  /** An operator with a token or a certificate must reach the HTTP port of a node that finds no controller. */
  get #waitsForUsers(): boolean {
    return this.#onEnded !== null && !this.security.isReady();
  }

  /** Null: the connection closed meanwhile. */
  async #checkLater(check: Check): Promise<AuthResult | null> {
    const { quotas } = this.security;
    const claims = new QuotaAccount(quotas, [{ ip: this.caller.host }]).claims(this.takeConnectionCost());
    await new Promise<void>((resolve) => {
      const wait = acquireAll(quotas, claims, resolve);
      if (wait === null) return resolve();
      this.#endQuotaWait = () => {
        wait.cancel();
        resolve();
      };
    });
    if (this.#waitsForUsers) await this.security.untilReady();
    return this.#isClosed ? null : check();
  }

  /** A failure counts as a new connection, or one connection could try passwords at any rate. */
  async #refuse(mechanism: string, failure: AuthFailure): Promise<LoginRefusal> {
    const { audit, clock, quotas, settings } = this.security;
    this.#owesConnection = quotas.enabled;
    audit.authenticationFailed(this.caller.host, mechanism, failure);
    await sleep(clock, settings.failureDelayMs);
    if (failure.kind === 'unavailable') return UNAVAILABLE;
    const detail =
      failure === NO_CREDENTIALS ? 'a user name and password are required' : 'invalid user name or password';
    return { kind: 'failed', message: `authentication failed: ${detail}` };
  }

  #accept(login: Login): void {
    this.#login = login;
    if (login.principal !== this.caller.principal) this.caller = { ...this.caller, principal: login.principal };
    if (this.#isClosed || this.#onEnded === null) return;
    this.#unwatch ??= this.security.watchUsers(() => {
      if (this.#login?.isRevoked() === true) this.#end(revoked(this.#login));
    });
    this.#watchExpiry(login);
  }

  #watchExpiry(login: Login): void {
    this.#expiry?.cancel();
    if (login.expiresAt === null) return;
    const { clock } = this.security;
    const left = Math.max(0, login.expiresAt - clock.wallNow());
    this.#expiry = clock.setTimer(
      millis(Math.min(left, TIMER_MAX_MS)),
      () => (left > TIMER_MAX_MS ? this.#watchExpiry(login) : this.#end(`the token of ${login.principal} has expired`)),
      'long',
    );
  }

  #end(reason: string): void {
    this.close();
    this.fail(this.#mechanism, reason);
    this.#onEnded?.(reason);
  }
}

function revoked({ principal }: Login): string {
  return `the credential of ${principal} was deleted or replaced`;
}
