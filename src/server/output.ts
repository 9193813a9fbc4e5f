/** The writing side of a connection: counts what the client has not taken against the node's response memory. */
import type { RegionLoss, Sendable } from '../../storage/index.ts';
import type { Clock, Connection } from '../platform/ports/index.ts';
import { RegionQueue } from './region-queue.ts';
import type { ResponseMemory } from './response-memory.ts';

export interface OutputOptions {
  readonly clock: Clock;
  readonly responses: ResponseMemory;
  readonly unsentBytesMax: number;
  /** Congestion has begun or ended, or the backlog has ended. */
  readonly onCongestion: (isCongested: boolean, mayAdvance: boolean) => void;
  /** A response cannot be completed. */
  readonly onBroken: (loss: RegionLoss) => void;
}

/** So much of an unfinished write shows that the client reads. */
const PROGRESS_BYTES = 256 << 10;
/** For so long after it has had much unsent, a consumer is expected to get large messages again. */
const HEAVY_MS = 60_000;

export class Output {
  /** Since the connection was opened. */
  bytes = 0;
  /** Bytes that the client has not taken. */
  unsent = 0;
  /** It has settled a delivery since bytes began to wait. */
  isConsuming = false;
  /** It has been given a queue's message. */
  hasDeliveries = false;
  /** It has taken deliveries, and has not had much unsent lately. */
  #isLight = false;
  #heavyAt = -Infinity;
  /** Its part of what the full response memory has lent. */
  #lent = 0;
  /** More than the network's high mark is queued, so a drain will follow. */
  #awaitsDrain = false;
  /** Made for the first file region. */
  #regions: RegionQueue | null = null;
  readonly #socket: Connection;
  readonly #options: OutputOptions;
  /** Unsent bytes outside the socket's queue. */
  #elsewhere = 0;
  /** When the client last took something, or when bytes began to wait. */
  #tookAt = 0;
  /** The socket's `sentBytes` at that time. */
  #sentBytes = 0;
  #wasCongested = false;
  /** Somebody was told to wait, possibly between two updates. */
  #isAwaited = false;
  #wasBacklogged = false;
  #isOver = false;

  constructor(socket: Connection, options: OutputOptions) {
    this.#socket = socket;
    this.#options = options;
  }

  /** Much is queued, and an update will follow when it has left. */
  get isClogged(): boolean {
    return this.#awaitsDrain || this.#regions?.isBusy === true;
  }

  get isBacklogged(): boolean {
    const { responses, unsentBytesMax } = this.#options;
    if (this.unsent === 0) return false;
    const isBacklogged = responses.over || (this.unsent > unsentBytesMax && (this.isClogged || this.#elsewhere > 0));
    this.#wasBacklogged ||= isBacklogged;
    return isBacklogged;
  }

  get isCongested(): boolean {
    const { responses } = this.#options;
    const isCongested = this.isBacklogged || (responses.full && !this.#isOver && !(this.#isLight && responses.lends));
    this.#isAwaited ||= isCongested;
    return isCongested;
  }

  /** Milliseconds since the client took something; 0 if nothing waits for it. */
  get stuckMs(): number {
    if (this.unsent === 0) return 0;
    if ((this.#socket.sentBytes ?? 0) >= this.#sentBytes + PROGRESS_BYTES) this.#noteProgress();
    return this.#options.clock.now() - this.#tookAt;
  }

  write(buffers: readonly Sendable[], written?: (isGone: boolean) => void): boolean {
    for (const buffer of buffers) this.bytes += buffer.length;
    const onWritten = (isGone: boolean): void => {
      written?.(isGone);
      this.#onTaken();
    };
    const hasRoom = this.#send(buffers, written === undefined ? this.#onTaken : onWritten);
    this.#awaitsDrain ||= !hasRoom;
    // The end of congestion starts requests, which must not happen inside a write.
    this.#count();
    if (this.isCongested) this.#notify(true);
    return hasRoom;
  }

  /** Ends the socket once what is queued has been sent. */
  end(): void {
    if (this.#regions === null) this.#socket.end();
    else this.#regions.end(this.#options.clock);
  }

  noteUnsent(change: number): void {
    this.#elsewhere += change;
    this.update();
  }

  noteConsuming(): void {
    if (this.unsent === 0) return;
    this.isConsuming = true;
    this.#noteProgress();
  }

  onDrain(): void {
    this.#awaitsDrain = false;
    this.update();
  }

  /** The socket has dropped its queue. */
  discard(): void {
    this.#isOver = true;
    this.update();
  }

  update(): void {
    this.#count();
    const isRelieved = this.#wasBacklogged && !this.isBacklogged;
    if (isRelieved) this.#wasBacklogged = false;
    this.#notify(this.isCongested, isRelieved);
  }

  #send(parts: readonly Sendable[], written: (isGone: boolean) => void): boolean {
    if (this.#regions?.isBusy !== true && parts.every(isBuffer)) return this.#socket.writeThen(parts, written);
    this.#regions ??= new RegionQueue(this.#socket, { onProgress: this.#onTaken, onBroken: this.#options.onBroken });
    this.#regions.write(parts, written);
    return true;
  }

  #count(): void {
    const unsent = this.#isOver ? 0 : this.#socket.queuedBytes + this.#elsewhere + (this.#regions?.bytes ?? 0);
    const change = unsent - this.unsent;
    if (unsent > 0 && (change < 0 || this.unsent === 0)) this.#noteProgress();
    if (change !== 0) this.#classify(unsent, change);
    this.unsent = unsent;
    this.isConsuming &&= unsent > 0;
    if (change !== 0) this.#options.responses.note(change);
  }

  #classify(unsent: number, change: number): void {
    const { responses, unsentBytesMax, clock } = this.#options;
    const share = Math.min(unsentBytesMax, Math.floor(responses.max / 4));
    responses.excess += Math.max(0, unsent - share) - Math.max(0, this.unsent - share);
    responses.exceeding += Number(unsent > share) - Number(this.unsent > share);
    const lent = Math.min(unsent, this.#lent + (this.#isLight && responses.full ? Math.max(0, change) : 0));
    responses.noteLent(lent - this.#lent);
    this.#lent = lent;
    if (Math.max(unsent, this.unsent) <= share) return;
    this.#isLight = false;
    this.#heavyAt = clock.now();
  }

  #noteProgress(): void {
    this.#tookAt = this.#options.clock.now();
    this.#sentBytes = this.#socket.sentBytes ?? 0;
  }

  #notify(isCongested: boolean, isRelieved = false): void {
    if (!isRelieved && (isCongested ? this.#wasCongested : !this.#isAwaited)) return;
    this.#wasCongested = this.#isAwaited = isCongested;
    this.#options.onCongestion(isCongested, isRelieved || !isCongested);
  }

  readonly #onTaken = (): void => {
    if (this.unsent > 0) this.update();
    if (this.#isLight || !this.hasDeliveries || this.unsent > 0) return;
    this.#isLight = this.#options.clock.now() - this.#heavyAt > HEAVY_MS;
    if (this.#isLight && this.#isAwaited) this.update();
  };
}

function isBuffer(part: Sendable): part is Uint8Array {
  return part instanceof Uint8Array;
}
