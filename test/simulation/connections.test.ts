/** `flotilla connection`, its HTTP routes, and the dead-letter queues that the CLI and the HTTP API report. */
import { expect, it } from 'vitest';
import { listDeadLetterQueues } from '../../src/cli/commands/dlq.ts';
import { cannedContext } from '../cli/canned-context.ts';
import { acl, passwordOf, SaslCluster } from '../security/sasl-cluster.ts';
import { amqplibStory } from './amqplib-rig.ts';
import { serveApi } from './http-api-rig.ts';

const as = (user) => ({ headers: { authorization: `Basic ${btoa(`${user}:${passwordOf(user)}`)}` } });

function cli(cluster, begin, format = 'table') {
  const api = (_address, method, path, json) =>
    begin(`${method} ${path.slice('/api/v1'.length)}`, json && JSON.parse(json));
  const ports = cluster.world.machine('operator').ports();
  return async (command, ...args) => {
    const given = { format, views: {}, ports, bootstrap: cluster.bootstrap(), api };
    const { context, output } = cannedContext({ ...given, adminAddresses: ['node1:1'], timeoutMs: 10_000 });
    await cluster.wait(command(context, ...args).finally(() => context.access.close()));
    return output();
  };
}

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
