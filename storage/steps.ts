/**
 * CPU work that can be interrupted: a generator that yields about once per {@link STEP_BYTES} processed.
 *
 * Work on an ordinary batch finishes without yielding. Larger work yields once before it allocates anything large, which lets
 * `WorkBudget` run such jobs one at a time.
 */
export type Steps<Result> = Generator<void, Result, void>;

export const STEP_BYTES = 1 << 20;

/** Runs all steps now. For tools, clients and work that is known to be small. */
export function finish<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** Visits `bytes` in pieces, one step each. Empty input is one empty piece. */
export function* eachPiece(bytes: Uint8Array, visit: (piece: Uint8Array, isLast: boolean) => void): Steps<void> {
  for (let from = 0; ; from += STEP_BYTES) {
    const isLast = from + STEP_BYTES >= bytes.length;
    visit(bytes.subarray(from, from + STEP_BYTES), isLast);
    if (isLast) return;
    yield;
  }
}

const STEP_ITEMS = 4096;

/** Visits small items, many in one step. */
export function* eachItem<Item>(items: readonly Item[], visit: (item: Item, at: number) => unknown): Steps<void> {
  for (let from = 0; from < items.length; from += STEP_ITEMS) {
    if (from > 0) yield;
    items.slice(from, from + STEP_ITEMS).forEach((item, at) => visit(item, from + at));
  }
}
