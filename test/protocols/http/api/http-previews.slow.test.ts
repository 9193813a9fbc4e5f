/** A preview says what its change then does: in the HTTP API, and in the CLI that shares it. */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { startCluster } from '../../../../chaos/testing.ts';
import { aclAdd } from '../../../../src/cli/commands/acl.ts';
import { changeConfig } from '../../../../src/cli/commands/config-change.ts';
import { closeConnections } from '../../../../src/cli/commands/connection.ts';
import { importDefinitions } from '../../../../src/cli/commands/definitions.ts';
import { deleteMirror, setMirror } from '../../../../src/cli/commands/mirror.ts';
import { seekGroup } from '../../../../src/cli/commands/group-offsets.ts';
import { deleteQueue, purgeQueue, subscribeGroup } from '../../../../src/cli/commands/queue.ts';
import { deleteExchange } from '../../../../src/cli/commands/routing.ts';
import { alterTopic } from '../../../../src/cli/commands/topic.ts';
import { openClient, passwordLogin } from '../../../../src/client/index.ts';
import { NodeCrypto } from '../../../../src/platform/runtime/index.ts';
import { cannedContext } from '../../../cli/canned-context.ts';
import { amqplibStory } from '../../amqp/amqplib-rig.ts';
import { MirrorRig } from '../../../mirror/mirror-rig.ts';
import { outcomesOf, startWait } from '../../../rigs/children-rig.ts';
import { askApi, serveApi } from '../../../rigs/http-api-rig.ts';
import { withClient } from '../../../rigs/job-rig.ts';
import { ShareMember } from '../../../rigs/share-member.ts';
import { TRIMMED, withTier } from '../../../rigs/tier-rig.ts';
import { acl, passwordOf, SaslCluster } from '../../../security/sasl-cluster.ts';

const values = (count) => ({ records: Array.from({ length: count }, () => ({ value: 'v' })) });
const as = (user) => ({ headers: { authorization: `Basic ${btoa(`${user}:${passwordOf(user)}`)}` } });

function apiOf(cluster, defaults) {
  const api = serveApi(cluster, defaults);
  const preview = async (path, ...rest) => {
    const { effects, unknown } = await api.ok(`POST /preview/${path}`, ...rest);
    expect(unknown, path).toEqual([]);
    return effects.map(({ text }) => text);
  };
  const counts = async (queue) => (await api.ok(`GET /queues/${queue}`)).subscriptions[0];
  return { ...api, preview, counts };
}

let commandCount = 0;

/** Without `api`, no admin server can be reached. */
async function command(cluster, api, run, ...args) {
  const { context, notes, output } = cannedContext({
    ...{
      format: 'table',
      views: {},
      adminAddresses: ['node1:9644'],
      bootstrap: cluster.bootstrap(),
      timeoutMs: 10_000,
    },
    ports: cluster.clientPorts(`cli-${(commandCount += 1)}`),
    ...(api && { api: askApi(api) }),
  });
  await cluster.wait(run(context, ...args).finally(() => context.access.close()));
  return { notes, text: output() };
}

it('counts the records that a config deletes, and refuses what the change would refuse', () =>
  withClient({ nodes: 3 }, async ({ cluster }) => {
    const api = apiOf(cluster);
    const { ok, send, preview } = api;
    await ok('POST /topics', { name: 't', partitions: 2 });
    await ok('POST /topics/t/records', values(100));
    await cluster.run(60_000);
    await ok('POST /topics/t/records', values(7));
    const configs = (body) => preview('topics/t/configs', body);
    expect(await configs({ 'retention.ms': '30s' })).toEqual([
      expect.stringContaining('at 7 more offsets of t as they reach'),
      expect.stringContaining('at up to 100 offsets of t'),
    ]);
    expect(await configs({ 'retention.ms': '30d', 'segment.ms': '1h', 'retention.bytes': '1GB' })).toEqual([]);
    expect(await configs({ 'retention.bytes': '0' })).toEqual([expect.stringContaining('about 107 offsets')]);
    expect(await configs({ 'cleanup.policy': 'compact' })).toEqual([expect.stringContaining('among 107 offsets')]);
    expect(await configs({ 'min.insync.replicas': '5' })).toEqual([expect.stringContaining('exceeds the 3 replicas')]);
    expect(await preview('cluster/configs', { 'log.retention.ms': '1' })).toContainEqual(
      expect.stringContaining('offsets of t'),
    );
    expect(
      await preview('definitions', { version: 1, topics: [{ name: 't', configs: { 'retention.ms': '30s' } }] }),
    ).toHaveLength(2);
    expect((await send('POST /preview/topics/t/configs', { 'retention.ms': '-7' })).status).toBe(400);
    expect(await preview('topics/t/delete')).toEqual(['deletes the records at 107 offsets of t']);

    const dryRun = await command(cluster, api, changeConfig, 'set', 'topic', ['t', 'retention.ms=30s'], {
      dryRun: true,
    });
    expect(dryRun.text).toMatch(/up to 100 offsets[^]*nothing was changed/);
    const altered = await command(cluster, api, alterTopic, 't', { config: ['retention.ms=30s'], dryRun: true });
    expect(altered.text).toBe(dryRun.text);
    await cluster.run(5000);
    expect((await ok('GET /topics/t')).records).toBe(107);
    await ok('PATCH /topics/t/configs', { 'cleanup.policy': '', 'retention.ms': '30s' });
    expect(await configs({ 'cleanup.policy': null })).toContainEqual(expect.stringContaining('up to 100 offsets'));
    expect((await ok('PATCH /topics/t/configs', { 'min.insync.replicas': '5' })).warning).toContain('exceeds');

    await ok('POST /topics', { name: 'single', partitions: 3, replicationFactor: 1 });
    await cluster.wait(cluster.stop(3));
    await cluster.run(15_000);
    expect(await ok('POST /preview/topics/single/delete')).toMatchObject({
      effects: [],
      unknown: [expect.stringContaining('the records of single')],
    });
  }));

it("counts what a node's own retention deletes, in the partitions that it holds", () =>
  withClient({ nodes: 3 }, async ({ cluster }) => {
    const api = apiOf(cluster);
    const { ok, send, preview } = api;
    await ok('POST /topics', { name: 't', partitions: 3, replicationFactor: 1 });
    for (const partition of [0, 1, 2])
      await ok('POST /topics/t/records', {
        records: values(10 ** partition).records.map((each) => ({ ...each, partition })),
      });
    await cluster.run(60_000);
    const node = (await ok('GET /topics/t/partitions')).partitions[1].leader;
    const path = `cluster/configs?node=${node}`;
    expect(await preview(path, { 'log.retention.bytes': '0' })).toEqual([expect.stringContaining('about 10 offsets')]);
    expect(await preview(path, { 'log.cleanup.policy': 'compact' })).toEqual([
      expect.stringContaining('among 10 offsets'),
    ]);
    expect((await send(`POST /preview/${path}`, { 'min.insync.replicas': '1' })).status).toBe(400);
    expect((await send('POST /preview/cluster/configs?node=9', { 'log.retention.ms': '1' })).status).toBe(404);

    const set = (value) =>
      command(cluster, api, changeConfig, 'set', 'node', [String(node), `log.retention.ms=${value}`]);
    await set('30d');
    const others = await preview('cluster/configs', { 'log.retention.ms': '30s' });
    expect(others).toEqual([expect.stringContaining('up to 101 offsets of t')]);
    expect((await set('30s')).notes).toEqual([expect.stringContaining('up to 10 offsets of t')]);
    await cluster.run(310_000);
    expect((await ok('GET /topics/t')).records).toBe(101);
  }));

it("counts what a group's configs do to its subscriptions, unless they have their own", () =>
  withClient({}, async ({ cluster }) => {
    const api = apiOf(cluster);
    const { ok, send, preview, counts } = api;
    for (const [name, configs] of Object.entries({ news: {}, own: { 'queue.ttl.ms': '1h' } })) {
      await ok('POST /queues', { name, configs: { 'queue.mode': 'subscriptions' } });
      await ok(`POST /queues/${name}/subscriptions`, { group: 'a', configs });
      await ok(`POST /queues/${name}/messages`, values(3));
    }
    const configs = { 'queue.ttl.ms': '1s' };
    const expires = [expect.stringContaining('dead-letters up to 3 messages of news for a')];
    expect(await preview('groups/a/configs', configs)).toEqual(expires);
    expect(await preview('groups/other/configs', configs)).toEqual([]);
    expect(await preview('definitions', { version: 1, groups: [{ name: 'a', configs }] })).toEqual(expires);
    expect((await send('POST /preview/groups/a/configs', { 'queue.ttl.ms': '-7' })).status).toBe(400);
    expect((await command(cluster, api, changeConfig, 'set', 'group', ['a', 'queue.ttl.ms=1s'])).notes).toEqual(
      expires,
    );
    await cluster.run(10_000);
    expect([(await counts('news')).ready, (await counts('own')).ready]).toEqual([0, 3]);
    expect((await command(cluster, api, subscribeGroup, 'own', { group: 'a', tag: ['x'] })).notes).toEqual([
      expect.stringContaining('discards up to 3 messages of own for a'),
    ]);
  }));

it('says that the first ACL of a topic closes it to all others', () =>
  withClient({ settings: ['authorizer=true', 'allow.everyone.if.no.acl.found=true'] }, async ({ cluster }) => {
    const api = apiOf(cluster);
    const add = (principal, dryRun = false) =>
      command(cluster, api, aclAdd, { principal: [principal], operation: ['read', 'write'], topic: ['t'], dryRun });
    const closes = 'this stops all users without an ACL from using topic t, which was open to everyone';
    expect((await add('ann', true)).text).toContain(closes);
    expect((await api.ok('GET /acls')).total).toBe(0);
    expect((await add('ann')).notes).toEqual([`flotilla: warning: ${closes}`]);
    expect((await add('bob')).notes).toEqual([]);
  }));

it('counts the records that are only in the store', () =>
  withTier({ nodes: 1 }, async (rig) => {
    const { ok, preview } = apiOf(rig.cluster);
    await rig.topic({ ...TRIMMED, 'remote.log.delete.on.disable': 'true' });
    await rig.produce(40);
    await rig.untilUploaded();
    await rig.untilTrimmed();
    const { localStart } = rig.leader();
    expect(await preview('topics/t/configs', { 'remote.storage.enable': 'false' })).toEqual([
      `deletes the records at ${localStart} offsets of t, which are only in the store`,
    ]);
    await ok('PATCH /topics/t/configs', { 'remote.storage.enable': 'false' });
    await rig.cluster.run(3000);
    expect((await ok('GET /topics/t')).records).toBe(40 - localStart);
  }));

it('follows a tree up and down, and the change does what it said', () =>
  withClient({ nodes: 3 }, async ({ cluster, client, run }) => {
    const api = apiOf(cluster);
    const { send, preview, counts } = api;
    const [videos, encodes, chunks] = await run(['videos', 'encodes', 'chunks'].map((name) => client.queue(name)));
    await startWait(run, videos, encodes, [1, 2, 3]);
    const [nested, running] = await run(encodes.receive({ max: 2 }));
    await run(
      nested.waitFor(
        'next',
        [4, 5].map((value) => ({ queue: chunks, value })),
      ),
    );
    await startWait(run, videos, chunks, [6], { onFailure: 'continue' });

    const failsVideo = 'fails 1 parent job in videos';
    const cancels = (count, queue) => expect.stringMatching(new RegExp(`^cancels ${count} child jobs? in ${queue}`));
    expect(await preview('queues/encodes/cancel', { partition: 0, offset: running.offset })).toEqual([
      failsVideo,
      cancels(2, 'encodes'),
      cancels(2, 'chunks'),
    ]);
    expect((await send('POST /preview/queues/encodes/cancel', { partition: 0, offset: 999 })).status).toBe(404);
    expect((await preview('topics/videos/delete')).sort()).toEqual([
      cancels(3, 'chunks'),
      cancels(3, 'encodes'),
      'deletes 2 unfinished messages of videos',
    ]);
    expect(await preview('queues/encodes/purge?state=delayed')).toEqual(['discards 0 messages of encodes']);
    expect((await preview('queues/chunks/purge')).sort()).toEqual([
      cancels(2, 'encodes'),
      'discards 3 messages of chunks: 3 ready',
      'fails 1 parent job in encodes',
      failsVideo,
      'lets 1 parent job in videos go on with a failed child',
    ]);
    expect(await preview('topics/chunks/configs', { 'queue.ttl.ms': '1' })).toContain(
      'fails up to 1 parent job in videos',
    );

    const { notes } = await command(cluster, api, purgeQueue, 'chunks', {});
    expect(notes).toContain(`flotilla: warning: this ${failsVideo}`);
    await cluster.run(5000);
    expect(await counts('videos')).toMatchObject({ failed: 1, waiting: 0, ready: 1 });
    expect((await counts('encodes')).accounting).toMatchObject({ deadLettered: 1, dropped: 2, pending: 0 });

    const blind = await command(cluster, null, deleteQueue, 'chunks', {});
    expect(blind).toEqual({
      notes: [expect.stringContaining('were not checked')],
      text: expect.stringContaining('deleted'),
    });
  }));

it('counts what the configs of a queue, a subscription or a policy do to its messages', () =>
  withClient({}, async ({ cluster }) => {
    const { ok, preview } = apiOf(cluster);
    await ok('POST /queues', { name: 'q', configs: { 'queue.history': '1h' } });
    expect(await preview('topics/q/delete')).toEqual(['deletes 0 unfinished messages of q']);
    await ok('POST /queues/q/messages', values(4));
    await ok('POST /queues/q/purge');
    await ok('POST /queues/q/messages', values(10));
    await ok('POST /queues/q/schedules', { name: 'nightly', cron: '@yearly', value: 'v' });
    await cluster.run(5000);
    const configs = (body) => preview('topics/q/configs', body);
    expect(await configs({ 'queue.max.length': '3', 'queue.overflow': 'drop-head' })).toEqual([
      'dead-letters up to 7 messages of q, which exceed the limit',
    ]);
    expect(await configs({ 'queue.history': '1s' })).toEqual(['deletes 4 finished messages from the history of q']);
    expect(await configs({ 'queue.history': '2h', 'queue.lock.ms': '1m' })).toEqual([]);
    expect(await preview('queues/q/erase-history')).toEqual(['erases 4 finished messages of q']);
    expect(await preview('topics/q/delete')).toContain('deletes 1 schedule of q: nightly');

    await ok('POST /queues', { name: 'news', configs: { 'queue.mode': 'subscriptions' } });
    for (const group of ['a', 'b']) await ok('POST /queues/news/subscriptions', { group });
    await ok('POST /queues/news/messages', values(2));
    expect(await preview('queues/news/subscription-configs?group=a', { 'queue.filter.tags': 'x' })).toEqual([
      'discards up to 2 messages of news for a, unless they match the new filter',
    ]);
    expect(await preview('queues/news/unsubscribe?group=b')).toEqual(['deletes 2 unfinished messages of news for b']);

    await ok('POST /definitions', { vhosts: [{ name: 'shop' }], queues: [{ vhost: 'shop', name: 'mail' }] });
    await ok('POST /exchanges/amq.default/messages?vhost=shop&routingKey=mail', values(5));
    const policy = { name: 'cap', pattern: '^mail', definition: { 'max-length': 1 } };
    expect(await preview('policies?vhost=shop', policy)).toEqual([expect.stringContaining('up to 4 messages of mail')]);
    expect(await preview('vhosts/shop/delete')).toEqual([expect.stringContaining('5 unfinished messages of mail')]);
  }));

it('hides the queues that the caller may not describe, and says what it may do', async () => {
  const cluster = await SaslCluster.start();
  const { ok, send, preview } = apiOf(cluster, as('admin'));
  const run = (work) => cluster.wait(work, 60_000);
  const sasl = passwordLogin(new NodeCrypto(), 'PLAIN', 'admin', passwordOf('admin'));
  const client = openClient(cluster.client('app', { sasl }), () => undefined);
  await startWait(run, await run(client.queue('secret')), await run(client.queue('mine')), [1]);
  await run((await run(client.queue('secret'))).send('x', { jobId: 'hidden-id' }));
  const write = acl('write', 'topic', 'mine');
  for (const each of [write, acl('read', 'topic', 'mine')]) await ok('POST /acls', each);
  await ok('POST /queues/mine/schedules', { name: 'nightly', cron: '@yearly', value: 'v' }, as('alice'));

  const job = { partition: 0, offset: (await ok('GET /queues/mine/messages')).messages[0].offset };
  expect((await ok('POST /preview/queues/mine/cancel', job, as('alice'))).effects).toMatchObject([
    { text: 'fails 1 parent job in a queue that you may not describe', topic: null },
  ]);
  expect((await send('POST /preview/queues/mine/purge', undefined, as('alice'))).status).toBe(403);
  expect((await ok('GET /session/abilities?topic=mine', undefined, as('alice'))).abilities).toEqual(
    'produce cancel kick retry redrive replay schedule'.split(' '),
  );
  for (const id of ['hidden-id', 'secret:0:0']) {
    expect((await ok(`GET /jobs?id=${id}`)).jobs).toMatchObject([{ topic: 'secret' }]);
    expect(await ok(`GET /jobs?id=${id}`, undefined, as('alice'))).toEqual({ jobs: [], unsearched: 0 });
  }

  const stops = [expect.stringContaining('stops schedule nightly of mine')];
  expect(await preview('users/alice/delete')).toEqual(stops);
  expect(await preview('acls', { remove: [write] })).toEqual(stops);
  expect(await preview('acls', { add: [{ ...write, name: '*', permission: 'deny' }] })).toEqual(stops);
  expect(await preview('acls', { remove: [acl('read', 'topic', 'mine')] })).toEqual([]);
});

it('refuses to change a group that a mirror copies, and no other', async () => {
  const rig = await MirrorRig.start();
  await rig.source.topic('t');
  await rig.source.write('t', ['a', 'b']);
  const [source, { cluster }] = [serveApi(rig.source.cluster), rig.target];
  const api = apiOf(cluster);
  await source.ok('POST /groups/copied/offsets', { topic: 't', to: 'end' });
  await api.ok('POST /mirrors', { name: 'm', bootstrap: rig.source.cluster.bootstrap(), topics: 't' });
  await rig.caughtUp();
  await cluster.run(20_000);
  const reset = { topic: 't', to: 'beginning' };
  const refusal = { status: 409, error: expect.stringContaining('mirror m copies the offsets of group copied') };
  expect(await api.send('POST /groups/copied/offsets', reset)).toMatchObject(refusal);
  expect(await api.send('POST /preview/groups/copied/delete')).toMatchObject(refusal);
  expect(await api.send('DELETE /groups/copied')).toMatchObject(refusal);
  await expect(command(cluster, api, seekGroup, 'copied', { to: 'beginning' })).rejects.toThrow('mirror m copies');
  await api.ok('POST /groups/local/offsets', reset);
  expect(await api.preview('mirrors/m/delete')).toEqual(['deletes the records at 2 offsets of t']);
  expect((await command(cluster, api, deleteMirror, 'm', { deleteTopics: true, dryRun: true })).text).toContain(
    '2 offsets of t',
  );
  await api.ok('POST /mirrors/m/pause');
  const options = { from: rig.source.cluster.bootstrap().join(), topics: 't' };
  await command(cluster, api, setMirror, 'update', 'm', { ...options, groups: 'other' });
  await api.ok('POST /groups/copied/offsets', reset);
  await command(cluster, api, setMirror, 'update', 'm', options);
  expect(await api.send('POST /groups/copied/offsets', reset)).toMatchObject(refusal);
  await api.ok('POST /mirrors/m/promote', {});
  await cluster.run(20_000);
  await api.ok('POST /groups/copied/offsets', reset);
});

it('asks the source about a group if the controller has changed since the mirror was paused', async () => {
  const rig = await MirrorRig.start();
  for (const topic of ['t', 'other']) await rig.source.topic(topic);
  await rig.source.write('t', ['a', 'b']);
  await rig.source.commit('copied', 't', 2);
  await rig.source.commit('local', 'other', 0);
  await rig.create({ topics: 't' });
  await rig.caughtUp();
  const { cluster } = rig.target;
  await cluster.run(5000);
  await apiOf(cluster).ok('POST /mirrors/m/pause');
  await cluster.wait(cluster.stop(1));
  await cluster.wait(cluster.start(1));
  await cluster.untilReady();
  const api = apiOf(cluster);
  const reset = { topic: 't', to: 'beginning' };
  const refusal = { status: 409, error: expect.stringContaining('mirror m copies the offsets of group copied') };
  expect(await api.send('POST /groups/copied/offsets', reset)).toMatchObject(refusal);
  expect(await api.send('DELETE /groups/copied')).toMatchObject(refusal);
  await expect(command(cluster, api, seekGroup, 'copied', { to: 'beginning' })).rejects.toThrow('mirror m copies');
  expect(await api.preview('groups/local/offsets', { topics: ['t'] })).toEqual([]);
  await api.ok('POST /groups/local/offsets', reset);

  await rig.wait(rig.source.cluster.stop(1));
  expect((await api.ok('POST /preview/groups/copied/offsets', { topics: ['t'] })).unknown).toEqual([
    expect.stringContaining('whether a mirror undoes this'),
  ]);
  await api.ok('POST /groups/copied/offsets', reset);
});

it("names a failed parent's child in another queue only to those who may describe that queue", async () => {
  const cluster = await SaslCluster.start();
  const { ok } = apiOf(cluster, as('admin'));
  const run = (work) => cluster.wait(work, 60_000);
  const sasl = passwordLogin(new NodeCrypto(), 'PLAIN', 'admin', passwordOf('admin'));
  const client = openClient(cluster.client('app', { sasl }), () => undefined);
  await startWait(run, await run(client.queue('mine')), await run(client.queue('secret')), [1]);
  await ok('POST /queues/secret/cancel', { partition: 0, offset: 0 });
  await cluster.run(5000);
  for (const topic of ['mine', 'mine.dlq']) await ok('POST /acls', acl('read', 'topic', topic));
  const views = async (user) => {
    const job = await ok('GET /queues/mine/job?partition=0&offset=0', undefined, as(user));
    const { messages } = await ok('GET /queues/mine.dlq/messages', undefined, as(user));
    return [job.errors.at(-1), messages[0].deadLetter.errors.at(-1)];
  };
  expect(await views('admin')).toMatchObject([{ child: 'secret:0:0' }, { child: 'secret:0:0' }]);
  const hidden = await views('alice');
  expect(hidden).toMatchObject([{ name: 'ChildFailed' }, { name: 'ChildFailed' }]);
  expect(JSON.stringify(hidden)).not.toContain('secret');

  await ok('DELETE /topics/secret');
  await ok('POST /queues', { name: 'secret' });
  expect(JSON.stringify(await views('admin'))).not.toContain('secret');
});

it("says whether a job in a queue's history still has its own dead letter", () =>
  withClient({}, async ({ cluster, client, run }) => {
    const { ok } = apiOf(cluster);
    await ok('POST /queues', { name: 'q', configs: { 'queue.history': '1h' } });
    const queue = await run(client.queue('q', { maxAttempts: 1 }));
    const worker = queue.work(() => Promise.reject(new Error('no')));
    await ok('POST /queues/q/messages', values(2));
    await cluster.run(5000);
    await run(worker.stop());
    const job = (offset) => ok(`GET /queues/q/job?partition=0&offset=${offset}`);
    const retry = async (offset) => (await ok('POST /queues/q/retry', { partition: 0, offset })).retried;
    expect(await job(0)).toMatchObject({ state: 'failed', hasDeadLetter: true, message: { headers: [] } });
    expect(await retry(0)).toBe(true);
    await cluster.run(5000);
    expect(await job(0)).toMatchObject({ state: 'failed', hasDeadLetter: false });
    expect([await retry(0), (await job(1)).hasDeadLetter]).toEqual([false, true]);
  }));

it('counts the messages of the queues that end with a connection', () =>
  amqplibStory({ nodes: 3 }, async ({ cluster, connect, client, pause }) => {
    const api = apiOf(cluster);
    await client(async () => {
      const channel = await (await connect(2)).createConfirmChannel();
      await channel.prefetch(1);
      const queues = {
        own: { exclusive: true },
        unread: { exclusive: true },
        last: { autoDelete: true },
        shared: { autoDelete: true },
      };
      for (const [name, options] of Object.entries(queues)) {
        await channel.assertQueue(name, options);
        for (let index = 0; index < 3; index += 1) channel.sendToQueue(name, Buffer.from('x'));
        await channel.waitForConfirms();
        if (name !== 'unread') await channel.consume(name, () => {});
      }
      await pause(200);
      await (await (await connect(3)).createChannel()).consume('shared', () => {});
      await pause(200);
    });
    const ids = (await api.ok('GET /connections?protocol=amqp&node=2')).connections.map(({ id }) => id);
    const effects = await api.preview('connections/close', { ids });
    expect(effects).toEqual([
      'stops 3 consumers, and returns 2 unacknowledged messages',
      'deletes 3 unfinished messages of last',
      'stops 1 consumer of last',
      'deletes 2 exclusive queues with 6 messages: own, unread',
      'deletes last with its messages, because it is auto-delete and loses its last consumer',
    ]);
    const { notes } = await command(cluster, api, closeConnections, ids, {});
    expect(notes.join()).toContain('this deletes 2 exclusive queues with 6 messages');
    await cluster.run(10_000);
    expect((await api.ok('GET /queues')).queues.map(({ topic }) => topic)).toEqual(['shared']);
  }));

it('counts the exclusive queues of a virtual host, and names its delayed exchanges', () =>
  amqplibStory({ nodes: 3 }, async ({ cluster, connect, client, pause }) => {
    const api = apiOf(cluster);
    await api.ok('POST /definitions', { vhosts: [{ name: 'shop' }, { name: 'empty' }] });
    await client(async () => {
      const channel = await (await connect(2, 'shop')).createConfirmChannel();
      for (const [name, count] of Object.entries({ own: 3, '': 1 })) {
        const { queue } = await channel.assertQueue(name, { exclusive: true });
        for (let index = 0; index < count; index += 1) channel.sendToQueue(queue, Buffer.from('x'));
      }
      await channel.waitForConfirms();
      await channel.get('own');
      for (const [name, autoDelete] of Object.entries({ later: false, brief: true }))
        await channel.assertExchange(name, 'x-delayed-message', {
          autoDelete,
          arguments: { 'x-delayed-type': 'direct' },
        });
      await channel.assertExchange('plain', 'direct');
      await pause(10);
    });
    expect((await api.preview('vhosts/shop/delete')).sort()).toEqual([
      expect.stringMatching(/^deletes 2 exclusive queues with 4 messages: own, amq\.gen-/),
      'drops all messages that exchange brief still delays',
      'drops all messages that exchange later still delays',
    ]);
    expect(await api.preview('vhosts/empty/delete')).toEqual([]);
  }));

it('counts the records of a share group that its configs may fail', async () => {
  const cluster = await startCluster({
    clock: 'virtual',
    seed: 'share',
    settings: { 'offsets.topic.num.partitions': 1 },
  });
  const { ok, preview } = apiOf(cluster.simulation);
  const configs = (body) => preview('groups/g/configs', body);
  expect(await configs({ 'share.delivery.count.limit': '2' })).toEqual([]);
  await cluster.createTopic('t', 1);
  await (await new ShareMember(cluster, 'one').join()).fetch();
  await ok('POST /topics/t/records', values(3));
  expect(await configs({ 'share.delivery.count.limit': '2' })).toEqual([
    'skips any of the 3 unfinished records of t that fails after 2 or more deliveries',
  ]);
  const stricter = {
    'share.record.lock.duration.ms': '15000',
    'share.renew.acknowledge.enable': 'false',
    'share.isolation.level': 'read_committed',
  };
  expect(await configs(stricter)).toHaveLength(3);
  expect(await configs({ 'share.delivery.count.limit': '10', 'share.auto.offset.reset': 'earliest' })).toEqual([]);
});

it.each(['fail', 'bury', 'continue'])(
  'tells of a resumed parent that loses its outcomes, and hides no loss from it (%s)',
  (onFailure) =>
    withClient({}, async ({ cluster, client, run }) => {
      const { ok, preview } = apiOf(cluster);
      const [parents, work] = await run([client.queue('parents'), client.queue('parts')]);
      await startWait(run, parents, work, [1], { onFailure });
      await run((await run(work.receive()))[0].ack({ result: 42 }));
      await cluster.run(3000);
      expect(await preview('topics/parts/delete')).toContain(
        onFailure === 'continue'
          ? 'lets 1 parent job in parents go on with a failed child'
          : 'fails 1 parent job in parents',
      );
      await ok('DELETE /topics/parts');
      const [job] = await run(parents.receive());
      const read = await run(outcomesOf(job).then(([{ cause }]) => cause, String));
      expect(read).toMatch(onFailure === 'continue' ? /^lost$/ : /the outcome of the child at index 0 is lost/);
    }),
);

it('lists the indirect effects first if there are too many', () =>
  withClient({}, async ({ cluster }) => {
    const { ok } = apiOf(cluster);
    const names = Array.from({ length: 101 }, (_, at) => `t${at}`);
    await ok('POST /definitions', { version: 1, topics: names.map((name) => ({ name, partitions: 1 })) });
    const old = names.pop();
    await ok(`POST /topics/${old}/records`, values(5));
    await cluster.run(70_000);
    for (const name of names) await ok(`POST /topics/${name}/records`, values(9));
    const { effects, unknown } = await ok('POST /preview/cluster/configs', { 'log.retention.ms': '1m' });
    expect([effects.length, unknown]).toEqual([100, ['1 more effect: too many to list']]);
    expect(effects.at(-1)).toMatchObject({ topic: old, count: 5, indirect: true });
  }));

it('counts what a way of counting, a compaction lag, forwarding or the deletion of a history removes', () =>
  withClient({}, async ({ cluster, client, run }) => {
    const { ok, preview } = apiOf(cluster);
    const capped = { 'queue.max.bytes': '100', 'queue.max.bytes.counted': 'values', 'queue.overflow': 'drop-head' };
    await ok('POST /queues', { name: 'capped', configs: capped });
    await ok('POST /queues/capped/messages', values(50));
    expect(await preview('topics/capped/configs', { 'queue.max.bytes.counted': 'stored' })).toEqual([
      'dead-letters up to 50 messages of capped, which exceed the limit',
    ]);

    const compacted = { 'cleanup.policy': 'compact', 'min.compaction.lag.ms': '7d' };
    await ok('POST /topics', { name: 'c', partitions: 1, configs: compacted });
    await ok('POST /topics/c/records', { records: [1, 2].map(() => ({ key: 'k', value: 'v' })) });
    expect(await preview('topics/c/configs', { 'min.compaction.lag.ms': '0', 'delete.retention.ms': '1s' })).toEqual([
      'deletes all but the last record of each key, among 2 offsets of c',
      'deletes tombstones sooner, among 2 offsets of c',
    ]);
    expect(await preview('topics/c/configs', { 'min.compaction.lag.ms': '8d' })).toEqual([]);

    const [parents, work] = await run([client.queue('parents'), client.queue('parts', { deadLetter: 'bury' })]);
    await startWait(run, parents, work, [1]);
    expect(await preview('topics/parts/configs', { 'queue.forward.topic': 'capped' })).toContain(
      'fails up to 1 parent job in parents',
    );

    for (const [name, key, text] of [
      ['h', 'queue.history', 'deletes 1 finished message from the history of h'],
      ['r', 'queue.results.ms', 'deletes the outcomes and results of 1 completed job of r'],
    ]) {
      await ok('POST /queues', { name, configs: { [key]: '7d' } });
      await ok(`POST /queues/${name}/messages`, values(1));
      await run((await run((await run(client.queue(name))).receive()))[0].ack({ result: 42 }));
      expect(await preview(`topics/${name}/delete`)).toContain(text);
    }
  }));

it.each([false, true])('warns of what an import deletes in the CLI (dry run: %s)', (dryRun) =>
  withClient({}, async ({ cluster }) => {
    const api = apiOf(cluster);
    await api.ok('POST /topics', { name: 't', partitions: 1 });
    await api.ok('POST /topics/t/records', values(3));
    await cluster.run(5000);
    using folder = mkdtempDisposableSync(join(tmpdir(), 'flotilla-import-'));
    const file = join(folder.path, 'definitions.json');
    writeFileSync(file, JSON.stringify({ version: 1, topics: [{ name: 't', configs: { 'retention.ms': '30' } }] }));
    const { notes } = await command(cluster, api, importDefinitions, file, { dryRun });
    expect(notes).toEqual([expect.stringContaining('this deletes the records at up to 3 offsets of t')]);
  }),
);

it('does not take the jobs of a later queue for the parent or the origin of a job', () =>
  withClient({}, async ({ cluster, client, run }) => {
    const { ok } = apiOf(cluster);
    const [parents, work] = await run([client.queue('parents'), client.queue('parts')]);
    await run(parents.send('failing'));
    await run((await run(parents.receive()))[0].reject());
    await startWait(run, parents, work, [1]);
    await cluster.run(3000);
    const links = async () => [
      (await ok('GET /jobs/parts/relatives?partition=0&offset=0')).parent,
      (await ok('GET /queues/parents.dlq/job?partition=0&offset=0')).origin,
    ];
    expect(await links()).toEqual([expect.stringMatching(/^parents:0:/), { id: 'parents:0:0', group: null }]);
    await ok('DELETE /topics/parents');
    await ok('POST /queues', { name: 'parents' });
    expect(await links()).toEqual([null, { id: 'parents:0:0', group: null, deleted: true }]);
  }));

it("counts what an import's operator policies and overrides drop", () =>
  withClient({}, async ({ cluster }) => {
    const { ok, preview, counts } = apiOf(cluster);
    await ok('POST /definitions', { queues: [{ name: 'mail' }] });
    await ok('POST /exchanges/amq.default/messages?routingKey=mail', values(5));
    const drops = ['drops up to 4 messages of mail, which exceed the limit'];
    const queue = { name: 'mail', configs: { 'queue.max.length': '1' }, overridden: { 'queue.max.length': null } };
    expect(await preview('definitions', { queues: [queue] })).toEqual(drops);
    const cap = {
      component: 'operator_policy',
      name: 'cap',
      value: { pattern: '^mail', definition: { 'max-length': 1 } },
    };
    const file = { queues: [], parameters: [{ ...cap, name: 'faulty', value: { pattern: 7 } }, cap] };
    expect(await preview('definitions', file)).toEqual([]);
    expect(await preview('definitions?parameters=true', file)).toEqual(drops);
    expect(await preview('definitions', { ...file, version: 1 })).toEqual(drops);
    await ok('POST /definitions?parameters=true', file);
    await cluster.run(5000);
    expect((await counts('mail')).accounting).toMatchObject({ dropped: 4, pending: 1 });
  }));

it('names what goes with an exchange, a binding or a bound queue, to those who may describe it', async () => {
  const cluster = await SaslCluster.start();
  const api = apiOf(cluster, as('admin'));
  const { ok, send, preview } = api;
  await ok('POST /definitions', {
    exchanges: [
      { name: 'front', type: 'fanout', auto_delete: true },
      { name: 'feed', type: 'fanout', auto_delete: true },
      { name: 'back', type: 'fanout' },
      { name: 'orders', type: 'direct', arguments: { 'alternate-exchange': 'back' } },
      { name: 'later', type: 'x-delayed-message', arguments: { 'x-delayed-type': 'direct' } },
    ],
    queues: [{ name: 'tasks', arguments: { 'x-dead-letter-exchange': 'back' } }],
    bindings: [
      { source: 'front', destination: 'back', destination_type: 'exchange' },
      { source: 'feed', destination: 'tasks' },
    ],
  });
  const cascade = (name) => `deletes exchange ${name}, which is auto-delete and loses its last binding`;
  const binding = { source: 'front', destination: 'back', destinationType: 'exchange' };
  expect(await preview('bindings/delete', binding)).toEqual(['deletes 1 binding', cascade('front')]);
  expect(await preview('bindings/delete', { source: 'feed', destination: 'tasks' })).toContain(cascade('feed'));
  expect(await preview('bindings/delete', { ...binding, routingKey: 'other' })).toEqual([]);
  expect(await preview('topics/tasks/delete')).toContain(cascade('feed'));
  expect(await preview('exchanges/later/delete')).toEqual(['drops all messages that exchange later still delays']);
  expect((await send('POST /preview/exchanges/front/delete?ifUnused=true')).status).toBe(409);
  const indirect = [
    cascade('front'),
    'leaves exchange orders without its alternate exchange, so what it cannot route is dropped',
    'leaves tasks without its dead-letter exchange, so its dead letters are dropped',
  ];
  expect(await preview('exchanges/back/delete')).toEqual(['deletes 1 binding', ...indirect]);

  await ok('POST /acls', acl('describe', 'cluster', 'kafka-cluster'));
  expect((await send('POST /preview/exchanges/back/delete', undefined, as('alice'))).status).toBe(403);
  expect((await send('POST /preview/bindings/delete', binding, as('alice'))).status).toBe(403);
  await ok('POST /acls', acl('delete', 'topic', 'exchange:back'));
  const hidden = await ok('POST /preview/exchanges/back/delete', undefined, as('alice'));
  expect(hidden.effects).toHaveLength(4);
  expect(JSON.stringify(hidden)).not.toMatch(/front|orders|tasks/);

  const { notes } = await command(cluster, api, deleteExchange, 'back', {});
  expect(notes).toEqual(expect.arrayContaining(indirect.map((text) => `flotilla: warning: this ${text}`)));
  expect((await ok('GET /exchanges?search=front')).total).toBe(0);
});
