/** The background work for idle replicas. */
import { expect, it } from 'vitest';
import { DeferredAssignments } from '../../src/partition/deferred-assignments.ts';
import { TestClock } from '../coordinators/groups/test-clock.ts';

it('reads the producer state of only a few logs at once, and assigns replicas meanwhile', async () => {
  const clock = new TestClock();
  const assigned = [];
  const deferred = new DeferredAssignments({ clock }, (group) => assigned.push(group));
  const loads = { started: 0, ended: 0, mostAtOnce: 0 };
  const slowLog = () => {
    let loaded;
    const load = () => {
      loads.started += 1;
      loads.mostAtOnce = Math.max(loads.mostAtOnce, loads.started - loads.ended);
      loaded = new Promise((resolve) => clock.setTimer(100, resolve)).then(() => (loads.ended += 1));
    };
    return { load, whenReady: (callback) => void loaded.then(callback) };
  };
  for (let index = 0; index < 250; index += 1) deferred.addOpened(`idle:${index}`, slowLog());
  await clock.advance(50);
  deferred.add('late:0');
  await clock.advance(20);
  expect([assigned.at(-1), loads.ended]).toEqual(['late:0', 0]);
  await clock.advance(10_000);
  expect(loads).toEqual({ started: 250, ended: 250, mostAtOnce: 4 });
});
