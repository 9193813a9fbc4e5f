/**
 * How a half message is stored: in its producer group's internal queue, with its target in a header.
 *
 * The message's own headers get a prefix, so that its delay or TTL applies in the target and not to the check-backs.
 */
import type { RecordHeader } from '../../../storage/batch/index.ts';
import { haveSameOrigin, metadataClock } from '../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import { HEADERS, headerText, textHeader } from '../../message/index.ts';

const PREFIX = '.';

export interface HalfMessage {
  readonly topic: string;
  readonly partition: number | null;
  /** The topic's id, and a metadata clock at which it existed. Null if a stored record has none. */
  readonly instance: { readonly id: string; readonly clock: number } | null;
  readonly headers: readonly RecordHeader[];
}

export function wrapHalf({ topic, partition, instance, headers }: HalfMessage): readonly RecordHeader[] {
  const place = partition === null ? topic : `${topic}:${partition}`;
  return [
    textHeader(HEADERS.halfTarget, instance === null ? place : `${place} ${instance.id} ${instance.clock}`),
    ...headers.map(({ key, value }) => ({ key: PREFIX + key, value })),
  ];
}

export function unwrapHalf(stored: readonly RecordHeader[]): HalfMessage | null {
  const [, topic, partition, id, clock] =
    /^([^: ]+)(?::(\d{1,9}))?(?: (\S+) (\d+))?$/.exec(headerText(stored, HEADERS.halfTarget) ?? '') ?? [];
  if (topic === undefined) return null;
  const headers = stored.flatMap(({ key, value }) =>
    key.startsWith(PREFIX) ? [{ key: key.slice(PREFIX.length), value }] : [],
  );
  const instance = id === undefined ? null : { id, clock: Number(clock) };
  return { topic, instance, partition: partition === undefined ? null : Number(partition), headers };
}

/** Whether its topic was deleted, even if another has the name now. An image from before the prepare cannot tell. */
export function isOrphanedHalf(image: MetadataImage, half: HalfMessage | null): boolean {
  if (!half?.instance || metadataClock(image) < half.instance.clock) return false;
  return !haveSameOrigin(half.instance.id, image.topicsByName.get(half.topic)?.id ?? '');
}
