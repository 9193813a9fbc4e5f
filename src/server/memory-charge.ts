/** The session memory of a part of a connection that can end on its own, such as an AMQP channel. */
import type { ClientConnection } from './connection.ts';

/** Heap memory of a consumer, and of an unacknowledged delivery, in the adapter and the queue service. */
export const CONSUMER_BYTES = 12 << 10;
export const UNACKNOWLEDGED_BYTES = 288;

export function noSessionMemory(what: string): string {
  return `no memory for ${what}: open transactions, consumers and unacknowledged messages fill their share of memory.budget.bytes`;
}

export class MemoryCharge {
  readonly #connection: Pick<ClientConnection, 'retain' | 'unretain'>;
  #bytes = 0;
  #overdraft = 0;

  constructor(connection: Pick<ClientConnection, 'retain' | 'unretain'>) {
    this.#connection = connection;
  }

  /** True: stop deliveries until a `remove` has ended it. */
  get isOverdrawn(): boolean {
    return this.#overdraft > 0;
  }

  /** False: it does not fit, so refuse the request. */
  add(bytes: number): boolean {
    if (!this.#connection.retain(bytes)) return false;
    this.#bytes += bytes;
    return true;
  }

  /** For deliveries, which can no longer be refused. */
  force(bytes: number): void {
    if (!this.add(bytes)) this.#overdraft += bytes;
  }

  /** Frees at most what is charged, so it is harmless after `clear`. */
  remove(bytes: number): void {
    const repaid = Math.min(bytes, this.#overdraft);
    const freed = Math.min(bytes - repaid, this.#bytes);
    this.#overdraft -= repaid;
    this.#bytes -= freed;
    if (freed > 0) this.#connection.unretain(freed);
    if (this.#overdraft > 0 && this.add(this.#overdraft)) this.#overdraft = 0;
  }

  clear(): void {
    this.remove(Infinity);
  }
}
