/** Clusters off loopback whose nodes lack `peer.tls` or `join`. */
import { expect, it } from 'vitest';
import { SimCluster } from '../../chaos/cluster/index.ts';
import { featureLevelText } from '../../src/cli/commands/cluster-upgrade.ts';
import { nodeConfig, readSettings } from '../../src/config/index.ts';
import { checkFeatureLevel } from '../../src/operations/index.ts';
import { FLOOR_LEVEL } from '../../src/platform/feature-level/index.ts';
import { NodeView } from '../../src/protocols/http/index.ts';

const LOGINS = ['security.protocol=SASL_PLAINTEXT', 'bootstrap.user=admin', 'bootstrap.password=a-long-password'];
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
  return reasons.join();
}

async function expectBlocked(cluster, reason) {
  await cluster.run(1000);
  const { node } = cluster.node(2);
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
