/** RocketMQ's filters, group settings and other options on simulated clusters, and its topics when they grow or are replaced. */
import { expect, it } from 'vitest';
import { batchOf, RemotingClient } from '../../../chaos/wire/index.ts';
import { subscriptionConfigs } from '../../../src/cluster/metadata/index.ts';
import { timeOf, v2 } from '../../../src/protocols/rocketmq/grpc/api.ts';
import { createServer } from '../../../src/protocols/rocketmq/index.ts';
import { group, shown, story, topic } from './rocketmq-grpc-rig.ts';

const SUBSCRIPTIONS = { configs: { 'queue.mode': 'subscriptions' } };
const ONE_QUEUE = { topic: 't', readQueueNums: 1, writeQueueNums: 1 };
const tags = (expression) => ({ filterExpression: { type: v2.FilterType.TAG, expression } });
const ignored = (node) =>
  node.ignoredOptions
    .list()
    .map(({ option }) => option)
    .sort();
const groupConfigs = (cluster) => Object.fromEntries(cluster.image().groupConfigs.get('g') ?? []);

async function remotingClient(cluster) {
  await cluster.wait(
    createServer(cluster.node(1).node, cluster.config(1, ['protocols=rocketmq']).protocols[0]).start(),
  );
  return cluster.wait(RemotingClient.connect(cluster.clientPorts().network, 'node1', 9876));
}

it("a filter leaves a queue's other messages for other consumers", () =>
  story({}, async ({ stage, cluster, connect, configure, node }) => {
    await stage.topic('t', { partitions: 2, configs: { 'queue.mode': 'queue' } });
    await configure({ 'queue.order': 'key' });
    const client = await connect();
    for (const tag of ['a', 'b', "it's", 'c', 'a']) await client.send(tag, { tag });
    expect((await cluster.wait((await remotingClient(cluster)).pull('t', 0, { subscription: 'none' }))).code).toBe(20);
    const own = await client.receive(tags("a || it's"));
    expect(shown(own).sort()).toEqual(['a#1', 'a#1', "it's#1"]);
    const sql = { filterExpression: { type: v2.FilterType.SQL, expression: "TAGS = 'b'" } };
    expect(shown(await client.receive({ group: { name: 'other' }, ...sql }))).toEqual(['b#1']);
    expect(shown(await client.receive(tags('*')))).toEqual(['c#1']);
    expect([await client.settle('AckMessage', own[0]), ignored(node)]).toEqual(['OK', ['queue.order']]);
  }));

it("a filter skips only its own group's messages", () =>
  story({}, async ({ stage, cluster, connect, node }) => {
    await stage.topic('t', SUBSCRIPTIONS);
    const client = await connect();
    for (const tag of ['a', 'b']) await client.send(tag, { tag });
    expect(shown(await client.receive(tags('b')))).toEqual(['b#1']);
    expect(shown(await client.receive({ group: { name: 'other' } }))).toEqual(['a#1', 'b#1']);
    const counts = await cluster.wait(node.operations.internal.run('counts', { topic: 't', group: 'g' }));
    expect(counts.value).toMatchObject([{ finished: { filtered: 1, acked: 0 } }]);
    const own = Object.fromEntries(subscriptionConfigs(cluster.image().topicsByName.get('t'), 'g'));
    const deadLetters = { 'queue.dead.letter.topic': 'q---25DLQ-25g' };
    expect([own, groupConfigs(cluster)]).toEqual([deadLetters, {}]);
  }));

it('reports members of a group with different filters, but not a changed or reordered filter', () =>
  story({}, async ({ stage, connect, node }) => {
    await stage.topic('t', SUBSCRIPTIONS);
    const [first, second] = [await connect(), await connect()];
    for (const filter of ['*', 'a || b', 'b||a', 'a || b']) await first.receive(tags(filter));
    await second.receive(tags('c'));
    expect(ignored(node)).toEqual([]);
    await first.receive(tags('a || b'));
    expect(ignored(node)).toEqual(['filter_expression']);
  }));

it('a batch with a message that the topic never takes stores nothing, and one that fills a queue says what it stored', () =>
  story({}, async ({ stage, cluster }) => {
    const limits = { 'max.message.bytes': '1000', 'queue.max.length': '2', 'queue.overflow': 'reject' };
    await stage.topic('t', { configs: { 'queue.mode': 'queue', ...limits } });
    await stage.topic('compacted', { configs: { 'cleanup.policy': 'compact' } });
    const client = await remotingClient(cluster);
    const send = (name, ...batch) => cluster.wait(client.send(name, batchOf(...batch), {}, { m: true }));
    const stored = async (name) => (await cluster.wait(client.pull(name, 0))).bodies;
    expect([(await send('t', ['a', 'b'.repeat(2000), 'c'])).code, await stored('t')]).toEqual([13, []]);
    expect([(await send('compacted', ['a', 'b'], [{ KEYS: 'k' }])).code, await stored('compacted')]).toEqual([13, []]);
    expect((await send('t', ['a', 'b', 'c'])).remark).toContain("2 of the batch's 3 messages were stored");
    expect(await stored('t')).toEqual(['a', 'b']);
  }));

it('group settings govern leased messages, and defaults replace no config', () =>
  story({}, async ({ stage, cluster, connect, node }) => {
    await stage.topic('t', SUBSCRIPTIONS);
    const [admin, client] = [await remotingClient(cluster), await connect()];
    const update = async (fields) => (await cluster.wait(admin.call(200, {}, { groupName: 'g', ...fields }))).code;
    const defaults = { consumeMessageOrderly: false, retryMaxTimes: 16, groupRetryPolicy: { type: 'CUSTOMIZED' } };
    expect(await update({ ...defaults, consumeEnable: true, retryQueueNums: 1, attributes: {} })).toBe(0);
    expect([groupConfigs(cluster), ignored(node)]).toEqual([{ 'rocketmq.group': 'true' }, []]);

    const groupRetryPolicy = { type: 'EXPONENTIAL', exponentialRetryPolicy: { initial: 100, max: 300, multiplier: 2 } };
    expect(await update({ consumeMessageOrderly: true, retryMaxTimes: 2, groupRetryPolicy })).toBe(0);
    const configs = { 'queue.order': 'key', 'queue.delivery.limit': '3', 'queue.retry.schedule': '100ms,200ms,300ms' };
    expect(groupConfigs(cluster)).toEqual({ ...configs, 'rocketmq.group': 'true' });
    for (const body of ['created', 'paid']) await client.send(body, { messageGroup: 'order' });
    expect([shown(await client.receive()), await client.receive()]).toEqual([['created#1'], []]);

    expect(
      await update({ consumeMessageOrderly: false, retryMaxTimes: 'many', consumeBroadcastEnable: false, other: 1 }),
    ).toBe(0);
    expect(groupConfigs(cluster)).toEqual({ ...configs, 'rocketmq.group': 'true' });
    expect(ignored(node)).toEqual(['consumeBroadcastEnable', 'consumeMessageOrderly', 'other', 'retryMaxTimes']);
  }));

it('reading as a group does not allow changing its configs', () =>
  story({ settings: ['authorizer=true'] }, async ({ cluster, node }) => {
    const acl = { resourceType: 'group', name: 'g', pattern: 'literal', principal: 'User:ANONYMOUS', host: '*' };
    const acls = [{ ...acl, operation: 'read', permission: 'allow' }];
    await cluster.wait(node.commands().submit({ kind: 'create-acls', acls }, 5000));
    const admin = await remotingClient(cluster);
    const { code } = await cluster.wait(admin.call(200, {}, { groupName: 'g', retryMaxTimes: 0 }));
    expect([code, groupConfigs(cluster), ignored(node)]).toEqual([0, {}, ['retryMaxTimes']]);
  }));

it('reports the fields and properties that have no effect, and a level of 0 does not cancel a timer', () =>
  story({}, async ({ cluster, connect, node }) => {
    const [remoting, client] = [await remotingClient(cluster), await connect()];
    await cluster.wait(
      remoting.call(17, { ...ONE_QUEUE, perm: 6, topicFilterType: 'SINGLE_TAG', attributes: '+queue.type=SimpleCQ' }),
    );
    await cluster.wait(remoting.send('t', 'later', { DELAY: 0, TIMER_DELAY_SEC: 60 }));
    expect([ignored(node), await client.receive()]).toEqual([[], []]);
    await cluster.wait(
      remoting.call(17, { ...ONE_QUEUE, readQueueNums: 2, attributes: '+reserve.time=1,-message.type' }),
    );
    await cluster.wait(remoting.send('t', 'x', { TIMER_DEL_UNIQKEY: 'id' }, { k: true, ns: 'tenant' }));
    await client.send('x', { bodyDigest: { checksum: '0' } }, { topic: { name: 't', resourceNamespace: 'tenant' } });
    expect(ignored(node)).toEqual([
      'TIMER_DEL_UNIQKEY',
      'body_digest',
      'ns',
      'reserve.time',
      'resource_namespace',
      'unitMode',
      'writeQueueNums',
    ]);
    expect((await client.send('x', { bodyEncoding: 9 })).code).toBe('MESSAGE_CORRUPTED');
  }));

it('a transactional message keeps its priority, and a push consumer chooses its delay and outlives its neighbour', () =>
  story({}, async ({ stage, cluster, connect }) => {
    await stage.topic('t', SUBSCRIPTIONS);
    const client = await connect();
    await client.send('plain');
    const [{ transactionId }] = (await client.send('urgent', { messageType: v2.MessageType.TRANSACTION, priority: 3 }))
      .entries;
    await client.call('EndTransaction', { topic, transactionId, resolution: 1 });
    await cluster.run(500);
    const held = await client.receive({ autoRenew: true });
    expect(shown(held)).toEqual(['urgent#1', 'plain#1']);
    await client.call('NotifyClientTermination', {});
    await client.settle('ChangeInvisibleDuration', held[0], { invisibleDuration: timeOf(100), suspend: true });
    expect(shown(await client.receive({ autoRenew: true }))).toEqual(['urgent#2']);
    await client.call('NotifyClientTermination', { group });
    // A termination uses no attempt. It only marks a first delivery as repeated.
    expect(shown(await client.receive({ autoRenew: true }))).toEqual(['urgent#2', 'plain#2']);
  }));

it('consumers get the messages of new partitions', () =>
  story({}, async ({ cluster, connect }) => {
    const [remoting, client] = [await remotingClient(cluster), await connect()];
    await cluster.wait(remoting.call(17, ONE_QUEUE));
    const latest = [{ key: 'share.auto.offset.reset', operation: 'set', value: 'latest' }];
    const resources = [{ resource: { kind: 'group', groupId: 'g' }, replaceAll: false, changes: latest }];
    await cluster.wait(
      cluster.node(1).node.commands().submit({ kind: 'alter-configs', resources, validateOnly: false }, 5000),
    );
    expect(await client.receive()).toEqual([]);
    await client.call('NotifyClientTermination', { group });
    await cluster.wait(remoting.call(17, { topic: 't', readQueueNums: 2, writeQueueNums: 2 }));
    await cluster.wait(remoting.send('t', 'new', {}, { e: 1 }));
    expect(shown(await client.receive())).toEqual(['new#1']);
    expect((await cluster.wait(remoting.pull('t', 0, { queueId: 1 }))).bodies).toEqual(['new']);
  }));

it('a topic that is created again inherits neither offsets nor delayed messages', () =>
  story({}, async ({ stage, cluster }) => {
    const client = await remotingClient(cluster);
    const place = { consumerGroup: 'g', topic: 't', queueId: 0 };
    await cluster.wait(client.send('t', 'old'));
    await cluster.wait(client.send('t', 'delayed', { DELAY: 2 }));
    const { next } = await cluster.wait(client.pull('t', 0, { commitOffset: 1 }));
    await cluster.wait(stage.admin.deleteTopic('t'));
    await cluster.run(100);
    expect(cluster.image().topicsByName.has('__delay.t')).toBe(false);
    for (const body of ['a', 'b']) await cluster.wait(client.send('t', body));
    expect((await cluster.wait(client.call(15, { ...place, commitOffset: next }))).code).toBe(1);
    expect(await cluster.wait(client.pull('t', next, { commitOffset: next }))).toMatchObject({ code: 21, next: 0 });
    await cluster.run(6000);
    expect((await cluster.wait(client.call(14, place))).fields.offset).toBe('0');
    expect((await cluster.wait(client.pull('t', 0))).bodies).toEqual(['a', 'b']);
  }));

it.each([
  ['simple', {}],
  ['push', { autoRenew: true }],
])('a message that crashes a %s consumer goes to the dead-letter topic without its batch', (_, kind) =>
  story({}, async ({ stage, cluster, connect, configure, node }) => {
    await stage.topic('t', SUBSCRIPTIONS);
    await configure({ 'queue.delivery.limit': '3' });
    const producer = await connect();
    for (const body of ['poison', 'a', 'b']) await producer.send(body);
    const handled = [];
    for (let round = 0; round < 12; round += 1) {
      const client = await connect();
      for (const message of await client.receive({ invisibleDuration: timeOf(10_000), ...kind })) {
        handled.push(...shown([message]));
        if (String(message.body) === 'poison') break;
        expect(await client.settle('AckMessage', message)).toBe('OK');
      }
      client.connection.destroy();
      await cluster.run(11_000);
    }
    expect(handled).toEqual(['poison#1', 'poison#2', 'poison#3', 'a#3', 'b#3']);
    const counts = await cluster.wait(node.operations.internal.run('counts', { topic: 't', group: 'g' }));
    expect(counts.value).toMatchObject([{ finished: { acked: 2, forwarded: 1 } }]);
  }),
);

it('a message that crashes its push consumer ends as a dead letter, despite clean terminations in between', () =>
  story({}, async ({ stage, cluster, connect, configure }) => {
    await stage.topic('t', SUBSCRIPTIONS);
    await configure({ 'queue.delivery.limit': '3' });
    const operator = await connect();
    await operator.send('poison');
    for (const isClean of [true, false, true, false, true, false]) {
      const client = await connect();
      expect(await client.receive({ autoRenew: true })).toHaveLength(1);
      if (isClean) await client.call('NotifyClientTermination', { group });
      client.connection.destroy();
      await cluster.run(1000);
    }
    const letters = await operator.receive({
      group: { name: 'operator' },
      messageQueue: { topic: { name: '%DLQ%g' } },
    });
    expect([shown(letters), await operator.receive()]).toEqual([['poison#1'], []]);
  }));
