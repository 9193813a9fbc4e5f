/** Received bytes that are not parsed yet, as one buffer. Appending takes amortised linear time, and never changes a returned view. */
const EMPTY = Buffer.alloc(0);

export class ByteQueue {
  #buffer: Buffer = EMPTY;
  #start = 0;
  #end = 0;

  get length(): number {
    return this.#end - this.#start;
  }

  push(chunk: Buffer): void {
    if (this.length === 0) {
      [this.#buffer, this.#start, this.#end] = [chunk, 0, chunk.length];
      return;
    }
    if (this.#end + chunk.length > this.#buffer.length) {
      const grown = Buffer.allocUnsafe(2 * this.length + chunk.length);
      this.#end = this.#buffer.copy(grown, 0, this.#start, this.#end);
      [this.#buffer, this.#start] = [grown, 0];
    }
    this.#end += chunk.copy(this.#buffer, this.#end);
  }

  view(): Buffer {
    return this.#buffer.subarray(this.#start, this.#end);
  }

  skip(count: number): void {
    this.#start += count;
    if (this.length === 0) [this.#buffer, this.#start, this.#end] = [EMPTY, 0, 0];
  }
}
