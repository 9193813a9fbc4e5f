/** Exchanges, queues, policies and permissions on a simulated node, with RabbitMQ's outcomes. */
import { expect, it } from 'vitest';
import { textHeader } from '../../../src/message/index.ts';
import { DIRECT_REPLY, readEnvelope } from '../../../src/queue/routing/index.ts';
import { ACK, bodies, REJECT, routingStory } from '../../rigs/routing-rig.ts';

const story = (plot, settings = []) => routingStory({ nodes: 1, settings }, plot);
const headers = (fields) => ({ headers: Object.entries(fields).map(([name, value]) => textHeader(name, value)) });
const EXCLUSIVE = { exclusive: true };
const KINDS = [
  ['replicated', {}],
  ['temporary', EXCLUSIVE],
];

it('routes by every type of exchange, through cycles and alternates, once per queue', () =>
  story(async ({ connect, ok, refused, rig }) => {
    const client = connect();
    for (const name of ['a', 'b', 'rest']) await client.queue(name);
    await client.exchange('in', 'topic', { arguments: { 'alternate-exchange': 'amq.fanout' } });
    await client.exchange('inner', 'direct', { internal: true });
    await client.bind('amq.fanout', 'rest');
    await client.bind('in', 'a', 'x.#');
    await client.bind('in', 'a', '*.y');
    await client.link('in', 'inner', '#.y');
    await client.link('inner', 'in', 'x.y');
    await client.bind('inner', 'b', 'x.y');
    await client.bind('amq.headers', 'a', '', { arguments: { 'x-match': 'any', n: 1, seen: null } });
    await client.bind('amq.headers', 'b', '', { arguments: { n: 1, m: 'z' } });
    await client.bind('amq.direct', 'b', 'sql', { arguments: { 'x-filter-sql': 'n > 1' } });
    await rig.topic('log');
    await client.bind('in', 'log', 'x.y');
    void client.publish('in', 'x.y');
    void client.publish('in', 'other');
    void client.publish('amq.headers', '', 'one', headers({ n: 1 }));
    void client.publish('amq.headers', '', 'both', headers({ n: 1, m: 'z', 'routing.key': 'forged' }));
    void client.publish('', 'a', 'copied', { bcc: ['b', 'a'] });
    expect(await ok(client.publish('amq.direct', 'sql', 'low', headers({ n: 1 })))).toBe('unroutable');
    expect(await ok(client.publish('amq.direct', 'sql', 'high', headers({ n: 2 })))).toBe('routed');
    const taken = await client.take('a');
    expect(bodies(taken)).toEqual(['x.y', 'one', 'both', 'copied']);
    expect(
      taken.map((each) => readEnvelope(each.headers, 'a')).map((each) => `${each.exchange}/${each.routingKey}`),
    ).toEqual(['in/x.y', 'amq.headers/', 'amq.headers/', '/a']);
    expect(bodies(await client.take('b'))).toEqual(['x.y', 'both', 'copied', 'high']);
    expect(bodies(await client.take('rest'))).toEqual(['other']);
    expect(await rig.values('log')).toEqual(['x.y']);
    expect(await ok(client.publish('', 'missing'))).toBe('unroutable');
    expect(await refused(client.publish('nope', ''))).toBe("not-found: no exchange 'nope' in vhost '/'");
    expect(await refused(client.publish('inner', ''))).toMatch(/^denied: cannot publish to internal/);
  }));

it('refuses what RabbitMQ refuses', () =>
  story(async ({ connect, ok, refused, rig }) => {
    const [client, other] = [connect(), connect()];
    const { session } = client;
    await client.queue('q', { 'x-max-length': 5, 'x-queue-type': 'quorum' });
    await client.queue('q', { 'x-max-length': 5 });
    await other.queue('mine', {}, EXCLUSIVE);
    await client.exchange('x', 'direct');
    await client.bind('x', 'q');
    await rig.topic('log');
    await rig.queue('tube');
    await client.queue('tube', { 'x-queue-type': 'quorum' }, { durable: false });
    await ok(client.publish('', 'q'));
    await client.consume('q', { exclusive: true, credit: 0 });
    const cases = [
      [
        session.declareQueue({ name: 'q' }),
        /^conflict: inequivalent arg 'x-max-length' .* received none but current is '5'/,
      ],
      [session.declareQueue({ name: 'q', durable: false }), /^conflict: inequivalent arg 'durable'/],
      [session.declareQueue({ name: 'q', exclusive: true }), /^locked/],
      [session.declareQueue({ name: 'log' }), /^conflict: .*queue.mode=queue/],
      [session.declareQueue({ name: 'tube', arguments: { 'x-message-ttl': 5 } }), /^conflict: .*queue.ttl.ms/],
      [session.declareQueue({ name: 'amq.q' }), /^denied/],
      [
        session.declareQueue({ name: 'n', arguments: { 'x-message-ttl': -1 } }),
        /^invalid: invalid arg 'x-message-ttl'/,
      ],
      [session.declareQueue({ name: 'n', arguments: { 'x-queue-type': 'other' } }), /^invalid: .*"other"/],
      [session.declareQueue({ name: 'mine', exclusive: true }), /^locked/],
      [session.get('mine'), /^locked/],
      [session.bind(client.binding('x', 'mine')), /^locked/],
      [session.checkQueue('n'), /^not-found: no queue 'n'/],
      [session.bind(client.binding('x', 'n')), /^not-found: no queue 'n'/],
      [session.bind(client.binding('', 'q')), /^denied/],
      [session.declareExchange({ name: 'x', type: 'topic' }), /^conflict: inequivalent arg 'type'/],
      [session.declareExchange({ name: 'y', type: 'hash' }), /^invalid: unknown exchange type/],
      [session.declareExchange({ name: 'amq.y', type: 'topic' }), /^denied/],
      [session.deleteExchange('x', { ifUnused: true }), /^conflict: .* in use/],
      [session.deleteQueue('q', { ifEmpty: true }), /^conflict: .* not empty/],
      [other.session.consume('q', { prefetch: 1 }), /^exclusive: .* in exclusive use/],
    ];
    for (const [call, expected] of cases) expect(await refused(call)).toMatch(expected);
    expect(await ok(session.deleteQueue('n'))).toBe(0);
    expect(await ok(session.deleteQueue('q'))).toBe(1);
  }));

it.each(KINDS)('a %s queue orders, requeues, limits and dead-letters its messages', (_kind, kind) =>
  story(async ({ cluster, connect, ok, refused, rig }) => {
    const client = connect();
    const toDead = { 'x-dead-letter-exchange': 'amq.fanout' };
    await client.queue('dead');
    await client.queue('watch', {}, EXCLUSIVE);
    for (const name of ['dead', 'watch']) await client.bind('amq.fanout', name);
    await client.queue('q', { ...toDead, 'x-max-priority': 2, 'x-delivery-limit': 1 }, kind);
    for (const priority of [0, 2, 1, 9]) void client.publish('', 'q', `p${priority}`, { priority });
    expect(await client.count('q')).toBe(4);
    const { consumer, got } = await client.consume('q', { prefetch: 1 });
    const requeue = { kind: 'release', delayMs: 0 };
    for (const settlement of [requeue, requeue, REJECT, ACK]) {
      await cluster.run(50);
      await ok(consumer.settle(got.at(-1), settlement));
    }
    await cluster.run(50);
    expect(got.map((each) => `${bodies([each])}#${each.attempts}`)).toEqual(['p2#1', 'p2#2', 'p9#1', 'p1#1', 'p0#1']);
    await cluster.wait(consumer.cancel());
    expect(await ok(client.session.checkQueue('q'))).toMatchObject({ messages: 0, unacknowledged: 1, consumers: 0 });
    await ok(consumer.settle(got.at(-1), ACK));
    await ok(client.publish('', 'q', 'late', { ttlMs: 100 }));
    await cluster.run(300);
    await client.queue('short', { ...toDead, 'x-max-length': 1 }, kind);
    await client.queue('strict', { 'x-max-length': 1, 'x-overflow': 'reject-publish' }, kind);
    for (const body of ['old', 'new']) await ok(client.publish('', 'short', body));
    await ok(client.publish('', 'strict'));
    expect(await refused(client.publish('', 'strict'))).toMatch(/^full/);
    await cluster.run(200);
    const dead = await client.take('dead');
    expect(bodies(dead)).toEqual(['p2', 'p9', 'late', 'old']);
    expect(bodies(await client.take('watch'))).toEqual(bodies(dead));
    const envelopes = dead.map((each) => readEnvelope(each.headers, 'dead'));
    expect(envelopes.map(({ deaths }) => deaths[0].reason)).toEqual([
      'delivery_limit',
      'rejected',
      'expired',
      'maxlen',
    ]);
    expect(envelopes[2]).toMatchObject({
      exchange: 'amq.fanout',
      routingKey: 'q',
      deaths: [{ queue: 'q', count: 1, exchange: '', routingKeys: ['q'], ttlMs: 100, first: true }],
    });
    expect(await ok(client.session.purge('short'))).toBe(1);
    const discarded = kind.exclusive ? { delivery_limit: 1, rejected: 1, expired: 1, maxlen: 1, purged: 1 } : {};
    expect(Object.fromEntries(rig.node().routing.usage.discarded)).toEqual(discarded);
  }),
);

it.each(KINDS)('a retry loop of %s queues counts its deaths, and a cycle without a rejection ends', (_kind, kind) =>
  story(async ({ cluster, connect, ok }) => {
    const client = connect();
    const to = (queue) => ({ 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': queue });
    await client.queue('work', to('wait'), kind);
    await client.queue('wait', { ...to('work'), 'x-message-ttl': 50 }, kind);
    const { consumer, got } = await client.consume('work');
    await ok(client.publish('', 'work'));
    for (let round = 1; round <= 3; round += 1) {
      await cluster.until(() => got.length === round, 1000, 'a delivery');
      await ok(consumer.settle(got.at(-1), round < 3 ? REJECT : ACK));
    }
    expect(readEnvelope(got[2].headers, 'work').deaths).toMatchObject([
      { queue: 'wait', reason: 'expired', count: 2 },
      { queue: 'work', reason: 'rejected', count: 2, first: true },
    ]);
    await client.queue('ping', { ...to('pong'), 'x-message-ttl': 200 }, kind);
    await client.queue('pong', { ...to('ping'), 'x-message-ttl': 200 }, kind);
    await ok(client.publish('', 'ping'));
    await cluster.run(300);
    expect(await client.count('pong')).toBe(1);
    await cluster.run(200);
    expect([await client.count('ping'), await client.count('pong')]).toEqual([0, 0]);
  }),
);

it.each(KINDS)(
  'an unused %s queue is deleted, and takes its bindings and auto-delete exchanges with it',
  (_kind, kind) =>
    story(async ({ cluster, connect, refused, table, rig }) => {
      const client = connect();
      for (const name of ['outer', 'inner']) await client.exchange(name, 'fanout', { autoDelete: true });
      await client.link('outer', 'inner');
      await client.queue('auto', {}, { ...kind, autoDelete: true });
      await client.bind('inner', 'auto');
      const [first, second] = [await client.consume('auto'), await client.consume('auto')];
      await cluster.wait(first.consumer.cancel());
      expect(await client.count('auto')).toBe(0);
      await cluster.wait(second.consumer.cancel());
      expect(await refused(client.session.checkQueue('auto'))).toMatch(/^not-found/);
      await client.queue('idle', { 'x-expires': 1000 }, kind);
      await cluster.run(700);
      await client.count('idle');
      await cluster.run(700);
      expect(table().queues.has('idle')).toBe(true);
      await cluster.run(500);
      expect(table()).toMatchObject({
        bytes: 0,
        exchanges: { size: 0 },
        queues: { size: 0 },
        byDestination: { size: 0 },
      });
      expect(rig.queues.list()).toEqual([]);
    }),
);

it('a delayed exchange routes when the delay is over, by the bindings of that time', () =>
  story(async ({ cluster, connect, ok, rig }) => {
    const client = connect();
    await client.exchange('later', 'x-delayed-message', { arguments: { 'x-delayed-type': 'direct' } });
    await client.queue('q');
    await ok(client.publish('later', 'k', 'held', { delayMs: 1000, ttlMs: 800 }));
    await ok(client.publish('later', 'unbound', 'lost', { delayMs: 1000 }));
    await client.bind('later', 'q', 'k');
    await ok(client.publish('later', 'k', 'now'));
    expect(bodies(await client.take('q'))).toEqual(['now']);
    await cluster.run(1200);
    const taken = await client.take('q');
    expect(bodies(taken)).toEqual(['held']);
    expect(readEnvelope(taken[0].headers, 'q')).toEqual({ exchange: 'later', routingKey: 'k', deaths: [] });
    expect((await rig.stats('__delayed')).finished).toMatchObject({ forwarded: 1, dropped: 1 });
  }));

it('policies change existing queues, and a virtual host is a namespace that ends with all it holds', () =>
  story(async ({ connect, ok, refused, routing, rig, table }) => {
    const admin = routing();
    expect(await refused(admin.connect('shop'))).toMatch(/^not-found/);
    await ok(admin.createVhost('shop'));
    const ends = [];
    const client = connect(1, { vhost: 'shop', onEnd: (error) => ends.push(error.code) });
    await client.queue('jobs', { 'x-max-length': 5 });
    await client.queue('é'.repeat(127));
    await client.queue('live', {}, EXCLUSIVE);
    expect(await ok(connect().publish('', 'jobs'))).toBe('unroutable');
    const configs = () => Object.fromEntries(rig.queues.describe('q--shop--jobs').value.configs);
    const policy = (name, priority, definition, pattern = '^(?!x)') =>
      admin.setPolicy('shop', { name, pattern, applyTo: 'all', priority, definition });
    await ok(policy('low', 0, { 'max-length': 9, 'message-ttl': 60_000, 'alternate-exchange': 'amq.fanout' }));
    expect(configs()).toMatchObject({ 'queue.max.length': '5', 'queue.ttl.ms': '60000' });
    await client.bind('amq.fanout', 'live');
    for (const body of ['1', '2']) expect(await ok(client.publish('amq.topic', 'unbound', body))).toBe('routed');
    await ok(policy('high', 1, { 'max-length': 1 }));
    expect(configs()['queue.max.length']).toBe('1');
    expect(configs()['queue.ttl.ms']).toBeUndefined();
    await ok(client.publish('', 'live', '3'));
    expect(bodies(await client.take('live'))).toEqual(['3']);
    expect(admin.queues('shop').map((each) => [each.policy, each.node])).toEqual([
      ['high', null],
      ['high', 1],
      ['high', null],
    ]);
    expect(await refused(policy('bad', 0, {}, '(a+)+$'))).toMatch(/^invalid: .*repeat a group/);
    expect(await refused(policy('bad', 0, { 'federation-upstream': 'u' }))).toMatch(/^invalid: .*federation-upstream/);
    await ok(admin.deletePolicy('shop', 'high'));
    expect(configs()['queue.max.length']).toBe('5');
    await ok(admin.deleteVhost('shop'));
    expect([ends, rig.queues.list(), table().bytes, admin.vhosts()]).toEqual([['not-found'], [], 0, ['/']]);
  }));

it('deleting a topic through another protocol removes its bindings and ends its consumers', () =>
  story(async ({ cluster, connect, ok, rig, table }) => {
    const client = connect();
    await client.queue('q');
    await client.bind('amq.direct', 'q');
    const { ended } = await client.consume('q');
    await ok(rig.operations.run('delete', { topic: 'q' }));
    await cluster.run(50);
    expect([ended, table().bytes]).toEqual([['not-found'], 0]);
  }));

it('every operation needs its ACL, and routing cannot be used to reach more', () =>
  story(
    async ({ cluster, connect, ok, refused, routing, rig }) => {
      const allow = async (name, operation) => {
        const acl = {
          resourceType: 'topic',
          name,
          pattern: 'prefixed',
          principal: 'User:app',
          host: '*',
          operation,
          permission: 'allow',
        };
        await cluster.wait(
          rig
            .node()
            .commands()
            .submit({ kind: 'create-acls', acls: [acl] }, 5000),
        );
      };
      const root = connect(1, { principal: 'User:root' });
      await root.queue('secret');
      const client = connect(1, { principal: 'User:app' });
      const { session } = client;
      await allow('app', 'all');
      await allow('exchange:app', 'all');
      await client.exchange('app', 'fanout');
      await client.queue('app');
      await client.bind('app', await client.queue('', {}, EXCLUSIVE));
      expect(await ok(client.publish('app', ''))).toBe('routed');
      const leaking = (more) =>
        session.declareQueue({ name: 'app2', arguments: { 'x-dead-letter-exchange': '', ...more } });
      const calls = [
        client.publish('', 'secret'),
        client.publish('', 'app', '', { cc: ['secret'] }),
        client.publish('', `${DIRECT_REPLY}.1.x`),
        client.publish('amq.topic', ''),
        session.bind(client.binding('app', 'secret')),
        session.bind(client.binding('amq.topic', 'app')),
        session.declareExchange({ name: 'app2', type: 'direct', arguments: { 'alternate-exchange': '' } }),
        leaking({}),
        leaking({ 'x-dead-letter-routing-key': 'secret' }),
        session.declareQueue({ name: 'app2', configs: { 'queue.forward.topic': 'secret' } }),
        session.declareQueue({ name: 'other' }),
        session.declareExchange({ name: 'other', type: 'direct' }),
        ...['get', 'purge', 'checkQueue', 'deleteQueue', 'deleteExchange'].map((call) => session[call]('secret')),
        session.consume('secret', { prefetch: 1 }),
        routing(1, 'User:app').createVhost('v'),
      ];
      for (const call of calls) expect(await refused(call)).toMatch(/^denied: /);
      expect(
        routing(1, 'User:app')
          .queues()
          .map(({ name }) => name),
      ).toEqual(['app']);
    },
    ['authorizer=true', 'super.users=User:root'],
  ));
