/**
 * Paces the copies that a node makes of messages, for fan-outs and forwarding. A copy is encoded only under a lease, which ends when
 * its partition responds. Small batches, large ones and retries wait in separate lines, so that neither of the last two delays the first.
 */
import { millis } from '../../../raft/index.ts';
import type { Clock } from '../../platform/ports/index.ts';

/** A partition that does not respond must not stop the others. Its copy is by then on disk, or in a bounded queue. */
const LEASE_MS = 2000;
const SMALL_BYTES_MAX = 1 << 20;
/** An estimate of what a batch takes besides its bytes while it is appended and replicated. */
const BATCH_OVERHEAD = 16 << 10;

export interface Lease {
  readonly isGranted: boolean;
  /** Also withdraws a request that is still waiting. May be called more than once. */
  release(): void;
}

interface Request extends Lease {
  readonly bytes: number;
  readonly onGranted: () => void;
  isGranted: boolean;
}

class Line {
  readonly #clock: Clock;
  readonly #bytesMax: number;
  readonly #waiting = new Set<Request>();
  /** With the end of each lease, earliest first. */
  readonly #granted = new Map<Request, number>();
  #bytes = 0;
  #hasTimer = false;

  constructor(clock: Clock, bytesMax: number) {
    this.#clock = clock;
    this.#bytesMax = bytesMax;
  }

  request(bytes: number, onGranted: () => void): Lease {
    const request: Request = { bytes, onGranted, isGranted: false, release: () => this.#release(request) };
    if (this.#bytes < this.#bytesMax) this.#grant(request);
    else this.#waiting.add(request);
    this.#expireLater();
    return request;
  }

  #grant(request: Request): void {
    request.isGranted = true;
    this.#bytes += request.bytes;
    this.#granted.set(request, this.#clock.now() + LEASE_MS);
  }

  #release(request: Request): void {
    if (!this.#granted.delete(request)) return void this.#waiting.delete(request);
    this.#bytes -= request.bytes;
    for (const next of this.#waiting) {
      if (this.#bytes >= this.#bytesMax) return;
      this.#waiting.delete(next);
      this.#grant(next);
      // In a later turn, or a long line of requests that end at once would block the event loop.
      this.#clock.defer(next.onGranted);
    }
  }

  #expireLater(): void {
    if (this.#hasTimer || this.#waiting.size === 0) return;
    this.#hasTimer = true;
    const [earliest = 0] = this.#granted.values();
    this.#clock.setTimer(millis(Math.max(1, Math.ceil(earliest - this.#clock.now()))), () => {
      this.#hasTimer = false;
      for (const [request, end] of [...this.#granted]) if (end <= this.#clock.now()) this.#release(request);
      this.#expireLater();
    });
  }
}

export class CopyBudget {
  readonly #small: Line;
  readonly #large: Line;
  readonly #retries: Line;

  /** Each line may exceed its part of `bytesMax` by one batch. */
  constructor(clock: Clock, bytesMax: number) {
    this.#small = new Line(clock, bytesMax / 2);
    this.#large = new Line(clock, (bytesMax * 3) / 8);
    this.#retries = new Line(clock, bytesMax / 8);
  }

  /** `onGranted` is called only if the lease is not granted at once. `isRetry`: the partition is stalled. */
  request(bytes: number, isRetry: boolean, onGranted: () => void): Lease {
    const line = isRetry ? this.#retries : bytes > SMALL_BYTES_MAX ? this.#large : this.#small;
    return line.request(bytes + BATCH_OVERHEAD, onGranted);
  }

  /** Runs `work` under a lease. */
  run<T>(bytes: number, isRetry: boolean, work: () => Promise<T>): Promise<T> {
    return new Promise((resolve) => {
      const start = (): void => resolve(work().finally(() => lease.release()));
      const lease = this.request(bytes, isRetry, start);
      if (lease.isGranted) start();
    });
  }
}
