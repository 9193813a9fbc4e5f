/** A consumer that loses its permission ends within a second, and its messages return to the queue. */
import { beforeAll, expect, it } from 'vitest';
import { encodeAcl } from '../../src/cluster/metadata/index.ts';
import { errorCode } from '../../src/kafka-wire/index.ts';
import { queueError } from '../../src/queue/service/index.ts';
import { EXCLUSIVE, startQueueRig } from './queue-rig.ts';
import type { QueueRig } from './queue-rig.ts';
import { acl, errorsIn } from './sasl-cluster.ts';

let rig: QueueRig;
beforeAll(async () => void (rig = await startQueueRig()));

async function prepare(queue: string) {
  await rig.cluster.setAcls([acl('all', 'topic', '*'), acl('all', 'group', '*')]);
  await rig.ok(rig.admin.session.declareQueue({ name: queue }));
  await rig.ok(rig.admin.publish('', queue));
  return rig.connect('alice');
}

async function deny(name: string, type = 'topic') {
  const creation = encodeAcl(acl('read', type, name, { permission: 'deny' }));
  await rig.cluster.asAdmin('createAcls', { creations: [{ ...creation, resourcePatternType: creation.patternType }] });
  await rig.cluster.run(1000);
}

const ready = async (queue: string) => (await rig.ok(rig.admin.routing.counts('/', queue))).messages;

it.each(['open', 'cancelled', 'get'])('a consumer (%s) gives back what it holds', async (kind) => {
  const alice = await prepare(kind);
  const started = kind === 'get' ? await rig.ok(alice.session.get(kind)) : await alice.consume(kind);
  await rig.cluster.run(200);
  if (kind === 'cancelled') await rig.result(started.consumer.cancel());
  await deny('unrelated');
  expect(await ready(kind)).toBe(0);
  await deny(kind);
  expect(await ready(kind)).toBe(1);
  if (kind !== 'get') expect(started.ended).toEqual(kind === 'open' ? ['denied'] : []);
});

it('a waiting receive fails', async () => {
  const alice = await prepare('waiting');
  await rig.ok(alice.operations.run('purge', { topic: 'waiting' }));
  const results = [];
  void alice.queues.receive({ topic: 'waiting' }, { max: 1, waitMs: 60_000 }).then((each) => results.push(each));
  await deny('waiting');
  expect(results).toMatchObject([{ code: 'denied' }]);
});

it('a consumer with a check of its own ends when that fails', async () => {
  await prepare('own');
  let error = null;
  const ended = [];
  const events = { onDeliveries: () => undefined, onEnd: ({ code }) => ended.push(code), authorize: () => error };
  await rig.ok(rig.node.queues.internal.consume({ sources: [{ topic: 'own' }], prefetch: 1, ...events }));
  error = queueError('denied', 'no');
  await deny('g', 'group');
  expect([ended, await ready('own')]).toEqual([['denied'], 1]);
});

it('a temporary queue ends with the permission on an exchange that it is bound to', async () => {
  const alice = await prepare('a');
  const { name } = await rig.ok(alice.session.declareQueue(EXCLUSIVE));
  await rig.ok(alice.bind('amq.topic', name));
  const { ended } = await alice.consume(name);
  await deny('unrelated');
  expect(ended).toEqual([]);
  await deny('exchange:amq.topic');
  expect([ended, await rig.ok(rig.admin.publish('amq.topic', 'k'))]).toEqual([['denied'], 'unroutable']);
});

it('a named temporary queue keeps the messages of its consumer', async () => {
  const alice = await prepare('b');
  await rig.ok(alice.session.declareQueue({ name: 'named', exclusive: true }));
  const { got, ended } = await alice.consume('named');
  await rig.ok(rig.admin.publish('', 'named'));
  await deny('named');
  expect([got.length, ended, await ready('named')]).toEqual([1, ['denied'], 1]);
});

it('a durable topic subscription ends with the permission on its exchange', async () => {
  const alice = await prepare('durable');
  const options = { boundTo: 'amq.fanout', prefetch: 1 };
  const { ended } = await alice.consume('durable', options);
  await deny('exchange:amq.fanout');
  expect(await rig.result(alice.session.consume('durable', options))).toMatchObject({ code: 'denied' });
  expect([ended, await ready('durable')]).toEqual([['denied'], 1]);
});

it.each(['topic', 'group'])('a share fetch ends with the permission on the %s', async (type) => {
  const { cluster } = rig;
  const name = `share-${type}`;
  await prepare(name);
  await cluster.startCoordinators();
  const socket = await cluster.login('alice');
  const ids = { groupId: name, memberId: 'm' };
  await socket.ask('shareGroupHeartbeat', { ...ids, memberEpoch: 0, subscribedTopicNames: [name] });
  const partitions = [{ partitionIndex: 0, acknowledgementBatches: [] }];
  const topics = [{ topicId: await cluster.topic(name), partitions }];
  const fetch = {
    ...ids,
    topics,
    maxWaitMs: 20_000,
    minBytes: 1,
    maxRecords: 9,
    batchSize: 9,
    forgottenTopicsData: [],
  };
  await socket.ask('shareFetch', { ...fetch, shareSessionEpoch: 0 });
  expect(await ready(name)).toBe(0);
  const waiting = socket.send('shareFetch', { ...fetch, shareSessionEpoch: 1 });
  await deny(name, type);
  expect(await ready(name)).toBe(1);
  expect(errorsIn(await waiting())).toEqual([errorCode(`${type.toUpperCase()}_AUTHORIZATION_FAILED`)]);
});
