/** AMQP 1.0 on a simulated node: links, outcomes, flow control, management and streams. */
import { expect, it } from 'vitest';
import { encodeMessage } from '../../../../chaos/wire/index.ts';
import { long, mapOf, symbol } from '../../../../src/protocols/amqp/v1/codec/values.ts';
import {
  ACCEPTED,
  annotationsOf,
  bodiesOf,
  errorOf,
  FAILED,
  filter,
  int,
  management,
  map,
  scene,
  text,
} from './rig.ts';

const numbers = (count) => Array.from({ length: count }, (_, at) => String(at));
const sendAll = (link, bodies) => Promise.all(bodies.map((body) => link.send(text(body))));
const kinds = (outcomes) => [...new Set(outcomes.map((outcome) => outcome?.kind))];

it('carries more messages than its credit in order, across the wrap of all counters', () =>
  scene({ nodes: 3 }, async ({ connect, declare, drain }) => {
    const client = await connect();
    await declare(client, 'q');
    const sender = await client.begin({ firstId: 2 ** 32 - 700 }).sender('/queues/q');
    expect(kinds(await sendAll(sender, numbers(2500)))).toEqual(['accepted']);
    const session = (await connect({}, 2)).begin({ incomingWindow: 100 });
    const receiver = await drain(session, '/queues/q');
    expect(bodiesOf(receiver)).toEqual(numbers(2500));
    expect([receiver.credit, receiver.deliveryCount]).toEqual([0, 5000]);
    session.settle(2 ** 32 - 5, ACCEPTED, 2497);
    await receiver.detach();
    const { deliveries } = await drain(session, '/queues/q');
    expect(deliveries.map(({ body, header }) => [String(body), header.deliveryCount])).toEqual([
      ['2498', 0],
      ['2499', 0],
    ]);
  }));

it('applies each outcome, and counts only failures', () =>
  scene({}, async ({ connect, declare, drain }) => {
    const client = await connect();
    await declare(client, 'dead');
    await declare(client, 'q', {
      'x-queue-type': 'quorum',
      'x-dead-letter-exchange': '',
      'x-dead-letter-routing-key': 'dead',
    });
    const session = client.begin();
    await sendAll(await session.sender('/queues/q'), numbers(6));
    const link = await drain(session, '/queues/q');
    const undeliverable = { kind: 'modified', undeliverableHere: true };
    [ACCEPTED, { kind: 'released' }, FAILED, { kind: 'rejected' }, undeliverable, null].forEach((outcome, id) =>
      session.settle(id, outcome),
    );
    link.deliveries.length = 0;
    await link.flow(10, { drain: true });
    expect(
      link.deliveries.map(({ body, header }) => [String(body), header.deliveryCount, header.firstAcquirer]),
    ).toEqual([
      ['1', 0, false],
      ['2', 1, false],
      ['5', 0, false],
    ]);
    const dead = await session.receiver('/queues/dead');
    await client.wait((resolve) => {
      dead.onDelivery = (delivery) => dead.deliveries.push(delivery) === 2 && resolve();
      void dead.flow(2);
    });
    expect(bodiesOf(dead)).toEqual(['3', '4']);
    expect(annotationsOf(dead.deliveries[0])).toMatchObject({
      'x-opt-deaths': [{ queue: 'q', reason: 'rejected', count: 1, 'routing-keys': ['q'] }],
      'x-first-death-queue': 'q',
      'x-routing-key': 'dead',
    });
  }));

it('stops a message halfway at a closed window, and returns what a lowered credit leaves over', () =>
  scene({}, async ({ connect, declare, drain, pause }) => {
    const client = await connect({ open: { maxFrameSize: 1024 } });
    await declare(client, 'q');
    const large = Buffer.from(numbers(20_000).join());
    await sendAll(await client.begin().sender('/queues/q'), [large, 'second', 'third']);
    const session = client.begin({ incomingWindow: 40, keepsWindow: false });
    const link = await session.receiver('/queues/q');
    await link.flow(3);
    await pause();
    expect(link.deliveries).toEqual([]);
    const echoed = link.flow(1, { echo: true });
    for (let round = 0; round < 3; round += 1) await (session.flow(), pause());
    await echoed;
    expect(bodiesOf(link)).toEqual([large.toString()]);
    const rest = await drain(client.begin(), '/queues/q');
    expect(rest.deliveries.map(({ body, header }) => [String(body), header.firstAcquirer])).toEqual([
      ['second', true],
      ['third', true],
    ]);
  }));

it('routes by target and by `to`, and releases what has no route', () =>
  scene({}, async ({ connect, drain }) => {
    const client = await connect();
    const request = await management(client.begin());
    await request('PUT', '/queues/a%2Fb', map({}));
    await request('POST', '/bindings', map({ source: 'amq.direct', destination_queue: 'a/b', binding_key: 'k y' }));
    const session = client.begin();
    const anonymous = await session.sender(null);
    const to = (address) => anonymous.send(text(address, { properties: { to: address } }));
    expect((await (await session.sender('/exchanges/amq.direct/k%20y')).send(text('first'))).kind).toBe('accepted');
    expect((await to('/queues/a%2Fb')).kind).toBe('accepted');
    expect(kinds([await to('/exchanges/amq.direct/other'), await to('/queues/none')])).toEqual(['released']);
    expect(errorOf(await to('/exchanges/none'))).toMatch(/^amqp:not-found/);
    expect(errorOf(await anonymous.send(text('nowhere')))).toMatch(/^amqp:precondition-failed/);
    const link = await drain(session, '/queues/a%2Fb');
    expect(link.deliveries.map(annotationsOf)).toEqual([
      { 'x-exchange': 'amq.direct', 'x-routing-key': 'k y' },
      { 'x-exchange': '', 'x-routing-key': 'a/b' },
    ]);
  }));

it('refuses by name what is missing or left out, and keeps the session', () =>
  scene({}, async ({ connect, declare }) => {
    const client = await connect();
    await declare(client, 'q');
    const session = client.begin();
    const sql = new Map([filter('amqp:sql-filter', 'a = 1')]);
    const xa = { kind: 'coordinator', capabilities: ['amqp:distributed-transactions'] };
    const refusals = [
      [session.sender('/queues/none'), /^amqp:not-found: no queue 'none'/],
      [session.sender('/exchanges/none'), /^amqp:not-found: no exchange 'none'/],
      [session.receiver('/queues/none'), /^amqp:not-found/],
      [session.receiver('/exchanges/amq.direct'), /^amqp:invalid-field/],
      [session.sender('/queues/%ff'), /^amqp:invalid-field/],
      [session.sender('/exchange/amq.direct/key'), /version 1 address/],
      [session.receiver({ address: 'topic://t', timeout: 60 }), /a timeout on a subscription/],
      [session.receiver({ address: 'topic://t', expiryPolicy: 'never' }), /expiry policy never/],
      ...['1000', int(0)].map((value) => [
        session.receiver('/queues/q', { properties: new Map([['rabbitmq:consumer-timeout', value]]) }),
        /rabbitmq:consumer-timeout must be an integer from 1/,
      ]),
      [session.sender('$cbs'), /\$cbs is not supported/],
      [session.sender('a,b'), /composite destination/],
      [session.receiver('a.>'), /queue wildcard/],
      [session.receiver('/queues/q', { rcvSettleMode: 1 }), /settle mode second is not supported/],
      [session.sender('/queues/q', { incompleteUnsettled: true }), /link resumption/],
      [session.receiver({ address: '/queues/q', filter: sql }), /amqp:sql-filter" is not supported/],
      [session.sender(null, { target: xa }), /XA is not supported/],
    ];
    for (const [link, expected] of refusals) expect(errorOf(await link)).toMatch(expected);
    expect((await (await session.sender('/queues/q')).send(text('still'))).kind).toBe('accepted');
  }));

it('rejects a bad message, and detaches the link of a pre-settled or oversized one', () =>
  scene({ settings: ['amqp.max.message.bytes=20000'] }, async ({ connect, declare, drain }) => {
    const client = await connect();
    await declare(client, 'q', { 'x-max-length': int(1), 'x-overflow': 'reject-publish' });
    const session = client.begin();
    const link = await session.sender('/queues/q');
    const forged = text('a', { properties: { userId: Buffer.from('admin') } });
    expect(errorOf(await link.send(forged))).toMatch(/^amqp:unauthorized-access/);
    expect(errorOf(await link.send(encodeMessage(text('cut')).subarray(0, -1)))).toMatch(/^amqp:decode-error/);
    void link.send(text('half'), { more: true });
    session.send({ kind: 'transfer', handle: link.handle, aborted: true });
    expect((await link.send(text('kept'))).kind).toBe('accepted');
    const { error } = await link.send(text('full'));
    expect([error.condition, ...error.info.values()]).toEqual(['amqp:resource-limit-exceeded', symbol('maxlen'), 'q']);
    await link.send(forged, { settled: true });
    await link.until('detach');
    expect(errorOf(link)).toMatch(/^amqp:unauthorized-access: a message was not stored/);
    const other = await session.sender('/queues/q');
    expect(await other.send({ data: Buffer.alloc(30_000) })).toBeNull();
    expect(errorOf(other)).toMatch(/^amqp:link:message-size-exceeded/);
    const small = await drain(session, '/queues/q', { maxMessageSize: 10 });
    expect(errorOf(small)).toMatch(/^amqp:link:message-size-exceeded/);
    expect(bodiesOf(await drain(session, '/queues/q'))).toEqual(['kept']);
  }));

it('detaches only the links of a deleted queue', () =>
  scene({}, async ({ connect, pause }) => {
    const client = await connect();
    const request = await management(client.begin());
    await request('PUT', '/queues/q', map({}));
    const session = client.begin();
    const [sender, receiver] = [await session.sender('/queues/q'), await session.receiver('/queues/q')];
    await request('DELETE', '/queues/q');
    expect((await sender.send(text('late'))).kind).toBe('released');
    await pause();
    for (const link of [sender, receiver]) expect(errorOf(link)).toMatch(/^amqp:resource-deleted/);
    expect(session.ended).toBeNull();
  }));

it('answers requests through a dynamic node and through direct reply-to on another node', () =>
  scene({ nodes: 3 }, async ({ connect, drain }) => {
    const [asking, answering] = [(await connect()).begin(), (await connect({}, 2)).begin()];
    const links = [];
    for (const capabilities of [[], ['rabbitmq:volatile-queue'], ['rabbitmq:volatile-queue']])
      links.push(await asking.receiver({ dynamic: true, capabilities }, { sndSettleMode: 1 }));
    for (const link of links) {
      const { address } = link.reply.source;
      await link.flow(1, { echo: true });
      expect((await (await answering.sender(address)).send(text(address))).kind).toBe('accepted');
      await link.flow(1, { drain: true });
      expect(bodiesOf(link)).toEqual([address]);
    }
    await links[0].detach();
    expect(errorOf(await drain(asking, links[0].reply.source.address))).toMatch(/^amqp:not-found/);
  }));

it('manages queues, exchanges and bindings', () =>
  scene({ nodes: 3 }, async ({ connect }) => {
    const client = await connect();
    const request = await management(client.begin());
    const quorum = map({ arguments: map({ 'x-queue-type': 'quorum', 'x-max-length': long(5) }) });
    const created = await request('PUT', '/queues/q', quorum);
    expect(created).toMatchObject({
      status: 201,
      body: {
        name: 'q',
        vhost: '/',
        durable: true,
        exclusive: false,
        type: 'quorum',
        arguments: { 'x-max-length': 5 },
      },
    });
    expect(created.body.replicas.toSorted()).toEqual(['flotilla@1', 'flotilla@2', 'flotilla@3']);
    expect(created.body.replicas).toContain(created.body.leader);
    const statuses = [
      ['PUT', '/queues/q', quorum, 200],
      ['PUT', '/queues/q', map({ durable: false }), 409],
      ['PUT', '/queues/q', map({ colour: 'red' }), 400],
      ['PUT', '/queues/amq.q', map({}), 403],
      ['GET', '/queues/none', null, 404],
      ['PUT', '/exchanges/x', map({ type: 'headers' }), 204],
      ['PUT', '/exchanges/x', map({ type: 'fanout' }), 409],
      ['PUT', '/exchanges/y', map({ type: 'odd' }), 400],
      [
        'POST',
        '/bindings',
        map({ source: 'x', destination_queue: 'q', binding_key: 'a b', arguments: map({ n: int(1) }) }),
        204,
      ],
      ['POST', '/bindings', map({ source: 'x', destination_queue: 'q', binding_key: 'a b', arguments: map({}) }), 204],
      ['DELETE', '/bindings/src=x;dstq=q;key=a%20b;args=', null, 204],
      ['POST', '/bindings', map({ source: 'x', destination_queue: 'q', destination_exchange: 'x' }), 400],
      ['GET', '/nodes', null, 400],
    ];
    for (const [method, path, body, status] of statuses)
      expect([method, path, (await request(method, path, body)).status]).toEqual([method, path, status]);
    const list = async () => (await request('GET', '/bindings?src=x&dstq=q&key=a+b')).body;
    const bindings = await list();
    expect(bindings).toMatchObject([{ source: 'x', destination_queue: 'q', arguments: { n: 1 } }]);
    const sender = await client.begin().sender('/exchanges/x');
    expect((await sender.send(text('one', { application: { n: int(1) } }))).kind).toBe('accepted');
    expect((await request('GET', '/queues/q')).body.message_count).toBe(1);
    await request('DELETE', bindings[0].location);
    expect(await list()).toEqual([]);
    expect((await request('DELETE', '/queues/q/messages')).body).toEqual({ message_count: 1 });
    expect((await request('DELETE', '/exchanges/x')).status).toBe(204);
  }));

it("answers a request of RabbitMQ's Python client, whose null body precedes its properties", () =>
  scene({}, async ({ connect, pause }) => {
    const session = (await connect()).begin();
    const pair = { name: 'pair', properties: new Map([['paired', true]]) };
    const [requests, responses] = [
      await session.sender('/management', pair),
      await session.receiver('/management', pair),
    ];
    await responses.flow(1);
    const request = encodeMessage({ properties: { messageId: 'id', subject: 'GET', to: '/queues/none' }, value: null });
    await requests.send(Buffer.concat([request.subarray(-4), request.subarray(0, -4)]));
    await pause();
    expect(responses.deliveries).toMatchObject([{ properties: { subject: '404', correlationId: 'id' } }]);
  }));

it('reads a stream from an offset, through filters, and drains it', () =>
  scene({ nodes: 3 }, async ({ connect, declare, drain }) => {
    const client = await connect();
    await declare(client, 's', { 'x-queue-type': 'stream' });
    const session = client.begin();
    const sender = await session.sender('/queues/s');
    for (const [at, colour] of ['red', 'green', 'rose', 'green'].entries()) {
      const annotations = { 'x-stream-filter-value': colour };
      await sender.send(text(colour, { annotations, properties: { subject: colour }, application: { at: int(at) } }));
    }
    const offsets = async (...filters) => {
      const link = await drain(session, { address: '/queues/s', filter: new Map(filters) });
      expect([...(link.reply.source.filter?.keys() ?? [])]).toEqual(filters.map(([name]) => name));
      return link.deliveries.map((delivery) => annotationsOf(delivery)['x-stream-offset']);
    };
    const first = filter('rabbitmq:stream-offset-spec', 'first');
    expect(await offsets()).toEqual([]);
    expect(await offsets(first)).toEqual([0, 1, 2, 3]);
    expect(await offsets(filter('rabbitmq:stream-offset-spec', long(2)))).toEqual([2, 3]);
    expect(await offsets(first, filter('rabbitmq:stream-filter', { type: 'list', value: ['green'] }))).toEqual([1, 3]);
    expect(await offsets(first, filter('amqp:properties-filter', mapOf([['subject', '&p:r']], symbol)))).toEqual([
      0, 2,
    ]);
    expect(await offsets(first, filter('amqp:application-properties-filter', map({ at: long(3) })))).toEqual([3]);
  }));
