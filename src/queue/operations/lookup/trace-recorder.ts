/**
 * Records the keys and state changes of messages, on every replica of a topic with `queue.trace=true`.
 *
 * ```
 *  k/<topic id>/<partition>/<key>/<offset>            → append time
 *  e/<topic id>/<partition>/<block>/<position>/<…>    → the events of one log record that touch a block of 64 offsets
 * ```
 * Keys derive from log positions, so records that are reported again after a restart add nothing new.
 */
import { crc32c } from '../../../../storage/batch/index.ts';
import type { LogRecord } from '../../../../storage/batch/index.ts';
import { readOptions } from '../../../message/index.ts';
import type { Partition } from '../../../partition/index.ts';
import { QUEUE_GROUP } from '../../engine/index.ts';
import type { QueueObserver } from '../../engine/index.ts';
import type { Cause, Change, MessageState } from '../../engine/machine/index.ts';
import { readAttributes } from '../../engine/message/index.ts';
import type { TraceStore } from './trace-store.ts';

export interface TraceEvent {
  readonly time: number;
  /** Null on a queue, and for `published`. */
  readonly group: string | null;
  readonly cause: Cause;
  readonly state: MessageState | 'done';
  /** The consumer, for a delivery. */
  readonly holder: string | null;
  /** For a delayed message. */
  readonly dueAt: number | null;
}

export interface KeyMatch {
  readonly offset: number;
  readonly timestamp: number;
}

/** An event of the messages from `first` to `last`, inclusive. */
type Row = readonly [
  first: number,
  last: number,
  state: TraceEvent['state'],
  cause: Cause,
  holder: string | null,
  dueAt: number | null,
];
type Rows = readonly [time: number, group: string, rows: readonly Row[]];

const BLOCK = 64;
/** A change of more messages at once, such as a large purge, is recorded for the newest ones. */
const RANGE_MAX = 1 << 20;
const KEY_PREFIX_BYTES = 48;
const EVENTS_MAX = 1000;

const sortable = (value: number): string => value.toString(16).padStart(14, '0');
const blockOf = (offset: number): number => Math.floor(offset / BLOCK);

function keyPrefix({ id }: Partition, key: Uint8Array): string {
  const start = Buffer.from(key.subarray(0, KEY_PREFIX_BYTES)).toString('base64url');
  return `k/${id.topicId}/${id.index}/${start}${key.length > KEY_PREFIX_BYTES ? `.${crc32c(key)}` : ''}/`;
}

function blockPrefix({ id }: Partition, block: number): string {
  return `e/${id.topicId}/${id.index}/${block}/`;
}

/** Keeps the `max` entries that sort last. */
function trim<Value>(entries: Map<string, Value>, max: number): void {
  for (const key of [...entries.keys()].sort().slice(0, -max)) entries.delete(key);
}

export class TraceRecorder implements QueueObserver {
  readonly #store: TraceStore;

  constructor(store: TraceStore) {
    this.#store = store;
  }

  onMessages(partition: Partition, records: readonly LogRecord[]): void {
    const rows = records.map(({ offset, timestamp, key, headers }): Row => {
      const extra = readOptions(headers).options.keys?.map((text) => Buffer.from(text)) ?? [];
      for (const each of key === null ? extra : [key, ...extra])
        this.#store.add(keyPrefix(partition, each) + sortable(offset), String(timestamp));
      const { dueAt } = readAttributes(headers, timestamp);
      return [offset, offset, dueAt === null ? 'ready' : 'delayed', 'published', null, dueAt];
    });
    const [first] = records;
    if (first !== undefined) this.#addRows(partition, first.offset, [first.timestamp, QUEUE_GROUP, rows]);
  }

  onChanges(partition: Partition, group: string, changes: readonly Change[], position: number, time: number): void {
    const rows = changes.map(({ first, last, state, cause, holder, mark }): Row => [
      first,
      last,
      state,
      cause,
      holder,
      state === 'delayed' ? mark : null,
    ]);
    this.#addRows(partition, position, [time, group, rows]);
  }

  /** The newest `max`, in ascending order. */
  async find(partition: Partition, key: Uint8Array, max: number): Promise<readonly KeyMatch[] | null> {
    const found = await this.#store.read(
      keyPrefix(partition, key),
      new Map<string, KeyMatch>(),
      (matches, [offset, time]) => {
        matches.set(offset, { offset: Number.parseInt(offset, 16), timestamp: Number(time) });
        if (matches.size > 2 * max) trim(matches, max);
      },
    );
    return found && lastValues(found, max);
  }

  /** The newest {@link EVENTS_MAX}, oldest first. */
  async trace(partition: Partition, offset: number): Promise<readonly TraceEvent[] | null> {
    const found = await this.#store.read(
      blockPrefix(partition, blockOf(offset)),
      new Map<string, TraceEvent>(),
      (events, [key, text]) => {
        const [time, group, rows] = JSON.parse(text) as Rows;
        for (const [index, [first, last, state, cause, holder, dueAt]] of rows.entries()) {
          if (first <= offset && offset <= last)
            events.set(`${key}/${sortable(index)}`, {
              time,
              group: group === QUEUE_GROUP ? null : group,
              cause,
              state,
              holder,
              dueAt,
            });
        }
        if (events.size > 2 * EVENTS_MAX) trim(events, EVENTS_MAX);
      },
    );
    return found && lastValues(found, EVENTS_MAX);
  }

  #addRows(partition: Partition, position: number, [time, group, rows]: Rows): void {
    const blocks = new Map<number, Row[]>();
    for (const row of rows) {
      const [first, last] = row;
      for (let block = blockOf(Math.max(first, last - RANGE_MAX)); block <= blockOf(last); block += 1) {
        const its = blocks.get(block) ?? [];
        its.push(row);
        blocks.set(block, its);
      }
    }
    const suffix = `${sortable(position)}/${Buffer.from(group).toString('base64url')}`;
    for (const [block, its] of blocks)
      this.#store.add(blockPrefix(partition, block) + suffix, JSON.stringify([time, group, its]));
  }
}

function lastValues<Value>(entries: ReadonlyMap<string, Value>, max: number): readonly Value[] {
  const sorted = [...entries].sort(([left], [right]) => (left < right ? -1 : 1));
  return sorted.slice(-max).map(([, value]) => value);
}
