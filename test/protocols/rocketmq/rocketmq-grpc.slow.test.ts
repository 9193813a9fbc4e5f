/**
 * RocketMQ's gRPC calls on simulated clusters, with the simulator's stand-in for HTTP/2. Stock clients run in
 * test/interop/rocketmq/grpc.
 */
import { gzipSync } from 'node:zlib';
import { expect, it, vi } from 'vitest';
import { RemotingClient } from '../../../chaos/wire/index.ts';
import { timeOf, v2 } from '../../../src/protocols/rocketmq/grpc/api.ts';
import { createServer } from '../../../src/protocols/rocketmq/index.ts';
import { Scheduler } from '../../../storage/index.ts';
import { starve } from '../../storage/scheduler-rig.ts';
import { group, shown, story, topic } from './rocketmq-grpc-rig.ts';

it('a lease survives its leader, and its handle works on any node', () =>
  story({ nodes: 3 }, async ({ stage, cluster, connect }) => {
    await stage.topic('t', { configs: { 'queue.mode': 'subscriptions' } });
    const leader = cluster.leader('t', 0);
    const [one, two] = [await connect((leader % 3) + 1), await connect(((leader + 1) % 3) + 1)];
    for (const body of ['a', 'b', 'c']) await one.send(body);
    const [a, b] = await one.receive({ longPollingTimeout: timeOf(5000) });
    cluster.kill(leader);
    expect(await one.settle('ChangeInvisibleDuration', b, { invisibleDuration: timeOf(100_000) })).toBe('OK');
    expect(await two.receive({ longPollingTimeout: timeOf(15_000) })).toEqual([]);
    expect(await two.settle('AckMessage', a)).toBe('OK');
    one.connection.destroy();
    expect(shown(await two.receive({ longPollingTimeout: timeOf(20_000) }))).toEqual(['c#2']);
    expect(await two.settle('AckMessage', b)).toBe('OK');
  }));

it('the calls of a client that has left run however long they wait, and its polls get nothing', () =>
  story({}, async ({ stage, cluster, connect, node }) => {
    const { http2, clock } = node.options.ports;
    const serve = http2.serve.bind(http2);
    // Like node:http2, which passes its input on in later turns of the event loop.
    vi.spyOn(http2, 'serve').mockImplementationOnce((connection, options) => {
      const handler = serve(connection, options);
      // Timers can overtake each other, and chunks must not.
      const chunks = [];
      const onData = (chunk) => {
        chunks.push(chunk);
        clock.setTimer(2, () => handler.onData(chunks.shift()));
      };
      return { ...handler, onData };
    });
    await stage.topic('t', { configs: { 'queue.mode': 'subscriptions' } });
    const [leaving, staying] = [await connect(), await connect()];
    await leaving.send('done');
    const [{ systemProperties }] = await leaving.receive();
    const longPoll = { longPollingTimeout: timeOf(20_000), invisibleDuration: timeOf(600_000) };
    leaving.poll(longPoll);
    await cluster.run(100);
    const release = starve(node.clients.connections.list().find(({ published }) => published > 0).budget);
    leaving.connection.headers = { 'grpc-timeout': '3S' };
    leaving.open('SendMessage', {
      messages: [{ topic, body: Buffer.from('left'), systemProperties: { messageId: 'id' } }],
    });
    leaving.open('AckMessage', { group, topic, entries: [{ receiptHandle: systemProperties.receiptHandle }] });
    leaving.poll(longPoll);
    await cluster.run(100);
    leaving.connection.destroy();
    await cluster.run(100);
    await staying.send('other');
    await cluster.run(5000);
    release();
    await cluster.run(40_000);
    expect(shown(await staying.receive())).toEqual(['other#1', 'left#1']);
    expect(node.clients.drops).toBe(0);
  }));

it('an overloaded node refuses a send that has waited beyond its deadline, but no acknowledgement and no patient send', () =>
  story({}, async ({ stage, connect, node }) => {
    await stage.topic('t', { configs: { 'queue.mode': 'subscriptions' } });
    const client = await connect();
    await client.send('first');
    const [first] = await client.receive();
    const scheduler = Scheduler.of(node.options.ports.clock);
    Object.assign(scheduler, { checksPerSlice: 1, msPerWait: 3100 });
    client.connection.headers = { 'grpc-timeout': '3S' };
    expect(await client.send('refused')).toMatchObject({ code: 'TOO_MANY_REQUESTS' });
    expect(await client.settle('AckMessage', first)).toBe('OK');
    client.connection.headers = { 'grpc-timeout': '1H' };
    expect((await client.send('patient')).code).toBe('OK');
    expect(shown(await client.receive())).toEqual(['patient#1']);
    expect(scheduler.stats.refused).toBe(1);
  }));

it('while the response memory is full, a receive gets one message instead of a batch', () =>
  story({}, async ({ stage, connect, node }) => {
    await stage.topic('t', { configs: { 'queue.mode': 'subscriptions' } });
    const [producer, consumer] = [await connect(), await connect()];
    for (const body of ['a', 'b', 'c', 'd']) await producer.send(body);
    const { responses } = node.clients;
    responses.note(3 * responses.max);
    expect(shown(await consumer.receive())).toEqual(['a#1']);
    responses.note(-3 * responses.max);
    expect(shown(await consumer.receive())).toEqual(['b#1', 'c#1', 'd#1']);
  }));

it.each([
  { heldMib: 0, refused: 0 },
  { heldMib: 128, refused: 24 },
])(
  'a busy node that holds $heldMib MiB of requests refuses $refused of 40 receives, and no send',
  ({ heldMib, refused }) =>
    story({}, async ({ stage, cluster, connect, node }) => {
      const { http2 } = node.options.ports;
      const serve = http2.serve.bind(http2);
      const input = [];
      let parse;
      vi.spyOn(http2, 'serve').mockImplementationOnce((connection, options) => {
        const handler = serve(connection, options);
        parse = () => handler.onData(Buffer.concat(input));
        return { ...handler, onData: (chunk) => input.push(chunk) };
      });
      await stage.topic('t', { configs: { 'queue.mode': 'subscriptions' } });
      const client = await connect();
      const polls = Array.from({ length: 40 }, () => client.poll());
      const messages = [{ topic, body: Buffer.from('a'), systemProperties: { messageId: 'id' } }];
      const sent = client.open('SendMessage', { messages });
      await cluster.run(100);
      const others = node.clients.requests.open({ resume() {}, evict() {} });
      for (let count = 0; count < heldMib; count += 1) others.hold(1 << 20);
      const release = starve(node.clients.connections.list().find(({ protocol }) => protocol !== 'kafka').budget);
      parse();
      others.releaseAll();
      release();
      const trailers = await cluster.wait(Promise.all(polls.map(({ ended }) => ended)));
      expect(trailers.filter((each) => each['grpc-status'] === '8')).toHaveLength(refused);
      expect((await client.finish(sent)).code).toBe('OK');
    }),
);

it("a push consumer's messages are retried, dead-lettered, and released when it goes silent", () =>
  story({}, async ({ cluster, connect, configure }) => {
    await configure({ 'queue.order': 'key', 'queue.delivery.limit': '2', 'queue.retry.schedule': '3s' });
    const client = await connect();
    await client.route();
    const stream = client.open('Telemetry', { settings: { subscription: { group, subscriptions: [{ topic }] } } });
    for (const body of ['bad', 'rejected', 'held']) await client.send(body, { messageGroup: 'x' });
    expect(stream.responses).toMatchObject([
      { settings: { subscription: { fifo: true }, backoffPolicy: { maxAttempts: 2 } } },
    ]);
    const push = { autoRenew: true, longPollingTimeout: timeOf(2000) };
    const seen = [];
    for (const method of [
      'ChangeInvisibleDuration',
      null,
      'ChangeInvisibleDuration',
      'ForwardMessageToDeadLetterQueue',
      null,
    ]) {
      const messages = await client.receive(push);
      seen.push(shown(messages));
      if (method !== null) expect(await client.settle(method, messages[0])).toBe('OK');
    }
    expect(seen).toEqual([['bad#1'], [], ['bad#2'], ['rejected#1'], ['held#1']]);
    await cluster.run(100_000);
    const other = await connect();
    const letters = await other.receive({ group: { name: 'operator' }, messageQueue: { topic: { name: '%DLQ%g' } } });
    expect([shown(letters), letters[0].systemProperties.deadLetterQueue.topic]).toEqual([['bad#1', 'rejected#1'], 't']);
    expect(await other.receive(push)).toEqual([]);
    await cluster.run(40_000);
    expect([client.connection.closed, shown(await other.receive(push))]).toEqual([true, ['held#2']]);
  }));

it('a push consumer that repeats a receive gets the messages of the lost response', () =>
  story({}, async ({ stage, connect }) => {
    await stage.topic('t', { configs: { 'queue.mode': 'subscriptions' } });
    const client = await connect();
    await client.send('a');
    const receive = async (attemptId) => shown(await client.receive({ autoRenew: true, attemptId }));
    expect([await receive('1'), await receive('1'), await receive('2')]).toEqual([['a#1'], ['a#1'], []]);
  }));

it('filters finish what they skip, priorities go first, and a cancelled poll takes nothing', () =>
  story({}, async ({ stage, cluster, connect, node }) => {
    await stage.topic('t', { configs: { 'queue.mode': 'subscriptions' } });
    const client = await connect();
    const cancelled = client.poll({ longPollingTimeout: timeOf(20_000) });
    await cluster.run(1000);
    cancelled.cancel();
    for (let count = 0; count < 40; count += 1) await client.send('skipped', { tag: 'b' });
    await client.send(gzipSync('zipped'), { tag: 'a', bodyEncoding: v2.Encoding.GZIP });
    await client.send('urgent', { tag: 'a', priority: 3 });
    const filterExpression = { type: v2.FilterType.TAG, expression: 'a || ' };
    const taken = [
      ...(await client.receive({ filterExpression, batchSize: 1 })),
      ...(await client.receive({ filterExpression })),
    ];
    expect(shown(taken)).toEqual(['urgent#1', 'zipped#1']);
    await cluster.wait(
      node.queues.internal.publish('t', { value: null, headers: [{ key: 'bytes', value: Buffer.from([255]) }] }),
    );
    expect(await client.receive()).toMatchObject([
      { userProperties: { bytes: '/w==' }, systemProperties: { queueId: 0 } },
    ]);
  }));

it('remoting and gRPC clients read each other', () =>
  story({}, async ({ cluster, connect, node }) => {
    await cluster.wait(createServer(node, cluster.config(1, ['protocols=rocketmq']).protocols[0]).start());
    const remoting = await cluster.wait(RemotingClient.connect(cluster.clientPorts().network, 'node1', 9876));
    const properties = { KEYS: 'k1 k2', TAGS: 'paid', UNIQ_KEY: 'id', région: 'eu' };
    await cluster.wait(remoting.send('t', 'one', properties));
    const client = await connect();
    const [system, fields] = [
      { keys: ['k1', 'k2'], tag: 'paid', messageId: 'id' },
      { userProperties: { région: 'eu' } },
    ];
    expect(await client.receive()).toMatchObject([{ systemProperties: system, ...fields }]);
    await client.send('two', system, fields);
    expect((await cluster.wait(remoting.pull('t', 1))).messages).toMatchObject([{ body: 'two', properties }]);
  }));

it('delays, recalls and check-backs', () =>
  story({}, async ({ cluster, connect, node }) => {
    const [client, checker] = [await connect(), await connect()];
    await client.route();
    const deliveryTimestamp = timeOf(node.options.ports.clock.wallNow() + 5000);
    await client.send('later', { deliveryTimestamp });
    const [{ recallHandle }] = (await client.send('recalled', { deliveryTimestamp })).entries;
    const recall = async (handle) => (await client.call('RecallMessage', { topic, recallHandle: handle })).code;
    expect([await recall(`${recallHandle}x`), await recall(recallHandle), await recall(recallHandle)]).toEqual([
      'BAD_REQUEST',
      'OK',
      'BAD_REQUEST',
    ]);
    await client.send('half', { messageType: v2.MessageType.TRANSACTION });
    const stream = checker.open('Telemetry', { settings: { publishing: { topics: [topic] } } });
    expect(await client.receive()).toEqual([]);
    await cluster.run(8000);
    const { message, transactionId } = stream.responses[1].recoverOrphanedTransactionCommand;
    expect(shown([message, ...(await client.receive())])).toEqual(['half#1', 'later#1']);
    const end = async (resolution) => (await checker.call('EndTransaction', { topic, transactionId, resolution })).code;
    expect([await end(1), await end(1), await end(2)]).toEqual(['OK', 'OK', 'BAD_REQUEST']);
    expect(shown(await client.receive())).toEqual(['half#1']);
  }));

it('refuses bad input by name', () =>
  story({ settings: ['rocketmq.max.message.bytes=1024'] }, async ({ stage, connect }) => {
    await stage.topic('plain');
    const client = await connect();
    expect((await client.send('x')).code).toBe('TOPIC_NOT_FOUND');
    await client.route();
    await client.send('x', { deliveryTimestamp: timeOf(0) });
    await client.send('x', { messageType: v2.MessageType.TRANSACTION });
    const receive = (fields) => client.finish(client.poll(fields));
    const refusals = [
      [() => client.send('x'.repeat(1025)), 'MESSAGE_BODY_TOO_LARGE'],
      [() => client.send(gzipSync('x'.repeat(1025)), { bodyEncoding: v2.Encoding.GZIP }), 'MESSAGE_CORRUPTED'],
      [() => client.send('x', {}, { userProperties: { a: 'x'.repeat(40_000) } }), 'MESSAGE_PROPERTIES_TOO_LARGE'],
      [() => client.send('x', {}, { userProperties: { DELAY: '3' } }), 'ILLEGAL_MESSAGE_PROPERTY_KEY'],
      [() => client.send('x', { deliveryTimestamp: timeOf(2 ** 50) }), 'ILLEGAL_DELIVERY_TIME'],
      [() => client.send('x', { liteTopic: 'x' }), 'UNSUPPORTED'],
      [() => client.send('x', {}, { topic: { name: '__half.t' } }), 'TOPIC_NOT_FOUND'],
      [() => receive({ messageQueue: { topic: { name: '__half.t' } } }), 'TOPIC_NOT_FOUND'],
      [() => receive({ messageQueue: { topic: { name: 'plain' } } }), 'BAD_REQUEST'],
      [() => receive({ group: { name: 'a b' } }), 'ILLEGAL_CONSUMER_GROUP'],
      [() => receive({ invisibleDuration: null }), 'ILLEGAL_INVISIBLE_TIME'],
      [() => client.call('EndTransaction', { topic, transactionId: 'x', resolution: 1 }), 'INVALID_TRANSACTION_ID'],
      [() => client.call('PullMessage', {}), 'NOT_IMPLEMENTED'],
    ];
    for (const [request, code] of refusals) expect((await request()).code, String(request)).toBe(code);
  }));

async function writeKeys(cluster) {
  const file = await cluster.wait(cluster.node(1).node.options.ports.disk.open('/keys', 'create'));
  await cluster.wait(Promise.resolve(file.write([Buffer.from('app=secret\nother=other')], 0)).then(() => file.close()));
}

const SIGNED = { settings: ['authorizer=true', 'rocketmq.credentials.file=/keys'], prepare: writeKeys };

it('signed calls have the ACLs and quotas of their access key', () =>
  story(SIGNED, async ({ cluster, connect, node }) => {
    const { crypto, clock } = node.options.ports;
    const sign = (secret) => crypto.hmac('sha1', secret, 'now').toString('hex');
    const signed = (key, secret) => ({
      'x-mq-date-time': 'now',
      authorization: `MQv2-HMAC-SHA1 Credential=${key}, SignedHeaders=x-mq-date-time, Signature=${sign(secret)}`,
    });
    const submit = async (command) => {
      expect(await cluster.wait(node.commands().submit(command, 5000))).toMatchObject({ answer: [{ kind: 'done' }] });
      await cluster.run(50);
    };
    const allow = (resourceType, name) =>
      submit({
        kind: 'create-acls',
        acls: [
          {
            resourceType,
            name,
            pattern: 'literal',
            principal: 'User:app',
            host: '*',
            operation: 'all',
            permission: 'allow',
          },
        ],
      });
    const client = await connect();
    const routeAs = async (headers) => {
      client.connection.headers = headers;
      return (await client.route()).code;
    };
    expect([await routeAs({}), await routeAs(signed('app', 'wrong')), await routeAs(signed('app', 'secret'))]).toEqual([
      'UNAUTHORIZED',
      'UNAUTHORIZED',
      'FORBIDDEN',
    ]);
    await allow('topic', 't');
    expect([await routeAs(signed('other', 'other')), await routeAs(signed('app', 'secret'))]).toEqual([
      'UNAUTHORIZED',
      'OK',
    ]);
    expect((await client.send('x', { messageType: v2.MessageType.TRANSACTION })).code).toBe('FORBIDDEN');
    await client.send('a');
    expect((await client.finish(client.poll())).code).toBe('FORBIDDEN');
    await allow('group', 'g');
    expect(shown(await client.receive())).toEqual(['a#1']);

    const entries = [
      { entity: [{ type: 'user', name: 'app' }], changes: [{ key: 'producer_byte_rate', value: 1000 }] },
    ];
    await submit({ kind: 'alter-quotas', entries, validateOnly: false });
    const startedAt = clock.now();
    for (let count = 0; count < 8; count += 1) expect((await client.send('x'.repeat(1000))).code).toBe('OK');
    expect(clock.now() - startedAt).toBeGreaterThan(4000);
    // A property counts only its name and value.
    const userProperties = Object.fromEntries(Array.from({ length: 100 }, (_, index) => [`${index}`, 'v']));
    const resumedAt = clock.now();
    for (let count = 0; count < 8; count += 1) expect((await client.send('x', {}, { userProperties })).code).toBe('OK');
    expect(clock.now() - resumedAt).toBeLessThan(5000);
  }));
