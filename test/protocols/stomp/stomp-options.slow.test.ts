/** STOMP headers are honoured, refused or reported; message groups; and what a receipt names. */
import { expect, it } from 'vitest';
import { textHeader } from '../../../src/message/index.ts';
import { bodies, frameOf, responses, send, start, subscribe } from './stomp-rig.ts';

const CLIENT = { ack: 'client' };
const grouped = (...names) => names.map((name) => send('/queue/q', name, { JMSXGroupID: name[0] }));
const nodeOf = (cluster) => cluster.node(1).node;
const ignored = (cluster) =>
  nodeOf(cluster)
    .ignoredOptions.list()
    .map(({ option }) => option);

it('an ERROR has no content-length, and a browser is refused before it consumes anything', async () => {
  const { connect } = await start(1);
  const frames = await (
    await connect()
  ).send([send('/queue/q', 'a'), subscribe('/queue/q', { 'activemq.browser': true })]);
  expect(frames).toMatchObject([{ command: 'ERROR', body: 'the header activemq.browser is not supported' }]);
  expect(frames[0]).not.toHaveProperty('content-length');
  expect(bodies(await (await connect()).send([subscribe('/queue/q')]))).toEqual(['a']);
});

it('pins a group to one subscriber, which prefetches it, until the group is closed or the subscriber leaves', async () => {
  const { connect } = await start(1);
  const [first, second] = [await connect(), await connect()];
  const held = await first.send([...grouped('a1', 'a2'), subscribe('/queue/q', CLIENT)]);
  expect(held.map((frame) => [frame.body, frame.JMSXGroupFirstForConsumer])).toEqual([
    ['a1', 'true'],
    ['a2', undefined],
  ]);
  const eager = subscribe('/queue/q', { ...CLIENT, 'activemq.priority': 5 });
  const closing = send('/queue/q', 'a3', { JMSXGroupID: 'a', JMSXGroupSeq: -1 });
  expect(bodies(await second.send([eager, closing, ...grouped('b1', 'c1')]))).toEqual(['b1', 'c1']);
  const [last] = await first.send([]);
  expect(responses(await first.send([frameOf('ACK', { id: last.ack, receipt: last.body })]))).toEqual(['RECEIPT a3']);
  expect(bodies(await second.send(grouped('a4')))).toEqual(['a4']);
  await second.send([frameOf('UNSUBSCRIBE', { id: '/queue/q' })]);
  expect(bodies(await first.send([]))).toEqual(['b1', 'c1', 'a4']);
});

it('a queue that exists keeps a group to one message at a time', async () => {
  const { cluster, connect } = await start(1);
  await cluster.wait(nodeOf(cluster).queues.internal.declare('q', { configs: { 'queue.order': 'key' } }));
  expect(bodies(await (await connect()).send([...grouped('a1', 'a2'), subscribe('/queue/q', CLIENT)]))).toEqual(['a1']);
});

it('honours the headers of ActiveMQ and reports those without effect', async () => {
  const { cluster, connect } = await start(1);
  const client = await connect(1, { 'request-id': 7 });
  expect(client.greeting['response-id']).toBe('7');
  const sends = [send('/queue/q', 'a'), send('/queue/q', 'b', { timestamp: 5, 'amq-msg-type': 'bytes', n: 1 })];
  const options = {
    'activemq.selector': 'n = 1',
    'activemq.dispatchAsync': true,
    'auto-delete': false,
    durable: false,
  };
  expect(await client.send([...sends, subscribe('/queue/q', options)])).toMatchObject([
    { body: 'b', timestamp: '5', 'content-length': '1' },
  ]);
  const slow = { ack: 'client', 'activemq.prefetchSize': 1, 'activemq.maximumPendingMessageLimit': 1 };
  await client.send([subscribe('/topic/t', slow)]);
  const [head] = await client.send([send('/topic/t', '1')]);
  await client.send(['2', '3'].map((body) => send('/topic/t', body)));
  expect(bodies(await client.send([frameOf('ACK', { id: head.ack })]))).toEqual(['3']);
  expect(ignored(cluster)).toEqual([]);

  await cluster.wait(nodeOf(cluster).queues.internal.declare('unordered'));
  await client.send([
    send('/queue/unordered', 'x', { JMSXGroupID: 'g', expiration: 10, 'x-message-ttl': 10, own: 1 }),
    subscribe('/queue/other', { 'auto-delete': true, 'activemq.prefetchsize': 1, 'x-priority': 'high' }),
  ]);
  expect([client.closed, ignored(cluster).sort()]).toEqual([
    false,
    ['JMSXGroupID', 'activemq.prefetchsize', 'auto-delete', 'expiration', 'x-message-ttl', 'x-priority'],
  ]);
});

it('a repeated ACK does not finish a later message with the same message-id', async () => {
  const { connect } = await start(1);
  const client = await connect();
  const [first] = await client.send([subscribe('/queue/q', CLIENT), send('/queue/q', 'a', { 'message-id': 'same' })]);
  const ack = frameOf('ACK', { id: first.ack });
  await client.send([ack, send('/queue/q', 'b', { 'message-id': 'same' })]);
  await client.send([ack, frameOf('DISCONNECT')]);
  expect(bodies(await (await connect()).send([subscribe('/queue/q')]))).toEqual(['b']);
});

it('UNSUBSCRIBE uses up no attempt, and a waiting subscriber gets a message with the shortest TTL', async () => {
  const { cluster, connect } = await start(1);
  const queues = nodeOf(cluster).queues.internal;
  await cluster.wait(queues.declare('q', { configs: { 'queue.delivery.limit': '1' } }));
  const client = await connect();
  await client.send([send('/queue/q', 'a'), subscribe('/queue/q', CLIENT)]);
  expect(await client.send([frameOf('UNSUBSCRIBE', { id: '/queue/q' }), subscribe('/queue/q')])).toMatchObject([
    { body: 'a', redelivered: 'true' },
  ]);
  await cluster.wait(queues.publish('q', { value: Buffer.from('b'), headers: [textHeader('flotilla-ttl', 1)] }));
  expect(bodies(await client.send([]))).toEqual(['b']);
});
