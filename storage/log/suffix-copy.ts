/** Copies the end of a log into the quarantine, as segment files, before the log is truncated. */
import { millis, offset } from '../../raft/index.ts';
import type { Offset } from '../../raft/index.ts';
import { syncFault } from '../disk.ts';
import type { BatchHeader } from '../segment/batch-header.ts';
import { salvageInto } from '../segment/file-window.ts';
import { segmentFileName } from '../segment/segment-name.ts';
import { surveySegment } from '../segment/segment-survey.ts';
import type { SegmentSet } from '../segment/segment-set.ts';
import type { Segment } from '../segment/segment.ts';
import type { LogEnvironment } from './log-environment.ts';
import type { LogPipeline } from './write/log-pipeline.ts';

/** While the disk is full: how often to check whether the log was closed, and after how many checks to retry. */
const POLL_INTERVAL = millis(250);
const POLLS_PER_RETRY = 20;

interface CopiedLog {
  readonly set: SegmentSet;
  readonly pipeline: LogPipeline;
  onDiskError(error: unknown): void;
}

/** The bytes of `segment` from `position` on, which begin at offset `base`. */
interface Piece {
  readonly segment: Segment;
  readonly position: number;
  readonly base: Offset;
}

/**
 * Resolves to true when all batches that end above `from` are durable in the quarantine, and to false when the log failed or was
 * closed first. The caller holds back changes to the log meanwhile.
 */
export async function quarantineSuffix(
  { quarantine, clock }: LogEnvironment,
  log: CopiedLog,
  from: Offset,
  isClosed: () => boolean,
): Promise<boolean> {
  const { set, pipeline } = log;
  if ((await pipeline.barrier(() => undefined)) === null) return false;
  try {
    const pieces = await findPieces(set, from);
    const bytes = pieces.reduce((sum, { segment, position }) => sum + segment.bytes - position, 0);
    if (bytes === 0) return true;
    const name = set.directory.slice(set.directory.lastIndexOf('/') + 1);
    const write = async (directory: string): Promise<void> => {
      for (const { segment, position, base } of pieces) {
        const target = `${directory}/${segmentFileName(base, 'log')}`;
        await salvageInto(set.ports, segment.path, { from: position, to: segment.bytes }, target);
      }
    };
    for (let poll = 0; !isClosed(); poll += 1) {
      if (poll % POLLS_PER_RETRY === 0 && (await quarantine.copy(name, bytes, write, { isMove: true }))) return true;
      await new Promise<void>((resolve) => clock.setTimer(POLL_INTERVAL, resolve));
    }
  } catch (error) {
    log.onDiskError(syncFault(error));
  }
  return false;
}

/** A hole that reaches above `from` is copied whole. */
async function findPieces(set: SegmentSet, from: Offset): Promise<readonly Piece[]> {
  const pieces: Piece[] = [];
  for (const segment of set.segments.filter(({ end, bytes }) => end > from && bytes > 0)) {
    const piece = { segment, position: 0, base: segment.base };
    const visit = ({ end, bytes }: BatchHeader, position: number): boolean => {
      if (end <= from) [piece.position, piece.base] = [position + bytes, offset(end)];
      return end < from;
    };
    if (segment.base < from) await surveySegment(set, segment, { from: from - 1, terms: null, visit });
    pieces.push(piece);
  }
  return pieces;
}
