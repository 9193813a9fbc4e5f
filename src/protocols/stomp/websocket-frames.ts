/**
 * WebSocket framing (RFC 6455) by the parser and encoder of `ws`, without extensions.
 *
 * The parser is called directly. As a stream, and in `WebSocketServer`, it needs `process.nextTick` and real timers, which a simulated
 * node must not use.
 */
import { Receiver, Sender } from 'ws';

export const OPCODE = { text: 1, binary: 2, close: 8, pong: 10 } as const;
const PROTOCOL_ERROR = 1002;
const CLOSE_CODES: Readonly<Record<string, number>> = {
  WS_ERR_INVALID_UTF8: 1007,
  WS_ERR_TOO_MANY_BUFFERED_PARTS: 1008,
  WS_ERR_UNSUPPORTED_MESSAGE_LENGTH: 1009,
  WS_ERR_UNSUPPORTED_DATA_PAYLOAD_LENGTH: 1009,
};
/** Of one message: its fragments, and the network reads of one fragment. */
const PARTS_MAX = 65_536;
/** Heap memory of a buffer object. */
const PART_BYTES = 256;
const HEADER_BYTES_MAX = 14;

export interface WebSocketFault {
  readonly code: number;
  readonly reason: string;
}

export function webSocketFrame(opcode: number, payload: Uint8Array): Buffer[] {
  return Sender.frame(payload, { fin: true, opcode });
}

/** Emits `message`, `ping` and, for a close frame, `conclude`. */
export class WebSocketReader extends Receiver {
  constructor(messageBytesMax: number) {
    super({ isServer: true, maxPayload: messageBytesMax, maxBufferedChunks: PARTS_MAX, maxFragments: PARTS_MAX });
  }

  /** The memory of the unfinished message. */
  get bufferedBytes(): number {
    return this._bufferedBytes + this._messageLength + PART_BYTES * (this._buffers.length + this._fragments.length);
  }

  /** The announced size of the unfinished frame. */
  get expectedBytes(): number {
    return this._bufferedBytes > HEADER_BYTES_MAX ? this._payloadLength : 0;
  }

  /** Takes over the chunk, and emits its events before it returns. */
  push(chunk: Buffer): WebSocketFault | null {
    let fault: WebSocketFault | null = null;
    this._write(chunk, 'buffer', (error) => {
      if (error !== undefined) fault = { code: CLOSE_CODES[error.code] ?? PROTOCOL_ERROR, reason: error.message };
    });
    return fault;
  }

  /** The parser calls it after a close frame. There is no stream to end. */
  protected override end(): void {}
}
