/** Server-named exclusive queues, whose entries enter and leave the routing table late. No client may notice that. */
import { expect, it, vi } from 'vitest';
import { serveApi } from '../../rigs/http-api-rig.ts';
import { serveManagement } from '../../protocols/http/rabbitmq/management-rig.ts';
import { bodies, REJECT, routingStory } from '../../rigs/routing-rig.ts';
import * as stomp from '../../protocols/stomp/stomp-rig.ts';

const replyQueue = (client, given = {}) => client.queue('', given, { exclusive: true });
const policy = (definition) => ({ name: 'p', pattern: '^amq', applyTo: 'queues', priority: 0, definition });

it('a reply queue that lives briefly needs no metadata, and is reachable from every node while it lives', () =>
  routingStory({}, async ({ cluster, connect, ok, rig, routing, table }) => {
    await ok(routing(1).createVhost('other'));
    await ok(routing(1).setPolicy('/', policy({ 'max-length': 2 })));
    const [clients, stranger] = [[1, 2, 3].map((node) => connect(node)), connect(3, { vhost: 'other' })];
    const { version } = table(1);
    const name = await replyQueue(clients[1]);
    expect(clients[1].session.traitsOf(name).isTemporary).toBe(true);
    for (const [at, client] of clients.entries()) expect(await ok(client.publish('', name, `${at}`))).toBe('routed');
    expect(await ok(stranger.publish('', name))).toBe('unroutable');
    expect(bodies(await clients[1].take(name))).toEqual(['1', '2']);
    expect(await ok(clients[1].session.deleteQueue(name))).toBe(0);
    for (const client of clients) expect(await ok(client.publish('', name))).toBe('unroutable');
    await cluster.run(500);
    expect(table(1).version).toBe(version);
    expect(rig.node(2).routing.usage).toMatchObject({
      temporaryQueues: 0,
      discarded: new Map([['maxlen', 1]]),
      queueChurn: { declared: 1, created: 1, deleted: 1 },
    });
  }));

it('other connections, lists and if-unused see a queue as soon as it is declared, and not after it has ended', () =>
  routingStory({ settings: ['protocols=rabbitmq-management'] }, async ({ cluster, connect, ok, refused, table }) => {
    const [other, management, api] = [connect(3), serveManagement(cluster), serveApi(cluster)];
    await other.exchange('events', 'fanout');
    const lookups = [
      (name) => other.session.checkQueue(name),
      (name) => other.session.declareQueue({ name }),
      (name) => other.session.deleteQueue(name),
      (name) => other.session.get(name),
      (name) => other.session.bind(other.binding('events', name)),
    ];
    const first = connect(2);
    for (const lookUp of lookups) expect(await refused(lookUp(await replyQueue(first)))).toMatch(/^locked/);
    const listed = await replyQueue(first);
    expect(await management.ok(`GET /queues/%2F/${listed}`)).toMatchObject({ exclusive: true });
    await replyQueue(first);
    expect((await api.ok('GET /vhosts')).vhosts).toMatchObject([{ queues: 7 }]);
    await cluster.wait(first.owner.close());
    expect(await management.ok('GET /queues')).toEqual([]);

    const ended = async () => {
      const client = connect(2);
      const name = await replyQueue(client);
      await client.bind('events', name);
      await cluster.wait(client.owner.close());
      expect(table(3).bindings.size).toBe(1);
      return name;
    };
    expect(await refused(other.session.checkQueue(await ended()))).toMatch(/^not-found/);
    await ended();
    expect(await ok(other.publish('events', ''))).toBe('unroutable');
    expect((await api.ok('GET /bindings')).total).toBe(0);
    await ended();
    await ok(other.session.deleteExchange('events', { ifUnused: true }));
    expect(table(3).bytes).toBe(0);
  }));

it('a node whose table is behind returns a message for an ended reply queue, and nothing counts as discarded', () =>
  routingStory({}, async ({ cluster, connect, ok, rig, table }) => {
    const [home, sender] = [cluster.controller(), (cluster.controller() % 3) + 1];
    const [client, other] = [connect(home), connect(sender)];
    const name = await replyQueue(client);
    await client.bind('amq.fanout', name);
    expect(await ok(other.publish('amq.fanout', ''))).toBe('routed');
    await client.take(name);
    await ok(client.session.deleteQueue(name));
    const published = other.publish('amq.fanout', '');
    cluster.machine(sender).pause();
    await cluster.until(() => table(home).queues.size === 0, 200, 'the removal');
    cluster.machine(sender).resume();
    expect([await ok(published), rig.node(home).routing.usage.discarded.size]).toEqual(['unroutable', 0]);
  }));

it('the table changes at once where a late change would alter routing or a limit', () =>
  routingStory({}, async ({ cluster, connect, ok, refused, routing, table }) => {
    const other = connect(3);
    const exchanges = [
      ['fanout', { autoDelete: true }],
      ['x-consistent-hash', {}],
      ['direct', { arguments: { 'alternate-exchange': 'amq.fanout' } }],
    ];
    for (const [type, more] of exchanges) {
      const client = connect(2);
      await other.exchange(type, type, more);
      await client.bind(type, await replyQueue(client), '1');
      await cluster.wait(client.owner.close());
      expect(table(3).queues.size).toBe(0);
    }
    const client = connect(2);
    for (const given of [{ 'x-max-priority': 5 }, { 'x-dead-letter-exchange': '' }]) {
      const name = await replyQueue(client, given);
      expect(table(3).queues.has(name)).toBe(true);
    }
    const early = await replyQueue(client);
    await cluster.wait(cluster.node(1).node.routing.syncTable());
    await ok(routing(1).setParameter({ component: 'vhost-limit', owner: '/', name: 'max-queues', value: 3 }));
    expect(await refused(client.session.declareQueue({ name: '', exclusive: true }))).toMatch(/queue limit/);
    await ok(client.session.deleteQueue(early));
    await replyQueue(other);
  }));

it('a queue ends if the controller refuses its entry after all', () =>
  routingStory({}, async ({ cluster, connect, ok, routing }) => {
    const client = connect(2);
    const { ended } = await client.consume(await replyQueue(client));
    await ok(routing(1).setParameter({ component: 'vhost-limit', owner: '/', name: 'max-queues', value: 0 }));
    await cluster.until(() => ended.length > 0, 1000, 'the end of the consumer');
    expect([ended, client.owner.ownsQueues]).toEqual([['conflict'], false]);
  }));

it('a dead letter whose reply queue is gone is kept if it is at-least-once, and otherwise counted', () =>
  routingStory({}, async ({ cluster, connect, ok, rig }) => {
    const client = connect(2);
    await client.exchange('in', 'fanout');
    /** Resolves to how many dead letters the source keeps. `way` is how they would reach the reply queue. */
    const kept = async (strategy, way) => {
      const declare = (gone) =>
        client.queue('source', {
          'x-queue-type': 'quorum',
          'x-overflow': 'reject-publish',
          'x-dead-letter-strategy': strategy,
          'x-dead-letter-exchange': way === 'binding' ? 'amq.fanout' : '',
          ...(way.endsWith('key') && { 'x-dead-letter-routing-key': gone }),
        });
      const gone = await replyQueue(client);
      if (way === 'unlisted key') await ok(client.session.deleteQueue(gone));
      if (way === 'binding') await client.bind('amq.fanout', gone);
      await client.bind('in', await declare(gone));
      await ok(client.publish('in', gone));
      const fetched = await ok(client.session.get('source'));
      await cluster.wait(rig.node(2).routing.syncTable());
      await ok(client.session.deleteQueue(gone));
      void fetched.settle(fetched.delivery, REJECT);
      await cluster.run(200);
      const [{ counts }] = await ok(rig.node(2).operations.internal.run('counts', { topic: 'source' }));
      await ok(client.session.deleteQueue('source'));
      return counts.forwarding;
    };
    for (const way of ['unlisted key', 'key', 'binding', 'own name'])
      expect([way, await kept('at-least-once', way)]).toEqual([way, 1]);
    expect(await kept('at-most-once', 'binding')).toBe(0);
    const counted = [1, 2, 3].map((node) => rig.node(node).routing.usage.discarded.get('undeliverable') ?? 0);
    expect(counted.filter((count) => count > 0)).toEqual([1]);
  }));

it('bindings work and nothing is left behind, whenever the controller dies', () =>
  routingStory({}, async ({ cluster, connect, ok, table }) => {
    for (const afterMs of [0, 1, 3]) {
      const controller = cluster.controller();
      const [home, sender] = [1, 2, 3].filter((node) => node !== controller);
      const [client, leaver] = [connect(home), connect(home)];
      await leaver.bind('amq.direct', await replyQueue(leaver));
      await replyQueue(leaver);
      const name = await replyQueue(client);
      void leaver.owner.close();
      const bound = client.session.bind(client.binding('amq.direct', name, 'key'));
      await cluster.run(afterMs);
      cluster.kill(controller);
      await ok(bound);
      await ok(connect(sender).publish('amq.direct', 'key'));
      expect(bodies(await client.take(name))).toEqual(['key']);
      await cluster.wait(client.owner.close());
      await cluster.until(() => table(sender).bytes === 0, 1000, 'an empty table');
      cluster.startDead();
      await cluster.untilReady();
    }
  }));

it('a burst of changes reaches the controller a part at a time, which leaves room for heartbeats', () =>
  routingStory({}, async ({ cluster, connect, rig, table }) => {
    const { controller } = rig.node(cluster.controller());
    const submit = controller.submit.bind(controller);
    let [inFlight, most] = [0, 0];
    vi.spyOn(controller, 'submit').mockImplementation((command) => {
      if (command.kind !== 'change-routing') return submit(command);
      most = Math.max(most, (inFlight += 1));
      return submit(command).finally(() => (inFlight -= 1));
    });
    const { owner, session } = connect((cluster.controller() % 3) + 1);
    await cluster.wait(
      Promise.all(Array.from({ length: 150 }, () => session.declareQueue({ name: '', exclusive: true }))),
    );
    await cluster.until(() => table(1).queues.size === 150, 1000, 'all entries');
    await cluster.wait(owner.close());
    await cluster.until(() => table(1).bytes === 0, 1000, 'an empty table');
    expect(most).toBe(128);
  }));

it("STOMP's temporary queue gets a reply from another node before the table lists it", async () => {
  const { cluster, connect } = await stomp.start(3);
  const [caller, server] = [await connect(1), await connect(2)];
  await server.send([stomp.subscribe('/topic/calls')]);
  const { version } = cluster.image().routing;
  const replyTo = '/temp-queue/mine';
  await caller.send([stomp.subscribe(replyTo), stomp.send('/topic/calls', 'call', { 'reply-to': replyTo })], 20);
  const [call] = await server.send([], 0);
  await server.send([stomp.send(call['reply-to'], 'reply')], 20);
  expect([stomp.bodies(await caller.send([], 0)), cluster.image().routing.version]).toEqual([['reply'], version]);
  caller.connection.destroy();
  await cluster.run(20);
  expect(await server.send([stomp.send(call['reply-to'], 'late')], 20)).toMatchObject([{ command: 'ERROR' }]);
});
