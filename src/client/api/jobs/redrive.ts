/** `queue.redrive`: moves dead letters back, whether it is called on their origin or on the queue that holds them. */
import { HEADERS, readConsumerLetter } from '../../../message/index.ts';
import { ClientError } from '../../client-error.ts';
import type { KafkaClient } from '../../kafka-client.ts';
import { MessageAdmin } from '../../queue/message-admin.ts';
import type { SubscriptionCounts } from '../../queue/queue-admin.ts';
import { sourceName } from '../../queue/queue-requests.ts';
import type { QueueSource } from '../../queue/queue-requests.ts';
import { checkFunction, checkOptions, integer, invalid, text } from '../arguments.ts';
import { parseMessageId } from '../message.ts';
import type { MessagePlace } from '../message.ts';
import { peek } from './peek.ts';
import type { RedriveOptions, RedriveResult } from './queue-types.ts';

const STEP_MAX = 1000;
const DEAD_LETTER_CAUSES = ['rejected', 'attempts', 'expired', 'overflow'];

const quoted = (value: string): string => `'${value.replaceAll("'", "''")}'`;

/** A dead-letter queue may be shared with other queues and groups. */
function originFilter({ topic, group }: QueueSource): string {
  const isOfGroup = group === undefined ? 'IS NULL' : `= ${quoted(group)}`;
  return `"${HEADERS.originTopic}" = ${quoted(topic)} AND "${HEADERS.originGroup}" ${isOfGroup}`;
}

/** Null if `source` holds the dead letters itself. Those of a topic's consumer cannot be moved, but must count as skipped. */
export async function holdersFor(
  kafka: KafkaClient,
  source: QueueSource,
  describe: () => Promise<SubscriptionCounts>,
): Promise<readonly string[] | null> {
  const [next] = source.group === undefined ? await peek(kafka, source, { max: 1 }) : [];
  if (next !== undefined && next.deadLetter !== null) return null;
  const queues = deadLetterQueuesOf(source, await describe());
  return queues.length === 0 && next !== undefined && readConsumerLetter(next.rawHeaders) !== null ? null : queues;
}

function deadLetterQueuesOf(
  source: QueueSource,
  { deadLetterQueues, forwarded }: SubscriptionCounts,
): readonly string[] {
  if (deadLetterQueues.length > 0 || !DEAD_LETTER_CAUSES.some((cause) => cause in forwarded)) return deadLetterQueues;
  const why = 'it was deleted, or the user has no permission on it';
  throw new ClientError('refused', `the dead-letter queue of ${sourceName(source)} was not found: ${why}`, {
    code: 'RESOURCE_NOT_FOUND',
  });
}

function placesOf(ids: unknown): readonly MessagePlace[] {
  if (!Array.isArray(ids) || ids.length > STEP_MAX) throw invalid('ids', `an array of at most ${STEP_MAX} ids`, ids);
  return ids.map((id: unknown) => {
    const place = typeof id === 'string' ? parseMessageId(id) : null;
    if (place === null) throw invalid('each of ids', 'the id of a dead letter', id);
    return place;
  });
}

export async function redrive(
  kafka: KafkaClient,
  source: QueueSource,
  findHolders: () => ReturnType<typeof holdersFor>,
  options: RedriveOptions,
): Promise<RedriveResult> {
  checkOptions('redrive', options, ['max', 'ids', 'where', 'onProgress']);
  if (options.onProgress !== undefined) checkFunction('onProgress', options.onProgress);
  const max = options.max === undefined ? Infinity : integer('max', options.max, 1, Number.MAX_SAFE_INTEGER);
  const conditions = options.where === undefined ? [] : [`(${text('where', options.where)})`];
  const places = options.ids === undefined ? undefined : placesOf(options.ids);
  const holders = await findHolders();
  const queues = holders ?? [source.topic];
  const stray = places?.find(({ topic }) => !queues.includes(topic));
  if (stray !== undefined)
    throw new TypeError(
      `ids must name messages of ${queues.join(' or ') || 'a dead-letter queue'}, not of ${stray.topic}; retry() takes a job's own id`,
    );
  const filter = [...(holders === null ? [] : [originFilter(source)]), ...conditions].join(' AND ') || undefined;
  const total = { redriven: 0, skipped: 0 };
  const admin = new MessageAdmin(kafka);
  for (const queue of queues) {
    const only = places?.filter(({ topic }) => topic === queue);
    for (let cursor: string | null = null; total.redriven < max && only?.length !== 0;) {
      const step = { max: Math.min(STEP_MAX, max - total.redriven), only, filter, cursor };
      const progress = await admin.redrive(queue, step);
      total.redriven += progress.redriven;
      total.skipped += progress.skipped;
      cursor = progress.cursor;
      options.onProgress?.({ ...total });
      if (cursor === null) break;
    }
  }
  return total;
}
