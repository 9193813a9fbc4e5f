/** The simulated `CryptoPort`: real hashes, but repeatable random bytes, no thread pool and no identity provider. */
import { createHash, pbkdf2Sync } from 'node:crypto';
import { HASH_BYTES } from '../../src/platform/ports/index.ts';
import type { HashName, TokenVerifier } from '../../src/platform/ports/index.ts';
import { NodeCrypto } from '../../src/platform/runtime/node-crypto.ts';

export class SimCrypto extends NodeCrypto {
  readonly #seed: string;
  #draws = 0;

  constructor(seed: string) {
    super();
    this.#seed = seed;
  }

  override randomBytes(count: number): Buffer {
    this.#draws += 1;
    return createHash('shake256', { outputLength: count }).update(`${this.#seed}/${this.#draws}`).digest();
  }

  override sha256(data: Uint8Array): Promise<Buffer> {
    return Promise.resolve(this.hash('sha256', data));
  }

  override pbkdf2(hash: HashName, password: string, salt: Uint8Array, iterations: number): Promise<Buffer> {
    return Promise.resolve(pbkdf2Sync(password, salt, iterations, HASH_BYTES[hash], hash));
  }

  override tokenVerifier(): TokenVerifier {
    return () => Promise.resolve({ kind: 'unavailable', reason: 'the simulator has no identity provider' });
  }
}
