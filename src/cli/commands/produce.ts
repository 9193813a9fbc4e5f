/**
 * `flotilla produce`: each line of standard input becomes a record; at the end it says what was acknowledged, and where.
 * It stops at the first line that fails, so that the rest of the input can be sent later in order.
 */
import { ClientError, Producer } from '../../client/index.ts';
import type { Delivery, OutgoingRecord } from '../../client/index.ts';
import { invalidHeaders } from '../../message/index.ts';
import type { EncodingOptions } from '../../schema/records/index.ts';
import type { CliContext } from '../context.ts';
import { show } from '../context.ts';
import { CliError, cliErrorOf, EXIT } from '../exit-code.ts';
import { formatWarning, linesOf } from '../input-lines.ts';
import type { InputEncoding } from '../input-lines.ts';
import { counted, table } from '../output.ts';
import { recordParser, rejection, topicRules } from './produce-records.ts';
import type { RecordOptions } from './produce-records.ts';

const SPACE = 32;
const TAB = 9;
const BATCH_BYTES = 256 * 1024;
const CONSUME_OUTPUT = /^\{("id":"[^"]+",)?"topic":"[^"]+","partition":\d+,"offset":\d+,"timestamp":/;

export interface ProduceOptions extends RecordOptions, EncodingOptions {
  readonly encoding?: InputEncoding;
  readonly acks?: 'all' | '1' | '0';
}

interface Acknowledged {
  readonly partition: number;
  records: number;
  /** Least offset, and one past the greatest; null with acks=0. */
  start: number | null;
  end: number | null;
}

/** Sums up deliveries by partition. */
class Deliveries {
  readonly byPartition = new Map<number, Acknowledged>();
  /** Indexes of the lines in JSON input that hold no record. */
  readonly blankLines: number[] = [];
  failed = 0;
  acknowledged = 0;
  #cause: ClientError | null = null;
  #firstFailedIndex = Infinity;

  /** The error to exit with; null if every record was acknowledged. */
  error(): CliError | null {
    if (this.#cause === null) return null;
    const { exitCode, message, next } = cliErrorOf(this.#cause);
    const line = this.#firstFailedIndex + 1;
    const skipped = this.blankLines.filter((index) => index < this.#firstFailedIndex).length;
    const later = this.acknowledged + skipped - this.#firstFailedIndex;
    const state =
      later === 0 ? `resume from line ${line}` : `so were ${later} of the later lines (-o jsonl reports each line)`;
    return new CliError(
      exitCode,
      `stopped at line ${line}, ${counted(this.failed, 'record')} not acknowledged: ${message}`,
      `${line === 1 && later === 0 ? '' : `all earlier lines were written; ${state}`}\n${next}`.trim(),
    );
  }

  /** `index` counts lines from 0. */
  take(index: number, result: Delivery | ClientError): void {
    if (result instanceof ClientError) {
      this.failed += 1;
      if (index < this.#firstFailedIndex) [this.#firstFailedIndex, this.#cause] = [index, result];
      return;
    }
    this.acknowledged += 1;
    const { partition, offset } = result;
    const sum = this.byPartition.get(partition) ?? { partition, records: 0, start: null, end: null };
    sum.records += 1;
    if (offset !== null) {
      sum.start = Math.min(sum.start ?? offset, offset);
      sum.end = Math.max(sum.end ?? 0, offset + 1);
    }
    this.byPartition.set(partition, sum);
  }
}

const isBlank = (line: Buffer): boolean => line.every((byte) => byte === SPACE || byte === TAB);

function resultLine(line: number, result: Delivery | ClientError): string {
  const outcome = result instanceof ClientError ? { error: result.code ?? result.kind } : result;
  return `${JSON.stringify({ line, ...outcome })}\n`;
}

/** Warns, once for each kind, about input that is probably not read the way the user meant. */
function inputChecker(
  context: CliContext,
  options: ProduceOptions,
  isQueue: boolean,
): (index: number, line: Buffer, hasKey: boolean) => void {
  let expectKey = options.keySeparator !== undefined;
  let expectText = isQueue;
  return (index, line, hasKey) => {
    if (expectText && isBlank(line)) {
      expectText = false;
      context.note(`flotilla: line ${index + 1} is blank; each blank line becomes an empty message`);
    }
    const warning = index === 0 && (options.encoding ?? 'auto') === 'auto' ? formatWarning(line) : null;
    if (warning !== null) context.note(`flotilla: ${warning}`);
    if (index === 0 && options.input !== 'jsonl' && CONSUME_OUTPUT.test(line.toString('latin1', 0, 400)))
      context.note(
        `flotilla: each line is sent as a value; use --input jsonl to restore the output of ${options.toQueue === true ? 'a queue command' : 'consume'}`,
      );
    if (hasKey || !expectKey) return;
    expectKey = false;
    context.note(`flotilla: line ${index + 1} does not contain the key separator; such lines get a null key`);
  };
}

async function encoderOf(
  context: CliContext,
  options: EncodingOptions,
): Promise<((record: OutgoingRecord) => Promise<OutgoingRecord>) | null> {
  if ((options.keySchema ?? options.valueSchema ?? options.schemaHeader) === undefined) return null;
  return (await import('./record-schemas.ts')).cliEncoder(context, options);
}

export async function produce(
  context: CliContext,
  topic: string,
  options: ProduceOptions,
  lines: AsyncIterable<Buffer>,
): Promise<void> {
  const [parse, encode] = [recordParser(topic, options), await encoderOf(context, options)];
  // Another cluster may have another schema under the same id.
  if (encode === null) context.access.allowMoves((line) => context.note(line));
  await context.access.requireTopic(topic);
  const { partitions } = await context.access.kafka.topic(topic);
  const rules = await topicRules(context, topic);
  const producer = new Producer(context.access.kafka, {
    acks: options.acks === '0' ? 0 : options.acks === '1' ? 1 : 'all',
    batchBytesMax: Math.min(BATCH_BYTES, rules.batchBytesMax),
    splitsBatches: true,
    deliveryTimeoutMs: context.timeoutMs,
    requestTimeoutMs: context.access.leaderTimeoutMs,
  });
  const deliveries = new Deliveries();
  const settle = (index: number, result: Delivery | ClientError): void => {
    deliveries.take(index, result);
    if (result instanceof ClientError) producer.abort(result);
    if (context.format === 'jsonl') context.write(resultLine(index, result));
  };
  const check = inputChecker(context, options, rules.isQueue || options.toQueue === true);
  const started = context.now();
  let count = 0;
  try {
    for await (const line of lines) {
      const index = count;
      const given = options.input === 'jsonl' && isBlank(line) ? null : parse(line);
      const record = given === null || encode === null ? given : await encode(given);
      if (options.partition === undefined && (record?.partition ?? 0) >= partitions.length)
        throw new CliError(
          EXIT.data,
          `topic ${topic} has no partition ${record?.partition}`,
          'all earlier lines were sent; add partitions, or use --repartition',
        );
      // The broker would fail the valid messages of the same batch too.
      const fault =
        options.toQueue === true && options.input === 'jsonl'
          ? invalidHeaders(record?.headers ?? [], context.now())
          : null;
      if (fault !== null) throw new CliError(EXIT.data, fault, 'all earlier lines were sent');
      count += 1;
      if (record === null) {
        deliveries.blankLines.push(index);
        continue;
      }
      check(index, line, record.key !== null);
      const rejected = rejection(record, rules);
      if (rejected === null) producer.push(record, (result) => settle(index, result));
      else await producer.flush().then(() => settle(index, rejected));
      await producer.room();
      if (deliveries.failed > 0) break;
    }
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    throw new CliError(error.exitCode, `stopped at line ${count + 1}: ${error.message}`, error.next, { cause: error });
  } finally {
    await producer.close();
    await summary(context, topic, deliveries, context.now() - started);
  }
  const failure = deliveries.error();
  if (failure !== null) throw failure;
}

/** {@link produce} of standard input until that ends, or Ctrl-C: what was read by then is sent and told. Resolves to the exit code. */
export async function produceInput(
  context: CliContext,
  topic: string,
  options: ProduceOptions,
  input: AsyncIterable<Buffer | string> & { destroy(): unknown },
): Promise<number> {
  let interrupted = false;
  async function* lines(): AsyncGenerator<Buffer> {
    context.onInterrupt(() => {
      interrupted = true;
      context.note('flotilla: flushing pending records; press Ctrl-C again to exit immediately');
      input.destroy();
    });
    try {
      yield* linesOf(input, options.encoding);
    } catch (error) {
      // Destroying the stream fails the read, which also discards a partly read line.
      if (!interrupted) throw error;
    }
  }
  await produce(context, topic, options, lines());
  return interrupted ? EXIT.interrupted : EXIT.ok;
}

async function summary(
  context: CliContext,
  topic: string,
  deliveries: Deliveries,
  milliseconds: number,
): Promise<void> {
  if (context.format === 'jsonl') return;
  const partitions = [...deliveries.byPartition.values()].sort((left, right) => left.partition - right.partition);
  const { acknowledged } = deliveries;
  const value = { topic, acknowledged, failed: deliveries.failed, milliseconds: Math.round(milliseconds), partitions };
  const rows = partitions.map(({ partition, records, start, end }) => [
    partition,
    records,
    start === null || end === null ? '-' : `${start} to ${end - 1}`,
  ]);
  // Who asks for no acknowledgement is told no offset.
  const done = partitions.length > 0 && partitions.every(({ start }) => start === null) ? 'sent' : 'acknowledged';
  await show(context, {
    value,
    table: () =>
      `${rows.length === 0 ? '' : `${table(['partition', 'records', 'offsets'], rows)}\n`}${counted(acknowledged, 'record')} ${done} in ${Math.round(milliseconds)} ms`,
  });
}
