/** Trees of child jobs after `cluster rescue`. Work may repeat, but nothing waits for what was lost. */
import { expect, it } from 'vitest';
import { openClient } from '../../../src/client/index.ts';
import { leftovers, outcomesOf, startWait } from '../../rigs/children-rig.ts';
import { Disaster } from './rescue-rig.ts';

const settings = ['offsets.topic.num.partitions=1', 'transaction.state.log.num.partitions=1'];

/** Only node 2 survives. The first of two children has completed. */
it.each([
  ['neither queue', 'isr', [2, 1, 3], [1, 2, 3], ['acked', 'acked']],
  ['neither queue', 'quorum', [1, 2, 3], [3, 1, 2], ['acked', 'acked']],
  ["the children's queue", 'isr', [1, 2, 3], [3], ['lost', 'lost']],
  ["the parent's queue", 'quorum', [1], [1, 2, 3], null],
])('strands nothing when a rescue loses %s, with %s replication', async (_lost, replication, above, below, causes) => {
  const disaster = new Disaster({ nodes: 3, voters: 3, settings });
  const { cluster } = disaster;
  const run = (work) => cluster.wait(work, 120_000);
  const open = () => {
    const client = openClient(disaster.client(), () => undefined);
    return run(Promise.all(['parents', 'work'].map((name) => client.queue(name))));
  };
  await disaster.start(1, 2, 3);
  await disaster.create('parents', above, { 'queue.mode': 'queue', replication });
  await disaster.create('work', below, { 'queue.mode': 'queue', replication });
  let [parents, work] = await open();
  await startWait(run, parents, work, [1, 2], { onFailure: 'continue' });
  await run((await run(work.receive({ wait: 1000 })))[0].ack());
  await disaster.stop();
  disaster.lose(1, 3);
  await disaster.rescue([2]);
  await disaster.start(2, 1, 3);
  await cluster.run(45_000);

  [parents, work] = await open();
  const children = await run(work.receive({ max: 2, wait: 1000 }));
  expect(children).toHaveLength(causes?.[1] === 'acked' ? 1 : 0);
  for (const child of children) await run(child.ack());
  const [job] = await run(parents.receive({ wait: '2s' }));
  expect(job ? (await run(outcomesOf(job))).map(({ cause }) => cause) : null).toEqual(causes);
  if (job) {
    await run(job.waitFor('again', [{ queue: work, value: 3 }]));
    await run((await run(work.receive({ wait: 1000 })))[0].ack());
    await run((await run(parents.receive({ wait: '2s' })))[0].ack());
  }
  await cluster.run(1000);
  expect([leftovers(cluster, 'parents'), leftovers(cluster, 'work')]).toEqual([0, 0]);
});
