/**
 * Parses the frames of a client incrementally, scanning each byte once. A limit is checked before its bytes are awaited.
 *
 * ```
 *  { EOL } COMMAND EOL { name ":" value EOL } EOL body NUL
 * ```
 */
import { isUtf8 } from 'node:buffer';
import type { ChunkBuffer } from '../../platform/bytes/index.ts';
import { CLIENT_COMMANDS, memoryOfFrame, quoted, refusal, unescape, wholeNumber } from './frame.ts';
import type { ClientCommand, Frame, Refusal, Version } from './frame.ts';

export const HEAD_BYTES_MAX = 64 << 10;
export const HEADERS_MAX = 1000;
const COMMAND_BYTES_MAX = 'UNSUBSCRIBE\r\n'.length;
const SHARED_BYTES_MAX = 512;
const [LF, CR] = [10, 13];

interface Head extends Pick<Frame, 'command' | 'headers'> {
  readonly bytes: number;
  /** Null: the body ends at the first NUL. */
  readonly contentLength: number | null;
}

export class FrameReader {
  version: Version = '1.0';
  bodyBytesMax: number;
  readonly #input: ChunkBuffer;
  #command: ClientCommand | null = null;
  #head: Head | null = null;
  /** Bytes of the incomplete head or body. */
  scanned = 0;

  constructor(input: ChunkBuffer, bodyBytesMax: number) {
    this.#input = input;
    this.bodyBytesMax = bodyBytesMax;
  }

  /** The memory of the headers whose body is arriving. */
  get heldBytes(): number {
    return this.#head === null ? 0 : memoryOfFrame(this.#head);
  }

  get expectedBytes(): number {
    return this.#head?.contentLength ?? 0;
  }

  /** Null: more bytes are needed. Do not call it again after a refusal. */
  next(): Frame | Refusal | null {
    const command = this.#command ?? this.#readCommand();
    if (typeof command !== 'string') return command;
    this.#command = command;
    const head = this.#head ?? this.#readHead(command);
    if (head === null || 'kind' in head) return head;
    this.#head = head;
    return this.#readBody(head);
  }

  /** Leaves the command's LF in the input, so that every head ends with two line ends. */
  #readCommand(): ClientCommand | Refusal | null {
    const input = this.#input;
    while (input.head[input.offset] === LF || input.head[input.offset] === CR) input.skip(1);
    const text = input.peek(COMMAND_BYTES_MAX).toString('latin1');
    const end = text.indexOf('\n');
    input.skip(Math.max(end, 0));
    if (end < 0 && text.length < COMMAND_BYTES_MAX) return null;
    const line = end < 0 ? text : text.slice(0, text[end - 1] === '\r' ? end - 1 : end);
    // What follows the first word may be a password.
    return (
      CLIENT_COMMANDS.find((command) => command === line) ??
      refusal(`unknown command ${quoted(line.replace(/([^A-Za-z]).+/s, '$1...'))}`)
    );
  }

  #readHead(command: ClientCommand): Head | Refusal | null {
    const input = this.#input;
    const limit = Math.min(input.length, HEAD_BYTES_MAX);
    let end = this.scanned;
    for (; end < limit; end += 1) {
      if (input.offset + end === input.head.length) input.gather(Math.min(limit, 2 * end + 256));
      const { head } = input;
      const at = input.offset + end;
      if (head[at] === 0) return refusal('the frame ends before the empty line that follows its headers');
      if (head[at] === LF && (head[at - 1] === LF || (head[at - 1] === CR && head[at - 2] === LF))) break;
    }
    this.scanned = end;
    if (end === HEAD_BYTES_MAX) return refusal(`the headers exceed ${HEAD_BYTES_MAX} bytes`);
    if (end === input.length) return null;
    this.scanned = 0;
    const headers = this.#parseHeaders(command, input.take(end + 1));
    if ('kind' in headers) return headers;
    const given = headers.get('content-length');
    const contentLength = given === undefined ? null : wholeNumber(given, this.bodyBytesMax);
    if (given !== undefined && contentLength === null)
      return refusal(`content-length: ${quoted(given)} is not a number from 0 to ${this.bodyBytesMax}`);
    return { command, headers, bytes: command.length + end + 1, contentLength };
  }

  #parseHeaders(command: ClientCommand, bytes: Buffer): Map<string, string> | Refusal {
    if (!isUtf8(bytes)) return refusal('the headers are not valid UTF-8');
    const lines = bytes.toString().split(/\r?\n/).slice(1, -2);
    if (lines.length > HEADERS_MAX) return refusal(`the frame has more than ${HEADERS_MAX} headers`);
    // Clients escape the STOMP frame, which 1.0 does not have, before a version is agreed.
    const hasEscapes = command === 'STOMP' || (command !== 'CONNECT' && this.version !== '1.0');
    const headers = new Map<string, string>();
    for (const [index, slice] of lines.entries()) {
      // A slice of a string keeps all of it, and a destination or receipt outlives its frame.
      const line = bytes.length > SHARED_BYTES_MAX ? Buffer.from(slice).toString() : slice;
      const colon = line.indexOf(':');
      // The line may hold a password.
      if (colon < 1) return refusal(`header line ${index + 1} of ${command} is not name:value`);
      const name = hasEscapes ? unescape(line.slice(0, colon)) : line.slice(0, colon);
      const value = line.slice(colon + 1);
      if (headers.has(name)) continue;
      headers.set(name, hasEscapes ? unescape(value) : name === 'passcode' ? value : value.trim());
    }
    return headers;
  }

  #readBody({ command, headers, bytes, contentLength }: Head): Frame | Refusal | null {
    const input = this.#input;
    const found = contentLength ?? input.indexOf(0, this.scanned);
    const end = found < 0 ? input.length : found;
    if (end > this.bodyBytesMax) return refusal(`the body exceeds ${this.bodyBytesMax} bytes`);
    this.scanned = end;
    if (end >= input.length) return null;
    const body = input.take(end + 1);
    if (body[end] !== 0) return refusal(`content-length: no NUL follows the ${end} bytes of the body`);
    [this.#command, this.#head, this.scanned] = [null, null, 0];
    return { command, headers, body: body.subarray(0, end), bytes: bytes + end + 1 };
  }
}
