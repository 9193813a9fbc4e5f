/** State besides the unfinished messages that needs a part of a queue's log. The reclaimer asks each before it moves the log start. */
import type { PartitionLeader } from './partition-leader.ts';

export interface Retainer {
  /** The lowest offset that it still needs; Infinity if there is none. */
  neededFrom(): number;
  /** About how many bytes of the log it needs. They do not count as finished. */
  bytes(): number;
  /**
   * Appends some of what it needs below `end` again, and resolves once that is committed. False: it made no progress.
   * A retainer without this method holds the log start back.
   */
  repeat?(end: number): Promise<boolean>;
}

const WAIT_SHOWN_MS = 3000;

/** Copies stop at the disk reserve. Only those under a loan may use it, and a small one that is the last before a segment is deleted. */
export function mayCopy(leader: PartitionLeader, bytes: number, isLast: boolean): boolean {
  const { replica } = leader.partition;
  if (replica.refusal('copy', bytes) === null) return true;
  if (!isLast && replica.refusal('decision', bytes) === null && replica.log.space.borrow(leader, bytes)) return true;
  if (isLast) leader.useFloor();
  else replica.log.space.noteWaiting('reclaim', Infinity, WAIT_SHOWN_MS);
  return isLast;
}
