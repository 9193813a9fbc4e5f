/**
 * The deduplication state of one replica, as a function of its log. It exists from the first message with an id.
 *
 * A message with an id enters each subscription as `uncommitted`, and leaves that state by a logged verdict. A subscription that
 * reads the log later, or an index that is rebuilt without the oldest ids, therefore comes to the same result.
 */
import { Table } from '../index-store/index.ts';
import type { Decoder, Encoder, Pager, TableRoot } from '../index-store/index.ts';
import type { Cause, Change, SubscriptionState } from '../machine/index.ts';
import { DUPLICATE_WIDTH } from './dedupe-entry.ts';
import type { DedupeEvent, Duplicates } from './dedupe-entry.ts';
import { IdStore } from './id-store.ts';

/** For this long, a sender can ask whether its message was a duplicate. */
const DUPLICATES_KEPT_MS = 300_000;
/** Old duplicates that one verdict removes, besides as many as it adds. */
const PRUNED_MAX = 256;

/** A batch with ids. Its messages from `next` to below `end` have no verdict yet. */
export interface UndecidedBatch {
  readonly base: number;
  readonly next: number;
  readonly end: number;
}

export interface KnownDuplicates {
  /** Nothing is known about the messages below this offset. */
  readonly knownFrom: number;
  readonly duplicates: readonly { offset: number; firstPartition: number; firstOffset: number }[];
}

type Verdict = Extract<DedupeEvent, { readonly type: 'verdict' }>;

export class DedupeState {
  readonly ids: IdStore;
  /** Base, 0, next, end. */
  readonly #undecided: Table;
  /** Offset, 0, the first message's partition and offset, the time of the verdict. */
  readonly #duplicates: Table;
  #knownFrom: number;

  /** `start` is the offset from which it follows the log, or else reads what {@link save} wrote. */
  constructor(pager: Pager, start: number | Decoder) {
    const saved = typeof start === 'number' ? null : start;
    const root = (): TableRoot => [saved?.number() ?? 0, saved?.number() ?? 0];
    this.#undecided = new Table(pager, 4, root());
    this.#duplicates = new Table(pager, 5, root());
    this.ids = new IdStore(pager, root(), saved?.number() ?? 0);
    this.#knownFrom = typeof start === 'number' ? start : start.number();
  }

  save(encoder: Encoder): void {
    const { ids } = this;
    for (const value of [...this.#undecided.root, ...this.#duplicates.root, ...ids.root, ids.tail, this.#knownFrom])
      encoder.number(value);
  }

  addBatch(base: number, end: number): void {
    this.#undecided.put([base, 0, base, end]);
  }

  /** The first one from this base offset on. */
  undecided(from = 0): UndecidedBatch | null {
    const row = this.#undecided.seek(from);
    return row && { base: row[0] ?? 0, next: row[2] ?? 0, end: row[3] ?? 0 };
  }

  duplicates(from: number, end: number): KnownDuplicates {
    const duplicates: KnownDuplicates['duplicates'][number][] = [];
    for (let row = this.#duplicates.seek(from); row !== null; row = this.#duplicates.seek((row[0] ?? 0) + 1)) {
      const [offset = 0, , firstPartition = 0, firstOffset = 0] = row;
      if (offset >= end) break;
      duplicates.push({ offset, firstPartition, firstOffset });
    }
    return { knownFrom: this.#knownFrom, duplicates };
  }

  /** The event is logged at `position` or later. Each subscription gets it through {@link applyToMessages}. */
  apply(event: DedupeEvent, position: number): void {
    if (event.type === 'verdict') this.#applyVerdict(event);
    if (event.type === 'aborted') this.#undecided.delete(event.base, 0);
    if (event.type !== 'ids') return;
    this.ids.dropBelow(event.keepFrom);
    this.ids.append(event.chunk, event.rows, position);
  }

  #applyVerdict({ base, end, time, duplicates }: Verdict): void {
    const batch = this.undecided(base);
    if (batch?.base !== base) return;
    if (end < batch.end) this.#undecided.put([base, 0, end, batch.end]);
    else this.#undecided.delete(base, 0);
    for (let left = PRUNED_MAX + duplicates.length / DUPLICATE_WIDTH; left > 0; left -= 1) {
      const [offset = 0, , , , decidedAt = Infinity] = this.#duplicates.seek() ?? [];
      if (decidedAt + DUPLICATES_KEPT_MS > time) break;
      this.#duplicates.delete(offset, 0);
      this.#knownFrom = offset + 1;
    }
    for (let at = 0; at < duplicates.length; at += DUPLICATE_WIDTH)
      this.#duplicates.put([duplicates[at] ?? 0, 0, duplicates[at + 1] ?? 0, duplicates[at + 2] ?? 0, time]);
  }
}

function finishing(offset: number, cause: Cause): Change {
  return { first: offset, last: offset, state: 'done', cause, mark: 0, priority: null, holder: null };
}

export function duplicateChanges(duplicates: Duplicates): Change[] {
  return duplicates.flatMap((offset, at) => (at % DUPLICATE_WIDTH === 0 ? finishing(offset, 'duplicate') : []));
}

export function applyToMessages(
  state: SubscriptionState,
  event: DedupeEvent,
  beforeReplacing?: (change: Change) => void,
): void {
  if (event.type === 'replaced') {
    for (const offset of event.offsets) {
      const run = state.at(offset);
      if (run?.attempts !== 0 || run.state === 'buried' || run.state === 'forwarding') continue;
      if (run.state === 'waiting') continue;
      const change = finishing(offset, 'debounced');
      beforeReplacing?.(change);
      state.apply(change);
    }
  } else if (event.type === 'aborted') state.apply({ ...finishing(event.base, 'aborted'), last: event.end - 1 });
  else if (event.type === 'verdict') {
    const { duplicates, base, end } = event;
    for (const change of duplicateChanges(duplicates)) state.apply(change);
    for (const { first, last, mark, state: from } of state.runs(base, end - 1)) {
      const to = mark === 0 ? 'ready' : 'delayed';
      if (from === 'uncommitted')
        state.apply({ first, last, state: to, cause: 'commit', mark, priority: null, holder: null });
    }
  }
}
