/** A client's concurrent commits overlap, whatever else the client must ask meanwhile. */
import { expect, it } from 'vitest';
import { startCluster } from '../../../chaos/testing.ts';

/** What every second commit does. The others send to two queues. */
const KINDS = {
  'needs a producer id': (tx, orders) => tx.send(orders, 'x'),
  'needs the metadata of another topic': (tx, _orders, at) => tx.produce(`events-${at}`, 'x'),
};

it.each(Object.keys(KINDS))('no commit waits for one that %s', async (kind) => {
  const cluster = await startCluster({ clock: 'virtual', seed: 1 });
  const client = cluster.connect({ onError() {} });
  const [orders, mails] = await cluster.until(Promise.all([client.queue('orders'), client.queue('mails')]));
  const count = 60;
  if (kind.includes('metadata')) for (let at = 1; at < count; at += 2) await cluster.createTopic(`events-${at}`);
  const commit = async (at: number) => {
    const since = cluster.now();
    await client.atomically((tx) =>
      at % 2 === 1 ? KINDS[kind](tx, orders, at) : [orders, mails].map((queue) => tx.send(queue, 'x')),
    );
    return cluster.now() - since;
  };
  await cluster.until(commit(0));
  for (const from of [1, 2, 3]) for (const to of [1, 2, 3]) if (from !== to) cluster.delay(from, to, 25);
  const aloneMs = await cluster.until(commit(0));
  const commits: Promise<number>[] = [];
  for (let at = 0; at < count; at += 1) {
    commits.push(commit(at));
    await cluster.pass(10);
  }
  expect(Math.max(...(await cluster.until(Promise.all(commits))))).toBeLessThan(5 * aloneMs);
});
