/**
 * After a failed sync, the page cache may show bytes that never reach the disk, and the next sync reports success. Writing them
 * again makes that sync cover them. What the cache has lost by then fails the scan that follows, as after a power loss.
 */
import type { Offset } from '../../../raft/index.ts';
import type { SegmentSet } from '../../segment/segment-set.ts';
import { segmentFileName } from '../../segment/segment-name.ts';

const PIECE_BYTES = 1024 * 1024;

/** Rewrites what follows the set's end: the rest of its last file, and the files `bases`. */
export async function rewriteUnsynced(set: SegmentSet, bases: readonly Offset[]): Promise<void> {
  const last = set.segments.at(-1);
  if (last?.isDoubted === false) await rewrite(set, last.path, last.bytes);
  for (const base of bases) await rewrite(set, `${set.directory}/${segmentFileName(base, 'log')}`, 0);
}

async function rewrite({ ports }: SegmentSet, path: string, from: number): Promise<void> {
  const open = await ports.files.use(path, 'write');
  try {
    const size = await open.file.size();
    for (let at = from; at < size; at += PIECE_BYTES) {
      const piece = Buffer.allocUnsafe(Math.min(PIECE_BYTES, size - at));
      const length = await open.file.read(piece, at);
      open.dirty = true;
      await open.file.write([piece.subarray(0, length)], at);
    }
  } finally {
    open.release();
  }
}
