/** Messages that arrive in several transfers. Those of different links may interleave. */
import { keptCopy } from '../../../../storage/batch/index.ts';
import type { ClientConnection } from '../../../server/index.ts';

const PART_BYTES = 128;

/** Those of a connection count as request memory up to the size of one message. Only the client can end the rest. */
export class UnfinishedBytes {
  readonly #connection: ClientConnection;
  readonly #requestBytesMax: number;
  #bytes = 0;

  constructor(connection: ClientConnection, requestBytesMax: number) {
    this.#connection = connection;
    this.#requestBytesMax = requestBytesMax;
  }

  get requestBytes(): number {
    return Math.min(this.#bytes, this.#requestBytesMax);
  }

  /** False: the session memory is full. */
  change(bytes: number): boolean {
    const excess = (total: number): number => Math.max(0, total - this.#requestBytesMax);
    const retained = excess(this.#bytes + bytes) - excess(this.#bytes);
    if (retained < 0) this.#connection.unretain(-retained);
    else if (retained > 0 && !this.#connection.retain(retained)) return false;
    this.#bytes += bytes;
    return true;
  }
}

export class PartialMessage {
  readonly deliveryId: number;
  /** A copy. Nothing else of its transfers is kept, because only the payload is charged. */
  txnId: Buffer | null = null;
  isSettled = false;
  bytes = 0;
  readonly #unfinished: UnfinishedBytes;
  readonly #parts: Buffer[] = [];
  #charged = 0;

  constructor(unfinished: UnfinishedBytes, deliveryId: number) {
    this.#unfinished = unfinished;
    this.deliveryId = deliveryId;
  }

  /** False: there is no memory for it. */
  add(part: Buffer): boolean {
    if (part.length === 0) return true;
    if (!this.#unfinished.change(part.length + PART_BYTES)) return false;
    this.#charged += part.length + PART_BYTES;
    this.bytes += part.length;
    // A view keeps its whole network chunk.
    this.#parts.push(2 * part.length >= part.buffer.byteLength ? part : keptCopy(part));
    return true;
  }

  join(): Buffer {
    return Buffer.concat(this.#parts, this.bytes);
  }

  free(): void {
    this.#unfinished.change(-this.#charged);
    this.#charged = 0;
  }
}
