/** `flotilla dlq list | show | redrive`: inspect dead letters, and send them back to where they came from. */
import { MessageAdmin, messageId, QueueAdmin } from '../../client/index.ts';
import { MESSAGE_BATCH_MAX } from '../../kafka-wire/index.ts';
import { readDeadLetter } from '../../message/index.ts';
import { deadLetterQueuesAmong } from '../../operations/index.ts';
import type { CliContext } from '../context.ts';
import { show } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { counted, listing } from '../output.ts';
import { peekStates } from './queue-messages.ts';
import { durationText, messageIdOption, messageJson, preview } from './queue-output.ts';
import { requireSource } from './queue.ts';

export interface RedriveOptions {
  readonly rate?: number;
  readonly max?: number;
  readonly id?: readonly string[];
  readonly where?: string;
}

const DEFAULT_RATE = 100;
const STEPS_PER_SECOND = 10;
const PROGRESS_INTERVAL_MS = 2000;

export async function listDeadLetterQueues(context: CliContext): Promise<void> {
  const queues = await new QueueAdmin(context.access.kafka).list();
  const items = deadLetterQueuesAmong(queues).map(({ name, subscriptions: [counts] }) => ({
    name,
    messages: counts === undefined ? null : counts.ready + counts.delayed + counts.acquired + counts.buried,
    oldestAgeMs: counts?.oldestAgeMs ?? null,
  }));
  const rows = items.map(({ name, messages, oldestAgeMs }) => [name, messages, durationText(oldestAgeMs)]);
  await show(context, listing(items, 'no dead-letter queues', ['queue', 'messages', 'oldest'], rows));
}

export async function showDeadLetters(
  context: CliContext,
  name: string,
  options: { readonly max?: number },
): Promise<void> {
  const messages = await peekStates(context, await requireSource(context, name, {}), options);
  const items = messages.map((message) => ({
    ...messageJson(name, message),
    deadLetter: readDeadLetter(message.headers),
  }));
  if (items.length > 0 && items.every(({ deadLetter }) => deadLetter === null))
    context.note(`flotilla: these are not dead letters; see \`flotilla dlq list\` for the dead-letter queues`);
  const rows = items.map(({ id, deadLetter }, at) => [
    id,
    deadLetter === null ? null : messageId(deadLetter.origin),
    deadLetter?.group ?? null,
    deadLetter?.reason ?? null,
    deadLetter?.attempts ?? null,
    preview(messages[at]?.value ?? null),
  ]);
  const headers = ['id', 'origin', 'group', 'reason', 'attempts', 'value'];
  await show(context, listing(items, 'no messages', headers, rows));
}

/** Resolves to an exit code if Ctrl-C stopped it. Running it again continues with what is left. */
export async function redriveDeadLetters(
  context: CliContext,
  name: string,
  options: RedriveOptions,
): Promise<number | void> {
  const { rate = DEFAULT_RATE, max = Infinity, where: filter } = options;
  const only = options.id?.map(messageIdOption);
  if (only?.some(({ topic }) => topic !== name) === true)
    throw new CliError(EXIT.usage, `--id must name messages of ${name}`, `see \`flotilla dlq show ${name}\``);
  await requireSource(context, name, {});
  const { kafka } = context.access;
  const { clock } = kafka.ports;
  const total = (await new QueueAdmin(kafka).describe(name)).subscriptions[0]?.ready ?? 0;
  const step = Math.min(MESSAGE_BATCH_MAX, Math.ceil(rate / STEPS_PER_SECOND));
  let [redriven, skipped, interrupted, notedAt] = [0, 0, false, clock.now()];
  let cursor: string | null = null;
  context.onInterrupt(() => (interrupted = true));
  try {
    while (!interrupted) {
      const startedAt = clock.now();
      const progress = await new MessageAdmin(kafka).redrive(name, {
        max: Math.min(step, max - redriven),
        only,
        filter,
        cursor,
      });
      redriven += progress.redriven;
      skipped += progress.skipped;
      cursor = progress.cursor;
      if (cursor === null || redriven >= max) break;
      const line = `redriven ${redriven} of ${total}, skipped ${skipped}`;
      context.progress?.(line);
      if (context.progress === undefined && clock.now() - notedAt >= PROGRESS_INTERVAL_MS) {
        context.note(line);
        notedAt = clock.now();
      }
      await kafka.sleep(Math.max(0, startedAt + (progress.redriven * 1000) / rate - clock.now()));
    }
  } finally {
    context.progress?.('');
    const why =
      skipped === 0 ? '' : `; skipped ${skipped} (held by a consumer, not a dead letter, or its origin was deleted)`;
    await show(context, {
      value: { name, redriven, skipped },
      table: () => `redrove ${counted(redriven, 'message')} from ${name}${why}`,
    });
  }
  if (interrupted) return EXIT.interrupted;
}
