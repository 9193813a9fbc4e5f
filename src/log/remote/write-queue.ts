/** A remote client's writes that are in no batch yet. Those of one turn leave together. */
import type { CallOptions } from '../contract.ts';
import { LogError } from '../errors.ts';
import { UserCall } from '../machine/index.ts';
import type { LogClient } from './client.ts';
import { BATCH_BYTES, BATCH_CALLS } from './methods.ts';

export class Write<Content> extends UserCall {
  declare content: Content;
  size = 0;
}

export class WriteQueue<Content> {
  readonly #client: LogClient;
  readonly #flush: () => void;
  /** Calls that have ended stay until they are half of it. */
  #writes: Write<Content>[] = [];
  #ended = 0;
  /** Of all pending writes, sent or not. */
  #bytes = 0;
  #isScheduled = false;

  constructor(client: LogClient, flush: () => void) {
    this.#client = client;
    this.#flush = () => {
      this.#isScheduled = false;
      flush();
    };
    client.listeners.add(() => this.flushSoon());
  }

  get isEmpty(): boolean {
    return this.#writes.every(({ settled }) => settled);
  }

  add(content: Content, size: number, options: CallOptions | undefined): Promise<never> {
    return new Promise((resolve, reject) => {
      const { maxPendingBytes } = this.#client.settings;
      if (this.#bytes > 0 && this.#bytes + size > maxPendingBytes)
        throw new LogError('overloaded', `${this.#bytes} bytes are pending, and maxPendingBytes is ${maxPendingBytes}`);
      const write = new Write<Content>(resolve, reject, options, this.#onEnd);
      write.content = content;
      write.size = size;
      this.#client.admit(write);
      this.#bytes += size;
      this.#writes.push(write);
      this.flushSoon();
    });
  }

  flushSoon(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#client.clock.defer(this.#flush);
  }

  /** The next batch, whose calls count as sent. */
  take(): Write<Content>[] {
    this.#dropEnded();
    let count = 0;
    let room = BATCH_BYTES;
    for (const write of this.#writes) {
      room -= write.size;
      if (count === BATCH_CALLS || (room < 0 && count > 0)) break;
      write.isSent = true;
      count += 1;
    }
    return this.#writes.splice(0, count);
  }

  /** For writes that certainly were not applied. */
  putBack(writes: readonly Write<Content>[]): void {
    const waiting = writes.filter(({ settled }) => !settled);
    for (const write of waiting) write.isSent = false;
    this.#writes = [...waiting, ...this.#writes];
  }

  rejectAll(error: LogError): void {
    for (const write of this.#writes) this.#client.pending.reject(write, error);
  }

  readonly #onEnd = ({ size, isSent }: Write<Content>): void => {
    this.#bytes -= size;
    if (!isSent && 2 * (this.#ended += 1) >= this.#writes.length) this.#dropEnded();
  };

  #dropEnded(): void {
    if (this.#ended > 0) this.#writes = this.#writes.filter(({ settled }) => !settled);
    this.#ended = 0;
  }
}
