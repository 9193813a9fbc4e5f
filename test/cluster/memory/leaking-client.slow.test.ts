/** Clients leak topics and queues on nodes with small heaps, while nodes fail. `test/cluster/memory/mutants.json` has its planted bugs. */
import { expect, it } from 'vitest';
import { Stage } from '../../../chaos/workload/index.ts';
import { replicaCost } from '../../../src/cluster/memory/index.ts';
import { ANONYMOUS } from '../../../src/security/index.ts';
import { Rig } from '../../rigs/forwarding-rig.ts';
import { serveApi } from '../../rigs/http-api-rig.ts';

const MIB = 2 ** 20;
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
