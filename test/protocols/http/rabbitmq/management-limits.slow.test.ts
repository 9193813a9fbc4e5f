/** Limits, operator policies, metadata of virtual hosts and global parameters: set over the management API, and what they then do. */
import { expect, it } from 'vitest';
import { decodeImage, encodeImage } from '../../../../src/cluster/metadata/index.ts';
import { story } from '../../amqp/amqp-rig.ts';
import { serveManagement } from './management-rig.ts';
import { routingStory } from '../../../rigs/routing-rig.ts';

const policy = (definition) => ({ pattern: '^work', 'apply-to': 'queues', definition });

it('connection and channel limits refuse further AMQP clients, but no HTTP request', () =>
  story(['amqp.guest.loopback.only=false'], async ({ cluster, open }) => {
    const { ok } = serveManagement(cluster);
    await ok('PUT /vhost-limits/%2F/max-connections', { value: 1 });
    await ok('PUT /user-limits/guest/max-channels', { value: 1 });
    const first = await open();
    expect(first.greeting).toContain('channel.open-ok');
    expect((await open()).greeting).toContain('connection limit (1) is reached');
    await ok('PUT /queues/%2F/work', {});

    await ok('PUT /vhost-limits/%2F/max-connections', { value: -1 });
    expect((await open()).greeting).toContain('maximum allowed user limit of (1)');
    await first.send([['channel.close']]);
    expect((await open()).greeting).toContain('channel.open-ok');

    await ok('PUT /user-limits/guest/max-connections', { value: 2 });
    expect((await open()).greeting).toContain('user connection limit (2) is reached');
    expect(await ok('GET /user-limits')).toEqual([
      { user: 'guest', value: { 'max-channels': 1, 'max-connections': 2 } },
    ]);
    expect((await ok('GET /users/guest')).limits).toEqual({ 'max-channels': 1, 'max-connections': 2 });
    await first.send([['connection.close']]);
    expect((await open()).greeting).toContain('connection.open-ok');
  }));

it('a queue limit holds across nodes, and a default type applies to new durable queues', () =>
  routingStory({}, async ({ cluster, connect, refused }) => {
    const { ok } = serveManagement(cluster);
    await ok('PUT /vhosts/shop');
    await ok('PUT /vhost-limits/shop/max-queues', { value: 3 });
    const [one, two] = [1, 2].map((node) => connect(node, { vhost: 'shop' }));
    await one.queue('before');
    await ok('PUT /vhosts/shop', { default_queue_type: 'quorum', tags: 'a, b' });
    await ok('PUT /vhosts/shop', { description: 'orders' });
    expect(await ok('GET /vhosts/shop')).toMatchObject({
      default_queue_type: 'quorum',
      tags: ['a', 'b'],
      description: 'orders',
    });
    for (const name of ['before', 'after', 'after']) await two.queue(name);
    await one.queue('own', {}, { exclusive: true });
    expect(await refused(two.session.declareQueue({ name: 'more' }))).toContain(
      "queue limit in vhost 'shop' (3) is reached",
    );
    await connect(3).queue('elsewhere');
    expect((await ok('GET /queues/shop')).map(({ name, type }) => `${name} ${type}`)).toEqual([
      'after quorum',
      'before classic',
      'own classic',
    ]);
  }));

it('an operator policy caps the policy of replicated and exclusive queues until it is deleted', () =>
  routingStory({ nodes: 1 }, async ({ cluster, connect, ok: done }) => {
    const { ok } = serveManagement(cluster);
    const client = connect();
    await client.queue('work');
    await client.queue('work-own', {}, { exclusive: true });
    const kept = async (queue) => {
      for (let index = 0; index < 6; index += 1) await done(client.publish('', queue));
      return (await client.take(queue)).length;
    };
    await ok('PUT /policies/%2F/same', policy({ 'max-length': 4, 'message-ttl': 60_000 }));
    await ok('PUT /operator-policies/%2F/same', policy({ 'max-length': 2, 'message-ttl': 90_000 }));
    expect(await ok('GET /queues/%2F/work')).toMatchObject({
      operator_policy: 'same',
      effective_policy_definition: { 'max-length': 2, 'message-ttl': 60_000 },
    });
    expect([await kept('work'), await kept('work-own')]).toEqual([2, 2]);
    await ok('DELETE /operator-policies/%2F/same');
    expect([await kept('work'), await kept('work-own')]).toEqual([4, 4]);
  }));

it('all of them are in a snapshot and in the definitions, and those of a virtual host go with it', () =>
  routingStory({ nodes: 1 }, async ({ cluster, rig, table }) => {
    const { ok, send } = serveManagement(cluster);
    await ok('PUT /user-limits/guest/max-channels', { value: 1 });
    await ok('PUT /global-parameters/owner', { value: [{ team: 'é' }] });
    await ok('PUT /cluster-name', { name: 'east' });
    const { bytes } = table(1);
    await ok('PUT /vhosts/shop', { description: 'orders' });
    await ok('PUT /vhost-limits/shop/max-queues', { value: 0 });
    await ok('PUT /operator-policies/shop/cap', policy({ expires: 1000 }));
    const { routing } = decodeImage(encodeImage(rig.node(1).image())).image;
    expect([...routing.parameters.values()]).toEqual([...table(1).parameters.values()]);
    expect([...routing.vhosts.get('shop').operator.byName.keys()]).toEqual(['cap']);
    expect(routing.bytes).toBe(table(1).bytes);

    const exported = await ok('GET /definitions');
    await ok('DELETE /vhosts/shop');
    await ok('DELETE /global-parameters/owner');
    await ok('POST /definitions', exported);
    expect(await ok('GET /definitions')).toEqual(exported);
    expect(exported.parameters.map(({ component }) => component)).toEqual(['vhost-limits', 'operator_policy']);

    for (const [line, body] of [
      ['PUT /vhost-limits/shop/max-channels', { value: 1 }],
      ['PUT /vhost-limits/shop/max-queues', { value: 1.5 }],
      ['PUT /user-limits/nobody/max-channels', { value: 1 }],
      ['PUT /vhosts/other', { description: 5 }],
      ['PUT /vhosts/other', { default_queue_type: 'fast' }],
      ['PUT /operator-policies/shop/cap', policy({ 'dead-letter-exchange': 'x' })],
      ['PUT /global-parameters/large', { value: 'x'.repeat(20_000) }],
      ['PUT /global-parameters/internal_cluster_id', { value: 'x' }],
    ])
      expect((await send(line, body)).status, line).toBe(400);
    expect((await send('GET /vhosts/other')).status).toBe(404);

    await ok('DELETE /vhosts/shop');
    await ok('PUT /vhosts/shop');
    expect([await ok('GET /vhost-limits'), await ok('GET /operator-policies'), table(1).bytes]).toEqual([
      [],
      [],
      bytes,
    ]);
    expect(await ok('GET /global-parameters/cluster_name')).toEqual({ name: 'cluster_name', value: 'east' });
    expect((await ok('GET /global-parameters/owner')).value).toEqual([{ team: 'é' }]);
  }));
