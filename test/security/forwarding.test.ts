/** Nobody can make the broker write to a topic that they may not write to themselves. */
import { beforeAll, expect, it } from 'vitest';
import { errorCode } from '../../src/kafka-wire/index.ts';
import { deadLetterHeaders } from '../../src/message/index.ts';
import { acl, errorsIn, SaslCluster } from './sasl-cluster.ts';

const DENIED = [errorCode('TOPIC_AUTHORIZATION_FAILED')];
const OWN = ['topic', 'group'].map((type) => acl('all', type, 'own', { pattern: 'prefixed' }));
const WRITE = acl('write', 'topic', 'secret');
const ALICE = { principal: 'User:alice', host: '127.0.0.1' };

let cluster;
const queues = () => cluster.node(1).node.queues;
const messages = () => cluster.node(1).node.halfMessages.as(ALICE, 'test');
const operations = () => cluster.node(1).node.operations.as(ALICE, 'test');
const entries = (configs) => Object.entries(configs).map(([name, value]) => ({ name, value, configOperation: 0 }));

async function create(name, configs) {
  const topic = {
    name,
    numPartitions: 1,
    replicationFactor: -1,
    assignments: [],
    configs: entries({ 'queue.mode': 'queue', ...configs }),
  };
  return errorsIn(await cluster.alice.ask('createTopics', { topics: [topic] }));
}

async function alter(api, resourceType, resourceName, configs) {
  return errorsIn(
    await cluster.alice.ask(api, { resources: [{ resourceType, resourceName, configs: entries(configs) }] }),
  );
}

beforeAll(async () => {
  cluster = await SaslCluster.start();
  for (const name of ['secret', 'lone.dlq']) await cluster.topic(name);
});

it.each(['queue.forward.topic', 'queue.dead.letter.topic'])('%s needs write on the target', async (key) => {
  const [name, config] = [`own.${key}`, { [key]: 'secret' }];
  await cluster.setAcls(OWN);
  expect(await create(name, config)).toEqual(DENIED);
  expect(await cluster.wait(queues().as(ALICE, 'test').declare(name, { configs: config }))).toMatchObject({
    code: 'denied',
  });
  expect(await create(name, {})).toEqual([]);
  expect(await alter('incrementalAlterConfigs', 2, name, config)).toEqual(DENIED);
  expect(await alter('alterConfigs', 2, name, { 'queue.mode': 'queue', ...config })).toEqual(DENIED);
  await cluster.setAcls([acl('alter-configs', 'topic', name), WRITE]);
  expect(await alter('incrementalAlterConfigs', 2, name, config)).toEqual(DENIED);
  await cluster.setAcls([...OWN, WRITE]);
  expect(await alter('incrementalAlterConfigs', 2, name, config)).toEqual([]);
});

it("so do a group's dead-letter topic, and a default one that exists already", async () => {
  await cluster.setAcls([...OWN, acl('create', 'topic', 'lone')]);
  expect(await alter('incrementalAlterConfigs', 32, 'own', { 'queue.dead.letter.topic': 'secret' })).toEqual(DENIED);
  expect(await create('lone', {})).toEqual(DENIED);
  expect(await create('lone', { 'queue.dead.letter': 'bury' })).toEqual([]);
});

it('whoever creates a queue or an exchange that passes messages on must be allowed to read it', async () => {
  const session = cluster.node(1).node.routing.as(ALICE, 'test').connect('/').value.session();
  const exchange = { name: 'new', type: 'direct', arguments: { 'alternate-exchange': 'amq.fanout' } };
  const outcomes = [];
  for (const operations of [['create'], ['create', 'read']]) {
    const acls = operations.flatMap((operation) =>
      ['new', 'exchange:new'].map((name) => acl(operation, 'topic', name)),
    );
    await cluster.setAcls([...OWN, ...acls, acl('write', 'topic', 'exchange:amq.fanout')]);
    outcomes.push(await create('new', { 'queue.forward.topic': 'own' }));
    outcomes.push((await cluster.wait(session.declareExchange(exchange))).code);
  }
  expect(outcomes).toEqual([DENIED, 'denied', [], undefined]);
});

it('a TTL cannot move the messages of an unreadable queue into a readable one', async () => {
  await cluster.wait(queues().internal.declare('pay'));
  const acls = [acl('alter-configs', 'topic', 'pay')];
  await cluster.setAcls([...acls, acl('read', 'topic', 'pay.dlq')]);
  expect(await alter('incrementalAlterConfigs', 2, 'pay', { 'queue.ttl.ms': '1' })).toEqual(DENIED);
  await cluster.setAcls(acls);
  expect(await alter('incrementalAlterConfigs', 2, 'pay', { 'queue.ttl.ms': '1' })).toEqual([]);
});

it('concurrent redrives keep their own permissions and audit lines', async () => {
  await cluster.setAcls(OWN);
  await create('own.letters', {});
  const configs = { 'queue.dead.letter.topic': 'own.letters', 'queue.ttl.ms': '1' };
  await cluster.wait(queues().internal.declare('own.jobs', { configs }));
  for (let count = 0; count < 6; count += 1) await cluster.wait(queues().internal.publish('own.jobs', { value: null }));
  await cluster.run(1000);
  await cluster.setAcls([...OWN, acl('read', 'topic', 'own.letters', { principal: 'User:bob' })]);
  cluster.takeAudit();
  const bob = cluster.node(1).node.operations.as({ ...ALICE, principal: 'User:bob' }, 'test');
  const calls = [bob, operations(), bob, operations()].map((each) =>
    each.run('redrive', { topic: 'own.letters' }, { max: 1 }),
  );
  const [denial, moved] = [
    { code: 'denied', message: expect.stringContaining('own.jobs') },
    { value: { redriven: 1 } },
  ];
  expect(await cluster.wait(Promise.all(calls))).toMatchObject([denial, moved, denial, moved]);
  const line = { principal: 'User:alice', change: 'redrive 1 messages from queue own.letters', result: 'ok' };
  expect(cluster.takeAudit('change')).toMatchObject([line, line]);
});

it('a forged origin is not redriven, and a half message needs both permissions', async () => {
  await cluster.setAcls(OWN);
  await create('own.dlq', {});
  const headers = deadLetterHeaders({
    origin: { topic: 'secret', partition: 0, offset: 0 },
    group: null,
    reason: 'x',
    attempts: 1,
  });
  await cluster.wait(queues().as(ALICE, 'test').publish('own.dlq', { value: null, headers }));
  expect(await cluster.wait(operations().run('redrive', { topic: 'own.dlq' }, { max: 1 }))).toMatchObject({
    value: { redriven: 0 },
  });
  await cluster.wait(
    queues().internal.declare('jobs', { configs: { 'queue.dead.letter.topic': 'own.dlq', 'queue.ttl.ms': '1' } }),
  );
  await cluster.wait(queues().internal.publish('jobs', { value: null }));
  await cluster.run(1000);
  expect(await cluster.wait(operations().run('redrive', { topic: 'own.dlq' }, { max: 9 }))).toMatchObject({
    code: 'denied',
  });
  const group = acl('write', 'transactional-id', 'shop');
  const codes = [];
  for (const acls of [[WRITE], [group], [WRITE, group]]) {
    await cluster.setAcls(acls);
    codes.push((await cluster.wait(messages().prepare('shop', 'secret', { value: null }))).code);
  }
  expect(codes).toEqual(['denied', 'denied', undefined]);
});
