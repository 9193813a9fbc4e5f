/** Small requests that ask a node to hold or send much. */
import { expect, it } from 'vitest';
import { errorCode } from '../../src/kafka-wire/index.ts';
import { batch, commitBody, fetchBody, produceBody, send, startNode, times } from './raw-clients.ts';

const joinBody = (groupId, bytes) => ({
  groupId,
  sessionTimeoutMs: 10_000,
  rebalanceTimeoutMs: 10_000,
  memberId: '',
  protocolType: 'test',
  protocols: [{ name: 'p', metadata: Buffer.alloc(bytes) }],
});

it('keeps to fetch.max.bytes when a fetch asks for 2 GiB a thousand times', async () => {
  const rig = await startNode(['fetch.max.bytes=1048576']);
  for (let sent = 0; sent < 4; sent += 1) await rig.produce(batch(400_000));
  const { responses } = await rig.call(
    'fetch',
    11,
    fetchBody(0, { topics: times(1000, () => fetchBody(0).topics[0]) }),
  );
  const bytes = responses.flatMap(({ partitions }) => partitions).reduce((sum, { records }) => sum + records.length, 0);
  expect(bytes).toBe(2 * batch(400_000).length);
});

it('holds no records for parked fetches, and forgets them with their connections', async () => {
  const rig = await startNode();
  const { server, clients } = rig.node;
  const before = server.connections;
  await rig.produce(batch(100_000));
  const links = await rig.cluster.wait(Promise.all(times(200, () => rig.open())));
  for (const link of links)
    void send(link, 'fetch', 11, fetchBody(0, { maxWaitMs: 2 ** 31 - 1, minBytes: 2 ** 31 - 1 }));
  await rig.cluster.run(100);
  await rig.expectServing();
  expect(links.filter(({ received }) => received > 0)).toEqual([]);
  expect(clients.requests.bytes + clients.responses.queued).toBe(0);
  for (const link of links) link.destroy();
  await rig.cluster.run(100);
  expect(server.connections).toBe(before);
});

it('rejects acks=all below min.insync.replicas without keeping it', async () => {
  const rig = await startNode([], 3);
  const leader = rig.cluster.leader('t', 0);
  await rig.cluster.wait(
    rig.admin.alterConfigs({ kind: 'topic', name: 't' }, [{ key: 'min.insync.replicas', value: '3' }]),
  );
  rig.cluster.kill((leader % 3) + 1);
  await rig.cluster.run(5000);
  const link = await rig.connect();
  const results = await rig.cluster.wait(
    Promise.all(times(200, () => send(link, 'produce', 9, produceBody(batch(10_000))))),
    1000,
  );
  for (const { responses } of results)
    expect(responses[0].partitionResponses[0].errorCode).toBe(errorCode('NOT_ENOUGH_REPLICAS'));
  expect(rig.cluster.node(leader).node.clients.requests.bytes).toBe(0);
  expect(rig.cluster.replica(leader, 't', 0).replica.log.sizeBytes).toBe(0);
});

it('rejects oversized ids and metadata, and members beyond group.max.size', async () => {
  const rig = await startNode(['group.max.size=5']);
  await rig.startCoordinators();
  const commit = async (...args) =>
    (await rig.call('offsetCommit', 7, commitBody(...args))).topics[0].partitions[0].errorCode;
  expect(await commit('g', 'x'.repeat(4096))).toBe(0);
  expect(await commit('g', 'x'.repeat(4097))).toBe(errorCode('OFFSET_METADATA_TOO_LARGE'));
  expect(await commit('g'.repeat(1001))).toBe(errorCode('INVALID_GROUP_ID'));
  expect((await rig.call('joinGroup', 3, joinBody('g', 600_000))).errorCode).toBe(errorCode('INVALID_REQUEST'));
  expect(
    (await rig.call('initProducerId', 1, { transactionalId: 'x'.repeat(1001), transactionTimeoutMs: 1000 })).errorCode,
  ).toBe(errorCode('INVALID_REQUEST'));
  const joins = await rig.cluster.wait(
    Promise.all(times(20, async () => send(await rig.open(), 'joinGroup', 3, joinBody('g', 10)))),
  );
  expect(joins.filter((join) => join.errorCode === errorCode('GROUP_MAX_SIZE_REACHED'))).toHaveLength(15);
});

it('returns a committed offset once, however often a request names it', async () => {
  const rig = await startNode();
  await rig.startCoordinators();
  await rig.call('offsetCommit', 7, commitBody('g', 'x'.repeat(4096)));
  await rig.call('joinGroup', 3, joinBody('h', 10));
  const topics = times(10, () => ({ name: 't', partitionIndexes: times(10, () => 0) }));
  for (const [version, body] of [
    [7, { groupId: 'g', topics }],
    [8, { groups: times(10, () => ({ groupId: 'g', topics })) }],
    [8, { groups: times(100, () => ({ groupId: 'g', topics: null })) }],
  ]) {
    const link = await rig.connect();
    await rig.call('offsetFetch', version, body, link);
    expect(Math.floor(link.received / 4096)).toBe(1);
  }
  expect((await rig.call('describeGroups', 4, { groups: times(100, () => 'h') })).groups).toHaveLength(1);
});

it.each([
  ['groups', 'offsetCommit', 7, (index) => commitBody(`g${index}`)],
  ['transactional ids', 'initProducerId', 1, (index) => ({ transactionalId: `x${index}`, transactionTimeoutMs: 1000 })],
  ['producer ids', 'initProducerId', 1, () => ({ transactionalId: null, transactionTimeoutMs: 1000 })],
])('charges new %s to the user, whatever the client id', async (_, api, version, body) => {
  const rig = await startNode();
  await rig.startCoordinators();
  await rig.setQuota({ user: null }, { request_rate: 5 });
  const created = [];
  times(100, async (index) => created.push(await send(await rig.open(`id${index}`), api, version, body(index))));
  await rig.cluster.run(2150);
  expect(created).toHaveLength(16);
});
