/** The management API's overview, nodes, health checks, connections, channels and consumers. */
import { expect, it } from 'vitest';
import { httpAnswerers } from '../../../../chaos/wire/index.ts';
import { amqplibStory } from '../../amqp/amqplib-rig.ts';
import { serveManagement } from './management-rig.ts';

const escaped = encodeURIComponent;

it('shows the connections, channels and consumers of all nodes, and closes a connection by its name', () =>
  amqplibStory({ nodes: 3 }, async ({ cluster, connect, client, pause }) => {
    const { ok, send } = serveManagement(cluster);
    const closed = [];
    await client(async () => {
      for (const node of [2, 3]) {
        const connection = await connect(node);
        connection.on('close', (error) => closed.push(error?.message));
        await (await connection.createChannel()).close();
        const channel = await connection.createConfirmChannel();
        await channel.assertQueue('jobs', { arguments: { 'x-single-active-consumer': true } });
        await channel.prefetch(node);
        for (let index = 0; index < 4; index += 1) channel.sendToQueue('jobs', Buffer.from('x'));
        await channel.waitForConfirms();
        await channel.consume('jobs', () => {}, {
          consumerTag: `on${node}`,
          arguments: { big: 'x'.repeat(2000), n: 1 },
        });
      }
      await pause(200);
    });
    const onNode = (rows, node) => rows.find((row) => (row.node ?? row.channel_details.node) === `flotilla@${node}`);
    const { name, ...connection } = onNode(await ok('GET /connections'), 2);
    expect(connection).toMatchObject({ protocol: 'AMQP 0-9-1', user: 'guest', vhost: '/', channels: 1, port: 5672 });
    const [channel] = await ok(`GET /connections/${escaped(name)}/channels`);
    expect(channel).toMatchObject({
      confirm: true,
      prefetch_count: 2,
      messages_unacknowledged: 2,
      messages_unconfirmed: 0,
    });
    expect((await ok(`GET /channels/${escaped(channel.name)}`)).consumer_details).toMatchObject([
      { consumer_tag: 'on2' },
    ]);
    const consumers = await ok('GET /consumers/%2F');
    expect(onNode(consumers, 2)).toMatchObject({ active: true, activity_status: 'single_active' });
    expect(onNode(consumers, 3)).toMatchObject({ active: false, activity_status: 'waiting', prefetch_count: 3 });
    expect(onNode(consumers, 3).arguments).toEqual({ n: 1 });
    expect(await ok('GET /overview')).toMatchObject({
      queue_totals: { messages: 8, messages_unacknowledged: 2, messages_details: { rate: 0 } },
      object_totals: { connections: 2, channels: 2, consumers: 2, queues: 1 },
      churn_rates: {
        connection_created: 2,
        channel_created: 4,
        channel_closed: 2,
        queue_declared: 2,
        queue_created: 1,
      },
    });

    await ok(`DELETE /connections/${escaped(name)}`, undefined, { headers: { 'x-reason': 'deploy' } });
    await client(() => pause(500));
    expect(closed).toEqual([expect.stringContaining('CONNECTION_FORCED - deploy')]);
    expect((await send(`GET /connections/${escaped(name)}`)).status).toBe(404);
    expect(await ok('GET /consumers')).toMatchObject([{ consumer_tag: 'on3', active: true }]);
    await ok('DELETE /connections/username/guest');
    await client(() => pause(500));
    expect(await ok('GET /connections/username/guest')).toEqual([]);
    expect((await ok('GET /overview')).churn_rates).toMatchObject({ connection_closed: 2, channel_closed: 4 });
  }));

it('reports a silent node as an error until it is fenced, and then calls the others critical', () =>
  amqplibStory({ nodes: 3 }, async ({ cluster, connect, client }) => {
    const { ok, send } = serveManagement(cluster);
    await client(async () => {
      const connection = await connect(1);
      await (await connection.createChannel()).assertQueue('jobs');
      await connection.close();
    });
    const check = (name) => send(`GET /health/checks/${name}`);
    for (const name of ['alarms', 'virtual-hosts', 'node-is-quorum-critical', 'reached-target-cluster-size'])
      expect(await check(name), name).toMatchObject({ status: 200, body: { status: 'ok' } });
    expect(await check('protocol-listener/kafka,mqtt')).toMatchObject({ status: 503, body: { missing: ['mqtt'] } });
    expect((await check('certificate-expiration/1/eons')).status).toBe(400);

    const { rpc } = cluster.node(1).node;
    const call = rpc.call.bind(rpc);
    rpc.call = (node, ...rest) =>
      node === 3 ? Promise.resolve({ kind: 'error', code: 'timeout' }) : call(node, ...rest);
    expect(await send('GET /connections')).toMatchObject({
      status: 503,
      body: { reason: 'no response from flotilla@3' },
    });
    expect(await ok('GET /overview?columns=product_name')).toEqual({ product_name: 'Flotilla' });
    rpc.call = call;
    cluster.kill(3);
    await cluster.run(10_000);
    expect(await ok('GET /connections')).toEqual([]);
    expect((await ok('GET /nodes')).map(({ running }) => running)).toEqual([true, true, false]);
    expect(await check('node-is-quorum-critical')).toMatchObject({ status: 503, body: { queues: [{ name: 'jobs' }] } });
    expect((await check('reached-target-cluster-size')).status).toBe(503);
    expect((await check('quorum-queues-without-elected-leaders/vhost/%2F/pattern/jo')).status).toBe(200);
  }));

it('sends a long list in parts, and only a few of them at once', () =>
  amqplibStory({}, async ({ cluster }) => {
    const { ok, begin } = serveManagement(cluster);
    const vhosts = Array.from({ length: 90 }, (_, index) => `v${index}`);
    for (const vhost of vhosts) await ok(`PUT /vhosts/${vhost}`);
    const all = await ok('GET /exchanges?columns=vhost,name');
    expect(all).toHaveLength(6 * 91);
    expect(all.slice(0, 500)).toEqual((await ok('GET /exchanges?columns=vhost,name&page=1&page_size=500')).items);
    for (let count = 0; count < 60; count += 1)
      expect((await cluster.wait(begin('GET /exchanges?columns=x'))).status).toBe(200);
    const { management } = httpAnswerers(cluster.node(1).node);
    const unread = (target) => cluster.wait(management({ method: 'GET', target, remote: '127.0.0.1:5', headers: {} }));
    const held = [];
    for (let count = 0; count < 9; count += 1) held.push(await unread('/api/exchanges'));
    expect(held.map(({ status }) => status)).toEqual([...Array(8).fill(200), 429]);
    expect((await unread('/api/whoami')).status).toBe(200);
    await cluster.wait(held[0].body(async () => false));
    expect((await unread('/api/exchanges')).status).toBe(200);
  }));
