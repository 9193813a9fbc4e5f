/** The work that the lists of groups and of queue totals, and a preview for all topics, cause. */
import { expect, it, vi } from 'vitest';
import { acl, passwordOf, SaslCluster } from '../../../security/sasl-cluster.ts';
import { serveApi } from '../../../rigs/http-api-rig.ts';

const as = (user: string) => ({
  headers: { authorization: `Basic ${Buffer.from(`${user}:${passwordOf(user)}`).toString('base64')}` },
});

async function start() {
  const cluster = await SaslCluster.start([], 3);
  return { cluster, node: cluster.node(1).node, ...serveApi(cluster, as('admin')) };
}

it('reads the lag of a page of groups with a few requests for each node', async () => {
  const { node, ok } = await start();
  const topics = ['even', 'odd'];
  for (const name of topics) {
    await ok('POST /topics', { name, partitions: 1 });
    await ok(`POST /topics/${name}/records`, { records: Array.from({ length: 30 }, () => ({ value: 'x' })) });
  }
  const groups = Array.from({ length: 30 }, (_, at) => ({
    group: `g${10 + at}`,
    topics: [topics[at % 2]],
    lag: 30 - at,
  }));
  for (const [at, { group, topics: own }] of groups.entries())
    await ok(`POST /groups/${group}/offsets`, { topic: own[0], to: String(at) });
  using calls = vi.spyOn(node.rpc, 'call');
  expect((await ok('GET /groups')).groups).toMatchObject(groups.map((each) => ({ ...each, error: null })));
  expect(calls.mock.calls.length).toBeLessThan(2 * groups.length);
});

it('concurrent totals share their counts, but only those of one user, and none from before the call', async () => {
  const { cluster, node, ok, begin } = await start();
  for (const name of ['shown', 'hidden']) {
    await ok('POST /queues', { name });
    await ok(`POST /queues/${name}/messages`, Buffer.from('x'));
  }
  await cluster.setAcls([acl('describe', 'topic', 'shown')]);
  await cluster.run(200);
  const ready = async (user: string): Promise<number> =>
    (await begin('GET /queue-totals', undefined, as(user))).ready.messages;
  expect(await cluster.wait(Promise.all([ready('admin'), ready('alice')]))).toEqual([2, 1]);

  using stats = vi.spyOn(node.queues.calls, 'stats');
  const users = Array.from({ length: 20 }, (_, at) => (at % 2 === 0 ? 'admin' : 'alice'));
  expect(await cluster.wait(Promise.all(users.map(ready)))).toEqual(users.map((user) => (user === 'admin' ? 2 : 1)));
  expect(stats.mock.calls.length).toBeLessThanOrEqual(6);
  await ok('POST /queues/shown/messages', Buffer.from('x'));
  expect(await cluster.wait(ready('alice'))).toBe(2);
});

it('previews a cluster config with fewer requests than there are topics', async () => {
  const { node, ok } = await start();
  const names = Array.from({ length: 48 }, (_, at) => `t${at}`);
  for (const name of names) await ok('POST /topics', { name, partitions: 1 });
  await ok('POST /topics/t7/records', { records: [{ value: 'x' }, { value: 'y' }] });
  await ok('POST /topics/t40/records', { records: [{ value: 'x' }] });
  using calls = vi.spyOn(node.rpc, 'call');
  const { effects, unknown } = await ok('POST /preview/cluster/configs', { 'log.retention.ms': '1h' });
  expect(unknown).toEqual([]);
  expect(Object.fromEntries(effects.map(({ topic, count }) => [topic, count]))).toEqual({ t7: 2, t40: 1 });
  expect(calls.mock.calls.length).toBeLessThan(names.length);
});
