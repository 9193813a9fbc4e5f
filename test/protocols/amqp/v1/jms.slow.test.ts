/** What Qpid JMS asks of AMQP 1.0: transactions, selectors, browsers, delays, subscriptions and client ids. */
import { expect, it } from 'vitest';
import { OPENWIRE_PORT, OpenWireClient } from '../../../../chaos/wire/index.ts';
import { timestamp } from '../../../../src/protocols/amqp/v1/codec/values.ts';
import { ACCEPTED, bodiesOf, byte, errorOf, filter, int, JMS, map, management, scene } from './rig.ts';

const queue = (address, more) => ({ address, capabilities: ['queue'], ...more });
const topic = (address, more) => ({ address, capabilities: ['topic'], ...more });
const selector = (condition) => ({ filter: new Map([filter('apache.org:selector-filter:string', condition)]) });
const message = (value, { annotations, ...more } = {}) => ({
  header: { durable: true },
  annotations: { 'x-opt-jms-msg-type': byte(5), ...annotations },
  value,
  ...more,
});
const named = (containerId) => ({
  open: { ...JMS.open, containerId, desiredCapabilities: ['sole-connection-for-container'] },
});

async function coordinator(session) {
  const link = await session.sender(null, { target: { kind: 'coordinator' } });
  const begin = async () => {
    const { txnId } = await link.send({ command: { kind: 'declare' } });
    return {
      txnId,
      send: (sender, body, more) => sender.send(body, { ...more, state: { kind: 'transactional-state', txnId } }),
      accept: ({ deliveryId }) => session.settle(deliveryId, { kind: 'transactional-state', txnId, outcome: ACCEPTED }),
      discharge: (fail = false) => link.send({ command: { kind: 'discharge', txnId, fail } }),
    };
  };
  return { link, begin };
}

it('applies the sends and outcomes of a transaction at its commit, also after the consumer has closed', () =>
  scene({ nodes: 3 }, async ({ connect, drain }) => {
    const session = (await connect(JMS)).begin();
    const { begin } = await coordinator(session);
    const [input, output] = [await session.sender(queue('in')), await session.sender(queue('out'))];
    for (const body of ['a', 'b']) await input.send(message(body));
    for (const fails of [true, false]) {
      const transaction = await begin();
      const link = await drain(session, queue('in'));
      expect(link.deliveries.map(({ body, header }) => [String(body), header.deliveryCount])).toEqual([
        ['a', fails ? 0 : 1],
        ['b', 0],
      ]);
      transaction.accept(link.deliveries[0]);
      expect((await transaction.send(output, message(`fails: ${fails}`))).outcome.kind).toBe('accepted');
      await link.detach();
      const early = await drain(session, queue('out'));
      expect(bodiesOf(early)).toEqual([]);
      await early.detach();
      expect((await transaction.discharge(fails)).kind).toBe('accepted');
    }
    expect(bodiesOf(await drain(session, queue('out')))).toEqual(['fails: false']);
    expect(bodiesOf(await drain(session, queue('in')))).toEqual(['b']);
  }));

it('marks what a closed connection had not settled as redelivered, and never counts higher', () =>
  scene({}, async ({ connect, drain }) => {
    await (await (await connect(JMS)).begin().sender(queue('q'))).send(message('a'));
    const counts = [];
    for (let round = 0; round < 3; round += 1) {
      const client = await connect(JMS);
      counts.push((await drain(client.begin(), queue('q'))).deliveries[0].header.deliveryCount);
      await client.close();
    }
    expect(counts).toEqual([0, 1, 1]);
  }));

it('rolls back after a refused send, for a full queue, and with its coordinator link', () =>
  scene({}, async ({ connect, drain, declare }) => {
    const client = await connect(JMS);
    await declare(client, 'full', { 'x-max-length': int(1), 'x-overflow': 'reject-publish' });
    const session = client.begin();
    const { begin, link } = await coordinator(session);
    const [good, full] = [await session.sender(queue('q')), await session.sender(queue('full'))];
    await full.send(message('first'));
    const forged = message('forged', { properties: { userId: Buffer.from('admin') } });
    for (const [sender, body] of [
      [good, forged],
      [full, message('second')],
    ]) {
      const transaction = await begin();
      await transaction.send(good, message('lost'));
      await transaction.send(sender, body);
      expect(errorOf(await transaction.discharge())).toMatch(/^amqp:transaction:rollback: transaction rolled back/);
      expect(errorOf(await transaction.discharge())).toMatch(/^amqp:transaction:unknown-id/);
    }
    const open = await begin();
    await open.send(good, message('lost'));
    open.accept((await drain(session, queue('full'))).deliveries[0]);
    await link.detach();
    expect(bodiesOf(await drain(session, queue('q')))).toEqual([]);
    expect(bodiesOf(await drain(session, queue('full')))).toEqual(['first']);
  }));

it('rolls back if a send is lost with its link', () =>
  scene({ settings: ['amqp.max.message.bytes=2000'] }, async ({ connect, drain }) => {
    const client = await connect(JMS);
    // The second session splits the large message, and names the transaction only in its first transfer.
    for (const session of [client.begin(), client.begin({ payloadBytesMax: 500 })]) {
      const { begin } = await coordinator(session);
      const [good, failing] = [await session.sender(queue('q')), await session.sender(queue('q'))];
      const [first, second] = [await begin(), await begin()];
      for (const each of [first, second]) await each.send(good, message('half'));
      await Promise.all([first.send(failing, message('x'.repeat(3000))), second.send(failing, message('behind it'))]);
      expect(errorOf(failing)).toMatch(/^amqp:link:message-size-exceeded/);
      for (const each of [first, second]) expect(errorOf(await each.discharge())).toMatch(/^amqp:transaction:rollback/);
    }
    expect(bodiesOf(await drain(client.begin(), queue('q')))).toEqual([]);
  }));

const SPOILERS = {
  'an oversized message': ({ send }, link) => send(link, { data: Buffer.alloc(30_000) }),
  'an unknown message format': ({ send }, link) => send(link, message('x'), { messageFormat: 7 }),
  'an incomplete message': ({ send }, link) => void send(link, message('x'), { more: true }),
  'an incomplete message whose link has closed': ({ send }, link) => (
    void send(link, message('x'), { more: true }),
    link.detach()
  ),
  'a message behind a failure of its link': ({ send }, link) =>
    Promise.all([link.send(message('x'), { messageFormat: 7 }), send(link, message('y'))]),
  'a message without a route': async ({ send }, { session }) =>
    send(await session.sender('/exchanges/amq.direct/none'), message('x')),
  'the outcome of a delivery whose link has failed': async ({ accept }, { session }) => {
    const input = await session.sender(queue('in'));
    for (const body of ['small', 'large'.repeat(1000)]) await input.send(message(body));
    const receiver = await session.receiver(queue('in'), { maxMessageSize: 1000 });
    await receiver.flow(2, { drain: true });
    await receiver.until('detach');
    accept(receiver.deliveries[0]);
  },
};

it('commits nothing of a transaction that has lost a part', () =>
  scene({ settings: ['amqp.max.message.bytes=20000'] }, async ({ connect, drain }) => {
    const session = (await connect(JMS)).begin();
    const { begin } = await coordinator(session);
    for (const [name, spoil] of Object.entries(SPOILERS)) {
      const [transaction, link] = [await begin(), await session.sender(queue('q'))];
      await transaction.send(link, message(name));
      await spoil(transaction, link);
      expect(`${name}: ${errorOf(await transaction.discharge())}`).toContain(': amqp:transaction:rollback');
    }
    const [transaction, link] = [await begin(), await session.sender(queue('q'))];
    await transaction.send(link, message('whole'.repeat(3000)));
    transaction.accept((await drain(session, queue('in'))).deliveries[0]);
    expect(await transaction.discharge()).toEqual(ACCEPTED);
    expect(bodiesOf(await drain(session, queue('q')))).toEqual(['whole'.repeat(3000)]);
  }));

it('rolls back a transaction that another session has sent or settled in', () =>
  scene({}, async ({ connect, drain }) => {
    const client = await connect(JMS);
    const [own, other] = [client.begin(), client.begin()];
    const { begin } = await coordinator(own);
    const [input, output] = [await own.sender(queue('in')), await own.sender(queue('out'))];
    await input.send(message('a'));
    const sending = await begin();
    const link = await drain(own, queue('in'));
    sending.accept(link.deliveries[0]);
    const sent = sending.send(await other.sender(queue('out')), message('result'));
    expect(errorOf(await sending.discharge())).toMatch(/^amqp:transaction:rollback: .*another session/);
    expect(errorOf(await sent)).toMatch(/^amqp:transaction:unknown-id/);
    await link.detach();
    const settling = await begin();
    const [{ deliveryId }] = (await drain(other, queue('in'))).deliveries;
    other.settle(deliveryId, { kind: 'transactional-state', txnId: settling.txnId, outcome: ACCEPTED });
    await settling.send(output, message('result'));
    expect(errorOf(await settling.discharge())).toMatch(/^amqp:transaction:rollback: .*another session/);
    expect(bodiesOf(await drain(own, queue('out')))).toEqual([]);
  }));

it('refuses to acquire messages in a transaction', () =>
  scene({}, async ({ connect, drain }) => {
    const session = (await connect()).begin();
    await (await session.sender(queue('q'))).send(message('a'));
    const { txnId } = await (await coordinator(session)).begin();
    const link = await session.receiver(queue('q'), { sndSettleMode: 1 });
    await link.flow(5, { drain: true, properties: new Map([['txn-id', { type: 'binary', value: txnId }]]) });
    expect(errorOf(link)).toBe('amqp:not-implemented: transactional acquisition is not supported');
    expect(bodiesOf(await drain(session, queue('q')))).toEqual(['a']);
  }));

it('describes a durable subscription of OpenWire so that attaching with that source resumes it', () =>
  scene({}, async ({ connect, drain, network, pause }) => {
    const subscribe = async () => {
      const client = await new OpenWireClient('java').connect(network, 'node1', OPENWIRE_PORT);
      await client.logIn({ clientId: 'app' });
      const bodies = [];
      client.onDispatch = ({ body }) => void bodies.push(body);
      const fields = { subscriptionName: 'sub', selector: 'a = 1' };
      expect(await client.request(client.consumer('topic://t', fields))).toBeNull();
      await pause();
      await client.request({
        kind: 'RemoveInfo',
        id: { kind: 'ConnectionId', connection: 'ID:java' },
        lastDelivered: -1,
      });
      client.destroy();
      await pause();
      return bodies;
    };
    await subscribe();
    const client = await connect(named('app'));
    const session = client.begin();
    const sender = await session.sender(topic('t'));
    for (const [body, a] of Object.entries({ x: 1, y: 2, z: 1 }))
      await sender.send(message(body, { application: { a: int(a) } }));
    const found = await session.attach({ isReceiver: true, name: 'sub', target: { kind: 'target' } });
    await found.detach(false);
    const link = await drain(session, found.reply.source, { name: 'sub' });
    expect(bodiesOf(link)).toEqual(['x', 'z']);
    session.settle(link.deliveries[0].deliveryId, ACCEPTED);
    await client.close();
    expect(await subscribe()).toEqual(['z']);
  }));

it('keeps every message for a slow subscriber', () =>
  scene({}, async ({ connect, pause }) => {
    const session = (await connect()).begin();
    const [link, sender] = [await session.receiver(topic('t'), { sndSettleMode: 1 }), await session.sender(topic('t'))];
    for (let count = 0; count < 120; count += 1) await sender.send({ data: Buffer.alloc(90_000) });
    await link.flow(1000);
    await pause(5000);
    expect(link.deliveries.length).toBe(120);
  }));

it('leaves subscriptions as they were when it refuses a link', () =>
  scene({ settings: ['authorizer=true'] }, async ({ connect, rig, pause }) => {
    const acl = { resourceType: 'topic', name: '*', pattern: 'literal', principal: 'User:ANONYMOUS', host: '*' };
    const unreadable = { ...acl, name: 'stomp-durable.app.hidden', operation: 'read', permission: 'deny' };
    const acls = [{ ...acl, operation: 'all', permission: 'allow' }, unreadable];
    await rig
      .node(1)
      .commands()
      .submit({ kind: 'create-acls', acls }, 5000)
      .then(() => pause());
    const session = (await connect(named('app'))).begin();
    const subscriptions = () =>
      [...rig.node(1).image().routing.byDestination.values()].flatMap((each) =>
        [...each.values()].map(({ routingKey }) => routingKey),
      );
    await (await session.receiver(topic('old', { durable: 2 }), { name: 'mine' })).detach(false);
    const offset = { filter: new Map([filter('rabbitmq:stream-offset-spec', 'first')]) };
    const properties = new Map([['rabbitmq:priority', 'high']]);
    const attempts = [
      [topic('new', { durable: 2, ...offset }), { name: 'mine' }],
      [topic('new', { durable: 2 }), { name: 'mine', properties }],
      [{ address: 'new', capabilities: ['topic', 'shared'], ...offset }, { name: 'ours' }],
      [topic('new', { durable: 2 }), { name: 'hidden' }],
    ];
    for (const [source, attach] of attempts) expect(errorOf(await session.receiver(source, attach))).toMatch(/^amqp:/);
    expect(subscriptions()).toEqual(['old']);
  }));

it.for(['read', 'write', 'create'])(
  'keeps a durable subscription whose replacement lacks the right to %s',
  (operation) =>
    scene({ settings: ['authorizer=true'] }, async ({ connect, rig, pause }) => {
      const acl = { resourceType: 'topic', name: '*', pattern: 'literal', principal: 'User:ANONYMOUS', host: '*' };
      const add = async (more) => {
        await rig
          .node(1)
          .commands()
          .submit({ kind: 'create-acls', acls: [{ ...acl, ...more }] }, 5000);
        await pause();
      };
      await add({ operation: 'all', permission: 'allow' });
      const session = (await connect(named('app'))).begin();
      await (await session.receiver(topic('old', { durable: 2 }), { name: 'mine' })).detach(false);
      await (await session.sender(topic('old'))).send(message('kept'));
      await add({ name: 'stomp-durable.app.mine', operation, permission: 'deny' });
      const refused = await session.receiver(topic('new', { durable: 2 }), { name: 'mine' });
      expect(errorOf(refused)).toMatch(/^amqp:unauthorized-access/);
      const request = await management(session);
      expect((await request('GET', '/queues/stomp-durable.app.mine', map({}))).body.message_count).toBe(1);
    }),
);

it('reports the options that have no effect', () =>
  scene({}, async ({ connect, rig }) => {
    const session = (await connect()).begin();
    await session.receiver(queue('q', { filter: new Map([filter('apache.org:no-local-filter:list', null)]) }));
    await (await session.sender('/queues/q')).send({ properties: { absoluteExpiryTime: 1 }, value: 'late' });
    expect(
      rig
        .node(1)
        .ignoredOptions.list()
        .map(({ option }) => option),
    ).toEqual(['no-local', 'absolute-expiry-time']);
  }));

it('selects by typed properties, browses without taking, and orders by priority', () =>
  scene({}, async ({ connect, drain }) => {
    const session = (await connect(JMS)).begin();
    const sender = await session.sender(queue('q'));
    await sender.send(message('text', { application: { n: '5' } }));
    await sender.send(message('number', { application: { n: int(5) }, properties: { subject: 'order' } }));
    await sender.send(message('urgent', { header: { durable: true, priority: 9 } }));
    const browse = async (more) =>
      bodiesOf(await drain(session, queue('q', { distributionMode: 'copy', ...more }), { sndSettleMode: 1 }));
    expect(await browse()).toEqual(['text', 'number', 'urgent']);
    expect(await browse(selector("JMSType = 'order'"))).toEqual(['number']);
    expect(errorOf(await session.receiver(queue('q', selector('n ='))))).toMatch(
      /^amqp:invalid-field: invalid selector/,
    );
    expect(bodiesOf(await drain(session, queue('q', selector('n > 4'))))).toEqual(['number']);
    const rest = await drain(session, queue('q'));
    expect(rest.deliveries.map(({ body, header }) => [String(body), header.priority])).toEqual([
      ['urgent', 9],
      ['text', null],
    ]);
  }));

it('gives all messages to one exclusive consumer, and the rest to the next when it leaves', () =>
  scene({}, async ({ connect, pause }) => {
    const session = (await connect(JMS)).begin();
    const exclusive = queue('q?consumer.exclusive=true');
    const links = [await session.receiver(exclusive), await session.receiver(exclusive)];
    for (const link of links) await link.flow(10).then(pause);
    const sender = await session.sender(exclusive);
    for (const body of ['a', 'b', 'c']) await sender.send(message(body));
    await pause();
    expect(links.map(bodiesOf)).toEqual([['a', 'b', 'c'], []]);
    session.settle(0, ACCEPTED);
    await links[0].detach();
    await pause();
    expect(bodiesOf(links[1])).toEqual(['b', 'c']);
    expect(errorOf(await session.receiver(queue('q?consumer.retroactive=true')))).toMatch(
      /retroactive=true" is not supported/,
    );
  }));

it('delays a message, and shows an expired one in the dead-letter queue without its expiry', () =>
  scene({}, async ({ connect, drain, pause, clock }) => {
    const session = (await connect(JMS)).begin();
    const sender = await session.sender(queue('q'));
    const now = Math.floor(clock.wallNow());
    await sender.send(message('later', { annotations: { 'x-opt-delivery-time': timestamp(now + 20_000) } }));
    await sender.send(message('brief', { properties: { messageId: 'ID:1', absoluteExpiryTime: now + 3000 } }));
    await pause(10_000);
    expect(bodiesOf(await drain(session, queue('q')))).toEqual([]);
    await pause(15_000);
    expect(bodiesOf(await drain(session, queue('q')))).toEqual(['later']);
    const { deliveries } = await drain(session, queue('ActiveMQ.DLQ'));
    expect(deliveries).toMatchObject([
      { header: { ttl: null }, properties: { messageId: 'ID:1', absoluteExpiryTime: null } },
    ]);
  }));

it('keeps a durable subscription through a detach, and ends it with a close', () =>
  scene({}, async ({ connect, drain }) => {
    const session = (await connect(named('app'))).begin();
    const durable = topic('news.*', { durable: 2, distributionMode: 'copy' });
    const sender = await session.sender(topic('news.eu'));
    expect((await sender.send(message('before'))).kind).toBe('accepted');
    const first = await session.receiver(durable, { name: 'mine' });
    const shared = { ...durable, capabilities: ['topic', 'shared'] };
    expect(errorOf(await session.receiver(shared, { name: 'mine|2' }))).toMatch(/^amqp:resource-locked/);
    await first.detach(false);
    await sender.send(message('meanwhile'));
    const second = await drain(session, durable, { name: 'mine' });
    expect(bodiesOf(second)).toEqual(['meanwhile']);
    await second.detach(false);
    const lookUp = () => session.attach({ name: 'mine', isReceiver: true, target: { kind: 'target' } });
    const found = await lookUp();
    expect(found.reply.source.address).toBe('news.*');
    expect(await found.detach()).toBeNull();
    expect(errorOf(await lookUp())).toMatch(/^amqp:not-found/);
  }));

it('keeps apart durable subscriptions whose names differ only after a bar', () =>
  scene({}, async ({ connect, drain }) => {
    const session = (await connect(named('app'))).begin();
    const subscribe = (name) => drain(session, topic(name, { durable: 2 }), { name: `orders|${name}` });
    await (await subscribe('eu')).detach(false);
    await (await session.sender(topic('eu'))).send(message('kept'));
    await (await subscribe('us')).detach(false);
    expect(bodiesOf(await subscribe('eu'))).toEqual(['kept']);
    const found = await session.attach({ name: 'orders|us', isReceiver: true, target: { kind: 'target' } });
    expect(found.reply.source.address).toBe('us');
  }));

it('shares a subscription between nodes, and deletes one that is not durable with its last consumer', () =>
  scene({ nodes: 3 }, async ({ connect, pause }) => {
    const shared = { address: 'news', capabilities: ['topic', 'shared', 'global'] };
    const clients = [await connect(named('one')), await connect(named('two'), 2)];
    const links = [];
    for (const client of clients) links.push(await client.begin().receiver(shared, { name: 'all|global-volatile1' }));
    for (const link of links) await link.flow(2);
    const sender = await clients[0].begin().sender(topic('news'));
    for (const body of 'abcd') await sender.send(message(body));
    await pause();
    expect(links.flatMap(bodiesOf).toSorted((a, b) => a.localeCompare(b))).toEqual([...'abcd']);
    const request = await management(clients[0].begin());
    const statuses = [];
    for (const link of links) {
      await link.detach();
      statuses.push((await request('GET', '/queues/stomp-durable..all%7Cvolatile', map({}))).status);
    }
    expect(statuses).toEqual([200, 404]);
  }));

it('skips local messages, and serves temporary queues and topics', () =>
  scene({}, async ({ connect }) => {
    const [own, other] = [(await connect(named('own'))).begin(), (await connect(named('other'))).begin()];
    const noLocal = new Map([filter('apache.org:no-local-filter:list', 'NoLocalFilter{}')]);
    const link = await own.receiver(topic('news', { filter: noLocal }));
    await (await own.sender(topic('news'))).send(message('own'));
    await (await other.sender(topic('news'))).send(message('other'));
    await link.flow(1, { drain: true });
    expect(bodiesOf(link)).toEqual(['other']);
    const anonymous = await other.sender(null);
    for (const [kind, capability] of [
      [2, 'temporary-queue'],
      [3, 'temporary-topic'],
    ]) {
      const creator = await own.sender({ dynamic: true, capabilities: [capability] });
      const { address } = creator.reply.target;
      const reply = message(capability, { annotations: { 'x-opt-jms-dest': byte(kind) }, properties: { to: address } });
      const receiver = await own.receiver({ address, capabilities: [capability] });
      expect((await anonymous.send(reply)).kind).toBe('accepted');
      await receiver.flow(1, { drain: true });
      expect(bodiesOf(receiver)).toEqual([capability]);
      await receiver.detach();
      await creator.detach();
      expect(errorOf(await anonymous.send(reply))).toMatch(/^amqp:not-found/);
    }
  }));

it('keeps a client id unique across nodes and with OpenWire', () =>
  scene({ nodes: 3 }, async ({ connect, dial, network }) => {
    const first = await connect(named('app'));
    const refusal = async (id) => {
      const client = await dial(2);
      await expect(client.login(named(id))).rejects.toThrow();
      return errorOf(client);
    };
    expect(await refusal('app')).toBe('amqp:invalid-field: the client id "app" is already connected');
    await first.close();
    await connect(named('app'), 2);
    await (await new OpenWireClient('java').connect(network, 'node3', OPENWIRE_PORT)).logIn({ clientId: 'classic' });
    expect(await refusal('classic')).toMatch(/already connected/);
    const clientId = 'ID:00112233-4455-6677-8899-aabbccddeeff:1';
    const logIn = async (node) =>
      (await new OpenWireClient(node).connect(network, node, OPENWIRE_PORT)).logIn({ clientId });
    expect([await logIn('node1'), await logIn('node2')]).toEqual([null, expect.stringContaining('already connected')]);
  }));
