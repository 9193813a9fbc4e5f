/** The requests of `mqadmin` on simulated clusters. The tool itself is compared with RocketMQ in test/interop/rocketmq. */
import { expect, it } from 'vitest';
import { RemotingClient } from '../../../chaos/wire/index.ts';
import { createServer } from '../../../src/protocols/rocketmq/index.ts';
import { topicOf } from '../../../src/protocols/rocketmq/names.ts';
import { REQUEST } from '../../../src/protocols/rocketmq/remoting/codes.ts';
import { RollingCount } from '../../../src/queue/rocketmq/pull/index.ts';
import { story as grpcStory } from './rocketmq-grpc-rig.ts';

const QUEUE = { consumerGroup: 'g', topic: 't', queueId: 0 };
const TRACE = 'RMQ_SYS_TRACE_TOPIC';

/** An `offsetTable` gets keys such as `t/0`. */
const parse = ({ body }) =>
  JSON.parse(body.toString().replace(/\{"brokerName":"flotilla","queueId":(\d+),"topic":"([^"]+)"\}/g, '"$2/$1"'));

function story(options, plot) {
  return grpcStory(options, async (stage) => {
    const { cluster } = stage;
    const wait = (promise) => cluster.wait(promise);
    for (const number of cluster.numbers()) {
      const [config] = cluster.config(number, ['protocols=rocketmq']).protocols;
      await wait(createServer(cluster.node(number).node, config).start());
    }
    const { network } = cluster.clientPorts();
    const remoting = async (number = 1, user = null) => {
      const client = await wait(RemotingClient.connect(network, `node${number}`, 9876));
      client.credentials = user && [user, 'secret'];
      const call = (name, fields, body) => wait(client.call(REQUEST[name], fields, body));
      return {
        client,
        call,
        json: async (name, fields) => parse(await call(name, fields)),
        pull: (offset, fields) => wait(client.pull('t', offset, fields)),
        commit: (commitOffset) => call('updateOffset', { ...QUEUE, commitOffset }),
        committed: async () => Number((await call('queryOffset', QUEUE)).fields.offset),
        reset: (fields) => call('resetOffsets', { group: 'g', topic: 't', timestamp: 0, ...fields }),
        send: async (...bodies) => {
          for (const body of bodies) expect((await wait(client.send('t', body))).code).toBe(0);
        },
      };
    };
    await plot({ ...stage, wait, remoting });
  });
}

it('any node reports the offsets, lag, rates and consumers of the whole cluster', () =>
  story({ nodes: 3 }, async ({ cluster, wait, remoting }) => {
    const [producer, consumer, admin] = [await remoting(1), await remoting(2), await remoting(3)];
    await producer.send('a', 'b');
    await cluster.run(2000);
    await producer.send('c', 'd', 'e');
    await wait(consumer.client.heartbeat('worker', [{ topic: 't', subString: '*', subVersion: 1 }]));
    await consumer.pull(0, { maxMsgNums: 4 });
    await consumer.commit(1);

    const status = (await admin.json('topicStatus', { topic: 't' })).offsetTable['t/0'];
    const progress = await admin.json('groupProgress', { consumerGroup: 'g' });
    expect(status).toMatchObject({ minOffset: 0, maxOffset: 5 });
    expect(progress.offsetTable).toMatchObject({ 't/0': { brokerOffset: 5, consumerOffset: 1, pullOffset: 4 } });
    expect(status.lastUpdateTimestamp - progress.offsetTable['t/0'].lastTimestamp).toBeGreaterThan(1900);
    expect(progress.consumeTps).toBeCloseTo(4 / 65, 1);
    const traffic = (statsName, statsKey) => admin.json('trafficStatistics', { statsName, statsKey });
    expect(await traffic('TOPIC_PUT_NUMS', 't')).toMatchObject({ statsMinute: { sum: 5 }, statsDay: { sum: 5 } });
    expect(await traffic('GROUP_GET_NUMS', 't@g')).toMatchObject({ statsMinute: { sum: 4 }, statsDay: { sum: 4 } });
    expect(await admin.json('groupsOfTopic', { topic: 't' })).toEqual({ groupList: ['g'] });
    expect(await admin.json('groupsOfTopic', { topic: 'other' })).toEqual({ groupList: [] });
    expect((await admin.json('topicList')).topicList).toEqual(expect.arrayContaining(['%RETRY%g', 't']));
    expect(await admin.json('groupConnections', { consumerGroup: 'g' })).toMatchObject({
      connectionSet: [{ clientId: 'worker' }],
      subscriptionTable: { t: { subString: '*' } },
    });
    const totals = { msgPutTotalTodayNow: '5', msgGetTotalTodayNow: '4', brokerActive: 'true' };
    expect((await admin.json('brokerStatus')).table).toMatchObject({ ...totals, flotillaNodesMissing: '' });

    consumer.client.end();
    await cluster.run(200);
    expect((await admin.call('groupConnections', { consumerGroup: 'g' })).code).toBe(206);
    expect((await admin.json('groupProgress', { consumerGroup: 'g' })).offsetTable['t/0'].pullOffset).toBe(1);
    expect((await admin.call('topicStatus', { topic: 'other' })).code).toBe(17);
    cluster.kill(2);
    expect((await admin.json('brokerStatus')).table).toMatchObject({
      msgPutTotalTodayNow: '5',
      flotillaNodes: '1,3',
      flotillaNodesMissing: '2',
    });
  }));

it('a reset outlasts stale commits and its coordinator, and moves a running consumer once', () =>
  story({ nodes: 3 }, async ({ cluster, node, wait, remoting }) => {
    const first = await remoting();
    await first.send('a', 'b', 'c');
    expect((await first.reset()).code).toBe(26);
    await first.commit(3);
    const { partitions } = node.image().topicsByName.get('__consumer_offsets');
    const { leader } = partitions[node.coordinators.groups.partitionOf('g')];
    const [one, other] = cluster.numbers().filter((number) => number !== leader);
    const [consumer, admin] = [await remoting(one), await remoting(other)];
    expect(parse(await admin.reset({ queueId: 0, offset: 1 }))).toEqual({ offsetTable: { 't/0': 1 } });
    cluster.kill(leader);
    await cluster.run(5000);

    const waiting = consumer.client.pull('t', 3, { waitMs: 20_000 });
    const began = cluster.world.now();
    expect((await consumer.commit(3)).remark).toContain('has been reset');
    expect(await wait(waiting)).toMatchObject({ code: 21, next: 1, bodies: [] });
    expect(cluster.world.now() - began).toBeLessThan(5000);
    await consumer.commit(3);
    expect(await admin.committed()).toBe(1);
    // As if the response had been lost.
    expect(await consumer.pull(3)).toMatchObject({ code: 21, next: 1 });
    expect((await consumer.pull(1)).bodies).toEqual(['b', 'c']);
    await consumer.commit(2);
    expect([await admin.committed(), (await consumer.pull(3)).code]).toEqual([2, 19]);
  }));

it('a lite pull consumer, which goes on committing its old offset, does not undo a reset', () =>
  story({}, async ({ remoting }) => {
    const [admin, consumer] = [await remoting(), await remoting()];
    await admin.send('a', 'b', 'c');
    await consumer.commit(1);
    await admin.reset({ timestamp: -1 });
    await consumer.commit(1);
    expect(await consumer.pull(1)).toMatchObject({ code: 21, next: 3 });
    expect((await consumer.pull(3)).code).toBe(19);
    await consumer.commit(1);
    expect(await admin.committed()).toBe(3);
    // The application seeks.
    expect((await consumer.pull(1, { maxMsgNums: 1 })).bodies).toEqual(['b']);
    await consumer.commit(2);
    expect(await admin.committed()).toBe(2);

    await admin.reset();
    await consumer.commit(2);
    expect(await consumer.pull(2)).toMatchObject({ code: 21, next: 0 });
    await consumer.pull(0, { maxMsgNums: 1 });
    await consumer.commit(2);
    expect(await admin.committed()).toBe(0);
  }));

it('the trace topic, which has a route before the first trace, is empty until then', () =>
  story({}, async ({ wait, remoting }) => {
    const reader = await remoting();
    expect((await reader.call('maxOffset', { topic: TRACE, queueId: 0 })).fields).toMatchObject({ offset: '0' });
    const query = { topic: TRACE, key: 'k', maxNum: 1, beginTimestamp: 0, endTimestamp: 1 };
    expect((await reader.call('queryMessage', query)).code).toBe(22);
    expect((await wait(reader.client.pull(TRACE, 0))).code).toBe(19);
  }));

it('a reset that may not advance leaves a queue without a commit alone', () =>
  story({}, async ({ remoting }) => {
    const admin = await remoting();
    await admin.send('a', 'b', 'c');
    await admin.call('createGroup', {}, { groupName: 'g' });
    const response = await admin.reset({ timestamp: -1, isForce: false });
    expect([response.code, parse(response).offsetTable]).toEqual([0, {}]);
  }));

it('a consumer that starts after a reset is not moved again, and a reset checks its target', () =>
  story({}, async ({ remoting }) => {
    const [admin, consumer] = [await remoting(), await remoting()];
    await admin.send('a', 'b', 'c');
    await admin.commit(1);
    const target = async (fields) => parse(await admin.reset(fields)).offsetTable['t/0'];
    expect([await target({ timestamp: -1, isForce: false }), await target({ timestamp: -1 })]).toEqual([1, 3]);
    expect((await admin.reset({ queueId: 0, offset: 4 })).remark).toContain('outside queue 0');
    expect((await admin.reset({ queueId: 1 })).code).toBe(29);
    expect((await admin.reset({ timestamp: 'soon' })).code).toBe(29);
    expect(await target({ isForce: false })).toBe(0);
    expect((await consumer.pull(await consumer.committed())).bodies).toEqual(['a', 'b', 'c']);
    await consumer.commit(3);
    expect([await consumer.committed(), (await consumer.pull(3)).code]).toEqual([3, 19]);

    const consumerDataSet = [{ groupName: 'g', messageModel: 'Broadcasting' }];
    await consumer.call('heartbeat', {}, { clientID: 'all', consumerDataSet });
    expect(await admin.reset()).toMatchObject({ code: 3, remark: expect.stringContaining('broadcast') });
  }));

it('groups are created, shown and deleted, also those of gRPC consumers', () =>
  story({}, async ({ node, connect, configure, remoting }) => {
    const [admin, grpc] = [await remoting(), await connect()];
    const listed = async () => (await admin.json('listGroups')).subscriptionGroupTable;
    await admin.call('createGroup', {}, { groupName: 'g', retryMaxTimes: 16 });
    expect(await listed()).toMatchObject({ g: { retryMaxTimes: 16, consumeMessageOrderly: false } });
    const groupRetryPolicy = { type: 'CUSTOMIZED', customizedRetryPolicy: { next: [1000, 5000, 7, 8] } };
    await admin.call('createGroup', {}, { groupName: 'g', retryMaxTimes: 2, groupRetryPolicy });
    expect(await admin.json('groupConfig', { group: 'g' })).toMatchObject({ retryMaxTimes: 2, groupRetryPolicy });
    await configure({ 'consumer.session.timeout.ms': '50000' });

    await admin.send('a', 'b', 'c', 'd');
    const [done] = await grpc.receive({ batchSize: 2 });
    await grpc.settle('AckMessage', done);
    const { brokerOffset, consumerOffset, pullOffset } = (await admin.json('groupProgress', { consumerGroup: 'g' }))
      .offsetTable['t/0'];
    expect([brokerOffset - consumerOffset, pullOffset - consumerOffset]).toEqual([3, 1]);
    expect(await admin.reset()).toMatchObject({ code: 3, remark: expect.stringContaining('leases') });

    await admin.commit(2);
    await admin.call('deleteGroup', { groupName: 'g' });
    await admin.call('deleteTopic', { topic: '%DLQ%g' });
    expect([...node.image().groupConfigs.get('g').keys()]).toEqual(['consumer.session.timeout.ms']);
    expect([await admin.committed(), (await grpc.receive()).length]).toEqual([2, 2]);
    expect(node.image().topicsByName.has(topicOf('%DLQ%g'))).toBe(true);
    expect((await admin.call('deleteGroup', { groupName: 'g', removeOffset: true })).code).toBe(0);
    expect([await listed(), (await admin.json('groupProgress', { consumerGroup: 'g' })).offsetTable]).toEqual([{}, {}]);
    expect((await admin.call('groupProgress', { consumerGroup: 'unknown' })).code).toBe(17);
  }));

async function writeKeys(cluster) {
  const file = await cluster.wait(cluster.node(1).node.options.ports.disk.open('/keys', 'create'));
  await cluster.wait(Promise.resolve(file.write([Buffer.from('ann=secret\neve=secret')], 0)).then(() => file.close()));
}

const SECURED = {
  settings: ['authorizer=true', 'rocketmq.credentials.file=/keys', 'auto.create.topics.enable=false'],
  prepare: writeKeys,
};
const ANY = { permission: null, pattern: null, host: null, operation: null, resourceType: null, name: null };
const BOTH = { topic: 't', group: 'g', consumerGroup: 'g', groupName: 'g', timestamp: 0 };
/** With everything that each needs. */
const GUARDED = [
  ['brokerStatus', {}, ['describe cluster kafka-cluster']],
  ['topicConfig', {}, ['describe topic t']],
  ['topicStatus', {}, ['describe topic t']],
  ['groupsOfTopic', {}, ['describe topic t']],
  ['trafficStatistics', { statsName: 'TOPIC_PUT_NUMS', statsKey: 't' }, ['describe topic t']],
  ['trafficStatistics', { statsName: 'GROUP_GET_NUMS', statsKey: 't@g' }, ['describe topic t', 'describe group g']],
  ['groupProgress', {}, ['describe topic t', 'describe group g']],
  ['groupConnections', {}, ['describe group g']],
  // `mqadmin` finds the broker of a group by this route.
  ['route', { topic: '%RETRY%g' }, ['describe group g']],
  ['groupConfig', {}, ['describe-configs group g']],
  ['resetOffsets', {}, ['read topic t', 'read group g']],
  ['deleteGroup', { cleanOffset: true }, ['delete group g', 'alter-configs group g']],
];

it('every request needs its permissions, and lists hide what the user may not describe', () =>
  story(SECURED, async ({ cluster, node, wait, remoting }) => {
    const aclsOf = (user, rights) =>
      rights.map((right) => {
        const [operation, resourceType, name] = right.split(' ');
        return {
          permission: 'allow',
          pattern: 'literal',
          principal: `User:${user}`,
          host: '*',
          operation,
          resourceType,
          name,
        };
      });
    const grant = async (user, ...rights) => {
      const outcome = await wait(node.commands().submit({ kind: 'create-acls', acls: aclsOf(user, rights) }, 5000));
      expect(outcome.answer.map(({ kind }) => kind)).toEqual(rights.map(() => 'done'));
      await cluster.run(50);
    };
    const revoke = async () => {
      await wait(node.commands().submit({ kind: 'delete-acls', filters: [{ ...ANY, principal: 'User:eve' }] }, 5000));
      await cluster.run(50);
    };
    await grant('ann', 'all topic *', 'all group *', 'all cluster kafka-cluster');
    const [ann, eve] = [await remoting(1, 'ann'), await remoting(1, 'eve')];
    await ann.call('createTopic', { topic: 't', readQueueNums: 1, writeQueueNums: 1 });
    await ann.call('createGroup', {}, { groupName: 'g' });
    await wait(ann.client.heartbeat('ann', [{ topic: 't', subString: '*' }]));
    await ann.pull(0);
    await ann.commit(0);

    expect(await eve.json('topicList')).toEqual({ topicList: [] });
    await grant('eve', 'describe topic *');
    expect((await eve.json('topicList')).topicList).not.toContain('%RETRY%g');
    expect(await eve.json('groupsOfTopic', { topic: 't' })).toEqual({ groupList: [] });
    await revoke();
    await grant('eve', 'describe group g');
    expect(await eve.json('topicList')).toEqual({ topicList: ['%RETRY%g'] });
    expect((await wait(eve.client.send('%RETRY%g', 'x'))).code).toBe(16);
    expect((await eve.json('listGroups')).subscriptionGroupTable).toEqual({});
    expect((await eve.json('groupProgress', { consumerGroup: 'g' })).offsetTable).toEqual({});
    expect((await eve.json('groupConnections', { consumerGroup: 'g' })).subscriptionTable).toEqual({});
    for (const [name, fields, rights] of GUARDED)
      for (const missing of [...rights, null]) {
        await revoke();
        const granted = rights.filter((right) => right !== missing);
        if (granted.length > 0) await grant('eve', ...granted);
        expect((await eve.call(name, { ...BOTH, ...fields })).code, `${name} without ${missing}`).toBe(
          missing ? 16 : 0,
        );
      }
    expect((await ann.json('groupProgress', { consumerGroup: 'g' })).offsetTable).toEqual({});

    expect((await wait(eve.client.send(TRACE, 'Pub'))).code).toBe(16);
    await grant('eve', `write topic ${TRACE}`);
    expect((await eve.json('route', { topic: TRACE })).queueDatas).toMatchObject([{ writeQueueNums: 1 }]);
    expect(await wait(eve.client.send(TRACE, 'Pub', {}, { d: 4 }))).toMatchObject({
      code: 0,
      fields: { TRACE_ON: 'true' },
    });
    expect(node.image().topicsByName.get(TRACE).configs.get('retention.ms')).toBe('259200000');
    expect((await wait(eve.client.pull(TRACE, 0))).code).toBe(16);
  }));

it('a rolling count forgets what has left its window, and survives a clock that is set back', () => {
  const count = new RollingCount(10, 60);
  count.add(1000, 1);
  count.add(1035, 2);
  count.add(900, 4);
  expect([1040, 1069, 1070, 1100, 9000].map((now) => count.over(now, 60).count)).toEqual([7, 7, 6, 0, 0]);
  expect(count.total).toBe(7);
});
