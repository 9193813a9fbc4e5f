/** STOMP on simulated clusters: what the comparison with ActiveMQ cannot show, such as failover, ACLs, quotas and foreign records. */
import { expect, it } from 'vitest';
import { textHeader } from '../../../src/message/index.ts';
import { acl, passwordOf, SaslCluster } from '../../security/sasl-cluster.ts';
import { bodies, frameOf, responses, send, serve, start, subscribe } from './stomp-rig.ts';

it('keeps connections, selectors and held messages through the loss of the leader', async () => {
  const { cluster, connect } = await start(3);
  const first = await connect(1);
  await first.send(['a', 'b', 'c'].map((body) => send('/queue/q', body, { pick: body !== 'b' })));
  const leader = cluster.leader('q', 0);
  const [producer, consumer] = [await connect((leader % 3) + 1), await connect(((leader + 1) % 3) + 1)];
  const held = await consumer.send([
    subscribe('/queue/q', { ack: 'client', selector: 'pick = TRUE' }),
    subscribe('/topic/t.>'),
  ]);
  expect(bodies(held)).toEqual(['a', 'c']);

  cluster.kill(leader);
  const sends = [send('/queue/q', 'd', { pick: true, receipt: 1 }), send('/topic/t.x', 'news', { receipt: 2 })];
  expect(responses(await producer.send(sends, 3000))).toEqual(['RECEIPT 1', 'RECEIPT 2']);
  const later = await consumer.send([frameOf('ACK', { id: held[1].ack, receipt: 3 })], 6000);
  expect([bodies(later).sort(), responses(later)]).toEqual([['d', 'news'], ['RECEIPT 3']]);
  consumer.connection.destroy();
  await cluster.run(500);
  expect(await producer.send([subscribe('/queue/q')])).toMatchObject([
    { body: 'b' },
    { body: 'd', redelivered: 'true' },
  ]);
  expect(cluster.image().routing.bindings.size).toBe(0);
});

it('executes what a client sent before it hung up, and nothing after a refused frame', async () => {
  const { connect } = await start(1);
  const hasty = await connect();
  hasty.connection.write(...['a', 'b'].map((body) => Buffer.from(send('/queue/q', body))));
  hasty.connection.end();
  const faulty = await connect();
  const frames = [send('/queue/q', 'c', { receipt: 1 }), send('/queue/q', 'x', { priority: 10, receipt: 2 })];
  const refused = await faulty.send([...frames, send('/queue/q', 'y', { receipt: 3 })]);
  expect([responses(refused), faulty.closed]).toEqual([['RECEIPT 1', 'ERROR 2'], true]);
  expect(refused[1].body).toBe('priority: "10" is not a number from 0 to 9');
  expect(bodies(await (await connect()).send([subscribe('/queue/q')]))).toEqual(['a', 'b', 'c']);
});

it('lets a transaction span the prefetch, and applies nothing if one of its sends fails', async () => {
  const { cluster, connect } = await start(1);
  const client = await connect();
  await cluster.wait(
    cluster.node(1).node.queues.internal.declare('small', { configs: { 'max.message.bytes': '500' } }),
  );
  const options = { ack: 'client-individual', 'activemq.prefetchSize': 1 };
  const inTransaction = { transaction: 't' };
  const [a] = await client.send([send('/queue/q', 'a'), send('/queue/q', 'b'), subscribe('/queue/q', options)]);
  const next = await client.send([frameOf('BEGIN', inTransaction), frameOf('ACK', { id: a.ack, ...inTransaction })]);
  expect(bodies(next)).toEqual(['b']);
  const commit = [
    send('/queue/q', 'c', inTransaction),
    send('/queue/small', 'x'.repeat(600), inTransaction),
    frameOf('COMMIT', { ...inTransaction, receipt: 1 }),
  ];
  expect(responses(await client.send(commit))).toEqual(['ERROR 1']);
  expect(bodies(await (await connect()).send([subscribe('/queue/q')]))).toEqual(['a', 'b']);
});

it('commits to missing, temporary and unsubscribed destinations, with the ack of an ended subscription', async () => {
  const { connect } = await start(1);
  const client = await connect();
  const inTransaction = { transaction: 't' };
  const [a] = await client.send([send('/queue/q', 'a'), subscribe('/queue/q', { id: 'in', ack: 'client' })]);
  const targets = ['/queue/new', '/temp-queue/reply', '/topic/heard', '/topic/unheard'];
  const frames = await client.send(
    [
      subscribe('/temp-queue/reply'),
      subscribe('/topic/heard'),
      frameOf('BEGIN', inTransaction),
      frameOf('ACK', { id: a.ack, ...inTransaction }),
      frameOf('UNSUBSCRIBE', { id: 'in' }),
      ...targets.map((target) => send(target, target, inTransaction)),
      frameOf('COMMIT', { ...inTransaction, receipt: 1 }),
    ],
    2000,
  );
  expect([responses(frames), bodies(frames).sort()]).toEqual([['RECEIPT 1'], ['/temp-queue/reply', '/topic/heard']]);
  client.connection.destroy();
  expect(bodies(await (await connect()).send([subscribe('/queue/q'), subscribe('/queue/new')]))).toEqual([
    '/queue/new',
  ]);
});

it('delivers any record in any version, and tells equal message ids apart', async () => {
  const { cluster, connect } = await start(1);
  const queues = cluster.node(1).node.queues.internal;
  await cluster.wait(queues.declare('q'));
  const texts = [
    ['message-id', 'same'],
    ['destination', 'mine'],
    ['a:\nb', 'two\nlines'],
    ['n', 'first'],
    ['n', 'last'],
  ];
  const headers = [
    ...texts.map((pair) => textHeader(...pair)),
    { key: 'bin', value: Buffer.from([255, 0]) },
    { key: 'nil', value: null },
  ];
  for (const value of [null, Buffer.from('second')])
    await cluster.wait(queues.publish('q', { key: Buffer.from('k'), value, headers }));
  const old = await connect(1, { 'accept-version': '1.0' });
  const [first, second] = await old.send([subscribe('/queue/q', { ack: 'client-individual' })]);
  expect(first).toMatchObject({
    ...{ body: '', destination: '/queue/q', 'record-destination': 'mine', 'message-id': 'same', 'flotilla-key': 'k' },
    ...{ 'a%3A%0Ab.base64': btoa('two\nlines'), 'bin.base64': '/wA=', nil: '', n: 'last' },
  });
  expect(second['original-message-id']).toBe('same');
  await old.send([frameOf('ACK', { 'message-id': second['message-id'] }), frameOf('DISCONNECT')]);
  expect(await (await connect()).send([subscribe('/queue/q')])).toMatchObject([
    { body: '', 'a\\c\\nb': 'two\\nlines' },
  ]);
});

it('a topic subscriber that stalls loses messages, and stops neither the publisher nor other subscribers', async () => {
  const { cluster, connect } = await start(1);
  const [producer, stalled, healthy] = [await connect(), await connect(), await connect()];
  await stalled.send([subscribe('/topic/t', { ack: 'client' })]);
  await healthy.send([subscribe('/topic/t', { selector: 'last = TRUE' })]);
  for (const last of [false, false, false, false, true]) {
    const message = send('/topic/t', 'x'.repeat(last ? 5 << 20 : 7 << 20), { last, receipt: 1 });
    expect(responses(await producer.send([message], 1000))).toEqual(['RECEIPT 1']);
  }
  expect([(await stalled.send([])).length, (await healthy.send([])).length]).toEqual([4, 1]);
  await stalled.send([frameOf('UNSUBSCRIBE', { id: '/topic/t' })]);
  expect([stalled.closed, cluster.image().routing.queues.size]).toEqual([false, 1]);
});

it('requires a login on a secured cluster, applies ACLs and quotas, and ends with the password', async () => {
  const cluster = await SaslCluster.start();
  const connect = await serve(cluster);
  const alice = { login: 'alice', passcode: passwordOf('alice') };
  for (const headers of [{}, { ...alice, passcode: 'wrong' }])
    expect(await connect(1, headers)).toMatchObject({ closed: true, greeting: { command: 'ERROR' } });
  expect(cluster.takeAudit('authentication')).toMatchObject([{ mechanism: 'STOMP' }, { user: 'alice' }]);
  for (const frame of [send('/queue/q', 'x'), subscribe('/queue/q'), send('/topic/t', 'x'), subscribe('/topic/t')])
    expect(await (await connect(1, alice)).send([frame])).toMatchObject([
      { body: expect.stringContaining('not authorized') },
    ]);

  await cluster.setAcls([
    acl('all', 'topic', 'q'),
    acl('create', 'topic', 'ActiveMQ.DLQ'),
    acl('write', 'topic', 'ActiveMQ.DLQ'),
  ]);
  const entries = [
    { entity: [{ type: 'user', name: 'alice' }], changes: [{ key: 'consumer_byte_rate', value: 2000 }] },
  ];
  await cluster.wait(
    cluster.node(1).node.commands().submit({ kind: 'alter-quotas', entries, validateOnly: false }, 5000),
  );
  const client = await connect(1, alice);
  const messages = Array.from({ length: 10 }, () => send('/queue/q', 'x'.repeat(1000)));
  const early = bodies(await client.send([...messages, subscribe('/queue/q', { 'activemq.prefetchSize': 1 })], 1500));
  expect(early.length).toBeLessThan(8);
  expect([...early, ...bodies(await client.send([], 8000))]).toHaveLength(10);

  await cluster.addUser('alice', 'another password');
  expect([await client.send([]), client.closed]).toMatchObject([[{ command: 'ERROR' }], true]);
});
