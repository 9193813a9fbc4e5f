/** Peers that replay old messages or belong to another cluster change nothing. Raft does not tolerate peers that lie. */
import { expect, it } from 'vitest';
import { SimCluster } from '../../chaos/cluster/index.ts';
import { batch, produceBody, startNode } from './raw-clients.ts';

function stateOf(cluster) {
  return cluster.numbers().map((number) => {
    const { node } = cluster.node(number);
    const { highWatermark, replica } = cluster.replica(number, 't', 0);
    return {
      controller: node.metadataLeader,
      topic: node.image().topicsByName.get('t'),
      highWatermark,
      bytes: replica.log.sizeBytes,
    };
  });
}

it('ignores the messages of earlier terms when they are replayed in any order', async () => {
  const rig = await startNode([], 3);
  const { cluster } = rig;
  const recorded = [];
  for (const from of cluster.numbers()) {
    const { transport } = cluster.node(from).node;
    const send = transport.send.bind(transport);
    transport.send = (...args) => recorded.push({ from, args }) > 0 && send(...args);
  }
  const restart = async (number) => {
    await rig.call('produce', 9, produceBody(batch(10)), await rig.connect());
    await cluster.wait(cluster.stop(number));
    await cluster.startAll();
    await cluster.run(2000);
  };
  await restart(cluster.controller());
  const old = [...recorded];
  await restart(cluster.leader('t', 0));
  await restart(cluster.controller());
  expect(old.map(({ args }) => args[2].kind)).toEqual(
    expect.arrayContaining(['append', 'append-reply', 'vote', 'vote-reply', 'timeout-now']),
  );
  const before = stateOf(cluster);
  for (const { from, args } of [...old, ...old.toReversed()])
    expect(cluster.node(from).node.transport.send(...args)).toBe(true);
  await cluster.run(1000);
  expect(stateOf(cluster)).toEqual(before);
  await rig.call('produce', 9, produceBody(batch(10)), await rig.connect());
  expect(rig.logEnd()).toBe(4);
});

it('keeps out a node whose data belongs to another cluster', async () => {
  const cluster = new SimCluster({ seed: 1, nodes: 2, voters: 1 });
  cluster.configure(2, ['voters=2@node2:9192']);
  await cluster.startAll();
  const { node } = cluster.node(1);
  const { clusterId } = node.image();
  const stranger = cluster.node(2).node.transport;
  stranger.setPeers(new Map([[1, { host: 'node1', port: 9192 }]]));
  await cluster.run(3000);
  expect(cluster.machine(1).log.lines.join('\n')).toContain(cluster.node(2).node.image().clusterId);
  expect(stranger.status(1).connected).toBe(false);
  expect([node.image().clusterId, ...node.image().brokers.keys()]).toEqual([clusterId, 1]);
});
