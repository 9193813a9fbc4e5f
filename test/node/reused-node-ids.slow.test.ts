/** A node's address or id passes to another process. These clusters run without the checkers, which know only one history. */
import { describe, expect, it } from 'vitest';
import { SimCluster } from '../../chaos/cluster/index.ts';
import { decodeImage, encodeImage } from '../../src/cluster/metadata/index.ts';
import { NodeView } from '../../src/protocols/http/index.ts';
import { rescueNodes } from './rescue/rescue-rig.ts';

async function started(options = {}) {
  const cluster = new SimCluster({ seed: 1, nodes: 3, ...options });
  await cluster.startAll();
  await cluster.run(500);
  return cluster;
}

const twinOf = (cluster, node) => cluster.twinOn(cluster.twin(node).index);
const directoryOf = (running) => running.store.identity.directory;
const warningsAt = (cluster, node) => new NodeView(cluster.node(node).node, () => true).status().warnings ?? [];
const logged = (cluster, node, text) => cluster.machine(node).log.lines.filter((line) => line.includes(text));

function untilServes(cluster, node, running) {
  const serves = () => {
    const broker = cluster.node(1).node.image().brokers.get(node);
    return broker?.fenced === false && broker.incarnation === running()?.node.options.incarnation;
  };
  return cluster.until(serves, 30_000, `node ${node} serves`);
}

async function replace(cluster, node) {
  cluster.launchTwin(node);
  await untilServes(cluster, node, () => twinOf(cluster, node));
}

async function recovered(options = {}) {
  const cluster = await started(options);
  const survivors = cluster.workersWith(1);
  for (const node of cluster.numbers()) cluster.kill(node);
  await rescueNodes(cluster, survivors);
  for (const node of survivors) cluster.launch(node);
  await cluster.untilReady();
  await cluster.run(5000);
  return cluster;
}

describe('an empty node at the address of a member of another cluster', () => {
  it.each([['voters=1@other1:9192,2@other2:9192,3@other3:9192'], ['join=other1:9192']])(
    'joins nothing, with %s',
    async (setting) => {
      const cluster = await started();
      cluster.kill(3);
      cluster.machine(3).wipe();
      expect(cluster.configure(3, ['advertised.host=other3', 'voters=3@other3:9192', setting])).toBeNull();
      cluster.launch(3);
      await cluster.run(10_000);
      expect(cluster.node(3).node.image().clusterId).toBeNull();
      expect(cluster.node(1).node.transport.status(3).connected).toBe(false);
      expect(logged(cluster, 1, 'unknown-caller')).toHaveLength(1);
    },
  );

  it('founds its own cluster if it is a sole voter', async () => {
    const cluster = await started();
    const { clusterId } = cluster.image();
    cluster.kill(3);
    cluster.machine(3).wipe();
    cluster.configure(3, ['advertised.host=other3', 'voters=3@other3:9192']);
    cluster.launch(3);
    await cluster.run(10_000);
    expect(cluster.isReady(3)).toBe(true);
    expect(cluster.node(3).node.image().clusterId).not.toBe(clusterId);
  });

  it('joins it as a sole voter if cluster.id names it', async () => {
    const cluster = await started();
    const { clusterId } = cluster.image();
    cluster.kill(3);
    cluster.machine(3).wipe();
    cluster.configure(3, ['advertised.host=other3', 'voters=3@other3:9192', `cluster.id=${clusterId}`]);
    cluster.launch(3);
    await untilServes(cluster, 3, () => cluster.node(3));
  });

  it('is not made a founder by empty voters that it does not list', async () => {
    const cluster = new SimCluster({ seed: 1, nodes: 3 });
    cluster.configure(3, ['advertised.host=other3', 'voters=1@other1:9192,2@other2:9192,3@other3:9192']);
    cluster.startDead();
    await cluster.run(10_000);
    expect(cluster.nodes().map(({ node }) => node.image().clusterId)).toEqual([null, null, null]);
  });
});

it('a first start logs no refusal, also with nodes that only join', async () => {
  const cluster = await started({ nodes: 5, voters: 3 });
  expect(cluster.numbers().flatMap((node) => logged(cluster, node, 'handshake'))).toEqual([]);
});

describe('without a recovery, a replaced directory', () => {
  it('is refused while its successor runs, and returns afterwards', async () => {
    const cluster = await started();
    cluster.kill(3);
    await replace(cluster, 3);
    const restarts = logged(cluster, 1, 'peer restarted').length;
    cluster.launch(3);
    await cluster.run(15_000);
    expect(logged(cluster, 1, 'peer restarted')).toHaveLength(restarts);
    expect(warningsAt(cluster, 1)).toEqual([expect.stringMatching(/^a second node 3 at node3:9192 /)]);

    cluster.twin(3).kill();
    await untilServes(cluster, 3, () => cluster.node(3));
    expect([warningsAt(cluster, 1), cluster.ends]).toEqual([[], []]);
  });

  it('exits if it was replaced while it was cut off', async () => {
    const cluster = await started();
    cluster.world.network.isolate(cluster.machine(3));
    await replace(cluster, 3);
    cluster.world.network.heal();
    await cluster.run(10_000);
    expect(cluster.ends).toMatchObject([{ node: 3, reason: 'superseded' }]);
  });

  it('does not keep its successor from a node that was cut off with it', async () => {
    const cluster = await started({ nodes: 5 });
    const [cutOff, others] = [
      [4, 5],
      [1, 2, 3],
    ].map((nodes) => nodes.map((node) => cluster.machine(node)));
    cluster.world.network.partition(cutOff, [...others, cluster.twin(5)]);
    await replace(cluster, 5);
    await cluster.run(3000);
    cluster.world.network.heal();
    // Only the successor can tell node 4 of the replacement.
    cluster.world.network.partition(cutOff, others);
    await cluster.run(5000);
    expect(cluster.node(4).node.transport.status(5).identity.directory).toBe(directoryOf(twinOf(cluster, 5)));
  });
});

describe('after a recovery', () => {
  it('replaced nodes exit for good, also while their successors are down', async () => {
    const cluster = await recovered();
    for (const node of [2, 3]) await replace(cluster, node);
    const image = cluster.node(1).node.image();
    expect(decodeImage(encodeImage(image)).image.lostDirectories).toEqual(image.lostDirectories);
    cluster.twin(3).kill();
    for (const node of [2, 3]) cluster.launch(node);
    await cluster.run(3000);
    expect(cluster.ends.map(({ node, reason }) => `${node} ${reason}`).sort()).toEqual(['2 claimed', '3 claimed']);
    expect(warningsAt(cluster, 1)).toEqual(Array(2).fill(expect.stringContaining('replaced after a recovery')));

    for (const machine of [cluster.twin(2), cluster.twin(3)]) machine.kill();
    cluster.kill(1);
    const refusal = await cluster.wait(cluster.tryStart(2));
    expect(refusal).toMatchObject({ exitCode: 65, message: expect.stringContaining('replaced it as node 2') });

    // Now it is the last survivor.
    await rescueNodes(cluster, [2]);
    cluster.launch(2);
    await cluster.until(() => cluster.isReady(2), 20_000, 'node 2 is ready');
  });

  it('every worker of a replaced machine exits', async () => {
    const cluster = await recovered({ nodes: 6, workers: 2 });
    const workers = cluster.workersWith(2);
    for (const node of workers) await replace(cluster, node);
    for (const node of workers) cluster.launch(node);
    await cluster.run(3000);
    expect(new Set(cluster.ends.map(({ node }) => node))).toEqual(new Set(workers));
  });

  it('a lost node that was not replaced rejoins, and may return after a later replacement', async () => {
    const cluster = await recovered();
    for (const node of [2, 3]) cluster.launch(node);
    for (const node of [2, 3]) await untilServes(cluster, node, () => cluster.node(node));
    expect(cluster.node(1).node.image().lostDirectories).toBeUndefined();
    await cluster.run(3000);
    cluster.kill(3);
    await replace(cluster, 3);
    cluster.twin(3).kill();
    cluster.launch(3);
    await untilServes(cluster, 3, () => cluster.node(3));
    expect(cluster.ends).toEqual([]);
  });
});
