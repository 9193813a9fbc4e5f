/** Carries STOMP over plain TCP or over WebSocket. The first byte decides: `GET` is no STOMP command. */
import { isUtf8 } from 'node:buffer';
import type { ClientConnection } from '../../server/index.ts';
import { HEAD_BYTES_MAX } from './frame-reader.ts';
import type { ServerState } from './server-state.ts';
import { OPCODE, webSocketFrame, WebSocketReader } from './websocket-frames.ts';
import { handshake, refuseUpgrade, REQUEST_BYTES_MAX } from './websocket-handshake.ts';

/** A WebSocket message may hold many STOMP frames. The limit is higher if one frame can be. */
const MESSAGE_BYTES_MAX = 16 << 20;
const NORMAL_CLOSURE = 1000;

export class Transport {
  readonly #server: ServerState;
  readonly #connection: ClientConnection;
  readonly #onInputEnd: () => void;
  #mode: 'unknown' | 'tcp' | 'upgrading' | 'ended' | WebSocketReader = 'unknown';

  constructor(server: ServerState, connection: ClientConnection, onInputEnd: () => void) {
    this.#server = server;
    this.#connection = connection;
    this.#onInputEnd = onInputEnd;
  }

  /** The connection's input holds an HTTP request. */
  get isUpgrading(): boolean {
    return this.#mode === 'upgrading';
  }

  get bufferedBytes(): number {
    return this.#mode instanceof WebSocketReader ? this.#mode.bufferedBytes : 0;
  }

  get expectedBytes(): number {
    return this.#mode instanceof WebSocketReader ? this.#mode.expectedBytes : 0;
  }

  /** Adds the STOMP bytes of the chunk to the connection's input. */
  onData(chunk: Buffer): void {
    if (this.#mode === 'unknown') this.#mode = chunk.toString('latin1', 0, 1) === 'G' ? 'upgrading' : 'tcp';
    if (this.#mode instanceof WebSocketReader) {
      const fault = this.#mode.push(chunk);
      if (fault === null) return;
      this.#connection.report(fault.reason);
      this.end(fault.code, fault.reason);
      return this.#onInputEnd();
    }
    this.#connection.input.push(chunk);
    if (this.#mode === 'upgrading') this.#upgrade();
  }

  /** Each frame is a WebSocket message of its own, which older clients depend on. `onSent` follows if the socket took them. */
  write(frames: readonly Buffer[], onSent: (() => void) | null): void {
    if (this.#mode !== 'tcp' && !(this.#mode instanceof WebSocketReader)) return;
    const buffers =
      this.#mode === 'tcp'
        ? frames
        : frames.flatMap((frame) => webSocketFrame(isUtf8(frame) ? OPCODE.text : OPCODE.binary, frame));
    this.#connection.write(buffers, onSent === null ? undefined : (isGone) => isGone || onSent());
  }

  /** Nothing is written afterwards. */
  end(code = NORMAL_CLOSURE, reason = ''): void {
    if (this.#mode instanceof WebSocketReader)
      this.#connection.write(
        webSocketFrame(OPCODE.close, Buffer.from([code >> 8, code & 255, ...Buffer.from(reason)])),
      );
    this.#mode = 'ended';
  }

  #upgrade(): void {
    const connection = this.#connection;
    const { origins, node, bodyBytesMax } = this.#server;
    const end = connection.input.peek(REQUEST_BYTES_MAX).indexOf('\r\n\r\n');
    if (end < 0 && connection.input.length < REQUEST_BYTES_MAX) return;
    const { response, refusal } =
      end < 0
        ? refuseUpgrade('431 Request Header Fields Too Large', `the request exceeds ${REQUEST_BYTES_MAX} bytes`)
        : handshake(connection.input.take(end + 4).toString('latin1', 0, end), origins, node.security.crypto);
    connection.write([Buffer.from(response)]);
    if (refusal !== null) return connection.fail(refusal);
    this.#mode = new WebSocketReader(Math.max(MESSAGE_BYTES_MAX, bodyBytesMax + 2 * HEAD_BYTES_MAX))
      .on('message', (payload) => connection.input.push(payload))
      // A client that sends pings and does not read gets no more pongs. A view of the ping would keep its network chunk.
      .on(
        'ping',
        (payload) => connection.isCongested || connection.write([Buffer.concat(webSocketFrame(OPCODE.pong, payload))]),
      )
      .on('conclude', this.#onInputEnd);
    if (connection.input.length > 0) this.onData(connection.input.take(connection.input.length));
  }
}
