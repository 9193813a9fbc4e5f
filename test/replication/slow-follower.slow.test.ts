/** A follower with a slow link or disk is sent each byte about once. */
import { describe, expect, it } from 'vitest';
import type { Machine, World } from '../../chaos/sim/index.ts';
import type { Stage } from '../../chaos/workload/index.ts';
import { Producer } from '../../src/client/index.ts';
import { SimNodes } from '../log/harness.ts';
import { flip, UNCACHED } from '../partition/recovery/gap-rig.ts';
import { tell } from '../rigs/story.ts';

/** Limits the links to `to`, and counts the writes that are larger than heartbeats. */
function throttle(world: World, to: Machine, bytesPerSecond: number): { bytes: number } {
  const sent = { bytes: 0 };
  for (const from of world.machines()) world.network.trouble(from, to, { bytesPerSecond });
  world.network.links.onSend = (_from, target, _connection, { length }) => {
    if (target === to.index && length > 5000) sent.bytes += length;
  };
  return sent;
}

async function write({ cluster }: Stage, partitions: number, batches: number, bytes: number): Promise<number> {
  const producer = new Producer(cluster.client('writer'), { acks: 'all', idempotent: false });
  for (let sent = 0; sent < partitions * batches; sent += 1)
    await cluster.wait(
      producer.send({ topic: 't', partition: sent % partitions, key: null, value: Buffer.alloc(bytes) }),
    );
  return partitions * batches * bytes;
}

describe.each(['isr', 'quorum'])('a backlog with %s replication', (replication) => {
  it.each(['link', 'disk'])('is sent once to a follower with a slow %s', (slow) =>
    tell({ sizes: { append: 32_768, ...(slow === 'disk' && { memoryBudget: 4 << 20 }) } }, async (stage) => {
      const { cluster } = stage;
      await stage.topic('t', { partitions: 4, configs: { replication } });
      await cluster.wait(cluster.stop(3));
      const backlog = await write(stage, 4, slow === 'link' ? 5 : 20, 30_000);
      const sent = throttle(cluster.world, cluster.machine(3), slow === 'link' ? 20_000 : 0);
      if (slow === 'disk') cluster.machine(3).disk.syncDelay = 300;
      cluster.startDead();
      const hasAll = (index: number): boolean =>
        cluster.replica(3, 't', index)?.logEnd === cluster.replica(1, 't', index).logEnd;
      await cluster.until(() => [0, 1, 2, 3].every(hasAll), 60_000, 'the follower has caught up');
      expect(sent.bytes / backlog).toBeCloseTo(1, 1);
    }),
  );
});

it('sends a snapshot once, although each chunk takes several election timeouts', () =>
  tell(
    { settings: ['metadata.snapshot.bytes=4096'], sizes: { snapshotChunk: 1024, metadataSegment: 1024 } },
    async (stage) => {
      const { cluster } = stage;
      await cluster.wait(cluster.stop(3));
      await cluster.until(() => cluster.controller() !== null, 10_000, 'a controller');
      const { replica } = cluster.node(cluster.controller()).node.metadata;
      const { logEnd } = replica.log;
      for (let count = 0; replica.log.logStart <= logEnd; count += 1)
        await stage.topic(`${count}`.padEnd(200, 't'), { assignments: [[1]] });
      const positions: number[] = [];
      const input = replica.input.bind(replica);
      replica.input = (each) => {
        if (each.kind === 'snapshot-sent' && positions.push(each.position) === 1)
          throttle(cluster.world, cluster.machine(3), 600);
        input(each);
      };
      cluster.startDead();
      await cluster.until(() => cluster.node(3)?.node.image().end > logEnd, 120_000, 'it is installed');
      expect(positions).toEqual([0, 1024, 2048]);
    },
  ));

it('sends a repair once, although it takes longer than its timeout', () =>
  tell(UNCACHED, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[1, 2, 3]] });
    const bytes = await write(stage, 1, 1, 300_000);
    await cluster.wait(cluster.stop(3));
    flip(stage, 3, 't', 0);
    const sent = throttle(cluster.world, cluster.machine(3), 20_000);
    cluster.startDead();
    for (const holes of [1, 0])
      await cluster.until(
        () => cluster.replica(3, 't', 0)?.replica.log.integrity.holes.length === holes,
        30_000,
        `${holes} holes`,
      );
    expect(sent.bytes / bytes).toBeCloseTo(1, 1);
  }));

it('sends the backlog of an embedded log once', async () => {
  const nodes = new SimNodes(1, 3, { batchBytes: 65_536 });
  const [log, , away] = await nodes.openAll();
  await nodes.run(log.append(Buffer.alloc(1)));
  await nodes.run(away.close());
  for (let count = 0; count < 6; count += 1) await nodes.run(log.append(Buffer.alloc(50_000)));
  const sent = throttle(nodes.world, nodes.machine(3), 25_000);
  await nodes.open(3);
  await nodes.world.runFor(20_000);
  expect(sent.bytes / 300_000).toBeCloseTo(1, 1);
});
