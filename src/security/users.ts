/**
 * Looks up users and checks their passwords.
 *
 * An unknown user gets a decoy credential and goes through the same steps, so a client cannot tell which names exist.
 */
import { Buffer } from 'node:buffer';
import { HASH_SALT_BYTES, hasUser, SCRAM_ITERATIONS } from '../cluster/metadata/index.ts';
import type { PasswordHash, ScramCredential, ScramMechanism, SecurityImage } from '../cluster/metadata/index.ts';
import type { CryptoPort } from '../platform/ports/index.ts';
import type { AuthResult } from './principal.ts';
import { credentialOf, saltFrom, saltPassword, SCRAM_HASH } from './scram-keys.ts';

export interface UserSource {
  image(): SecurityImage;
  credentialsOf(name: string): readonly ScramCredential[];
  isReady(): boolean;
}

const WAITING_CHECKS_MAX = 256;

export class Users {
  readonly #source: UserSource;
  readonly #crypto: CryptoPort;
  /** Keyed hashes of verified passwords: HTTP sends the password with every request. */
  readonly #verified = new WeakMap<ScramCredential, Buffer>();
  #cacheKey: Buffer | null = null;
  #queue: Promise<unknown> = Promise.resolve();
  #waiting = 0;

  constructor(source: UserSource, crypto: CryptoPort) {
    this.#source = source;
    this.#crypto = crypto;
  }

  credentialOrDecoy(name: string, mechanism: ScramMechanism): ScramCredential {
    const { decoySeed, users } = this.#source.image();
    const entropy = this.#crypto.hmac(SCRAM_HASH[mechanism], decoySeed, name);
    const [template] = users.values();
    const iterations = template?.[0]?.iterations ?? SCRAM_ITERATIONS.min;
    const key = entropy.toString('base64');
    const decoy = { mechanism, iterations, salt: saltFrom(entropy).toString('base64'), storedKey: key, serverKey: key };
    return this.#source.credentialsOf(name).find((credential) => credential.mechanism === mechanism) ?? decoy;
  }

  /** The result of a login, given whether the client proved that it knows the password of `credential`. */
  conclude(name: string, credential: ScramCredential, proven: boolean): AuthResult {
    const isRevoked = (): boolean =>
      !this.#source.credentialsOf(name).some(({ storedKey }) => storedKey === credential.storedKey);
    if (proven && !isRevoked())
      return { kind: 'authenticated', login: { principal: `User:${name}`, expiresAt: null, isRevoked } };
    if (!this.#source.isReady()) return { kind: 'unavailable', reason: 'the node has not loaded the current users' };
    if (this.#source.credentialsOf(name).length === 0 && !hasUser(this.#source.image(), name))
      return { kind: 'failed', reason: 'unknown user' };
    return {
      kind: 'failed',
      user: name,
      reason: isRevoked() ? `no ${credential.mechanism} credential` : 'wrong password',
    };
  }

  /** Checks against the credential that was set last. */
  async checkPassword(name: string, password: string): Promise<AuthResult> {
    const imported = this.#importedHash(name);
    if (imported === null) return this.#checkScram(name, password);
    const salted = Buffer.from(imported.saltedHash, 'base64');
    const hash = this.#crypto.hash(
      imported.algorithm,
      Buffer.concat([salted.subarray(0, HASH_SALT_BYTES), Buffer.from(password)]),
    );
    // RabbitMQ refuses an empty password, also if it is the user's.
    if (this.#crypto.equal(hash, salted.subarray(HASH_SALT_BYTES)) && password !== '') {
      const isRevoked = (): boolean => this.#importedHash(name)?.saltedHash !== imported.saltedHash;
      return { kind: 'authenticated', login: { principal: `User:${name}`, expiresAt: null, isRevoked } };
    }
    // The decoy makes a wrong password take as long as an unknown user.
    const result = await this.#checkScram(name, password);
    return result.kind === 'failed' ? { ...result, reason: 'wrong password' } : result;
  }

  #importedHash(name: string): PasswordHash | null {
    const hash = this.#source.image().accounts.get(name)?.passwordHash ?? null;
    return hash !== null && this.#source.credentialsOf(name).length === 0 ? hash : null;
  }

  async #checkScram(name: string, password: string): Promise<AuthResult> {
    const crypto = this.#crypto;
    const credential = this.credentialOrDecoy(
      name,
      this.#source.credentialsOf(name).at(-1)?.mechanism ?? 'SCRAM-SHA-512',
    );
    this.#cacheKey ??= crypto.randomBytes(32);
    const digest = crypto.hmac('sha256', this.#cacheKey, password);
    const known = this.#verified.get(credential);
    if (known !== undefined && crypto.equal(known, digest)) return this.conclude(name, credential, true);
    if (this.#waiting >= WAITING_CHECKS_MAX)
      return { kind: 'unavailable', reason: 'too many password checks are waiting' };
    const proven = crypto.equal(
      Buffer.from(await this.#deriveStoredKey(credential, password)),
      Buffer.from(credential.storedKey),
    );
    if (proven) this.#verified.set(credential, digest);
    return this.conclude(name, credential, proven);
  }

  /** One at a time: PBKDF2 shares its thread pool with disk writes. */
  async #deriveStoredKey({ mechanism, iterations, salt }: ScramCredential, password: string): Promise<string> {
    const turn = this.#queue.then(() =>
      saltPassword(this.#crypto, mechanism, password, iterations, Buffer.from(salt, 'base64')),
    );
    this.#queue = turn;
    this.#waiting += 1;
    const salted = await turn;
    this.#waiting -= 1;
    return credentialOf(this.#crypto, salted).storedKey;
  }
}
