/**
 * The login of a connection whose protocol sends a user name and password once.
 *
 * A login is required if any Kafka listener authenticates its clients, so that enabling a protocol opens no way around that.
 * A cluster with neither authentication nor ACLs ignores credentials, because many clients send a default pair.
 */
import { millis } from '../../raft/index.ts';
import type { Connection, Timer } from '../platform/ports/index.ts';
import { ANONYMOUS, callerOf } from '../security/index.ts';
import type { AuthResult, Caller, Login, Principal } from '../security/index.ts';
import type { NodeServices } from './protocol.ts';

/** With an empty `user`, the password is a JWT. */
export interface Credentials {
  readonly user: string;
  readonly password: string;
}

/** `unavailable`: the client should retry. `message` may be sent to the client. */
export type LoginOutcome =
  | { readonly kind: 'authenticated'; readonly caller: Caller }
  | { readonly kind: 'failed' | 'unavailable'; readonly message: string };

const TIMER_MAX_MS = 2 ** 31 - 1;

export function requiresLogin({ options }: NodeServices): boolean {
  return options.config.listeners.some(
    ({ protocol, tls }) => protocol.startsWith('SASL') || tls?.clientAuth === 'required',
  );
}

function permanent(principal: Principal): AuthResult {
  return { kind: 'authenticated', login: { principal, expiresAt: null, isRevoked: () => false } };
}

export class ClientLogin {
  readonly #node: NodeServices;
  readonly #socket: Pick<Connection, 'remote' | 'certificateSubject'>;
  readonly #mechanism: string;
  readonly #onEnded: (reason: string) => void;
  #unwatch: (() => void) | null = null;
  #expiry: Timer | null = null;
  #closed = false;

  /**
   * @param mechanism for the audit log
   * @param onEnded the user was deleted or has a new password, or the token has expired: close the connection
   */
  constructor(
    node: NodeServices,
    socket: Pick<Connection, 'remote' | 'certificateSubject'>,
    mechanism: string,
    onEnded: (reason: string) => void,
  ) {
    this.#node = node;
    this.#socket = socket;
    this.#mechanism = mechanism;
    this.#onEnded = onEnded;
  }

  /**
   * Call it once. Without credentials, the client certificate counts. A failure is audited and delayed.
   * @param alwaysCheck check credentials on a cluster without authentication too
   */
  async authenticate(credentials: Credentials | null, alwaysCheck = false): Promise<LoginOutcome> {
    const { security, options } = this.#node;
    await security.untilReady();
    const result = await this.#check(credentials, alwaysCheck);
    if (result.kind === 'authenticated') {
      this.#watch(result.login);
      return { kind: 'authenticated', caller: callerOf(result.login.principal, this.#socket.remote) };
    }
    security.audit.authenticationFailed(callerOf(ANONYMOUS, this.#socket.remote).host, this.#mechanism, result);
    await new Promise<void>(
      (done) => void options.ports.clock.setTimer(millis(security.settings.failureDelayMs), done),
    );
    if (result.kind === 'unavailable')
      return { kind: 'unavailable', message: 'the node cannot check credentials now; retry' };
    const detail = credentials === null ? 'a user name and password are required' : 'invalid user name or password';
    return { kind: 'failed', message: `authentication failed: ${detail}` };
  }

  close(): void {
    this.#closed = true;
    this.#unwatch?.();
    this.#expiry?.cancel();
  }

  #check(credentials: Credentials | null, alwaysCheck: boolean): AuthResult | Promise<AuthResult> {
    const { security } = this.#node;
    const isRequired = requiresLogin(this.#node);
    if (credentials !== null && (alwaysCheck || isRequired || security.authorizer.enabled)) {
      const { user, password } = credentials;
      return user === '' ? security.checkToken(password) : security.checkPassword(user, password);
    }
    const subject = this.#socket.certificateSubject ?? null;
    if (subject === null) return isRequired ? { kind: 'failed', reason: 'no credentials' } : permanent(ANONYMOUS);
    const principal = security.certificatePrincipal(subject);
    return principal === null
      ? { kind: 'failed', reason: `no rule in ssl.principal.mapping.rules matches ${subject}` }
      : permanent(principal);
  }

  #watch(login: Login): void {
    if (this.#closed) return;
    const { clock } = this.#node.options.ports;
    this.#unwatch = this.#node.security.watchUsers(() => {
      if (login.isRevoked()) this.#end(`the credential of ${login.principal} was deleted or replaced`);
    });
    if (login.expiresAt === null) return;
    const left = Math.min(Math.max(0, login.expiresAt - clock.wallNow()), TIMER_MAX_MS);
    this.#expiry = clock.setTimer(millis(left), () => this.#end(`the token of ${login.principal} has expired`));
  }

  #end(reason: string): void {
    this.close();
    const { host } = callerOf(ANONYMOUS, this.#socket.remote);
    this.#node.security.audit.authenticationFailed(host, this.#mechanism, { kind: 'failed', reason });
    this.#onEnded(reason);
  }
}
