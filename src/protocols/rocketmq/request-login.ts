/**
 * Authenticates the requests of one connection. Neither protocol has a login: with access keys, every request is signed.
 * Without access keys, or without a signature, the client certificate decides.
 */
import type { AccessKeys, AuthResult } from '../../security/index.ts';
import { checkCredentials } from '../../server/index.ts';
import type { ClientConnection, LoginOutcome } from '../../server/index.ts';
import type { RocketServer } from './server.ts';

export class RequestLogin {
  readonly #server: RocketServer;
  readonly #connection: ClientConnection;
  readonly #mechanism: string;
  /** Of the request that had to wait. */
  #outcome: LoginOutcome | 'waiting' | null = null;

  constructor(server: RocketServer, connection: ClientConnection, mechanism: string) {
    this.#server = server;
    this.#connection = connection;
    this.#mechanism = mechanism;
  }

  /**
   * Null: the request must wait. The connection then advances, and the next call must be for the same request.
   * @param verify returns null if the request is not signed
   */
  check(verify: (keys: AccessKeys) => AuthResult | null): LoginOutcome | null {
    if (this.#outcome === 'waiting') return null;
    const outcome = this.#outcome ?? this.#connection.login.attempt(this.#mechanism, () => this.#identify(verify));
    this.#outcome = null;
    if (!(outcome instanceof Promise)) return outcome;
    this.#outcome = 'waiting';
    void outcome.then((settled) => {
      this.#outcome = settled;
      this.#connection.advance();
    });
    return null;
  }

  #identify(verify: (keys: AccessKeys) => AuthResult | null): AuthResult | Promise<AuthResult> {
    const { node, accessKeys } = this.#server;
    const { socket } = this.#connection;
    const signed = accessKeys && verify(accessKeys);
    if (signed !== null) return signed;
    const needsSignature = accessKeys !== null && socket.certificateSubject == null;
    return needsSignature
      ? { kind: 'failed', reason: 'the request is not signed' }
      : checkCredentials(node, socket, null);
  }
}
