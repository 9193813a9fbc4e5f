/** Hash exchanges and `reject-publish-dlx`, together with other nodes, restarts, filters, policies and feature levels. */
import { expect, it } from 'vitest';
import { textHeader } from '../../../src/message/index.ts';
import { readEnvelope } from '../../../src/queue/routing/index.ts';
import { bodies, routingStory } from '../../rigs/routing-rig.ts';

const KEYS = [...'abcdefghijkl'];
const REFUSING = { 'x-max-length': 1, 'x-overflow': 'reject-publish-dlx', 'x-dead-letter-exchange': 'amq.fanout' };

async function spread({ ok }, client, exchange, queues, more = () => ({})) {
  for (const sent of KEYS.map((key) => client.publish(exchange, key, key, more(key)))) await ok(sent);
  const taken = [];
  for (const queue of queues) taken.push(bodies(await client.take(queue)).join(''));
  return taken;
}

it('a key keeps its queue on other nodes and after a restart, and passes over an exclusive queue whose node is down', () =>
  routingStory({}, async (story) => {
    const { cluster, connect, rig } = story;
    const client = connect(1);
    await client.exchange('x', 'x-consistent-hash');
    for (const queue of ['a', 'b']) await client.bind('x', await client.queue(queue), '1');
    const before = await spread(story, client, 'x', ['a', 'b']);
    expect(before.map(({ length }) => length > 0)).toEqual([true, true]);
    const owner = connect(2);
    await owner.bind('x', await owner.queue('own', {}, { exclusive: true }), '10000');
    expect(await spread(story, client, 'x', ['a', 'b'])).toEqual(['', '']);
    cluster.kill(2);
    await cluster.until(() => rig.node(1).image().brokers.get(2).fenced, 10_000, 'fencing');
    expect(await spread(story, client, 'x', ['a', 'b'])).toEqual(before);
    cluster.startDead();
    await cluster.untilReady();
    expect(await spread(story, connect(2), 'x', ['a', 'b'])).toEqual(before);
  }));

it('hashes behind a delay, among the bindings whose filter matches, and reports arguments without effect', () =>
  routingStory({ nodes: 1 }, async (story) => {
    const { cluster, connect, ok, refused, rig } = story;
    const client = connect();
    const given = { 'x-delayed-type': 'x-consistent-hash', 'hash-header': 'user' };
    await client.exchange('x', 'x-delayed-message', { arguments: { ...given, 'alternate-exchange': 'amq.fanout' } });
    await client.bind('amq.fanout', await client.queue('rest'));
    for (const queue of ['a', 'b'])
      await client.bind('x', await client.queue(queue), '1', {
        arguments: { 'x-filter-sql': `kind LIKE '%${queue}%'` },
      });
    const sent = (kind, user) => (key) => ({ headers: [textHeader('kind', kind), textHeader('user', user ?? key)] });
    const counts = async (more) =>
      (await spread(story, client, 'x', ['a', 'b', 'rest'], more)).map(({ length }) => length);
    expect([await counts(sent('b')), await counts(sent('none'))]).toEqual([
      [0, 12, 0],
      [0, 0, 12],
    ]);
    expect(await counts(sent('ab', 'ann'))).toContain(12);
    const now = await counts(sent('ab'));
    expect(now).not.toContain(12);
    expect(await counts((key) => ({ ...sent('ab')(key), delayMs: 1000 }))).toEqual([0, 0, 0]);
    await cluster.run(1500);
    expect([await client.count('a'), await client.count('b'), 0]).toEqual(now);

    expect(await refused(client.session.bind(client.binding('x', 'a', 'key')))).toMatch(/^invalid: .* is a weight/);
    for (const wrong of [
      { 'hash-header': 1 },
      { 'hash-property': 'type' },
      { 'hash-header': 'h', 'hash-property': 'timestamp' },
    ])
      expect(
        await refused(client.session.declareExchange({ name: 'y', type: 'x-consistent-hash', arguments: wrong })),
      ).toMatch(/^invalid: .*hash-/);
    expect(rig.node(1).ignoredOptions.list()).toEqual([]);
    await client.exchange('m', 'x-modulus-hash', { arguments: { 'hash-header': 'user' } });
    await client.exchange('x', 'x-delayed-message', {
      arguments: { ...given, 'alternate-exchange': 'amq.fanout', 'hash-header': 'h' },
    });
    expect(rig.node(1).ignoredOptions.list()).toHaveLength(2);
    expect(await ok(client.publish('m', 'key'))).toBe('unroutable');
  }));

it.each([1, 2])(
  'reject-publish-dlx dead-letters to %i queues although others have filled the publish buffer',
  (count) =>
    routingStory({}, async ({ connect, ok, refused, rig }) => {
      const client = connect(1);
      const targets = ['dead', 'also-dead'].slice(0, count);
      for (const name of targets) await client.bind('amq.fanout', await client.queue(name));
      await ok(client.publish('', await client.queue('jobs', REFUSING), 'first'));
      const second = client.publish('', 'jobs', 'second');
      const [{ buffer }, share] = [rig.node(1).queues.publisher, { bytes: 0, isStalled: false }];
      buffer.charge(share, null, 2 ** 30);
      expect(await refused(second)).toContain('the queue is full');
      expect(await refused(client.publish('', 'jobs', 'third'))).toContain('the publish buffer');
      buffer.free(share, null, 2 ** 30);
      for (const name of targets) expect(bodies(await client.take(name))).toEqual(['second']);
    }),
);

it('reject-publish-dlx dead-letters what a queue on another node refuses, before the refusal, and ends a cycle', () =>
  routingStory({}, async ({ connect, ok, refused, routing }) => {
    const [owner, sender] = [connect(1), connect(2)];
    await owner.bind('amq.fanout', await owner.queue('dead'));
    await owner.queue('own', REFUSING, { exclusive: true });
    await owner.queue('kept');
    const definition = { 'max-length': 1, overflow: 'reject-publish-dlx', 'dead-letter-exchange': 'amq.fanout' };
    await ok(routing().setPolicy('/', { name: 'p', pattern: '^kept$', applyTo: 'queues', priority: 0, definition }));
    const deaths = async () =>
      (await owner.take('dead')).map(({ headers }) =>
        readEnvelope(headers, 'dead')
          .deaths.map(({ queue, reason }) => `${queue} ${reason}`)
          .join(),
      );
    for (const queue of ['own', 'kept']) {
      await ok(sender.publish('', queue, 'first'));
      expect(await refused(sender.publish('', queue, 'second'))).toMatch(/^full/);
      expect(await deaths()).toEqual([`${queue} maxlen`]);
    }
    for (const queue of ['own', 'kept']) await owner.bind('amq.fanout', queue);
    expect(await refused(sender.publish('', 'own'))).toMatch(/^full/);
    expect(await deaths()).toEqual(['own maxlen', 'kept maxlen,own maxlen']);
    expect(bodies([...(await owner.take('own')), ...(await owner.take('kept'))])).toEqual(['first', 'first']);
  }));

it('full queues that dead-letter to each other do so once for each publish', () =>
  routingStory({ nodes: 1 }, async ({ connect, refused }) => {
    const client = connect();
    await client.bind('amq.fanout', await client.queue('dead', {}, { exclusive: true }));
    for (const name of 'abcde')
      await client.bind(
        'amq.fanout',
        await client.queue(name, { ...REFUSING, 'x-max-length': 0 }, { exclusive: true }),
      );
    expect(await refused(client.publish('', 'a'))).toMatch(/^full/);
    expect(await client.count('dead')).toBe(5);
  }));

it('exclusive queues that multiply their dead letters drop those that outgrow the memory for them', () =>
  routingStory({ nodes: 1 }, async ({ cluster, connect, ok, rig }) => {
    const client = connect();
    const given = { 'x-max-length': 0, 'x-dead-letter-exchange': 'amq.fanout' };
    for (const name of 'abcdef') await client.bind('amq.fanout', await client.queue(name, given, { exclusive: true }));
    const discarded = async (bytes) => {
      await ok(client.publish('', 'a', Buffer.alloc(bytes)));
      await cluster.run(100);
      return Object.fromEntries(rig.node(1).routing.usage.discarded);
    };
    // One for each path through the queues, as in RabbitMQ.
    expect(await discarded(1)).toEqual({ maxlen: 326 });
    const { maxlen, undeliverable } = await discarded(4 << 20);
    expect([maxlen < 2 * 326, undeliverable > 0]).toEqual([true, true]);
    expect(await discarded(1)).toEqual({ maxlen: maxlen + 326, undeliverable });
  }));
