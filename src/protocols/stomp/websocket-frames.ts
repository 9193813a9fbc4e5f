/**
 * WebSocket framing (RFC 6455) for a server, without extensions.
 *
 * STOMP delimits its own frames, so payloads are passed on as they arrive and no message is ever assembled.
 */
import { ByteQueue } from './byte-queue.ts';

export const OPCODE = { continuation: 0, text: 1, binary: 2, close: 8, ping: 9, pong: 10 } as const;
export const CLOSE_CODE = { normal: 1000, protocolError: 1002, tooBig: 1009 } as const;
const OPCODES: readonly number[] = Object.values(OPCODE);
const CONTROL_BYTES_MAX = 125;
const [FINAL, RESERVED, MASKED] = [0x80, 0x70, 0x80];

export type WebSocketEvent =
  | { readonly kind: 'data' | 'ping' | 'pong' | 'close'; readonly payload: Buffer }
  | { readonly kind: 'fault'; readonly code: number; readonly reason: string };

export function frameHeader(opcode: number, length: number): Buffer {
  if (length < 126) return Buffer.from([FINAL | opcode, length]);
  if (length < 1 << 16) return Buffer.from([FINAL | opcode, 126, length >> 8, length & 255]);
  const header = Buffer.from([FINAL | opcode, 127, 0, 0, 0, 0, 0, 0, 0, 0]);
  header.writeUInt32BE(length, 6);
  return header;
}

export class WebSocketReader {
  readonly #input = new ByteQueue();
  readonly #mask = Buffer.alloc(4);
  #opcode = 0;
  #length = 0;
  /** Payload bytes of the current frame that are done. Null: its header is next. */
  #done: number | null = null;
  #isInMessage = false;

  /** Takes over the chunk, and unmasks it in place. */
  push(chunk: Buffer): void {
    this.#input.push(chunk);
  }

  /** Null: more bytes are needed. Do not call it again after a fault. */
  next(): WebSocketEvent | null {
    const fault = this.#done === null ? this.#readHeader() : null;
    if (this.#done === null) return fault;
    const left = this.#length - this.#done;
    const isControl = this.#opcode >= OPCODE.close;
    if (this.#input.length < (isControl ? left : Math.min(left, 1))) return null;
    const payload = this.#input.view().subarray(0, left);
    const [mask, phase] = [this.#mask, this.#done % 4];
    for (let at = 0; at < payload.length; at += 1) payload[at] = (payload[at] ?? 0) ^ (mask[(phase + at) & 3] ?? 0);
    this.#input.skip(payload.length);
    this.#done = payload.length === left ? null : this.#done + payload.length;
    if (!isControl) return { kind: 'data', payload };
    return { kind: this.#opcode === OPCODE.close ? 'close' : this.#opcode === OPCODE.ping ? 'ping' : 'pong', payload };
  }

  #readHeader(): WebSocketEvent | null {
    const input = this.#input.view();
    const [first, second] = input;
    if (first === undefined || second === undefined) return null;
    const reason = this.#invalidHeader(first, second);
    if (reason !== null) return { kind: 'fault', code: CLOSE_CODE.protocolError, reason };
    const short = second & ~MASKED;
    const maskAt = short === 127 ? 10 : short === 126 ? 4 : 2;
    if (input.length < maskAt + 4) return null;
    if (short === 127 && input.readUInt32BE(2) !== 0)
      return { kind: 'fault', code: CLOSE_CODE.tooBig, reason: 'the frame has 4 GiB or more' };
    this.#length = short === 127 ? input.readUInt32BE(6) : short === 126 ? input.readUInt16BE(2) : short;
    this.#opcode = first & 15;
    if (this.#opcode < OPCODE.close) this.#isInMessage = (first & FINAL) === 0;
    input.copy(this.#mask, 0, maskAt, maskAt + 4);
    this.#input.skip(maskAt + 4);
    this.#done = 0;
    return null;
  }

  #invalidHeader(first: number, second: number): string | null {
    const opcode = first & 15;
    if ((first & RESERVED) !== 0) return 'a reserved bit is set';
    if (!OPCODES.includes(opcode)) return `unknown opcode ${opcode}`;
    if ((second & MASKED) === 0) return 'the frame is not masked';
    if (opcode < OPCODE.close)
      return (opcode === OPCODE.continuation) === this.#isInMessage ? null : 'fragments are out of sequence';
    const isValid = (first & FINAL) !== 0 && (second & ~MASKED) <= CONTROL_BYTES_MAX;
    return isValid ? null : `a control frame must be whole and have at most ${CONTROL_BYTES_MAX} bytes`;
  }
}
