/**
 * Bounds the unconfirmed bytes of a node. The bytes of stalled partitions are counted apart and pause no listener, so a queue
 * without a leader does not hold back the others.
 */
import { queueError } from './result.ts';
import type { QueueError } from './result.ts';

/** Listeners stop reading at the first; publishes are refused at the second. */
const PAUSE_BYTES = 32 << 20;
const BYTES_MAX = 128 << 20;
const STALLED_BYTES_MAX = 32 << 20;
/** A stalled partition may hold this much in any case, because only a publish shows that it has recovered. */
const PROBE_BYTES = 64 << 10;
const FULL = queueError('full', 'the publish buffer of the node is full; retry later');

/** One partition's part of the buffer. Only the buffer changes it. */
export interface BufferShare {
  bytes: number;
  isStalled: boolean;
}

export class PublishBuffer {
  #flowing = 0;
  #stalled = 0;
  #room: { readonly promise: Promise<void>; readonly resolve: () => void } | null = null;

  /** Null if the partition may add a message. `reason` says why it is stalled. */
  refuse(share: BufferShare, reason: string): QueueError | null {
    if (!share.isStalled) return this.#flowing < BYTES_MAX ? null : FULL;
    const limit = share.bytes < PROBE_BYTES ? BYTES_MAX : STALLED_BYTES_MAX;
    return this.#stalled < limit ? null : queueError('unavailable', `too many publishes are waiting: ${reason}`);
  }

  /** Negative `bytes` free room. */
  add(share: BufferShare, bytes: number): void {
    share.bytes += bytes;
    if (share.isStalled) this.#stalled += bytes;
    else this.#flowing += bytes;
    if (this.#room === null || this.#flowing > PAUSE_BYTES / 2) return;
    this.#room.resolve();
    this.#room = null;
  }

  setStalled(share: BufferShare, isStalled: boolean): void {
    if (share.isStalled === isStalled) return;
    const { bytes } = share;
    this.add(share, -bytes);
    share.isStalled = isStalled;
    this.add(share, bytes);
  }

  backpressure(): Promise<void> | null {
    if (this.#flowing < PAUSE_BYTES) return null;
    if (this.#room !== null) return this.#room.promise;
    let resolve = (): void => undefined;
    const promise = new Promise<void>((done) => {
      resolve = done;
    });
    this.#room = { promise, resolve };
    return promise;
  }
}
