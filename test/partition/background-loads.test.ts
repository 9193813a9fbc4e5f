/** The producer state of idle replicas is loaded in the background. */
import { expect, it } from 'vitest';
import { BackgroundLoads } from '../../src/partition/producers/background-loads.ts';
import { TestClock } from '../coordinators/groups/test-clock.ts';

it('reads a few logs at once, and a slow one does not delay the others', async () => {
  const clock = new TestClock();
  const background = new BackgroundLoads();
  const loads = { started: 0, ended: 0, mostAtOnce: 0 };
  const add = (duration) => {
    let loaded;
    const load = () => {
      loads.started += 1;
      loads.mostAtOnce = Math.max(loads.mostAtOnce, loads.started - loads.ended);
      loaded = new Promise((resolve) => clock.setTimer(duration, resolve)).then(() => (loads.ended += 1));
    };
    background.add({ load, whenSettled: (callback) => void loaded.then(callback) });
  };
  for (let index = 0; index < 250; index += 1) add(index === 0 ? 60_000 : 10);
  await clock.advance(1000);
  add(10);
  expect(loads).toEqual({ started: 251, ended: 249, mostAtOnce: 8 });
});
