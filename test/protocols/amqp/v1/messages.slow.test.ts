/** AMQP 1.0 messages on their way to and from the other protocols. */
import { expect, it } from 'vitest';
import { AmqpClient } from '../../../../chaos/wire/amqp-client.ts';
import { encodeMessage, STOMP_PORT, StompClient } from '../../../../chaos/wire/index.ts';
import { openClient } from '../../../../src/client/index.ts';
import { tableOf, textField } from '../../../../src/protocols/amqp/codec/field-table.ts';
import { argumentsOf } from '../../../../src/protocols/amqp/header-values.ts';
import { timestamp } from '../../../../src/protocols/amqp/v1/codec/values.ts';
import { annotationsOf, bodiesOf, int, map, plain, scene, story, text } from './rig.ts';

const UUID = '00112233-4455-6677-8899-aabbccddeeff';
const uuid = { type: 'uuid', value: Buffer.from(UUID.replaceAll('-', ''), 'hex') };
const hex = (digits) => Buffer.from(digits.replaceAll(' ', ''), 'hex');
const bare = ({ bytes, bareStart }) => bytes.subarray(bareStart);
const FULL = {
  header: { durable: true, priority: 7, ttl: 600_000 },
  annotations: { 'x-trace': 'abc', 'x-exchange': 'forged' },
  properties: {
    messageId: uuid,
    correlationId: { type: 'binary', value: Buffer.from([0xff]) },
    userId: Buffer.from('guest'),
    subject: 'order',
    replyTo: '/queues/my%20replies',
    contentType: 'text/plain',
    creationTime: 1_700_000_000_500,
    groupId: 'eu',
  },
  application: { count: int(3), name: 'é', 'routing.amqp1': 'forged' },
  value: 'hello',
};

async function channel091({ network, clock }) {
  const client = await new AmqpClient(clock).connect(network, 'node1', 5672);
  await client.login();
  const call = (name, fields, content) =>
    new Promise((resolve) => {
      client.listeners.set(1, (_method, reply) => resolve(reply));
      client.send(1, name, fields, content);
    });
  await call('channel.open');
  await call('confirm.select');
  return call;
}

it('delivers the bare message byte for byte, also as a dead letter', () =>
  scene({}, async ({ connect, declare, drain, pause }) => {
    const client = await connect();
    await declare(client, 'dead');
    await declare(client, 'q', { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' });
    const { header: _header, annotations: _annotations, ...rest } = FULL;
    const messages = [
      encodeMessage(rest),
      encodeMessage(text('shortest')),
      encodeMessage(text('')),
      encodeMessage({ data: Buffer.alloc(100_000, 7) }),
      encodeMessage({ value: map({ list: { type: 'list', value: [int(1), null] } }) }),
      encodeMessage({ value: null }),
      hex('005375 b0 00000001 61'),
      Buffer.concat([hex('00a310'), Buffer.from('amqp:data:binary'), hex('a00161')]),
      hex('005375 a00161 005375 a00162 005378 c1 05 02 a30178 41'),
      hex('005376 45 005376 c0020141'),
      hex('005373 45'),
    ];
    const session = client.begin();
    const sender = await session.sender('/queues/q');
    for (const message of messages) expect((await sender.send(message)).kind).toBe('accepted');
    expect((await drain(session, '/queues/q')).deliveries.map(bare)).toEqual(messages);
    session.settle(0, { kind: 'rejected' }, messages.length - 1);
    await pause(2000);
    expect((await drain(session, '/queues/dead')).deliveries.map(bare)).toEqual(messages);
  }));

it('leaves compound keys out of the headers, however deep they are', () =>
  scene({}, async (stage) => {
    const deep = Array.from({ length: 30 }).reduce(
      (key) => ({
        type: 'map',
        value: [
          [key, null],
          [int(1), 'one'],
        ],
      }),
      '"',
    );
    const client = await stage.connect({ open: { properties: new Map([['deep', deep]]) } });
    await (
      await client.begin().sender('q')
    ).send(text('deep', { annotations: { 'x-a': deep }, application: { a: deep } }));
    const { properties } = await (await channel091(stage))('basic.get', { queue: 'q', noAck: true });
    expect(argumentsOf(properties.headers)).toEqual({ 'x-a': { 1: 'one' }, a: { 1: 'one' } });
  }));

it('converts to and from 0-9-1', () =>
  scene({}, async (stage) => {
    const client = await stage.connect();
    await stage.declare(client, 'q');
    const [session, call] = [client.begin(), await channel091(stage)];
    const sender = await session.sender('/queues/q');
    await sender.send(FULL);
    const { properties, body } = await call('basic.get', { queue: 'q', noAck: true });
    const { headers, ...fields } = properties;
    expect(String(body)).toBe('hello');
    expect(Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, String(value)]))).toEqual({
      ...{ deliveryMode: '2', priority: '7', expiration: '600000', messageId: `urn:uuid:${UUID}`, userId: 'guest' },
      ...{ replyTo: 'my replies', contentType: 'text/plain', timestamp: '1700000000', appId: 'eu' },
    });
    expect(argumentsOf(headers)).toEqual({
      ...{ type: 'order', count: 3, name: 'é', 'routing.amqp1': 'forged', 'x-trace': 'abc' },
      ...{ 'x-correlation-id': '/w==', 'flotilla-order-key': 'eu' },
    });

    const table = tableOf({
      n: { type: 'I', value: -5n },
      'x-note': textField('kept'),
      nested: { type: 'A', value: [] },
    });
    const sent = { ...fields, type: Buffer.from('kind'), headers: table };
    await call('basic.publish', { routingKey: 'q' }, { properties: sent, body });
    const link = await stage.drain(session, '/queues/q');
    const [converted] = link.deliveries;
    expect(converted).toMatchObject({
      form: 'data',
      header: FULL.header,
      properties: { ...FULL.properties, subject: null, correlationId: null, creationTime: 1_700_000_000_000 },
    });
    expect([...converted.applicationProperties]).toEqual([['n', int(-5)]]);
    expect(annotationsOf(converted)).toEqual({
      'x-exchange': '',
      'x-routing-key': 'q',
      'x-note': 'kept',
      'x-basic-type': 'kind',
    });

    const structured = { value: map({ a: int(1) }) };
    await sender.send(structured);
    const encoded = await call('basic.get', { queue: 'q', noAck: true });
    expect(encoded).toMatchObject({
      body: encodeMessage(structured),
      properties: { type: Buffer.from('amqp-1.0'), deliveryMode: 1 },
    });
    await call('basic.publish', { routingKey: 'q' }, encoded);
    await link.flow(1, { drain: true });
    expect(bare(link.deliveries[1])).toEqual(encodeMessage(structured));
  }));

it('exchanges text and JMS fields with STOMP', () =>
  scene({}, async ({ connect, drain, network }) => {
    const stomp = await new StompClient().connect(network, 'node1', STOMP_PORT);
    await stomp.logIn();
    const session = (await connect()).begin();
    const fields = { type: 'order', priority: 6, JMSXGroupID: 'eu', 'reply-to': '/topic/news', colour: 'red' };
    await stomp.request('SEND', { destination: '/queue/in', ...fields }, 'from STOMP');
    const [delivery] = (await drain(session, 'in')).deliveries;
    expect(delivery).toMatchObject({
      form: 'string',
      header: { durable: false, priority: 6 },
      properties: { subject: 'order', groupId: 'eu', replyTo: 'topic://news' },
    });
    expect([...delivery.applicationProperties]).toEqual([['colour', 'red']]);
    await (await session.sender('out')).send(delivery.bytes);
    const received = new Promise((resolve) => (stomp.onFrame = resolve));
    stomp.send('SUBSCRIBE', { id: '1', destination: '/queue/out' });
    const { headers, body } = await received;
    expect([body, headers['content-length']]).toEqual(['from STOMP', undefined]);
    expect(headers).toMatchObject({ ...fields, priority: '6' });
  }));

it('exchanges records with Kafka producers and with flotilla/client, which cannot forge the stored bytes', () =>
  story({}, async ({ cluster, connect, drain, run }) => {
    const app = openClient(cluster.client('app'), () => undefined);
    const queue = await run(() => app.queue('q'));
    const session = (await run(() => connect())).begin();
    await run(async () => (await session.sender('/queues/q')).send({ ...FULL, value: '{"n":1}' }));
    const [job] = await run(() => queue.receive({ max: 1, wait: 1000 }));
    expect(job.text()).toBe('{"n":1}');
    expect(Object.fromEntries(Object.entries(job.headers).map(([name, value]) => [name, String(value)]))).toMatchObject(
      {
        count: '3',
        'message-id': `urn:uuid:${UUID}`,
      },
    );
    await run(() => job.ack());
    const stored = Buffer.concat([hex('00000006 0000 00000000 00000000'), encodeMessage(FULL).subarray(0, -5)]);
    await run(() => app.produce('q', 'record', { key: 'k', headers: { colour: 'red', 'routing.amqp1': stored } }));
    const [record] = (await run(() => drain(session, '/queues/q'))).deliveries;
    expect([String(record.body), record.form, record.properties?.userId ?? null]).toEqual(['record', 'data', null]);
    expect(plain(map(Object.fromEntries(record.applicationProperties)))).toEqual({
      colour: 'red',
      'flotilla-key': 'k',
    });
  }));

it('delays the redelivery that an outcome asks for', () =>
  scene({}, async ({ connect, declare, drain, pause, clock }) => {
    const client = await connect();
    await declare(client, 'q', { 'x-queue-type': 'quorum' });
    const session = client.begin();
    await (await session.sender('/queues/q')).send(text('retry'));
    const link = await drain(session, '/queues/q');
    const messageAnnotations = map({ 'x-opt-delivery-time': timestamp(clock.wallNow() + 10_000) });
    session.settle(0, { kind: 'modified', messageAnnotations });
    await link.flow(1);
    await pause(9000);
    expect(bodiesOf(link)).toEqual(['retry']);
    await pause(2000);
    expect(bodiesOf(link)).toEqual(['retry', 'retry']);
  }));
