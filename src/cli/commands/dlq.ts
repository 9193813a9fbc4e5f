/** `flotilla dlq list | show | redrive`: inspect dead letters, and send them back to where they came from. */
import { ClientError, MessageAdmin, messageId, QueueAdmin } from '../../client/index.ts';
import type { PeekedMessage } from '../../client/index.ts';
import { DEFAULT_VHOST } from '../../cluster/metadata/routing/index.ts';
import { MESSAGE_BATCH_MAX, QUEUE_LIMITS } from '../../kafka-wire/index.ts';
import { errorSummary, readConsumerLetter, readDeadLetter } from '../../message/index.ts';
import {
  deadLetterQueuesAmong,
  originFilter,
  queueLabel,
  queueNames,
  stillForwarding,
} from '../../operations/index.ts';
import type { QueueNames } from '../../operations/index.ts';
import { attempt } from '../attempt.ts';
import type { CliContext } from '../context.ts';
import { show } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { parsed } from '../invalid-data.ts';
import { counted, listing, printable } from '../output.ts';
import { withProgress } from '../progress-line.ts';
import { deadLetterPlaces, placeOf } from './dead-letter-places.ts';
import type { Place } from './dead-letter-places.ts';
import { peekStates } from './queue-messages.ts';
import { durationText, messageIdOption, messageJson, preview } from './queue-output.ts';
import type { GroupOption } from './queue.ts';

export interface RedriveOptions extends GroupOption {
  readonly rate?: number;
  readonly max?: number;
  readonly id?: readonly string[];
  readonly where?: string;
}

const DEFAULT_RATE = 100;
const STEPS_PER_SECOND = 10;
const CONSUMER_LETTERS =
  "flotilla: the dead letters of a topic's consumer cannot be redriven, because every group would get them again; " +
  'handle them with a worker on this queue';

export async function listDeadLetterQueues(context: CliContext): Promise<void> {
  const queues = await new QueueAdmin(context.access.kafka).list();
  const items = deadLetterQueuesAmong(queues).map((queue) => ({
    ...placeOf(queue),
    mode: queue.mode,
    oldestAgeMs: (queue.mode === 'queue' ? queue.subscriptions[0]?.oldestAgeMs : null) ?? null,
  }));
  const rows = items.map((each) => [queueLabel(each), each.messages, durationText(each.oldestAgeMs)]);
  await show(context, listing(items, 'no dead-letter queues', ['queue', 'messages', 'oldest'], rows));
}

/** One forbidden queue behind a dead-letter exchange must not hide the others. */
async function inEach(
  context: CliContext,
  queues: readonly Place[],
  work: (queue: Place) => Promise<void>,
): Promise<void> {
  let denied = 0;
  for (const queue of queues)
    await work(queue).catch((error: unknown) => {
      if (!(error instanceof ClientError) || error.code !== 'TOPIC_AUTHORIZATION_FAILED' || ++denied === queues.length)
        throw error;
      context.note(printable(`flotilla: skipped ${queueLabel(queue)}: ${error.message}`));
    });
}

/** A dead-letter queue can be shared, so the wanted ones need not be its first. */
async function lettersFrom(
  context: CliContext,
  queue: Place,
  origin: string,
  group: string | undefined,
  max: number,
): Promise<readonly PeekedMessage[]> {
  const isWanted = ({ headers }: PeekedMessage): boolean => {
    const letter = readDeadLetter(headers);
    return letter?.origin.topic === origin && letter.group === (group ?? letter.group);
  };
  const first = await peekStates(context, { topic: queue.name }, { max });
  const read = first.every(isWanted)
    ? first
    : await peekStates(context, { topic: queue.name }, { max: QUEUE_LIMITS.messages });
  const found = read.filter(isWanted).slice(0, max);
  if (found.length < max && read.length < (queue.messages ?? 0))
    context.note(
      printable(
        `flotilla: searched only the first ${read.length} of ${queue.messages} messages in ${queueLabel(queue)}`,
      ),
    );
  return found;
}

/** An id has no virtual host, so outside `/` the own name would mean another queue. */
function originId(origin: Parameters<typeof messageId>[0] & QueueNames): string {
  return messageId(origin.vhost === DEFAULT_VHOST ? { ...origin, topic: origin.displayName } : origin);
}

export async function showDeadLetters(
  context: CliContext,
  name: string,
  { max = 10, group }: GroupOption & { readonly max?: number },
): Promise<void> {
  const { queues, origin } = await deadLetterPlaces(context, name, group);
  const messages: (PeekedMessage & { readonly topic: string })[] = [];
  await inEach(context, queues, async (queue) => {
    const left = max - messages.length;
    if (left === 0) return;
    const found = await (origin === null
      ? peekStates(context, { topic: name }, { max })
      : lettersFrom(context, queue, origin, group, left));
    messages.push(...found.map((message) => ({ ...message, topic: queue.name })));
  });
  const items = messages.map((message) => {
    const letter = readDeadLetter(message.headers);
    const deadLetter = letter && { ...letter, origin: { ...letter.origin, ...queueNames(letter.origin.topic) } };
    return { ...messageJson(message.topic, message), deadLetter };
  });
  const ofConsumers = messages.map(({ headers }) => readConsumerLetter(headers));
  if (ofConsumers.some((letter) => letter !== null)) context.note(CONSUMER_LETTERS);
  else if (items.length > 0 && items.every(({ deadLetter }) => deadLetter === null))
    context.note(`flotilla: these are not dead letters; see \`flotilla dlq list\` for the dead-letter queues`);
  const rows = items.map(({ id, deadLetter }, at) => {
    const [letter, value] = [ofConsumers[at], preview(messages[at]?.value ?? null)];
    if (deadLetter === null && letter) {
      return [id, letter.origin, letter.group, 'attempts', letter.attempts, value, preview(Buffer.from(letter.error))];
    }
    return [
      id,
      deadLetter === null ? null : originId(deadLetter.origin),
      deadLetter?.group ?? null,
      deadLetter?.reason ?? null,
      deadLetter?.attempts ?? null,
      value,
      deadLetter?.error ? preview(Buffer.from(errorSummary(deadLetter.error))) : null,
    ];
  });
  const headers = ['id', 'origin', 'group', 'reason', 'attempts', 'value', 'last error'];
  const empty =
    origin === null
      ? 'no messages'
      : `found no dead letters${queues.length === 0 ? '' : ` from it in ${labelsOf(queues)}`}`;
  await show(
    context,
    listing(items, empty, headers, rows, {
      drop: ['attempts', 'value', 'group', 'reason', 'origin'],
      wrap: ['last error'],
      shorten: ['value'],
    }),
  );
}

function labelsOf(queues: readonly Place[]): string {
  return (
    printable(queues.slice(0, 5).map(queueLabel).join(', ')) +
    (queues.length > 5 ? ` and ${queues.length - 5} more` : '')
  );
}

async function noteWaiting(context: CliContext, queue: Place): Promise<void> {
  const { kafka } = context.access;
  const waiting = await stillForwarding(kafka, async () => {
    const described = await attempt(context, new QueueAdmin(kafka).describe(queue.name));
    return described instanceof Error ? null : (described.subscriptions[0]?.forwarding ?? 0);
  });
  if (waiting === 0) return;
  const what = waiting === null ? 'messages may be' : `${counted(waiting, 'message')} ${waiting === 1 ? 'is' : 'are'}`;
  context.note(
    printable(`flotilla: ${what} still in ${labelsOf([queue])}, waiting for room in the origin or for a leader`),
  );
}

/** Resolves to an exit code if Ctrl-C stopped it. Running it again continues with what is left. */
export async function redriveDeadLetters(
  context: CliContext,
  name: string,
  options: RedriveOptions,
): Promise<number | void> {
  const { rate = DEFAULT_RATE, max = Infinity, where, group } = options;
  const ids = options.id?.map(messageIdOption);
  const { queues, origin, ...names } = await deadLetterPlaces(context, name, group);
  if (ids?.some(({ topic }) => !queues.some((queue) => queue.name === topic)) === true)
    throw new CliError(
      EXIT.usage,
      `--id must name messages of ${queues.map((queue) => queue.name).join(' or ') || 'its dead-letter queue'}`,
      `see \`flotilla dlq show ${name}\``,
    );
  const filter = origin === null ? where : parsed(() => originFilter(origin, group, where));
  const { kafka } = context.access;
  const { clock } = kafka.ports;
  const total = queues.reduce((sum, { messages }) => sum + (messages ?? 0), 0);
  const step = Math.min(MESSAGE_BATCH_MAX, Math.ceil(rate / STEPS_PER_SECOND));
  let [redriven, skipped, interrupted] = [0, 0, false];
  context.onInterrupt(() => (interrupted = true));
  const admin = new MessageAdmin(kafka);
  const redriveFrom = async (queue: Place, showLine: (line: string) => void): Promise<void> => {
    const only = ids?.filter(({ topic }) => topic === queue.name);
    let cursor: string | null = null;
    while (!interrupted && redriven < max && only?.length !== 0) {
      const startedAt = clock.now();
      const progress = await admin.redrive(queue.name, {
        max: Math.min(step, max - redriven),
        only,
        filter,
        cursor,
      });
      redriven += progress.redriven;
      skipped += progress.skipped;
      cursor = progress.cursor;
      if (redriven >= max || (cursor === null && queue === queues.at(-1))) return;
      showLine(`redriven ${redriven} of ${origin === null ? '' : 'at most '}${total}, skipped ${skipped}`);
      await kafka.sleep(Math.max(0, startedAt + (progress.redriven * 1000) / rate - clock.now()));
      if (cursor === null) return;
    }
  };
  try {
    await withProgress(context, (showLine) => inEach(context, queues, (queue) => redriveFrom(queue, showLine)));
  } finally {
    const why =
      skipped === 0 ? '' : `; skipped ${skipped} (held by a consumer, not a dead letter, or its origin was deleted)`;
    await show(context, {
      value: { name, ...names, deadLetterQueues: queues.map((queue) => queue.name), redriven, skipped },
      table: () =>
        `redrove ${counted(redriven, 'message')}${queues.length === 0 ? '' : ` from ${labelsOf(queues)}`}${why}`,
    });
  }
  if (interrupted) return EXIT.interrupted;
  for (const queue of redriven === 0 ? [] : queues) await noteWaiting(context, queue);
  const left = skipped > 0 && origin === null ? await peekStates(context, { topic: name }, {}) : [];
  if (left.some(({ headers }) => readConsumerLetter(headers) !== null)) context.note(CONSUMER_LETTERS);
}
