/** The HTTP API applies what a dry run showed, says what a change did, and marks the figures that are not exact. */
import { beforeAll, describe, expect, it, vi } from 'vitest';
import { NodeView } from '../../../../src/protocols/http/index.ts';
import { acl, passwordOf, SaslCluster } from '../../../security/sasl-cluster.ts';
import { serveApi } from '../../../rigs/http-api-rig.ts';
import { tell } from '../../../rigs/story.ts';

const as = (user, more = {}) => ({
  headers: { authorization: `Basic ${Buffer.from(`${user}:${passwordOf(user)}`).toString('base64')}`, ...more },
});
const values = (count, more = {}) => ({ records: Array.from({ length: count }, () => ({ value: 'v', ...more })) });
const refusal = (status, text) => ({ status, error: expect.stringContaining(text) });

let cluster;
let ok;
let send;

beforeAll(async () => {
  cluster = await SaslCluster.start([], 1);
  ({ ok, send } = serveApi(cluster, as('admin')));
});

describe('what a dry run showed', () => {
  it('is the offsets that are committed, or the request is refused', async () => {
    await ok('POST /topics', { name: 'orders', partitions: 1 });
    await ok('POST /topics/orders/records', values(3));
    const planned = await ok('POST /groups/g/offsets', { topic: 'orders', to: ' end ', dryRun: true });
    const offsets = planned.offsets.map(({ topic, partition, offset, previous }) => ({
      topic,
      partition,
      offset,
      previous,
    }));
    await ok('POST /topics/orders/records', values(25));
    for (const _repeated of [false, true])
      expect((await ok('POST /groups/g/offsets', { offsets })).offsets).toMatchObject([{ offset: 3, lag: 25 }]);
    await ok('POST /groups/g/offsets', { to: '9' });
    for (const [body, status, text] of [
      [{ offsets }, 409, 'the commit of orders-0 is 9'],
      [{ offsets: [{ topic: 'orders', partition: 0, offset: 29 }] }, 409, 'outside the log'],
      [{ offsets: [{ topic: 'orders', partition: 1, offset: 0 }] }, 404, 'no partition 1'],
      [{ offsets: [...offsets, ...offsets] }, 400, 'twice'],
      [{ offsets, to: 'end' }, 400, 'either'],
      [{ offsets, topic: 'orders' }, 400, 'leave them out'],
    ])
      expect(await send('POST /groups/g/offsets', body)).toMatchObject(refusal(status, text));
    expect((await ok('GET /groups/g')).partitions).toMatchObject([{ offset: 9 }]);
  });

  it('is the messages that are replayed', async () => {
    await ok('POST /queues', { name: 'kept', configs: { 'queue.history': '1h' } });
    const finish = async (count) => (
      await ok('POST /queues/kept/messages', values(count)),
      ok('POST /queues/kept/purge')
    );
    await finish(2);
    const { replayed, selection } = await ok('POST /queues/kept/replay', { from: '-5s', dryRun: true });
    expect(replayed).toBe(2);
    await cluster.run(6000);
    await finish(5);
    expect(await ok('POST /queues/kept/replay', selection)).toMatchObject({ replayed: 2, cursor: null });
  });

  it('is the changes that an import makes', async () => {
    const file = { version: 1, topics: [{ name: 'imported', configs: { 'retention.ms': '1000' } }] };
    const only = async () =>
      as('admin', { 'flotilla-instances': (await ok('POST /definitions?dryRun', file)).instance });
    const creates = await only();
    await ok('POST /topics', { name: 'imported' });
    expect(await send('POST /definitions', file, creates)).toMatchObject(refusal(412, 'since the dry run'));
    expect((await ok('POST /definitions', file, await only())).results).toMatchObject([{ action: 'update' }]);
  });
});

describe('a result', () => {
  it('tells a change from its repetition', async () => {
    await ok('POST /queues', { name: 'news', configs: { 'queue.mode': 'subscriptions' } });
    const binding = { source: 'events', destination: 'kept', routingKey: 'a', arguments: { b: 1 } };
    for (const [line, body] of [
      ['POST /vhosts', { name: 'shop' }],
      ['POST /exchanges', { name: 'events', type: 'topic' }],
      ['POST /bindings', binding],
      ['POST /bindings', { ...binding, arguments: { b: 2 } }],
      ['POST /policies', { name: 'p', pattern: '^x', definition: { 'max-length': 1 } }],
      ['POST /policies', { name: 'p', pattern: '^x', definition: { 'max-length': 2 } }],
      ['POST /queues/news/subscriptions', { group: 'fans' }],
      ['POST /queues/news/subscriptions', { group: 'fans', configs: { 'queue.delivery.limit': '3' } }],
      ['POST /queues/kept/pause'],
      ['POST /queues/kept/resume'],
      ['PATCH /topics/orders/configs', { 'retention.ms': '2d' }],
      ['PATCH /topics/orders/configs', { 'retention.ms': null }],
      ['POST /acls', acl('read', 'topic', 'orders')],
      ['POST /acls/delete', acl('read', 'topic', 'orders')],
      ['POST /quotas', { entity: { user: 'ann' }, values: { request_rate: 5 } }],
      ['POST /bindings/delete', binding],
      ['DELETE /policies/p'],
      ['DELETE /exchanges/events'],
      ['DELETE /vhosts/shop'],
    ]) {
      expect(await ok(line, body), line).toMatchObject({ ok: true, changed: true });
      expect(await ok(line, body), line).toEqual({ ok: true, changed: false, note: expect.any(String) });
    }
    expect(await ok('POST /queues/news/subscriptions', { group: 'fans', from: 'earliest' })).toMatchObject({
      note: 'group fans is already subscribed',
      warning: expect.stringContaining('keeps its position'),
    });
  });

  it('does not take a new subscription with configs for an existing one', async () => {
    await ok('POST /queues', { name: 'fresh', configs: { 'queue.mode': 'subscriptions' } });
    const body = { group: 'new', from: 'earliest', configs: { 'queue.delivery.limit': '3' } };
    expect(await ok('POST /queues/fresh/subscriptions', body)).toEqual({ ok: true, changed: true });
  });

  it('counts the redriven messages that wait for room', async () => {
    await ok('POST /queues', { name: 'full', configs: { 'queue.max.length': '2' } });
    await ok('POST /queues/full/messages', values(2));
    const { messages } = await ok('POST /queues/full/receive?max=2&wait=5s');
    await ok('POST /queues/full/settle', { receipts: messages.map(({ receipt }) => receipt), action: 'reject' });
    await cluster.run(2000);
    await ok('POST /queues/full/messages', values(2));
    expect(await ok('POST /queues/full.dlq/redrive', {})).toMatchObject({ redriven: 2, waiting: 2 });
    expect((await ok('GET /queues/full')).subscriptions).toMatchObject([{ deadLetters: 2 }]);
  });

  it('names the queues that refused and received a publish, if the caller may describe them', async () => {
    for (const destination of ['full', 'kept']) await ok('POST /bindings', { source: 'amq.fanout', destination });
    const publish = (user) => send('POST /exchanges/amq.fanout/messages', values(1), as(user));
    expect(await publish('admin')).toMatchObject({
      status: 429,
      error: expect.stringMatching(/^full refused the message: .*; kept received it/),
      copies: [{ received: { count: 1, queues: ['kept'] }, refused: { count: 1, queues: ['full'] } }],
    });
    await cluster.setAcls([acl('describe', 'cluster'), acl('write', 'topic', 'exchange:amq.fanout')]);
    const hidden = await publish('alice');
    expect(hidden.error).toMatch(/^1 queue refused the message: .*; 1 queue received it/);
    expect(hidden.copies).toEqual([{ received: { count: 1, queues: [] }, refused: { count: 1, queues: [] } }]);
  });

  it('warns of a policy that does not cover a queue that it matches', async () => {
    await ok('POST /definitions', { queues: [{ name: 'capped-amqp', vhost: '/' }] });
    await ok('POST /queues', { name: 'capped' });
    const { warning } = await ok('POST /policies', {
      name: 'cap',
      pattern: '^capped',
      definition: { 'max-length': 1 },
    });
    expect(warning).toMatch(/^it does not apply to capped: /);
    expect((await ok('GET /queues/capped')).notes).toEqual([expect.stringContaining('policy cap does not apply')]);
    expect((await ok('GET /queues/capped-amqp')).notes).toEqual([]);
  });

  it('refuses names that match nobody, and warns of those that not every protocol takes', async () => {
    const grant = (principal) => send('POST /acls', acl('read', 'topic', 'orders', { principal }));
    const limit = (user) => send('POST /quotas', { entity: { user }, values: { request_rate: 5 } });
    for (const principal of ['User:', 'user:ann', 'User: ann', 'User:User:ann', 'User:bob '])
      expect(await grant(principal), principal).toMatchObject(refusal(400, 'would match nobody'));
    expect(await limit('User:ann')).toMatchObject(refusal(400, 'would match nobody'));
    for (const [name, text] of Object.entries({ 'bob ': 'space', 'svc:mail': 'colon' })) {
      expect((await ok('POST /users', { name, password: 'secret' })).warning).toContain(text);
      expect([(await grant(`User:${name}`)).status, (await limit(name)).status]).toEqual([200, 200]);
    }
    expect(await ok('POST /users', { name: 'plain', password: 'secret' })).toEqual({ ok: true });
    const old = { version: 1, acls: [acl('read', 'topic', 'orders', { principal: 'user:ann' })] };
    expect((await ok('POST /definitions', old)).results).toMatchObject([{ action: 'skip' }]);
  });
});

describe('a figure', () => {
  it('calls a lag incomplete beside a partition that the group may not read', async () => {
    await ok('POST /topics', { name: 'wide', partitions: 3 });
    await ok('POST /groups/partly/offsets', { topic: 'wide', partitions: [0], to: 'end' });
    expect(await ok('GET /groups/partly')).toMatchObject({ lag: 0, partitions: [{ partition: 0 }] });
    await ok('POST /topics/wide/records', values(4, { partition: 2 }));
    const lag = {
      lag: 0,
      caveats: { lag: { kind: 'incomplete', reason: expect.stringContaining('no commit for 1') } },
    };
    expect(await ok('GET /groups/partly')).toMatchObject(lag);
    expect((await ok('GET /groups?search=partly')).groups).toMatchObject([{ ...lag, error: null }]);
  });

  it("calls the rates of a node's first response unknown", async () => {
    const fresh = await SaslCluster.start([], 1);
    const api = serveApi(fresh, as('admin'));
    await api.ok('POST /topics', { name: 'rated', partitions: 1 });
    await api.ok('POST /topics/rated/records', values(1));
    const kinds = async () =>
      [await api.ok('GET /topics/rated'), (await api.ok('GET /cluster')).nodes[0].live].map(
        ({ caveats }) => caveats?.rates?.kind,
      );
    expect(await kinds()).toEqual(['incomplete', 'incomplete']);
    await fresh.run(1000);
    expect(await kinds()).toEqual([undefined, undefined]);
  });

  it('says that a filter is still to be applied, and that ACLs hide subscriptions', async () => {
    await ok('POST /queues/news/messages', values(12));
    await ok('POST /queues/news/subscriptions', {
      group: 'few',
      from: 'earliest',
      configs: { 'queue.filter.tags': 'a' },
    });
    const { subscriptions, unlisted } = await ok('GET /queues/news');
    expect(subscriptions.map(({ caveats }) => caveats.ready?.kind)).toEqual([undefined, 'upper-bound']);
    expect(unlisted).toBeNull();
    expect((await ok('GET /queue-totals?name=news')).ready.caveats.messages.kind).toBe('upper-bound');
    await cluster.setAcls([acl('read', 'topic', 'news')]);
    expect(await ok('GET /queues/news', undefined, as('alice'))).toMatchObject({
      subscriptions: [],
      unlisted: { kind: 'hidden' },
    });
    const { ready, deadLetters } = await ok('GET /queue-totals', undefined, as('alice'));
    expect([ready, deadLetters]).toMatchObject(Array(2).fill({ caveats: { messages: { kind: 'hidden' } } }));
  });

  it('is never healthy or whole while a node does not respond', () =>
    tell({}, async (stage) => {
      const api = serveApi(stage.cluster, { node: stage.cluster.controller() });
      await api.ok('POST /topics', { name: 'single', partitions: 3, replicationFactor: 1 });
      await api.ok('POST /topics', { name: 'safe', partitions: 1, replicationFactor: 3 });
      await api.ok('POST /groups/g/offsets', { topic: 'single', to: 'end' });
      expect(await api.ok('GET /cluster')).toMatchObject({ health: { state: 'healthy' } });
      const { coordinator } = await api.ok('GET /groups/g');
      const lost = [1, 2, 3].find((node) => node !== stage.cluster.controller() && node !== coordinator);
      stage.cluster.kill(lost);
      const [all, safe] = await stage.cluster.wait(
        Promise.all([api.begin('GET /cluster'), api.begin('GET /topics/safe')]),
      );
      expect(all.nodes[lost - 1]).toMatchObject({ live: null, fenced: false });
      const health = { state: 'degraded', reasons: [expect.stringContaining(`node ${lost} is not responding`)] };
      expect([all, safe]).toMatchObject([{ health, toleratedFailures: 0 }, { health }]);
      await stage.cluster.run(10_000);
      expect((await api.ok('GET /topics/single')).caveats.records.kind).toBe('incomplete');
      expect((await api.ok('GET /topics/safe')).caveats).toEqual({});
      expect((await api.ok('GET /groups/g')).caveats.lag.kind).toBe('incomplete');
    }));

  it('is not healthy if a silent node is fenced while the status is put together', () =>
    tell({}, async ({ cluster: three }) => {
      const [self, lost] = [three.controller(), (three.controller() % 3) + 1];
      const [api, { node }] = [serveApi(three, { node: self }), three.node(self)];
      const { statusSteps } = NodeView.prototype;
      const spy = vi.spyOn(NodeView.prototype, 'statusSteps').mockImplementationOnce(function* () {
        const status = yield* statusSteps.call(this);
        const image = node.image();
        const brokers = new Map(image.brokers).set(lost, { ...image.brokers.get(lost), fenced: true });
        vi.spyOn(node, 'image').mockReturnValueOnce({ ...image, brokers });
        return status;
      });
      three.kill(lost);
      const { health } = await api.ok('GET /cluster').finally(() => spy.mockRestore());
      expect(health).toEqual({ state: 'degraded', reasons: [expect.stringContaining('is not responding')] });
    }));
});

describe('a way on', () => {
  it('is there through the records of many partitions', async () => {
    await ok('POST /topics', { name: 'many', partitions: 320 });
    await ok('POST /topics/many/records', {
      records: Array.from({ length: 960 }, (_, at) => ({ value: 'v', partition: at % 320 })),
    });
    const seen = new Set();
    for (let from = 'end'; from !== null;) {
      const page = await ok(`GET /topics/many/records?limit=300&from=${encodeURIComponent(from)}`);
      for (const { partition, offset } of page.records) seen.add(`${partition}:${offset}`);
      from = page.next;
    }
    expect(seen.size).toBe(960);
  });

  it('is there to a group named like a path segment', async () => {
    await ok('POST /groups/=../offsets', { topic: 'orders', to: 'end' });
    await ok('POST /groups/%3D../offsets', { topic: 'orders', to: 'end' });
    expect((await ok('GET /groups?search=..')).groups.map(({ group }) => group)).toEqual(['..', '=..']);
  });

  it('is there to import a file without its ACLs', async () => {
    const file = { version: 1, acls: [acl('write', 'topic', 'left-out')] };
    expect((await ok('POST /definitions?acls=false', file)).results).toMatchObject([{ kind: 'acl', action: 'skip' }]);
    expect((await ok('GET /acls?search=left-out')).total).toBe(0);
  });

  it('is shown by marking the last admin, and by plain words for bad input', async () => {
    const last = async () =>
      (await ok('GET /users')).users.filter(({ lastAdmin }) => lastAdmin).map(({ name }) => name);
    expect(await last()).toEqual(['admin']);
    await cluster.setAcls([acl('alter', 'cluster')]);
    expect(await last()).toEqual([]);
    for (const [line, body, error] of [
      ['POST /groups/g/offsets', { partitions: [null] }, 'item 1 of partitions: expected a whole number of at least 0'],
      [
        'POST /mirrors',
        { name: 'm', topics: 't', bootstrap: ['a:1', ''] },
        'item 2 of bootstrap: expected a text of 1 to 1024 characters, but it is empty',
      ],
      [
        'POST /topics',
        { name: 't', replicationFactor: 0 },
        'replicationFactor: expected a whole number of 1 to 256, not 0',
      ],
    ])
      expect(await send(line, body)).toMatchObject({ status: 400, error });
  });
});
