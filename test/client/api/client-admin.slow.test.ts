/** The client's calls that list, describe and delete, a group's lag, `health`, and compression. */
import { expect, it, vi } from 'vitest';
import { BrokerLink } from '../../../src/client/broker-link.ts';
import { readBatchHeader } from '../../../storage/batch/index.ts';
import { startConsumerRig, upTo } from './consumer-rig.ts';

it('lists, describes and deletes topics and queues, and sees its own changes while nodes lag', async () => {
  const { cluster, client, run, send, failure } = await startConsumerRig({ nodes: 3 });
  for (const node of [1, 2, 3])
    cluster.delay(cluster.controller(), node, node === (cluster.controller() % 3) + 1 ? 200 : null);
  await run(client.createTopic('t', { partitions: 2, config: { 'retention.ms': 86_400_000 } }));
  expect(await run(client.listTopics())).toEqual([{ name: 't', partitions: 2 }]);
  await send('t', [1, 2], () => ({ partition: 1 }));
  expect(await run(client.describeTopic('t'))).toMatchObject({
    config: { 'retention.ms': '86400000' },
    partitions: [{ partition: 0 }, { leader: cluster.leader('t', 1), startOffset: 0, endOffset: 2 }],
  });
  await run((await run(client.queue('q', { maxAttempts: 3 }))).send('job'));
  await run((await run(client.fanout('f'))).subscribe('g'));
  expect(await run(client.listQueues())).toEqual([
    { name: 'f', kind: 'fanout', partitions: 1 },
    { name: 'q', kind: 'queue', partitions: 1 },
  ]);
  expect(await run(client.describeQueue('q'))).toMatchObject({
    config: { 'queue.delivery.limit': '3' },
    subscriptions: [{ group: null, ready: 1, consumers: 0 }],
  });
  for (const call of ['deleteQueue', 'describeQueue'])
    expect((await failure(client[call]('t'))).message).toMatch(/not a queue/);
  for (const isThere of [true, false])
    expect(await run(Promise.all([client.deleteTopic('t'), client.deleteQueue('q')]))).toEqual([isThere, isThere]);
  expect(await run(Promise.all([client.describeTopic('t'), client.describeQueue('q')]))).toEqual([null, null]);
  expect(await run(client.produce('t', 'again'))).toMatchObject({ offset: 0 });
  await run(client.deleteTopic('t'));
  expect(await run(client.createTopic('t'))).toBe(true);
  expect(await failure(client.deleteTopic(''))).toBeInstanceOf(TypeError);
});

it('reads the lag of a group', async () => {
  const { cluster, client, run, create, send, failure } = await startConsumerRig();
  expect(await run(client.groupLag('g'))).toBeNull();
  await create('t', 2);
  await send('t', upTo(3), () => ({ partition: 0 }));
  const consumer = await run(client.consume('t', () => 0, { group: 'g' }));
  await cluster.pass(2000);
  expect(await run(client.groupLag('g'))).toMatchObject({ lag: 0, members: 1 });
  await run(consumer.stop());
  expect(await failure(client.deleteTopic('__consumer_offsets'))).toMatchObject({ code: 'INVALID_REQUEST' });
  await send('t', upTo(4), (value) => ({ partition: value % 2 }));
  expect(await run(client.groupLag('g'))).toEqual({
    lag: 4,
    members: 0,
    partitions: [
      { topic: 't', partition: 0, offset: 3, endOffset: 5, lag: 2 },
      { topic: 't', partition: 1, offset: 0, endOffset: 2, lag: 2 },
    ],
  });
});

it.each(['kill', 'pause', 'isolate'])('tells the health within a second when nodes meet %s', async (fault) => {
  const { cluster, client, run } = await startConsumerRig({ nodes: 3 });
  await run(client.listTopics());
  const health = () => run(client.health(), 1000);
  expect(await health()).toMatchObject({ available: true, reason: null, nodes: { length: 3 } });
  cluster[fault](1);
  expect((await health()).available).toBeTypeOf('boolean');
  await cluster.pass(15_000);
  expect((await health()).nodes.map(({ fenced }) => fenced)).toEqual([true, false, false]);
  cluster[fault](2);
  await cluster.pass(15_000);
  expect(await health()).toMatchObject({ available: false });
  cluster[fault](3);
  for (const _ of upTo(3)) expect(await health()).toEqual({ available: false, reason: expect.any(String), nodes: [] });
  cluster.heal();
  if (fault === 'pause') for (const node of [1, 2, 3]) cluster.resume(node);
  if (fault === 'kill') await run(Promise.all([1, 2, 3].map((node) => cluster.simulation.start(node))));
  await cluster.pass(20_000);
  expect((await health()).available).toBe(true);
  await run(client.close());
  expect((await health()).available).toBe(false);
});

it('compresses runs of messages, keeps their order, and splits a batch that is too large', async () => {
  const { cluster, client, run, send, failure } = await startConsumerRig();
  await run(client.createTopic('t', { partitions: 1, config: { 'max.message.bytes': 1000 } }));
  const request = vi.spyOn(BrokerLink.prototype, 'request');
  const codecs = ['gzip', 'snappy', 'none', 'lz4'];
  const values = upTo(1200).map((number) => ({ number, text: 'abc'.repeat(20) }));
  await send('t', values, ({ number }) => ({
    compression: codecs[Math.floor(number / 300)],
    headers: { absent: undefined },
  }));
  const batches = request.mock.calls.flatMap(([, body]) => body.topicData?.[0].partitionData[0].records ?? []);
  request.mockRestore();
  expect(new Set(batches.map((batch) => readBatchHeader(batch).compression))).toEqual(new Set(codecs));
  const seen = [];
  await run(
    client.consume('t', (message) => seen.push({ ...message.json(), ...message.headers }), { from: 'earliest' }),
  );
  await cluster.until(() => seen.length === values.length);
  expect(seen).toEqual(values);
  expect((await failure(client.produce('t', 1, { compression: 'zstd' }))).message).toContain('none, gzip, snappy, lz4');
  const atomic = client.atomically((tx) => tx.produce('t', 1, { compression: 'gzip' }));
  expect((await failure(atomic)).message).toContain('cannot compress');
});

it('creates and deletes concurrent topics in few requests, each with its own outcome', async () => {
  const { client, run } = await startConsumerRig({ nodes: 3 });
  const request = vi.spyOn(BrokerLink.prototype, 'request');
  const sent = (name) => request.mock.calls.filter(([api]) => api.name === name).length;
  const names = upTo(20).map((at) => `t${at}`);
  const refused = client.createTopic('refused', { replicationFactor: 4 }).catch(({ code }) => code);
  const created = await run(Promise.all([...names, 't0'].map((name) => client.createTopic(name))));
  expect(created).toEqual([...names.map(() => true), false]);
  expect(await run(refused)).toBe('INVALID_REPLICATION_FACTOR');
  const before = sent('Metadata');
  const [first, second] = await run(Promise.all(names.map(() => client.listTopics())));
  expect([first.pop().name, second.length, sent('Metadata') - before]).toEqual(['t9', 20, 1]);
  const deleted = await run(Promise.all([...names, 't0'].map((name) => client.deleteTopic(name))));
  expect(deleted.slice(0, 20)).toEqual(names.map(() => true));
  expect(await run(client.listTopics())).toEqual([]);
  expect(sent('CreateTopics')).toBeLessThan(10);
  expect(sent('DeleteTopics')).toBeLessThan(10);
  request.mockRestore();
});

it('shares commits between more kicks than it has connections', async () => {
  const { cluster, client, run } = await startConsumerRig({ nodes: 3 });
  const queue = await run(client.queue('q'));
  await run(queue.sendBulk(upTo(300).map((value) => ({ value, options: { delay: '1h' } }))));
  const request = vi.spyOn(BrokerLink.prototype, 'request');
  const most = { inFlight: 0 };
  const kicks = Promise.all(upTo(200).map(() => queue.kick({ state: 'delayed', max: 1 })));
  await cluster.until(() => {
    most.inFlight = Math.max(
      most.inFlight,
      request.mock.settledResults.filter(({ type }) => type === 'incomplete').length,
    );
    return request.mock.calls.length >= 400;
  });
  expect(await run(kicks)).toEqual(upTo(200).map(() => 1));
  expect(most.inFlight).toBeGreaterThan(100);
  expect(await run(queue.counts())).toMatchObject({ ready: 200, delayed: 100 });
  request.mockRestore();
});

it('lets no creation wait for the response to another', async () => {
  const { cluster, client, run } = await startConsumerRig({ nodes: 3 });
  await run(client.listTopics());
  const request = vi.spyOn(BrokerLink.prototype, 'request');
  const creations = () =>
    request.mock.calls.flatMap(([api, body]) => (api.name === 'CreateTopics' ? [body.topics] : []));
  for (const from of [1, 2, 3]) for (const to of [1, 2, 3]) if (from !== to) cluster.delay(from, to, 200);
  const validated = [1, 2].map((at) => client.createTopic(`large-${at}`, { partitions: 60_000, replicationFactor: 4 }));
  const outcomes = Promise.allSettled([...upTo(50).map(() => client.createTopic('same')), ...validated]);
  await cluster.pass(150);
  expect(creations().flat()).toHaveLength(52);
  expect(creations().filter((topics) => topics.some(({ name }) => name.startsWith('large')))).toHaveLength(2);
  expect((await run(outcomes)).filter(({ value }) => value === true)).toHaveLength(1);
  request.mockRestore();
});
