/**
 * The last forwarded batch from each source, by which a partition recognizes a repeat (docs/internals/forwarding.md).
 *
 * Marks are a function of the log, like producer state, but never expire. A batch pins the log until its source has settled it, so
 * every replica, even a rebuilt one, finds the batches that can still be repeated.
 */
import { forwardSource, isAfter } from '../../message/index.ts';
import type { ForwardId } from '../../message/index.ts';

export interface ForwardMark {
  readonly id: ForwardId;
  readonly base: number;
  readonly end: number;
}

export class ForwardMarks {
  readonly #marks = new Map<string, ForwardMark>();
  /** The marks that this replica does not know to be settled, in log order. */
  readonly #unsettled = new Set<ForwardMark>();

  get size(): number {
    return this.#marks.size;
  }

  get unsettled(): ReadonlySet<ForwardMark> {
    return this.#unsettled;
  }

  /** The mark that shows this batch to be in the log already; null if the batch is new. */
  covering(id: ForwardId): ForwardMark | null {
    const mark = this.#marks.get(forwardSource(id));
    return mark === undefined || isAfter(id, mark.id) ? null : mark;
  }

  /** A source settles each batch before it sends the next. */
  apply(mark: ForwardMark): void {
    const source = forwardSource(mark.id);
    const before = this.#marks.get(source);
    if (before !== undefined) this.#unsettled.delete(before);
    this.#marks.set(source, mark);
    this.#unsettled.add(mark);
  }

  settle(mark: ForwardMark): void {
    this.#unsettled.delete(mark);
  }

  /** The leader moved the log start, so it knew everything below to be settled. */
  settleBelow(logStart: number): void {
    for (const mark of this.#unsettled) {
      if (mark.base >= logStart) return;
      this.#unsettled.delete(mark);
    }
  }

  /** Only between terms, or for deleted sources: otherwise a settled mark stops a delayed repeat from a deposed source. */
  forgetSettled(applies: (id: ForwardId) => boolean = () => true): void {
    for (const [source, mark] of this.#marks)
      if (!this.#unsettled.has(mark) && applies(mark.id)) this.#marks.delete(source);
  }

  clear(): void {
    this.#marks.clear();
    this.#unsettled.clear();
  }
}
