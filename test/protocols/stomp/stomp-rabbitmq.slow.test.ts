/** RabbitMQ's STOMP destinations. `npm run task -- interop rabbitmq-stomp` compares more of them with the real server. */
import { expect, it } from 'vitest';
import { ANONYMOUS } from '../../../src/security/index.ts';
import { bodies, frameOf, send, start, subscribe } from './stomp-rig.ts';

const KEPT = { durable: true, 'auto-delete': false, exclusive: false };
const nodeOf = (cluster) => cluster.node(1).node;
const queuesOf = (cluster) => [...nodeOf(cluster).image().routing.queues.values()].map(({ name }) => name);
const sessionOf = (cluster) =>
  nodeOf(cluster).routing.as({ principal: ANONYMOUS, host: '127.0.0.1' }, 'test').connect('/').value.session();
const ignored = (cluster) =>
  nodeOf(cluster)
    .ignoredOptions.list()
    .map(({ option }) => option);

it('a subscription to an exchange has a queue of its own, which ends with it', async () => {
  const { cluster, connect } = await start(1);
  const session = sessionOf(cluster);
  await cluster.wait(
    session.declareExchange({ name: 'a/b', type: 'x-delayed-message', arguments: { 'x-delayed-type': 'direct' } }),
  );
  const client = await connect();
  const destination = '/exchange/a%2Fb/k,*';
  await client.send([subscribe(destination, { selector: 'n > 0' })]);
  const sends = [
    send(destination, 'late', { n: 1, 'x-delay': 800 }),
    send(destination, 'low', { n: 0 }),
    send('/exchange/a%2Fb', 'lost'),
  ];
  expect(await client.send([...sends, send(destination, 'now', { n: 1, 'reply-to': '/amq/queue/r' })])).toMatchObject([
    { body: 'now', destination, 'reply-to': '/amq/queue/r' },
  ]);
  expect(bodies(await client.send([], 1000))).toEqual(['late']);
  await client.send([frameOf('UNSUBSCRIBE', { id: destination })]);
  expect([client.closed, queuesOf(cluster), ignored(cluster)]).toEqual([false, [], []]);
});

it('a durable subscription collects while its client is away, and NACK requeues', async () => {
  const { cluster, connect } = await start(1);
  const destination = '/exchange/amq.direct/k';
  const subscription = subscribe(destination, { ...KEPT, ack: 'client', 'x-max-length': 2 });
  await (await connect()).send([subscription, frameOf('DISCONNECT')]);
  const client = await connect();
  const frames = await client.send([...[...'abc'].map((body) => send(destination, body)), subscription]);
  expect(bodies(frames)).toEqual(['b', 'c']);
  const { connections } = nodeOf(cluster).clients;
  expect(connections.churn.connections).toEqual({ opened: 2, closed: 1 });
  expect(connections.list().map((each) => each.details())).toMatchObject([
    {
      protocol: 'STOMP 1.2',
      channels: [{ unacknowledged: 2, consumers: [{ queue: queuesOf(cluster)[0], requiresAck: true }] }],
    },
  ]);
  const again = await client.send([frameOf('NACK', { id: frames[1].ack })]);
  expect(bodies(again)).toEqual(['b', 'c']);
  expect(await client.send([frameOf('NACK', { id: again[1].ack, requeue: false })])).toEqual([]);
  await client.send([frameOf('UNSUBSCRIBE', { id: destination })]);
  expect([client.closed, queuesOf(cluster).length, ignored(cluster)]).toEqual([false, 1, []]);
  await client.send([
    subscribe(destination, { durable: true }),
    subscribe('/exchange/amq.fanout', { exclusive: 'no' }),
  ]);
  expect(ignored(cluster).sort()).toEqual(['durable', 'exclusive']);
});

it('/amq/queue/ creates nothing, and bad destinations and headers are refused by name', async () => {
  const { cluster, connect } = await start(1);
  const client = await connect();
  const sends = [send('/amq/queue/q', 'lost'), send('/queue/q', 'a'), send('/amq/queue/q', 'old', { expiration: 1 })];
  await client.send(sends);
  expect(await client.send([subscribe('/amq/queue/q')])).toMatchObject([{ body: 'a', destination: '/queue/q' }]);
  for (const [frame, reason] of [
    [subscribe('/amq/queue/none'), "no queue 'none'"],
    [subscribe('/exchange/none/k', KEPT), "no exchange 'none'"],
    [send('/exchange/none/k', ''), "no exchange 'none'"],
    [send('/exchange//q', ''), 'must be /exchange/NAME'],
    [send('/amq/queue/a/b', ''), '%2F'],
    [send(`/exchange/amq.direct/${'k'.repeat(256)}`, ''), '255 bytes'],
    [send('/amq/queue/q', '', { expiration: 'soon' }), 'expiration'],
    [subscribe('/exchange/amq.direct', { 'x-max-length': 'few' }), 'x-max-length'],
    [subscribe('/exchange/amq.direct', { ...KEPT, 'x-queue-type': 'stream' }), 'x-queue-type'],
    [subscribe('/topic/t', { durable: true }), 'durable is not supported'],
  ])
    expect(await (await connect()).send([frame])).toMatchObject([
      { command: 'ERROR', body: expect.stringContaining(reason) },
    ]);
  expect(queuesOf(cluster)).toEqual(['q']);
});

it('hash-header finds the JMSXGroupID of a SEND, and a subscription that cannot be bound leaves no queue', async () => {
  const { cluster, connect } = await start(1);
  const session = sessionOf(cluster);
  const given = { 'hash-header': 'JMSXGroupID' };
  await cluster.wait(session.declareExchange({ name: 'x', type: 'x-consistent-hash', arguments: given }));
  const client = await connect();
  await client.send([...'ab'].map((id) => subscribe('/exchange/x/1', { id, 'x-queue-name': id })));
  const frames = await client.send([...'abcdefghijkl'].map((JMSXGroupID) => send('/exchange/x', '', { JMSXGroupID })));
  expect(new Set(frames.map(({ subscription }) => subscription)).size).toBe(2);
  await cluster.wait(session.declareQueue({ name: 'old' }));
  for (const headers of [{ exclusive: false }, KEPT, { ...KEPT, 'x-queue-name': 'old' }])
    expect(await (await connect()).send([subscribe('/exchange/x/key', headers)])).toMatchObject([
      { command: 'ERROR', body: expect.stringContaining('is a weight') },
    ]);
  expect(new Set(queuesOf(cluster))).toEqual(new Set(['a', 'b', 'old']));
});
