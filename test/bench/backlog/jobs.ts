/** The jobs of the backlog drill, and the check of their deliveries. A job's options follow from its number. */
import type { Queue } from '../../../src/client/connect.ts';

const JOB_BYTES = 200;
const PRIORITIES = 10;
const JOBS_PER_KEY = 25;
const BULK = 2000;
const BULKS_IN_FLIGHT = 2;

function mix(number: number): number {
  const mixed = Math.imul(number ^ (number >>> 15), 0x2c1b3c6d);
  return Math.imul(mixed ^ (mixed >>> 13), 0x297a2d39) >>> 8;
}

export class Jobs {
  /** Sent before the drain. Every second one has a key, and every fifth a delay. */
  readonly backlog: number;
  /** With those that are sent after the partition is added. They have no key, because the new partition moves keys. */
  readonly total: number;
  sent = 0;
  done = 0;
  repeated = 0;
  outOfOrder = 0;
  readonly #keys: number;
  readonly #seen: Uint8Array;
  /** By key. */
  readonly #next: Uint8Array;

  constructor(backlog: number) {
    this.backlog = backlog;
    this.total = backlog + Math.ceil(backlog / 100);
    this.#keys = Math.ceil(backlog / 2 / JOBS_PER_KEY);
    this.#seen = new Uint8Array(this.total);
    this.#next = new Uint8Array(this.#keys);
  }

  async sendUpTo(queue: Queue, end: number): Promise<void> {
    let next = this.sent;
    const sender = async (): Promise<void> => {
      while (next < end) {
        const bulk = Array.from({ length: Math.min(BULK, end - next) }, () => this.#job(next++));
        await queue.sendBulk(bulk);
        this.sent += bulk.length;
      }
    };
    await Promise.all(Array.from({ length: BULKS_IN_FLIGHT }, sender));
  }

  /** The last job of a key may come again, but no earlier one. */
  onDelivery(value: Buffer): void {
    const number = value.readUInt32BE(0);
    const isRepeat = this.#seen[number] === 1;
    this.#seen[number] = 1;
    if (isRepeat) this.repeated += 1;
    else this.done += 1;
    const key = this.#keyOf(number);
    if (key === null) return;
    const next = Math.floor(number / 2 / this.#keys) + 1;
    if (this.#next[key] !== (isRepeat ? next : next - 1)) this.outOfOrder += 1;
    this.#next[key] = next;
  }

  #keyOf(number: number): number | null {
    return number < this.backlog && number % 2 === 0 ? (number / 2) % this.#keys : null;
  }

  #job(number: number): Parameters<Queue['sendBulk']>[0][number] {
    const value = Buffer.allocUnsafe(JOB_BYTES).fill('x');
    value.writeUInt32BE(number);
    const key = this.#keyOf(number);
    const options = { priority: mix(number) % PRIORITIES, key: key === null ? null : `k${key}` };
    if (number >= this.backlog || number % 5 !== 0) return { value, options };
    // Up to 100 s among five million, so that the last job to become due does not prolong the drain.
    return { value, options: { ...options, delay: 1 + (mix(~number) % Math.ceil(this.backlog / 50)) } };
  }
}
