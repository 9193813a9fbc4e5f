/** The removals and retries of one turn share their work, and each caller gets its own result. */
import { expect, it, vi } from 'vitest';
import { PartitionLeader } from '../../../src/queue/engine/partition/partition-leader.ts';
import { LedSubscription } from '../../../src/queue/engine/partition/led-subscription.ts';
import { withClient } from '../../rigs/job-rig.ts';

const KEEPING = { history: '1h', keepResults: '1h' };
const ids = (count) => Array.from({ length: count }, (_each, at) => `j${at}`);

async function held({ client, run }, count, options, value = 'x') {
  const queue = await run(client.queue('q', options));
  const sent = await run(queue.sendBulk(ids(count).map((jobId) => ({ value, options: { jobId } }))));
  const jobs = [];
  while (jobs.length < count) jobs.push(...(await run(queue.receive({ max: count, wait: '10s', lock: '1h' }))));
  return { queue, sent, jobs };
}

it.each([{ keepResults: '1h' }, { history: '1h' }, KEEPING])('removes jobs with one record, with %o', (options) =>
  withClient({ nodes: 3 }, async (rig) => {
    const { cluster, run } = rig;
    const { queue, sent, jobs } = await held(rig, 60, options);
    await run(jobs.map((job) => job.ack({ result: job.jobId })));
    await cluster.run(1000);
    const isRemoved = (_job, at) => at % 4 < 2 || at === 59;
    using append = vi.spyOn(PartitionLeader.prototype, 'append');
    const chosen = sent.filter(isRemoved).toReversed();
    expect(await run(chosen.map((job) => queue.remove(job)))).toEqual(chosen.map(() => true));
    expect(append.mock.calls.length).toBeLessThanOrEqual(3);
    for (const failsOver of [false, true]) {
      if (failsOver) cluster.kill(cluster.leader('q', 0));
      const found = await run(sent.map((job) => queue.get(job)));
      expect(found.map((job) => job?.jobId)).toEqual(ids(60).map((id, at) => (isRemoved(id, at) ? undefined : id)));
      if ('keepResults' in options) expect(found.map((job) => job?.result)).toEqual(found.map((job) => job?.jobId));
    }
  }),
);

it('gives each removal of a turn its own result', () =>
  withClient({}, async (rig) => {
    const { cluster, client, run } = rig;
    const { queue, sent, jobs } = await held(rig, 5, KEEPING);
    await run([jobs[0].ack(), jobs[1].reject(), jobs[2].reject(), jobs[3].reject()]);
    await cluster.run(1000);
    const letters = await run(client.queue('q.dlq'));
    await run(letters.receive({ max: 1, wait: '10s' }));
    const named = [...sent, sent[0], sent[2], 'q:0:9999'];
    const removed = await run(named.map((job) => queue.remove(job)));
    expect(removed).toEqual([true, false, true, true, false, false, false, false]);
    expect(await run(letters.counts())).toMatchObject({ ready: 0, acquired: 1 });
  }));

it('removes more jobs of one outcome than a request takes, and more bytes than a response has', () =>
  withClient({}, async (rig) => {
    const { queue, sent, jobs } = await held(rig, 450, KEEPING, 'x'.repeat(25_000));
    await rig.run(jobs.map((job) => job.ack({ result: job.jobId })));
    const chosen = sent.slice(1);
    expect(await rig.run(chosen.map((job) => queue.remove(job)))).toEqual(chosen.map(() => true));
    expect((await rig.run(queue.list({ state: 'completed' }))).jobs).toMatchObject([{ jobId: 'j0', result: 'j0' }]);
  }));

it.each([
  ['remove', 'delete', 0],
  ['retry', 'forward', 40],
])('changes the dead letters of one turn together in %s', (call, change, ready) =>
  withClient({ nodes: 3 }, async (rig) => {
    const { cluster, client, run } = rig;
    const { queue, jobs } = await held(rig, 40, KEEPING);
    await run(jobs.map((job) => job.reject()));
    await cluster.run(3000);
    using changes = vi.spyOn(LedSubscription.prototype, change);
    expect(await run(ids(40).map((jobId) => queue[call]({ jobId })))).toEqual(ids(40).map(() => true));
    expect(changes).toHaveBeenCalledOnce();
    expect(await run(queue.counts())).toMatchObject({ ready });
    expect(await run((await run(client.queue('q.dlq'))).counts())).toMatchObject({ ready: 0 });
    const found = await run(ids(40).map((jobId) => queue.get({ jobId })));
    expect(found.map((job) => job?.state)).toEqual(ids(40).map(() => (ready === 0 ? undefined : 'ready')));
  }),
);
