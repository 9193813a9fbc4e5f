/** The text of an event's `position`: the topic's id, and a cursor for each partition. */
import { EVENT_LIMITS, isEventCursor } from '../../../message/index.ts';
import type { EventCursor } from '../../../message/index.ts';
import { invalid, text } from '../arguments.ts';

export interface EventPosition {
  readonly topicId: string;
  readonly cursors: readonly EventCursor[];
}

const FORM = /^e1:[\w-]{1,36}(?::\d+\.\d+\.-?\d+\.-?\d+)+$/;

const cursorsText = (cursors: readonly EventCursor[]): string => cursors.map((each) => `:${each.join('.')}`).join('');

/** Gives the positions that differ from this one only in one partition. */
export function positionsIn({ topicId, cursors }: EventPosition, partition: number): (cursor: EventCursor) => string {
  const before = `e1:${topicId}${cursorsText(cursors.slice(0, partition))}`;
  const after = cursorsText(cursors.slice(partition + 1));
  return (cursor) => before + cursorsText([cursor]) + after;
}

export function parsePosition(value: unknown): EventPosition {
  const position = text('from', value);
  const [, topicId = '', ...parts] = position.split(':');
  const cursors = parts.map((part): unknown => part.split('.').map(Number));
  if (parts.length > EVENT_LIMITS.partitions || !FORM.test(position) || !cursors.every(isEventCursor))
    throw invalid('from', 'the position of an event', value);
  return { topicId, cursors };
}
