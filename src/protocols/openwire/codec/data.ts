/** Java's DataInput and DataOutput. After its first failure a reader returns zeros, so a decoder unwinds without exceptions. */
import { fromJavaText, toJavaText } from './java-text.ts';

export const STRING_BYTES_MAX = 0xffff;
const PLAIN_TEXT = /^[ -~]*$/;
const HIGH = 2 ** 32;
const EMPTY: Buffer = Buffer.alloc(0);

export class DataReader {
  failure: string | null = null;
  at = 0;
  readonly source: Buffer;

  constructor(source: Buffer) {
    this.source = source;
  }

  fail(reason: string): null {
    this.failure ??= reason;
    return null;
  }

  /** Signed. */
  int(size: 1 | 2 | 4): number {
    return this.#advance(size) ? this.source.readIntBE(this.at - size, size) : 0;
  }

  /** Clamped to the safe integers. */
  long(): number {
    const value = this.int(4) * HIGH + (this.int(4) >>> 0);
    return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number.MAX_SAFE_INTEGER, value));
  }

  /** A view of the source. */
  bytes(length: number): Buffer {
    return this.#advance(length) ? this.source.subarray(this.at - length, this.at) : EMPTY;
  }

  string(): string {
    const length = this.int(2) & 0xffff;
    if (!this.#advance(length)) return '';
    const text = this.source.toString('utf8', this.at - length, this.at);
    return text.includes('\uFFFD') ? fromJavaText(this.source.subarray(this.at - length, this.at)).toString() : text;
  }

  /** The failure, which bytes that are left over are too. */
  end(): string | null {
    if (this.at < this.source.length) this.fail('bytes follow the last field');
    return this.failure;
  }

  #advance(length: number): boolean {
    if (length < 0 || this.at + length > this.source.length) this.fail('a field is truncated');
    if (this.failure === null) this.at += length;
    return this.failure === null;
  }
}

export class DataWriter {
  #buffer = Buffer.allocUnsafe(512);
  #length = 0;

  int(size: 1 | 2 | 4, value: number): void {
    this.#reserve(size);
    for (let shift = 8 * size - 8; shift >= 0; shift -= 8) this.#buffer[this.#length++] = value >> shift;
  }

  long(value: number): void {
    this.int(4, Math.floor(value / HIGH));
    this.int(4, value);
  }

  bytes(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#buffer.set(bytes, this.#length);
    this.#length += bytes.length;
  }

  /** Truncates text that the format cannot hold. */
  string(text: string): void {
    if (text.length <= STRING_BYTES_MAX && PLAIN_TEXT.test(text)) {
      this.int(2, text.length);
      this.#reserve(text.length);
      this.#length += this.#buffer.write(text, this.#length, 'latin1');
      return;
    }
    const bytes = toJavaText(Buffer.from(text));
    let length = Math.min(bytes.length, STRING_BYTES_MAX);
    while (((bytes[length] ?? 0) & 0xc0) === 0x80) length -= 1;
    this.int(2, length);
    this.bytes(bytes.subarray(0, length));
  }

  finish(): Buffer {
    return this.#buffer.subarray(0, this.#length);
  }

  #reserve(bytes: number): void {
    if (this.#length + bytes <= this.#buffer.length) return;
    const larger = Buffer.allocUnsafe(2 * this.#length + bytes + 512);
    this.#buffer.copy(larger, 0, 0, this.#length);
    this.#buffer = larger;
  }
}
