/**
 * What one stream, from a leader to a follower, may send beyond its rate: as much as was appended to its own log meanwhile.
 * A copy therefore gains on a log that grows faster than the rate.
 */
const CREDIT_BYTES_MAX = 1 << 30;

export class WriteCredit {
  readonly #logBytes: () => number;
  #collectedUpTo: number;
  #bytes = 0;
  #largestSend = 0;

  constructor(logBytes: () => number) {
    this.#logBytes = logBytes;
    this.#collectedUpTo = logBytes();
  }

  /** Adds the log's growth since the last call. */
  collect(): void {
    const size = this.#logBytes();
    this.#bytes = Math.min(CREDIT_BYTES_MAX, this.#bytes + Math.max(0, size - this.#collectedUpTo));
    this.#collectedUpTo = size;
  }

  /** A single batch may exceed `bytesMax`, so the credit must also cover the largest send so far. */
  covers(bytesMax: number): boolean {
    return this.#bytes >= Math.max(bytesMax, this.#largestSend);
  }

  /** Returns how much of the send the credit has paid for. */
  onSent(bytes: number, isOnCredit: boolean): number {
    const paid = isOnCredit ? Math.min(bytes, this.#bytes) : 0;
    this.#bytes -= paid;
    this.#largestSend = Math.max(this.#largestSend, bytes);
    return paid;
  }
}
