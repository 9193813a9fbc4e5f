/** Nodes whose settings differ: retention, security, and the settings that must agree. */
import { expect, it } from 'vitest';
import { SimCluster } from '../../chaos/cluster/index.ts';
import { adminAnswerer } from '../../chaos/wire/index.ts';
import { warnOfRemoval } from '../../src/cli/commands/membership.ts';
import { readLayout } from '../../src/cli/placement/layout.ts';
import { planFor } from '../../src/cli/placement/plans.ts';
import { AdminClient, Producer } from '../../src/client/index.ts';
import { preloadProtocols } from '../../src/node/protocol-servers.ts';
import { checkNode } from '../../src/protocols/http/inspection/node-checks.ts';
import {
  CLUSTER,
  goalOf,
  heldBy,
  on,
  partitionsOf,
  settle,
  statusOf,
} from '../cluster/controller/autopilot/autopilot-rig.ts';

await preloadProtocols([{ name: 'beanstalk' }]);

const DAY = 86_400_000;
const FOR_EVER = ['log.retention.ms=-1'];
const LOGINS = ['security.protocol=SASL_PLAINTEXT', 'super.users=User:admin'];
const SECURED = [...LOGINS, 'authorizer=true'];

/** Three founders with these settings, or with those that `settings(node)` returns. Nodes 4 and 5 can join. */
async function found(settings, options = {}) {
  const cluster = new SimCluster({ seed: 1, nodes: 5, voters: 3, ...options });
  const logs = [];
  const launch = (node, own) => {
    expect(cluster.configure(node, own)).toBeNull();
    cluster.machine(node).log.listener = (message, fields) => logs.push({ node, message, ...fields });
    cluster.launch(node);
  };
  const ready = () => cluster.untilReady().then(() => cluster.run(1500));
  for (const node of [1, 2, 3]) launch(node, Array.isArray(settings) ? settings : settings(node));
  await ready();
  const kafka = cluster.client('operator');
  const measured = { disk: { fsyncMs: 1, freeBytes: 1e12, totalBytes: 1e12 }, eventLoopLagMs: 0, descriptorLimit: 1e6 };
  return {
    cluster,
    kafka,
    launch,
    admin: new AdminClient(kafka),
    /** Starts or restarts a node. */
    async start(node, own, { emptied = false } = {}) {
      await cluster.wait(cluster.stop(node));
      if (emptied) cluster.machine(node).wipe();
      launch(node, own);
      await cluster.run(emptied ? 4000 : 0);
      await ready();
    },
    /** What each running node applies. */
    inForce: (read) => [...new Set(cluster.nodes().map(({ node }) => read(node)))],
    warnings: () => (statusOf(cluster).warnings ?? []).join('\n'),
    doctor: () => JSON.stringify(cluster.nodes().flatMap(({ node }) => checkNode(node, measured))),
    logOf: (node) => JSON.stringify(logs.filter((each) => each.node === node && each.detail !== undefined)),
  };
}

const offsetsMs = (node) => node.coordinators.groups.options.settings.offsetsRetentionMs;
const minutes = (count) => [`offsets.retention.minutes=${count}`];

async function writeOldRecord({ cluster, kafka, admin }, replicas) {
  await cluster.wait(admin.createTopic({ name: 'ledger', assignments: [replicas], configs: {} }));
  const producer = new Producer(kafka, { acks: 'all' });
  const timestamp = kafka.ports.clock.wallNow() - 30 * DAY;
  producer.push({ topic: 'ledger', partition: 0, key: null, value: Buffer.from('entry'), timestamp }, () => undefined);
  await cluster.wait(producer.close());
  expect(cluster.replica(replicas[0], 'ledger', 0).logEnd).toBe(1);
  return async () => {
    await cluster.run(6000);
    return cluster.replica(cluster.record('ledger', 0).leader, 'ledger', 0).firstOffset === 0;
  };
}

it('a new leader keeps what the others keep, also while they are down, until a cluster config decides', async () => {
  const rig = await found((node) => (node === 1 ? FOR_EVER : []));
  const { cluster, admin } = rig;
  await rig.start(4, ['log.retention.ms=1000']);
  const isKept = await writeOldRecord(rig, [4, 2, 3]);
  expect(await isKept()).toBe(true);
  const [config] = await cluster.wait(
    admin.describeConfigs({ kind: 'topic', name: 'ledger' }, { keys: ['retention.ms'] }),
  );
  expect(config.value).toBe('-1');
  cluster.kill(1);
  expect(await isKept()).toBe(true);
  for (const text of [rig.warnings(), rig.doctor(), rig.logOf(4)])
    expect(text).toMatch(/held at the longest, -1, by node 1.*flotilla config set cluster log.retention.ms=/);
  await cluster.wait(admin.alterConfigs(CLUSTER, [{ key: 'log.retention.ms', value: '1000' }]));
  expect(await isKept()).toBe(false);
  expect(rig.warnings()).toBe('');
});

it('a rolling change shortens the retention at its last node, and a node that joined without it follows', async () => {
  const rig = await found([...minutes(100), 'transactional.id.expiration.ms=30d']);
  await rig.start(4, []);
  expect(rig.inForce(offsetsMs)).toEqual([100 * 60_000]);
  expect(rig.inForce((node) => node.coordinators.transactions.options.settings.idExpirationMs)).toEqual([30 * DAY]);
  expect(rig.warnings()).toBe('');
  await rig.start(4, []);
  for (const node of [1, 2, 3]) {
    expect(rig.inForce(offsetsMs)).toEqual([100 * 60_000]);
    await rig.start(node, minutes(5));
  }
  expect(rig.inForce(offsetsMs)).toEqual([5 * 60_000]);
  await rig.start(1, []);
  expect(rig.inForce(offsetsMs)).toEqual([7 * DAY]);
  await rig.start(1, [], { emptied: true });
  expect(rig.inForce(offsetsMs)).toEqual([7 * DAY]);
});

it('no founder shortens the retention by registering first', async () => {
  for (const short of [1, 2, 3]) {
    const rig = await found((node) => (node === short ? minutes(5) : []));
    expect(rig.inForce(offsetsMs)).toEqual([7 * DAY]);
  }
});

it('an emptied node shortens no retention, and its removal does so after a warning', async () => {
  const rig = await found([]);
  const { cluster, admin } = rig;
  await rig.start(4, minutes(100_000));
  await rig.start(4, [], { emptied: true });
  await rig.start(4, []);
  expect(rig.inForce(offsetsMs)).toEqual([100_000 * 60_000]);
  const notes = [];
  for (const node of [3, 4]) warnOfRemoval({ note: (text) => notes.push(text) }, statusOf(cluster), [node]);
  expect(notes).toEqual([expect.stringContaining('removing node 4 shortens offsets.retention.minutes from 100000 to')]);
  cluster.kill(4);
  await cluster.run(3000);
  await cluster.wait(admin.unregisterBroker(4));
  await cluster.run(500);
  expect(rig.inForce(offsetsMs)).toEqual([7 * DAY]);
});

it.each([
  [4, LOGINS, /does not enforce ACLs.*add authorizer=true/],
  [
    4,
    [],
    /does not require logins.*add authorizer=true and security.protocol=SASL_PLAINTEXT and super.users=User:admin/,
  ],
  [4, [...SECURED, 'allow.everyone.if.no.acl.found=true'], /remove allow.everyone.if.no.acl.found/],
  [4, [...SECURED, 'protocols=beanstalk', 'beanstalk.principal=User:admin'], /on the beanstalk port/],
  [3, LOGINS, /does not enforce ACLs/],
])('a secured cluster refuses the new or emptied node %i with %j', async (node, settings, reason) => {
  const rig = await found(SECURED);
  const { cluster } = rig;
  const before = cluster.image().brokers.get(node)?.incarnation;
  await rig.start(node, settings, { emptied: true });
  await rig.start(node, settings);
  expect(cluster.ends.map((end) => end.reason)).toEqual([expect.stringMatching(reason), expect.stringMatching(reason)]);
  expect(cluster.image().brokers.get(node)?.incarnation).toBe(before);
  await rig.start(node, SECURED);
  expect([cluster.isReady(node), rig.warnings()]).toEqual([true, '']);
});

it('an insecure node serves no client while it waits for its refusal', async () => {
  const { cluster } = await found(SECURED);
  const { node } = await cluster.wait(cluster.start(4));
  // It does not register, so no refusal comes.
  node.lifecycle.start = () => undefined;
  const topics = [
    { name: 'early', partitions: 1, replicationFactor: 1, assignments: null, configs: [], internal: false },
  ];
  const outcome = node.commands().submit({ kind: 'create-topics', topics, validateOnly: false }, 10_000);
  await cluster.wait(outcome);
  expect(cluster.image().topicsByName.has('early')).toBe(false);
  expect(node.image().brokers.size).toBe(3);
  const client = cluster.client('early', { bootstrap: [{ host: 'node4', port: 9092 }], callTimeoutMs: 2000 });
  await expect(cluster.wait(client.refresh([]))).rejects.toMatchObject({ kind: 'unreachable' });
  const request = { method: 'GET', target: '/api/v1/acls', remote: '10.0.0.1:5', headers: {} };
  expect(await adminAnswerer(node)(request)).toMatchObject({
    status: 503,
    body: expect.stringContaining('no clients'),
  });
});

it('a member may restart with other security settings, and the cluster warns that it is open', async () => {
  const rig = await found(SECURED);
  await rig.start(2, LOGINS);
  for (const text of [rig.warnings(), rig.doctor(), rig.logOf(2)])
    expect(text).toMatch(/the cluster is open: node 2 does not enforce ACLs.*add authorizer=true/);
  expect(statusOf(rig.cluster).verdict).toBe('healthy');
  await rig.start(2, [...SECURED, 'super.users=User:admin;User:rescue']);
  expect(rig.warnings()).toMatch(
    /super.users must agree, but node 2 differs from nodes 1 and 3, so the cluster is open/,
  );
  await rig.start(2, [...SECURED, 'protocols=beanstalk', 'beanstalk.principal=User:admin']);
  expect(rig.warnings()).toMatch(/is open: node 2 admits .* beanstalk port.*remove beanstalk.principal and protocols/);
  await rig.start(2, SECURED);
  expect(rig.warnings()).toBe('');
});

const LARGE = ['message.max.bytes=4194304'];

it('a new node that differs gets only the copies that no other can take, and leads last', async () => {
  const rig = await found(LARGE, on('balance'));
  const { cluster, admin, kafka } = rig;
  const create = (name) => cluster.wait(admin.createTopic({ name, partitions: 6, replicationFactor: 3, configs: {} }));
  await create('before');
  await rig.start(4, ['num.partitions=2']);
  await create('after');
  await cluster.run(5000);
  expect(heldBy(cluster, 4)).toBe(0);
  const { state, obstacle } = await goalOf(cluster, 'balance');
  expect(state).toBe('blocked');
  for (const text of [obstacle, rig.warnings(), rig.doctor(), rig.logOf(4)])
    expect(text).toContain('add message.max.bytes=4194304, and remove num.partitions');
  const layout = await cluster.wait(readLayout({ kafka, admin, leaderTimeoutMs: 1000 }));
  expect(planFor(layout, { goals: ['racks', 'balance'] }).steps).toEqual([]);

  cluster.kill(3);
  await settle(cluster, 'the repair', () => heldBy(cluster, 3) === 0);
  expect(heldBy(cluster, 4)).toBe(12);
  const ledBy4 = () => partitionsOf(cluster).filter(({ leader }) => leader === 4).length;
  await cluster.run(12_000);
  expect(ledBy4()).toBe(0);

  await rig.start(4, LARGE);
  expect(rig.warnings()).toBe('');
});

it('a rack whose only node differs gets no vote, and does not degrade the status', async () => {
  const rig = await found((node) => [...LARGE, `rack=${node === 3 ? 'b' : 'a'}`], on('balance'));
  const { cluster, admin } = rig;
  await cluster.wait(admin.createTopic({ name: 't', partitions: 1, replicationFactor: 3, configs: {} }));
  await rig.start(4, ['rack=c']);
  await cluster.run(10_000);
  expect([heldBy(cluster, 4), statusOf(cluster).verdict]).toEqual([0, 'healthy']);
  expect(cluster.image().assignedVoters).toEqual([1, 2, 3]);
  for (const goal of ['racks', 'voters'])
    expect((await goalOf(cluster, goal)).obstacle).toContain('add message.max.bytes');
});

it('a failover prefers any other replica to a node that differs', async () => {
  const rig = await found(LARGE);
  await rig.start(4, []);
  await rig.cluster.wait(rig.admin.createTopic({ name: 't', assignments: [[1, 4, 2]], configs: {} }));
  await rig.cluster.run(1000);
  await rig.cluster.wait(rig.cluster.stop(1));
  await rig.cluster.run(2000);
  expect(rig.cluster.record('t', 0).leader).toBe(2);
});

it('a rolling change only warns, and admits the new nodes that have its value', async () => {
  const rig = await found([], on('balance'));
  const { cluster, admin } = rig;
  await cluster.wait(admin.createTopic({ name: 't', partitions: 8, replicationFactor: 3, configs: {} }));
  await rig.start(4, LARGE);
  expect(rig.warnings()).toContain('node 4 joined with other settings');
  await rig.start(1, LARGE);
  expect(rig.warnings()).toMatch(/^message.max.bytes must agree, but nodes 2 and 3 differ from nodes 1 and 4/);
  await settle(cluster, 'the balance', () => heldBy(cluster, 4) >= 5);
  for (const node of [2, 3]) await rig.start(node, LARGE);
  expect(rig.warnings()).toBe('');

  await rig.start(5, []);
  expect(rig.warnings()).toContain('node 5 joined with other settings');
  await cluster.wait(admin.alterConfigs(CLUSTER, [{ key: 'message.max.bytes', value: '2000000' }]));
  expect(rig.warnings()).toBe('');
});
