/** `flotilla/client` on plain topics: produce, groups, broadcast, and a failover in between. */
import { expect, it } from 'vitest';
import { startCluster } from '../../../chaos/testing.ts';
import { GroupAdmin } from '../../../src/client/index.ts';

const upTo = (count) => Array.from({ length: count }, (_, index) => index);
const sorted = (numbers) => numbers.toSorted((left, right) => left - right);

it('shares a topic within a group and broadcasts it without one, across the loss of a node', async () => {
  const cluster = await startCluster({ clock: 'virtual', seed: 1 });
  const client = cluster.connect();
  expect(await cluster.until(client.createTopic('t', { partitions: 4 }))).toBe(true);
  expect(await cluster.until(client.createTopic('t'))).toBe(false);
  await cluster.until(client.produce('t', -1));
  const [first, second, broadcast] = [[], [], []];
  const collect = (into, options) => client.consume('t', (message) => into.push(message.json()), options);
  const group = { group: 'g', from: 'latest' };
  await cluster.until(Promise.all([collect(first, group), collect(second, group), collect(broadcast, {})]));
  await cluster.pass(6000);
  const sends = upTo(40).map((number) => client.produce('t', number, { key: `k${number}` }));
  await cluster.pass(1);
  cluster.kill(cluster.leader('t', 0));
  await cluster.until(Promise.all(sends));
  await cluster.until(() => new Set([...first, ...second]).size === 40 && broadcast.length >= 40);
  expect(sorted(broadcast)).toEqual(upTo(40));
  expect(sorted([...new Set([...first, ...second])])).toEqual(upTo(40));
  expect(Math.min(first.length, second.length)).toBeGreaterThan(0);
  await cluster.until(client.close());
  await expect(client.produce('t', 1)).rejects.toMatchObject({ kind: 'closed' });
});

it('retries a failed message in place, and the next member resumes behind the last success', async () => {
  const cluster = await startCluster({ nodes: 1, clock: 'virtual' });
  const failed = [];
  const client = cluster.connect({ onError: (_error, message) => failed.push(message.text()) });
  await cluster.until(client.createTopic('t', { partitions: 1 }));
  await cluster.until(
    Promise.all(['a', 'b', 'c'].map((value) => client.produce('t', value, { headers: { h: value } }))),
  );
  const failOnB = (message) => expect(message.text()).not.toBe('b');
  const consumer = await cluster.until(client.consume('t', failOnB, { group: 'g' }));
  await cluster.until(() => failed.length === 3);
  await cluster.until(consumer.stop());
  expect(failed).toEqual(['b', 'b', 'b']);
  const seen = [];
  await cluster.until(client.consume('t', ({ id, headers }) => seen.push([id, headers.h]), { group: 'g' }));
  await cluster.until(() => seen.length === 2);
  expect(seen).toEqual([
    ['t:0:1', 'b'],
    ['t:0:2', 'c'],
  ]);
  await expect(client.produce('t', undefined)).rejects.toThrow('value must be');
  await expect(client.produce('t', 1, { kee: 'x' })).rejects.toThrow('no option "kee"');
  cluster.close();
});

it.each([{ group: 'g', from: 'latest' }, {}])(
  'waits for a missing topic, and reads all of it with %j',
  async (options) => {
    const cluster = await startCluster({ nodes: 1, clock: 'virtual' });
    const [errors, seen] = [[], []];
    const client = cluster.connect({ onError: (error) => errors.push(error.code) });
    const consumer = await cluster.until(client.consume('t', (message) => seen.push(message), options));
    await cluster.pass(10_000);
    expect(errors).toEqual(['UNKNOWN_TOPIC_OR_PARTITION']);
    const { id } = await cluster.until(cluster.connect().produce('t', 'first', { key: 'k' }));
    await cluster.until(() => seen.length === 1);
    const { partition, timestamp } = seen[0];
    const expected = { id, topic: 't', partition, offset: 0, timestamp, key: 'k', value: 'first', headers: {} };
    expect(JSON.parse(JSON.stringify(seen[0]))).toEqual(expected);
    await cluster.until(consumer.stop());
    await expect(cluster.until(client.consume('no such name', () => 0))).rejects.toThrow(/topic/i);
  },
);

it('commits past the marker of a transaction, but not past a message that is still being handled', async () => {
  const cluster = await startCluster({ nodes: 1, clock: 'virtual' });
  const client = cluster.connect();
  await cluster.until(client.createTopic('t', { partitions: 1 }));
  const queue = await cluster.until(client.queue('q'));
  await cluster.until(
    client.atomically((tx) => [tx.produce('t', 'a'), tx.produce('t', 'b'), tx.send(queue, 1)].length),
  );
  let finish;
  const handler = ({ offset }) => offset === 0 || new Promise((resolve) => (finish = resolve));
  await cluster.until(client.consume('t', handler, { group: 'g' }));
  const groups = new GroupAdmin(cluster.simulation.client('offsets'));
  const committed = async () => (await cluster.pass(5000), (await cluster.until(groups.offsets('g')))[0].offset);
  expect(await committed()).toBe(1);
  finish();
  expect(await committed()).toBe(3);
});
