/** Fan-outs whose copies together exceed a node's buffers. */
import { expect, it } from 'vitest';
import { textHeader } from '../../../src/message/index.ts';
import { readEnvelope, ROUTING_HEADERS } from '../../../src/queue/routing/envelope.ts';
import { closesCycle, deathsAfter } from '../../../src/queue/routing/exchanges/copy-headers.ts';
import { ACK, routingStory } from '../../rigs/routing-rig.ts';

const MIB = 1 << 20;
const settings = [`memory.budget.bytes=${256 * MIB}`];
const names = (count) => Array.from({ length: count }, (_, index) => `q${index}`);

async function bindAll(client, queues, more = {}) {
  await client.exchange('all', 'x-delayed-message', { arguments: { 'x-delayed-type': 'fanout' } });
  for (const name of queues) await client.bind('all', await client.queue(name, {}, more));
}

/** Follows the bytes that node 1 has appended to these queues and not committed. */
function watchUncommitted(cluster, queues) {
  const bytes = { now: 0, peak: 0 };
  for (const partition of queues.map((name) => cluster.replica(1, name, 0))) {
    const produce = partition.produce.bind(partition);
    partition.produce = (batch, acks, origin, done) => {
      bytes.peak = Math.max(bytes.peak, (bytes.now += batch.length));
      produce(batch, acks, origin, (outcome) => {
        bytes.now -= batch.length;
        done(outcome);
      });
    };
  }
  return bytes;
}

it.each([
  ['publish', 36, (client, body) => client.publish('all', '', body)],
  ['dead letter', 10, (client, body) => client.publish('', 'expiring', body)],
  ['delayed message', 10, (client, body) => client.publish('all', '', body, { delayMs: 10 })],
])('copies a large %s to %i queues, a few at a time and in order', (_, count, send) =>
  routingStory({ nodes: 1, settings }, async ({ cluster, connect, ok }) => {
    const [client, queues] = [connect(), names(count)];
    await bindAll(client, queues);
    await client.queue('expiring', { 'x-message-ttl': 1, 'x-dead-letter-exchange': 'all' });
    await cluster.run(200);
    const uncommitted = watchUncommitted(cluster, queues);
    for (const sent of [send(client, Buffer.alloc(2 * MIB)), send(client, 'x')]) await ok(sent);
    await cluster.run(1000);
    for (const name of queues) expect((await client.take(name)).map(({ value }) => value.length)).toEqual([2 * MIB, 1]);
    expect(uncommitted.peak).toBeLessThan(9 * MIB);
  }),
);

it('pauses the publisher that fills the buffer, and one without unconfirmed messages only when it is twice as full', () =>
  routingStory({ nodes: 1, settings }, async ({ cluster, connect }) => {
    const [busy, quiet] = [connect(), connect()];
    await bindAll(busy, names(3));
    await cluster.run(200);
    const sent: Promise<{ kind: string }>[] = [];
    const fillUntil = (session) => {
      while (session.backpressure() === null) sent.push(busy.publish('all', '', Buffer.alloc(MIB / 8)));
      return sent.length;
    };
    const [first, second] = [fillUntil(busy.session), fillUntil(quiet.session)];
    expect(Math.round(second / first)).toBe(2);
    await cluster.run(2000);
    expect(new Set((await Promise.all(sent)).map(({ kind }) => kind))).toEqual(new Set(['ok']));
  }));

it('serves the other queues and publishers while some queues do not respond', () =>
  routingStory({ nodes: 1, settings }, async ({ cluster, connect }) => {
    const [client, queues] = [connect(), names(3)];
    await bindAll(client, queues);
    await cluster.run(200);
    for (const name of ['q0', 'q1']) cluster.replica(1, name, 0).produce = () => undefined;
    const sent = [1, 2].map(() => client.publish('all', '', Buffer.alloc(8 * MIB)));
    expect(client.session.backpressure()).not.toBeNull();
    await cluster.run(12_000);
    expect([await client.count('q2'), client.session.backpressure()]).toEqual([2, null]);
    await cluster.run(30_000);
    expect(await Promise.all(sent)).toMatchObject([{ code: 'unavailable' }, { code: 'unavailable' }]);
  }));

it('does not time out while a slow disk stores one copy after another', () =>
  routingStory({ nodes: 1 }, async ({ cluster, connect }) => {
    const [client, queues] = [connect(), names(3)];
    await bindAll(client, queues);
    await cluster.run(200);
    const partitions = queues.map((name) => cluster.replica(1, name, 0));
    for (const each of partitions)
      each.produce = (_batch, _acks, _origin, done) => done({ kind: 'storage', reason: 'backlog' });
    const sent = client.publish('all', '', 'x');
    for (const each of partitions) {
      await cluster.run(15_000);
      delete each.produce;
    }
    expect(await cluster.wait(sent)).toMatchObject({ kind: 'ok' });
  }));

it('keeps one body for temporary queues until the last has dropped it', () =>
  routingStory({ nodes: 1 }, async ({ cluster, connect, ok, rig }) => {
    const [client, queues] = [connect(), names(30)];
    const held = () => rig.node(1).routing.usage.temporaryBytes;
    await bindAll(client, queues, { exclusive: true });
    await ok(client.publish('all', '', Buffer.alloc(4 * MIB)));
    for (const [index, name] of queues.entries()) {
      const { got, consumer } = await client.consume(name);
      await cluster.until(() => got.length === 1, 100, `${name} has its copy`);
      if (index > 0) void consumer.settle(got[0], ACK);
      expect(held() / MIB).toBeCloseTo(4, 0);
    }
    await cluster.wait(client.owner.close());
    expect(held()).toBe(0);
  }));

it.each([3, 130])('ends a cycle of %i queues after one round, unless a consumer rejects in it', (count) => {
  const hops = (firstReason) => {
    let headers = [];
    for (let hop = 0; hop < 3 * count; hop += 1) {
      const deaths = deathsAfter(headers, `q${hop % count}`, hop % count === 0 ? firstReason : 'expired', 0);
      if (closesCycle(deaths, `q${(hop + 1) % count}`)) return hop + 1;
      headers = [textHeader(ROUTING_HEADERS.deaths, JSON.stringify(deaths))];
      expect(readEnvelope(headers, '').deaths.length).toBeLessThanOrEqual(128);
    }
    return Infinity;
  };
  expect([hops('expired'), hops('rejected')]).toEqual([count, Infinity]);
});
