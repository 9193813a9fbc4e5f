/**
 * The frames between a remote client and a member.
 *
 * ```
 *  client:  "FLOG" | hello | (call | next | cancel | ping)*
 *  server:  (state | value | end | error)* | refusal
 *  frame:   length u32 | its complement | CRC-32C | a value in the encoding of calls between nodes
 * ```
 */
import { crc32c, isName, isWhole } from '../../../storage/index.ts';
import { ChunkBuffer } from '../../platform/bytes/index.ts';
import type { Clock, Connection } from '../../platform/ports/index.ts';
import { decodeValue, encodeValue, hasFields } from '../../replication/rpc/index.ts';
import type { RequestCheck } from '../../replication/rpc/index.ts';
import type { Settings } from '../contract.ts';
import { LogError } from '../errors.ts';
import type { LogErrorCode } from '../errors.ts';

export const PROTOCOL_VERSION = 1;
const HEADER_BYTES = 12;
const HELLO_BYTES_MAX = 64 << 10;
export const REQUEST_BYTES_MAX = 33 << 20;
/** Of one connection. A client queues further calls and writes, and refuses further streams. */
export const CALLS_MAX = 256;
export const BATCHES_MAX = 32;
export const STREAMS_MAX = 1000;
export const PING_MS = 500;

export interface ServerState {
  /** Identifies the group. Null: the member has not joined one yet. */
  readonly group: string | null;
  readonly mode: Settings['mode'];
  readonly maxEntryBytes: number;
  readonly isLeader: boolean;
  /** Why clients should prefer another member. */
  readonly problem: string | null;
  /** It refuses appends for lack of disk space. */
  readonly isFull: boolean;
}

export interface WireError extends Pick<LogError, 'message' | 'mayHaveCommitted'> {
  readonly code: LogErrorCode;
  readonly lastOffset?: number | null | undefined;
}

export type ClientFrame =
  | { readonly kind: 'hello'; readonly version: number; readonly name: string }
  | { readonly kind: 'call'; readonly id: number; readonly method: string; readonly request: unknown }
  /** A stream sends one value for its call, and one for each `next`. */
  | { readonly kind: 'next' | 'cancel'; readonly id: number }
  | { readonly kind: 'ping' };

export type Reply<Value = unknown> =
  | { readonly kind: 'value'; readonly value: Value }
  | { readonly kind: 'end' }
  | { readonly kind: 'error'; readonly error: WireError };

export type ServerFrame =
  | { readonly kind: 'state'; readonly state: ServerState }
  | { readonly kind: 'refusal'; readonly reason: string; readonly isFinal: boolean }
  | (Reply & { readonly id: number });

function frameCheck(kinds: Readonly<Record<string, Readonly<Record<string, RequestCheck>>>>): RequestCheck {
  const checks = new Map<unknown, RequestCheck>(Object.entries(kinds).map(([kind, all]) => [kind, hasFields(all)]));
  return (frame) => checks.get(Reflect.get(Object(frame), 'kind'))?.(frame) === true;
}

export const isClientFrame = frameCheck({
  hello: { version: isWhole, name: isName },
  call: { id: isWhole, method: isName },
  next: { id: isWhole },
  cancel: { id: isWhole },
  ping: {},
});

export const isServerFrame = frameCheck({
  state: { state: hasFields({ mode: isName, maxEntryBytes: isWhole }) },
  refusal: { reason: isName },
  value: { id: isWhole },
  end: { id: isWhole },
  error: { id: isWhole, error: hasFields({ code: isName }) },
});

export function toWire(error: unknown): WireError {
  if (!(error instanceof LogError))
    return { code: 'failed', message: `the server failed: ${String(error)}`, mayHaveCommitted: true };
  const { code, message, mayHaveCommitted, lastOffset } = error;
  return { code, message, mayHaveCommitted, lastOffset };
}

export function fromWire({ code, message, mayHaveCommitted, lastOffset }: WireError): LogError {
  // The message already says whether the write may have committed.
  return Object.assign(new LogError(code, message, lastOffset === undefined ? {} : { lastOffset }), {
    mayHaveCommitted,
  });
}

export class FrameReader<Frame extends object> {
  bytesMax = HELLO_BYTES_MAX;
  readonly #buffer = new ChunkBuffer();
  readonly #isFrame: RequestCheck;

  constructor(isFrame: RequestCheck) {
    this.#isFrame = isFrame;
  }

  push(chunk: Buffer): void {
    this.#buffer.push(chunk);
  }

  /** Null: more bytes are needed. A string says what is wrong with them. */
  next(): Frame | string | null {
    const buffer = this.#buffer;
    if (buffer.length < HEADER_BYTES) return null;
    const header = buffer.peek(HEADER_BYTES);
    const length = header.readUInt32BE(0);
    if (header.readInt32BE(4) !== ~length) return 'invalid frame header';
    if (length > this.bytesMax) return `a frame of ${length} bytes exceeds ${this.bytesMax}`;
    if (buffer.length < HEADER_BYTES + length) return null;
    buffer.skip(HEADER_BYTES);
    const body = buffer.take(length);
    if (crc32c(body) !== header.readUInt32BE(8)) return 'frame checksum mismatch';
    try {
      const frame = decodeValue(body);
      return this.#isFrame(frame) ? (frame as Frame) : 'unknown frame';
    } catch (error) {
      return `malformed frame: ${String(error)}`;
    }
  }
}

/** The frames of one turn leave in one write. */
export class FrameWriter<Frame> {
  readonly #connection: Connection;
  readonly #clock: Clock;
  readonly #onFull: (() => void) | undefined;
  #buffers: Uint8Array[] = [];

  constructor(connection: Connection, clock: Clock, onFull?: () => void) {
    this.#connection = connection;
    this.#clock = clock;
    this.#onFull = onFull;
  }

  send(frame: Frame): void {
    const body = encodeValue(frame);
    const header = Buffer.allocUnsafe(HEADER_BYTES);
    header.writeUInt32BE(body.length, 0);
    header.writeInt32BE(~body.length, 4);
    header.writeUInt32BE(crc32c(body), 8);
    if (this.#buffers.length === 0) this.#clock.defer(() => this.flush());
    this.#buffers.push(header, body);
  }

  flush(): void {
    const buffers = this.#buffers;
    this.#buffers = [];
    if (buffers.length > 0 && !this.#connection.write(buffers)) this.#onFull?.();
  }
}
