/**
 * Reading a segment batch by batch, in pieces of a pooled buffer, every CRC checked.
 *
 * ```
 *  file  ….|batch|batch|bat…          buffer: read at `position`, batches walked, the broken last one read again
 * ```
 */
import { assert } from '../../raft/index.ts';
import { BATCH_HEADER_BYTES, checksum, invalidBatchHeader, readBatchHeader, UNCOVERED_BYTES } from './batch-header.ts';
import type { BatchHeader } from './batch-header.ts';
import { scanBatch } from './batch-scan.ts';
import type { FoundBatch } from './batch-scan.ts';
import type { Pending } from '../disk.ts';
import type { BufferPool } from './buffer-pool.ts';
import type { FileCache } from './file-cache.ts';

/** Why a walk ended: at `to`, because the visitor said so, or at bytes that are no batch. */
export type WalkEnd =
  | { readonly kind: 'end' }
  | { readonly kind: 'stopped' }
  /** `torn`: the bytes end within a batch. */
  | { readonly kind: 'bad'; readonly position: number; readonly reason: string; readonly torn: boolean };

export interface WalkPorts {
  readonly files: FileCache;
  readonly buffers: BufferPool;
}

/** Sees one batch: where it lies in the file, and in `source` at `at`. Answers whether to go on. */
export type BatchVisitor = (batch: FoundBatch, source: Buffer, at: number) => boolean | Promise<boolean>;

/** Called after each piece that was read and visited; the next one is not read before what it answers. */
export type Pace = (bytes: number) => Pending;

/**
 * Walks over the batches of `path` from byte `from` (the beginning of a batch) to byte `to`.
 * `source` is only valid within a visit. Rejects with the disk's error.
 */
export async function walkBatches(
  ports: WalkPorts,
  path: string,
  from: number,
  to: number,
  visit: BatchVisitor,
  pace: Pace | null = null,
): Promise<WalkEnd> {
  assert(from <= to, () => `a walk must not begin at ${from}, behind its end ${to}`);
  const open = await ports.files.use(path, 'write');
  let buffer = ports.buffers.take(BATCH_HEADER_BYTES, to - from);
  let position = from;
  try {
    while (position < to) {
      const wanted = Math.min(buffer.length, to - position);
      const got = await open.file.read(buffer.subarray(0, wanted), position);
      let at = 0;
      let needed = 0;
      while (at < got) {
        const step = scanBatch(buffer, at, got);
        if (step.kind === 'bad') return { kind: 'bad', position: position + at, reason: step.reason, torn: false };
        if (step.kind === 'short') {
          needed = step.bytes;
          break;
        }
        const goesOn = visit({ header: step.header, position: position + at }, buffer, at);
        if (!(typeof goesOn === 'boolean' ? goesOn : await goesOn)) return { kind: 'stopped' };
        at += step.header.bytes;
      }
      position += at;
      if (pace !== null) await pace(at);
      if (position >= to) break;
      if (got < wanted || position + needed > to)
        return { kind: 'bad', position, reason: 'the last batch is incomplete', torn: true };
      if (needed > buffer.length) {
        ports.buffers.give(buffer);
        buffer = ports.buffers.take(needed);
      }
    }
    return { kind: 'end' };
  } finally {
    ports.buffers.give(buffer);
    open.release();
  }
}

const SEARCH_BYTES = 256 * 1024;

/**
 * Whether the batch at byte `from` is whole, though its length leads behind the end of the file: that is damaged then.
 * The CRC, which does not cover it, is right where the next batch begins, or at the end. Each byte is summed once, whatever a
 * client has written there. Rejects with the disk's error.
 */
export async function hasWrongLength(ports: WalkPorts, path: string, from: number): Promise<boolean> {
  const open = await ports.files.use(path, 'write');
  const buffer = ports.buffers.take(SEARCH_BYTES);
  let head: BatchHeader | null = null;
  let sum = 0;
  try {
    for (let position = from; ;) {
      const got = await open.file.read(buffer, position);
      if (head === null && got < BATCH_HEADER_BYTES) return false;
      head ??= readBatchHeader(buffer, 0);
      let summed = position === from ? UNCOVERED_BYTES : 0;
      let at = summed;
      for (; got - at >= BATCH_HEADER_BYTES; at += 1) {
        if (!mayBegin(buffer, at, head.end)) continue;
        sum = checksum(buffer.subarray(summed, at), sum);
        if (sum === head.crc) return true;
        summed = at;
      }
      if (got < buffer.length) return checksum(buffer.subarray(summed, got), sum) === head.crc;
      sum = checksum(buffer.subarray(summed, at), sum);
      position += at;
    }
  } finally {
    ports.buffers.give(buffer);
    open.release();
  }
}

/** Most bytes are refused by their magic, most others by their base offset: it lies less than a segment behind. */
function mayBegin(source: Buffer, at: number, base: number): boolean {
  if (source[at + 16] !== 2 || invalidBatchHeader(source, at) !== null) return false;
  const found = readBatchHeader(source, at).base;
  return found >= base && found - base <= 0x7fff_ffff;
}
