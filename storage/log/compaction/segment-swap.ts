/**
 * Puts a new segment file in the place of its group, for compaction and repair.
 *
 * ```
 *  the file is synced, and its name durable ─▶ the record says `moving` ─▶ rename, the others removed ─▶ the record says nothing moves
 * ```
 * Only then may another file of that name be written. What a crash leaves of the group's other files is in no record, and goes at the
 * next start. On a full disk, the log repeats the work when there is space. A swap that has started then continues at the failed step.
 */
import { offset } from '../../../raft/index.ts';
import type { Offset } from '../../../raft/index.ts';
import { removeIfThere } from '../../segment/remove-file.ts';
import { removeIndex } from '../../segment/segment-index.ts';
import { CLEANED_SUFFIX } from '../../segment/segment-name.ts';
import type { SegmentSet } from '../../segment/segment-set.ts';
import type { Segment } from '../../segment/segment.ts';
import { tombstonesGoneEnd } from '../checkpoint/group-record.ts';
import type { GroupRecord } from '../checkpoint/group-record.ts';
import { moveCleanedList } from './cleaned-files.ts';
import { moved } from './file-moves.ts';
import type { FileMove } from './file-moves.ts';

export interface SwappedLog {
  readonly set: SegmentSet;
  /** As last given to the store. */
  record(): GroupRecord;
  /** Gives it to the store; resolves when it is durable there. `move`: how its segments differ from those before. */
  store(record: GroupRecord, move?: FileMove): Promise<void>;
  /** Runs `action` when nothing else touches the files; false when the log ended before. */
  exclusively(action: () => Promise<void>): Promise<boolean>;
  /** Reads wait until `action` is done; those that run begin anew. */
  whileMoving(action: () => Promise<void>): Promise<void>;
}

/** Neighbours, at least one. */
export type Group = readonly [Segment, ...Segment[]];

export interface Swap {
  readonly group: Group;
  readonly cleaned: Segment;
  /** The new segment may lack records below this offset. */
  readonly end: Offset;
  /** The new segment may lack tombstones and markers below this offset. */
  readonly goneEnd?: number | undefined;
  /** With the new segment, the log has all tombstones and markers from this offset on again. */
  readonly restoredFrom?: number | undefined;
  /** Whether the new file still fits the log. Asked once, when all earlier work on the files is done. */
  readonly mayStart: () => boolean;
  /** Called before the first step and after the last, while reads wait. */
  readonly before?: () => void;
  readonly after?: () => void;
}

type Step = () => Promise<unknown> | void;

/** Removes the files of a replacement that is not used. */
export async function removeRest(set: SegmentSet, cleaned: Segment): Promise<void> {
  await removeIfThere(set.ports.disk, `${cleaned.path}${CLEANED_SUFFIX}`);
  await set.removeLists(cleaned, CLEANED_SUFFIX);
}

/** False: it could not start, or the log has stopped. */
export async function swapSegments(log: SwappedLog, swap: Swap): Promise<boolean> {
  const steps = stepsOf(log, swap);
  let mayStart: boolean | undefined;
  await log.exclusively(async () => {
    mayStart ??= swap.mayStart();
    if (!mayStart) return removeRest(log.set, swap.cleaned);
    await log.whileMoving(async () => {
      for (; steps.length > 0; steps.shift()) await steps[0]?.();
    });
  });
  return steps.length === 0;
}

/** A step that fails can be repeated. */
function stepsOf(log: SwappedLog, swap: Swap): Step[] {
  const { group, cleaned, end, goneEnd = 0, restoredFrom = Infinity, before, after } = swap;
  const { set } = log;
  const { disk, files } = set.ports;
  return [
    () => {
      before?.();
      const move = { before: group.map((segment) => segment.summary()), after: cleaned.summary() };
      const record = log.record();
      const compactedEnd = offset(Math.max(record.compactedEnd, end));
      const gone = { tombstonesGoneEnd: offset(Math.max(Math.min(tombstonesGoneEnd(record), restoredFrom), goneEnd)) };
      return log.store(
        { ...record, ...gone, segments: moved(record.segments, move), moving: [cleaned.base], compactedEnd },
        move,
      );
    },
    async () => {
      for (const segment of group) {
        segment.removed = true;
        files.forget(segment.path);
      }
      for (const segment of group) await removeIndex(disk, segment);
      await group[0].list?.settled();
      await moveCleanedList(disk, set.directory, cleaned.summary());
      await disk.rename(`${cleaned.path}${CLEANED_SUFFIX}`, cleaned.path);
    },
    async () => {
      for (const segment of group.slice(1)) {
        await set.removeLists(segment);
        await removeIfThere(disk, segment.path);
      }
      await disk.syncDirectory(set.directory);
      set.replace(group, cleaned);
    },
    async () => {
      await log.store({ ...log.record(), moving: [] });
      after?.();
    },
  ];
}
