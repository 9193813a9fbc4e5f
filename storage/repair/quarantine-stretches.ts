/** Copies the bytes that a rewrite of a segment would lose to the quarantine. */
import { DiskError } from '../disk.ts';
import { FileWindow, salvageInto } from '../segment/file-window.ts';
import { segmentFileName } from '../segment/segment-name.ts';
import type { Segment, SegmentHole } from '../segment/segment.ts';
import type { RepairedLog } from './repaired-log.ts';

export type ByteRange = Pick<SegmentHole, 'base' | 'from' | 'to'>;

/**
 * Makes one entry, with a file for each range in `givenUp`. A foreign file, or one that is longer than recorded, may be a restored
 * earlier version with the only copy of a batch, and is copied whole. So is any file with `needsWhole`. Rejects
 * with a {@link DiskError} if there is no space.
 */
export async function quarantineStretches(
  { environment, log }: RepairedLog,
  segment: Segment,
  givenUp: readonly ByteRange[],
  needsWhole: boolean,
): Promise<void> {
  const name = segment.directory.slice(segment.directory.lastIndexOf('/') + 1);
  const file = await FileWindow.open(environment.ports, segment.path);
  await file.close();
  const isLonger = log.set.hasGaps && file.size > segment.bytes;
  const isWhole = isLonger || needsWhole || segment.holes.some(({ kind }) => kind === 'foreign');
  const stretches = isWhole ? [{ base: segment.base, from: 0, to: file.size }] : givenUp;
  const bytes = stretches.reduce((sum, { from, to }) => sum + Math.max(0, Math.min(to, file.size) - from), 0);
  if (bytes === 0) return;
  const isCopied = await environment.quarantine.copy(name, bytes, async (directory) => {
    for (const stretch of stretches)
      await salvageInto(
        environment.ports,
        segment.path,
        stretch,
        `${directory}/${segmentFileName(stretch.base, 'log')}`,
      );
  });
  if (!isCopied) throw new DiskError('full', segment.path, `no space to quarantine ${bytes} bytes`);
}
