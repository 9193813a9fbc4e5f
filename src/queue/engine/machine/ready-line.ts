/**
 * The delivery order of ready messages: by priority, then by place, then by offset.
 *
 * A message's place is its offset. One that *yields*, after a postponement or a delayed retry, takes the log end at which it
 * became ready instead. Otherwise a few such messages would regain the front again and again, and starve the rest.
 */
import { Table } from '../index-store/index.ts';
import type { BufferedLine, Pager, TableRoot } from '../index-store/index.ts';
import type { Run } from './run.ts';

export type Position = readonly [priority: number, place: number, offset: number];

export const FRONT: Position = [0, 0, 0];

export function positionOf({ priority, yields, mark, first }: Run): Position {
  return [priority, yields ? mark : first, first];
}

export function positionAfter({ priority, yields, mark, last }: Run): Position {
  return yields ? [priority, mark, last + 1] : [priority, last + 1, 0];
}

export function precedes(left: Position, right: Position): boolean {
  return (left[0] - right[0] || left[1] - right[1] || left[2] - right[2]) < 0;
}

export function isBefore(left: Run, right: Run): boolean {
  return precedes(positionOf(left), positionOf(right));
}

export function earlier(run: Run | null, other: Run | null): Run | null {
  return other !== null && (run === null || isBefore(other, run)) ? other : run;
}

export class ReadyLine {
  /** Rows of (priority, place, last offset). */
  yielded: Table;
  /** Rows of (priority, last offset). */
  readonly #byOffset: Table | BufferedLine;
  readonly #pager: Pager;

  constructor(pager: Pager, byOffset: Table | BufferedLine) {
    this.#pager = pager;
    this.#byOffset = byOffset;
    this.yielded = new Table(pager, 3, undefined, 3);
  }

  loadYielded(root: TableRoot): void {
    this.yielded = new Table(this.#pager, 3, root, 3);
  }

  add({ priority, yields, mark, last }: Run): void {
    if (yields) this.yielded.put([priority, mark, last]);
    else this.#byOffset.put([priority, last]);
  }

  delete({ priority, yields, mark, last }: Run): void {
    if (yields) this.yielded.delete(priority, mark, last);
    else this.#byOffset.delete(priority, last);
  }

  /** The last offset of the first run that ends at or after a position. No run spans a log end, so runs do not interleave. */
  seek(from: Position): number | null {
    const plain = this.#byOffset.seek(from[0], from[1]);
    const yielded = this.yielded.seek(from[0], from[1], from[2]);
    if (yielded === null) return plain?.[1] ?? null;
    const [priority = Infinity, last = 0] = plain ?? [];
    return precedes(yielded as Position, [priority, last, last]) ? (yielded[2] ?? null) : last;
  }
}
