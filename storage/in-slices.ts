/** Steps for lists that grow with a node's partitions, queues or connections, and a way to run them beside its other work. */
import { finish } from './steps.ts';
import type { Steps } from './steps.ts';
import type { WorkBudget } from './work-budget.ts';

/** A row takes some microseconds, and a look at the budget a fraction of one. */
const ROWS_PER_STEP = 16;
const SORTED_PER_STEP = 512;
const SHORT_STEPS = 16;
const LARGE_RESULTS_MAX = 4;

/** Unlike `WorkBudget.run`, it does not wait for other long jobs. It is for steps that hold no large buffer. */
export async function inSlices<Result>(budget: WorkBudget, steps: Steps<Result>): Promise<Result> {
  for (;;) {
    if (budget.exhausted()) await budget.nextSlice();
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/**
 * {@link inSlices} for steps that hold a large result, which no memory limit counts yet. Clients take turns, so each would hold one
 * at the same time. While a few do, the steps run at once instead.
 */
export function inSlicesIfFew<Result>(budget: WorkBudget, steps: Steps<Result>): Result | Promise<Result> {
  const { group } = budget;
  if (group.largeResults >= LARGE_RESULTS_MAX) return finish(steps);
  group.largeResults += 1;
  return inSlices(budget, steps).finally(() => (group.largeResults -= 1));
}

/** {@link inSlicesIfFew} for work that is usually short. Then it returns the result itself, and does not ask the budget. */
export function inSlicesIfLong<Result>(budget: WorkBudget, steps: Steps<Result>): Result | Promise<Result> {
  for (let count = 0; count < SHORT_STEPS; count += 1) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
  return inSlicesIfFew(budget, steps);
}

/** Pass a collection that does not change, or one whose changes the result may show in part. */
export function* eachRow<Row>(rows: Iterable<Row>, visit: (row: Row, index: number) => unknown): Steps<void> {
  let index = 0;
  for (const row of rows) {
    visit(row, index);
    index += 1;
    if (index % ROWS_PER_STEP === 0) yield;
  }
}

/** Leaves out the rows for which `map` returns undefined. */
export function* mapRows<Row, Result>(
  rows: Iterable<Row>,
  map: (row: Row, index: number) => Result | undefined,
): Steps<Result[]> {
  const results: Result[] = [];
  yield* eachRow(rows, (row, index) => {
    const result = map(row, index);
    if (result !== undefined) results.push(result);
  });
  return results;
}

/** A stable merge sort. */
export function* sortRows<Row>(rows: readonly Row[], compare: (left: Row, right: Row) => number): Steps<Row[]> {
  if (rows.length <= SORTED_PER_STEP) return rows.toSorted(compare);
  const lefts = yield* sortRows(rows.slice(0, rows.length >> 1), compare);
  yield;
  const rights = yield* sortRows(rows.slice(lefts.length), compare);
  const merged: Row[] = [];
  let [left, right] = [0, 0];
  while (left < lefts.length && right < rights.length) {
    if (merged.length % SORTED_PER_STEP === 0) yield;
    merged.push((compare(lefts[left] as Row, rights[right] as Row) <= 0 ? lefts[left++] : rights[right++]) as Row);
  }
  return merged.concat(lefts.slice(left), rights.slice(right));
}
