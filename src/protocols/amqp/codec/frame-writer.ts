/** Collects outgoing frames in few buffers, so that one turn's frames leave in one write. An idle writer holds no memory. */

export const FrameType = { Method: 1, Header: 2, Body: 3, Heartbeat: 8 } as const;
/** Type, channel and payload size. */
export const FRAME_HEAD_BYTES = 7;
export const FRAME_OVERHEAD = FRAME_HEAD_BYTES + 1;
export const FRAME_END = 0xce;
export const SHORTSTR_BYTES_MAX = 255;

const BUFFER_BYTES_MIN = 256;
const GROWTH_BYTES_MAX = 64 << 10;
/** Larger byte strings are written from their own memory. */
export const COPY_BYTES_MAX = 8 << 10;
const EMPTY = Buffer.alloc(0);

export class FrameWriter {
  #sealed: Uint8Array[] = [];
  #buffer = EMPTY;
  /** `#buffer` holds finished frames from `#start`, and the open frame from `#frame` to `#at`. */
  #start = 0;
  #frame = 0;
  #at = 0;

  /** The frames so far. */
  take(): Uint8Array[] {
    this.#seal(this.#at);
    const buffers = this.#sealed;
    this.#sealed = [];
    this.#buffer = EMPTY;
    this.#start = this.#frame = this.#at = 0;
    return buffers;
  }

  /** Makes room for so many more bytes. */
  reserve(bytes: number): void {
    if (this.#at + bytes <= this.#buffer.length) return;
    const open = this.#at - this.#frame;
    const grown = Math.min(this.#buffer.length * 4, GROWTH_BYTES_MAX);
    const next = Buffer.allocUnsafe(Math.max(open * 2 + bytes, grown, BUFFER_BYTES_MIN));
    this.#seal(this.#frame);
    if (open > 0) this.#buffer.copy(next, 0, this.#frame, this.#at);
    this.#buffer = next;
    this.#start = this.#frame = 0;
    this.#at = open;
  }

  beginFrame(type: number, channel: number): void {
    this.octet(type);
    this.short(channel);
    this.long(0);
  }

  endFrame(): void {
    this.endSized(FRAME_HEAD_BYTES);
    this.octet(FRAME_END);
    this.#frame = this.#at;
  }

  /** Starts a value that is preceded by its size. Pass the result to `endSized`. */
  beginSized(): number {
    this.long(0);
    return this.#at - this.#frame;
  }

  endSized(mark: number): void {
    this.#buffer.writeUInt32BE(this.#at - this.#frame - mark, this.#frame + mark - 4);
  }

  body(channel: number, body: Uint8Array, frameBytesMax: number): void {
    const most = frameBytesMax - FRAME_OVERHEAD;
    for (let at = 0; at < body.length; at += most) {
      const part = body.length <= most ? body : body.subarray(at, at + most);
      this.octet(FrameType.Body);
      this.short(channel);
      this.long(part.length);
      if (part.length <= COPY_BYTES_MAX) this.bytes(part);
      else {
        this.#seal(this.#at);
        this.#sealed.push(part);
        this.#frame = this.#at;
      }
      this.octet(FRAME_END);
      this.#frame = this.#at;
    }
  }

  octet(value: number): void {
    this.reserve(1);
    this.#buffer[this.#at++] = value;
  }

  short(value: number): void {
    this.reserve(2);
    this.#at = this.#buffer.writeUInt16BE(value, this.#at);
  }

  long(value: number): void {
    this.reserve(4);
    this.#at = this.#buffer.writeUInt32BE(value, this.#at);
  }

  longlong(value: number): void {
    this.long(Math.floor(value / 2 ** 32));
    this.long(value >>> 0);
  }

  /** Truncates at a character boundary. */
  shortstr(text: string): void {
    const most = Math.min(text.length * 3, SHORTSTR_BYTES_MAX);
    this.reserve(1 + most);
    const length = this.#writeAscii(text) ? text.length : this.#buffer.write(text, this.#at + 1, most);
    this.#buffer[this.#at] = length;
    this.#at += 1 + length;
  }

  bytes(bytes: Uint8Array): void {
    this.reserve(bytes.length);
    this.#buffer.set(bytes, this.#at);
    this.#at += bytes.length;
  }

  /** For short text, this loop is faster than a call to `Buffer.write`. */
  #writeAscii(text: string): boolean {
    if (text.length > 48) return false;
    for (let index = 0; index < text.length; index += 1) {
      const code = text.charCodeAt(index);
      if (code > 0x7f) return false;
      this.#buffer[this.#at + 1 + index] = code;
    }
    return true;
  }

  #seal(end: number): void {
    if (end > this.#start) this.#sealed.push(this.#buffer.subarray(this.#start, end));
    this.#start = end;
  }
}
