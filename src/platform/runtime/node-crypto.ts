/** The real `CryptoPort`. node:crypto is loaded on first use, which keeps it out of the start of an open cluster. */
import type * as Crypto from 'node:crypto';
import { HASH_BYTES } from '../ports/index.ts';
import type { CryptoPort, HashName, TokenRules, TokenVerifier } from '../ports/index.ts';
import { JwtVerifier } from './jwt-verifier.ts';

const builtin = (): typeof Crypto => process.getBuiltinModule('node:crypto');

export class NodeCrypto implements CryptoPort {
  randomBytes(count: number): Buffer {
    return builtin().randomBytes(count);
  }

  hash(hash: HashName | 'sha1', data: Uint8Array): Buffer {
    return builtin().createHash(hash).update(data).digest();
  }

  async sha256(data: Uint8Array): Promise<Buffer> {
    return Buffer.from(await builtin().subtle.digest('SHA-256', data as Uint8Array<ArrayBuffer>));
  }

  hmac(hash: HashName | 'sha1', key: Uint8Array | string, data: Uint8Array | string): Buffer {
    return builtin().createHmac(hash, key).update(data).digest();
  }

  pbkdf2(hash: HashName, password: string, salt: Uint8Array, iterations: number): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      builtin().pbkdf2(password, salt, iterations, HASH_BYTES[hash], hash, (error, key) =>
        error === null ? resolve(key) : reject(error),
      );
    });
  }

  equal(left: Uint8Array, right: Uint8Array): boolean {
    return left.length === right.length && builtin().timingSafeEqual(left, right);
  }

  tokenVerifier(rules: TokenRules): TokenVerifier {
    const verifier = new JwtVerifier(rules);
    return (token) => verifier.verify(token);
  }
}
