/** The server side of the SASL mechanisms: PLAIN (RFC 4616), SCRAM (RFC 5802) and OAUTHBEARER (RFC 7628). */
import { Buffer, isUtf8 } from 'node:buffer';
import { LOGIN_BYTES_MAX } from '../platform/ports/index.ts';
import type { ScramMechanism } from '../cluster/metadata/index.ts';
import type { AuthFailure, Login } from './principal.ts';
import { SCRAM_HASH } from './scram-keys.ts';
import type { SaslMechanism, Security } from './security.ts';

/** Takes the next message of the client. Each function is used once. */
export type SaslExchange = (message: Uint8Array) => Promise<SaslStep>;

export type SaslStep =
  | { readonly kind: 'challenge'; readonly reply: string; readonly next: SaslExchange }
  | { readonly kind: 'authenticated'; readonly reply?: string; readonly login: Login }
  | AuthFailure;

const NONCE_BYTES = 24;
const OTHER_IDENTITY = 'the authorization id differs from the user name';

export function saslExchange(security: Security, mechanism: SaslMechanism): SaslExchange {
  if (mechanism === 'PLAIN') return onText((text) => plain(security, text));
  if (mechanism === 'OAUTHBEARER') return onText((text) => bearer(security, text));
  return onText((text) => scramFirst(security, mechanism, text));
}

function onText(step: (text: string) => SaslStep | Promise<SaslStep>): SaslExchange {
  return async (message) => {
    if (message.length > LOGIN_BYTES_MAX) return failed(`the SASL message exceeds ${LOGIN_BYTES_MAX} bytes`);
    return isUtf8(message) ? step(Buffer.from(message).toString()) : failed('the SASL message is not UTF-8');
  };
}

function failed(reason: string): AuthFailure {
  return { kind: 'failed', reason };
}

async function plain(security: Security, text: string): Promise<SaslStep> {
  const [identity, user, password, extra] = text.split('\0', 4);
  if (!user || !password || extra !== undefined) return failed('malformed PLAIN message');
  return identity === '' || identity === user ? security.checkPassword(user, password) : failed(OTHER_IDENTITY);
}

async function bearer(security: Security, text: string): Promise<SaslStep> {
  const [header = '', ...fields] = text.split('\x01');
  const start = /^[ny],(?:a=([^,]*))?,$/.exec(header);
  const token = /^auth=bearer +(\S+)$/i.exec(fields.find((field) => field.startsWith('auth=')) ?? '')?.[1];
  if (start === null || token === undefined) return failed('malformed OAUTHBEARER message');
  const result = await security.checkToken(token);
  if (result.kind !== 'authenticated' || !start[1]) return result;
  return result.login.principal === `User:${unescapeName(start[1]) ?? ''}` ? result : failed(OTHER_IDENTITY);
}

async function scramFirst(security: Security, mechanism: ScramMechanism, text: string): Promise<SaslStep> {
  const [, header, identity, escaped = '', clientNonce] =
    /^([ny],(?:a=([^,]+))?,)n=([^,]+),r=([^,]+)(?:,|$)/.exec(text) ?? [];
  const user = unescapeName(escaped);
  if (header === undefined || user === null) return failed('malformed SCRAM client-first message');
  if (identity !== undefined && identity !== escaped) return failed(OTHER_IDENTITY);
  await security.untilReady();
  const { crypto, users } = security;
  const hash = SCRAM_HASH[mechanism];
  const credential = users.credentialOrDecoy(user, mechanism);
  const nonce = `${clientNonce}${crypto.randomBytes(NONCE_BYTES).toString('hex')}`;
  const reply = `r=${nonce},s=${credential.salt},i=${credential.iterations}`;
  const next = onText((final) => {
    const proofAt = final.lastIndexOf(',p=');
    const [binding, echoed] = final.split(',', 2);
    if (proofAt < 0 || binding !== `c=${Buffer.from(header).toString('base64')}`)
      return failed('malformed SCRAM client-final message');
    // Older librdkafka repeats its own nonce in front. Both forms are compared exactly.
    if (echoed !== `r=${nonce}` && echoed !== `r=${clientNonce}${nonce}`) return failed('wrong SCRAM nonce');
    const transcript = `${text.slice(header.length)},${reply},${final.slice(0, proofAt)}`;
    const storedKey = Buffer.from(credential.storedKey, 'base64');
    const signature = crypto.hmac(hash, storedKey, transcript);
    const clientKey = Buffer.from(final.slice(proofAt + ',p='.length), 'base64').map(
      (byte, at) => byte ^ (signature[at] ?? 0),
    );
    const result = users.conclude(user, credential, crypto.equal(crypto.hash(hash, clientKey), storedKey));
    if (result.kind !== 'authenticated') return result;
    return {
      ...result,
      reply: `v=${crypto.hmac(hash, Buffer.from(credential.serverKey, 'base64'), transcript).toString('base64')}`,
    };
  });
  return { kind: 'challenge', reply, next };
}

/** Null: an invalid escape. */
function unescapeName(name: string): string | null {
  return /=(?!2C|3D)/.test(name) ? null : name.replaceAll('=2C', ',').replaceAll('=3D', '=');
}
