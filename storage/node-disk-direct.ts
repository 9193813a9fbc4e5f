/**
 * Writes that bypass the page cache, with Linux's `O_DIRECT`.
 *
 * ```
 *  … acknowledged bytes │ head │ whole blocks, copied to aligned memory and written directly │ rest │
 * ```
 * The caller writes the head and the rest through the page cache. So a direct write never touches a block that holds older bytes,
 * and the file gets no padding. It is durable only after `fdatasync`, like any other write.
 */
import { closeSync, constants, openSync, statfsSync, write } from 'node:fs';

declare const WebAssembly: {
  readonly Memory: new (pages: { initial: number; maximum: number }) => { readonly buffer: ArrayBuffer };
};

export const DIRECT_BLOCK_BYTES = 4096;
/** Below this, two more requests to the disk cost more than the page cache. */
export const DIRECT_BYTES_MIN = 256 * 1024;

const WASM_PAGE_BYTES = 64 * 1024;
const STAGE_BYTES = 2 << 20;
/** As many as the thread pool runs at once. */
const STAGES = 4;
/** ext4 and XFS. Others, such as btrfs and NFS, may not keep direct and buffered writes of one file coherent. */
export const DIRECT_FILE_SYSTEMS = [0xef53, 0x5846_5342];

/** One per disk. */
export class DirectWriter {
  #isAvailable = process.platform === 'linux';
  /** The aligned buffers that are not in use. */
  #stages: Uint8Array[] | null = null;

  get isAvailable(): boolean {
    return this.#isAvailable;
  }

  /**
   * Writes whole blocks from the start of `buffers` at the aligned `position`, and resolves to their bytes. 0: write through the
   * page cache instead. Rejects with the disk's error.
   */
  async write(descriptor: number, buffers: readonly Uint8Array[], position: number): Promise<number> {
    const opened = this.#open(descriptor);
    if (opened === null) return 0;
    const { direct, stage } = opened;
    const length = fill(stage, buffers);
    try {
      return await new Promise<number>((resolve, reject) => {
        write(direct, stage, 0, length - (length % DIRECT_BLOCK_BYTES), position, (error, written) => {
          if (error === null) return resolve(written);
          if (error.code !== 'EINVAL') return reject(error);
          // The device has larger blocks.
          this.#isAvailable = false;
          resolve(0);
        });
      });
    } finally {
      this.#stages?.push(stage);
      closeSync(direct);
    }
  }

  #open(descriptor: number): { readonly direct: number; readonly stage: Uint8Array } | null {
    const path = descriptorPath(descriptor);
    try {
      if (this.#stages === null) this.#isAvailable = DIRECT_FILE_SYSTEMS.includes(statfsSync(path).type);
      if (!this.#isAvailable) return null;
      this.#stages ??= alignedStages();
      const stage = this.#stages.at(-1);
      if (stage === undefined) return null;
      const direct = openSync(path, constants.O_WRONLY | constants.O_DIRECT);
      this.#stages.pop();
      return { direct, stage };
    } catch (error) {
      // No WebAssembly, no /proc, or a file system without O_DIRECT. The buffered write reports any fault of the disk.
      const { code } = error as NodeJS.ErrnoException;
      if (code !== 'EMFILE' && code !== 'ENFILE') this.#isAvailable = false;
      return null;
    }
  }
}

/** Names the open file even if it has been renamed or removed. */
export function descriptorPath(descriptor: number): string {
  return `/proc/self/fd/${descriptor}`;
}

/** At least `bytes`. Unlike a Buffer, WebAssembly's memory starts at a page. */
export function alignedMemory(bytes: number): ArrayBuffer {
  const pages = Math.ceil(bytes / WASM_PAGE_BYTES);
  return new WebAssembly.Memory({ initial: pages, maximum: pages }).buffer;
}

function alignedStages(): Uint8Array[] {
  const buffer = alignedMemory(STAGES * STAGE_BYTES);
  return Array.from({ length: STAGES }, (_, index) => new Uint8Array(buffer, index * STAGE_BYTES, STAGE_BYTES));
}

/** Copies as much of `buffers` as fits, and returns that length. */
function fill(target: Uint8Array, buffers: readonly Uint8Array[]): number {
  let filled = 0;
  for (const buffer of buffers) {
    if (filled === target.length) break;
    const part = buffer.subarray(0, target.length - filled);
    target.set(part, filled);
    filled += part.length;
  }
  return filled;
}
