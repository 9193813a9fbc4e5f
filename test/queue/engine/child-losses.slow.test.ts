/** Child jobs when a partition loses committed records, in a gap or an unclean election. Work may repeat, but nothing hangs. */
import { expect, it } from 'vitest';
import { accept, ONE, spoil, storedBatches } from '../../partition/recovery/gap-rig.ts';
import { leftovers, outcomesOf, startWait } from '../../rigs/children-rig.ts';
import { withClient } from '../../rigs/job-rig.ts';

const settings = ['offsets.topic.num.partitions=1', 'transaction.state.log.num.partitions=1'];
const LARGE = 'x'.repeat(20_000);

/** Gives up the batch of this queue that contains `text`. */
async function loseBatch({ stage, cluster, run }, topic: string, text: string): Promise<void> {
  const { disk } = cluster.machine(1);
  await cluster.run(1000);
  await run(cluster.node(1).store.checkpoint());
  const { baseOffset } = storedBatches(stage, 1, topic).find(({ path, position, size }) =>
    Buffer.from(disk.cachedBytes(path))
      .subarray(position, position + size)
      .includes(text),
  );
  await spoil(stage, topic, [baseOffset], true);
  await cluster.run(30_000);
  await accept(stage, topic);
  await cluster.run(35_000);
}

it.each([
  ['a claim', '"depth":1', ['lost', 'lost']],
  ['the children', 'the second', ['acked', 'lost']],
])('resumes a parent after the loss of %s in a gap', (_name, text, causes) =>
  withClient({ ...ONE, settings: [...ONE.settings, ...settings] }, async (rig) => {
    const { cluster, client, run } = rig;
    const [parents, work] = await run([client.queue('parents'), client.queue('work')]);
    await startWait(run, parents, work, ['the first', 'the second'], { onFailure: 'continue' });
    await run((await run(work.receive()))[0].ack({ result: LARGE }));
    await loseBatch(rig, 'work', text);
    const [job] = await run(parents.receive());
    expect((await run(outcomesOf(job))).map(({ cause }) => cause)).toEqual(causes);
    await run(job.ack());
    await cluster.run(1000);
    expect(leftovers(cluster, 'work')).toBe(0);
  }),
);

it.each(['parents', 'work'])('strands nothing when an unclean election takes the wait from %s', (loser) =>
  withClient({ nodes: 5, voters: 5, settings }, async ({ cluster, client, run, finished }) => {
    const config = { 'unclean.leader.election.enable': 'true', 'min.insync.replicas': '1' };
    const optionsOf = (name) => ({ deadLetter: 'bury', config, replicationFactor: name === loser ? 2 : 5 });
    const [parents, work] = await run(['parents', 'work'].map((name) => client.queue(name, optionsOf(name))));
    const sent = await run(parents.send('parent'));
    const leader = cluster.leader(loser, 0);
    const stale = cluster.record(loser, 0).replicas.find((node) => node !== leader);
    await cluster.wait(cluster.stop(stale));
    const [job] = await run(parents.receive({ wait: '10s' }));
    await run(job.waitFor('next', [{ queue: work, value: 1 }]));
    cluster.kill(leader);
    cluster.launch(stale);
    await cluster.run(50_000);
    const { state, stage, errors } = await run(parents.get(sent));
    if (loser === 'work')
      expect([state, errors.at(-1).message]).toEqual([
        'buried',
        'child at index 0 (partition 0, offset 0) failed (lost)',
      ]);
    else expect([state, stage, await finished('work', 'deleted')]).toEqual(['ready', null, 1]);
  }),
);
