/** Racks and links in the simulated cluster of `flotilla/testing`. */
import { expect, it } from 'vitest';
import { startCluster } from '../../chaos/testing.ts';

const racks = ['a', 'b', 'far'];
const link = { between: [['a', 'b'], 'far'], roundTripMs: 60, mbit: 8 } as const;

async function timed(cluster, work) {
  const since = cluster.now();
  await cluster.until(work);
  return cluster.now() - since;
}

async function start() {
  const cluster = await startCluster({ clock: 'virtual', racks, links: [link] });
  const topic = { name: 't', partitions: null, replicationFactor: null, assignments: [[1, 2, 3]], configs: {} };
  await cluster.until(cluster.admin.createTopic(topic));
  async function writer(options) {
    const producer = cluster.producer(options);
    const write = (bytes = 1) => timed(cluster, producer.send({ topic: 't', key: null, value: Buffer.alloc(bytes) }));
    await write();
    return write;
  }
  return { cluster, writer };
}

it('nodes and clients are as far apart as their racks, also after a heal and a restart', async () => {
  const { cluster, writer } = await start();
  expect([1, 2, 3].map((node) => cluster.simulation.image().brokers.get(node).rack)).toEqual(racks);
  const [near, far, leaderOnly] = [
    await writer({ rack: 'b' }),
    await writer({ rack: 'far' }),
    await writer({ acks: 1 }),
  ];
  const roundTrips = async () => [await near(), await far(), await leaderOnly()].map((ms) => Math.round(ms / 60));
  expect(await roundTrips()).toEqual([1, 2, 0]);
  cluster.delay(1, 3, 60);
  expect(await roundTrips()).toEqual([2, 3, 0]);
  cluster.heal();
  await cluster.stop(3);
  await cluster.start(3);
  await cluster.until(() => cluster.isr('t', 0).length === 3);
  await cluster.pass(1000);
  expect(await roundTrips()).toEqual([1, 2, 0]);
});

it('a client shares the bandwidth of its rack, and its bytes are counted', async () => {
  const { cluster, writer } = await start();
  const write = await writer({ rack: 'far' });
  const before = cluster.sentBytes('far', 'b');
  // 200 ms to the leader, and 200 ms back to the far replica.
  expect(await write(200_000)).toBeGreaterThan(400 + 120);
  expect(cluster.sentBytes('far', 'b') - before).toBeGreaterThan(200_000);
  expect(() => cluster.sentBytes('a', 'b')).toThrow('there is no link between the racks a and b');
  expect(() => cluster.connect({ rack: 'moon' })).toThrow('unknown rack "moon"; the nodes are in a, b, far');
  expect(() => cluster.connect({ timeout: '1s' })).toThrow('connect has no option "timeout"');
});

it.each([
  [{ racks: 'a' }, 'racks must be an array'],
  [{ racks: ['a', ''] }, 'racks must be an array'],
  [{ racks: [] }, 'racks must have 1 to 9 entries, got 0'],
  [{ racks, nodes: 5 }, 'one entry for each of the 5 nodes, got 3'],
  [{ racks, settings: { rack: 'a' } }, 'cannot be combined'],
  [{ links: [link] }, 'set racks'],
  [{ racks, links: link }, 'links must be an array'],
  [{ racks, links: [null] }, 'links[0] must be an object'],
  [{ racks, links: [{ ...link, rtt: 5 }] }, 'links[0] has the unknown field rtt'],
  [{ racks, links: [{ between: ['a', 'b'] }] }, 'roundTripMs must be a number from 0 to 1000, got undefined'],
  [{ racks, links: [{ ...link, mbit: 0 }] }, 'links[0].mbit must be a number from 0.1 to 100000, got 0'],
  [{ racks, links: [{ ...link, between: racks }] }, 'links[0].between must have two sides'],
  [{ racks, links: [{ ...link, between: ['a', 'c'] }] }, 'unknown rack "c"'],
  [{ racks, links: [{ ...link, between: ['a', 'a'] }] }, 'the rack a on both sides'],
  [{ racks, links: [link, { ...link, between: ['far', 'b'] }] }, 'links[1] is a second link between far and b'],
  [{ racks, clock: undefined }, "add clock: 'virtual'"],
])('refuses %j', async (options, message) => {
  await expect(startCluster({ clock: 'virtual', ...options })).rejects.toThrow(message);
});
