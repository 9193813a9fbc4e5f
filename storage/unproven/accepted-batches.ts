/** Fills a segment's holes for an operator: with the copies that its list proves, and elsewhere with the offered batches. */
import { offset } from '../../raft/index.ts';
import type { Offset } from '../../raft/index.ts';
import type { OffsetRange } from '../log-integrity.ts';
import type { Piece, PieceSource } from '../repair/donations.ts';
import { overlapping } from '../repair/hole-search.ts';
import type { ListedCopies } from '../repair/listed-copies.ts';
import { RepairAbandoned } from '../repair/repaired-log.ts';
import type { RepairedLog } from '../repair/repaired-log.ts';
import { misnamed } from '../segment/batch-place.ts';
import { FileWindow } from '../segment/file-window.ts';
import type { Run } from './runs.ts';
import type { UnprovenBatches } from './unproven-batches.ts';

/** One per attempt. */
export class AcceptedBatches implements PieceSource {
  readonly compactedEnd: Offset = offset(0);
  readonly isOwn = true;
  readonly #log: RepairedLog['log'];
  readonly #path: string;
  readonly #listed: ListedCopies;
  readonly #unproven: UnprovenBatches;

  constructor({ log }: RepairedLog, path: string, listed: ListedCopies, unproven: UnprovenBatches) {
    this.#log = log;
    this.#path = path;
    this.#listed = listed;
    this.#unproven = unproven;
  }

  async *read(range: OffsetRange): AsyncGenerator<Piece> {
    const window = await FileWindow.open(this.#log.set.ports, this.#path);
    try {
      for await (const piece of this.#listed.read(range))
        if (piece.bytes === null) yield* this.#fill(window, piece);
        else yield piece;
    } finally {
      await window.close();
    }
  }

  async *#fill(window: FileWindow, missing: Required<Piece>): AsyncGenerator<Piece> {
    const { runs, disputed } = this.#unproven;
    let { base } = missing;
    let previousTo: number | null = null;
    const missingUntil = (end: Offset, to: number): Piece => {
      const from = previousTo ?? missing.within.from;
      return { base, end, bytes: null, within: { from, to: Math.max(from, to) } };
    };
    for (const run of runs.filter(overlapping(missing)))
      for await (const batch of this.#batchesOf(window, run)) {
        // The log may begin inside a batch.
        const floor = base <= this.#log.facts.logStart ? 0 : base;
        const isMissing = floor <= batch.base && base < batch.end && batch.end <= missing.end;
        if (!isMissing || disputed.has(batch.within.from)) continue;
        // Between two batches that touch, compaction has left nothing.
        if (base < batch.base && previousTo !== batch.within.from) yield missingUntil(batch.base, batch.within.from);
        yield batch;
        [base, previousTo] = [batch.end, batch.within.to];
      }
    if (base < missing.end) yield missingUntil(missing.end, missing.within.to);
  }

  async *#batchesOf(window: FileWindow, run: Run): AsyncGenerator<Required<Piece>> {
    const { facts, set } = this.#log;
    for (let { from, base: least } = run; from < run.to;) {
      const header = await window.batchAt(from, run.to);
      const isUnchanged =
        typeof header !== 'string' &&
        misnamed(header, facts) === null &&
        (header.base === least || (header.base > least && set.hasGaps)) &&
        header.end <= run.end;
      if (!isUnchanged) throw new RepairAbandoned('the segment has new damage');
      const within = { from, to: from + header.bytes };
      const bytes = Buffer.from(window.view(from, header.bytes));
      yield { base: offset(header.base), end: offset(header.end), bytes, within };
      [from, least] = [within.to, header.end];
    }
  }
}
