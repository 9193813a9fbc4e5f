/** Clusters off loopback whose nodes lack `peer.tls`, `join`, or the protection of a client port. */
import { expect, it } from 'vitest';
import { SimCluster } from '../../chaos/cluster/index.ts';
import { featureLevelText } from '../../src/cli/commands/cluster-upgrade.ts';
import { nodeConfig, readSettings } from '../../src/config/index.ts';
import { preloadProtocols } from '../../src/node/protocol-servers.ts';
import { checkFeatureLevel } from '../../src/operations/index.ts';
import { FLOOR_LEVEL } from '../../src/platform/feature-level/index.ts';
import { NodeView } from '../../src/protocols/http/index.ts';

const LOGINS = ['security.protocol=SASL_PLAINTEXT', 'bootstrap.user=admin', 'bootstrap.password=a-long-password'];
const JOINING = 'host=a join=b:9192 peer.tls=off';
const BEANSTALK = `${JOINING} security.protocol=SASL_PLAINTEXT protocols=beanstalk`;
const CERTIFICATES = 'ssl.certificate.location=/node.pem ssl.ca.location=/ca.crt';
const ENCRYPTED = `${JOINING} security.protocol=SASL_SSL ${CERTIFICATES}`;
const AT_FLOOR = `feature.level.initial=${FLOOR_LEVEL}`;
const RAISE = { kind: 'raise-feature-level', level: FLOOR_LEVEL + 1, validateOnly: false };

async function restart(cluster, node, settings) {
  cluster.kill(node);
  expect(cluster.configure(node, settings)).toBeNull();
  cluster.launch(node);
  await cluster.until(() => cluster.isReady(node), 20_000, `node ${node} ready`);
}

/** The reasons for which handshakes with node 1 fail, as node 2 logs them. */
async function refusalsOfSecond(cluster) {
  const reasons = [];
  cluster.kill(2);
  const { log } = (await cluster.wait(cluster.start(2))).node.options.ports;
  const write = log.log.bind(log);
  log.log = (level, message, fields) => {
    if (message === 'handshake with a peer failed') reasons.push(fields.reason);
    write(level, message, fields);
  };
  await cluster.run(3000);
  expect([cluster.isReady(2), cluster.node(2).store.identity.clusterId]).toEqual([false, null]);
  expect(cluster.node(2).node.transport.joinRefusal).toContain('the cluster cannot grow yet');
  return reasons.join();
}

async function expectBlocked(cluster, reason, asked = 2) {
  await cluster.run(1000);
  const { node } = cluster.node(asked);
  const { answer } = await cluster.wait(node.commands().submit(RAISE, 10_000));
  const status = new NodeView(node, () => true).status();
  for (const text of [answer.refusal.message, featureLevelText(status), checkFeatureLevel(status).fix])
    expect(text).toContain(reason);
}

async function expectRaised(cluster) {
  await cluster.run(1000);
  await cluster.wait(cluster.node(1).node.commands().submit(RAISE, 10_000));
  await cluster.until(() => cluster.image().featureLevel === RAISE.level, 5000, 'the raise');
}

it.each([
  ['host=127.0.0.1 security.protocol=SASL_PLAINTEXT', []],
  ['host=a', ['join']],
  ['host=a join=b:9192', []],
  ['host=a voters=1@a:9192,2@b:9192', []],
  ['host=a security.protocol=SASL_PLAINTEXT', ['peer.tls', 'join']],
  ['host=a security.protocol=SASL_PLAINTEXT peer.tls=off', ['join']],
  ['host=:: advertised.host=127.0.0.1 security.protocol=SASL_PLAINTEXT', ['peer.tls']],
  [`${JOINING} protocols=beanstalk`, []],
  [BEANSTALK, ['beanstalk.host']],
  [`${BEANSTALK} beanstalk.host=a`, []],
  [`${BEANSTALK} authorizer=true`, []],
  [`${BEANSTALK} beanstalk.tls=mutual ${CERTIFICATES}`, []],
  ['security.protocol=SASL_PLAINTEXT protocols=beanstalk', []],
  [`security.protocol=SASL_SSL ${CERTIFICATES} protocols=all`, []],
  [`${ENCRYPTED} protocols=amqp,rabbitmq-management,stomp,rocketmq`, ['admin.tls', 'amqp.tls', 'stomp.tls']],
  [`${ENCRYPTED} protocols=amqp,rabbitmq-management admin.tls=false amqp.tls=true`, []],
  [`${ENCRYPTED} protocols=stomp admin.tls=true stomp.host=127.0.0.1`, []],
])('%s lacks %j', (settings, missing) => {
  const flags = ['node.id=1', 'data.dir=/data', ...settings.split(' ')];
  expect(nodeConfig(readSettings({ file: null, environment: {}, flags })).config.missingSettings).toEqual(missing);
});

it('several voters with logins found no cluster without peer.tls', async () => {
  const cluster = new SimCluster({ seed: 1, nodes: 2, requiresSettings: true, settings: LOGINS });
  cluster.startDead();
  await cluster.run(5000);
  expect(JSON.stringify(cluster.ends)).toContain('set peer.tls=require');
  for (const { store } of cluster.nodes()) expect(store.identity.clusterId).toBeNull();
  for (const node of [1, 2]) cluster.kill(node);
  for (const node of [1, 2]) cluster.configure(node, ['peer.tls=off']);
  await cluster.startAll();
});

it('a single node founds no cluster with an exposed client port, and an existing one stays at the floor', async () => {
  const cluster = new SimCluster({ seed: 1, nodes: 1, requiresSettings: true, settings: [...LOGINS, AT_FLOOR] });
  // On a first disk, the simulator skips the wait before a founding.
  cluster.machine(1).wipe();
  cluster.configure(1, ['protocols=beanstalk']);
  await preloadProtocols(cluster.config(1).protocols);
  cluster.launch(1);
  await cluster.run(15_000);
  expect(JSON.stringify(cluster.ends)).toContain('set beanstalk.host');
  expect(cluster.isReady(1)).toBe(false);
  await restart(cluster, 1, ['protocols=beanstalk', 'beanstalk.host=node1']);
  await restart(cluster, 1, ['protocols=beanstalk']);
  await expectBlocked(cluster, 'the beanstalk port of node 1 gives full access', 1);
  await restart(cluster, 1, []);
  await expectRaised(cluster);
});

it('a single node takes its first peer only with peer.tls and join, and may raise its level before', async () => {
  const cluster = new SimCluster({
    seed: 1,
    nodes: 2,
    voters: 1,
    requiresSettings: true,
    settings: [...LOGINS, AT_FLOOR],
  });
  cluster.configure(2, ['join=node1:9192', 'peer.tls=off']);
  await restart(cluster, 1, []);
  await expectRaised(cluster);
  expect(await refusalsOfSecond(cluster)).toMatch(
    /set peer.tls=require.*add join=node2:9192 to the settings of node 1/,
  );
  await restart(cluster, 1, ['join=node2:9192']);
  expect(await refusalsOfSecond(cluster)).toContain('set peer.tls=require');
  await restart(cluster, 1, ['peer.tls=off']);
  expect(await refusalsOfSecond(cluster)).toContain('add join=node2:9192');
  await restart(cluster, 1, ['join=node2:9192', 'peer.tls=off']);
  await cluster.until(() => cluster.isReady(2), 20_000, 'node 2 ready');
  expect(cluster.node(2).node.transport.joinRefusal).toBeNull();
});

it('a grown cluster goes on without them and takes a replacement, but stays at the floor', async () => {
  const cluster = new SimCluster({
    seed: 1,
    nodes: 2,
    voters: 1,
    requiresSettings: true,
    settings: [...LOGINS, AT_FLOOR],
  });
  await restart(cluster, 1, ['peer.tls=off']);
  await restart(cluster, 1, ['join=node2:9192', 'peer.tls=off']);
  await restart(cluster, 2, []);
  await restart(cluster, 1, []);
  cluster.kill(2);
  cluster.machine(2).wipe();
  await restart(cluster, 2, []);
  await expectBlocked(cluster, 'the peer port of nodes 1, 2 bypasses the logins');
  for (const node of [1, 2]) await restart(cluster, node, ['peer.tls=off']);
  await expectBlocked(cluster, 'add join=node2:9192 to the settings of node 1');
  await restart(cluster, 1, ['join=node2:9192', 'peer.tls=off']);
  await expectRaised(cluster);
});
