/** Restoring backups in simulated clusters: what comes back, what is refused, and a restore that is interrupted. */
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { SimBackupStore } from '../../../chaos/backup/sim-backup-store.ts';
import type { Stage } from '../../../chaos/workload/index.ts';
import { blobsOf } from '../../../src/backup/index.ts';
import { blobKey } from '../../../src/backup/repository.ts';
import { abortRestore } from '../../../src/backup/restore/index.ts';
import { sendGroup, sendMetadata } from '../../../src/backup/restore/requests.ts';
import { openRepository, selectBackup } from '../../../src/cli/backup/open-repository.ts';
import {
  AdminClient,
  ClientError,
  deleteRecords,
  GroupAdmin,
  ImportAdmin,
  openClient,
  passwordLogin,
  Producer,
  TransactionalProducer,
} from '../../../src/client/index.ts';
import { subscriptionsOf } from '../../../src/cluster/metadata/index.ts';
import { API_TABLE } from '../../../src/kafka-wire/index.ts';
import { acl, passwordOf, SaslCluster } from '../../security/sasl-cluster.ts';
import { Rig } from '../../rigs/forwarding-rig.ts';
import { Backup, clientOf, committedRecords, crypto, offsetsOf } from '../../rigs/restore-rig.ts';
import { bodies, routingStory } from '../../rigs/routing-rig.ts';
import { RELEASE, ShareMember } from '../../rigs/share-member.ts';
import { tell } from '../../rigs/story.ts';

const ONE = { nodes: 1, settings: ['offsets.topic.num.partitions=2', 'transaction.state.log.num.partitions=2'] };
const upTo = (count: number) => Array.from({ length: count }, (_, index) => index);
const record = (topic: string, value: string) => ({ topic, partition: 0, key: null, value: Buffer.from(value) });
const topicsOf = ({ cluster }: Stage) =>
  [...cluster.image().topicsByName.keys()].filter((name) => !name.startsWith('__'));

/** One batch for each value. */
async function write(stage: Stage, topic: string, values: readonly unknown[]) {
  const producer = new Producer(clientOf(stage), {});
  for (const value of values) await stage.wait(producer.send(record(topic, String(value))));
}

const commit = (stage: Stage, group: string, topic: string, offset: number) =>
  stage.wait(new GroupAdmin(clientOf(stage)).commit(group, [{ topic, partition: 0, offset }]));

function shareMember(stage: Stage, id: string) {
  const { cluster } = stage;
  const view = {
    client: () => clientOf(stage),
    until: (work) => stage.wait(work),
    pass: (ms) => cluster.run(ms),
    leader: (...place) => cluster.leader(...place),
  };
  return new ShareMember(view, id);
}

function application(stage: Stage) {
  const client = openClient(clientOf(stage), () => undefined);
  const drain = async (receiver) => {
    const messages = await stage.wait(receiver.receive({ max: 1000, wait: 500 }));
    await stage.wait(Promise.all(messages.map((message) => message.ack())));
    return messages.map((message) => message.text()).sort();
  };
  return { client, drain, run: (work) => stage.wait(work) };
}

it('restores records, offsets and share state into a smaller cluster, and decides open transactions', () =>
  tell({ ...ONE, nodes: 3 }, async (stage) => {
    await stage.topic('t', { partitions: 2, configs: { 'min.insync.replicas': '2', 'retention.ms': '-1' } });
    await stage.topic('raft', { configs: { replication: 'quorum' } });
    await stage.topic('emptied');
    await write(stage, 'raft', ['r']);
    await write(stage, 'emptied', upTo(3));
    const producer = new Producer(clientOf(stage), { lingerMs: 5 });
    await stage.wait(Promise.all(upTo(6).map((each) => producer.send(record('t', `v${each}`)))));
    const starts = [
      { topic: 't', partition: 0, offset: 2 },
      { topic: 'emptied', partition: 0, offset: 3 },
    ];
    await stage.wait(deleteRecords(clientOf(stage), starts));
    await commit(stage, 'plain', 't', 4);
    const reset = [{ key: 'share.auto.offset.reset', value: 'earliest' }];
    await stage.wait(stage.admin.alterConfigs({ kind: 'group', name: 'g' }, reset));
    const member = await shareMember(stage, 'm').join();
    const [unfinished, ...finished] = await member.take(4);
    expect([await member.acknowledge(finished), await member.acknowledge([unfinished], RELEASE)]).toEqual(['ok', 'ok']);
    const begin = async (id: string) => {
      const transactional = new TransactionalProducer(clientOf(stage), { transactionalId: id });
      await stage.wait(transactional.init());
      transactional.begin();
      await stage.wait(transactional.send(record('t', id)));
      await stage.wait(transactional.sendOffsets({ group: id, offsets: [{ topic: 't', partition: 0, offset: 5 }] }));
      return transactional;
    };
    await begin('open');
    const prepared = await begin('prepared');
    for (const { node } of stage.cluster.nodes())
      vi.spyOn(node.coordinators.transactions.options.markers, 'send').mockImplementation(() => undefined);
    await stage.wait(prepared.commit());
    const raft = await committedRecords(stage, 'raft');
    const backup = await Backup.of(stage);
    const { nextProducerId } = stage.cluster.image();

    const target = await backup.replacement(ONE);
    const report = await backup.restore(target, { configs: new Map([['replication', 'isr']]) });
    expect(target.cluster.image().topicsByName.get('emptied').configs.has('replication')).toBe(false);
    expect(report.warnings).toEqual([
      'emptied, raft, t: the replication factor is 1 instead of 3',
      'raft: min.insync.replicas is 1 instead of the default',
      'raft: replication=quorum becomes replication=isr with flush=always',
      't: min.insync.replicas is 1 instead of 2',
    ]);
    expect(await committedRecords(target, 't')).toEqual(['2:v2', '3:v3', '4:v4', '5:v5', '7:prepared']);
    expect(await committedRecords(target, 'raft')).toEqual(raft);
    for (const [group, offsets] of Object.entries({ plain: ['t-0@4'], prepared: ['t-0@5'], open: [] }))
      expect(await offsetsOf(target, group)).toEqual(offsets);
    const successor = await shareMember(target, 'n').join();
    expect(await successor.take(1)).toMatchObject([{ offset: 2, count: 2 }]);
    expect((await successor.fetch()).map(({ offset }) => offset)).not.toContain(3);
    await write(target, 'emptied', ['new']);
    expect(await committedRecords(target, 'emptied')).toEqual(['3:new']);
    expect(target.cluster.image().nextProducerId).toBeGreaterThan(nextProducerId);
    expect(target.cluster.image().groupConfigs.get('g')).toEqual(new Map([['share.auto.offset.reset', 'earliest']]));
  }));

it('restores queues with their delays, dead letters, ids, schedules, subscriptions and half messages', () =>
  tell(ONE, async (stage) => {
    const { client, drain, run } = application(stage);
    const rig = new Rig(stage);
    const queue = await run(client.queue('q', { dedupeWindow: '1h', history: '1h' }));
    await run(queue.send('done', { dedupeId: 'a' }));
    await drain(queue);
    for (const value of ['dead', 'held']) await run(queue.send(value));
    const [dead] = await run(queue.receive({ max: 2, wait: 500 }));
    await run(dead.reject());
    await run(queue.send('late', { delay: '20s', jobId: 'late' }));
    await run(queue.schedule('yearly', '@yearly', 'tick'));
    const events = await run(client.fanout('events'));
    await run(events.subscribe('gone'));
    await rig.ok(rig.operations.run('unsubscribe', { topic: 'events', group: 'gone' }));
    const audit = await run(events.subscribe('audit', { tags: ['kept'] }));
    await run(events.send('seen', { tag: 'kept' }));
    await drain(audit);
    for (const tag of ['kept', 'other']) await run(events.send(tag, { tag }));
    await rig.topic('orders');
    await rig.topic('q.x_y');
    for (const name of ['q_x.y', 'q.x.y']) await rig.queue(name);
    const half = await rig.ok(rig.messages().prepare('shop', 'orders', { value: Buffer.from('half'), headers: [] }));
    const subscriptions = subscriptionsOf(stage.cluster.image().topicsByName.get('events'));
    const backup = await Backup.of(stage);

    const target = await backup.replacement({ ...ONE, nodes: 3 });
    // The second run finds the subscriptions of the first.
    let isOver = false;
    const first = { replicationFactor: 3, onProgress: () => (isOver = true), isInterrupted: () => isOver };
    await expect(backup.restore(target, first)).rejects.toMatchObject({ kind: 'interrupted' });
    expect((await backup.restore(target, { replicationFactor: 3 })).warnings).toHaveLength(1);
    const [app, after] = [application(target), new Rig(target)];
    const restored = await app.run(app.client.queue('q'));
    expect(await app.run(restored.send('again', { dedupeId: 'a' }))).toMatchObject({ duplicate: true });
    expect(await app.run(restored.send('again', { jobId: 'late' }))).toMatchObject({ duplicate: true });
    expect((await after.stats('q')).counts).toMatchObject({ delayed: 1 });
    expect(await app.run(restored.schedules())).toMatchObject([{ name: 'yearly' }]);
    expect((await app.run(restored.history())).map((each) => each.text())).toContain('done');
    expect(await after.values('q.dlq')).toEqual(['dead']);
    expect(subscriptionsOf(target.cluster.image().topicsByName.get('events')).byGroup).toEqual(subscriptions.byGroup);
    expect(await app.drain(await app.run((await app.run(app.client.fanout('events'))).subscribe('audit')))).toEqual([
      'kept',
    ]);
    expect(await after.ok(after.messages().decide('shop', half, 'commit'))).toBe('commit');
    // The message that was received stays locked for one lock duration.
    await target.cluster.run(31_000);
    expect(await app.drain(restored)).toEqual(['held', 'late']);
    expect(await after.values('orders')).toEqual(['half']);
  }));

it('forwards exactly once what was in transit, and keeps it if its target is not restored', () =>
  tell(ONE, async (stage) => {
    const rig = new Rig(stage);
    await rig.queue('full', { 'queue.max.length': '1' });
    await rig.queue('source', { 'queue.forward.topic': 'full' });
    // The old cluster's metadata log is the longer one.
    for (const each of upTo(40))
      await stage.wait(
        stage.admin.alterConfigs({ kind: 'topic', name: 'full' }, [{ key: 'segment.ms', value: `${1e9 + each}` }]),
      );
    for (const value of ['a', 'b', 'c']) {
      await rig.ok(rig.send('source', value));
      await stage.cluster.run(100);
    }
    const backup = await Backup.of(stage);

    const other = await backup.replacement(ONE, 'other');
    const { warnings } = await backup.restore(other, { topics: ['source'], renameTo: 'alone' });
    expect(warnings).toContainEqual(expect.stringMatching(/^alone forwards to full: .* may arrive twice/));
    await other.cluster.run(6000);
    expect((await new Rig(other).stats('alone')).counts).toMatchObject({ buried: 2, forwarding: 0 });

    const target = await backup.replacement(ONE);
    const app = application(target);
    await backup.restore(target);
    const queue = await app.run(app.client.queue('full'));
    const received = [];
    for (const _ of upTo(5)) received.push(...(await app.drain(queue)));
    expect(received).toEqual(['a', 'b', 'c']);
  }));

it('keeps half messages that are restored with their topic, and warns that it deletes the others', () =>
  tell(ONE, async (stage) => {
    const rig = new Rig(stage);
    for (const topic of ['orders', 'payments']) {
      await rig.topic(topic);
      await rig.ok(rig.messages().prepare('shop', topic, { value: Buffer.from(topic), headers: [] }));
    }
    const backup = await Backup.of(stage);
    const target = await backup.replacement(ONE);
    const { warnings } = await backup.restore(target, { topics: ['__half.shop', 'orders'] });
    await target.cluster.run(12_000);
    expect((await new Rig(target).stats('__half.shop')).counts).toMatchObject({ ready: 1, delayed: 0, buried: 0 });
    expect(warnings).toContainEqual(
      expect.stringMatching(/^__half.shop: 1 message for payments will not be delivered/),
    );
  }));

it('counts the half and delayed messages that --topics or --exclude separates from their topics', () =>
  routingStory(ONE, async ({ rig: { stage }, connect }) => {
    const [rig, client] = [new Rig(stage), connect()];
    const prepare = (topic: string) =>
      rig.ok(rig.messages().prepare('shop', topic, { value: Buffer.from(topic), headers: [] }));
    await client.exchange('later', 'x-delayed-message', { arguments: { 'x-delayed-type': 'direct' } });
    for (const queue of ['a', 'b', 'idle'])
      await client.bind('later', await client.queue(queue, {}, { durable: true }), queue);
    for (const queue of ['a', 'a', 'b']) {
      await prepare(queue);
      for (const delayMs of [1, 3_600_000]) await rig.ok(client.publish('later', queue, 'x', { delayMs }));
    }
    for (const decision of ['commit', 'rollback'])
      await rig.ok(rig.messages().decide('shop', await prepare('a'), decision));
    await stage.cluster.run(1000);
    const without = (name: string) => Backup.of(stage, clientOf(stage), { isExcluded: (topic) => topic === name });
    const [whole, noTopic, noHolder] = [await Backup.of(stage), await without('b'), await without('__half.shop')];
    const holders = ['__delayed', '__half.shop'];
    const inBoth = (topic: string, messages: number, missing: string) =>
      holders.map((holder) => ({ holder, topic, messages, missing }));
    expect((await whole.restore(stage, { topics: ['a'], renameTo: 'copy' })).stranded).toEqual(
      inBoth('a', 2, 'holder'),
    );
    const inPlace = await whole.restore(stage, { topics: ['a'], renameTo: 'again', dryRun: true });
    expect(inPlace.warnings.filter((text) => text.includes('2 messages for a'))).toEqual(
      holders.map((holder) => expect.stringMatching(`own ${holder} can still deliver.*into another cluster`)),
    );

    const target = await whole.replacement(ONE);
    const preview = (backup: Backup, topics?: string[]) => backup.restore(target, { topics, dryRun: true });
    expect((await preview(whole, ['a'])).stranded).toEqual(inBoth('a', 2, 'holder'));
    expect((await preview(whole, ['a', ...holders])).stranded).toEqual(inBoth('b', 1, 'topic'));
    for (const topics of [['idle'], ['a', 'b', ...holders]])
      expect((await preview(whole, topics)).stranded).toEqual([]);
    expect((await preview(whole, ['a', ...holders])).warnings.join()).not.toContain('forwards to __delayed');
    const uncounted = expect.stringMatching(/^__half.shop .* cannot all be counted/);
    expect((await preview(noHolder)).warnings).toContainEqual(uncounted);
    const [chunk] = whole.manifest.partitions.find(({ topic }) => topic === '__half.shop').chunks;
    whole.store.objects.delete(blobKey(chunk.digest));
    expect((await preview(whole, ['a'])).warnings).toContainEqual(uncounted);

    const { stranded, warnings } = await preview(noTopic);
    expect(stranded).toEqual(inBoth('b', 1, 'topic'));
    expect(await noTopic.restore(target)).toMatchObject({ stranded, warnings });
    await target.cluster.run(12_000);
    expect((await new Rig(target).stats('__half.shop')).counts).toMatchObject({ ready: 2, delayed: 0, buried: 0 });
  }));

it("brings a topic's delay queue along, and counts its messages where the two are separated", () =>
  tell(ONE, async (stage) => {
    const [rig, holder] = [new Rig(stage), '__delay.t'];
    await rig.topic('t');
    await rig.ok(rig.queues.declare(holder, { internal: true, configs: { 'queue.forward.topic': 't' } }));
    for (const delay of [1, 30_000, 30_000]) await rig.ok(rig.send(holder, 'x', { delay }));
    await stage.cluster.run(1000);
    const without = (name: string) => Backup.of(stage, clientOf(stage), { isExcluded: (topic) => topic === name });
    const [whole, noTopic, noHolder] = [await Backup.of(stage), await without('t'), await without(holder)];
    const target = await whole.replacement(ONE);
    const separated = (missing: string) => ({
      stranded: [{ holder, topic: 't', messages: 2, missing }],
      warnings: expect.arrayContaining([expect.stringMatching(/^__delay.t: 2 messages for t will/)]),
    });
    expect(await noTopic.restore(target, { dryRun: true })).toMatchObject(separated('topic'));
    expect((await noHolder.restore(target, { dryRun: true })).warnings).toContainEqual(
      expect.stringMatching(/^__delay.t .* cannot all be counted/),
    );
    expect((await whole.restore(target, { topics: ['t'], dryRun: true })).stranded).toEqual([]);
    expect((await whole.restore(target, { topics: ['t'], renameTo: 'copy' })).stranded).toEqual([]);
    for (const dryRun of [true, false])
      expect(await whole.restore(target, { topics: [holder], dryRun })).toMatchObject(separated('topic'));
    await target.cluster.run(45_000);
    expect(await new Rig(target).read('copy')).toHaveLength(3);

    for (const dryRun of [true, false])
      expect(await whole.restore(target, { topics: ['t'], dryRun })).toMatchObject(separated('holder'));
    expect((await new Rig(target).stats(holder)).counts).toMatchObject({ buried: 2 });
  }));

it('restores all routing, or the part that the chosen queues use', () =>
  routingStory(ONE, async ({ rig, connect, table }) => {
    const client = connect();
    await client.exchange('orders', 'topic');
    await client.exchange('unrelated', 'fanout');
    await client.queue('eu', { 'x-max-length': 9 }, { durable: true });
    await client.queue('mine', {}, { exclusive: true });
    for (const queue of ['eu', 'mine']) await client.bind('orders', queue, 'eu.#');
    await rig.ok(client.publish('orders', 'eu.1'));
    const backup = await Backup.of(rig.stage);
    const { exchanges, queues } = table();

    const other = await backup.replacement(ONE, 'other');
    expect((await backup.restore(other, { topics: ['e*'] })).warnings).toEqual([
      'eu: it has a new id, so earlier deduplication ids, receipts and beanstalkd job ids are not recognized',
    ]);
    const partial = other.cluster.image().routing;
    expect([...partial.exchanges.values(), ...partial.queues.values()]).toMatchObject([
      { name: 'orders' },
      { name: 'eu' },
    ]);
    expect([...partial.bindings.values()]).toMatchObject([{ source: 'orders', destination: 'eu' }]);

    const target = await backup.replacement(ONE);
    expect((await backup.restore(target)).warnings).toEqual(['temporary queues are not restored: mine']);
    const { routing } = target.cluster.image();
    expect(new Map(routing.exchanges)).toEqual(new Map(exchanges));
    expect([...routing.queues.values()]).toEqual([queues.get('eu')]);
    expect([...routing.bindings.values()]).toMatchObject([{ source: 'orders', destination: 'eu' }]);
  }));

it('never overwrites, and restores one topic under a new name beside the original', () =>
  tell(ONE, async (stage) => {
    await stage.topic('t', { configs: { 'retention.ms': '5000' } });
    await stage.topic('other');
    await write(stage, 't', ['a', 'b']);
    await commit(stage, 'g', 't', 1);
    const backup = await Backup.of(stage);
    await commit(stage, 'g', 't', 2);
    await stage.cluster.run(6000);
    for (const [options, message] of [
      [{}, 'the cluster is not empty: it has'],
      [{ topics: ['t'] }, 'the cluster already has t'],
      [{ topics: ['t'], renameTo: 'other' }, 'the cluster already has other'],
      [{ topics: ['*'], renameTo: 'x' }, 'exactly one topic'],
      [{ topics: ['t'], renameTo: 'a b' }, 'a b'],
      [{ topics: ['t'], renameTo: '__delayed' }, 'is reserved'],
      [{ topics: ['t*t'] }, 'no topic that matches t*t'],
      [{ topics: ['t'], renameTo: 'x', replicationFactor: 2 }, 'exceeds the 1 available'],
      [{ topics: ['t'], renameTo: 'x', configs: new Map([['retention.ms', 'long']]) }, 'retention.ms'],
    ] as const)
      await expect(backup.restore(stage, options)).rejects.toThrow(message);
    const position = { topicId: stage.cluster.image().topicsByName.get('t').id, partition: 0, offset: 0, metadata: '' };
    await expect(
      stage.wait(sendGroup(clientOf(stage), { groupId: 'g', offsets: [position], shares: [] })),
    ).rejects.toThrow('topic t is not being restored');
    const removal = { kind: 'topic-removed', topicId: position.topicId } as const;
    await expect(stage.wait(sendMetadata(clientOf(stage), [[removal]]))).rejects.toThrow(
      'cannot write this topic-removed record',
    );
    const copy = { topics: ['t'], renameTo: 'copy' };
    expect((await backup.restore(stage, { ...copy, dryRun: true })).warnings).toEqual([
      expect.stringContaining('older than retention.ms'),
    ]);
    expect(topicsOf(stage).sort()).toEqual(['other', 't']);
    expect((await backup.restore(stage, { ...copy, configs: new Map([['retention.ms', '-1']]) })).warnings).toEqual([]);
    expect(await committedRecords(stage, 'copy')).toEqual(['0:a', '1:b']);
    expect(await offsetsOf(stage, 'g')).toEqual(['copy-0@1', 't-0@2']);
  }));

it('stops at a missing or damaged chunk, and continues where it stopped across a failover', () =>
  tell(ONE, async (stage) => {
    await stage.topic('t');
    await write(stage, 't', upTo(40));
    const expected = await committedRecords(stage, 't');
    const backup = await Backup.of(stage);
    const { objects } = backup.store;
    const key = blobKey(backup.manifest.partitions.find(({ topic }) => topic === 't').chunks[4].digest);
    const intact = objects.get(key);
    const target = await backup.replacement({ ...ONE, nodes: 3 });
    const options = { replicationFactor: 3 };

    objects.delete(key);
    await expect(backup.restore(target, options)).rejects.toMatchObject({ kind: 'damaged' });
    expect(topicsOf(target)).toEqual([]);
    objects.set(key, { ...intact, contents: Buffer.alloc(intact.contents.length) });
    await expect(backup.restore(target, options)).rejects.toThrow(`${key} in memory fails its checksum`);
    await expect(write(target, 't', ['early'])).rejects.toThrow('read-only');
    await expect(backup.restore(target, { topics: ['t'] })).rejects.toThrow('belongs to the unfinished restore');
    await expect(backup.restore(target, { replicationFactor: 2 })).rejects.toThrow('belongs to the unfinished restore');
    objects.set(key, intact);
    await expect(backup.restore(target, { ...options, isInterrupted: () => true })).rejects.toMatchObject({
      kind: 'interrupted',
    });

    const kill = vi.fn().mockImplementationOnce(() => target.cluster.kill(target.cluster.leader('t', 0)));
    const report = await backup.restore(target, {
      ...options,
      onProgress: (done, total) => done > total * 0.6 && kill(),
    });
    expect(kill).toHaveBeenCalled();
    expect(report.writtenBytes).toBeLessThan(report.topics[0].bytes);
    expect(await committedRecords(target, 't')).toEqual(expected);
  }));

it('restores users, ACLs, quotas and cluster configs, but only for a super user, whose password stays', async () => {
  const login = (cluster, user: string, password = passwordOf(user)) =>
    cluster.client(`${user}-${password}`, { sasl: passwordLogin(crypto, 'PLAIN', user, password) });
  const cluster = await SaslCluster.start();
  await cluster.topic('t');
  await cluster.setAcls([acl('read', 'topic', 't')]);
  const entity = [{ entityType: 'user', entityName: 'alice' }];
  await cluster.asAdmin('alterClientQuotas', {
    entries: [{ entity, ops: [{ key: 'request_rate', value: 9, remove: false }] }],
  });
  const configs = [{ name: 'default.replication.factor', value: '3', configOperation: 0 }];
  await cluster.asAdmin('incrementalAlterConfigs', { resources: [{ resourceType: 4, resourceName: '', configs }] });
  const backup = await Backup.of({ cluster }, login(cluster, 'admin'));
  const { security } = cluster.image();

  const secured = [
    'security.protocol=SASL_PLAINTEXT',
    'authorizer=true',
    'bootstrap.user=admin',
    'bootstrap.password=new-s3cret',
  ];
  const open = await backup.replacement({ settings: [...secured, 'allow.everyone.if.no.acl.found=true'] }, 'open');
  await expect(backup.restore(open, { client: login(open.cluster, 'admin', 'new-s3cret') })).rejects.toThrow(
    'super.users',
  );
  expect(topicsOf(open)).toEqual([]);

  const target = await backup.replacement({ settings: [...secured, 'super.users=User:admin'] });
  const { warnings } = await backup.restore(target, { client: login(target.cluster, 'admin', 'new-s3cret') });
  expect(warnings).toEqual([
    expect.stringContaining('default.replication.factor is 1 instead of 3, until nodes join'),
    'not restored: user admin: it exists with another value',
  ]);
  const restored = target.cluster.image();
  expect(restored.security).toMatchObject({ acls: security.acls, quotas: security.quotas });
  expect(restored.clusterConfigs).toEqual(
    new Map([
      ['autopilot.replication.factor', '3'],
      ['cluster.restored.from', backup.manifest.clusterId],
    ]),
  );
  expect([...(await target.wait(login(target.cluster, 'alice').refresh(null))).topics.keys()]).toEqual(['t']);
});

it('names each user and ACL that only the target has, and a bootstrap user that was deleted', async () => {
  const login = (cluster, user: string) =>
    cluster.client(`as-${user}`, { sasl: passwordLogin(crypto, 'PLAIN', user, passwordOf(user)) });
  const cluster = await SaslCluster.start(['super.users=User:admin;User:alice']);
  const [shared, extra] = [acl('read', 'topic', 't'), acl('write', 'topic', 'other')];
  await cluster.setAcls([shared]);
  const deletions = [1, 2].map((mechanism) => ({ name: 'admin', mechanism }));
  await cluster.asAdmin('alterUserScramCredentials', { deletions, upsertions: [] });
  const backup = await Backup.of({ cluster }, login(cluster, 'alice'));
  const credentials = cluster.image().security.users.get('alice');
  const secured = ['security.protocol=SASL_PLAINTEXT', 'authorizer=true', 'super.users=User:admin;User:alice'];
  const bootstrap = ['bootstrap.user=admin', `bootstrap.password=${passwordOf('admin')}`];
  const target = await backup.replacement({ settings: [...secured, ...bootstrap] });
  const client = login(target.cluster, 'admin');
  const records = [shared, extra].map((each) => ({ kind: 'acl-added', acl: each }));
  await target.wait(sendMetadata(client, [records, [{ kind: 'user-set', name: 'guest', credentials }]]));
  expect((await backup.restore(target, { client })).warnings).toEqual([
    expect.stringMatching(/^user admin was deleted before the backup.*flotilla user delete/),
    expect.stringMatching(/^user guest is not in the backup/),
    expect.stringMatching(/^ACL allow User:alice write on topic "other".* is not in the backup/),
  ]);
});

it('brings a deleted queue back under a new id, while a node that has its old log is down', () =>
  tell({ ...ONE, nodes: 3 }, async (stage) => {
    const { cluster } = stage;
    const { client, drain, run } = application(stage);
    const queue = await run(client.queue('q', { partitions: 1 }));
    await run(queue.send('kept'));
    const backup = await Backup.of(stage);
    await run(queue.send('later'));
    await drain(queue);
    const { id } = cluster.image().topicsByName.get('q');
    cluster.kill(3);
    await cluster.run(5000);
    await run(new AdminClient(clientOf(stage)).deleteTopic('q'));
    await backup.restore(stage, { topics: ['q'] });
    expect(cluster.image().topicsByName.get('q').id).not.toBe(id);
    await run(queue.send('new'));
    cluster.startDead();
    await cluster.untilReady();
    expect(await drain(await run(application(stage).client.queue('q')))).toEqual(['kept', 'new']);
  }));

it('keeps topic ids only in the first restore of a new cluster, and loses nothing in transit under new ones', () =>
  routingStory(ONE, async ({ cluster, rig, connect }) => {
    const client = connect();
    await client.exchange('later', 'x-delayed-message', { arguments: { 'x-delayed-type': 'fanout' } });
    await client.queue('full', { 'x-max-length': 1, 'x-overflow': 'reject-publish' });
    await client.queue('roomy');
    for (const queue of ['full', 'roomy']) await client.bind('later', queue);
    await rig.queue('source', { 'queue.forward.topic': 'full' });
    for (const value of ['a', 'b', 'c', 'd']) {
      await rig.ok(client.publish('later', '', value, { delayMs: 10 }));
      await cluster.run(600);
    }
    await rig.ok(rig.send('source', 'e'));
    await cluster.run(1500);
    const backup = await Backup.of(rig.stage);
    const target = await backup.replacement(ONE);
    const idsIn = (image): string[] => [...image.topicsByName.values()].map(({ id }): string => id).sort();
    const ids = backup.manifest.partitions.map(({ topicId }) => topicId).sort();

    let isOver = false;
    const first = { onProgress: () => (isOver = true), isInterrupted: () => isOver };
    await expect(backup.restore(target, first)).rejects.toMatchObject({ kind: 'interrupted' });
    expect(idsIn(target.cluster.image())).toEqual(ids);
    for (const name of [...target.cluster.image().topicsByName.keys()])
      await target.wait(target.admin.deleteTopic(name));

    const { warnings } = await backup.restore(target);
    expect(warnings).toContainEqual(expect.stringContaining('the topics get new ids'));
    expect(idsIn(target.cluster.image()).filter((id) => ids.includes(id))).toEqual([]);
    const app = application(target);
    const queue = await app.run(app.client.queue('full'));
    const received: string[] = [];
    for (const _ of upTo(8)) received.push(...(await app.drain(queue)));
    expect(received.sort()).toEqual(['a', 'b', 'c', 'd', 'e']);
  }));

it('gives new ids to topics that return to their first cluster from its replacement', () =>
  tell(ONE, async (stage) => {
    await stage.topic('t');
    await write(stage, 't', ['a']);
    const idIn = ({ cluster }: Stage) => cluster.image().topicsByName.get('t').id;
    const id = idIn(stage);
    const backup = await Backup.of(stage);
    const replacement = await backup.replacement(ONE);
    await backup.restore(replacement);
    expect(idIn(replacement)).toBe(id);
    await stage.cluster.startAll();
    await stage.wait(stage.admin.deleteTopic('t'));
    await (await Backup.of(replacement)).restore(stage);
    expect(idIn(stage)).not.toBe(id);
    expect(await committedRecords(stage, 't')).toEqual(['0:a']);
  }));

it('takes no forwarded message for a repeat after its target was restored from a newer backup than its source', () =>
  tell(ONE, async (stage) => {
    const rig = new Rig(stage);
    await stage.topic('t');
    await rig.queue('source', { 'queue.forward.topic': 't' });
    const older = await Backup.of(stage);
    // Each restart raises the source's term.
    for (const _ of upTo(16)) {
      stage.cluster.kill(1);
      await stage.wait(stage.cluster.start(1));
      await stage.cluster.run(300);
    }
    await rig.ok(rig.send('source', 'before'));
    await stage.cluster.run(300);
    const newer = await Backup.of(stage);

    const target = await older.replacement(ONE);
    await older.restore(target);
    await target.wait(target.admin.deleteTopic('t'));
    await newer.restore(target, { topics: ['t'] });
    const restored = new Rig(target);
    await restored.ok(restored.send('source', 'after'));
    await target.cluster.run(3000);
    expect(await committedRecords(target, 't')).toEqual(['0:before', '1:after']);
  }));

it('continues beside a topic that appeared meanwhile, and is aborted without touching it', () =>
  tell(ONE, async (stage) => {
    for (const topic of ['a', 'b']) {
      await stage.topic(topic);
      await write(stage, topic, upTo(20));
    }
    await commit(stage, 'g', 'a', 1);
    const backup = await Backup.of(stage);
    const target = await backup.replacement(ONE);
    const idOf = (name: string): string => target.cluster.image().topicsByName.get(name).id;
    const abort = (name?: string) => target.wait(abortRestore(clientOf(target), name));
    const interrupt = (options = {}) => {
      let isOver = false;
      const run = backup.restore(target, {
        ...options,
        onProgress: () => (isOver = true),
        isInterrupted: () => isOver,
      });
      return expect(run).rejects.toMatchObject({ kind: 'interrupted' });
    };
    await interrupt();
    const [a, b] = [idOf('a'), idOf('b')];
    await target.topic('new');
    await target.wait(target.admin.deleteTopic('b'));
    await interrupt();
    expect([idOf('a') === a, idOf('b') === b]).toEqual([true, false]);

    await interrupt({ topics: ['a'], renameTo: 'c' });
    await expect(abort()).rejects.toThrow('2 restores are unfinished');
    await expect(abort('other')).rejects.toMatchObject({ kind: 'missing' });
    expect((await abort(target.cluster.image().topicsByName.get('c').importing.name)).topics).toEqual(['c']);
    expect((await abort()).topics).toEqual(['a', 'b']);
    await expect(abort()).rejects.toThrow('no restore is unfinished');
    expect([topicsOf(target), await offsetsOf(target, 'g')]).toEqual([['new'], []]);
  }));

it('finds a queue by its own name, and warns only of what its copy forwards to', () =>
  routingStory(ONE, async ({ rig, connect }) => {
    const { stage } = rig;
    await connect().queue('mail/eu');
    await rig.queue('mail.dlq');
    await rig.queue('mail');
    await rig.ok(connect().publish('', 'mail/eu', 'a'));
    const backup = await Backup.of(stage);
    await backup.restore(stage, { topics: ['mail/*'], renameTo: 'mail/old' });
    expect(bodies(await connect().take('mail/old'))).toEqual(['a']);
    const { warnings } = await backup.restore(stage, { topics: ['mail'], renameTo: 'old' });
    expect(warnings.filter((text) => text.includes('forwards'))).toEqual([]);
  }));

it.each([1, Infinity])(
  'survives the timeout of its last request, or says that it may have finished: %d timeouts',
  (timeouts) =>
    tell(ONE, async (stage) => {
      await stage.topic('t');
      await write(stage, 't', ['a']);
      const backup = await Backup.of(stage);
      const client = clientOf(stage);
      const send = client.any.bind(client);
      let left = timeouts;
      client.any = async (api, request, timeoutMs) => {
        const response = await send(api, request, timeoutMs);
        if (api.name !== 'ImportFinish' || (left -= 1) < 0) return response;
        await client.sleep(timeoutMs);
        throw new ClientError('timeout', 'no response');
      };
      const restoring = backup.restore(stage, { client, topics: ['t'], renameTo: 'u' });
      if (timeouts === 1) await restoring;
      else await expect(restoring).rejects.toThrow('all data is restored, but');
      expect(await committedRecords(stage, 'u')).toEqual(['0:a']);
    }),
);

/** A client that runs `action` before it sends ImportFinish. */
function beforeFinish(stage: Stage, action: (request) => Promise<unknown>) {
  const client = clientOf(stage);
  const send = client.any.bind(client);
  client.any = async (api, request, timeoutMs) => {
    if (api.name === 'ImportFinish') await action(request);
    return send(api, request, timeoutMs);
  };
  return client;
}

it('fails if one of its topics is deleted before the end, and the next run restores it', () =>
  tell(ONE, async (stage) => {
    await stage.topic('t');
    await stage.topic('u');
    await write(stage, 'u', ['a']);
    const backup = await Backup.of(stage);
    const target = await backup.replacement(ONE);
    const other = new ImportAdmin(clientOf(target), 'other');
    const client = beforeFinish(target, () => other.delete([target.cluster.image().topicsByName.get('u').id]));
    await expect(backup.restore(target, { client })).rejects.toThrow('deleted during the restore');
    expect(target.cluster.image().topicsByName.get('t').importing).toBeDefined();
    await backup.restore(target);
    expect(await committedRecords(target, 'u')).toEqual(['0:a']);
  }));

it('is not finished by a delayed request of an earlier run', () =>
  tell(ONE, async (stage) => {
    await stage.topic('t');
    await write(stage, 't', ['a']);
    const backup = await Backup.of(stage);
    const selection = { topics: ['t'], renameTo: 'u' };
    const restored = () => stage.cluster.image().topicsByName.get('u');
    let delayed;
    await backup.restore(stage, { ...selection, client: beforeFinish(stage, async (request) => (delayed = request)) });
    await stage.wait(new ImportAdmin(clientOf(stage), 'other').delete([restored().id]));
    const isInterrupted = () => restored() !== undefined;
    await expect(backup.restore(stage, { ...selection, isInterrupted })).rejects.toThrow('interrupted');
    await stage.wait(clientOf(stage).any(API_TABLE.importFinish.schema, delayed));
    await backup.restore(stage, selection);
    expect(await committedRecords(stage, 'u')).toEqual(['0:a']);
  }));

it('writes nothing for a user who may not describe a topic or a group', async () => {
  const cluster = await SaslCluster.start();
  const login = (user: string) =>
    cluster.client(`${user}-restores`, { sasl: passwordLogin(crypto, 'PLAIN', user, passwordOf(user)) });
  const [admin, client] = [login('admin'), login('alice')];
  await cluster.topic('t');
  await cluster.wait(new Producer(admin, {}).send(record('t', 'a')));
  await cluster.wait(new GroupAdmin(admin).commit('g', [{ topic: 't', partition: 0, offset: 1 }]));
  const backup = await Backup.of({ cluster }, admin);
  const restore = () => backup.restore({ cluster }, { client, topics: ['t'], renameTo: 'copy' });
  const granted = [acl('alter', 'cluster', 'kafka-cluster')];
  for (const [type, name] of [
    ['topic', 'copy'],
    ['group', 'g'],
  ] as const) {
    await cluster.setAcls(granted);
    await expect(restore()).rejects.toThrow(`${type} ${name}`);
    expect(cluster.image().topicsByName.has('copy')).toBe(false);
    granted.push(acl('describe', type, name));
  }
  await cluster.setAcls(granted);
  expect((await restore()).groups).toBe(1);
});

it('restores schemas under their ids, unless one of them means something else in the target', () =>
  tell(ONE, async (stage) => {
    const register = (into: Stage, id: number, text: string) => {
      const schema = {
        id,
        type: 'AVRO',
        text,
        references: [],
        metadata: '',
        fingerprint: text,
        normalizedFingerprint: text,
        guid: `${id}`,
      };
      const versions = [{ version: 1, id, deleted: false }];
      const changes = [
        { kind: 'add-schema', schema },
        { kind: 'set-versions', subject: text, versions },
      ];
      return into.wait(sendMetadata(clientOf(into), [changes.map((change) => ({ kind: 'schema-changed', change }))]));
    };
    await stage.topic('t');
    await register(stage, 7, '"string"');
    const backup = await Backup.of(stage);
    const [used, empty] = [await backup.replacement(ONE, 'used'), await backup.replacement(ONE)];
    await register(used, 7, '"int"');
    await expect(backup.restore(used)).rejects.toThrow('schema id 7 belongs to a different schema');
    expect(topicsOf(used)).toEqual([]);
    await backup.restore(empty);
    const { byId, subjects, nextId } = empty.cluster.image().schemas;
    expect([byId.get('7').text, [...subjects.keys()], nextId]).toEqual(['"string"', ['"string"'], 10_008]);
  }));

it('restores the repository that the first format wrote', async () => {
  const repository = await openRepository({ from: join(import.meta.dirname, '../../fixtures/backups/format-1') });
  const manifest = await repository.manifest(await selectBackup(repository, undefined));
  const objects = new Map();
  for (const key of ['repository.json', ...blobsOf(manifest).map(({ digest }) => blobKey(digest))])
    objects.set(key, { contents: await repository.store.get(key), modifiedMs: 0 });
  await tell(ONE, async (stage) => {
    const store = new SimBackupStore({ wallNow: () => 0 }, undefined, objects);
    await new Backup(stage, store, manifest).restore(stage);
    expect((await new Rig(stage).values('orders')).sort().join('')).toBe('12345678');
    expect(await offsetsOf(stage, 'billing')).toEqual(['orders-0@3']);
    expect((await new Rig(stage).stats('jobs')).counts).toMatchObject({ ready: 1 });
  });
});
