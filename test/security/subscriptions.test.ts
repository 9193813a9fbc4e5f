/** Nobody can make the broker move the messages of a subscription unless they may read them and write them. */
import { beforeAll, expect, it } from 'vitest';
import { errorCode } from '../../src/kafka-wire/index.ts';
import { serveApi } from '../rigs/http-api-rig.ts';
import { acl, errorsIn, passwordOf, SaslCluster } from './sasl-cluster.ts';

const ALICE = { principal: 'User:alice', host: '127.0.0.1' };
const READ = [acl('read', 'topic', 'news'), acl('read', 'group', '*')];
const ALTER = acl('alter-configs', 'group', '*');
const BOX = acl('write', 'topic', 'box');

let cluster;
const operations = () => cluster.node(1).node.operations;
const subscribe = (topic, group, configs) =>
  cluster.wait(operations().as(ALICE, 'test').run('subscribe', { topic, group }, { start: 'latest', configs }));
const groupConfig = (resourceName, name, value) => ({
  resources: [{ resourceType: 32, resourceName, configs: [{ name, value, configOperation: 0 }] }],
});

beforeAll(async () => {
  cluster = await SaslCluster.start();
  await cluster.topic('box');
  const configs = [{ name: 'queue.mode', value: 'subscriptions' }];
  await cluster.asAdmin('createTopics', {
    topics: ['news', 'salaries'].map((name) => ({
      name,
      numPartitions: 1,
      replicationFactor: -1,
      assignments: [],
      configs,
    })),
  });
  await cluster.run(200);
  await cluster.wait(
    operations().internal.run('subscribe', { topic: 'salaries', group: 'payroll' }, { start: 'latest' }),
  );
});

it('an export needs no permission on a group without configs, and names only those that it may describe', async () => {
  const authorization = `Basic ${Buffer.from(`alice:${passwordOf('alice')}`).toString('base64')}`;
  const exported = async () =>
    (await serveApi(cluster, { headers: { authorization } }).ok('GET /definitions')).subscriptions;
  const acls = [acl('describe', 'cluster'), acl('describe-configs', 'cluster'), acl('describe-configs', 'topic', '*')];
  await cluster.setAcls(acls);
  expect(await exported()).toBeUndefined();
  await cluster.setAcls([...acls, acl('describe', 'group', 'payroll')]);
  expect(await exported()).toMatchObject([{ topic: 'salaries', group: 'payroll' }]);
});

it.each([
  ['queue.dead.letter', 'drop'],
  ['queue.ttl.ms', '1'],
  ['queue.delivery.limit', '1'],
])('%s of a group needs read on its topics', async (key, value) => {
  const set = async () =>
    errorsIn(await cluster.alice.ask('incrementalAlterConfigs', groupConfig('payroll', key, value)));
  await cluster.setAcls([...READ, ALTER, BOX]);
  expect(await set()).toEqual([errorCode('TOPIC_AUTHORIZATION_FAILED')]);
  expect(await subscribe('salaries', 'payroll', { [key]: value })).toMatchObject({ code: 'denied' });
  await cluster.setAcls([...READ, ALTER, BOX, acl('read', 'topic', 'salaries')]);
  expect(await set()).toEqual([]);
});

it("a group's dead-letter topic needs read on every topic, because the group may subscribe later", async () => {
  const change = groupConfig('later', 'queue.dead.letter.topic', 'box');
  const all = acl('read', 'topic', '*');
  const denial = acl('read', 'topic', 'future', { permission: 'deny', pattern: 'prefixed' });
  const errors = [];
  for (const acls of [[acl('read', 'topic', 'salaries')], [all, denial], [all]]) {
    await cluster.setAcls([...READ, ALTER, BOX, ...acls]);
    errors.push(errorsIn(await cluster.alice.ask('incrementalAlterConfigs', change)).length);
  }
  expect(errors).toEqual([1, 1, 0]);
});

it('the configs of a subscription need alter-configs on the group, and write on the dead-letter topic', async () => {
  const configs = { 'queue.dead.letter.topic': 'box' };
  for (const [acls, missing] of [
    [[BOX], 'alter-configs permission on group g'],
    [[ALTER], 'write permission on topic box'],
  ]) {
    await cluster.setAcls([...READ, ...acls]);
    expect((await subscribe('news', 'g', configs)).message).toContain(missing);
  }
  await cluster.setAcls([...READ, ALTER, BOX]);
  expect(await subscribe('news', 'g', configs)).toMatchObject({ kind: 'ok' });
  await cluster.setAcls(READ);
  expect(await subscribe('news', 'g', configs)).toMatchObject({ kind: 'ok' });
  expect(await subscribe('news', 'g', { 'queue.dead.letter.topic': null })).toMatchObject({ code: 'denied' });
});

it("a reader may ask for the values of the group's configs", async () => {
  await cluster.asAdmin('incrementalAlterConfigs', groupConfig('set', 'queue.lock.ms', '5000'));
  await cluster.setAcls(READ);
  expect(await subscribe('news', 'set', { 'queue.lock.ms': '5000' })).toMatchObject({ kind: 'ok' });
  expect(await subscribe('news', 'set', { 'queue.lock.ms': '6000' })).toMatchObject({ code: 'denied' });
});
