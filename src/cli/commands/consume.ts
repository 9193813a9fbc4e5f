/** `flotilla consume`: prints a range of a topic, follows it, or reads it as a member of a group. */
import type { LogRecord } from '../../../storage/batch/index.ts';
import { GroupMembership } from '../../client/index.ts';
import type { CliContext } from '../context.ts';
import { show } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { fromCommits, parseRange, rangesOf, selectPartitions } from './positions.ts';
import type { Bounds, Isolation } from './positions.ts';
import { lastRecords, RangeReader } from './range-reader.ts';
import { recordJson } from './record-json.ts';
import type { CliDecoder } from './record-schemas.ts';

export interface ConsumeOptions {
  readonly from?: string;
  readonly until?: string;
  readonly last?: number;
  readonly follow?: boolean;
  readonly partition?: readonly string[];
  readonly max?: number;
  readonly group?: string;
  readonly isolation?: Isolation;
  readonly decode?: boolean;
}

const LINE_END = Buffer.from('\n');
const UNASSIGNED_WAIT_MS = 250;

class RecordPrinter {
  /** For json and yaml, which print one document at the end. */
  readonly collected: unknown[] = [];
  interrupted = false;
  readonly #context: CliContext;
  readonly #decoder: CliDecoder | null;
  #remaining: number;

  constructor(context: CliContext, max: number, decoder: CliDecoder | null) {
    this.#context = context;
    this.#decoder = decoder;
    this.#remaining = max;
  }

  get wantsMore(): boolean {
    return this.#remaining > 0 && !this.interrupted;
  }

  /** Prints one poll. Resolves, once the output is flushed, to the first offset that `--max` cut off in each partition. */
  async printNext(reader: RangeReader): Promise<ReadonlyMap<number, number>> {
    const context = this.#context;
    const unprinted = new Map<number, number>();
    for (const { topic, partition, records } of await reader.poll()) {
      const wanted = records.slice(0, this.#remaining);
      this.#remaining -= wanted.length;
      const next = records[wanted.length];
      if (next !== undefined && !unprinted.has(partition)) unprinted.set(partition, next.offset);
      if (this.#decoder !== null) await this.#printDecoded(this.#decoder, topic, partition, wanted);
      else if (context.format === 'table')
        context.write(Buffer.concat(wanted.flatMap(({ value }) => [value ?? Buffer.alloc(0), LINE_END])));
      else if (context.format === 'jsonl')
        context.write(wanted.map((record) => `${JSON.stringify(recordJson(topic, partition, record))}\n`).join(''));
      else for (const record of wanted) this.collected.push(recordJson(topic, partition, record));
    }
    await context.flush();
    return unprinted;
  }

  async #printDecoded(
    decoder: CliDecoder,
    topic: string,
    partition: number,
    records: readonly LogRecord[],
  ): Promise<void> {
    const context = this.#context;
    for (const record of records) {
      if (context.format === 'table') {
        context.write(Buffer.concat([(await decoder.value(partition, record)) ?? Buffer.alloc(0), LINE_END]));
        continue;
      }
      const json = { ...recordJson(topic, partition, record), decoded: await decoder.parts(partition, record) };
      if (context.format === 'jsonl') context.write(`${JSON.stringify(json)}\n`);
      else this.collected.push(json);
    }
  }
}

async function readPartitions(
  context: CliContext,
  topic: string,
  options: ConsumeOptions,
  bounds: Bounds,
  printer: RecordPrinter,
): Promise<void> {
  const { last } = options;
  const follow = bounds.until === null;
  const partitions = await selectPartitions(context, topic, options.partition);
  const isLazy = follow && last === undefined;
  let ranges = isLazy ? [] : await rangesOf(context, partitions, { ...bounds, until: bounds.until ?? 'latest' });
  if (last !== undefined) ranges = await lastRecords(context, ranges, last, bounds.isolation);
  const reader = new RangeReader(
    context,
    follow ? ranges.map((range) => ({ ...range, end: Infinity })) : ranges,
    bounds.isolation,
  );
  if (isLazy) for (const { partition } of partitions) reader.follow(topic, partition, bounds.from);
  const followsAll = follow && (options.partition ?? []).length === 0;
  for (let known = partitions.length; printer.wantsMore && !reader.done;) {
    const count = followsAll ? (context.access.kafka.metadata.topics.get(topic)?.partitions.length ?? 0) : 0;
    for (; known < count; known += 1) reader.follow(topic, known, 'earliest');
    await printer.printNext(reader);
  }
}

/** Commits only what has been printed, so a crash can repeat records but cannot skip any. */
async function readInGroup(
  context: CliContext,
  topic: string,
  group: string,
  bounds: Bounds,
  printer: RecordPrinter,
): Promise<void> {
  const { kafka } = context.access;
  const initial = await rangesOf(context, await selectPartitions(context, topic), bounds);
  const currentId = (): string | null => kafka.metadata.topics.get(topic)?.id ?? null;
  const initialId = currentId();
  const member = new GroupMembership(kafka, group, topic);
  const follow = bounds.until === null;
  try {
    while (printer.wantsMore) {
      const partitions = await member.join();
      // The offsets of a deleted topic mean nothing in one that was created again.
      const topicId = currentId();
      const ranges = topicId === initialId ? initial : [];
      const assigned = partitions.map(
        ({ partition }) => ranges[partition] ?? { topic, partition, start: 0, end: follow ? Infinity : 0 },
      );
      const reader = new RangeReader(context, await fromCommits(context, group, assigned), bounds.isolation);
      const committed = new Map<number, number>();
      while (printer.wantsMore && !member.mustRejoin && (currentId() ?? topicId) === topicId) {
        if (reader.done && !follow) return;
        if (reader.done) {
          await kafka.sleep(UNASSIGNED_WAIT_MS);
          continue;
        }
        const unprinted = await printer.printNext(reader);
        const moved = reader
          .positions()
          .map(({ partition, offset }) => ({
            topic,
            topicId,
            partition,
            offset: unprinted.get(partition) ?? offset,
          }))
          .filter(({ partition, offset }) => committed.get(partition) !== offset);
        if (moved.length > 0 && !(await member.commit(moved)))
          context.note('flotilla: the group rebalanced before the commit; the last records will be delivered again');
        for (const { partition, offset } of moved) committed.set(partition, offset);
      }
    }
  } finally {
    await member.leave();
  }
}

/** Resolves to an exit code if Ctrl-C interrupted a bounded read. */
export async function consume(context: CliContext, topic: string, options: ConsumeOptions): Promise<number | void> {
  const { format } = context;
  const { group, follow = false, isolation = 'uncommitted' } = options;
  const isDocument = format === 'json' || format === 'yaml';
  if (isDocument && (follow || group !== undefined))
    throw new CliError(EXIT.usage, `-o ${format} cannot be used with ${follow ? '--follow' : '--group'}; use -o jsonl`);
  const defaultFrom = follow && options.last === undefined ? 'end' : 'beginning';
  const { from, until } = parseRange(options.from ?? defaultFrom, options.until ?? 'end', context.now());
  const bounds = { from, until: follow ? null : until, isolation };
  if (follow) context.access.allowMoves((line) => context.note(line));
  const decoder = options.decode === true ? new (await import('./record-schemas.ts')).CliDecoder(context, topic) : null;
  const printer = new RecordPrinter(context, options.max ?? Infinity, decoder);
  context.onInterrupt(() => {
    printer.interrupted = true;
    // A group member needs its connections to commit and leave.
    if (group === undefined) context.access.close();
  });
  try {
    await (group === undefined
      ? readPartitions(context, topic, options, bounds, printer)
      : readInGroup(context, topic, group, bounds, printer));
  } catch (error) {
    if (!context.access.kafka.closed) throw error;
  }
  decoder?.finish();
  if (isDocument) await show(context, { value: printer.collected, table: () => '' });
  if (printer.interrupted && !follow) return EXIT.interrupted;
}
