/** Nodes that restart at another address, while the voters setting still has the old one. */
import { expect, it } from 'vitest';
import { GroupAdmin, KafkaClient } from '../../src/client/index.ts';
import { SimCluster } from '../../chaos/cluster/index.ts';
import { on, settle, votersOf } from '../cluster/controller/autopilot/autopilot-rig.ts';
import { tell } from '../rigs/story.ts';

async function restart(cluster, node, settings) {
  cluster.kill(node);
  expect(cluster.configure(node, settings)).toBeNull();
  await cluster.wait(cluster.start(node));
}

it('each voter and observer rejoins at a new address, and is found there after a full restart', async () => {
  await tell({ nodes: 4, voters: 3 }, async ({ cluster }) => {
    for (const node of [4, 1, 2, 3]) {
      await cluster.wait(cluster.stop(node));
      cluster.configure(node, ['peer.port=9300']);
      await cluster.wait(cluster.start(node));
      await cluster.untilReady();
      await cluster.run(1000);
      expect(cluster.image().brokers.get(node)).toMatchObject({ fenced: false, peer: { port: 9300 } });
    }
    for (const node of cluster.numbers()) await cluster.wait(cluster.stop(node));
    await cluster.startAll();
    expect(cluster.ends).toEqual([]);
  });
});

it('a node returns at a new address although it has never heard of the controller', async () => {
  const cluster = new SimCluster({ seed: 1, nodes: 4, voters: 3, ...on('repair') });
  cluster.startDead([4]);
  await cluster.untilReady();
  await cluster.wait(cluster.stop(3));
  await cluster.wait(cluster.start(4));
  await settle(cluster, 'the vote of node 4', () => votersOf(cluster).join() === '1,2,4');
  for (let round = 0; cluster.controller() !== 4; round += 1) {
    expect(round).toBeLessThan(20);
    const controller = cluster.controller();
    await restart(cluster, controller, []);
    await cluster.untilReady();
    await cluster.run(1000);
  }
  await restart(cluster, 3, ['peer.port=9300']);
  await cluster.untilReady(10_000);
  expect(cluster.image().brokers.get(3)).toMatchObject({ fenced: false, peer: { port: 9300 } });
});

it('the crash of a moved voter is detected before its session times out', async () => {
  await tell({}, async ({ cluster }) => {
    await restart(cluster, 3, ['peer.port=9300']);
    await cluster.untilReady();
    await cluster.run(2000);
    cluster.kill(3);
    await cluster.run(500);
    expect(cluster.image().brokers.get(3).fenced).toBe(true);
  });
});

it('voters.addresses.fixed keeps nodes from dialling an advertised address', async () => {
  await tell({ settings: ['voters.addresses.fixed=true'] }, async ({ cluster }) => {
    await restart(cluster, 3, ['peer.port=9300']);
    await cluster.run(5000);
    expect(cluster.node(1).node.transport.status(3).connected).toBe(false);
  });
});

it('a client finds a coordinator at its new address', async () => {
  await tell({ nodes: 1 }, async ({ cluster }) => {
    const client = new KafkaClient(cluster.clientPorts(), {
      clientId: 'client',
      bootstrap: [9092, 9300].map((port) => ({ host: cluster.host(1), port })),
    });
    const groups = new GroupAdmin(client);
    await cluster.wait(groups.coordinator('billing'));
    await restart(cluster, 1, ['kafka.port=9300']);
    await cluster.untilReady();
    expect(await cluster.wait(groups.offsets('billing'))).toEqual([]);
    client.close();
  });
});
