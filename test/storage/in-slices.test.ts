/** Long lists are mapped and sorted in steps, with the results of the built-ins. */
import { expect, it } from 'vitest';
import { finish, inSlices, inSlicesIfLong, mapRows, Scheduler, sortRows } from '../../storage/index.ts';
import { TestClock } from '../coordinators/groups/test-clock.ts';

const rowsOf = (length: number) => Array.from({ length }, (_, index) => ({ index, key: (index * 7919) % 101 }));
const byKey = (left, right): number => left.key - right.key;

it.each([0, 1, 512, 513, 5000])('sorts %i rows, and keeps the order of equal ones', (length) => {
  expect(finish(sortRows(rowsOf(length), byKey))).toEqual(rowsOf(length).sort(byKey));
});

it('compares a bounded number of rows in each step', () => {
  let [compared, most] = [0, 0];
  const steps = sortRows(rowsOf(20_000), (left, right) => ((compared += 1), byKey(left, right)));
  for (; steps.next().done !== true; compared = 0) most = Math.max(most, compared);
  expect(most).toBeLessThan(10_000);
});

it('maps over several slices, and leaves out only undefined', async () => {
  const clock = new TestClock();
  const { background } = Object.assign(Scheduler.of(clock), { checksPerSlice: 2 });
  let mapped = 0;
  const steps = mapRows(rowsOf(300), ({ index }) => ((mapped += 1), [0, null, undefined][index % 3]));
  const result = inSlices(background, steps);
  expect(mapped).toBeLessThan(100);
  await clock.advance(100);
  expect(await result).toEqual(Array(100).fill([0, null]).flat());
});

it('keeps only four long results unfinished, however many clients ask', async () => {
  const clock = new TestClock();
  const scheduler = Object.assign(Scheduler.of(clock), { checksPerSlice: 2 });
  const ask = () =>
    inSlicesIfLong(
      scheduler.client(),
      mapRows(rowsOf(1000), ({ index }) => index),
    );
  for (let round = 0; round < 2; round += 1) {
    const results = Array.from({ length: 20 }, ask);
    expect(results.filter((result) => result instanceof Promise)).toHaveLength(4);
    await clock.advance(100);
    for (const result of results) expect(await result).toHaveLength(1000);
  }
});
