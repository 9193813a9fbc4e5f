/** `consume` and its partitions: those in trouble, new ones, where each starts, and the hooks. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { BlockingProcess } from '../../../chaos/sim/blocking-process.ts';
import { FetchBuffer } from '../../../src/client/api/topics/fetch-buffer.ts';
import { BrokerLink } from '../../../src/client/broker-link.ts';
import { GroupAdmin, KafkaClient, openClient, parseAddress } from '../../../src/client/index.ts';
import { encodeAssignment } from '../../../src/client/consumer-protocol.ts';
import { deleteRecords } from '../../../src/client/log-offsets.ts';
import { errorCode } from '../../../src/kafka-wire/index.ts';
import { byText, startConsumerRig, upTo } from './consumer-rig.ts';

afterEach(() => void vi.restoreAllMocks());

const never = () => new Promise(() => undefined);
const ignore = () => undefined;
const inPartition = (partition) => ({ partition });

/** Lets `change` edit each request of one API, and returns the response to `after`. */
function intercept(api, change, after = ignore) {
  const { request } = BrokerLink.prototype;
  return vi.spyOn(BrokerLink.prototype, 'request').mockImplementation(async function (this: BrokerLink, ...call) {
    if (call[0].name === api) change(call[1]);
    const response = await request.apply(this, call);
    if (call[0].name === api) after(response);
    return response;
  });
}

describe('a partition in trouble', () => {
  it.each([{}, { concurrency: 100 }])('leaves a share of the buffer to the others, with %j', async (options) => {
    const { cluster, client, run, create, send } = await startConsumerRig();
    await create('stuck', 22);
    await create('healthy');
    const value = Buffer.alloc(1_000_000);
    const fill = (topic, partition) =>
      send(topic, upTo(8).fill(value), () => ({ partition, key: 'k', compression: 'lz4' }));
    for (const partition of upTo(22)) await fill('stuck', partition);
    const add = vi.spyOn(FetchBuffer.prototype, 'add');
    const [stuck, seen] = [new Set(), []];
    const handler = ({ topic, partition, offset }) =>
      topic === 'stuck' ? (stuck.add(partition), never()) : seen.push(offset);
    const consumer = await run(client.consume(['stuck', 'healthy'], handler, { group: 'g', ...options }));
    consumer.pause({ topic: 'stuck' });
    // Alone in its fetch, each partition gets all its records.
    for (const partition of upTo(22)) {
      consumer.resume({ topic: 'stuck', partition });
      await cluster.until(() => stuck.has(partition), 2000);
    }
    await fill('healthy', 0);
    await cluster.until(() => seen.length >= 8, 2000);
    expect(seen).toEqual(upTo(8));
    expect(add.mock.contexts[0].bytes).toBeGreaterThan(96 << 20);
    expect(add.mock.contexts[0].bytes).toBeLessThan(128 << 20);
  });

  it.each([{ group: 'g' }, { group: 'g', from: 'latest' }, {}])(
    'has no leader at the start, and is read later, with %j',
    async (options) => {
      const { cluster, client, run, send, errors } = await startConsumerRig({ nodes: 3 });
      await run(client.createTopic('t', { partitions: 3, replicationFactor: 1 }));
      await send('t', upTo(3), inPartition);
      const node = cluster.leader('t', 1);
      cluster.kill(node);
      await cluster.pass(10_000);
      const seen = [];
      await run(
        client.consume('t', ({ id }) => seen.push(id), options),
        3000,
      );
      await send('t', [0, 2], inPartition);
      await cluster.until(() => seen.includes('t:0:1') && seen.includes('t:2:1'), 10_000);
      expect(errors.map(({ message }) => message)).toContainEqual(expect.stringContaining('t-1 is unavailable'));
      const sent = client.produce('t', 1, { partition: 1 });
      await cluster.start(node);
      await run(sent);
      await cluster.pass(15_000);
      const old = options.group !== undefined && options.from === undefined;
      expect(seen.filter((id) => id.startsWith('t:1'))).toEqual(old ? ['t:1:0', 't:1:1'] : ['t:1:1']);
    },
  );

  it('is reported only after the call timeout while its leader has yet to open it', async () => {
    const { cluster, client, run, create, errors } = await startConsumerRig();
    await create('t', 2);
    intercept('ListOffsets', ignore, ({ topics }) => {
      for (const row of topics.flatMap(({ partitions }) => partitions))
        if (row.partitionIndex === 1) row.errorCode = errorCode('NOT_LEADER_OR_FOLLOWER');
    });
    await run(client.consume('t', ignore));
    await cluster.pass(5000);
    expect(errors).toEqual([]);
    await cluster.until(() => errors.length > 0, 120_000);
    expect(errors[0].message).toContain('t-1 is unavailable');
  });

  it('has a batch that cannot be decoded, which is reported once and never skipped', async () => {
    const { cluster, client, run, create, send, errors, committed } = await startConsumerRig();
    await create('t', 2);
    await send('t', [0, 1], inPartition);
    const spy = intercept('Fetch', ignore, ({ responses }) => {
      for (const row of responses.flatMap(({ partitions }) => partitions))
        if (row.partitionIndex === 0 && row.records?.length > 0) row.records = Buffer.from(row.records).fill(9, 16, 17);
    });
    const seen = [];
    await run(client.consume('t', ({ id }) => seen.push(id), { group: 'g' }));
    await cluster.pass(25_000);
    await send('t', [1], inPartition);
    expect([await committed(), seen]).toEqual([{ 't-0': 0, 't-1': 2 }, ['t:1:0', 't:1:1']]);
    expect(errors).toMatchObject([{ kind: 'protocol', message: expect.stringContaining('t-0 at offset 0') }]);
    spy.mockRestore();
    await cluster.until(() => seen.includes('t:0:0'), 11_000);
  });

  it('has a value of 80 MB, which is read', async () => {
    const { cluster, client, run, create, send } = await startConsumerRig();
    await create('t');
    await send('t', [Buffer.alloc(80e6)], () => ({ compression: 'gzip' }));
    const sizes = [];
    await run(client.consume('t', ({ value }) => sizes.push(value.length), { group: 'g' }));
    await cluster.until(() => sizes.length > 0);
    expect(sizes).toEqual([80e6]);
  });
});

describe('new partitions', () => {
  const latest = { group: 'g', from: 'latest' };

  it.each(['a', 'b'])('of topic %s are read within 5 seconds, whoever leads the group', async (topic) => {
    const { cluster, connect, run, create } = await startConsumerRig();
    const seen = [];
    for (const name of ['a', 'b']) {
      await create(name);
      await run(connect().consume(name, ({ id }) => seen.push(id), latest));
      await cluster.pass(3000);
    }
    for (const partition of [1, 2, 3]) {
      await run(cluster.admin.createPartitions(topic, partition + 1));
      await run(connect().produce(topic, 'x', { partition }));
      await cluster.until(() => seen.includes(`${topic}:${partition}:0`), 5000);
      await cluster.pass(700 * partition);
    }
    expect(seen).toHaveLength(3);
  });

  it.each([{}, { commit: 'transaction' }])('that were added during a stop start at 0, with %j', async (options) => {
    const { cluster, client, connect, run, create, send } = await startConsumerRig();
    await create('t', 2);
    const seen = [];
    const member = (by) => {
      const handler = async (message) => {
        if (options.commit !== undefined) await by.atomically((tx) => tx.ack(message));
        seen.push(message.id);
      };
      return by.consume('t', handler, { ...latest, ...options });
    };
    const first = await run(member(client));
    await send('t', [0, 1], inPartition);
    await cluster.until(() => seen.length === 2);
    await run(first.stop());
    await run(cluster.admin.createPartitions('t', 6));
    const producer = connect();
    await run(Promise.all(upTo(4, 2).map((partition) => producer.produce('t', 'x', { partition }))));
    expect(await run(client.groupLag('g'))).toMatchObject({ lag: 4 });
    await run(Promise.all([member(connect()), member(connect()), member(connect())]));
    await cluster.pass(5000);
    expect(seen.sort(byText)).toEqual(upTo(6).map((partition) => `t:${partition}:0`));
  });

  it('stay new until they have a commit, and others without a commit obey from', async () => {
    const { cluster, client, run, create, send } = await startConsumerRig();
    await create('t', 4);
    await send('t', upTo(4), inPartition);
    const groups = new GroupAdmin(cluster.client());
    await run(groups.commit('g', [{ topic: 't', partition: 0, offset: 1, metadata: 'flotilla.partitions=2' }]));
    // This member gets partitions 0 and 1, and its peer never learns of 2 and 3.
    const spy = intercept('SyncGroup', ignore, (response) => {
      response.assignment = encodeAssignment([{ topic: 't', partitions: [0, 1] }]);
    });
    const seen = [];
    const first = await run(client.consume('t', ({ id }) => seen.push(id), latest));
    await cluster.pass(2000);
    await run(first.stop());
    spy.mockRestore();
    await run(client.consume('t', ({ id }) => seen.push(id), latest));
    await cluster.pass(2000);
    expect(seen.sort(byText)).toEqual(['t:2:0', 't:3:0']);
    expect((await run(groups.offsets('g'))).map(({ metadata }) => metadata)).toEqual(
      upTo(4).fill('flotilla.partitions=4'),
    );
  });
});

it.each([
  [-1, [3]],
  [-2, upTo(4)],
])("obeys kafkajs's reset to %i", async (offset, expected) => {
  const { cluster, client, run, create, send } = await startConsumerRig();
  await create('t');
  await send('t', upTo(3));
  await run(new GroupAdmin(cluster.client()).commit('g', [{ topic: 't', partition: 0, offset }]));
  const seen = [];
  await run(
    client.consume('t', (each) => seen.push(each.json()), { group: 'g', from: offset === -1 ? 'earliest' : 'latest' }),
  );
  await send('t', [3]);
  await cluster.pass(2000);
  expect(seen).toEqual(expected);
});

describe.each([{ group: 'g' }, { from: 'earliest' }])('with %j', (options) => {
  it('handles nothing before the seeks that follow consume, which take a position or a message', async () => {
    const { cluster, client, run, create, send } = await startConsumerRig();
    await create('t', 6);
    await send('t', upTo(18), (value) => inPartition(value % 6));
    const seen = [];
    const start = async () => {
      const consumer = await client.consume('t', (message) => seen.push(message), options);
      for (const partition of upTo(6)) await consumer.seek(2, { topic: 't', partition, offset: 2 });
      return consumer;
    };
    const consumer = await run(start());
    await cluster.pass(1000);
    expect(seen.map(({ offset }) => offset)).toEqual(upTo(6).fill(2));
    consumer.pause(seen[0]);
    await send('t', upTo(6), inPartition);
    await cluster.pass(1000);
    expect(seen).toHaveLength(11);
  });

  it('starts where onAssigned says once it succeeds, and calls onRevoked after the last handler', async () => {
    const { cluster, client, run, create, send, sleep, errors } = await startConsumerRig();
    await create('t', 2);
    await send('t', upTo(6), (value) => inPartition(value % 2));
    const events = [];
    const results = [() => Promise.reject(new Error('down')), () => [{ topic: 't', partition: 0, offset: '2' }]];
    const onAssigned = async (partitions) => {
      await sleep(1000);
      if (results.length > 0) return results.shift()();
      events.push(`assigned ${partitions.length}`);
      return [0, 7].map((partition) => ({ topic: 't', partition, offset: 2 }));
    };
    const onRevoked = (partitions) => events.push(`revoked ${partitions.length}`);
    const handler = async ({ id, offset }) => (await sleep(offset === 2 ? 8000 : 0), events.push(id));
    const consumer = await run(client.consume('t', handler, { ...options, onAssigned, onRevoked }));
    await cluster.pass(5000);
    await run(consumer.stop());
    expect(events).toEqual(['assigned 2', 't:1:0', 't:1:1', expect.any(String), expect.any(String), 'revoked 2']);
    expect(events.slice(3, 5).sort(byText)).toEqual(['t:0:2', 't:1:2']);
    expect(errors.map(({ message }) => message)).toEqual([
      'down',
      expect.stringContaining('an offset from onAssigned'),
    ]);
  });
});

it('hands a partition over only after onRevoked, and reports a hook that hangs', async () => {
  const { cluster, client, connect, run, create, sleep, errors } = await startConsumerRig();
  await create('t', 2);
  const events = [];
  const hooks = (name, wait) => ({
    group: 'g',
    onAssigned: (partitions) => (events.push(`${name} gets ${partitions.length}`), wait()),
    onRevoked: (partitions) => sleep(15_000).then(() => events.push(`${name} gave ${partitions.length}`)),
  });
  await run(client.consume('t', ignore, hooks('a', ignore)));
  await cluster.pass(1000);
  await run(connect().consume('t', ignore, hooks('b', never)));
  await cluster.pass(6 * 60_000);
  expect([...events.splice(0, 2), ...events.sort(byText)]).toEqual(['a gets 2', 'a gave 2', 'a gets 1', 'b gets 1']);
  expect(errors).toMatchObject([{ message: expect.stringContaining('onAssigned has been running for 5 minutes') }]);
});

it.each([
  ['an earlier', 500],
  ['no', 5500],
])('closes a member with %s assignment while its join waits for a slow one', async (kind, limitMs) => {
  const { cluster, client, connect, run, create, send } = await startConsumerRig();
  await create('slow');
  await create('t');
  const idle = connect();
  if (kind !== 'no') await run(idle.consume('t', ignore, { group: 'g' }));
  await run(client.consume('slow', never, { group: 'g' }));
  await cluster.pass(3000);
  await send('slow', ['x']);
  await cluster.pass(1000);
  await run((kind === 'no' ? idle : connect()).consume('t', ignore, { group: 'g' }));
  await cluster.pass(3000);
  const { members } = await run(client.groupLag('g'));
  await run(idle.close(), limitMs);
  expect(await run(client.groupLag('g'))).toMatchObject({ members: members - 1 });
});

it('starts no handler after a pause of its process until its membership is confirmed', async () => {
  const { cluster, connect, run, create, send, sleep } = await startConsumerRig();
  await create('t');
  await send('t', upTo(20));
  const ports = new BlockingProcess(cluster.client().ports);
  const bootstrap = cluster.simulation.bootstrap().map((text) => parseAddress(text));
  const kafka = new KafkaClient(ports, { bootstrap, clientId: 'app' });
  const [first, second] = [[], []];
  const stalling = ({ offset }) => {
    first.push(offset);
    if (offset > 0) return null;
    void sleep(1000).then(() => connect().consume('t', (each) => second.push(each.offset), { group: 'g' }));
    return ports.block(20_000);
  };
  await run(openClient(kafka, ignore).consume('t', stalling, { group: 'g' }));
  await cluster.pass(30_000);
  expect([first, second]).toEqual([[0], upTo(20)]);
});

it('has no lag figure while a new group joins, and counts no trimmed records', async () => {
  const settings = { 'group.initial.rebalance.delay.ms': 3000 };
  const { cluster, client, run, create, send } = await startConsumerRig({ settings });
  await create('t');
  await send('t', upTo(10));
  const paused = client.consume('t', ignore, { group: 'g' }).then((consumer) => consumer.pause());
  await cluster.pass(1500);
  expect(await run(client.groupLag('g'))).toMatchObject({ lag: null, members: 1 });
  await run(paused);
  await run(deleteRecords(cluster.client(), [{ topic: 't', partition: 0, offset: 7 }]));
  expect(await run(client.groupLag('g'))).toMatchObject({ lag: 3 });
});

it('says what to do about members with another assignor', async () => {
  const { cluster, client, connect, run, create } = await startConsumerRig();
  await create('t');
  const spy = intercept('JoinGroup', (request) => (request.protocols[0].name = 'RoundRobinAssigner'));
  const ending = (by) => by.consume('t', ignore, { group: 'g' }).then(({ done }) => done.catch((error) => error));
  void ending(connect());
  await cluster.until(() => spy.mock.calls.some(([{ name }]) => name === 'SyncGroup'));
  spy.mockRestore();
  expect(await run(ending(client))).toMatchObject({ message: expect.stringContaining('Stop them first') });
});
