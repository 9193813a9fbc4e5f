/** Items that share a timer. */
import { expect, it } from 'vitest';
import { DeferredWork, Scheduler } from '../../storage/index.ts';
import { TestClock } from '../coordinators/groups/test-clock.ts';

function make(perSlice = Infinity) {
  const clock = new TestClock();
  const scheduler = Object.assign(Scheduler.of(clock), { checksPerSlice: perSlice });
  const start = clock.now();
  const done: string[] = [];
  const work = new DeferredWork<string>(
    clock,
    40,
    (item) => done.push(`${item}@${clock.now() - start}`),
    scheduler.background,
  );
  return { clock, work, done };
}

it('processes each item once, when the oldest is due', async () => {
  const { clock, work, done } = make();
  work.add('a');
  await clock.advance(30);
  work.add('b');
  work.add('a');
  expect(clock.timers).toBe(1);
  await clock.advance(100);
  expect(done).toEqual(['a@40', 'b@40']);
  expect(clock.timers).toBe(0);
});

it('does not hurry an item for one that was deleted', async () => {
  const { clock, work, done } = make();
  work.add('a');
  await clock.advance(30);
  work.delete('a');
  work.add('b');
  await clock.advance(100);
  expect(done).toEqual(['b@70']);
});

it('spreads many items over turns, and skips those deleted meanwhile', async () => {
  const { clock, work, done } = make(2);
  for (const item of 'abcde') work.add(item);
  work.flush();
  expect(done).toEqual(['a@0', 'b@0']);
  work.delete('d');
  await clock.advance(1);
  expect(done.map(([item]) => item)).toEqual([...'abce']);
});

it('waits no more after stopWaiting, and drops everything after close', async () => {
  const { clock, work, done } = make();
  work.add('a');
  work.stopWaiting();
  work.add('b');
  await clock.advance(1);
  work.add('c');
  work.close();
  work.add('d');
  await clock.advance(100);
  expect(done).toEqual(['a@0', 'b@0']);
});
