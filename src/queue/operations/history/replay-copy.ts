/** Decides whether a finished message is replayed, and what its copy looks like. Pure. */
import { HEADERS, REPLAY_HEADER, replayedOffset, resumeJobId, textHeader } from '../../../message/index.ts';
import { QUEUE_GROUP } from '../../engine/index.ts';
import type { Copier } from '../../engine/index.ts';
import { PER_HOP } from '../../forwarding/index.ts';

/** The causes that finish a message without a consumer's verdict. */
const UNHANDLED: readonly string[] = ['purged', 'deleted', 'expired', 'overflow'];
/** A relative TTL starts again. A dead letter keeps its origin, so that it can still be redriven. */
const DROPPED: readonly string[] = [HEADERS.deliverAt, HEADERS.delay, HEADERS.delayLevel, ...PER_HOP];

/** Unless `again`, it skips the copies of an earlier replay that have been handled, so that repeating a replay runs nothing twice. */
export function replayCopier(group: string, again: boolean, wallNow: number): Copier {
  return ({ cause, dueAt, record: { offset, key, value, headers } }) => {
    if (!again && !UNHANDLED.includes(cause) && replayedOffset(headers) !== null) return null;
    const kept = headers.filter((header) => !DROPPED.includes(header.key));
    return {
      key,
      value,
      headers: [
        ...(group === QUEUE_GROUP ? resumeJobId(kept) : kept),
        textHeader(REPLAY_HEADER, offset),
        ...(dueAt > wallNow ? [textHeader(HEADERS.deliverAt, dueAt)] : []),
        ...(group === QUEUE_GROUP ? [] : [textHeader(HEADERS.onlyGroup, group)]),
      ],
    };
  };
}
