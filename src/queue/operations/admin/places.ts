/** Where the jobs of a state are kept, and the cursors that name a place among them. */
import { queueMode } from '../../../cluster/metadata/index.ts';
import type { Topic } from '../../../cluster/metadata/index.ts';
import { hasFields, isCount } from '../../../replication/rpc/index.ts';
import type { RequestCheck } from '../../../replication/rpc/index.ts';
import { QUEUE_GROUP, subscriptionPolicy } from '../../engine/index.ts';
import type { PagePosition } from '../../engine/index.ts';
import { mapResult, ok, queueError } from '../../service/index.ts';
import type { PeekedMessage, Result } from '../../service/index.ts';
import type { BrowseOptions } from '../browse.ts';
import type { Call } from '../operation.ts';
import { isPosition } from './leader-calls.ts';
import type { AdminCalls } from './leader-calls.ts';

export interface Place {
  /** Of the queue itself, or of a dead-letter queue. */
  readonly topicId: string;
  readonly partition: number;
  readonly position: PagePosition;
}

export const BAD_CURSOR = queueError('invalid', 'cursor must be the one that the previous call returned');
/** Of 1,000 dead letters each. */
const LETTER_SCANS_MAX = 5;

export const isPlace = hasFields({ topicId: (id) => typeof id === 'string', partition: isCount, position: isPosition });

export function encodeCursor({ topic }: Call, fields: object): string {
  return `${topic.id},${Buffer.from(JSON.stringify(fields)).toString('base64url')}`;
}

export function decodeCursor<Fields>({ topic }: Call, cursor: string, isValid: RequestCheck): Result<Fields> {
  const [topicId, text = ''] = cursor.split(',', 2);
  let fields: unknown;
  try {
    fields = JSON.parse(Buffer.from(text, 'base64url').toString());
  } catch {
    return BAD_CURSOR;
  }
  if (!isValid(fields)) return BAD_CURSOR;
  return topicId === topic.id
    ? ok(fields as Fields)
    : queueError('conflict', `the cursor is of another queue, or ${topic.name} was deleted and created again`);
}

/** Those that exist. The caller needs `action` on each. */
export function deadLetterQueues(
  { context, topic, group, access }: Call,
  action: 'read' | 'delete',
): Result<readonly Topic[]> {
  const image = context.image();
  const names = [
    ...(context.exchangeTargets(topic.name) ?? []),
    subscriptionPolicy(image, topic, group).deadLetterTopic,
  ];
  const found = [...new Set(names)].flatMap((name) =>
    name === topic.name ? [] : (image.topicsByName.get(name) ?? []),
  );
  if (found.some(({ name }) => access?.denies(action, 'topic', name) === true))
    return queueError('denied', `not authorized to ${action} the dead-letter queue of ${topic.name}`);
  const plain = found.find((each) => queueMode(each) !== 'queue');
  return plain === undefined
    ? ok(found)
    : queueError(
        'conflict',
        `the dead letters of ${topic.name} go to ${plain.name}, which is not a queue: consume that topic`,
      );
}

/** The topics that keep the jobs of a state. Failed jobs are dead letters, unless the queue drops those. */
export function keepersOf(call: Call, state: string, action: 'read' | 'delete'): Result<readonly Topic[]> {
  const { context, topic, group } = call;
  if (state !== 'failed') return ok([topic]);
  const own = subscriptionPolicy(context.image(), topic, group).deadLetter === 'drop' ? [topic] : [];
  return mapResult(deadLetterQueues(call, action), (queues) => [...own, ...queues]);
}

export function startOf(keeper: Topic | undefined): Place | null {
  return keeper === undefined ? null : { topicId: keeper.id, partition: 0, position: [] };
}

export function keeperAt(keepers: readonly Topic[], { topicId }: Pick<Place, 'topicId'>): Result<Topic> {
  const keeper = keepers.find(({ id }) => id === topicId);
  return keeper === undefined
    ? queueError('conflict', 'the dead-letter queue was changed or deleted meanwhile: start again without a cursor')
    : ok(keeper);
}

/** What follows a call to one of the queue's own partitions, which ended at `position`. Null at the end. */
export function placeAfter(keepers: readonly Topic[], place: Place, position: PagePosition | null): Place | null {
  if (position !== null) return { ...place, position };
  const at = keepers.findIndex(({ id }) => id === place.topicId);
  const partition = place.partition + 1;
  return partition < (keepers[at]?.partitions.length ?? 0)
    ? { ...place, partition, position: [] }
    : startOf(keepers[at + 1]);
}

export interface LetterPage {
  readonly queue: Topic;
  readonly letters: readonly PeekedMessage[];
  readonly next: Place | null;
}

/** The caller's own dead letters, from a place in one of `keepers`. Those that are being redriven have left already. */
export async function letterPage(
  { topic, group }: Call,
  { browser }: AdminCalls,
  keepers: readonly Topic[],
  place: Place,
  options: Pick<BrowseOptions, 'max' | 'tag' | 'origins' | 'appendedBefore'>,
): Promise<Result<LetterPage>> {
  const keeper = keeperAt(keepers, place);
  if (keeper.kind === 'error') return keeper;
  const queue = keeper.value;
  const deadLetters = { topic: topic.name, ...(group !== QUEUE_GROUP && { group }) };
  const from = { partition: place.partition, offset: Math.floor(place.position[0] ?? 0) };
  const page = await browser.page(
    { topic: queue, group: QUEUE_GROUP },
    { ...options, deadLetters, from },
    LETTER_SCANS_MAX,
  );
  return mapResult(page, ({ messages, next }) => ({
    queue,
    letters: messages.filter(({ state }) => state !== 'forwarding'),
    next:
      next === null
        ? startOf(keepers[keepers.indexOf(queue) + 1])
        : { topicId: queue.id, partition: next.partition, position: [next.offset] },
  }));
}
