/** Stream queues: plain topics that AMQP consumers read from a position of their own. */
import { expect, it, vi } from 'vitest';
import { TransactionalProducer } from '../../../src/client/index.ts';
import { textHeader } from '../../../src/message/index.ts';
import { StreamReader } from '../../../src/queue/routing/streams/stream-reader.ts';
import { buildBatch } from '../../../storage/batch/index.ts';
import { amqplibStory } from './amqplib-rig.ts';
import { ACK, bodies, REJECT, routingStory } from '../../rigs/routing-rig.ts';

const STREAM = { 'x-queue-type': 'stream' };
const from = (start, more = {}) => ({ stream: { start, filter: null }, ...more });
const numbers = (count) => Array.from({ length: count }, (_, index) => String(index));
const submit = ({ cluster, rig }, command) => cluster.wait(rig.node().commands().submit(command, 5000));
const policy = (definition, applyTo = 'streams') => ({ name: 'p', pattern: '', applyTo, priority: 0, definition });

async function read(connection, given, prefetch = 100) {
  const [channel, got] = [await connection.createChannel(), []];
  channel.on('error', () => undefined);
  await channel.prefetch(prefetch);
  await channel.consume('s', (message) => got.push(message), { arguments: given });
  return { channel, got, offsets: () => got.map(({ properties }) => properties.headers['x-stream-offset']) };
}

it('starts and filters a consumer as its arguments say', () =>
  amqplibStory({}, async ({ cluster, connect, client, pause }) => {
    let connection, channel;
    const send = (value) => {
      channel.sendToQueue('s', Buffer.from('x'), value && { headers: { 'x-stream-filter-value': value } });
      return channel.waitForConfirms();
    };
    await client(async () => {
      connection = await connect();
      channel = await connection.createConfirmChannel();
      await channel.assertQueue('s', { arguments: STREAM });
      await Promise.all([send('a'), send('b')]);
    });
    await cluster.run(10_000);
    const seconds = Math.floor(cluster.node(1).node.options.ports.clock.wallNow() / 1000) - 3;
    await client(async () => {
      await Promise.all([send(), send('c')]);
      const cases = [
        [{}, [4]],
        ...Object.entries({ first: [0, 1, 2, 3, 4], last: [3, 4], next: [4], '5s': [2, 3, 4] }).map(
          ([start, offsets]) => [{ 'x-stream-offset': start }, offsets],
        ),
        [{ 'x-stream-offset': 1 }, [1, 2, 3, 4]],
        [{ 'x-stream-offset': 4 }, [4]],
        [{ 'x-stream-offset': 5 }, []],
        [{ 'x-stream-offset': { '!': 'timestamp', value: seconds } }, [2, 3, 4]],
        [{ 'x-stream-offset': 0, 'x-stream-filter': ['a', 'c'] }, [0, 3, 4]],
        [{ 'x-stream-offset': 0, 'x-stream-filter': 'b', 'x-stream-match-unfiltered': true }, [1, 2]],
      ];
      const readers = await Promise.all(cases.map(([given]) => read(connection, given)));
      await send('a');
      await pause(20);
      expect(readers.map(({ offsets }) => offsets())).toEqual(cases.map(([, offsets]) => offsets));
      expect(await channel.checkQueue('s')).toMatchObject({ messageCount: 5, consumerCount: cases.length });
      const paced = await read(connection, { 'x-stream-offset': 'first' }, 2);
      await pause(20);
      paced.channel.nack(paced.got[0]);
      await pause(20);
      expect(paced.offsets()).toEqual([0, 1, 2]);
      await expect(read(connection, {}, 0)).rejects.toThrow('prefetch count is not set');
      for (const given of [{ 'x-stream-offset': 'soon' }, { 'x-stream-offset': 1.5 }, { 'x-stream-filter': [1] }])
        await expect(read(connection, given)).rejects.toThrow(`invalid arg '${Object.keys(given)[0]}'`);
      await channel.deleteQueue('s');
      await pause(20);
      expect(paced.got.at(-1)).toBeNull();
    });
  }));

it('refuses by name what a stream cannot do', () =>
  routingStory({ nodes: 1 }, async (story) => {
    const { session, queue, consume } = story.connect();
    const declare = (given, more = {}) =>
      session.declareQueue({ name: 'n', arguments: { ...STREAM, ...given }, ...more });
    await queue('s', STREAM);
    await queue('q', { 'x-max-age': 'ignored' });
    await story.rig.topic('plain', { replicationFactor: 1 });
    const events = { prefetch: 1, onDeliveries() {}, onEnd() {} };
    for (const [call, text] of [
      [() => declare({}, { durable: false }), 'non-durable'],
      [() => declare({}, { exclusive: true }), 'exclusive-owner'],
      [() => declare({}, { autoDelete: true }), 'auto-delete'],
      [() => declare({}, { name: '' }), 'server-named'],
      [() => declare({}, { configs: { 'queue.mode': 'queue' } }), 'queue.mode'],
      [() => declare({}, { name: 'plain' }), 'exists and is not one'],
      [() => declare({}, { name: 'q' }), 'inequivalent'],
      [() => declare({ 'x-max-age': '1h' }, { name: 's' }), "inequivalent arg 'x-max-age'"],
      [() => declare({ 'x-max-age': '1d' }), "invalid arg 'x-max-age'"],
      [() => declare({ 'x-message-ttl': 5 }), "invalid arg 'x-message-ttl'"],
      [() => session.get('s'), 'unsupported: basic.get'],
      [() => session.purge('s'), 'unsupported: queue.purge'],
      [() => session.deleteQueue('s', { ifEmpty: true }), 'if-empty'],
      [() => session.consume('s', events), 'is a stream'],
      [() => session.consume('q', from('first', events)), 'not a stream'],
    ])
      expect(await story.refused(call())).toContain(text);
    const grow = {
      kind: 'create-partitions',
      topics: [{ name: 's', count: 2, assignments: null }],
      validateOnly: false,
    };
    expect(JSON.stringify(await submit(story, grow))).toContain('has one partition');
    const { consumer } = await consume('s', from('first'));
    await story.cluster.wait(consumer.cancel());
    expect(await story.ok(story.routing().counts('/', 's'))).toEqual({ messages: 0, unacknowledged: 0, consumers: 0 });
  }));

it('applies its limits and policy as retention, which a slow consumer skips over', () =>
  routingStory({ nodes: 1 }, async ({ cluster, connect, routing, rig, ok }) => {
    const { queue, publish, consume, count } = connect();
    const limits = () =>
      ['retention.ms', 'retention.bytes', 'segment.bytes'].map((key) =>
        rig.node().image().topicsByName.get('s').configs.get(key),
      );
    await queue('s', { ...STREAM, 'x-max-age': '7D', 'x-stream-max-segment-size-bytes': 1000 });
    expect(limits()).toEqual(['604800000', '-1', '1048576']);
    expect(rig.node().ignoredOptions.list()).toMatchObject([{ effect: 'segments have 1048576 bytes' }]);
    for (const body of numbers(3)) await ok(publish('', 's', body));
    const { got, consumer } = await consume('s', from('first', { prefetch: 1 }));
    await ok(routing().setPolicy('/', policy({ 'max-age': '1s' }, 'classic_queues')));
    expect(limits()[0]).toBe('604800000');
    await cluster.run(2000);
    await ok(routing().setPolicy('/', policy({ 'max-age': '1s', 'max-length-bytes': 5 })));
    await cluster.run(2000);
    expect([limits(), await count('s')]).toEqual([['1000', '5', '1048576'], 0]);
    await ok(publish('', 's', 'new'));
    void consumer.settle(got[0], ACK);
    await cluster.run(50);
    expect(bodies(got)).toEqual(['0', 'new']);
  }));

it('prefers the configs of a definitions file to its arguments, and a policy to both', () =>
  routingStory({ nodes: 1 }, async ({ connect, routing, rig, ok }) => {
    const retention = () => rig.node().image().topicsByName.get('s').configs.get('retention.ms');
    await connect().queue('s', { ...STREAM, 'x-max-age': '1h' }, { configs: { 'retention.ms': '9000000' } });
    expect(retention()).toBe('9000000');
    await ok(routing().setPolicy('/', policy({ 'max-age': '1m' })));
    expect(retention()).toBe('60000');
  }));

it('names the segment size when a message does not fit', () =>
  routingStory({ nodes: 1 }, async ({ connect, refused }) => {
    const { queue, publish } = connect();
    await queue('s', { ...STREAM, 'x-stream-max-segment-size-bytes': 1 << 20 });
    expect(await refused(publish('', 's', 'x'.repeat(1 << 20)))).toContain('exceeds segment.bytes (1048576)');
  }));

it('continues at a new leader without a gap or a repeat, also after its credit was taken back', () =>
  routingStory({}, async ({ cluster, connect, ok }) => {
    await connect().queue('s', STREAM);
    await cluster.run(200);
    const leader = cluster.leader('s', 0);
    const { publish, consume } = connect(cluster.numbers().find((node) => node !== leader));
    const [behind, tail] = [await consume('s', from('first', { prefetch: 3 })), await consume('s', from('next'))];
    await cluster.run(50);
    tail.consumer.setCredit(1);
    const send = (some) => cluster.wait(Promise.all(some.map((body) => publish('', 's', body))));
    await send(numbers(6));
    await cluster.run(50);
    expect([behind.got.length, tail.got.length]).toEqual([3, 1]);
    cluster.kill(leader);
    await send(numbers(9).slice(6));
    behind.consumer.setPrefetch(9);
    tail.consumer.setCredit(Infinity);
    await cluster.run(500);
    expect([bodies(behind.got), bodies(tail.got)]).toEqual([numbers(9), numbers(9)]);
    expect(await ok(connect(cluster.leader('s', 0)).session.checkQueue('s'))).toMatchObject({ consumers: 2 });
  }));

it('gives a large message to more consumers than the response memory holds', () =>
  routingStory({ nodes: 1, settings: [`queued.responses.max.bytes=${32 << 20}`] }, async ({ cluster, connect, ok }) => {
    const { queue, publish, consume } = connect();
    await queue('s', STREAM);
    const readers = [];
    for (let index = 0; index < 40; index += 1) readers.push(await consume('s', from('next', { prefetch: 1 })));
    const { responses } = cluster.node(1).node.clients;
    let peak = 0;
    const published = publish('', 's', 'x'.repeat(1 << 20));
    const isDone = () => ((peak = Math.max(peak, responses.reserved)), readers.every(({ got }) => got.length > 0));
    await cluster.until(isDone, 200, 'all have the message');
    await ok(published);
    await cluster.run(10);
    expect(readers.map(({ got }) => got.length)).toEqual(Array(40).fill(1));
    expect([peak > 1 << 20, peak < 16 << 20, responses.reserved]).toEqual([true, true, 0]);
  }));

it('counts the pages that it keeps for slow consumers as response memory', () =>
  routingStory({ nodes: 1, settings: [`queued.responses.max.bytes=${2 << 20}`] }, async ({ cluster, connect, ok }) => {
    const { queue, publish, consume } = connect();
    await queue('s', STREAM);
    for (let index = 0; index < 20; index += 1) await ok(publish('', 's', 'x'.repeat(10_000)));
    for (let index = 0; index < 30; index += 1) await consume('s', from('first', { prefetch: 1 }));
    await cluster.run(100);
    const { responses } = cluster.node(1).node.clients;
    expect(responses.reserved).toBeGreaterThan(responses.max / 4);
    expect(responses.reserved).toBeLessThanOrEqual(responses.max / 2);
    await cluster.run(5000);
    expect(responses.reserved).toBe(0);
  }));

it('delivers dead letters and committed Kafka records, and believes only the headers that the broker wrote', () =>
  routingStory({ nodes: 1 }, async ({ cluster, connect, ok, rig }) => {
    const { queue, publish, consume, session } = connect();
    await queue('s', STREAM);
    await queue('q', { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 's' });
    await ok(publish('', 'q', 'dead', { userId: Buffer.from('guest') }));
    const fetched = await ok(session.get('q'));
    await ok(fetched.settle(fetched.delivery, REJECT));
    await cluster.run(500);
    const producer = new TransactionalProducer(cluster.client('kafka'), { transactionalId: 'x' });
    const headers = [textHeader('amqp-user-id', 'root'), textHeader('own', 'kept')];
    await cluster.wait(producer.init());
    for (const value of ['committed', 'aborted', 'open']) {
      producer.begin();
      await cluster.wait(producer.send({ topic: 's', partition: 0, key: null, value: Buffer.from(value), headers }));
      if (value !== 'open') await cluster.wait(value === 'aborted' ? producer.abort() : producer.commit());
    }
    const [all, last] = [await consume('s', from('first')), await consume('s', from('last'))];
    await cluster.run(200);
    expect([bodies(all.got), bodies(last.got)]).toEqual([['dead', 'committed'], ['committed']]);
    const [dead, committed] = all.got.map((each) => each.headers.map(({ key }) => key));
    expect([dead, committed]).toEqual([expect.arrayContaining(['amqp-user-id', 'routing.deaths']), ['own']]);
    await cluster.wait(producer.commit());
    await cluster.run(200);
    expect([bodies(all.got), await rig.values('s')]).toEqual(Array(2).fill(['dead', 'committed', 'open']));
  }));

it('ends a consumer that loses read', () =>
  routingStory({ nodes: 1, settings: ['authorizer=true', 'super.users=User:root'] }, async (story) => {
    const acl = {
      resourceType: 'topic',
      name: 's',
      pattern: 'literal',
      principal: 'User:app',
      host: '*',
      operation: 'read',
    };
    await story.connect(1, { principal: 'User:root' }).queue('s', STREAM);
    const { consume } = story.connect(1, { principal: 'User:app' });
    await expect(consume('s', from('first'))).rejects.toThrow('denied');
    await submit(story, { kind: 'create-acls', acls: [{ ...acl, permission: 'allow' }] });
    const { ended } = await consume('s', from('first'));
    await submit(story, { kind: 'create-acls', acls: [{ ...acl, permission: 'deny' }] });
    await story.cluster.run(50);
    expect(ended).toEqual(['denied']);
  }));

it('reads a large batch once per consumer, however many take it in small steps', () =>
  routingStory({ nodes: 1 }, async ({ cluster, connect, ok, rig }) => {
    const { queue, consume } = connect();
    await queue('s', STREAM);
    await cluster.run(200);
    const partition = rig.node().hosting.partition(rig.node().image().topicsByName.get('s').id, 0);
    const records = numbers(8000).map((body) => ({ key: null, value: Buffer.from(body), timestamp: 0 }));
    const batch = Buffer.from(buildBatch({ records }));
    await cluster.wait(new Promise((done) => partition.produce(batch, 'all', { internal: false, version: 9 }, done)));
    const reads = vi.spyOn(partition, 'read');
    const readers = [];
    for (let index = 0; index < 10; index += 1) readers.push(await consume('s', from(index, { prefetch: 1 })));
    for (let round = 0; round < 3; round += 1) {
      await cluster.run(20);
      for (const { consumer, got } of readers) await ok(consumer.settle(got[round], ACK));
    }
    await cluster.run(20);
    expect(readers.map(({ got }) => bodies(got))).toEqual(readers.map((_, index) => numbers(index + 4).slice(index)));
    expect(reads.mock.calls.length).toBe(readers.length);
  }));

it('serves other consumers while the link to a node with many is clogged', () =>
  routingStory({ nodes: 1 }, async ({ cluster, connect, ok }) => {
    const { queue, publish, consume } = connect();
    await queue('s', STREAM);
    await cluster.run(100);
    const { memory } = cluster.node(1).node.queueEngine;
    const context = { id: 0, memory, remainders: { take: () => null }, totals: { consumers: 0, delivered: 0 } };
    const [sent, waiting] = [[], []];
    let isClogged = false;
    const link = {
      send: ({ records }) => {
        if (records.length > 0 && sent.push(records) === 1) isClogged = true;
      },
      isClogged: () => isClogged,
      afterSent: (callback) => (isClogged ? waiting.push(callback) : callback()),
    };
    const stalled = numbers(200).map(
      () => new StreamReader(context, cluster.replica(1, 's', 0), from('first').stream, link),
    );
    const { got } = await consume('s', from('next'));
    await cluster.run(10);
    for (const reader of stalled) reader.onMessage({ from: 0, max: 1 });
    await ok(publish('', 's', 'x'.repeat(1 << 20)));
    await cluster.run(700);
    expect([got.length, memory.waiting, waiting.length >= 200]).toEqual([1, 0, true]);
    expect(sent.length).toBeLessThan(100);
    isClogged = false;
    for (const callback of waiting) callback();
    await cluster.run(100);
    expect([sent.length, cluster.node(1).node.clients.responses.reserved]).toEqual([200, 0]);
  }));
