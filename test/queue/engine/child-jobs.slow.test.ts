/** Child jobs when nodes fail, queues are deleted or restored, calls are lost, and waits are as large as they may be. */
import { afterEach, expect, it, vi } from 'vitest';
import { openClient } from '../../../src/client/index.ts';
import { answerClaims, answerWaits } from '../../../src/queue/operations/children/answers.ts';
import { WaitKeeper } from '../../../src/queue/operations/children/wait-keeper.ts';
import { leftovers, outcomesOf, startWait } from '../../rigs/children-rig.ts';
import { withClient } from '../../rigs/job-rig.ts';
import { Backup, clientOf } from '../../rigs/restore-rig.ts';

const settings = ['offsets.topic.num.partitions=1', 'transaction.state.log.num.partitions=1'];
const upTo = (count: number) => Array.from({ length: count }, (_, index) => index);
const BURY = { deadLetter: 'bury' };
const queuesOf = ({ client, run }, options = {}) => run([client.queue('parents', BURY), client.queue('work', options)]);
const stateOf = async (run, queue, sent) => {
  const { state, errors } = await run(queue.get(sent.id));
  return [state, errors.at(-1)?.message];
};

afterEach(() => vi.restoreAllMocks());

it('keeps a wait and its outcomes through a failover, a restart, reclaim and a rebuilt index', () =>
  withClient({ nodes: 3, settings }, async ({ cluster, client, run }) => {
    const config = { 'segment.bytes': String(1 << 20) };
    const [parents, work] = await run(['parents', 'work'].map((name) => client.queue(name, { config })));
    const sent = await startWait(run, parents, work, [1, 2], { state: 'kept' }, { jobId: 'one' });
    const [first, second] = await run(work.receive({ max: 2 }));
    await run([first.ack({ result: 'a' }), second.postpone('5m')]);
    for (const queue of [parents, work])
      for (const _ of upTo(14)) {
        await run(queue.send('x'.repeat(500_000)));
        await run((await run(queue.receive()))[0].ack());
      }
    await cluster.run(5000);
    expect(cluster.replica(cluster.leader('work', 0), 'work', 0).firstOffset).toBeGreaterThan(10);
    for (const losesIndex of [false, true]) {
      for (const node of cluster.numbers()) {
        cluster.kill(node);
        if (losesIndex) cluster.machine(node).damageStore('/data/queue-index');
      }
      await cluster.startAll();
      expect(await run(parents.get(sent.id))).toMatchObject({
        state: 'waiting',
        stage: 'next',
        children: { total: 2, unfinished: 1, completed: 1, failed: 0 },
      });
    }
    expect(await run(parents.send('again', { jobId: 'one' }))).toMatchObject({ id: sent.id, duplicate: true });
    expect(await run(work.get(second.id))).toMatchObject({ parent: sent.id, stage: null });
    await run(work.promote(second.id));
    await run((await run(work.receive()))[0].ack({ result: 'b' }));
    cluster.kill(cluster.leader('parents', 0));
    const [job] = await run(parents.receive({ wait: '15s' }));
    expect([job.state, (await run(outcomesOf(job))).map(({ result }) => result)]).toEqual(['kept', ['a', 'b']]);
  }));

it('gives 10,000 results in order, in pages of bounded size', () =>
  withClient({ settings }, async ({ cluster, client, run }) => {
    const parents = await run(client.queue('parents', { lock: '1h' }));
    const queues = await run([client.queue('a', { partitions: 2 }), client.queue('b')]);
    const resultOf = (index) => (index < 150 ? String(index).padEnd(60_000) : index);
    for (const queue of queues) queue.work((job) => resultOf(job.json()), { concurrency: 500 });
    await run(parents.send('parent'));
    const children = upTo(10_000).map((value) => ({ queue: queues[value % 2], value, options: { key: `${value}` } }));
    await run((await run(parents.receive()))[0].waitFor('next', children));
    const [job] = await run(parents.receive({ wait: '30s' }));
    expect((await run(job.childPage(0))).outcomes.length).toBeLessThan(100);
    const outcomes = await run(outcomesOf(job));
    expect(outcomes.findIndex(({ index, result }, at) => index !== at || result !== resultOf(at))).toBe(-1);
    expect(outcomes).toHaveLength(10_000);
    await run(job.waitFor('last', []));
    await expect(run(outcomesOf(job))).rejects.toThrow('gone on to another stage');
    await cluster.run(1000);
    expect(leftovers(cluster, 'b')).toBe(0);
  }));

it('lets concurrent waits share a transaction', () =>
  withClient({ settings }, async ({ cluster, client, run }) => {
    cluster.nodes()[0].node.options.ports.clock.utilization = () => 1;
    const [parents, work] = await run([client.queue('parents', { keepResults: '1h' }), client.queue('work')]);
    work.work((job) => job.json(), { concurrency: 50 });
    const handle = async (job) => {
      const children = upTo(3).map((at) => ({ queue: work, value: job.json() * 10 + at }));
      return job.stage === null ? job.waitFor('next', children) : (await outcomesOf(job)).map(({ result }) => result);
    };
    const sent = await run(upTo(40).map((value) => parents.send(value)));
    parents.work(handle, { concurrency: 40 });
    expect(await run(sent.map((each) => parents.result(each)))).toEqual(
      upTo(40).map((value) => upTo(3).map((at) => value * 10 + at)),
    );
  }));

it('times out while a child is buried, cancels down the tree, and starts again when kicked', () =>
  withClient({ settings }, async (rig) => {
    const { cluster, run, finished } = rig;
    const [parents, work] = await queuesOf(rig);
    const sent = await startWait(run, parents, work, ['buried', 'nested'], { timeout: '1m', onFailure: 'continue' });
    const [buried, nested] = await run(work.receive({ max: 2 }));
    await run([buried.bury(), nested.waitFor('deep', [{ queue: work, value: 'grandchild' }])]);
    await cluster.run(55_000);
    expect(await run(parents.counts())).toMatchObject({ waiting: 1 });
    expect(await run(work.peek())).toMatchObject([{ state: 'ready' }, { state: 'buried' }, { state: 'waiting' }]);
    await cluster.run(6000);
    expect(await stateOf(run, parents, sent)).toEqual(['buried', expect.stringContaining('timeout of waitFor')]);
    expect([await finished('work', 'deleted'), leftovers(cluster, 'work')]).toEqual([3, 0]);
    await run(parents.kick());
    expect(await run(parents.receive())).toMatchObject([{ stage: null, state: undefined }]);
  }));

it.each([
  ['cancelled', ({ parents, sent }) => parents.cancel(sent), 1000],
  ['purged', ({ parents }) => parents.purge(), 1000],
  ['purged by state', ({ parents }) => parents.purge({ state: 'waiting' }), 1000],
  ['deleted with its queue', ({ client }) => client.deleteQueue('parents').then(() => client.queue('parents')), 35_000],
])('cancels the children of a parent that is %s', (_name, end, withinMs) =>
  withClient({ settings }, async (rig) => {
    const [parents, work] = await queuesOf(rig);
    const sent = await startWait(rig.run, parents, work, upTo(5));
    await rig.run(end({ ...rig, parents, sent }));
    await rig.cluster.run(withinMs);
    expect([await rig.finished('work', 'deleted'), leftovers(rig.cluster, 'work')]).toEqual([5, 0]);
  }),
);

it('fails the children of a deleted queue as lost, also if the name is used again', () =>
  withClient({ settings }, async (rig) => {
    const { cluster, client, run } = rig;
    const [parents, work] = await queuesOf(rig);
    const failing = await startWait(run, parents, work, [1]);
    await startWait(run, parents, work, [2], { onFailure: 'continue' });
    await run(client.deleteQueue('work').then(() => client.queue('work')));
    await cluster.run(35_000);
    expect(await stateOf(run, parents, failing)).toEqual([
      'buried',
      'child at index 0 (partition 0, offset 0) failed (lost)',
    ]);
    const [job] = await run(parents.receive());
    expect(await run(outcomesOf(job))).toMatchObject([{ index: 0, state: 'failed', cause: 'lost' }]);
  }));

it('needs none of the calls that save time, and drops the claim of an aborted wait', () =>
  withClient({ settings }, async (rig) => {
    const { cluster, run } = rig;
    for (const event of ['onChildFinished', 'onWaitReplaced', 'onChildrenDecided', 'onDoubted'])
      vi.spyOn(WaitKeeper.prototype, event).mockImplementation(() => undefined);
    const [parents, work] = await queuesOf(rig);
    await startWait(run, parents, work, [1]);
    await run((await run(work.receive()))[0].ack());
    expect(await run(parents.receive({ wait: '5s' }))).toEqual([]);
    const [job] = await run(parents.receive({ wait: '30s' }));
    await run(parents.cancel(job.id, { running: true }));
    await expect(run(job.waitFor('late', [{ queue: work, value: 2 }]))).rejects.toMatchObject({ outcome: 'aborted' });
    await cluster.run(35_000);
    expect([await run(work.peek()), leftovers(cluster, 'work')]).toEqual([[], 0]);
  }));

it('refuses a seventeenth level', () =>
  withClient({ settings }, async ({ client, run }) => {
    const queue = await run(client.queue('q'));
    await run(queue.send(0));
    const descend = async () => (await queue.receive({ wait: 1000 }))[0].waitFor('next', [{ queue, value: 0 }]);
    for (const _ of upTo(16)) await run(descend());
    await expect(run(descend())).rejects.toThrow('at most 16 levels');
  }));

it('does not resume a parent before the last acknowledgement is committed', () =>
  withClient({ nodes: 3, settings }, async ({ cluster, client, run }) => {
    const parents = await run(client.queue('parents', { replicationFactor: 1 }));
    const work = await run(client.queue('work', { replicationFactor: 3 }));
    const sent = await startWait(run, parents, work, [1]);
    const [child] = await run(work.receive({ wait: 1000 }));
    const leaders = ['parents', 'work'].map((topic) => cluster.leader(topic, 0));
    const stored = () => cluster.node(leaders[0]).node.queueEngine.inspect(cluster.replica(leaders[0], 'parents', 0));
    const state = () => stored().subscriptions.get(0).state.at(sent.offset).state;
    cluster.machine(cluster.numbers().find((node) => !leaders.includes(node))).pause();
    void child.ack();
    await cluster.run(200);
    expect(state()).toBe('waiting');
    await cluster.until(() => state() === 'ready', 30_000, 'the parent resumes');
  }));

it('says that a wait or a claim is absent only as a confirmed leader', async () => {
  const link = { caller: { topicId: 't', partition: 0 }, offset: 0, token: 1, first: 0, last: 0, isDecided: true };
  for (const isLeader of [true, false]) {
    const partition = { logEnd: 0, highWatermark: 0 };
    const waits = {
      find: async () => ({ wait: null, isPrepared: false }),
      claimOf: async () => ({ kind: 'unclaimed' }),
      confirmLeadership: async () => ((partition.highWatermark += Number(isLeader)), isLeader),
    };
    const subscription = { waits, partition, commit: async () => true };
    const answers = [await answerWaits(null, subscription, [link]), await answerClaims(null, subscription, [link])];
    expect(answers).toEqual(isLeader ? [['ended'], ['missing']] : [null, null]);
  }
});

it.each([
  ['everything in a new cluster', {}, 'ready', 0],
  ['both queues under new ids', { topics: ['parents', 'work'] }, 'ready', 0],
  ['only the parents', { topics: ['parents'] }, 'buried', null],
  ['only the children', { topics: ['work'] }, null, 1],
])('strands nothing in a restore of %s', (_name, options, parentState, cancelled) =>
  withClient({ settings }, async (rig) => {
    const [parents, work] = await queuesOf(rig);
    const sent = await startWait(rig.run, parents, work, [1, 2]);
    await rig.run((await rig.run(work.receive()))[0].ack({ result: 'before' }));
    const backup = await Backup.of(rig.stage);
    const target = await backup.replacement({ settings });
    const { warnings } = await backup.restore(target, options);
    expect(warnings.some((text) => text.includes('child jobs'))).toBe(options.topics?.length === 1);
    await target.cluster.run(35_000);
    const [client, run] = [openClient(clientOf(target), () => undefined), (work) => target.wait(work)];
    if (cancelled !== null) {
      const left = await run((await run(client.queue('work'))).receive());
      expect(left).toHaveLength(1 - cancelled);
      for (const child of left) await run(child.ack({ result: 'after' }));
      await target.cluster.run(1000);
    }
    if (parentState === null) return;
    const restored = await run(client.queue('parents'));
    expect((await stateOf(run, restored, sent))[0]).toBe(parentState);
    for (const job of await run(restored.receive()))
      expect((await run(outcomesOf(job))).map(({ result }) => result)).toEqual(['before', 'after']);
  }),
);

it('keeps a restored copy out of the trees of its original', () =>
  withClient({ settings }, async (rig) => {
    const { stage, cluster, client, run, finished } = rig;
    const [parents, work] = await queuesOf(rig);
    const sent = await startWait(run, parents, work, [1]);
    const backup = await Backup.of(stage);
    for (const name of ['parents', 'work']) await backup.restore(stage, { topics: [name], renameTo: `${name}2` });
    await cluster.run(35_000);
    expect(await run((await run(client.queue('parents2'))).counts())).toMatchObject({ buried: 1, waiting: 0 });
    expect([await finished('work2', 'deleted'), await finished('work', 'deleted')]).toEqual([1, 0]);
    expect(await stateOf(run, parents, sent)).toEqual(['waiting', undefined]);
  }));
