/** `flotilla queue send | receive | peek`: put messages into a queue, take them out, or only look at them. */
import {
  ClientError,
  DedupeSender,
  PEEK_STATES,
  Producer,
  QueueAdmin,
  receiveWithin,
  sendRecord,
  Settler,
} from '../../client/index.ts';
import type {
  PeekedMessage,
  PeekState,
  QueueSource,
  ReceivedMessage,
  SettleAction,
  SettleOutcome,
} from '../../client/index.ts';
import { errorSummary, invalidHeaders, needsVerdict, optionHeaders, readErrors } from '../../message/index.ts';
import { queueLabel } from '../../operations/index.ts';
import type { CliContext } from '../context.ts';
import { show } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { counted, listing, printable } from '../output.ts';
import { recordParser } from './produce-records.ts';
import { produceInput } from './produce.ts';
import { durationOption, durationText, messageJson, preview } from './queue-output.ts';
import { requireQueue, requireSource } from './queue.ts';
import type { GroupOption } from './queue.ts';

export interface SendOptions {
  readonly input?: 'lines' | 'jsonl';
  readonly key?: string;
  readonly delay?: string;
  readonly deliverAt?: string;
  readonly priority?: number;
  readonly ttl?: string;
  readonly attempts?: number;
  readonly backoff?: string;
  readonly tag?: string;
  readonly dedupeId?: string;
  readonly dedupeWindow?: string;
  readonly debounce?: string;
  readonly jobId?: string;
  readonly header?: readonly string[];
}

export interface ReceiveOptions extends GroupOption {
  readonly max?: number;
  readonly wait?: string;
  readonly follow?: boolean;
  readonly settle?: SettleAction | 'none';
}

const RECEIVE_BATCH = 100;
/** Bounds how long Ctrl-C takes. */
const POLL_WAIT_MS = 1000;
const LINE_END = Buffer.from('\n');

export async function sendToQueue(
  context: CliContext,
  name: string,
  input: string | Parameters<typeof produceInput>[3],
  options: SendOptions,
): Promise<number | void> {
  const delivery = optionHeaders(options).map(({ key, value }) => `${key}=${Buffer.from(value ?? []).toString()}`);
  const recordOptions = { ...options, header: [...(options.header ?? []), ...delivery], toQueue: true };
  const record =
    typeof input === 'string'
      ? recordParser(name, recordOptions)(Buffer.from(input))
      : recordParser(name, { ...recordOptions, input: 'lines' })(Buffer.alloc(0));
  const fault = invalidHeaders(record.headers ?? [], context.now());
  if (fault !== null) throw new CliError(EXIT.usage, fault);
  const queue = await requireQueue(context, name);
  if (typeof input !== 'string') return produceInput(context, name, recordOptions, input);
  const { kafka } = context.access;
  const producer = new Producer(kafka, { deliveryTimeoutMs: context.timeoutMs });
  const hasId = record.headers?.some(needsVerdict) === true;
  const sent = await (hasId ? new DedupeSender(kafka, producer).send(record) : sendRecord(producer, record));
  const outcome = sent.duplicate === true ? 'duplicate of' : 'sent';
  await show(context, { value: sent, table: () => printable(`${outcome} ${sent.id ?? `to ${queueLabel(queue)}`}`) });
}

async function settleAll(
  context: CliContext,
  settler: Settler,
  messages: readonly ReceivedMessage[],
  action: SettleAction,
): Promise<void> {
  const outcomes = await Promise.all(
    messages.map((receipt) => new Promise<SettleOutcome>((done) => settler.push({ receipt, action, done }))),
  );
  for (const outcome of outcomes) if (outcome instanceof ClientError) throw outcome;
  const stale = outcomes.filter((outcome) => outcome === 'stale').length;
  if (stale > 0)
    context.note(`flotilla: ${counted(stale, 'lock')} expired first; such messages will be delivered again`);
}

/** Settles only what has been written to standard output, so a crash can repeat messages but cannot lose any. */
export async function receiveFromQueue(context: CliContext, name: string, options: ReceiveOptions): Promise<void> {
  const { follow = false, settle = 'ack' } = options;
  const isDocument = context.format === 'json' || context.format === 'yaml';
  if (isDocument && follow)
    throw new CliError(EXIT.usage, `-o ${context.format} cannot be used with --follow; use -o jsonl`);
  if (follow && options.wait !== undefined) context.note('flotilla: --wait is ignored: --follow waits until Ctrl-C');
  const waitMs = follow ? Infinity : durationOption('--wait', options.wait ?? '0');
  if (follow) context.access.allowMoves((line) => context.note(line));
  const source = await requireSource(context, name, options);
  const { kafka } = context.access;
  if (source.group !== undefined) await new QueueAdmin(kafka).subscribe(source, 'earliest');
  const { clock } = kafka.ports;
  const settler = new Settler(kafka, source);
  let left = options.max ?? (follow ? Infinity : 1);
  context.onInterrupt(() => (left = 0));
  const nextBatch = async (): Promise<readonly ReceivedMessage[]> => {
    for (const deadline = clock.now() + waitMs; left > 0;) {
      const wait = Math.max(0, Math.min(POLL_WAIT_MS, deadline - clock.now()));
      // A document is printed at once, so it holds one batch.
      const max = Math.min(left, isDocument ? 10_000 : RECEIVE_BATCH);
      const messages = await receiveWithin(kafka, source, { max, waitMs: wait });
      if (messages.length > 0 || clock.now() >= deadline) return messages;
    }
    return [];
  };
  for (let isLast = false; !isLast;) {
    const messages = await nextBatch();
    left -= messages.length;
    isLast = isDocument || messages.length === 0;
    const items = messages.map((each) => ({
      ...messageJson(name, each),
      attempts: each.attempts,
      priority: each.priority,
    }));
    if (context.format === 'table')
      context.write(Buffer.concat(messages.flatMap(({ value }) => [value ?? Buffer.alloc(0), LINE_END])));
    else await show(context, { value: items, items, table: () => '' });
    await context.flush();
    if (settle !== 'none') await settleAll(context, settler, messages, settle);
  }
}

interface PeekOptions extends GroupOption {
  readonly state?: PeekState;
  readonly max?: number;
}

export async function peekStates(
  context: CliContext,
  source: QueueSource,
  options: PeekOptions,
): Promise<readonly PeekedMessage[]> {
  const { max = 10 } = options;
  const admin = new QueueAdmin(context.access.kafka);
  const messages: PeekedMessage[] = [];
  for (const state of options.state === undefined ? PEEK_STATES : [options.state])
    if (messages.length < max) messages.push(...(await admin.peek(source, { state, max: max - messages.length })));
  return messages;
}

export async function peekQueue(context: CliContext, name: string, options: PeekOptions): Promise<void> {
  const messages = await peekStates(context, await requireSource(context, name, options), options);
  const items = messages.map((message) => {
    const { state, attempts, priority, timeLeftMs } = message;
    return { ...messageJson(name, message), state, attempts, priority, timeLeftMs, errors: readErrors(message.errors) };
  });
  const rows = messages.map(({ state, attempts, priority, timeLeftMs, key, value }, at) => [
    items[at]?.id ?? null,
    state,
    attempts,
    priority,
    timeLeftMs === 0 ? null : durationText(timeLeftMs),
    preview(key),
    preview(value),
    items[at]?.errors.slice(-1).map((error) => preview(Buffer.from(errorSummary(error))))[0] ?? null,
  ]);
  const headers = ['id', 'state', 'attempts', 'priority', 'time left', 'key', 'value', 'last error'];
  await show(
    context,
    listing(items, 'no messages', headers, rows, {
      drop: ['priority', 'key', 'attempts', 'time left', 'last error', 'value'],
      wrap: ['last error'],
      shorten: ['value'],
    }),
  );
}
