/**
 * One direction of a link with a bandwidth, shared by every connection that crosses it.
 *
 *   socket buffers ──(a packet each, in turn)──▶ router queue (first in, first out) ──(at the bandwidth)──▶ delay
 *
 * This is TCP in its steady state: busy connections get equal shares and keep the router's queue full, so a packet of an idle
 * connection waits for that queue, but not for the others' socket buffers. Slow start, loss and packet headers are not modelled.
 */
import type { Latency } from './disk-faults.ts';
import type { Scheduler } from './scheduler.ts';

export interface LinkShape {
  readonly roundTripMs: number;
  /** Of each direction, in Mbit/s. Default: no limit. */
  readonly mbit?: number | undefined;
  /** Unacknowledged bytes that a socket takes before its writer has to wait. Default 4 MiB, as on Linux. */
  readonly socketBytes?: number | undefined;
  /** How long the router's queue takes to drain when it is full. Default 50. */
  readonly queueMs?: number | undefined;
  /** The most bytes that arrive at once. Default: what the link carries in 4 ms. Larger packets take fewer events. */
  readonly packetBytes?: number | undefined;
}

/** The sending side of a connection. */
export interface Flow {
  /** Sends a packet of at most `bytesMax` through `via`. Returns whether it has more to send there. */
  sendPacket(via: Bottleneck, bytesMax: number): boolean;
}

const BYTES_PER_MS_AT_ONE_MBIT = 125;
/** A packet stands for all the segments of this much time, which keeps events few. */
const PACKET_MS = 4;
const PACKET_BYTES_MIN = 256;
const PACKET_BYTES_MAX = 64 * 1024;
/** The mean extra delay of each direction, as a share of the round trip. */
const JITTER = 0.005;

export class Bottleneck {
  readonly latency: Latency;
  readonly bytesPerMs: number;
  readonly socketBytes: number;
  readonly #queueMs: number;
  readonly #packetBytes: number;
  readonly #scheduler: Scheduler;
  /** In the order of their turns. */
  readonly #waiting = new Set<Flow>();
  #queuedEver = 0;
  #emptyAt = 0;
  #isArmed = false;

  constructor(scheduler: Scheduler, shape: LinkShape) {
    const { roundTripMs, mbit = Infinity, socketBytes = 4 << 20, queueMs = 50, packetBytes } = shape;
    this.#scheduler = scheduler;
    this.latency = { least: roundTripMs / 2, tail: roundTripMs * JITTER };
    this.bytesPerMs = mbit * BYTES_PER_MS_AT_ONE_MBIT;
    this.socketBytes = socketBytes;
    this.#queueMs = queueMs;
    this.#packetBytes =
      packetBytes ?? Math.min(PACKET_BYTES_MAX, Math.max(PACKET_BYTES_MIN, Math.floor(PACKET_MS * this.bytesPerMs)));
  }

  /** How long a packet that enters the router's queue now waits there. */
  get backlogMs(): number {
    return Math.max(0, this.#emptyAt - this.#scheduler.now);
  }

  /** Bytes that have left the router's queue. */
  get sentBytes(): number {
    const { backlogMs } = this;
    return this.#queuedEver - (backlogMs > 0 ? Math.round(backlogMs * this.bytesPerMs) : 0);
  }

  /** The flow has something to send. */
  offer(flow: Flow): void {
    this.#waiting.add(flow);
    if (!this.#isArmed) this.#admit();
  }

  /** Puts a packet into the router's queue. Returns the time at which its last byte leaves. */
  enqueue(bytes: number): number {
    this.#queuedEver += bytes;
    this.#emptyAt = Math.max(this.#emptyAt, this.#scheduler.now) + bytes / this.bytesPerMs;
    return this.#emptyAt;
  }

  #admit(): void {
    // A set's iterator also visits what is added meanwhile, so this goes round until every flow is done.
    for (const flow of this.#waiting) {
      if (this.backlogMs > this.#queueMs) return this.#admitLater();
      this.#waiting.delete(flow);
      if (flow.sendPacket(this, this.#packetBytes)) this.#waiting.add(flow);
    }
  }

  #admitLater(): void {
    this.#isArmed = true;
    const delay = this.backlogMs - Math.max(0, this.#queueMs - PACKET_MS);
    this.#scheduler.schedule(null, 'net-send', delay, () => {
      this.#isArmed = false;
      this.#admit();
    });
  }
}
