/** Slow disks move no leader; real failures do, and each change is logged and recorded with its reason. */
import { describe, expect, it } from 'vitest';
import { startCluster } from '../../../chaos/testing.ts';
import { decodeRecord } from '../../../src/cluster/metadata/index.ts';
import { readRecords, refuseCompressed } from '../../../storage/batch/index.ts';

async function start(settings = {}, configs = {}) {
  const cluster = await startCluster({ nodes: 3, clock: 'virtual', settings });
  await cluster.createTopic('t', 3, configs);
  const send = (producer, partition) => producer.send({ topic: 't', partition, key: null, value: Buffer.from('x') });
  const producer = cluster.producer();
  const write = (through = producer) => Promise.all([0, 1, 2].map((partition) => send(through, partition)));
  await cluster.until(write());
  const { simulation } = cluster;
  return {
    cluster,
    write,
    disk: (node) => simulation.machine(node).disk,
    leaders: () => [0, 1, 2].map((partition) => cluster.leader('t', partition)),
    terms: () => [simulation.image().term, ...[0, 1, 2].map((index) => simulation.record('t', index).leaderTerm)],
    logged: (node, text) => simulation.machine(node).log.lines.filter((line) => line.includes(text)),
  };
}

describe.each(['isr', 'quorum'])('replication=%s', (replication) => {
  it.each(['the controller', 'every node'])('keeps its leaders while syncs take 6 s on %s', async (where) => {
    const { cluster, write, disk, terms } = await start({ 'disk.stall.timeout.ms': 20_000 }, { replication });
    const before = terms();
    const slow = where === 'every node' ? [1, 2, 3] : [cluster.controller()];
    for (const node of slow) disk(node).syncDelay = 6000;
    // A steady stream of metadata appends leaves no pause for heartbeats.
    const requests = [write()];
    for (let count = 0; count < 20; count += 1) {
      const { node } = cluster.simulation.node(cluster.controller());
      const life = { node: node.options.config.node, incarnation: node.options.incarnation };
      requests.push(node.controller.submit({ kind: 'allocate-producer-ids', ...life }));
      await cluster.pass(100);
    }
    for (const node of slow) disk(node).syncDelay = 0;
    await cluster.until(Promise.all(requests));
    await cluster.pass(6000);
    expect(terms()).toEqual(before);
  });
});

it('a node whose disk stalled gets its leadership back only after a backoff', async () => {
  const { cluster, write, disk, leaders, logged } = await start();
  const node = leaders().find((each) => each !== cluster.controller());
  disk(node).syncDelay = 5000;
  await cluster.until(write());
  disk(node).syncDelay = 0;
  expect(logged(cluster.controller(), 'partition leader changed')).toEqual([expect.stringContaining('disk-stalled')]);
  await cluster.pass(20_000);
  expect([0, 1, 2].map((partition) => cluster.isr('t', partition).length)).toEqual([3, 3, 3]);
  expect(leaders()).not.toContain(node);
  await cluster.until(() => leaders().includes(node), 30_000);
  expect(logged(cluster.controller(), 'partition leader changed').at(-1)).toContain('leader-rebalance');
});

it.each([
  ['kill', 'node-down', 'node-down'],
  ['pause', 'session-timeout', 'election-timeout'],
  ['stop', 'controlled-shutdown', 'leadership-transfer'],
])('%s of the controller is logged and recorded as %s', async (fault, reason, electionReason) => {
  const { cluster, logged } = await start();
  const node = cluster.controller();
  const earlier = [1, 2, 3].flatMap((each) => logged(each, 'controller changed'));
  await cluster[fault](node);
  await cluster.pass(4000);
  const others = [1, 2, 3].filter((each) => each !== node);
  for (const other of others)
    expect(logged(other, 'partition leader changed')).toEqual([expect.stringContaining(reason)]);
  const changes = others.flatMap((other) => logged(other, 'controller changed'));
  expect(changes.filter((line) => !earlier.includes(line))).toEqual([expect.stringContaining(electionReason)]);

  const survivor = cluster.simulation.node(others[0]).node;
  const { log } = survivor.metadata.replica;
  const run = await cluster.until(
    Promise.resolve(log.read(0, { end: log.logEnd, bytesMax: 1 << 20, atLeastOne: true })),
  );
  let bytes = Buffer.concat(run.buffers);
  const causes = run.positions.flatMap((position) => {
    const { header, records } = readRecords(bytes.subarray(0, position.bytes), refuseCompressed, position.bytes);
    bytes = bytes.subarray(position.bytes);
    return header.control ? [] : records.flatMap(({ value }) => decodeRecord(value).record.cause ?? []);
  });
  const time = expect.closeTo(survivor.options.ports.clock.wallNow(), -4);
  expect(causes).toEqual(Array.from({ length: 3 }, () => ({ reason, nodes: [node], time })));
});
