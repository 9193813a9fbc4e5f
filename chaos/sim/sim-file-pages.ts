/** Zero-copy reads of a simulated file. A send is a disk read, with its latency, stalls and faults. */
import { assert } from '../../raft/index.ts';
import { DiskError } from '../../storage/index.ts';
import type { FilePages, SocketSink } from '../../storage/index.ts';
import type { SimFile } from './disk-tree.ts';
import type { DiskDesk } from './disk-work.ts';

export interface SimSink extends SocketSink {
  /** How many of the bytes the socket has taken. Null: it is closed. */
  take(bytes: Uint8Array): number | null;
}

export class SimFilePages implements FilePages {
  readonly sendBytesMin: number;
  readonly #port: DiskDesk;
  readonly #path: string;
  readonly #file: SimFile;
  readonly #damages: number;
  #from = 0;
  #end = 0;
  #isRetired = false;
  #sends = 0;

  constructor(port: DiskDesk, path: string, file: SimFile) {
    this.sendBytesMin = port.disk.sendBytesMin;
    this.#port = port;
    this.#path = path;
    this.#file = file;
    this.#damages = port.disk.damages;
  }

  areIntact(position: number, length: number): boolean {
    const { disk } = this.#port;
    // Damage reaches a real page cache only through an eviction or another process.
    if (this.#isRetired || disk.damages !== this.#damages) return false;
    if (disk.evictionOneIn > 0 && disk.chance.below(disk.evictionOneIn) === 0) return false;
    return position >= this.#from && position + length <= this.#end;
  }

  async send(sink: SocketSink, position: number, length: number): Promise<number | null> {
    const { disk, life } = this.#port;
    assert(!this.#isRetired, () => `${this.#path} is sent after it was truncated or closed`);
    life.note('disk-read', this.#file.id, position);
    const apply = (): number | null => {
      if (this.#isRetired || disk.damages !== this.#damages || this.#file.isUnreadable(position, length)) return null;
      const sent = (sink as SimSink).take(Buffer.from(this.#file.cache.view().subarray(position, position + length)));
      disk.sentBytes += sent ?? 0;
      return sent;
    };
    this.#sends += 1;
    try {
      return await this.#port.run({ operation: 'read', path: this.#path, latency: disk.latencies.read, apply });
    } catch (error) {
      if (error instanceof DiskError) return null;
      throw error;
    } finally {
      this.#sends -= 1;
    }
  }

  onWrite(position: number, length: number, isUncached: boolean): void {
    if (position !== this.#end) this.#from = position;
    this.#end = position + length;
    if (isUncached) this.#from = this.#end;
  }

  onTruncate(): void {
    this.#isRetired ||= this.#end > 0;
  }

  onClose(): void {
    assert(this.#sends === 0, () => `${this.#path} is closed while a send is in flight`);
    this.#isRetired = true;
  }
}
