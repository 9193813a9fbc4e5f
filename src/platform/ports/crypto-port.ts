/** The `CryptoPort`: the primitives that authentication and checksums need. Simulated: `chaos/sim/sim-crypto.ts`. */
export type HashName = 'sha256' | 'sha512';

export interface TokenRules {
  /** An https:, http: or file: URL. */
  readonly jwksUrl: string;
  readonly refreshMs: number;
  readonly issuer: string | null;
  readonly audiences: readonly string[];
  readonly clockSkewSeconds: number;
}

/** What every port accepts as the message that carries a login. */
export const LOGIN_BYTES_MAX = 64 << 10;
/** Leaves room for the rest of that message, so that a token works on all ports or on none. */
export const TOKEN_BYTES_MAX = LOGIN_BYTES_MAX - (4 << 10);

/** `unavailable`: the keys could not be loaded. A reason never quotes the token. */
export type TokenResult =
  | { readonly kind: 'valid'; readonly claims: Readonly<Record<string, unknown>> }
  | { readonly kind: 'failed' | 'unavailable'; readonly reason: string };

/** Checks the signature, expiry, issuer and audience of a JWT. Never rejects. */
export type TokenVerifier = (token: string) => Promise<TokenResult>;

export interface CryptoPort {
  /** Unpredictable, unlike the `Random` port. */
  randomBytes(count: number): Buffer;
  hash(hash: HashName | 'sha1', data: Uint8Array): Buffer;
  /** Runs off the event loop. */
  sha256(data: Uint8Array): Promise<Buffer>;
  hmac(hash: HashName | 'sha1', key: Uint8Array | string, data: Uint8Array | string): Buffer;
  /** The result is as long as the hash. */
  pbkdf2(hash: HashName, password: string, salt: Uint8Array, iterations: number): Promise<Buffer>;
  /** Takes constant time for inputs of the same length. */
  equal(left: Uint8Array, right: Uint8Array): boolean;
  tokenVerifier(rules: TokenRules): TokenVerifier;
}

export const HASH_BYTES: Readonly<Record<HashName, number>> = { sha256: 32, sha512: 64 };
