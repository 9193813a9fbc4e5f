/**
 * Verifies JWTs against a JSON Web Key Set with `jose`, which is loaded with the first token.
 *
 * Keys are reloaded when they are old, or when none of them has signed a token. Clients do not retry a refused login, so such a
 * token is refused only by keys that were requested after it arrived. If a reload fails or is slow, the previous keys stay in use.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { JWTPayload, JWTVerifyGetKey, JWTVerifyOptions } from 'jose';
import { present } from '../../../raft/index.ts';
import type { TokenResult, TokenRules } from '../ports/index.ts';
import { loadKeySet } from './key-set.ts';

/** Minimum interval between loads, so that invalid tokens cannot flood the identity provider. */
const COOLDOWN_MS = 5000;
/** How long after its start a reload holds up tokens that the previous keys can check. */
const GRACE_MS = 500;
/** For a token without `kid`, or whose `kid` several keys have. */
const KEYS_TRIED_MAX = 16;
const WAITING_TOKENS_MAX = 1000;

interface Time {
  now(): number;
  sleep(ms: number): Promise<void>;
}

const REAL_TIME: Time = { now: () => performance.now(), sleep: (ms) => sleep(ms, undefined, { ref: false }) };

export class JwtVerifier {
  readonly #rules: TokenRules;
  readonly #time: Time;
  #keys: JWTVerifyGetKey | null = null;
  #loadedAt = Number.NEGATIVE_INFINITY;
  #triedAt = Number.NEGATIVE_INFINITY;
  #loadsStarted = 0;
  #loading: Promise<void> | null = null;
  #grace = Promise.resolve();
  #loadError: string | null = null;
  #waitingTokens = 0;

  constructor(rules: TokenRules, time: Time = REAL_TIME) {
    this.#rules = rules;
    this.#time = time;
  }

  async verify(token: string): Promise<TokenResult> {
    const earlierLoads = this.#loadsStarted;
    if (this.#time.now() - this.#loadedAt >= this.#rules.refreshMs) {
      this.#loadIfAllowed();
      await (this.#keys === null ? this.#loading : this.#grace);
    }
    if (this.#keys === null) return this.#unavailable();
    for (;;) {
      const loadsEnded = this.#loadsEnded;
      const result = await this.#check(token, present(this.#keys, 'the keys'));
      if (result !== null) return result;
      if (loadsEnded !== this.#loadsEnded) continue;
      if (loadsEnded <= earlierLoads) this.#loadIfAllowed();
      else if (this.#loadError === null)
        return { kind: 'failed', reason: 'invalid token: no key in the key set verifies its signature' };
      if (this.#loadError !== null && (this.#loading === null || loadsEnded > earlierLoads)) return this.#unavailable();
      if (this.#waitingTokens === WAITING_TOKENS_MAX)
        return { kind: 'unavailable', reason: `${WAITING_TOKENS_MAX} tokens are waiting for the key set` };
      this.#waitingTokens += 1;
      await (this.#loading ?? this.#time.sleep(this.#cooldownLeft));
      this.#waitingTokens -= 1;
    }
  }

  get #loadsEnded(): number {
    return this.#loadsStarted - (this.#loading === null ? 0 : 1);
  }

  get #cooldownLeft(): number {
    return this.#triedAt + COOLDOWN_MS - this.#time.now();
  }

  /** Null: none of the keys has signed it. */
  async #check(token: string, keys: JWTVerifyGetKey): Promise<TokenResult | null> {
    const { issuer, audiences, clockSkewSeconds } = this.#rules;
    try {
      const claims = await signedClaims(token, keys, {
        ...(issuer === null ? {} : { issuer }),
        ...(audiences.length === 0 ? {} : { audience: [...audiences] }),
        clockTolerance: clockSkewSeconds,
        requiredClaims: ['exp'],
      });
      // RFC 7519 4.1.3: a token for some audience must not be accepted by a server that is not part of it.
      if (audiences.length === 0 && claims?.aud !== undefined)
        return {
          kind: 'failed',
          reason: 'the token has an audience, but sasl.oauthbearer.expected.audience is not set',
        };
      return claims && { kind: 'valid', claims };
    } catch (error) {
      return { kind: 'failed', reason: `invalid token: ${(error as Error).message}` };
    }
  }

  #unavailable(): TokenResult {
    return { kind: 'unavailable', reason: `cannot load sasl.oauthbearer.jwks.endpoint.url: ${this.#loadError}` };
  }

  #loadIfAllowed(): void {
    if (this.#loading !== null || this.#cooldownLeft > 0) return;
    this.#triedAt = this.#time.now();
    this.#loadsStarted += 1;
    this.#loading = this.#load().finally(() => (this.#loading = null));
    if (this.#loadError === null) this.#grace = Promise.race([this.#loading, REAL_TIME.sleep(GRACE_MS)]);
  }

  async #load(): Promise<void> {
    try {
      this.#keys = await loadKeySet(new URL(this.#rules.jwksUrl));
      this.#loadedAt = this.#time.now();
      this.#loadError = null;
    } catch (error) {
      const { message, cause } = error as Error;
      // A SyntaxError quotes the document, which may be a private key that was configured by mistake.
      if (error instanceof SyntaxError) this.#loadError = 'the document is not JSON';
      else this.#loadError = cause instanceof Error ? cause.message : message;
    }
  }
}

/** Null: none of the keys has signed the token. Throws if it is malformed, or its claims are invalid. */
async function signedClaims(
  token: string,
  keys: JWTVerifyGetKey,
  options: JWTVerifyOptions,
): Promise<JWTPayload | null> {
  const { jwtVerify, errors } = await import('jose');
  try {
    return (await jwtVerify(token, keys, options)).payload;
  } catch (error) {
    if (error instanceof errors.JWSSignatureVerificationFailed || error instanceof errors.JWKSNoMatchingKey)
      return null;
    if (!(error instanceof errors.JWKSMultipleMatchingKeys)) throw error;
    let tried = 0;
    for await (const key of error) {
      tried += 1;
      if (tried > KEYS_TRIED_MAX)
        throw new Error(`its header fits more than ${KEYS_TRIED_MAX} keys; it needs a unique kid`, { cause: error });
      try {
        return (await jwtVerify(token, key, options)).payload;
      } catch (failure) {
        // jose throws a TypeError for a key that is too weak.
        if (!(failure instanceof errors.JWSSignatureVerificationFailed || failure instanceof TypeError)) throw failure;
      }
    }
    return null;
  }
}
