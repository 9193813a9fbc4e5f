/** The scheduler's order and shares, on a clock that moves only when work is done. */
import { expect, it } from 'vitest';
import { Scheduler } from '../../storage/index.ts';
import { eventLoop } from './scheduler-rig.ts';

it.each([2, 60, 600])('a quiet client does not wait for %i busy ones', async (count) => {
  const { scheduler, runFor, busyClients, request } = eventLoop();
  const quiet = scheduler.client();
  busyClients(count, 5);
  await runFor(count * 50);
  for (let round = 0; round < 10; round += 1) {
    expect(await request(quiet, 0.2)).toBe(0);
    await runFor(20);
  }
});

it('a quiet client that was charged a pause still goes first', async () => {
  const { scheduler, runFor, busyClients, request } = eventLoop();
  const quiet = scheduler.client();
  busyClients(60, 5);
  await runFor(3000);
  await request(quiet, 15);
  expect(await request(quiet, 0.2)).toBe(0);
});

it('busy clients get equal time, whatever the size of their requests and however long one ran alone', async () => {
  const { runFor, busyClients } = eventLoop();
  const [early] = busyClients(1, 0.1);
  await runFor(5000);
  const before = early.usedMs;
  const [large, small] = [...busyClients(1, 25), ...busyClients(1, 0.5)];
  await runFor(3000);
  for (const usedMs of [early.usedMs - before, large.usedMs, small.usedMs])
    expect(Math.abs(usedMs - 1000)).toBeLessThan(60);
});

it('time that nobody else wanted does not count against a client', async () => {
  const { scheduler, work, turn, runFor, busyClients, request } = eventLoop();
  const steady = scheduler.client();
  for (let round = 0; round < 2000; round += 1) {
    await request(steady, 1);
    work(1);
    await turn();
  }
  busyClients(3, 1);
  await runFor(50);
  expect(await request(steady, 1)).toBe(0);
});

it('many clients that become busy together do not get ahead of one that was busy before', async () => {
  const { runFor, busyClients } = eventLoop();
  const [old] = busyClients(1, 0.1);
  await runFor(500);
  busyClients(100, 0.1);
  await runFor(50);
  const before = old.usedMs;
  await runFor(1300);
  expect(old.usedMs).toBeGreaterThan(before);
});

it('groups get their shares, however many clients there are, and save up nothing while they are idle', async () => {
  const { scheduler, runFor, keepBusy, busyClients } = eventLoop();
  busyClients(100, 1);
  await runFor(5000);
  const { groups } = scheduler.stats;
  const before = groups.clients.usedMs;
  keepBusy(scheduler.replication, 1);
  keepBusy(scheduler.background, 1);
  await runFor(9000);
  const used = [groups.replication.usedMs, groups.clients.usedMs - before, groups.background.usedMs];
  expect(used.map((ms) => Math.round(ms / 100))).toEqual([36, 36, 18]);
});

it('slices are short only for a while after a light request', async () => {
  const { scheduler, turn, runFor, busyClients, request } = eventLoop();
  busyClients(1, 0.25);
  await runFor(200);
  expect(await turn()).toBe(10);
  await request(scheduler.client(), 0.1);
  await turn();
  expect(await turn()).toBeCloseTo(1);
  await runFor(50);
  expect(await turn()).toBeCloseTo(10);
});

it('slices stay short while many clients start together, which are all light', async () => {
  const { scheduler, work, turn, request } = eventLoop();
  for (const budget of Array.from({ length: 200 }, () => scheduler.client())) budget.later(() => work(0.25));
  await request(scheduler.client(), 0.1);
  const turns = [await turn(), await turn(), await turn()];
  expect(Math.max(...turns)).toBeLessThan(4);
});

it('an overdue client gets many times its share, after the quiet ones', async () => {
  const { scheduler, runFor, busyClients, request } = eventLoop();
  const [overdue, other] = busyClients(80, 2);
  await runFor(3000);
  const before = [overdue.usedMs, other.usedMs];
  overdue.isOverdue = () => true;
  await runFor(8000);
  expect(await request(scheduler.client(), 0.2)).toBe(0);
  expect(overdue.usedMs - before[0]).toBeGreaterThan(10 * (8000 / 80));
  expect(other.usedMs - before[1]).toBeGreaterThan(8000 / 80 / 2);
});

it('a stream of new clients starves nobody', async () => {
  const { scheduler, work, runFor, keepBusy, busyClients } = eventLoop();
  const [old] = busyClients(1, 1);
  const background = keepBusy(scheduler.background, 1);
  await runFor(500);
  const before = [old.usedMs, background.usedMs];
  const arrive = () => scheduler.client().later(() => (work(5), arrive()));
  for (let count = 0; count < 20; count += 1) arrive();
  await runFor(3000);
  expect([old.usedMs > before[0], background.usedMs > before[1] + 300]).toEqual([true, true]);
});

it('a long job of a quiet client passes those of busy clients', async () => {
  const { scheduler, work, runFor, turn } = eventLoop();
  const finished = [];
  function* job(name) {
    for (let step = 0; step < 4; step += 1) yield void work(step === 0 ? 0 : 4);
    finished.push(name);
  }
  const repeat = async (budget) => {
    for (;;) await budget.run(job('busy'));
  };
  for (let count = 0; count < 20; count += 1) void repeat(scheduler.client());
  await runFor(1000);
  finished.length = 0;
  void scheduler.client().run(job('quiet'));
  while (!finished.includes('quiet')) await turn();
  expect(finished.indexOf('quiet')).toBeLessThanOrEqual(1);
});

it.each([20, 200])('a quiet long job waits for the running one, but not for %i clients beside it', async (count) => {
  const { scheduler, work, runFor, turn, busyClients } = eventLoop();
  function* job(steps) {
    yield;
    for (let step = 0; step < steps; step += 1) yield void work(2);
  }
  const repeat = async (budget) => {
    for (;;) await budget.run(job(20));
  };
  busyClients(count, 2);
  void repeat(scheduler.client());
  await runFor(count * 50);
  const start = scheduler.now();
  let waitedMs = null;
  void Promise.resolve(scheduler.client().run(job(1))).then(() => (waitedMs = scheduler.now() - start));
  while (waitedMs === null) await turn();
  expect(waitedMs).toBeLessThan(70);
});

it('a loop hands over a whole slice of its work at a time, also while slices are short', async () => {
  const { scheduler, work, turn, request } = eventLoop();
  const [budget, batches] = [scheduler.client(), []];
  let queued = 0;
  const flush = () => {
    batches.push(queued);
    queued = 0;
  };
  const loop = () => {
    for (; !budget.exhausted(); work(0.25)) if ((queued += 1) === 1) budget.later(flush);
    budget.resumeLater(loop);
  };
  loop();
  while (batches.length < 5) await request(scheduler.client(), 0.01).then(turn);
  expect(Math.min(...batches)).toBeGreaterThanOrEqual(36);
});

it('is one for each clock', () => {
  const clock = { now: () => 0 };
  const scheduler = Scheduler.of(clock);
  expect(Scheduler.of(clock)).toBe(scheduler);
  expect(Scheduler.of({ ...clock })).not.toBe(scheduler);
});
