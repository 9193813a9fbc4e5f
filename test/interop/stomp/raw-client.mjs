/** A STOMP client that sends raw frames, for the drivers. */
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

/** How long to wait for a frame that should come, and for one that should not. */
export const [WAIT_MS, QUIET_MS] = [5000, 500];

export class Client {
  frames = [];
  beats = 0;
  closed = false;
  #input = Buffer.alloc(0);
  #receipts = 0;

  constructor(address) {
    const [host, port] = address.split(':');
    this.socket = connect({ host, port: Number(port), noDelay: true });
    this.socket.on('data', (chunk) => this.#onData(chunk));
    this.socket.on('error', () => (this.closed = true)).on('close', () => (this.closed = true));
  }

  #onData(chunk) {
    this.#input = Buffer.concat([this.#input, chunk]);
    for (;;) {
      for (; this.#input[0] === 10; this.beats += 1) this.#input = this.#input.subarray(1);
      const start = this.#input.indexOf('\n\n') + 2;
      if (start < 2) return;
      const [command, ...lines] = this.#input.toString('utf8', 0, start - 2).split('\n');
      const headers = Object.fromEntries(lines.map((line) => line.split(/:(.*)/s, 2)).reverse());
      const length = headers['content-length'];
      const end = length === undefined ? this.#input.indexOf(0, start) : start + Number(length);
      if (end < 0 || end >= this.#input.length) return;
      this.frames.push({ command, headers, body: this.#input.toString('utf8', start, end) });
      this.#input = this.#input.subarray(end + 1);
    }
  }

  send(command, headers = {}, body = '') {
    const lines = Object.entries(headers).map(([name, value]) => `${name}:${value}\n`);
    this.socket.write(`${command}\n${lines.join('')}\n${body}\0`);
  }

  async take(matches, milliseconds = WAIT_MS) {
    for (const deadline = Date.now() + milliseconds; ; await sleep(5)) {
      const index = this.frames.findIndex(matches);
      if (index >= 0) return this.frames.splice(index, 1)[0];
      if (this.closed || Date.now() > deadline) return null;
    }
  }

  /** Resolves to RECEIPT, ERROR or null. */
  async call(command, headers = {}, body = '') {
    this.send(command, { ...headers, receipt: (this.#receipts += 1) }, body);
    return (await this.take((frame) => frame.command !== 'MESSAGE'))?.command ?? null;
  }

  message(milliseconds) {
    return this.take((frame) => frame.command === 'MESSAGE', milliseconds);
  }

  /** Waits for `count` messages, and then for any others. */
  async messages(count) {
    const all = [];
    for (let frame; (frame = await this.message(all.length < count ? WAIT_MS : QUIET_MS));) all.push(frame);
    return all;
  }

  async bodies(count) {
    return (await this.messages(count)).map(({ body }) => body);
  }

  async publish(destination, ...messages) {
    for (const each of messages) {
      const [body, headers] = typeof each === 'string' ? [each] : each;
      await this.call('SEND', { destination, persistent: true, ...headers }, body);
    }
  }

  async leave() {
    await this.call('DISCONNECT');
    this.socket.destroy();
  }
}
