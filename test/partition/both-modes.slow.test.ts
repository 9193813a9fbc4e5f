/** Every operation runs on an ISR topic and on a quorum topic. docs/operate/replication-modes.md lists what may differ. */
import { describe, expect, it, vi } from 'vitest';
import type { Stage } from '../../chaos/workload/index.ts';
import { deleteRecords, Producer, TransactionalProducer } from '../../src/client/index.ts';
import { API_TABLE } from '../../src/kafka-wire/index.ts';
import { Inspection, NodeView } from '../../src/protocols/http/index.ts';
import { preferredReplica } from '../../src/protocols/kafka/handlers/preferred-replica.ts';
import { openPort } from '../protocols/http/open-port.ts';
import { isr, removeDirectory, untilActive, untilFull } from '../rigs/damage.ts';
import { Backup, clientOf, committedRecords } from '../rigs/restore-rig.ts';
import { tell } from '../rigs/story.ts';

/** Node 1 is the controller, and has no replica of `t`. */
const CLUSTER = { nodes: 4, voters: 1, settings: ['replica.lag.time.max.ms=2000'] };
const REPLICAS = [2, 3, 4];

const viewOf = ({ cluster }: Stage, node = 1): NodeView => new NodeView(cluster.node(node).node, () => true);
const record = (value: string) => ({ topic: 't', partition: 0, key: null, value: Buffer.from(value) });
const write = (stage: Stage, value = 'v') => stage.wait(new Producer(clientOf(stage)).send(record(value)));
const values = async (stage: Stage) => (await committedRecords(stage, 't')).map((each) => each.split(':')[1]);
const elect = (stage: Stage) => stage.wait(stage.admin.electLeader('t', 0, 'preferred'));

function untilLeader({ cluster }: Stage, nodes: readonly number[], milliseconds = 5000): Promise<number> {
  return cluster.until(() => nodes.includes(cluster.leader('t', 0)), milliseconds, `one of ${nodes.join()} leads`);
}

/** The node stays connected, and its partitions hear nothing. */
function starve({ cluster }: Stage, node: number): { mockRestore(): void } {
  const { replicas } = cluster.node(node).node;
  const onMessage = replicas.onMessage.bind(replicas);
  return vi.spyOn(replicas, 'onMessage').mockImplementation((from, group, ...rest) => {
    if (!group.includes(':')) onMessage(from, group, ...rest);
  });
}

async function restart(stage: Stage, node: number): Promise<void> {
  await stage.wait(stage.cluster.stop(node));
  stage.cluster.startDead();
  await stage.cluster.untilReady();
  await untilFull(stage);
}

/** The causes that `explain` gives for changes of this field. */
async function causes(stage: Stage, field: 'leader' | 'isr'): Promise<readonly string[]> {
  const inspection = new Inspection(stage.cluster.node(1).node, viewOf(stage), () => 65_536);
  const request = { method: 'GET', target: '/v1/history/partitions/t/0' };
  const { events } = JSON.parse((await stage.wait(openPort(viewOf(stage), { inspection })(request))).body);
  return events.flatMap(({ before, after, reason }) =>
    before && `${before[field]}` !== `${after[field]}` ? reason : [],
  );
}

async function expectInSync(stage: Stage, nodes: readonly number[]): Promise<void> {
  const { cluster } = stage;
  await cluster.until(() => isr(stage).length === nodes.length, 5000, `${nodes.length} are in sync`);
  await cluster.run(100);
  const request = { topics: [{ name: 't' }], responsePartitionLimit: 10, cursor: null };
  const described = await stage.wait(clientOf(stage).any(API_TABLE.describeTopicPartitions.schema, request));
  const image = cluster.image();
  const brokers = new Map([...image.brokers].map(([node, broker]) => [node, { ...broker, rack: `r${node}` }]));
  const racked = { self: 1, image: () => ({ ...image, brokers }) };
  const lists = {
    metadata: (await stage.wait(stage.admin.describeTopic('t'))).partitions[0].isr,
    describeTopicPartitions: described.topics[0].partitions[0].isrNodes,
    partition: viewOf(stage).partition('t', 0).isr,
    progress: viewOf(stage, cluster.leader('t', 0))
      .partition('t', 0)
      .progress.flatMap((each) => (each.inIsr ? each.node : [])),
    readReplicas: REPLICAS.flatMap(
      (node) => preferredReplica(racked, { record: cluster.record('t', 0) }, `r${node}`) ?? [],
    ),
  };
  for (const [name, list] of Object.entries(lists)) expect(new Set(list), name).toEqual(new Set(nodes));
  const isFull = nodes.length === REPLICAS.length;
  expect(viewOf(stage).status()).toMatchObject({
    verdict: isFull ? 'healthy' : 'degraded',
    underReplicated: { count: isFull ? 0 : 1 },
  });
}

const OPERATIONS: Record<string, (stage: Stage, replication: string) => Promise<void>> = {
  async 'create and add partitions: the preferred replicas lead'(stage, replication) {
    await stage.topic('many', { partitions: 6, configs: { replication } });
    await stage.wait(stage.admin.createPartitions('many', 12));
    await stage.cluster.run(300);
    const { partitions } = stage.cluster.image().topicsByName.get('many');
    expect(partitions.map(({ leader }) => leader)).toEqual(partitions.map(({ replicas }) => replicas[0]));
  },
  async 'create while a node is down'(stage, replication) {
    await stage.wait(stage.cluster.stop(4));
    await stage.topic('new', { assignments: [[4, 3, 2]], configs: { replication } });
    expect(isr(stage, 'new')).toEqual([3, 2]);
  },
  async 'lose a follower'(stage) {
    stage.cluster.kill(4);
    await expectInSync(stage, [2, 3]);
    stage.cluster.startDead();
    await expectInSync(stage, REPLICAS);
    expect(await causes(stage, 'isr')).toEqual(['node-down', 'replica-caught-up']);
  },
  async 'let a live follower lag'(stage) {
    const fault = starve(stage, 4);
    await write(stage);
    await expectInSync(stage, [2, 3]);
    expect(
      viewOf(stage)
        .status()
        .membership.nodes.find(({ node }) => node === 3).irreplaceable,
    ).toContain('t-0');
    fault.mockRestore();
    await expectInSync(stage, REPLICAS);
    expect(await causes(stage, 'isr')).toEqual(['replica-lagging', 'replica-caught-up']);
  },
  async 'lose two replicas'(stage) {
    for (const node of [3, 4]) stage.cluster.kill(node);
    await stage.cluster.run(500);
    expect(viewOf(stage).status()).toMatchObject({ verdict: 'unavailable', underMinIsr: { count: 1 } });
  },
  async 'rebuild a replica'(stage) {
    await write(stage);
    await stage.wait(stage.cluster.stop(4));
    removeDirectory(stage, 4);
    stage.cluster.startDead();
    await untilActive(stage);
    await expectInSync(stage, REPLICAS);
  },
  async 'stop the leader, and elect it again'(stage) {
    await expect(elect(stage)).rejects.toMatchObject({ code: 'ELECTION_NOT_NEEDED' });
    await stage.wait(stage.cluster.stop(2));
    await expect(elect(stage)).rejects.toMatchObject({ code: 'PREFERRED_LEADER_NOT_AVAILABLE' });
    stage.cluster.startDead();
    await untilFull(stage);
    await elect(stage);
    expect(stage.cluster.leader('t', 0)).toBe(2);
    expect((await causes(stage, 'leader')).slice(-2)).toEqual(['controlled-shutdown', 'preferred-election-requested']);
  },
  async 'balance leaders under load'(stage) {
    await restart(stage, 2);
    stage.writer({ topic: 't', idempotent: true, everyMs: 200 }).start();
    await untilLeader(stage, [2], 11_000);
    expect((await causes(stage, 'leader')).at(-1)).toBe('leader-rebalance');
    await stage.end();
  },
  async 'leave a full disk'(stage) {
    const { disk } = stage.cluster.machine(2);
    disk.capacityBytes = disk.usedBytes() + (32 << 20);
    await write(stage);
    await untilLeader(stage, [3, 4], 10_000);
    expect((await causes(stage, 'leader')).at(-1)).toBe('disk-full');
    await expect(elect(stage)).rejects.toMatchObject({ code: 'PREFERRED_LEADER_NOT_AVAILABLE' });
  },
  async 'move a replica'(stage) {
    const partitions = [{ topic: 't', partition: 0, replicas: [1, 3, 4] }];
    const command = { kind: 'reassign-partitions', partitions, allowReplicationFactorChange: false };
    await stage.wait(stage.cluster.node(1).node.commands().submit(command, 5000));
    await stage.cluster.until(() => !stage.cluster.record('t', 0).replicas.includes(2), 10_000, 'it has moved');
    expect(isr(stage)).toEqual([1, 3, 4]);
  },
  async 'stop and unregister the only replica'(stage, replication) {
    await stage.topic('sole', { assignments: [[4]], configs: { replication } });
    await stage.wait(stage.cluster.stop(4));
    expect(JSON.stringify(stage.cluster.machine(4).log.lines)).toContain('offline until this node restarts');
    await stage.cluster.run(2500);
    await expect(stage.wait(stage.admin.unregisterBroker(4))).rejects.toThrow('last in-sync replica of sole-0');
  },
  async 'commit, abort and delete records'(stage) {
    const { offset } = await write(stage, 'deleted');
    const producer = new TransactionalProducer(clientOf(stage), { transactionalId: 'x' });
    await stage.wait(producer.init());
    for (const end of ['abort', 'commit']) {
      producer.begin();
      await stage.wait(producer.send(record(end)));
      await stage.wait(producer[end]());
    }
    await stage.wait(deleteRecords(clientOf(stage), [{ topic: 't', partition: 0, offset: offset + 1 }]));
    expect(await values(stage)).toEqual(['commit']);
  },
  async 'back up and restore'(stage, replication) {
    await write(stage, 'old');
    const records = await committedRecords(stage, 't');
    const backup = await Backup.of(stage);
    const target = await backup.replacement({ nodes: 3 });
    expect((await backup.restore(target)).warnings).toEqual([expect.stringContaining('are no longer pinned')]);
    expect(await committedRecords(target, 't')).toEqual(records);
    expect(target.cluster.record('t', 0).replication).toBe(replication);
    expect(target.cluster.record('t', 0).leaderTerm).toBeGreaterThan(1000);
    await restart(target, target.cluster.leader('t', 0));
    await write(target, 'new');
    expect(await values(target)).toEqual(['old', 'new']);
    expect(await causes(target, 'leader')).toContain('controlled-shutdown');
  },
};

describe.each(['isr', 'quorum'])('replication=%s', (replication) => {
  it.each(Object.keys(OPERATIONS))('%s', (name) =>
    tell(CLUSTER, async (stage) => {
      await stage.topic('t', { assignments: [REPLICAS], configs: { replication } });
      await untilLeader(stage, [2]);
      await OPERATIONS[name](stage, replication);
    }),
  );
});
