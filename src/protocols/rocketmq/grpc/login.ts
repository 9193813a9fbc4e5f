/**
 * Authenticates the calls of one connection. A call signs its `x-mq-date-time` header with HMAC-SHA1 of the secret key.
 * Without access keys, or without a signature, the client certificate decides.
 */
import { millis } from '../../../../raft/index.ts';
import type { Connection } from '../../../platform/ports/index.ts';
import { ANONYMOUS, callerOf } from '../../../security/index.ts';
import type { AccessKeys, AuthResult, Caller } from '../../../security/index.ts';
import { ClientLogin } from '../../index.ts';
import type { LoginOutcome, NodeServices } from '../../index.ts';
import { Code, refusal } from './api.ts';
import type { Refusal } from './api.ts';
import type { Call } from './call.ts';

const MECHANISM = 'MQv2-HMAC-SHA1';
/** A region and a service may follow the access key. */
const AUTHORIZATION =
  /^MQv2-HMAC-SHA1 Credential=([^/, ]+)[^, ]*, ?SignedHeaders=x-mq-date-time, ?Signature=([\dA-Fa-f]{40})$/;
const UNAVAILABLE = refusal(Code.INTERNAL_SERVER_ERROR, 'the node cannot check credentials now; retry');

function verify(keys: AccessKeys, call: Call): AuthResult {
  const [authorization, signed] = [call.header('authorization'), call.header('x-mq-date-time')];
  if (authorization === null) return { kind: 'failed', reason: 'no credentials' };
  const [, accessKey, signature = ''] = AUTHORIZATION.exec(authorization) ?? [];
  if (accessKey === undefined || signed === null) return { kind: 'failed', reason: 'malformed authorization header' };
  return keys.verify(accessKey, signed, Buffer.from(signature, 'hex'));
}

export class CallLogin {
  readonly #node: NodeServices;
  readonly #connection: Connection;
  readonly #keys: AccessKeys | null;
  readonly #unsigned: ClientLogin;
  #unsignedOutcome: Promise<LoginOutcome> | null = null;
  #isRevoked: () => boolean = () => false;

  constructor(node: NodeServices, connection: Connection, keys: AccessKeys | null) {
    this.#node = node;
    this.#connection = connection;
    this.#keys = keys;
    this.#unsigned = new ClientLogin(node, connection, MECHANISM, () => connection.end());
  }

  /** The access key of the last successful call was deleted or has a new secret. */
  get isRevoked(): boolean {
    return this.#isRevoked();
  }

  /** A failure is audited and delayed. */
  async authenticate(call: Call): Promise<Caller | Refusal> {
    const hasCertificate = typeof this.#connection.certificateSubject === 'string';
    if (this.#keys === null || (hasCertificate && call.header('authorization') === null))
      return this.#withoutSignature();
    const { security, options } = this.#node;
    await security.untilReady();
    const result = verify(this.#keys, call);
    if (result.kind === 'authenticated') {
      this.#isRevoked = () => result.login.isRevoked();
      return callerOf(result.login.principal, this.#connection.remote);
    }
    security.audit.authenticationFailed(callerOf(ANONYMOUS, this.#connection.remote).host, MECHANISM, result);
    await new Promise<void>(
      (done) => void options.ports.clock.setTimer(millis(security.settings.failureDelayMs), done),
    );
    if (result.kind === 'unavailable') return UNAVAILABLE;
    return refusal(Code.UNAUTHORIZED, 'authentication failed: a valid access key and signature are required');
  }

  close(): void {
    this.#unsigned.close();
  }

  async #withoutSignature(): Promise<Caller | Refusal> {
    const outcome = await (this.#unsignedOutcome ??= this.#unsigned.authenticate(null));
    if (outcome.kind === 'authenticated') return outcome.caller;
    return refusal(
      Code.UNAUTHORIZED,
      'authentication failed: this cluster needs a client certificate, or an access key of rocketmq.credentials.file',
    );
  }
}
