/** An event loop for the scheduler, on a clock that moves only when work is done. */
import { vi } from 'vitest';
import { Scheduler } from '../../storage/index.ts';

export function eventLoop() {
  let [now, deferred] = [0, []];
  const clock = {
    now: () => now,
    defer: (callback) => deferred.push(callback),
    setTimer: (_delay, callback) => deferred.push(callback),
  };
  const scheduler = Scheduler.of(clock);
  const work = (ms) => (now += ms);
  /** Both passes of a turn. Returns its length. */
  async function turn() {
    const start = now;
    for (let pass = 0; pass < 2; pass += 1) {
      const due = deferred;
      deferred = [];
      for (const callback of due) callback();
    }
    await new Promise(setImmediate);
    return now - start;
  }
  async function runFor(ms) {
    for (const end = now + ms; now < end;) await turn();
  }
  function keepBusy(budget, unitMs) {
    const loop = () => {
      while (!budget.exhausted()) work(unitMs);
      budget.later(loop);
    };
    budget.later(loop);
    return budget;
  }
  const busyClients = (count, unitMs) => Array.from({ length: count }, () => keepBusy(scheduler.client(), unitMs));
  /** Resolves to the time that it waited. */
  async function request(budget, ms) {
    const start = now;
    let waitedMs = null;
    const run = () => {
      waitedMs = now - start;
      work(ms);
      budget.leave();
    };
    if (budget.exhausted()) budget.later(run);
    else run();
    while (waitedMs === null) await turn();
    return waitedMs;
  }
  return { scheduler, work, turn, runFor, keepBusy, busyClients, request };
}

/** Other clients stay ahead of this budget until the returned function is called. */
export function starve(budget) {
  const spies = [vi.spyOn(budget, 'exhausted').mockReturnValue(true), vi.spyOn(budget, 'rejoin').mockReturnValue()];
  return () => {
    for (const spy of spies) spy.mockRestore();
    budget.rejoin();
  };
}
