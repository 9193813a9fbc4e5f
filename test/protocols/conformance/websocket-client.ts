/** The STOMP client over WebSocket. */
import { Sender } from 'ws';
import { StompClient } from '../../../chaos/wire/index.ts';

const UPGRADE =
  'GET / HTTP/1.1\r\nHost: node1\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n' +
  'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n';
const CLOSE = 8;

export class WebSocketStompClient extends StompClient {
  #input = Buffer.alloc(0);
  #state: 'new' | 'upgrading' | 'open' = 'new';

  override write(...buffers: readonly Uint8Array[]): void {
    if (this.#state === 'new') {
      this.#state = 'upgrading';
      super.write(Buffer.from(UPGRADE));
    }
    const options = { fin: true, opcode: 1, mask: true, generateMask: (mask) => mask.fill(0) };
    super.write(...Sender.frame(Buffer.concat(buffers), options));
  }

  protected override read(chunk: Buffer): void {
    this.#input = Buffer.concat([this.#input, chunk]);
    if (this.#state !== 'open') {
      const end = this.#input.indexOf('\r\n\r\n');
      if (end < 0) return;
      this.#state = 'open';
      this.#input = this.#input.subarray(end + 4);
    }
    for (let input = this.#input; input.length >= 2; input = this.#input) {
      const start = { 126: 4, 127: 10 }[input[1]] ?? 2;
      if (input.length < start) return;
      const end = start + (start === 2 ? input[1] : start === 4 ? input.readUInt16BE(2) : input.readUInt32BE(6));
      if (input.length < end) return;
      this.#input = input.subarray(end);
      if ((input[0] & 15) === CLOSE) return this.end();
      super.read(input.subarray(start, end));
    }
  }
}
