/** `flotilla connection`, its HTTP routes, and the dead-letter queues that the CLI and the HTTP API report. */
import { expect, it } from 'vitest';
import { closeConnections, listConnections } from '../../src/cli/commands/connection.ts';
import { listDeadLetterQueues } from '../../src/cli/commands/dlq.ts';
import { cannedContext } from '../cli/canned-context.ts';
import { acl, passwordOf, SaslCluster } from '../security/sasl-cluster.ts';
import { amqplibStory } from '../protocols/amqp/amqplib-rig.ts';
import { serveApi } from '../rigs/http-api-rig.ts';

const as = (user) => ({ headers: { authorization: `Basic ${btoa(`${user}:${passwordOf(user)}`)}` } });

function cli(cluster, begin, format = 'table') {
  const api = (_address, path, { method, json }) =>
    begin(`${method} ${path.slice('/api/v1'.length)}`, json && JSON.parse(json));
  const ports = cluster.world.machine('operator').ports();
  return async (command, ...args) => {
    const given = { format, views: {}, ports, bootstrap: cluster.bootstrap(), api };
    const { context, output } = cannedContext({ ...given, adminAddresses: ['node1:1'], timeoutMs: 10_000 });
    await cluster.wait(command(context, ...args).finally(() => context.access.close()));
    return output();
  };
}

it('lists the consumers of a queue on every node, and closing one returns its messages', () =>
  amqplibStory({ nodes: 3 }, async ({ cluster, connect, client, pause }) => {
    const { ok, begin } = serveApi(cluster);
    const [run, errors] = [cli(cluster, begin), []];
    await client(async () => {
      for (const node of [2, 3]) {
        const connection = await connect(node);
        connection.on('close', (error) => errors.push(error?.message));
        const channel = await connection.createConfirmChannel();
        await channel.assertQueue('jobs');
        await channel.prefetch(node);
        for (let index = 0; index < 4; index += 1) channel.sendToQueue('jobs', Buffer.from('x'));
        await channel.waitForConfirms();
        await channel.consume('jobs', () => {}, { consumerTag: `worker\u001b${node}` });
      }
      await pause(200);
    });
    const { connections, total } = await ok('GET /connections?topic=jobs');
    expect(total).toBe(2);
    expect(connections).toMatchObject(
      [2, 3].map((node) => ({
        node,
        protocol: 'amqp',
        totals: { published: 4, delivered: node },
        rates: { published: 0 },
        consumers: [{ queue: 'jobs', prefetch: node, unacknowledged: node }],
      })),
    );
    expect(await ok('GET /connections?protocol=amqp&offset=1&limit=1')).toMatchObject({
      total: 2,
      connections: [{ node: 3 }],
    });
    const table = await run(listConnections, { queue: 'jobs' });
    expect(table).toMatch(/jobs +worker\S+2 +2 +2 /);
    expect(table).not.toContain('\u001b');

    const { id } = connections[1];
    expect(await run(closeConnections, [id], { reason: 'stuck' })).toBe('closed 1 connection\n');
    await client(() => pause(500));
    expect(errors).toEqual([expect.stringContaining('closed by an operator: stuck')]);
    expect((await ok('GET /queues/jobs')).subscriptions).toMatchObject([{ ready: 6, acquired: 2 }]);
    await cluster.run(10_000);
    await expect(run(closeConnections, [id], {})).rejects.toMatchObject({ exitCode: 65 });
    await expect(run(closeConnections, [], {})).rejects.toMatchObject({ exitCode: 64 });
    cluster.machine(2).kill();
    expect(await ok('GET /connections?protocol=amqp')).toMatchObject({ total: 0, missingNodes: [2] });
    await expect(run(closeConnections, [connections[0].id], {})).rejects.toThrow('no response from node 2');
  }));

it('finds consumers by the name that an AMQP client gave their queue', () =>
  amqplibStory({}, async ({ cluster, connect, client }) => {
    await client(async () => {
      const channel = await (await connect()).createChannel();
      for (const name of ['mail/out', 'other'])
        await channel.consume((await channel.assertQueue(name)).queue, () => {});
    });
    const table = await cli(cluster, serveApi(cluster).begin)(listConnections, { queue: 'mail/out' });
    expect(table.trim().split('\n').slice(1)).toEqual([expect.stringMatching(/^mail\/out /)]);
  }));

it("closes a user's connections for an operator with alter only, and audits it", async () => {
  const cluster = await SaslCluster.start([], 1);
  const { ok, send } = serveApi(cluster, as('admin'));
  await cluster.setAcls([acl('describe', 'cluster')]);
  await cluster.login('alice');
  const ofAlice = async () => (await ok('GET /connections?user=alice', undefined, as('alice'))).connections;
  const open = await ofAlice();
  expect(open.at(-1)).toMatchObject({ protocol: 'kafka', user: 'alice' });
  expect((await send('GET /connections?topic=hidden', undefined, as('alice'))).status).toBe(403);
  expect((await send('POST /connections/close', { user: 'alice' }, as('alice'))).status).toBe(403);
  expect((await send('POST /connections/close', {})).status).toBe(400);
  cluster.takeAudit('change');
  expect((await ok('POST /connections/close', { user: 'alice' })).closed).toEqual(open.map(({ id }) => id));
  expect(cluster.takeAudit('change')).toMatchObject([{ principal: 'User:admin' }]);
  await cluster.run(10_000);
  expect(await ofAlice()).toEqual([]);
});

it('names the queues behind a dead-letter exchange in the CLI and the HTTP API', () =>
  amqplibStory({}, async ({ cluster, connect, client }) => {
    await client(async () => {
      const channel = await (await connect()).createChannel();
      await channel.assertExchange('dlx', 'direct');
      for (const name of ['failed', 'other']) {
        await channel.assertQueue(name);
        await channel.bindQueue(name, 'dlx', name);
      }
      await channel.assertQueue('jobs', { deadLetterExchange: 'dlx', deadLetterRoutingKey: 'failed' });
    });
    const { ok, begin } = serveApi(cluster);
    expect((await ok('GET /queues/jobs')).subscriptions).toMatchObject([
      { deadLetterQueue: 'failed', deadLetterQueues: ['failed'] },
    ]);
    expect(JSON.parse(await cli(cluster, begin, 'jsonl')(listDeadLetterQueues))).toMatchObject({ name: 'failed' });
  }));
