/**
 * Access keys for protocols whose clients sign requests with HMAC-SHA1.
 *
 * Checking a signature needs the secret itself, which a SCRAM credential does not hold. Secrets therefore stay in a file that the
 * operator gives each node, like a TLS key. They never enter the metadata log, the settings, a log line or an error.
 */
import { millis } from '../../raft/index.ts';
import { SECURITY_NAME_MAX } from '../cluster/metadata/index.ts';
import type { Ports, Timer } from '../platform/ports/index.ts';
import type { AuthResult } from './principal.ts';

const RELOAD_INTERVAL = millis(5000);
const FILE_BYTES_MAX = 1 << 20;
const ENTRY = /^([^\s=]+)\s*=\s*(?:(["'])(.*)\2|(\S.*))$/;

/** Reads lines of `accessKey=secretKey`, where the secret may be quoted. A string is the fault, which never quotes the file. */
export function parseAccessKeys(bytes: Uint8Array): ReadonlyMap<string, string> | string {
  if (bytes.length > FILE_BYTES_MAX) return `it is larger than ${FILE_BYTES_MAX} bytes`;
  const text = new TextDecoder().decode(bytes);
  if (/[\0\ufffd]/.test(text)) return 'it is not UTF-8 text';
  const secrets = new Map<string, string>();
  for (const [index, padded] of text.split(/\r\n?|\n/).entries()) {
    const line = padded.trim();
    if (line === '' || line.startsWith('#')) continue;
    const [, name, , quoted, secret = quoted] = ENTRY.exec(line) ?? [];
    if (name === undefined || !secret) return `line ${index + 1} is not accessKey=secretKey`;
    if (name.length > SECURITY_NAME_MAX)
      return `the access key in line ${index + 1} is longer than ${SECURITY_NAME_MAX} characters`;
    if (secrets.has(name)) return `line ${index + 1} repeats an access key`;
    secrets.set(name, secret);
  }
  return secrets;
}

export class AccessKeys {
  readonly #path: string;
  readonly #ports: Pick<Ports, 'clock' | 'crypto' | 'disk' | 'log'>;
  readonly #onRead: (() => void) | undefined;
  /** Null until the file has been read once. */
  #secrets: ReadonlyMap<string, string> | null = null;
  #fault: string | null = null;
  #reload: Timer | null = null;
  #isStopped = false;

  /** @param onRead keys may have been revoked */
  constructor(path: string, ports: Pick<Ports, 'clock' | 'crypto' | 'disk' | 'log'>, onRead?: () => void) {
    this.#onRead = onRead;
    this.#path = path;
    this.#ports = ports;
  }

  /** Reads the file now and every 5 s. While it is unusable, the keys that were read last stay in force. */
  async start(): Promise<void> {
    const read = await this.#read();
    if (this.#isStopped) return;
    const fault = typeof read === 'string' ? read : null;
    if (fault !== null && fault !== this.#fault)
      this.#ports.log.log('error', 'cannot use the file of access keys', { path: this.#path, reason: fault });
    this.#fault = fault;
    if (typeof read !== 'string') this.#secrets = read;
    this.#onRead?.();
    this.#reload = this.#ports.clock.setTimer(RELOAD_INTERVAL, () => void this.start());
  }

  stop(): void {
    this.#isStopped = true;
    this.#reload?.cancel();
  }

  /** The principal is `User:<accessKey>`. The caller audits a failure and delays its response. */
  verify(accessKey: string, signed: Uint8Array | string, signature: Uint8Array): AuthResult {
    if (this.#secrets === null) return { kind: 'unavailable', reason: `cannot use ${this.#path}: ${this.#fault}` };
    const { crypto } = this.#ports;
    const secret = this.#secrets.get(accessKey);
    // An unknown key takes the same time as a known one.
    const matches = crypto.equal(crypto.hmac('sha1', secret ?? accessKey, signed), signature);
    if (secret === undefined) return { kind: 'failed', reason: 'unknown access key' };
    if (!matches) return { kind: 'failed', user: accessKey, reason: 'wrong signature' };
    const isRevoked = (): boolean => this.#secrets?.get(accessKey) !== secret;
    return { kind: 'authenticated', login: { principal: `User:${accessKey}`, expiresAt: null, isRevoked } };
  }

  async #read(): Promise<ReadonlyMap<string, string> | string> {
    try {
      return parseAccessKeys(await this.#ports.disk.readFile(this.#path));
    } catch (error) {
      return (error as Error).message;
    }
  }
}
