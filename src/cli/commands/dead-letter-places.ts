/** Decides which queues `dlq show` and `dlq redrive` read, when they are given a dead-letter queue or the queue that fills one. */
import { ClientError, QueueAdmin } from '../../client/index.ts';
import type { QueueDescription, SubscriptionCounts } from '../../client/index.ts';
import { defaultDeadLetterTopic } from '../../cluster/metadata/index.ts';
import { readDeadLetter } from '../../message/index.ts';
import { deadLetterNotes, deadLetterQueuesAmong, queueLabel, queueNames } from '../../operations/index.ts';
import type { QueueNames } from '../../operations/index.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { counted, printable } from '../output.ts';
import { namesOfQueue } from '../stored-names.ts';
import { peekStates } from './queue-messages.ts';
import { requireQueue } from './queue.ts';

export interface Place extends QueueNames {
  readonly name: string;
  /** Null if its leaders did not respond. */
  readonly messages: number | null;
}

export interface Places extends QueueNames {
  readonly queues: readonly Place[];
  /** Only the dead letters from this topic count. Null: the named queue is read itself. */
  readonly origin: string | null;
}

export function placeOf(queue: QueueDescription): Place {
  const counts = queue.mode === 'queue' ? queue.subscriptions[0] : undefined;
  const messages = counts === undefined ? null : counts.ready + counts.delayed + counts.acquired + counts.buried;
  return { name: queue.name, ...namesOfQueue(queue), messages };
}

function subscriptionsOf(
  queue: QueueDescription,
  label: string,
  group: string | undefined,
): readonly SubscriptionCounts[] {
  if (group === undefined) return queue.subscriptions;
  if (queue.mode === 'queue') throw new CliError(EXIT.usage, `${label} is a queue: leave out --group`);
  const found = queue.subscriptions.filter((each) => each.group === group);
  if (found.length > 0) return found;
  throw new CliError(
    EXIT.data,
    `group ${group} has no subscription to ${label}`,
    queue.problem ?? 'see `flotilla queue list`',
  );
}

/** A queue without a leader names no targets. */
function targetsOf(queue: QueueDescription, subscriptions: readonly SubscriptionCounts[]): readonly string[] {
  const configured = (group: string | null): string =>
    queue.configs['queue.dead.letter.topic'] || defaultDeadLetterTopic(queue.name, group ?? '');
  if (subscriptions.length === 0) return [configured(null)];
  return subscriptions.flatMap(({ group, deadLetterQueues }) =>
    deadLetterQueues.length > 0 ? deadLetterQueues : configured(group),
  );
}

/** The existing topics that receive what fails in a queue, or in one of its subscriptions. */
export async function deadLetterTargets(
  { access }: CliContext,
  name: string,
  group: string | undefined,
): Promise<readonly string[]> {
  const queue = await new QueueAdmin(access.kafka).describe(name);
  const subscriptions = queue.subscriptions.filter((each) => group === undefined || each.group === group);
  const targets = targetsOf(queue, subscriptions);
  return (await access.topicNames()).filter((topic) => topic !== name && targets.includes(topic));
}

/** A queue stays a dead-letter queue for the messages of a source that was deleted or given another target. */
async function holdsDeadLetters(context: CliContext, queue: QueueDescription): Promise<boolean> {
  if (!placeOf(queue).messages) return false;
  try {
    return (await peekStates(context, { topic: queue.name }, {})).some(
      ({ headers }) => readDeadLetter(headers) !== null,
    );
  } catch (error) {
    // Reading dead letters needs no right to read their origin.
    if (error instanceof ClientError && error.code === 'TOPIC_AUTHORIZATION_FAILED') return false;
    throw error;
  }
}

function inTopic(topic: string): string {
  return `${queueLabel(queueNames(topic))} is a topic, not a queue: read its dead letters with \`flotilla consume ${topic}\``;
}

/** Writes a note for failed messages that are somewhere else. */
export async function deadLetterPlaces(context: CliContext, name: string, group: string | undefined): Promise<Places> {
  const described = await requireQueue(context, name);
  const { displayName, vhost } = described;
  const label = queueLabel({ displayName, vhost });
  const all = await new QueueAdmin(context.access.kafka).list();
  const queue = all.find((each) => each.name === name) ?? described;
  const isTarget = deadLetterQueuesAmong(all).includes(queue);
  if (isTarget && queue.mode !== 'queue' && group === undefined) throw new CliError(EXIT.usage, inTopic(name));
  const subscriptions = subscriptionsOf(queue, label, group);
  const existing = new Set(await context.access.topicNames());
  const targets = [...new Set(targetsOf(queue, subscriptions))].filter((each) => each !== name && existing.has(each));
  const queues = all.filter((each) => each.mode === 'queue' && targets.includes(each.name)).map(placeOf);
  const topics = targets.filter((target) => !queues.some((each) => each.name === target));
  const isOwn =
    queue.mode === 'queue' && (isTarget || targets.length === 0 || (await holdsDeadLetters(context, queue)));
  if (!isOwn && queues.length === 0 && topics.length > 0) throw new CliError(EXIT.data, topics.map(inTopic).join('; '));
  const totals = subscriptions.map((each) => ({
    ...each,
    states: { buried: each.buried, forwarding: each.forwarding },
    deadLetterQueues: targets,
  }));
  const further = (isOwn ? queues : []).filter(({ messages }) => messages !== 0);
  const notes = [
    ...deadLetterNotes(totals).map((note) => `${label}: ${note}`),
    ...topics.map(inTopic),
    ...further.map(
      (each) =>
        `what fails in ${label} goes to ${queueLabel(each)}${each.messages === null ? '' : `, which holds ${counted(each.messages, 'message')}`}`,
    ),
  ];
  for (const note of notes) context.note(`flotilla: ${printable(note)}`);
  return { displayName, vhost, ...(isOwn ? { queues: [placeOf(queue)], origin: null } : { queues, origin: name }) };
}
