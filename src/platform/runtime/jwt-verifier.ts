/**
 * Verifies JWTs against a JSON Web Key Set with `jose`, which is loaded with the first token.
 *
 * Keys are reloaded when they are old, or a token names an unknown key, or its signature does not match: a provider may use a key id
 * again. If a reload fails or is slow, the previous keys stay in use.
 */
import { createReadStream } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { JSONWebKeySet, JWTVerifyGetKey, JWTVerifyOptions, JWTVerifyResult } from 'jose';
import { present } from '../../../raft/index.ts';
import type { TokenResult, TokenRules } from '../ports/index.ts';

/** Minimum interval between loads, so that invalid tokens cannot flood the identity provider. */
const COOLDOWN_MS = 5000;
const LOAD_TIMEOUT_MS = 5000;
/** How long after its start a reload holds up tokens that the previous keys can check. */
const GRACE_MS = 500;
const JWKS_BYTES_MAX = 1 << 20;

export class JwtVerifier {
  readonly #rules: TokenRules;
  readonly #now: () => number;
  #keys: JWTVerifyGetKey | null = null;
  #keyIds: readonly unknown[] = [];
  #loadedAt = Number.NEGATIVE_INFINITY;
  #triedAt = Number.NEGATIVE_INFINITY;
  #loading = Promise.resolve();
  #grace = Promise.resolve();
  #loadError: string | null = null;

  constructor(rules: TokenRules, now: () => number = () => performance.now()) {
    this.#rules = rules;
    this.#now = now;
  }

  async verify(token: string): Promise<TokenResult> {
    const { issuer, audiences, clockSkewSeconds, refreshMs } = this.#rules;
    if (this.#now() - this.#loadedAt >= refreshMs) await this.#reload(this.#keys === null);
    if (this.#keys === null) return this.#unavailable();
    const { decodeProtectedHeader } = await import('jose');
    try {
      const { kid } = decodeProtectedHeader(token);
      if (!this.#keyIds.includes(kid)) {
        await this.#reload(kid !== undefined);
        if (this.#loadError !== null && kid !== undefined) return this.#unavailable();
      }
      const { payload } = await this.#verifyWithCurrentKeys(token, {
        ...(issuer === null ? {} : { issuer }),
        ...(audiences.length === 0 ? {} : { audience: [...audiences] }),
        clockTolerance: clockSkewSeconds,
        requiredClaims: ['exp'],
      });
      // RFC 7519 4.1.3: a token for some audience must not be accepted by a server that is not part of it.
      if (audiences.length === 0 && payload.aud !== undefined)
        return {
          kind: 'failed',
          reason: 'the token has an audience, but sasl.oauthbearer.expected.audience is not set',
        };
      return { kind: 'valid', claims: payload };
    } catch (error) {
      return { kind: 'failed', reason: `invalid token: ${(error as Error).message}` };
    }
  }

  async #verifyWithCurrentKeys(token: string, options: JWTVerifyOptions): Promise<JWTVerifyResult> {
    const { jwtVerify, errors } = await import('jose');
    const keys = present(this.#keys, 'the keys');
    try {
      return await jwtVerify(token, keys, options);
    } catch (error) {
      const isOtherKey =
        error instanceof errors.JWSSignatureVerificationFailed || error instanceof errors.JWKSNoMatchingKey;
      if (isOtherKey) await this.#reload(true);
      if (!isOtherKey || this.#keys === keys) throw error;
      return jwtVerify(token, present(this.#keys, 'the keys'), options);
    }
  }

  #unavailable(): TokenResult {
    return { kind: 'unavailable', reason: `cannot load sasl.oauthbearer.jwks.endpoint.url: ${this.#loadError}` };
  }

  #reload(isNeeded: boolean): Promise<void> {
    if (this.#now() - this.#triedAt >= COOLDOWN_MS) {
      this.#triedAt = this.#now();
      this.#loading = this.#load();
      if (this.#loadError === null)
        this.#grace = Promise.race([this.#loading, sleep(GRACE_MS, undefined, { ref: false })]);
    }
    return isNeeded ? this.#loading : this.#grace;
  }

  async #load(): Promise<void> {
    try {
      const { createLocalJWKSet } = await import('jose');
      const keySet = JSON.parse(await download(new URL(this.#rules.jwksUrl))) as JSONWebKeySet;
      this.#keys = createLocalJWKSet(keySet);
      this.#keyIds = keySet.keys.map(({ kid }) => kid);
      this.#loadedAt = this.#now();
      this.#loadError = null;
    } catch (error) {
      const { message, cause } = error as Error;
      // A SyntaxError quotes the document, which may be a private key that was configured by mistake.
      if (error instanceof SyntaxError) this.#loadError = 'the document is not JSON';
      else this.#loadError = cause instanceof Error ? cause.message : message;
    }
  }
}

async function download(url: URL): Promise<string> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of await open(url)) {
    bytes += chunk.length;
    if (bytes > JWKS_BYTES_MAX) throw new Error(`the document is larger than ${JWKS_BYTES_MAX} bytes`);
    chunks.push(chunk);
  }
  return new TextDecoder().decode(Buffer.concat(chunks));
}

async function open(url: URL): Promise<AsyncIterable<Uint8Array>> {
  const signal = AbortSignal.timeout(LOAD_TIMEOUT_MS);
  if (url.protocol === 'file:') return createReadStream(url, { signal });
  const response = await fetch(url, { signal, redirect: 'error' });
  if (!response.ok || response.body === null) throw new Error(`HTTP status ${response.status}`);
  return response.body;
}
