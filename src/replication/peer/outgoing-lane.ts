/**
 * What waits to leave on one lane to one peer.
 *
 * ```
 *  push ─▶ open frame ─(full)─▶ sealed frames ─(end of turn)─▶ one write ─▶ network ─(written)─▶ room again
 * ```
 *
 * Items pushed before the lane is opened wait for the handshake. `queuedBytes` counts from `push` until the network
 * has handed the bytes to the operating system.
 */
import { assert } from '../../../raft/index.ts';
import type { Millis } from '../../../raft/index.ts';
import { FLOOR_LEVEL } from '../../platform/feature-level/index.ts';
import type { Connection } from '../../platform/ports/index.ts';
import { eventTime } from '../../../storage/index.ts';
import type { Clock } from '../../../storage/index.ts';
import type { FrameItem } from './frame-item.ts';
import { FrameBuilder } from './frame.ts';
import type { LaneTurn } from './lane-turn.ts';
import type { SentFrame } from './link-window.ts';
import type { AttachmentOwner } from './peer-transport.ts';

export interface LaneOptions {
  readonly clock: Clock;
  readonly turn: LaneTurn;
  readonly featureLevel: () => number;
  readonly keepAlive: Millis;
  /** A frame of this size takes no further item. */
  readonly frameBytesTarget: number;
  /** From here on there is no room. */
  readonly queueBytesMax: number;
  /** What may be queued beyond `queueBytesMax` all the same. */
  readonly slackBytes: number;
  /** The network has taken a write. */
  readonly onWritten?: () => void;
  /** A frame is about to leave. What is pushed inside joins it. */
  readonly beforeFlush: () => void;
  /** Sees each flush, also an empty one. Returns the buffers to write in place of `frames`, or null. */
  readonly prepare?: (frames: readonly SentFrame[], bytes: number) => readonly Uint8Array[] | null;
}

function buffersOf(frames: readonly SentFrame[]): readonly Uint8Array[] {
  const [first] = frames;
  return first !== undefined && frames.length === 1 ? first.buffers : frames.flatMap(({ buffers }) => buffers);
}

export class OutgoingLane {
  readonly #options: LaneOptions;
  #connection: Connection | null = null;
  #closed = false;
  #frame: FrameBuilder | null = null;
  #sealed: SentFrame[] = [];
  #owners: AttachmentOwner[] = [];
  #sealedBytes = 0;
  #writingBytes = 0;
  #flushDue = false;
  #wroteAt = 0;

  constructor(options: LaneOptions) {
    this.#options = options;
  }

  get queuedBytes(): number {
    return this.#writingBytes + this.unwrittenBytes;
  }

  /** What the next flush writes. */
  get unwrittenBytes(): number {
    return this.#sealedBytes + (this.#frame === null ? 0 : this.#frame.bytes);
  }

  /** Bytes below the bound, ≥ 0. */
  get room(): number {
    return Math.max(0, this.#options.queueBytesMax - this.queuedBytes);
  }

  /** From now on what is pushed leaves at the end of its turn, and what waited at the end of this one. */
  open(connection: Connection): void {
    assert(this.#connection === null, 'a lane is opened once');
    this.#connection = connection;
    if (this.queuedBytes > 0) this.scheduleFlush();
  }

  /** Drops everything; later pushes are refused. */
  close(): void {
    this.#closed = true;
    this.#frame = null;
    this.#sealed.length = 0;
    this.#owners.length = 0;
    this.#sealedBytes = 0;
    this.#writingBytes = 0;
  }

  /** @param bytes upper bound of what the item takes, attachment included. False: no place, dropped. */
  push(item: FrameItem, attachment: readonly Uint8Array[], bytes: number, owner?: AttachmentOwner): boolean {
    if (!this.hasPlace(bytes)) return false;
    this.add(item, attachment, bytes, owner);
    return true;
  }

  /** As `push`, for an item whose place is certain. */
  add(item: FrameItem, attachment: readonly Uint8Array[], bytes: number, owner?: AttachmentOwner): void {
    if (this.#frame !== null && this.#frame.bytes + bytes > this.#options.frameBytesTarget) this.seal();
    this.#frame ??= new FrameBuilder(this.#options.featureLevel() >= FLOOR_LEVEL);
    this.#frame.add(item, attachment);
    this.#added(owner);
  }

  addFrame(frame: SentFrame, owner?: AttachmentOwner): void {
    this.seal();
    this.#sealed.push(frame);
    this.#sealedBytes += frame.bytes;
    this.#added(owner);
  }

  /**
   * Called once in each keep-alive span: queues an empty frame unless something has left since the last call, so that gaps
   * stay below two spans.
   */
  keepAlive(now: Millis): void {
    if (this.#connection === null || this.queuedBytes > 0) return;
    if (now - this.#wroteAt < this.#options.keepAlive) return;
    this.#frame = new FrameBuilder();
    this.scheduleFlush();
  }

  /** Writes what is queued without waiting for the end of the turn. */
  flush(): void {
    this.#options.beforeFlush();
    this.#flushDue = false;
    const connection = this.#connection;
    if (this.#closed || connection === null) return;
    this.seal();
    const bytes = this.#sealedBytes;
    const buffers = this.#options.prepare?.(this.#sealed, bytes) ?? buffersOf(this.#sealed);
    if (buffers.length === 0) return;
    this.#sealed = [];
    this.#sealedBytes = 0;
    this.#writingBytes += bytes;
    this.#wroteAt = eventTime(this.#options.clock).now();
    const owners = this.#owners;
    this.#owners = [];
    connection.writeThen(buffers, (isGone) => {
      if (!isGone) for (const owner of owners) owner.release();
      this.#written(bytes);
    });
  }

  /** @param otherBytes wait elsewhere, under the same bound */
  hasPlace(bytes: number, otherBytes = 0): boolean {
    const { queueBytesMax, slackBytes } = this.#options;
    if (this.#closed) return false;
    if (this.queuedBytes + otherBytes + bytes <= queueBytesMax + slackBytes) return true;
    // What is longer than the whole bound would never have a place, however often it is sent again.
    return bytes > queueBytesMax && this.room > otherBytes;
  }

  scheduleFlush(): void {
    if (this.#flushDue || this.#connection === null) return;
    this.#flushDue = true;
    this.#options.turn.add(this);
  }

  /** The open frame takes no further item. */
  seal(): void {
    if (this.#frame === null) return;
    const { bytes } = this.#frame;
    this.#sealedBytes += bytes;
    this.#sealed.push({ buffers: this.#frame.seal(), bytes });
    this.#frame = null;
  }

  #added(owner: AttachmentOwner | undefined): void {
    if (owner !== undefined) this.#owners.push(owner);
    this.scheduleFlush();
  }

  #written(bytes: number): void {
    if (this.#closed) return;
    assert(bytes <= this.#writingBytes, () => `${bytes} bytes written of ${this.#writingBytes}`);
    this.#writingBytes -= bytes;
    this.#options.onWritten?.();
  }
}
