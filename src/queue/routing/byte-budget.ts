/** Counts the bytes of messages that wait in memory, and tells listeners when to stop reading. */
import type { NewMessage } from '../service/index.ts';

/** Heap that a waiting message and each of its headers take besides their bytes. */
const MESSAGE_OVERHEAD = 384;
const HEADER_OVERHEAD = 160;

export function memoryOf({ key, value, headers = [] }: NewMessage): number {
  let bytes = MESSAGE_OVERHEAD + (key?.length ?? 0) + (value?.length ?? 0);
  for (const header of headers) bytes += HEADER_OVERHEAD + header.key.length + (header.value?.length ?? 0);
  return bytes;
}

const PAUSE_BYTES = 16 << 20;
const BYTES_MAX = 64 << 20;

export class ByteBudget {
  #bytes = 0;
  #room: Promise<void> | null = null;
  #onRoom = (): void => undefined;

  /** False if it is exhausted. */
  take(bytes: number): boolean {
    if (this.#bytes >= BYTES_MAX) return false;
    this.#bytes += bytes;
    return true;
  }

  free(bytes: number): void {
    this.#bytes -= bytes;
    if (this.#room === null || this.#bytes > PAUSE_BYTES / 2) return;
    this.#room = null;
    this.#onRoom();
  }

  backpressure(): Promise<void> | null {
    if (this.#bytes < PAUSE_BYTES) return null;
    this.#room ??= new Promise((resolve) => {
      this.#onRoom = resolve;
    });
    return this.#room;
  }
}
