/** `flotilla message show`: the state of one message, with the error of each attempt, its progress and its result. */
import { getJob } from '../../client/index.ts';
import { readDeadLetter } from '../../message/index.ts';
import type { AttemptError } from '../../message/index.ts';
import { reportJson } from '../../operations/index.ts';
import type { CliContext } from '../context.ts';
import { show } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { facts, printable, printableLines } from '../output.ts';
import type { Cell } from '../output.ts';
import { messageIdOption, messageJson, preview } from './queue-output.ts';
import { requireSource } from './queue.ts';
import type { GroupOption } from './queue.ts';

const timeText = (time: number | null): string | null => (time === null ? null : new Date(time).toISOString());
const valueText = (value: unknown): string | null => (value === undefined ? null : JSON.stringify(reportJson(value)));

function errorText({ attempt, time, name, message, stack, worker }: AttemptError, where: string): string {
  const heading = `attempt ${attempt}${where} failed at ${timeText(time)}${worker === null ? '' : ` on ${worker}`}`;
  const summary = `${name}: ${message}`;
  // A stack usually starts with the message.
  const lines = stack === null ? summary : stack.includes(message) ? stack : `${summary}\n${stack}`;
  return `${printable(heading)}\n${printableLines(lines).replaceAll(/^/gm, '  ')}`;
}

export async function showMessage(context: CliContext, id: string, options: GroupOption): Promise<void> {
  const place = messageIdOption(id);
  const { displayName, vhost, ...source } = await requireSource(context, place.topic, options);
  const job = await getJob(context.access.kafka, source, place);
  if (job === null)
    throw new CliError(
      EXIT.data,
      `message ${id} is finished or does not exist`,
      'set queue.results.ms to keep the outcomes of finished messages',
    );
  const { message, progress, result, ...status } = job;
  const deadLetter = message && readDeadLetter(message.rawHeaders);
  const record =
    message &&
    messageJson(place.topic, {
      ...place,
      timestamp: message.timestamp,
      key: message.rawKey,
      value: message.value,
      headers: message.rawHeaders,
    });
  const rows: readonly (readonly [string, Cell])[] = [
    ['id', job.id],
    ['state', `${job.state} (${job.cause})`],
    ['attempts', job.attempts],
    ['sent', timeText(message?.timestamp ?? null)],
    ['due', timeText(job.dueAt)],
    ['finished', timeText(job.finishedAt)],
    ['key', preview(message?.rawKey ?? null)],
    ['value', preview(message?.value ?? null)],
    ['dead letter', deadLetter && `${deadLetter.reason}, from ${deadLetter.origin.topic}`],
    ['progress', valueText(progress)],
    ['result', job.resultDropped === null ? valueText(result) : `not stored: ${job.resultDropped}`],
  ];
  const errors = [
    ...(deadLetter?.errors.map((error) => errorText(error, ` in ${deadLetter.origin.topic}`)) ?? []),
    ...job.errors.map((error) => errorText(error, '')),
  ];
  await show(context, {
    value: {
      ...status,
      displayName,
      vhost,
      progress: reportJson(progress),
      result: reportJson(result),
      message: record,
      deadLetter,
    },
    table: () => [facts(rows.filter(([, cell]) => cell !== null)), ...errors].join('\n\n'),
  });
}
