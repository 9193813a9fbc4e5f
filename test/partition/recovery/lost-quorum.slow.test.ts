/** The unclean election of a quorum partition that has lost its majority. */
import { expect, it } from 'vitest';
import { BEANSTALK_PORT, BeanstalkClient } from '../../../chaos/wire/index.ts';
import { partitionVoters } from '../../../src/cluster/metadata/index.ts';
import { tell } from '../../rigs/story.ts';

/** Node 1 is the controller, and holds no replica. */
const CLUSTER = { nodes: 4, voters: 1 };

async function write(stage, milliseconds = 300) {
  const writer = stage.writer({ topic: 't', everyMs: 20 }).start();
  await stage.cluster.run(milliseconds);
  writer.stop();
  await stage.settle();
}

async function filled(stage, replicas) {
  stage.history.fragile.add('t');
  await stage.topic('t', { assignments: [replicas], configs: { replication: 'quorum' } });
  await write(stage);
}

async function wipe(cluster, ...nodes) {
  for (const node of nodes) cluster.kill(node);
  for (const node of nodes) cluster.machine(node).wipe();
  for (const node of nodes) cluster.launch(node);
  await cluster.untilReady();
}

async function retire({ cluster, admin }, ...nodes) {
  for (const node of nodes)
    await cluster.wait(admin.alterConfigs({ kind: 'broker', node }, [{ key: 'cordoned.log.dirs', value: '*' }]));
  await cluster.until(() => nodes.every((node) => cluster.image().brokers.get(node).fenced), 20_000, 'fenced');
}

function submit(cluster, partitions) {
  const command = { kind: 'elect-leaders', election: 'unclean', partitions };
  return cluster.node(1).node.commands().submit(command, 10_000);
}

const NAMED = [{ topic: 't', partition: 0 }];

async function elect(cluster, partitions) {
  const { answer } = await cluster.wait(submit(cluster, partitions));
  return answer.map(({ result }) => result.refusal?.message ?? 'elected').join();
}

const logOf = (cluster, node) => cluster.replica(node, 't', 0).replica.log;
const quarantineOf = (cluster, node) => cluster.node(node).store.status().quarantine;

async function untilWhole(stage) {
  const { cluster } = stage;
  const isWhole = (record) =>
    record.leader !== null &&
    [partitionVoters(record), record.isr].every(({ length }) => length === record.replicas.length);
  await cluster.until(() => isWhole(cluster.record('t', 0)), 60_000, 'all replicas vote');
  const before = logOf(cluster, cluster.leader('t', 0)).logEnd;
  await write(stage);
  expect(logOf(cluster, cluster.leader('t', 0)).logEnd).toBeGreaterThan(before);
  await stage.end();
}

it.each([[[2]], [[2, 3, 4]]])('starts empty after a bare election when all of %j are wiped', (replicas) =>
  tell(CLUSTER, async (stage) => {
    const { cluster } = stage;
    await filled(stage, replicas);
    expect(await elect(cluster, null)).toBe('');
    expect(await elect(cluster, NAMED)).toContain('elects its own leader');
    await wipe(cluster, ...replicas);
    expect(await elect(cluster, null)).toBe('elected');
    expect(await elect(cluster, null)).toBe('');
    expect(cluster.image().uncleanElections).toBe(1);
    await untilWhole(stage);
  }),
);

it('keeps the most complete surviving log, only if the partition is named and no voter may return', () =>
  tell({ nodes: 6, voters: 1 }, async (stage) => {
    const { cluster } = stage;
    await filled(stage, [2, 3, 4, 5, 6]);
    cluster.kill(3);
    await write(stage);
    const { logEnd } = logOf(cluster, 6);
    for (const node of [2, 4, 5, 6]) cluster.kill(node);
    await cluster.run(3000);
    expect(await elect(cluster, null)).toBe('');
    expect(await elect(cluster, NAMED)).toContain('node 2 may still have its copy');
    await wipe(cluster, 2, 4, 5);
    expect(await elect(cluster, NAMED)).toContain('node 3 may still have its copy');
    cluster.startDead();
    await cluster.untilReady();
    expect(await elect(cluster, null)).toContain('flotilla partition elect t 0 --unclean');
    expect(await elect(cluster, NAMED)).toBe('elected');
    await cluster.until(() => cluster.leader('t', 0) === 6, 5000, 'node 6 leads');
    expect(logOf(cluster, 6).logEnd).toBeGreaterThan(logEnd);
    await untilWhole(stage);
    expect([3, 6].map((node) => quarantineOf(cluster, node).length)).toEqual([1, 0]);
  }));

it('a queue delivers new messages at the offsets of those that it has lost', () =>
  tell({ ...CLUSTER, settings: ['protocols=beanstalk'] }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[2, 3, 4]], configs: { replication: 'quorum', 'queue.mode': 'queue' } });
    const publish = (text, node = 1) =>
      cluster.wait(cluster.node(node).node.queues.internal.publish('t', { value: Buffer.from(text) }));
    await publish('kept');
    await cluster.run(200);
    cluster.kill(4);
    for (const text of ['lost', 'lost too']) await publish(text);
    await wipe(cluster, 2, 3);
    cluster.startDead();
    await cluster.untilReady();
    expect(await elect(cluster, NAMED)).toBe('elected');
    // The publisher of node 1 is ahead of the sequence in the surviving log.
    for (const node of [2, 1]) expect(await publish(`new ${node}`, node)).toMatchObject({ kind: 'ok' });
    const { network } = cluster.clientPorts();
    const worker = await cluster.wait(new BeanstalkClient().connect(network, 'node1', BEANSTALK_PORT));
    for (const command of ['watch t', 'ignore default']) await cluster.wait(worker.request(command));
    const bodies = [];
    for (let at = 0; at < 4; at += 1) bodies.push((await cluster.wait(worker.request('reserve-with-timeout 5'))).body);
    expect(bodies.filter(Boolean)).toEqual(['kept', 'new 2', 'new 1']);
  }));

/** Nodes 2 and 3 commit records that node 4 lacks, and are then given up. */
async function loseMajority(stage, lose) {
  const { cluster } = stage;
  await filled(stage, [2, 3, 4]);
  cluster.kill(4);
  await write(stage);
  for (const node of [2, 3]) lose(node);
  cluster.launch(4);
  await retire(stage, 2, 3);
  await cluster.until(() => cluster.isReady(4), 20_000, 'ready');
}

it('a majority that restarts with its old copies elects nobody, even while the new voter is down', () =>
  tell(CLUSTER, async (stage) => {
    const { cluster } = stage;
    await loseMajority(stage, (node) => cluster.kill(node));
    expect(await elect(cluster, NAMED)).toBe('elected');
    await write(stage);
    cluster.kill(4);
    cluster.startDead([4]);
    await cluster.run(20_000);
    expect(cluster.leader('t', 0)).toBeNull();
    for (const node of [2, 3]) {
      expect([logOf(cluster, node).logEnd, cluster.replica(node, 't', 0).replica.term]).toEqual([0, 0]);
      expect(quarantineOf(cluster, node)).toHaveLength(1);
    }
    cluster.startDead();
    await untilWhole(stage);
  }));

it.each([[[1, 4]], [[4, 1]]])('a majority that was only cut off is quarantined when it reaches %j', (order) =>
  tell(CLUSTER, async (stage) => {
    const { cluster } = stage;
    const link = (blocked, node, other) => {
      const [from, to] = [cluster.machine(node), cluster.machine(other)];
      cluster.world.network[blocked ? 'block' : 'unblock'](from, to);
      cluster.world.network[blocked ? 'block' : 'unblock'](to, from);
    };
    await loseMajority(stage, (node) => order.forEach((other) => link(true, node, other)));
    expect(await elect(cluster, NAMED)).toBe('elected');
    await cluster.run(1000);
    for (const other of order) {
      for (const node of [2, 3]) link(false, node, other);
      await cluster.run(5000);
    }
    await untilWhole(stage);
    expect([2, 3].map((node) => quarantineOf(cluster, node).length)).toEqual([1, 1]);
  }),
);

/** Runs so many events of the node's machine, or until `isDone`. False if the step was finished by then. */
async function losePowerAfter(cluster, node, events, isDone) {
  const { world } = cluster;
  const before = world.afterEvent;
  let left = events;
  world.afterEvent = (machine) => {
    before(machine);
    if (machine === cluster.machine(node).index) left -= 1;
  };
  await cluster.until(() => left <= 0 || isDone(), 20_000, 'the next crash');
  world.afterEvent = before;
  if (isDone()) return false;
  cluster.powerLoss(node);
  return true;
}

it.each([
  ['the elected replica', 4],
  ['a returning copy', 2],
])('%s may lose power after any event of its reset', async (_, node) => {
  let crashes = 0;
  for (let crashed = true; crashed; crashes += 1)
    await tell(CLUSTER, async (stage) => {
      const { cluster } = stage;
      await loseMajority(stage, (each) => cluster.kill(each));
      const { logEnd } = logOf(cluster, 4);
      void submit(cluster, NAMED);
      const recordOn = () => cluster.node(node)?.node.image().topicsByName.get('t')?.partitions[0];
      await cluster.until(() => cluster.record('t', 0).uncleanTerm !== null, 5000, 'elected');
      if (node === 2) cluster.launch(2);
      await cluster.until(
        () => recordOn()?.uncleanTerm > 0 && cluster.node(node).node.serving.isRegistered(),
        20_000,
        'applied',
      );
      const isDone = () => (node === 4 ? cluster.leader('t', 0) === 4 : cluster.replica(2, 't', 0) !== null);
      crashed = await losePowerAfter(cluster, node, crashes, isDone);
      cluster.startDead();
      await untilWhole(stage);
      expect(logOf(cluster, 4).logEnd).toBeGreaterThan(logEnd);
      expect([2, 3, 4].map((each) => quarantineOf(cluster, each).length > 0)).toEqual([true, true, false]);
    });
  expect(crashes).toBeGreaterThan(3);
});
