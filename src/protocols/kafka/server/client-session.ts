/**
 * The identity of one connection, and its SASL state.
 *
 * ```
 *  new ─SaslHandshake─▶ exchanging ─SaslAuthenticate…─▶ authenticated ─SaslHandshake─▶ exchanging (KIP-368)
 * ```
 * Any error ends the session. Re-authentication must keep the mechanism and the principal.
 */
import { Buffer } from 'node:buffer';
import { assert } from '../../../../raft/index.ts';
import { API_TABLE, errorCode } from '../../../kafka-wire/index.ts';
import type {
  ApiSchema,
  ErrorName,
  SaslAuthenticateResponse,
  SaslHandshakeResponse,
} from '../../../kafka-wire/index.ts';
import type { Connection } from '../../../platform/ports/index.ts';
import { ANONYMOUS, permanentLogin, saslExchange } from '../../../security/index.ts';
import type { Caller, SaslExchange, SaslMechanism } from '../../../security/index.ts';
import type { ClientLogin, LoginRefusal } from '../../../server/index.ts';

const LOGIN_APIS: readonly ApiSchema[] = [
  API_TABLE.apiVersions.schema,
  API_TABLE.saslHandshake.schema,
  API_TABLE.saslAuthenticate.schema,
];

export class ClientSession {
  /** The connection closes after the current response. The cause is in the audit log. */
  failed = false;
  /** After version 0 of SaslHandshake, SASL messages travel without Kafka headers. */
  expectsRawToken = false;
  readonly #login: ClientLogin;
  readonly #usesSasl: boolean;
  #mechanism: SaslMechanism | null = null;
  #exchange: SaslExchange | null = null;
  #expiresAt: number | null = null;

  constructor(
    login: ClientLogin,
    { certificateSubject, relayedFor }: Pick<Connection, 'certificateSubject' | 'relayedFor'>,
    usesSasl: boolean,
  ) {
    this.#login = login;
    this.#usesSasl = usesSasl;
    if (usesSasl) return;
    const result =
      certificateSubject == null
        ? permanentLogin(relayedFor ?? ANONYMOUS)
        : login.security.checkCertificate(certificateSubject);
    if (result.kind === 'authenticated') void login.conclude('TLS', result);
    else this.#fail(result.reason);
  }

  get caller(): Caller {
    return this.#login.caller;
  }

  get needsLogin(): boolean {
    return this.#usesSasl && !this.#login.isAuthenticated;
  }

  requestBytesMax(usual: number): number {
    return this.needsLogin ? Math.min(usual, this.#login.security.settings.receiveBytesMax) : usual;
  }

  /** Whether a request may be handled now. If not, the session has failed. */
  admits(api: ApiSchema): boolean {
    if (LOGIN_APIS.includes(api)) return !this.failed;
    if (this.needsLogin || this.#exchange !== null) this.#fail(`${api.name} request before SASL authentication`);
    else if (this.#expiresAt !== null && this.#login.security.clock.now() > this.#expiresAt)
      this.#fail(`the session of ${this.caller.principal} expired without re-authentication`);
    return !this.failed;
  }

  handshake(requested: string, version: number): SaslHandshakeResponse {
    const { security } = this.#login;
    const { mechanisms } = security.settings;
    const refuse = (error: ErrorName, reason: string): SaslHandshakeResponse => {
      this.#fail(reason);
      return { errorCode: errorCode(error), mechanisms };
    };
    const mechanism = mechanisms.find((name) => name === requested);
    if (this.#exchange !== null || (this.#login.isAuthenticated && version === 0))
      return refuse('ILLEGAL_SASL_STATE', 'unexpected SaslHandshake request');
    if (mechanism === undefined)
      return refuse(
        'UNSUPPORTED_SASL_MECHANISM',
        `mechanism ${requested.slice(0, 20)} is not in sasl.enabled.mechanisms`,
      );
    if (mechanism !== (this.#mechanism ?? mechanism))
      return refuse('ILLEGAL_SASL_STATE', `re-authentication changed the mechanism to ${mechanism}`);
    this.#mechanism = mechanism;
    this.#exchange = saslExchange(security, mechanism);
    this.expectsRawToken = version === 0;
    return { errorCode: 0, mechanisms };
  }

  /** Null: close without a response, which makes clients retry. */
  async authenticate(message: Uint8Array): Promise<SaslAuthenticateResponse | null> {
    if (this.#exchange === null) {
      const errorMessage = 'SaslAuthenticate request without a SaslHandshake';
      this.#fail(errorMessage);
      return { errorCode: errorCode('ILLEGAL_SASL_STATE'), errorMessage, authBytes: Buffer.alloc(0) };
    }
    const step = await this.#exchange(message);
    if (step.kind === 'challenge') {
      this.#exchange = step.next;
      return { errorCode: 0, errorMessage: null, authBytes: Buffer.from(step.reply) };
    }
    // A client may re-authenticate after its token has expired (KIP-368), so `admits` checks the expiry, not a timer.
    const result = step.kind === 'authenticated' ? { ...step, login: { ...step.login, expiresAt: null } } : step;
    const outcome = this.#login.conclude(this.#mechanism ?? 'none', result);
    if (outcome instanceof Promise) return this.#reject(outcome);
    assert(step.kind === 'authenticated', () => 'a failed SASL exchange was accepted');
    const { clock, settings } = this.#login.security;
    const left = Math.min(settings.reauthMs || Infinity, (step.login.expiresAt ?? Infinity) - clock.wallNow());
    const sessionLifetimeMs = left > Number.MAX_SAFE_INTEGER ? 0 : Math.max(1, Math.floor(left));
    this.expectsRawToken = false;
    this.#exchange = null;
    this.#expiresAt = sessionLifetimeMs === 0 ? null : clock.now() + sessionLifetimeMs;
    return { errorCode: 0, errorMessage: null, authBytes: Buffer.from(step.reply ?? ''), sessionLifetimeMs };
  }

  async #reject(refusal: Promise<LoginRefusal>): Promise<SaslAuthenticateResponse | null> {
    this.failed = true;
    const { kind } = await refusal;
    if (kind === 'unavailable' || this.expectsRawToken) return null;
    const what = this.#mechanism === 'OAUTHBEARER' ? 'token' : 'user name or password';
    return {
      errorCode: errorCode('SASL_AUTHENTICATION_FAILED'),
      errorMessage: `Authentication failed: invalid ${what}`,
      authBytes: Buffer.alloc(0),
    };
  }

  #fail(reason: string): void {
    if (!this.failed) this.#login.fail(this.#mechanism ?? 'none', reason);
    this.failed = true;
  }
}
