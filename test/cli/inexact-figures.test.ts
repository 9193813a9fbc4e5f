/** The CLI, Doctor and the client report no false lag, and the CLI says which counts are not exact. */
import { beforeAll, expect, it } from 'vitest';
import { describeGroup } from '../../src/cli/commands/group.ts';
import { describeQueue, listQueues } from '../../src/cli/commands/queue.ts';
import { lagOf } from '../../src/client/api/administration.ts';
import { GroupAdmin } from '../../src/client/index.ts';
import { passwordLogin } from '../../src/client/sasl.ts';
import { checkConsumers } from '../../src/operations/index.ts';
import { serveApi } from '../rigs/http-api-rig.ts';
import { acl, passwordOf, SaslCluster } from '../security/sasl-cluster.ts';
import { cannedContext } from './canned-context.ts';

const records = [{ value: 'v', partition: 1 }];

let cluster;
let ok;
let ports;

async function run(user, command, ...args) {
  const sasl = passwordLogin(ports.crypto, 'PLAIN', user, passwordOf(user));
  const options = { format: 'table', views: {}, ports, sasl, bootstrap: cluster.bootstrap(), timeoutMs: 10_000 };
  const { context, output, notes } = cannedContext(options);
  const value = await cluster.wait(command(context, ...args).finally(() => context.access.close()));
  return { value, text: output(), notes };
}

beforeAll(async () => {
  cluster = await SaslCluster.start([], 1);
  ports = cluster.clientPorts('cli');
  const authorization = `Basic ${Buffer.from(`admin:${passwordOf('admin')}`).toString('base64')}`;
  ({ ok } = serveApi(cluster, { headers: { authorization } }));
});

it('does not count the partitions that a group has never been seen to read', async () => {
  await ok('POST /topics', { name: 't', partitions: 2 });
  await ok('POST /topics/t/records', { records });
  await ok('POST /groups/g/offsets', { topic: 't', partitions: [0], to: 'end' });
  await cluster.run(3000);
  const doctor = ({ access: { kafka } }) =>
    checkConsumers(
      { access: { kafka, groups: new GroupAdmin(kafka) }, attempt: (request) => request, note: () => undefined },
      { stuckAfter: 1, observe: 1 },
    );
  expect((await run('admin', doctor)).value).toMatchObject([{ severity: 'ok' }]);
  expect((await run('admin', ({ access }) => lagOf(access.kafka, 'g'))).value.lag).toBe(0);
  expect(await run('admin', describeGroup, 'g')).toMatchObject({
    text: expect.stringMatching(/total lag +unknown/),
    notes: [expect.stringContaining('no commit for 1 partition')],
  });
});

it('marks a count before its filter, and subscriptions that ACLs hide', async () => {
  await ok('POST /queues', { name: 'news', partitions: 2, configs: { 'queue.mode': 'subscriptions' } });
  await ok('POST /queues/news/subscriptions', { group: 'all' });
  await ok('POST /queues/news/subscriptions', { group: 'few', configs: { 'queue.filter.tags': 'a' } });
  await ok('POST /queues/news/messages', { records: [{ value: 'v' }] });
  await cluster.setAcls([acl('read', 'topic', 'news')]);
  for (const command of [(context) => describeQueue(context, 'news'), listQueues]) {
    expect((await run('admin', command)).notes).toEqual([expect.stringMatching(/few.* may be too high/)]);
    expect((await run('alice', command)).notes).toEqual([expect.stringContaining('hidden by ACLs')]);
  }
});
