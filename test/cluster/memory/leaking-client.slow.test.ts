/** Clients leak topics and queues on nodes with small heaps, while nodes fail. `mutants.json` has the planted bugs. */
import { expect, it } from 'vitest';
import { passingCampaign } from '../../../chaos/nemesis/index.ts';
import { Stage } from '../../../chaos/workload/index.ts';
import { replicaCost } from '../../../src/cluster/memory/index.ts';
import { ANONYMOUS } from '../../../src/security/index.ts';
import { Rig } from '../../rigs/forwarding-rig.ts';
import { serveApi } from '../../rigs/http-api-rig.ts';

const MIB = 2 ** 20;
/** Leaves 350 KiB for replicas. */
const SMALL_HEAP = (20 * MIB + 350 * 1024) / 0.9;
const NO_MEMORY = /no memory for more topics and queues/;

async function open(oldSpaceBytes) {
  const stage = new Stage({ seed: 1, nodes: 3 });
  for (const node of stage.cluster.numbers()) stage.cluster.machine(node).oldSpaceBytes = oldSpaceBytes;
  return { stage, cluster: stage.cluster, rig: new Rig(await stage.open()) };
}

it('refuses only the growth of a leak, through failovers, and warns of it', async () => {
  const { stage, cluster, rig } = await open(40 * MIB);
  await rig.queue('jobs', { 'queue.ttl.ms': '100' });
  await rig.topic('orders', { partitions: 3 });
  const replicas = (node) => node.memory.usage().find(({ kind }) => kind === 'replicas');
  const session = () =>
    rig.node().routing.as({ principal: ANONYMOUS, host: '127.0.0.1' }, 'test').connect('/').value.session();
  const told = (result) => (result.kind === 'error' ? `${result.code}: ${result.message}` : 'done');
  const leaks = [
    (name) =>
      stage.topic(name, { partitions: 4, replicationFactor: 3 }).then(
        () => 'done',
        (error) => error.message,
      ),
    async (name) => told(await stage.wait(rig.queues.declare(name, {}))),
    async (name) => told(await stage.wait(session().declareQueue({ name, durable: true, arguments: {} }))),
  ];
  let results = [];
  for (let round = 0; round < 30; round += 1) {
    results = [];
    for (const [index, leak] of leaks.entries()) results.push(await leak(`leak-${round}-${index}`));
    if (round % 10 === 5) {
      cluster.kill(cluster.controller());
      await cluster.run(8000);
    }
    if (round % 10 === 8) {
      cluster.startDead();
      await cluster.untilReady();
    }
    await rig.ok(rig.send('orders', String(round)));
    for (const { node } of cluster.nodes()) {
      const hosted = node.hosting.all().map(({ id }) => node.image().topicsById.get(id.topicId));
      const held = hosted.reduce((sum, topic) => sum + replicaCost(topic), 0);
      expect(Math.max(held, replicas(node).bytes)).toBeLessThanOrEqual(replicas(node).limitBytes);
    }
  }
  expect(results).toEqual(Array(3).fill(expect.stringMatching(NO_MEMORY)));
  expect(results.slice(1)).toEqual(Array(2).fill(expect.stringMatching(/^full/)));
  expect(await rig.values('orders')).toHaveLength(30);

  await rig.ok(rig.send('jobs', 'expires'));
  await cluster.run(5000);
  expect(await rig.values('jobs.dlq')).toEqual(['expires']);

  const { nodes } = await serveApi(cluster).ok('GET /cluster');
  const warning = /^node \d uses \d+% of its 4.0 MiB for topics and queues: .* most named "leak-\*"; use fewer/;
  expect(nodes.map(({ live }) => live.memoryWarnings)).toEqual(Array(3).fill([expect.stringMatching(warning)]));

  const client = cluster.client('auto');
  const ask = () => stage.wait(client.refresh(['auto'], { create: true }));
  const autoCreate = async () => {
    await ask();
    await cluster.run(500);
    return (await ask()).topics.has('auto');
  };
  await expect(autoCreate()).rejects.toMatchObject({ message: expect.stringContaining('POLICY_VIOLATION') });
  for (const name of cluster.image().topicsByName.keys())
    if (/^leak-.*-[12]$/.test(name)) await stage.wait(stage.admin.deleteTopic(name));
  await cluster.run(500);
  expect(await autoCreate()).toBe(true);
});

it.each(['isr', 'quorum'])(
  'starts with more %s replicas than its heap holds, and opens them after a deletion',
  async (replication) => {
    const { stage, cluster, rig } = await open(undefined);
    await rig.topic('large', { partitions: 12, configs: { replication } });
    await rig.topic('single', { partitions: 30, replicationFactor: 1 });
    await rig.topic('medium', { partitions: 8 });
    const alone = cluster
      .image()
      .topicsByName.get('single')
      .partitions.find(({ leader }) => leader === 1).index;
    await rig.ok(
      rig.queues.publish('single', { value: Buffer.from('kept'), key: null, headers: [], partition: alone }),
    );
    await cluster.wait(cluster.stop(1));
    cluster.machine(1).oldSpaceBytes = SMALL_HEAP;
    await cluster.wait(cluster.start(1));
    await cluster.untilReady();
    await cluster.run(15_000);
    const withheld = () => [...rig.node(1).hosting.withheld.replicas().keys()];
    expect(withheld()).toEqual(['large', 'single']);
    expect(
      cluster
        .image()
        .topicsByName.get('large')
        .partitions.filter(({ leader }) => leader !== 2 && leader !== 3),
    ).toEqual([]);
    expect([cluster.leader('single', alone), cluster.record('medium', 0).isr.length]).toEqual([null, 3]);
    const { nodes } = await serveApi(cluster).ok('GET /cluster');
    expect(nodes[0].live.memoryWarnings[0]).toMatch(
      /^the heap of node 1 is too small for its replicas of large, single/,
    );

    const group = `${cluster.record('large', 0).topicId}:0`;
    for (const name of ['large', 'medium']) await stage.wait(stage.admin.deleteTopic(name));
    await cluster.until(() => cluster.leader('single', alone) === 1, 30_000, 'the only replica leads again');
    await cluster.run(1000);
    expect([withheld(), rig.node(1).options.store.logOf(group)]).toEqual([[], null]);
    expect(await rig.values('single')).toEqual(['kept']);
    await cluster.until(() => cluster.isWhole(), 30_000, 'all replicas are in sync');
  },
);

it('refuses the leaks of every protocol under faults, and serves the clients beside them', async () => {
  const { shape } = await passingCampaign({
    seed: 1,
    profile: 'adapters',
    milliseconds: 4000,
    shape: { nodes: 3, adapters: { scenarios: ['leaks'] } },
  });
  expect(shape.adapters.scenarios).toEqual(['leaks']);
});
