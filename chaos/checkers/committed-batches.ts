/** Copies the batches of one partition as replicas append them, and hands them out once they are committed. */
import { present } from '../../raft/index.ts';
import type { BatchPosition } from '../../raft/index.ts';
import { readBatchHeader } from '../../storage/batch/index.ts';
import type { Committed } from './committed-logs.ts';

export class CommittedBatches {
  /** Everything below has been handed out. */
  end = 0;
  readonly #name: string;
  /** By `term@base`. */
  readonly #appended = new Map<string, Buffer>();

  constructor(name: string) {
    this.#name = name;
  }

  onAppend({ term, base }: BatchPosition, bytes: Uint8Array): void {
    if (base >= this.end) this.#appended.set(`${term}@${base}`, Buffer.from(bytes));
  }

  *take(committed: Committed): Generator<readonly [base: number, batch: Buffer]> {
    while (this.end < committed.end) {
      const base = this.end;
      const key = `${committed.terms.findLast(({ start }) => start <= base)?.term}@${base}`;
      const batch = present(this.#appended.get(key), `the committed batch ${key} of ${this.#name}`);
      this.#appended.delete(key);
      this.end += readBatchHeader(batch).lastOffsetDelta + 1;
      yield [base, batch];
    }
  }
}
