/** The controller refuses growth beyond the nodes' memory, and nothing else. */
import { expect, it } from 'vitest';
import { kafkaErrorOf } from '../../../src/cluster/controller/index.ts';
import { securityBytes } from '../../../src/cluster/memory/index.ts';
import { encodeRecord } from '../../../src/cluster/metadata/index.ts';
import { stateBytes } from '../../../src/config/index.ts';
import { newTopic, Scene } from '../controller/scene.ts';

const MIB = 2 ** 20;
const QUEUE = [{ key: 'queue.mode', value: 'queue' }];
const NO_MEMORY = /^no memory for more topics and queues on node \d .*delete unused topics or queues/;

function resize(scene, node, bytes) {
  const settings = { values: {}, retention: {}, guards: [], anonymous: {}, ...(bytes && { stateBytes: bytes }) };
  scene.register(node, `life-${node}-${scene.records.length}`, [], { settings });
  scene.heartbeat(node);
}

function cluster(...sizes) {
  const scene = new Scene();
  for (const [index, bytes] of sizes.entries()) resize(scene, index + 1, bytes);
  return scene;
}

const small = () => cluster(8 * MIB, 8 * MIB, 8 * MIB);
const outcome = (result) => (result.kind === 'done' ? 'done' : result.refusal.message);
const createAll = (scene, topics) => scene.run({ kind: 'create-topics', topics, validateOnly: false });
const create = (scene, name, change = {}) => outcome(createAll(scene, [newTopic(name, change)])[0]);

/** Returns how many were accepted. */
function fill(add, countMin = 11) {
  let count = 0;
  while (count < 5000 && add(count) === 'done') count += 1;
  expect(count).toBeGreaterThanOrEqual(countMin);
  expect(count).toBeLessThan(5000);
  return count;
}

it.each([
  [2048, 1024, 10_000, 1000],
  [512, 224, 3000, 0],
])('with %i MiB and an old space of %i MiB, accepts %i partitions and %i queues', (memory, old, partitions, queues) => {
  const bytes = stateBytes({ settings: [] }, { memoryLimitBytes: () => memory * MIB, oldSpaceBytes: () => old * MIB });
  const scene = cluster(bytes, bytes, bytes);
  create(scene, '__consumer_offsets', { partitions: 100, internal: true });
  expect(create(scene, 'wide', { partitions })).toBe('done');
  const topics = Array.from({ length: queues }, (_, index) => newTopic(`q${index}`, { configs: QUEUE }));
  expect(createAll(scene, topics).filter(({ kind }) => kind !== 'done')).toEqual([]);
});

it('refuses a mistyped partition count with POLICY_VIOLATION, unless the sizes are unknown', () => {
  const scene = small();
  const [{ refusal }] = createAll(scene, [newTopic('typo', { partitions: 1000 })]);
  expect([kafkaErrorOf(refusal), refusal.message]).toEqual([44, expect.stringMatching(NO_MEMORY)]);
  expect(create(scene, 'typo', { partitions: 10 })).toBe('done');
  const topics = [{ name: 'typo', count: 1000, assignments: null }];
  expect(outcome(scene.run({ kind: 'create-partitions', topics, validateOnly: false })[0])).toMatch(NO_MEMORY);
  expect(create(cluster(0, 0, 0), 'typo', { partitions: 1000 })).toBe('done');
});

it('counts the topics of one command together', () => {
  const topics = ['a', 'b', 'c'].map((name) => newTopic(name, { partitions: 70 }));
  expect(createAll(small(), topics).map(({ kind }) => kind)).toEqual(['done', 'done', 'refused']);
});

it('learns the size from a heartbeat if the registration lost it', () => {
  const scene = cluster(0, 0, 0);
  const life = { node: 2, incarnation: scene.lifeOf(2), appliedEnd: scene.image.end };
  scene.run({ kind: 'broker-heartbeat', ...life, wantsUnfence: true, wantsShutdown: false, stateBytes: 8 * MIB });
  expect(create(scene, 'typo', { partitions: 1000 })).toMatch(/on node 2/);
});

it('keeps a reserve for internal topics and the dead letters of existing queues', () => {
  const scene = small();
  const count = fill((index) => create(scene, `q${index}`, { configs: QUEUE }));
  expect(create(scene, 'other.dlq', { configs: QUEUE })).toMatch(NO_MEMORY);
  expect(create(scene, '__half.group', { configs: QUEUE, internal: true })).toMatch(NO_MEMORY);
  expect(create(scene, '__delay.q0', { configs: QUEUE, internal: true })).toBe('done');
  const letters = Array.from({ length: count }, (_, index) => create(scene, `q${index}.dlq`, { configs: QUEUE }));
  expect(letters.slice(0, -1)).toEqual(Array(count - 1).fill('done'));
  fill((index) => create(scene, `__delay.more${index}`, { configs: QUEUE, internal: true }), 0);
  expect(create(scene, '__consumer_offsets', { partitions: 50, internal: true })).toBe('done');
});

it('serves the dead letters and delays of queues that an upgrade left above the limit', () => {
  const scene = cluster(0, 0, 0);
  for (let index = 0; index < 80; index += 1) create(scene, `q${index}`, { configs: QUEUE });
  resize(scene, 1, 8 * MIB);
  expect(create(scene, 'more', { configs: QUEUE })).toMatch(NO_MEMORY);
  expect(create(scene, 'q0.dlq', { configs: QUEUE })).toBe('done');
  expect(create(scene, '__delay.q0', { configs: QUEUE, internal: true })).toBe('done');
});

it('restores what a cluster of the same size held, but nothing that exceeds the state memory', () => {
  const source = small();
  const count = fill((index) => create(source, `q${index}`, { configs: QUEUE }));
  for (let index = 0; index < count / 2; index += 1) create(source, `q${index}.dlq`, { configs: QUEUE });
  const [target, importing] = [small(), { owner: { kind: 'restore', name: 'r' } }];
  const names = [...source.image.topicsByName.keys()].sort();
  expect(names.map((name) => create(target, name, { configs: QUEUE, importing }))).toEqual(names.map(() => 'done'));
  expect(create(target, 'huge', { partitions: 300, importing })).toMatch(NO_MEMORY);
});

it('adds the missing copies of partitions above the limit', () => {
  const scene = cluster(0);
  create(scene, 'large', { partitions: 200, replicationFactor: 1 });
  resize(scene, 2, 8 * MIB);
  const partitions = Array.from({ length: 200 }, (_, partition) => ({ topic: 'large', partition, replicas: [1, 2] }));
  const results = scene.run({ kind: 'move-replicas', controller: 1, goal: 'copies', partitions });
  expect(results.map(outcome)).toEqual(Array(200).fill('done'));
});

it('leaves room for the replicas of a lost machine, and refuses only the moves that repair nothing', () => {
  const scene = cluster(...Array(4).fill(8 * MIB));
  const place = { partitions: null, replicationFactor: null };
  const onFour = fill((index) => create(scene, `t${index}`, { ...place, assignments: [[1, 2, 3]] }));
  const three = small();
  expect(onFour / fill((index) => create(three, `t${index}`))).toBeCloseTo(3 / 4, 1);
  resize(scene, 4, MIB);
  const partitions = [{ topic: 't0', partition: 0, replicas: [1, 2, 4] }];
  const byHand = { kind: 'reassign-partitions', partitions, allowReplicationFactorChange: false };
  expect(outcome(scene.run(byHand)[0])).toMatch(NO_MEMORY);
  const move = (goal) => outcome(scene.run({ kind: 'move-replicas', controller: 1, goal, partitions })[0]);
  expect(move('balance')).toMatch(NO_MEMORY);
  scene.fence(3);
  expect(outcome(scene.run(byHand)[0])).toBe('done');
});

it('fails over and deletes above the limit', () => {
  const scene = cluster(0, 0, 0);
  create(scene, 'large', { partitions: 300 });
  for (const node of [2, 3]) {
    const life = { node, incarnation: scene.lifeOf(node), appliedEnd: scene.image.end };
    scene.run({ kind: 'broker-heartbeat', ...life, wantsUnfence: true, wantsShutdown: false, stateBytes: 8 * MIB });
  }
  expect(create(scene, 'small')).toMatch(NO_MEMORY);
  scene.fence(1);
  expect(new Set(scene.find('large').partitions.map(({ leader }) => leader))).toEqual(new Set([2, 3]));
  scene.run({ kind: 'delete-topics', topics: [{ kind: 'name', name: 'large' }] });
  expect(create(scene, 'small')).toBe('done');
});

it('limits the routing table, and deletes from one that is too large', () => {
  const scene = small();
  const change = (given) => scene.run({ kind: 'change-routing', change: given });
  const exchange = { vhost: '/', type: 'fanout', durable: true, autoDelete: false, internal: false, arguments: {} };
  const declare = (name) => change({ kind: 'declare-exchange', exchange: { ...exchange, name } });
  fill((index) => declare(`e${index}`).kind);
  resize(scene, 1, 4 * MIB);
  expect(declare('more')).toMatchObject({ code: 'full', message: expect.stringMatching(/^no memory for more exch/) });
  expect([declare('e0').kind, change({ kind: 'delete-exchange', vhost: '/', name: 'e0' }).kind]).toEqual([
    'done',
    'done',
  ]);
});

it('limits users, ACLs and quotas together, also in a restore, and still changes a password', () => {
  const scene = small();
  const credential = { mechanism: 'SCRAM-SHA-256', iterations: 4096, storedKey: 'a', serverKey: 'b' };
  const user = (name, salt) =>
    outcome(
      scene.run({
        kind: 'alter-users',
        users: [{ name, set: [{ ...credential, salt }], remove: [] }],
        bootstrap: false,
      })[0],
    );
  const acl = (name) => ({
    resourceType: 'topic',
    name,
    pattern: 'literal',
    principal: 'User:a',
    host: '*',
    operation: 'read',
    permission: 'allow',
  });
  user('a', 'salt');
  const before = securityBytes(scene.image.security);
  fill((index) => outcome(scene.run({ kind: 'create-acls', acls: [acl(`t${index}`)] })[0]));
  resize(scene, 1, 4 * MIB);
  const entries = [{ entity: [{ type: 'user', name: 'a' }], changes: [{ key: 'request_rate', value: 1 }] }];
  const changes = [{ kind: 'put-user', user: 'c', tags: [], passwordHash: null, credentials: null, ifMissing: false }];
  const records = [Buffer.from(encodeRecord({ kind: 'acl-added', acl: acl('restored') })).toString('base64')];
  expect([
    user('b', 'salt'),
    outcome(scene.run({ kind: 'alter-quotas', entries, validateOnly: false })[0]),
    outcome(scene.run({ kind: 'change-accounts', changes })[0]),
    outcome(scene.run({ kind: 'restore-metadata', records, nextProducerId: 0, validateOnly: false })),
  ]).toEqual(Array(4).fill(expect.stringMatching(/^no memory for more users, ACLs and quotas/)));
  expect([user('a', 'a longer salt'), user('a', 'salt')]).toEqual(['done', 'done']);
  const any = Object.fromEntries(Object.keys(acl('')).map((key) => [key, null]));
  scene.run({ kind: 'delete-acls', filters: [any] });
  expect(securityBytes(scene.image.security)).toBe(before);
});

it('limits the schemas, and deletes from a registry that is too large', () => {
  const scene = small();
  const run = (operation) => scene.run({ kind: 'change-schemas', operation }).refusal?.message ?? 'done';
  const configure = (subject) => run({ kind: 'configure', subject, settings: { compatibility: 'FULL' }, force: false });
  fill((index) => configure(`s${index}`));
  resize(scene, 1, 4 * MIB);
  expect(configure('more')).toMatch(/^no memory for more schemas/);
  const { bytes } = scene.image.schemas;
  expect(run({ kind: 'configure', subject: 's0', settings: { compatibility: null }, force: false })).toBe('done');
  expect(scene.image.schemas.bytes).toBeLessThan(bytes);
});

const alter = (scene, resource, key, value) => {
  const changes = [{ key, operation: value === null ? 'delete' : 'set', value }];
  const resources = [{ resource, replaceAll: false, changes }];
  return outcome(scene.run({ kind: 'alter-configs', resources, validateOnly: false })[0]);
};

it('limits the groups that have configs, and still changes and deletes them', () => {
  const scene = small();
  const set = (groupId, key, value) => alter(scene, { kind: 'group', groupId }, key, value);
  fill((index) => set(`g${index}`, 'queue.lock.ms', '1000'));
  resize(scene, 1, 4 * MIB);
  expect(set('more', 'queue.lock.ms', '1000')).toMatch(/^no memory for more group configs/);
  expect(set('g0', 'queue.dead.letter.topic', 'x'.repeat(200))).toMatch(/^no memory for more group configs/);
  expect([set('g0', 'queue.delivery.limit', '3'), set('g1', 'queue.lock.ms', null)]).toEqual(['done', 'done']);
});

it('charges long topic configs, and still shortens a retention', () => {
  const scene = small();
  const [key, value] = [
    'leader.replication.throttled.replicas',
    Array.from({ length: 4000 }, (_, at) => `${at}:1`).join(),
  ];
  const [plain, long] = [small(), [{ key, value }]];
  const count = fill((index) => create(scene, `t${index}`, { configs: long }));
  expect(count).toBeLessThan(fill((index) => create(plain, `t${index}`)) / 2);
  expect(alter(plain, { kind: 'topic', name: 't0' }, key, value)).toMatch(NO_MEMORY);
  resize(scene, 1, 4 * MIB);
  const set = (...change) => alter(scene, { kind: 'topic', name: 't0' }, ...change);
  expect([set('retention.ms', '1000'), set(key, null)]).toEqual(['done', 'done']);
  expect(set('queue.mode', 'queue')).toMatch(/fixed when the topic is created/);
});

it('charges a subscription for each replica, and still changes and removes one', () => {
  const scene = small();
  create(scene, 'news', { partitions: 8, configs: [{ key: 'queue.mode', value: 'subscriptions' }] });
  const run = (group, change) =>
    scene.run({ kind: 'change-subscription', topicId: scene.find('news').id, group, change }).message ?? 'done';
  const subscribe = (group, configs = []) => run(group, { start: 'earliest', configs });
  expect(fill((index) => subscribe(`g${index}`))).toBeLessThan(100);
  expect(subscribe('more')).toMatch(NO_MEMORY);
  expect([subscribe('g0', [{ key: 'queue.lock.ms', value: '1000' }]), run('g1', null), subscribe('more')]).toEqual(
    Array(3).fill('done'),
  );
});
