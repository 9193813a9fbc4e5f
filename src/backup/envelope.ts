/**
 * How contents become stored objects: digests, checksums and encryption.
 *
 * ```
 *  plain       chunk: contents, named by their SHA-256      manifest: SHA-256 in hex, a newline, contents
 *  encrypted   both:  32 bytes of salt, ciphertext, tag     chunks are named by an HMAC of their contents
 * ```
 * Each encrypted object has its own key, derived from its salt and its name. It cannot be read under another name.
 * Encryption does not reveal that a whole backup was deleted.
 */
import { Buffer } from 'node:buffer';
import type { CryptoPort } from '../platform/ports/index.ts';

export type BackupCrypto = Pick<CryptoPort, 'randomBytes' | 'hash' | 'hmac'>;

/** AES-256-GCM with a zero nonce, so a key must encrypt only once. */
export interface Cipher {
  /** The parts of the ciphertext, followed by the 16-byte tag. */
  encrypt(key: Buffer, contents: Buffer): readonly Buffer[];
  /** Null if the tag does not match. */
  decrypt(key: Buffer, sealed: Buffer): Buffer | null;
}

export interface Encryption {
  /** 32 random bytes. */
  readonly key: Buffer;
  readonly cipher: Cipher;
}

export interface Envelope {
  /** Identifies the key without revealing it; null without encryption. */
  readonly keyId: string | null;
  /** Bytes that {@link Envelope.seal} adds. */
  readonly overhead: number;
  digest(contents: Buffer): string;
  seal(name: string, contents: Buffer): Buffer;
  /** Null if the object was altered. A plain object is returned unchecked. */
  open(name: string, stored: Buffer): Buffer | null;
}

const SALT_BYTES = 32;
const TAG_BYTES = 16;
const CHECKSUM_LINE_BYTES = 65;

export function envelopeFor(crypto: BackupCrypto, encryption: Encryption | null): Envelope {
  if (encryption === null)
    return {
      keyId: null,
      overhead: 0,
      digest: (contents) => crypto.hash('sha256', contents).toString('hex'),
      seal: (_name, contents) => contents,
      open: (_name, stored) => stored,
    };
  const { cipher } = encryption;
  const derive = (purpose: string): Buffer => crypto.hmac('sha256', encryption.key, `flotilla backup ${purpose}`);
  const [namingKey, sealingKey] = [derive('names'), derive('objects')];
  const objectKey = (salt: Buffer, name: string): Buffer =>
    crypto.hmac('sha256', sealingKey, Buffer.concat([salt, Buffer.from(name)]));
  return {
    keyId: derive('key id').toString('hex', 0, 8),
    overhead: SALT_BYTES + TAG_BYTES,
    digest: (contents) => crypto.hmac('sha256', namingKey, contents).toString('hex'),
    seal(name, contents) {
      const salt = crypto.randomBytes(SALT_BYTES);
      return Buffer.concat([salt, ...cipher.encrypt(objectKey(salt, name), contents)]);
    },
    open(name, stored) {
      if (stored.length < SALT_BYTES + TAG_BYTES) return null;
      return cipher.decrypt(objectKey(stored.subarray(0, SALT_BYTES), name), stored.subarray(SALT_BYTES));
    },
  };
}

/** For an object whose name is not its digest. */
export function sealWithChecksum(envelope: Envelope, name: string, contents: Buffer): Buffer {
  if (envelope.keyId !== null) return envelope.seal(name, contents);
  return Buffer.concat([Buffer.from(`${envelope.digest(contents)}\n`), contents]);
}

/** Null if the object was altered. */
export function openWithChecksum(envelope: Envelope, name: string, stored: Buffer): Buffer | null {
  if (envelope.keyId !== null) return envelope.open(name, stored);
  const contents = stored.subarray(CHECKSUM_LINE_BYTES);
  return stored.toString('latin1', 0, CHECKSUM_LINE_BYTES) === `${envelope.digest(contents)}\n` ? contents : null;
}
