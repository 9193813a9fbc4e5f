/**
 * Sends writes that contain file regions, and those behind them, one part at a time.
 *
 * A send never waits for the client. When the socket is full, a small piece is copied and written in the ordinary way, and the end of
 * that write shows that there is room again.
 */
import { millis, present } from '../../raft/index.ts';
import type { FileRegion, RegionLoss, Sendable } from '../../storage/index.ts';
import type { Clock, Connection, Timer } from '../platform/ports/index.ts';

const PIECE_BYTES = 16 << 10;
/** How long `end` waits for the queue. */
const END_TIMEOUT = millis(5000);

interface Write {
  readonly parts: readonly Sendable[];
  readonly written: (isGone: boolean) => void;
}

export interface RegionQueueHooks {
  /** `bytes` has fallen. */
  readonly onProgress: () => void;
  /** A response cannot be completed, so the connection must close. */
  readonly onBroken: (loss: RegionLoss) => void;
}

export class RegionQueue {
  /** Not yet given to the socket. */
  bytes = 0;
  readonly #socket: Connection;
  readonly #hooks: RegionQueueHooks;
  readonly #writes: Write[] = [];
  #ending: Timer | null = null;

  constructor(socket: Connection, hooks: RegionQueueHooks) {
    this.#socket = socket;
    this.#hooks = hooks;
  }

  get isBusy(): boolean {
    return this.#writes.length > 0;
  }

  /** `parts` must begin with a buffer: once that is written, the socket's own queue is empty. */
  write(parts: readonly Sendable[], written: Write['written']): void {
    for (const part of parts) this.bytes += part.length;
    if (this.#writes.push({ parts, written }) === 1) void this.#drain();
  }

  /** Ends the socket after the queued writes. */
  end(clock: Clock): void {
    if (this.isBusy) this.#ending = clock.setTimer(END_TIMEOUT, () => this.#socket.destroy());
    else this.#socket.end();
  }

  async #drain(): Promise<void> {
    let isOpen = true;
    for (let write = this.#writes[0]; write !== undefined;) {
      isOpen &&= await this.#sendParts(write.parts);
      const { written } = write;
      this.#writes.shift();
      // Before the callback: a write that it makes to an empty queue starts its own loop.
      write = this.#writes[0];
      if (write === undefined && this.#ending !== null) {
        this.#ending.cancel();
        this.#socket.end();
      }
      written(!isOpen);
    }
  }

  /** False, here and below: the connection is lost. */
  async #sendParts(parts: readonly Sendable[]): Promise<boolean> {
    let buffers: Uint8Array[] = [];
    for (const part of parts) {
      if (part instanceof Uint8Array) buffers.push(part);
      else if ((await this.#sendBuffers(buffers)) && (await this.#sendRegion(part, part === parts.at(-1))))
        buffers = [];
      else return false;
    }
    return this.#sendBuffers(buffers);
  }

  async #sendRegion(region: FileRegion, isLast: boolean): Promise<boolean> {
    const sink = present(this.#socket.sink, 'the sink of a socket that is given file regions');
    // A response must stay incomplete until the check after the send has passed.
    const end = isLast ? region.length - 1 : region.length;
    for (let at = 0; at < region.length;) {
      if (at < end) {
        const { sent, isIntact } = await region.send(sink, at, end);
        at += sent;
        this.bytes -= sent;
        this.#hooks.onProgress();
        if (!isIntact) return this.#sendChecked(region, at);
        if (at === region.length) break;
      }
      const piece = await region.copy(at, Math.min(region.length, at + PIECE_BYTES));
      if (piece === null) return this.#sendChecked(region, at);
      if (!(await this.#sendBuffers([piece]))) return false;
      at += piece.length;
    }
    return true;
  }

  async #sendChecked(region: FileRegion, from: number): Promise<boolean> {
    const bytes = await region.load();
    if (typeof bytes !== 'string') return from === bytes.length || this.#sendBuffers([bytes.subarray(from)]);
    this.#hooks.onBroken(bytes);
    return false;
  }

  #sendBuffers(buffers: readonly Uint8Array[]): Promise<boolean> {
    if (buffers.length === 0) return Promise.resolve(true);
    for (const buffer of buffers) this.bytes -= buffer.length;
    return new Promise((resolve) => void this.#socket.writeThen(buffers, (isGone) => resolve(!isGone)));
  }
}
