/** The calls of a log without a state machine: append, get, read and trim. */
import { millis } from '../../raft/index.ts';
import { keptCopy } from '../../storage/batch/index.ts';
import type { CallOptions, CommittedBatch } from './contract.ts';
import { EntryLookups } from './entry-lookups.ts';
import { LogError } from './errors.ts';
import { READ_BYTES } from './group.ts';
import type { ReplicatedGroup } from './group.ts';
import { cancellable } from './iteration.ts';
import { checkInteger, checkNames, describeValue, invalid } from './options.ts';
import { OutageWarning } from './outage-warning.ts';
import { abortError } from './pending-calls.ts';

export interface Entry {
  readonly offset: number;
  /** Of the leader that appended it. */
  readonly term: number;
  /** The group's time, in milliseconds since 1970. It never decreases along the log. */
  readonly timestamp: number;
  readonly data: Uint8Array;
}

export interface AppendOptions extends CallOptions {
  /** Append only if the last entry has this offset, or (null) if there has been no entry. Otherwise fail as `conflict`. */
  readonly after?: number | null | undefined;
}

export interface ReadOptions extends CallOptions {
  /** Default: the first entry that is not trimmed. */
  readonly from?: number | undefined;
  /** False: end after the entries that were committed when the iteration began. Default: wait for more, until `close`. */
  readonly follow?: boolean | undefined;
}

export interface LogBounds {
  /** Offsets below this are trimmed. */
  readonly start: number;
  /** The offset of the last entry, trimmed or not. Null: there has been none. */
  readonly last: number | null;
}

/** Every call works on any node. Offsets increase, with gaps where the group wrote records of its own. */
export interface LogCalls {
  /** Resolves to the entry's offset once a majority has synced it. One node's appends commit in the order of their calls. */
  append(data: Uint8Array, options?: AppendOptions): Promise<number>;
  /** Appends all entries or none. They get consecutive offsets, which it resolves to. */
  appendBatch(entries: readonly Uint8Array[], options?: AppendOptions): Promise<number[]>;
  /** Null: no entry has this offset. Sees every append that resolved before the call, on any node. */
  get(offset: number, options?: CallOptions): Promise<Entry | null>;
  /** Committed entries in order. Throws `trimmed` if the next one is gone. */
  read(options?: ReadOptions): AsyncGenerator<Entry, void>;
  /** Linearizable. */
  bounds(options?: CallOptions): Promise<LogBounds>;
  /** Deletes the entries below `before` on every replica. */
  trim(before: number, options?: CallOptions): Promise<void>;
}

const CALL_OPTIONS = ['signal'];
const APPEND_OPTIONS = ['after', 'signal'];
const NO_OPTIONS = {};
const RECLAIM_RETRY = millis(1000);
/** Many readers want only a few entries, so pages start small and grow. */
const FIRST_PAGE_BYTES = 16 << 10;
const FIRST_PAGE_ENTRIES = 16;
const FIRST_BATCHES = new WeakMap<ReplicatedGroup, EntryLookups>();

/** The caller may reuse its buffer at once. */
function copyOf(data: unknown): Uint8Array {
  if (!ArrayBuffer.isView(data) || Reflect.get(data, Symbol.toStringTag) !== 'Uint8Array')
    throw invalid(`an entry must be a Uint8Array or a Buffer, not ${describeValue(data)}`);
  return keptCopy(data as Uint8Array);
}

function entryAt({ base, term, timestamp }: CommittedBatch, offset: number, data: Uint8Array): Entry {
  return { offset: base + offset, term, timestamp, data };
}

function trimmedError({ ledger }: ReplicatedGroup, offset: number): LogError {
  return new LogError('trimmed', `offset ${offset} is trimmed: the log starts at ${ledger.trimmedBefore}`);
}

/** A few entries from the committed offset `from` on, as a batch. They are copies, because readers share the one that holds them. */
async function firstEntries(
  group: ReplicatedGroup,
  from: number,
  signal: AbortSignal | undefined,
): Promise<readonly CommittedBatch[] | null> {
  const lookups = FIRST_BATCHES.getOrInsertComputed(group, () => new EntryLookups(group, { isLimited: false }));
  const batch = await lookups.find(from, signal);
  if (batch === null) return null;
  const entries: Uint8Array[] = [];
  let bytes = 0;
  for (const data of batch.entries.slice(from - batch.base, from - batch.base + FIRST_PAGE_ENTRIES)) {
    if (bytes < FIRST_PAGE_BYTES) entries.push(Buffer.from(data));
    bytes += data.length;
  }
  return [entries.length === 0 ? batch : { ...batch, base: from, end: from + entries.length, entries }];
}

export async function* pagesOf(
  group: ReplicatedGroup,
  from: number | null,
  end: number,
  signal: AbortSignal | undefined,
): AsyncGenerator<Entry[], void> {
  const { ledger } = group;
  // Until it has returned an entry, a reader without `from` moves along with the start.
  let mayMove = from === null;
  for (let [next, bytes] = [from ?? 0, FIRST_PAGE_BYTES]; ; bytes = Math.min(4 * bytes, READ_BYTES)) {
    if (mayMove) next = Math.max(next, ledger.trimmedBefore);
    if (next < ledger.trimmedBefore) throw trimmedError(group, next);
    if (next >= end) return;
    const isShared = bytes === FIRST_PAGE_BYTES && next < group.committed;
    const batches = await (isShared ? firstEntries(group, next, signal) : group.read(next, { signal }, bytes));
    if (batches === null || next < ledger.trimmedBefore) continue;
    const page: Entry[] = [];
    for (const { base, term, timestamp, entries, end: batchEnd } of batches) {
      for (let offset = next; offset < Math.min(end, base + entries.length); offset += 1)
        page.push({ offset, term, timestamp, data: entries[offset - base] as Uint8Array });
      next = batchEnd;
    }
    if (page.length === 0) continue;
    mayMove = false;
    yield page;
    if (next >= end) return;
  }
}

/** Checks the arguments, and passes copies of the entries on. */
export function appendCalls(
  write: (entries: readonly Uint8Array[], options: AppendOptions) => Promise<number>,
): Pick<LogCalls, 'append' | 'appendBatch'> {
  function propose(subject: string, entries: readonly unknown[], options: AppendOptions): Promise<number> {
    try {
      if (options !== NO_OPTIONS) checkNames(subject, options, APPEND_OPTIONS);
      if (options.after !== undefined && options.after !== null) checkInteger('after', options.after);
      return write(Array.from(entries, copyOf), options);
    } catch (error) {
      return Promise.reject(error as Error);
    }
  }

  return {
    append: (data, options = NO_OPTIONS) => propose('append', [data], options),

    async appendBatch(entries, options = NO_OPTIONS) {
      const count = Array.isArray(entries) ? entries.length : 0;
      if (count === 0) throw invalid(`a batch must be an array of at least one entry, not ${describeValue(entries)}`);
      const base = await propose('appendBatch', entries, options);
      return Array.from({ length: count }, (_, index) => base + index);
    },
  };
}

export function checkReadOptions(options: ReadOptions): ReadOptions & { readonly follow: boolean } {
  checkNames('read', options, ['from', 'follow', 'signal']);
  const { from, follow = true, signal } = options;
  if (from !== undefined) checkInteger('from', from);
  if (typeof follow !== 'boolean') throw invalid(`follow must be a boolean, not ${describeValue(follow)}`);
  return { from, follow, signal };
}

export function logApi(group: ReplicatedGroup): LogCalls {
  const outage = new OutageWarning(group);
  const { ledger } = group;
  const lookups = new EntryLookups(group, { isLimited: true });

  reclaimTrimmed(group);
  return {
    ...appendCalls((entries, options) => group.propose(entries, options)),

    async get(offset, options = NO_OPTIONS) {
      checkInteger('offset', offset);
      checkNames('get', options, CALL_OPTIONS);
      if (offset >= group.committed && offset >= (await group.barrier(options))) return null;
      const batch = await lookups.find(offset, options.signal);
      if (batch === null || offset < ledger.trimmedBefore) throw trimmedError(group, offset);
      const data = batch.entries[offset - batch.base];
      // The caller may keep it, or lay a typed array over it, so it gets memory of its own.
      return data === undefined ? null : entryAt(batch, offset - batch.base, Buffer.from(new Uint8Array(data).buffer));
    },

    read: (options: ReadOptions = NO_OPTIONS) =>
      cancellable(async function* (link) {
        const { from = null, follow } = checkReadOptions(options);
        const signal = link(options.signal);
        const checkRunning = (): void => {
          if (group.stopped !== null) throw group.stopped;
        };
        checkRunning();
        outage.addReader();
        try {
          for await (const page of pagesOf(group, from, follow ? Infinity : await group.barrier({ signal }), signal))
            for (const entry of page) {
              if (signal.aborted) throw abortError(signal);
              checkRunning();
              yield entry;
            }
        } catch (error) {
          if (!(follow && error instanceof LogError && error.code === 'closed')) throw error;
        } finally {
          outage.removeReader();
        }
      }),

    async bounds(options = NO_OPTIONS) {
      checkNames('bounds', options, CALL_OPTIONS);
      await group.barrier(options);
      return { start: ledger.trimmedBefore, last: ledger.entriesEnd === 0 ? null : ledger.entriesEnd - 1 };
    },

    async trim(before, options = NO_OPTIONS) {
      checkInteger('before', before);
      checkNames('trim', options, CALL_OPTIONS);
      if (before > ledger.entriesEnd) await group.barrier(options);
      if (before > ledger.entriesEnd)
        throw invalid(`cannot trim before offset ${before}: the entries end at ${ledger.entriesEnd}`);
      await group.propose({ kind: 'trim', before }, options);
    },
  };
}

/** Frees the space of trimmed entries. An empty snapshot at the new start lets a follower that lacks them skip ahead. */
function reclaimTrimmed(group: ReplicatedGroup): void {
  let reclaimed = 0;
  let isRunning = false;
  const reclaim = async (before: number): Promise<void> => {
    const base = await group.batchStart(before);
    if (base !== null) {
      await group.writeSnapshot(base, []);
      await group.discardBefore(base);
    }
    reclaimed = before;
  };
  const again = (): void => {
    isRunning = false;
    check();
  };
  const check = (): void => {
    if (isRunning || group.stopped !== null || group.ledger.trimmedBefore <= reclaimed) return;
    isRunning = true;
    reclaim(group.ledger.trimmedBefore).then(again, (error: unknown) => {
      if (!(error instanceof LogError)) throw error;
      if (group.stopped !== null) return;
      group.sink.log('warn', 'cannot free trimmed entries yet', { reason: error.message });
      group.host.ports.clock.setTimer(RECLAIM_RETRY, again);
    });
  };
  group.subscribe(check);
  check();
}
