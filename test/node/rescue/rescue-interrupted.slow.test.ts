/** Stops a rescue before each of its changes to a directory, and repeats it. Some of the results are then started and read. */
import { expect, it } from 'vitest';
import { rescueCluster } from '../../../src/node/index.ts';
import { Disaster, MODES } from './rescue-rig.ts';

const NODES = [1, 2, 3];
const STEPS = ['rename', 'syncDirectory', 'removeTree'];

/** Resolves to false if the rescue ends before that many changes of a directory. */
async function rescueUntil(disaster, steps: number) {
  const sources = disaster.sources(NODES);
  let [left, isOver] = [steps, false];
  const counting = (disk) =>
    new Proxy(disk, {
      get: (target, name) =>
        typeof target[name] !== 'function'
          ? target[name]
          : (...args) => (STEPS.includes(name) && (left -= 1) < 0 ? new Promise(() => {}) : target[name](...args)),
    });
  const limited = sources.map((source) => ({
    ...source,
    ports: { ...source.ports, disk: counting(source.ports.disk) },
  }));
  void rescueCluster(limited, { apply: true }).then(() => (isOver = true));
  await disaster.cluster.until(() => isOver || left < 0, 60_000, 'the interruption');
  return !isOver;
}

it.each(['kill', 'powerLoss'])('a rescue is repeated after a %s at any step', async (fault) => {
  const disaster = await Disaster.ofThree();
  const { cluster } = disaster;
  cluster.kill(1);
  await disaster.sendToBoth('late');
  await disaster.stop();
  disaster.damage(2, 3);
  const machines = NODES.map((node) => cluster.machine(node));
  for (const { disk } of machines) disk.writeBack();
  const disks = machines.map(({ disk }) => disk.snapshot());
  let steps = 0;
  for (let isInterrupted = true; isInterrupted; steps += 1) {
    for (const [at, { disk }] of machines.entries()) disk.restore(disks[at]);
    isInterrupted = await rescueUntil(disaster, steps);
    for (const machine of machines) machine[fault]();
    const plan = await disaster.rescue(NODES);
    expect(plan, `after ${steps} steps`).toMatchObject({ metadata: { node: 2, isForced: true } });
    for (const node of [2, 3]) expect(disaster.quarantined(node)).toContain('<late>');
    if (steps % 5 !== 0) continue;
    await disaster.start(...NODES);
    await disaster.expectHealthy();
    for (const topic of Object.keys(MODES)) expect(await disaster.values(topic)).toEqual(['early', 'late']);
    await disaster.stop();
  }
  expect(steps).toBeGreaterThan(40);
});
