/** `cluster recover` is the rescue of one surviving machine. */
import { expect, it } from 'vitest';
import { recoverSurvivor, recoveryReport } from '../../../src/node/index.ts';
import { Disaster, MODES } from './rescue-rig.ts';

const recover = (disaster: Disaster, node: number, survivors: readonly number[], apply = true) =>
  disaster.offline([node], ([source]) => recoverSurvivor({ ...source, node }, { survivors, apply }));

it('one survivor is rescued, and the cluster finishes by itself', async () => {
  const disaster = await Disaster.ofThree();
  await disaster.create('gone', [3]);
  await disaster.stop();
  disaster.lose(2, 3);
  const before = disaster.files(1);
  const shown = recoveryReport(await recover(disaster, 1, [1], false));
  expect(disaster.files(1)).toEqual(before);
  expect(shown).toEqual({
    applied: false,
    lostNodes: [2, 3],
    quorums: ['metadata', 'ledger-0'].map((log) => ({ log, logEnd: expect.any(Number), voters: [1] })),
    atRisk: [
      { topic: 'orders', partition: 0, risk: 'no-in-sync-replica' },
      { topic: 'gone', partition: 0, risk: 'no-replica' },
    ],
  });
  expect(recoveryReport(await recover(disaster, 1, [1]))).toEqual({ ...shown, applied: true });
  await disaster.start(1, 2, 3);
  await disaster.expectHealthy();
  for (const topic of Object.keys(MODES)) expect(await disaster.values(topic)).toEqual(['early']);
});

it('with several survivors it changes nothing, and names the commands of a rescue', async () => {
  const disaster = await Disaster.ofThree();
  await disaster.stop();
  const before = disaster.files(1);
  const { exitCode, next } = await recover(disaster, 1, [1, 2]);
  expect(exitCode).toBe(65);
  expect(next).toMatch(/rescue \/data --write-report .*--write-plan .*rescue \/data --plan plan.json --accept-loss/s);
  expect((await recover(disaster, 1, [2])).message).toBe('node 1 is not among the survivors');
  expect(disaster.files(1)).toEqual(before);
});

it('refuses the directory of a node that has never joined', async () => {
  const disaster = await Disaster.ofThree();
  await disaster.stop();
  disaster.lose(1);
  await disaster.cluster.wait(disaster.cluster.start(1));
  await disaster.stop();
  expect(await recover(disaster, 1, [1])).toMatchObject({
    exitCode: 65,
    message: expect.stringContaining('never joined'),
  });
});

it('an observer that survives is assigned in place of a lost voter', async () => {
  const disaster = new Disaster({ nodes: 4, voters: 3 });
  await disaster.start(1, 2, 3, 4);
  await disaster.stop();
  await recover(disaster, 4, [4]);
  await disaster.start(4);
  expect(disaster.cluster.image().assignedVoters).toEqual([2, 3, 4]);
});
