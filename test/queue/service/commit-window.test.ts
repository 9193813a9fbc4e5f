/** Which commits begin while others over the same partitions are slow. */
import { expect, it } from 'vitest';
import { CommitWindow } from '../../../src/queue/service/commit/commit-window.ts';

function rig() {
  const clock = { time: 0, now: () => clock.time };
  const window = new CommitWindow(clock);
  const running = new Map<string, () => void>();
  const dropped: string[] = [];
  const add = (prefix: string, count: number, deadline = 10_000, key = 'a') => {
    for (let index = 0; index < count; index += 1)
      void window.run(key, deadline, async () => {
        if (clock.time > deadline) dropped.push(prefix + index);
        else await new Promise<void>((resolve) => running.set(prefix + index, resolve));
      });
  };
  const finish = async (prefix: string) => {
    for (const [name, resolve] of running) if (name.startsWith(prefix) && running.delete(name)) resolve();
    await new Promise(setImmediate);
  };
  return { clock, running, dropped, add, finish };
}

it('begins any number at once while none is slow, and those of other partitions in any case', () => {
  const { clock, running, add } = rig();
  add('burst', 500);
  clock.time = 1500;
  add('held', 5);
  add('other', 5, 10_000, 'b');
  expect([running.size, running.has('held0'), running.has('other4')]).toEqual([505, false, true]);
});

it('drops the overdue, begins the newest, and doubles while they are quick', async () => {
  const { clock, running, dropped, add, finish } = rig();
  add('slow', 50);
  clock.time = 1500;
  add('late', 3, 2000);
  add('next', 100);
  clock.time = 3000;
  await finish('slow');
  expect(dropped).toEqual(['late0', 'late1', 'late2']);
  expect([running.size, running.has('next99'), running.has('next0')]).toEqual([16, true, false]);
  const sizes = [];
  while (running.size > 0) sizes.push(await finish('next').then(() => running.size));
  expect(sizes).toEqual([32, 52, 0]);
});
