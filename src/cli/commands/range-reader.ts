/** Reads offset ranges of one topic. A bounded range ends early if its log is truncated, and fails if it stalls. */
import { Consumer } from '../../client/index.ts';
import type { ConsumedRecords, ConsumerOptions, PartitionOffset } from '../../client/index.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { offsetsAt } from './positions.ts';
import type { Isolation, OffsetRange, Position } from './positions.ts';

export type RecordChunk = Pick<ConsumedRecords, 'topic' | 'partition' | 'records'>;

export class RangeReader {
  readonly #context: CliContext;
  readonly #consumer: Consumer;
  readonly #ranges = new Map<number, OffsetRange>();
  #lastPositions = '';
  #progressAt = 0;

  constructor(
    context: CliContext,
    ranges: readonly OffsetRange[],
    isolation: Isolation,
    isVerified?: ConsumerOptions['isVerified'],
  ) {
    this.#context = context;
    this.#consumer = new Consumer(context.access.kafka, {
      assignments: [],
      isolation,
      isVerified,
      requestTimeoutMs: context.access.leaderTimeoutMs,
      onEvent: ({ topic, partition, kind, from, to }) =>
        context.note(
          `flotilla: ${topic}-${partition}: ${kind === 'truncated' ? 'log truncated' : 'offset out of range'}: reading from ${to} instead of ${from}`,
        ),
    });
    for (const range of ranges) this.#add(range);
  }

  #add(range: OffsetRange): void {
    const { topic, partition, start, end } = range;
    if (start >= end) return;
    this.#ranges.set(partition, range);
    this.#consumer.add({ topic, partition, from: { offset: start }, until: end });
  }

  /** Reads without an end. `from` is resolved once the partition has a leader, so it cannot hold up the others. */
  follow(topic: string, partition: number, from: Position): void {
    this.#ranges.set(partition, { topic, partition, start: 0, end: Infinity });
    this.#consumer.add({ topic, partition, from });
  }

  get done(): boolean {
    return [...this.#ranges.values()].every((range) => this.#position(range) >= range.end);
  }

  /** The offsets after everything that {@link poll} has returned or skipped, such as transaction markers. */
  positions(): readonly PartitionOffset[] {
    return [...this.#ranges.values()].map((range) => ({
      topic: range.topic,
      partition: range.partition,
      offset: this.#position(range),
    }));
  }

  /** Empty if nothing arrived for half a second. */
  async poll(): Promise<readonly RecordChunk[]> {
    const polled = await this.#consumer.poll();
    if (polled.length === 0) await this.#checkProgress();
    return polled.map(({ topic, partition, records }) => {
      const end = this.#ranges.get(partition)?.end ?? 0;
      return { topic, partition, records: records.filter(({ offset }) => offset < end) };
    });
  }

  #position({ topic, partition, start, end }: OffsetRange): number {
    return Math.min(end, this.#consumer.position(topic, partition) ?? start);
  }

  #unfinished(): readonly OffsetRange[] {
    return [...this.#ranges.values()].filter((range) => range.end !== Infinity && this.#position(range) < range.end);
  }

  async #checkProgress(): Promise<void> {
    const { access, timeoutMs } = this.#context;
    const { clock } = access.kafka.ports;
    const unfinished = this.#unfinished();
    const positions = unfinished.map((range) => this.#position(range)).join();
    if (positions !== this.#lastPositions) this.#progressAt = clock.now();
    this.#lastPositions = positions;
    // A fetch from a new leader may report too low a high watermark; ListOffsets never does.
    const ends = await offsetsAt(this.#context, unfinished, 'latest');
    for (const [at, range] of unfinished.entries())
      this.#ranges.set(range.partition, { ...range, end: Math.min(range.end, ends[at]?.offset ?? Infinity) });
    const [stalled] = this.#unfinished();
    if (stalled === undefined || clock.now() - this.#progressAt < timeoutMs) return;
    throw new CliError(
      EXIT.temporary,
      `no records received from partition ${stalled.partition} of ${stalled.topic} for ${timeoutMs} ms: stopped at offset ${this.#position(stalled)} of ${stalled.end}`,
      `see \`flotilla partition describe ${stalled.topic} ${stalled.partition}\``,
    );
  }
}

/** Limits the offsets held in memory while searching a sparse log. */
const WINDOW_MAX = 1_000_000;

/**
 * Narrows each bounded range to its last `count` records. Compaction and transactions leave offsets without a record,
 * so this reads backwards in growing windows until it has seen enough.
 */
export async function lastRecords(
  context: CliContext,
  ranges: readonly OffsetRange[],
  count: number,
  isolation: Isolation,
): Promise<readonly OffsetRange[]> {
  const searches = ranges.map((range) => ({ range, start: range.end, missing: count }));
  for (let width = count; ; width = Math.min(WINDOW_MAX, width * 4)) {
    const open = searches.filter(({ range, start, missing }) => missing > 0 && start > range.start);
    if (open.length === 0) return searches.map(({ range, start }) => ({ ...range, start }));
    const windows = open.map(({ range, start }) => ({
      ...range,
      start: Math.max(range.start, start - width),
      end: start,
    }));
    const offsets = new Map<number, number[]>(windows.map(({ partition }) => [partition, []]));
    for (const reader = new RangeReader(context, windows, isolation); !reader.done;)
      for (const { partition, records } of await reader.poll())
        for (const { offset } of records) offsets.get(partition)?.push(offset);
    for (const search of open) {
      const found = offsets.get(search.range.partition) ?? [];
      search.start = found.at(-search.missing) ?? Math.max(search.range.start, search.start - width);
      search.missing -= found.length;
    }
  }
}
