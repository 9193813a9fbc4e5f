/** Carries STOMP over plain TCP or over WebSocket. The first byte decides: `GET` is no STOMP command. */
import { isUtf8 } from 'node:buffer';
import type { Connection } from '../../platform/ports/index.ts';
import { ByteQueue } from './byte-queue.ts';
import type { ServerState } from './server-state.ts';
import { HEAD_BYTES_MAX } from './frame-reader.ts';
import { OPCODE, webSocketFrame, WebSocketReader } from './websocket-frames.ts';
import { handshake, refuseUpgrade, REQUEST_BYTES_MAX } from './websocket-handshake.ts';

/** A client that sends pings and does not read gets no more pongs. */
const PONG_QUEUE_BYTES_MAX = 1 << 20;
/** A WebSocket message may hold many STOMP frames. The limit is higher if one frame can be. */
const MESSAGE_BYTES_MAX = 16 << 20;
const NORMAL_CLOSURE = 1000;

export interface TransportListener {
  onBytes(bytes: Buffer): void;
  /** No more bytes will come. `fault` is for the log: the client has been told. */
  onInputEnd(fault: string | null): void;
}

export class Transport {
  readonly #server: ServerState;
  readonly #socket: Connection;
  readonly #listener: TransportListener;
  #mode: 'unknown' | 'tcp' | 'ended' | ByteQueue | WebSocketReader = 'unknown';
  #isInputOver = false;

  constructor(server: ServerState, socket: Connection, listener: TransportListener) {
    this.#server = server;
    this.#socket = socket;
    this.#listener = listener;
  }

  onData(chunk: Buffer): void {
    if (this.#isInputOver) return;
    if (this.#mode === 'unknown') this.#mode = chunk.toString('latin1', 0, 1) === 'G' ? new ByteQueue() : 'tcp';
    if (this.#mode === 'tcp') this.#listener.onBytes(chunk);
    else if (this.#mode instanceof ByteQueue) this.#upgrade(this.#mode, chunk);
    else if (this.#mode instanceof WebSocketReader) this.#readFrames(this.#mode, chunk);
  }

  /** Each frame is a WebSocket message of its own, which older clients depend on. `onSent` follows if the socket took them. */
  write(frames: readonly Buffer[], onSent: (() => void) | null): void {
    const asMessage = (frame: Buffer): Buffer[] => webSocketFrame(isUtf8(frame) ? OPCODE.text : OPCODE.binary, frame);
    if (this.#mode !== 'tcp' && !(this.#mode instanceof WebSocketReader)) return;
    this.#socket.writeThen(this.#mode === 'tcp' ? frames : frames.flatMap(asMessage), (isGone) => {
      if (!isGone) onSent?.();
    });
  }

  end(code = NORMAL_CLOSURE, reason = ''): void {
    if (this.#mode instanceof WebSocketReader)
      this.#writeControl(OPCODE.close, Buffer.concat([Buffer.from([code >> 8, code & 255]), Buffer.from(reason)]));
    this.#mode = 'ended';
    this.#isInputOver = true;
    this.#socket.end();
  }

  #writeControl(opcode: number, payload: Buffer): void {
    this.#socket.write(webSocketFrame(opcode, payload));
  }

  #upgrade(request: ByteQueue, chunk: Buffer): void {
    const from = Math.max(0, request.length - 3);
    request.push(chunk);
    const input = request.view();
    const end = input.subarray(0, REQUEST_BYTES_MAX).indexOf('\r\n\r\n', from);
    if (end < 0 && input.length < REQUEST_BYTES_MAX) return;
    const { response, refusal } =
      end < 0
        ? refuseUpgrade('431 Request Header Fields Too Large', `the request exceeds ${REQUEST_BYTES_MAX} bytes`)
        : handshake(input.toString('latin1', 0, end), this.#server.origins, this.#server.node.security.crypto);
    this.#socket.write([Buffer.from(response)]);
    if (refusal !== null) {
      this.end();
      return this.#listener.onInputEnd(refusal);
    }
    this.#mode = new WebSocketReader(Math.max(MESSAGE_BYTES_MAX, this.#server.bodyBytesMax + 2 * HEAD_BYTES_MAX))
      .on('message', (payload) => this.#listener.onBytes(payload))
      .on(
        'ping',
        (payload) => this.#socket.queuedBytes < PONG_QUEUE_BYTES_MAX && this.#writeControl(OPCODE.pong, payload),
      )
      .on('conclude', () => {
        this.#isInputOver = true;
        this.#listener.onInputEnd(null);
      });
    this.#readFrames(this.#mode, input.subarray(end + 4));
  }

  #readFrames(reader: WebSocketReader, chunk: Buffer): void {
    const fault = chunk.length === 0 ? null : reader.push(chunk);
    if (fault === null) return;
    this.end(fault.code, fault.reason);
    this.#listener.onInputEnd(fault.reason);
  }
}
