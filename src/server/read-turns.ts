/** Starts reads only while the node has memory for their responses. Readers take turns, so one with many reads cannot starve the others. */
import { millis } from '../../raft/index.ts';
import type { Clock } from '../platform/ports/index.ts';
import { queueError } from '../queue/service/index.ts';
import type { QueueError } from '../queue/service/index.ts';

/** A read that takes longer waits for a leader. It holds no messages yet, and must not hold up the reads of other partitions. */
const TURN = millis(1000);
const CLOSED = queueError('unavailable', 'the connection has closed');

export interface Reader {
  readonly isClosed: boolean;
  /** The connection calls {@link ReadTurns.advance} when congestion ends and when it closes. Call it for any other change. */
  mayRead(): boolean;
}

export class ReadTurns {
  readonly #clock: Clock;
  readonly #room: () => number;
  /** The reader that has waited longest is first. */
  readonly #waiting = new Map<Reader, { readonly bytes: number; readonly start: () => void }[]>();
  #reserved = 0;

  /** @param room the bytes that are left for responses */
  constructor(clock: Clock, room: () => number) {
    this.#clock = clock;
    this.#room = room;
  }

  /** `bytes` stay reserved until the end of the event-loop turn in which `read` finishes. Write the response before that. */
  async run<Result>(reader: Reader, bytes: number, read: () => Promise<Result>): Promise<Result | QueueError> {
    await new Promise<void>((start) => {
      const reads = this.#waiting.get(reader) ?? [];
      reads.push({ bytes, start });
      this.#waiting.set(reader, reads);
      this.advance();
    });
    let reserved = bytes;
    const release = (): void => {
      timer.cancel();
      this.#reserved -= reserved;
      reserved = 0;
      this.advance();
    };
    const timer = this.#clock.setTimer(TURN, release);
    const result = reader.isClosed ? CLOSED : await read();
    this.#clock.defer(release);
    return result;
  }

  advance(): void {
    for (const [reader, reads] of this.#waiting) {
      if (this.#reserved > 0 && this.#reserved >= this.#room()) return;
      if (!reader.isClosed && !reader.mayRead()) continue;
      this.#waiting.delete(reader);
      for (const { bytes, start } of reads.splice(0, reader.isClosed ? reads.length : 1)) {
        this.#reserved += bytes;
        start();
      }
      if (reads.length > 0) this.#waiting.set(reader, reads);
    }
  }
}
