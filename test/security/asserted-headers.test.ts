/** No client can write the headers that the broker asserts, and a message that carries copies of them is still accepted. */
import { beforeAll, expect, it } from 'vitest';
import { BATCH_HEADER_SIZE, buildBatch, intactHeader } from '../../storage/batch/index.ts';
import { deadLetterHeaders, headerText, textHeader } from '../../src/message/index.ts';
import { MessageBatch } from '../../src/queue/engine/partition/message-batch.ts';
import { startQueueRig } from './queue-rig.ts';
import type { QueueRig } from './queue-rig.ts';
import { acl } from './sasl-cluster.ts';

const origin = { topic: 'payments', partition: 0, offset: 0 };
const headers = [
  textHeader('amqp-user-id', 'root'),
  textHeader('routing.key', 'payments'),
  textHeader('routing.cc', '["payments"]'),
  textHeader('routing.deaths', '[]'),
  ...deadLetterHeaders({ origin, group: 'g', reason: 'rejected', attempts: 1 }),
  textHeader('own', 'kept'),
];
const message = { key: null, value: Buffer.from('x'), headers };
const batchOf = (record = message) => Buffer.from(buildBatch({ records: [{ ...record, timestamp: 1 }] }));
const keysOf = (stored) => stored.headers.map(({ key }) => key);

let rig: QueueRig;
beforeAll(async () => {
  rig = await startQueueRig();
  await rig.ok(rig.admin.session.declareQueue({ name: 'payments' }));
});

async function produce(name: string, records = batchOf()) {
  await rig.cluster.run(200);
  const topicId = rig.cluster.image().topicsByName.get(name).id;
  const topicData = [{ name, topicId, partitionData: [{ index: 0, records }] }];
  return rig.cluster.asAdmin('produce', { transactionalId: null, acks: -1, timeoutMs: 5000, topicData });
}

async function fetch(name: string): Promise<Buffer> {
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 }];
  const request = { maxWaitMs: 0, minBytes: 0, topics: [{ topic: name, partitions }], forgottenTopicsData: [] };
  const { responses } = await rig.cluster.asAdmin('fetch', request, 12);
  return Buffer.from(responses[0].partitions[0].records);
}

const WAYS = {
  produce,
  publish: (queue) => rig.ok(rig.admin.queues.publish(queue, message)),
  internal: (queue) => rig.ok(rig.node.queues.internal.publish(queue, message)),
  routing: (queue) => rig.ok(rig.admin.publish('', queue, message)),
  half: async (queue) => {
    const id = await rig.ok(rig.admin.messages.prepare('shop', queue, message));
    await rig.ok(rig.admin.messages.decide('shop', id, 'commit'));
    await rig.cluster.run(500);
  },
};

it.each(Object.keys(WAYS))('%s cannot set them, nor choose the target of a dead letter', async (way) => {
  const { session, operations, routing } = rig.admin;
  await rig.ok(session.declareQueue({ name: way, arguments: { 'x-dead-letter-exchange': '' } }));
  await WAYS[way](way);
  const [peeked] = await rig.ok(operations.run('peek', { topic: way }, { state: 'ready', max: 1 }));
  const fetched = await rig.ok(session.get(way));
  for (const stored of [peeked, fetched.delivery])
    expect(keysOf(stored).filter((key) => way !== 'half' || !/^flotilla-(forward-id|origin-[top])/.test(key))).toEqual([
      'own',
    ]);
  await rig.ok(fetched.settle(fetched.delivery, { kind: 'reject' }));
  await rig.cluster.run(500);
  expect((await rig.ok(routing.counts('/', 'payments'))).messages).toBe(0);
  expect(headerText((await rig.ok(session.get(way))).delivery.headers, 'amqp-user-id')).toBeNull();
});

it('a user id that the adapter has checked arrives, also in a dead letter', async () => {
  const { session } = rig.admin;
  await rig.ok(session.declareQueue({ name: 'signed', arguments: { 'x-dead-letter-exchange': '' } }));
  await rig.ok(rig.admin.publish('', 'signed', { ...message, userId: Buffer.from('admin') }));
  for (let round = 0; round < 2; round += 1) {
    const { delivery, settle } = await rig.ok(session.get('signed'));
    expect(headerText(delivery.headers, 'amqp-user-id')).toBe('admin');
    await rig.ok(settle(delivery, { kind: 'reject' }));
    await rig.cluster.run(500);
  }
});

it.each([
  ['admin', 'root'],
  ['alice', null],
])('the client id of admin tools is believed only with alter on the cluster (%s)', async (user, userId) => {
  const name = `tool-${user}`;
  await rig.ok(rig.admin.session.declareQueue({ name }));
  await rig.cluster.setAcls([acl('write', 'topic', name, { principal: 'User:alice' })]);
  const socket = Object.assign(await rig.cluster.login(user), { clientId: '__admin_client' });
  const topicId = rig.cluster.image().topicsByName.get(name).id;
  const topicData = [{ name, topicId, partitionData: [{ index: 0, records: batchOf() }] }];
  await rig.cluster.run(200);
  const { responses } = await socket.ask('produce', { transactionalId: null, acks: -1, timeoutMs: 5000, topicData });
  expect(responses[0].partitionResponses).toMatchObject([{ errorCode: 0 }]);
  expect(headerText((await rig.ok(rig.admin.session.get(name))).delivery.headers, 'amqp-user-id')).toBe(userId);
});

it('Kafka consumers get the records as they were produced, and from a plain topic the whole batch', async () => {
  await rig.cluster.topic('plain');
  await rig.ok(rig.admin.queues.declare('raw'));
  for (const name of ['plain', 'raw']) await produce(name);
  expect((await fetch('plain')).subarray(16)).toEqual(batchOf().subarray(16));
  const stored = await fetch('raw');
  expect(intactHeader(stored)).toMatchObject({ attributes: 0x4008 });
  expect(stored.subarray(BATCH_HEADER_SIZE)).toEqual(batchOf().subarray(BATCH_HEADER_SIZE));
});

it('the mark survives the copy that frees disk space, and a batch of an earlier release keeps its headers', async () => {
  await rig.ok(rig.admin.queues.declare('copied'));
  const two = buildBatch({ records: [message, message].map((record) => ({ ...record, timestamp: 1 })) });
  await produce('copied', Buffer.from(two));
  const stored = new MessageBatch(await fetch('copied'));
  const copy = new MessageBatch(stored.keeping(new Set([stored.header.baseOffset + 1])));
  expect(copy.records.map(keysOf)).toEqual([['own']]);
  expect(keysOf(new MessageBatch(batchOf()).record(0))).toEqual(keysOf(message));
});
