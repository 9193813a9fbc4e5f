/**
 * How a half message is stored: in its producer group's internal queue, with its target in a header.
 *
 * The message's own headers get a prefix, so that its delay or TTL applies in the target and not to the check-backs.
 */
import type { RecordHeader } from '../../../storage/batch/index.ts';
import { HEADERS, headerText, textHeader } from '../../message/index.ts';

const PREFIX = '.';

export interface HalfMessage {
  readonly topic: string;
  readonly partition: number | null;
  readonly headers: readonly RecordHeader[];
}

export function wrapHalf({ topic, partition, headers }: HalfMessage): readonly RecordHeader[] {
  return [
    textHeader(HEADERS.halfTarget, partition === null ? topic : `${topic}:${partition}`),
    ...headers.map(({ key, value }) => ({ key: PREFIX + key, value })),
  ];
}

export function unwrapHalf(stored: readonly RecordHeader[]): HalfMessage | null {
  const [, topic, partition] = /^([^:]+)(?::(\d{1,9}))?$/.exec(headerText(stored, HEADERS.halfTarget) ?? '') ?? [];
  if (topic === undefined) return null;
  const headers = stored.flatMap(({ key, value }) =>
    key.startsWith(PREFIX) ? [{ key: key.slice(PREFIX.length), value }] : [],
  );
  return { topic, partition: partition === undefined ? null : Number(partition), headers };
}
