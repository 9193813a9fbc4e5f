/** The client side of SASL: PLAIN (RFC 4616), SCRAM (RFC 5802) and OAUTHBEARER (RFC 7628). */
import { millis } from '../../raft/index.ts';
import type { Clock } from '../platform/ports/index.ts';
import type { CryptoPort } from '../platform/ports/index.ts';
import { ClientError } from './client-error.ts';

export interface SaslLogin {
  readonly mechanism: string;
  /** `send` resolves with the server's reply. Rejects with {@link ClientError}. */
  authenticate(send: (message: string) => Promise<string>): Promise<void>;
}

export const PASSWORD_MECHANISMS = ['SCRAM-SHA-512', 'SCRAM-SHA-256', 'PLAIN'] as const;
export type PasswordMechanism = (typeof PASSWORD_MECHANISMS)[number];

/** Kafka's range. A server must not be able to weaken the hash or to stall the client. */
const ITERATIONS_MIN = 4096;
const ITERATIONS_MAX = 16_384;
const SERVER_FIRST = /^r=([^,]+),s=([^,]+),i=(\d+)(?:,|$)/;

const failed = (reason: string): ClientError =>
  new ClientError('refused', `authentication failed: ${reason}`, { code: 'SASL_AUTHENTICATION_FAILED' });

export function passwordLogin(
  crypto: CryptoPort,
  mechanism: PasswordMechanism,
  user: string,
  password: string,
): SaslLogin {
  if (mechanism === 'PLAIN')
    return { mechanism, authenticate: async (send) => void (await send(`\0${user}\0${password}`)) };
  const hash = mechanism === 'SCRAM-SHA-256' ? 'sha256' : 'sha512';
  return {
    mechanism,
    authenticate: async (send) => {
      const ownNonce = crypto.randomBytes(24).toString('hex');
      const first = `n=${user.replaceAll('=', '=3D').replaceAll(',', '=2C')},r=${ownNonce}`;
      const challenge = await send(`n,,${first}`);
      const [, nonce = '', salt = '', count] = SERVER_FIRST.exec(challenge) ?? [];
      if (!nonce.startsWith(ownNonce)) throw failed('the SCRAM challenge of the server is invalid');
      const iterations = Number(count);
      if (iterations < ITERATIONS_MIN || iterations > ITERATIONS_MAX)
        throw failed(
          `the server asks for ${iterations} SCRAM iterations; expected ${ITERATIONS_MIN} to ${ITERATIONS_MAX}`,
        );
      const salted = await crypto.pbkdf2(hash, password, Buffer.from(salt, 'base64'), iterations);
      const final = `c=biws,r=${nonce}`;
      const transcript = `${first},${challenge},${final}`;
      const clientKey = crypto.hmac(hash, salted, 'Client Key');
      const signature = crypto.hmac(hash, crypto.hash(hash, clientKey), transcript);
      const proof = Buffer.from(clientKey.map((byte, at) => byte ^ signature.readUInt8(at)));
      const [, verifier = ''] = /^v=([^,]+)/.exec(await send(`${final},p=${proof.toString('base64')}`)) ?? [];
      const expected = crypto.hmac(hash, crypto.hmac(hash, salted, 'Server Key'), transcript);
      if (!crypto.equal(Buffer.from(verifier, 'base64'), expected))
        throw failed('the SCRAM signature of the server is wrong');
    },
  };
}

/** `token` is called for each login, so that re-authentication can use a renewed token. */
export function tokenLogin(token: () => Promise<string>): SaslLogin {
  return {
    mechanism: 'OAUTHBEARER',
    authenticate: async (send) => {
      if ((await send(`n,,\x01auth=Bearer ${await token()}\x01\x01`)) === '') return;
      // A challenge describes an error. The server fails the login once it is acknowledged.
      await send('\x01');
      throw failed('the token was rejected');
    },
  };
}

/** A node closes a connection that has not logged in after this time. */
const TOKEN_TIMEOUT_MS = 30_000;

/** A connection waits for its login, and every request to that node waits for the connection. */
export function tokenInTime(token: () => string | Promise<string>, clock: Clock): Promise<string> {
  return new Promise((resolve, reject) => {
    const pending = Promise.resolve(token());
    const expire = (): void => reject(new Error(`sasl.token did not resolve within ${TOKEN_TIMEOUT_MS} ms`));
    const timer = clock.setTimer(millis(TOKEN_TIMEOUT_MS), expire);
    pending.finally(() => timer.cancel()).then(resolve, reject);
  });
}
