/** Backups of a degraded cluster, and restores into a cluster that is set up differently. */
import { expect, it, onTestFinished, vi } from 'vitest';
import type { Stage } from '../../../chaos/workload/index.ts';
import { blobsOf } from '../../../src/backup/index.ts';
import { blobKey } from '../../../src/backup/repository.ts';
import { sendMetadata } from '../../../src/backup/restore/requests.ts';
import { GroupAdmin, KafkaClient, Producer } from '../../../src/client/index.ts';
import { FEATURE_NAME, FLOOR_LEVEL, THIS_SOFTWARE } from '../../../src/platform/feature-level/index.ts';
import { acl } from '../../security/sasl-cluster.ts';
import { CLUSTER, leaveOut, on, settle } from '../../cluster/controller/autopilot/autopilot-rig.ts';
import { Backup, clientOf, committedRecords, offsetsOf } from '../../rigs/restore-rig.ts';
import { tell } from '../../rigs/story.ts';

const ONE = { nodes: 1, settings: ['offsets.topic.num.partitions=1'] };
const topicsOf = ({ cluster }: Stage) => [...cluster.image().topicsByName.keys()];
const write = (stage: Stage, topic: string, value: string) =>
  stage.wait(new Producer(clientOf(stage), {}).send({ topic, partition: 0, key: null, value: Buffer.from(value) }));
const commit = (stage: Stage, group: string, topic: string, offset: number) =>
  stage.wait(new GroupAdmin(clientOf(stage)).commit(group, [{ topic, partition: 0, offset }]));

it('keeps the retention that was in force, and says before it writes what will differ', () =>
  tell(
    {
      nodes: 1,
      settings: ['log.retention.ms=-1', 'message.max.bytes=2000000', 'authorizer=true', 'super.users=User:ANONYMOUS'],
    },
    async (stage) => {
      await stage.topic('t');
      await write(stage, 't', 'a');
      const backup = await Backup.of(stage);
      const target = await backup.replacement({
        settings: ['log.retention.ms=1000', 'log.retention.check.interval.ms=500'],
      });
      await target.wait(
        target.admin.alterConfigs({ kind: 'broker', node: null }, [
          { key: 'log.cleanup.policy', value: 'compact,delete' },
        ]),
      );
      await expect(backup.restore(target, { dryRun: true })).rejects.toThrow('of a cluster with an authorizer');
      const { warnings } = await backup.restore(target, { dryRun: true, allowUnenforcedAcls: true });
      expect(warnings).toEqual([
        't: retention.ms=-1 becomes a topic config, because the default here is 1000',
        't: cleanup.policy=delete becomes a topic config, because the default here is compact,delete',
        't: max.message.bytes is 1048588 instead of 2000000',
        'the node setting authorizer is false instead of true',
        'the node setting super.users is unset instead of User:ANONYMOUS',
        expect.stringContaining('the authorizer is off here'),
      ]);
      const early: string[] = [];
      await backup.restore(target, {
        allowUnenforcedAcls: true,
        onWarning: (text) => topicsOf(target).length === 0 && early.push(text),
      });
      expect(early).toEqual(warnings);
      await target.cluster.run(5000);
      expect(await committedRecords(target, 't')).toEqual(['0:a']);
    },
  ));

it("takes a new cluster with the old one's id for a new one, and backs it up only after the restore", () =>
  tell(ONE, async (stage) => {
    await stage.topic('t');
    await write(stage, 't', 'a');
    const backup = await Backup.of(stage);
    const { clusterId, topicsByName, nextProducerId } = stage.cluster.image();
    const target = await backup.replacement({ settings: [`cluster.id=${clusterId}`] });
    expect(target.cluster.image().clusterId).toBe(clusterId);
    const backUp = () => Backup.of(target, undefined, {}, backup.store);
    await expect(backUp()).rejects.toThrow('none of its nodes and topics');
    backup.store.objects.delete(blobKey(backup.manifest.metadata.digest));
    await expect(backUp()).rejects.toThrow('none of its nodes and topics');
    await backup.restore(target, { salvage: true });
    expect(target.cluster.image().topicsByName.get('t').id).toBe(topicsByName.get('t').id);
    expect(target.cluster.image().nextProducerId).toBeGreaterThan(nextProducerId);
    expect((await backUp()).manifest.partitions).toMatchObject([{ topic: 't', end: 1 }]);
  }));

it('restores users and definitions alone, without reading a log', () =>
  tell(ONE, async (stage) => {
    for (const topic of ['t', 'u']) await stage.topic(topic, { configs: { 'retention.ms': '-1' } });
    await write(stage, 't', 'a');
    await commit(stage, 'g', 't', 1);
    await stage.wait(sendMetadata(clientOf(stage), [[{ kind: 'acl-added', acl: acl('read', 'topic', 't') }]]));
    const backup = await Backup.of(stage);
    for (const { digest } of blobsOf(backup.manifest).slice(1)) backup.store.objects.delete(blobKey(digest));
    const target = await backup.replacement(ONE);
    await target.topic('u');
    for (const selection of [{}, { topics: ['t'] }, { only: ['users'] }, { only: ['definitions'] }])
      await expect(
        backup.restore(await backup.replacement(ONE, `open-${Object.values(selection)}`), selection),
      ).rejects.toMatchObject({ kind: 'refused', next: expect.stringContaining('--allow-unenforced-acls') });
    const allowUnenforcedAcls = true;
    expect((await backup.restore(target, { only: ['users'], allowUnenforcedAcls })).warnings).toEqual([
      expect.stringContaining('the authorizer is off'),
    ]);
    expect([topicsOf(target), target.cluster.image().security.acls.size]).toEqual([['u'], 1]);
    expect((await backup.restore(target, { only: ['definitions'], allowUnenforcedAcls })).warnings).toContain(
      'not restored: u, which the cluster already has',
    );
    expect(target.cluster.image().topicsByName.get('t').configs.get('retention.ms')).toBe('-1');
    await write(target, 't', 'new');
    expect([await committedRecords(target, 't'), await offsetsOf(target, 'g')]).toEqual([['0:new'], []]);
  }));

it('restores an ACL on a routing key', () =>
  tell(ONE, async (stage) => {
    const deny = acl('read', 'topic', 'exchange:amq.topic:payroll', { permission: 'deny' });
    await stage.wait(sendMetadata(clientOf(stage), [[{ kind: 'acl-added', acl: deny }]]));
    const backup = await Backup.of(stage);
    const target = await backup.replacement({ nodes: 1 });
    await backup.restore(target, { allowUnenforcedAcls: true });
    expect([...target.cluster.image().security.acls.values()]).toEqual([deny]);
  }));

it('backs up around a partition without a leader, and restores the rest', () =>
  tell({ ...ONE, nodes: 3 }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('single', { replicationFactor: 1 });
    await stage.topic('t');
    for (const topic of ['single', 't']) {
      await write(stage, topic, 'a');
      await commit(stage, 'g', topic, 1);
    }
    cluster.kill(cluster.leader('single', 0));
    await expect(Backup.of(stage, undefined, { isExcluded: (topic) => topic === 't' })).rejects.toThrow(
      'single-0 has no leader',
    );
    const partial = await Backup.of(stage, undefined, { allowPartial: true });
    expect(partial.manifest.omitted).toEqual([{ topic: 'single', index: 0, reason: 'has no leader' }]);
    expect(cluster.image().backups.lastCompleted).toBeNull();
    const excluding = await Backup.of(stage, undefined, { isExcluded: (topic) => topic === 'single' });
    expect(excluding.manifest).toMatchObject({ omitted: [], excludedTopics: ['single'] });

    const target = await partial.replacement(ONE);
    expect(await excluding.restore(target, { dryRun: true })).toMatchObject({
      topics: [{ name: 't' }],
      warnings: expect.arrayContaining(['not restored: single, excluded from the backup']),
    });
    await expect(partial.restore(target)).rejects.toThrow('is partial: it lacks single-0');
    expect((await partial.restore(target, { salvage: true })).losses).toMatchObject([
      { topic: 'single', omitted: true },
    ]);
    expect([await committedRecords(target, 't'), await committedRecords(target, 'single')]).toEqual([['0:a'], []]);
    expect(await offsetsOf(target, 'g')).toEqual(['t-0@1']);
  }));

it('keeps the wanted replicas of a topic that is restored onto fewer nodes, unless a factor is given', () =>
  tell({ ...ONE, nodes: 3 }, async (stage) => {
    await stage.topic('three');
    await stage.topic('one', { replicationFactor: 1 });
    await stage.topic('pinned', { assignments: [[3, 2]] });
    await stage.topic('any', { replicationFactor: null });
    const backup = await Backup.of(stage);
    const placements = async (name: string, options = {}) => {
      const target = await backup.replacement({}, name);
      await backup.restore(target, options);
      return ['three', 'one', 'pinned', 'any'].map((topic) => target.cluster.image().topicsByName.get(topic).placement);
    };
    const [wanted, none] = [(wantedReplicas: number) => ({ wantedReplicas, pinned: [] }), Array(4).fill(undefined)];
    expect(await placements('small')).toEqual([wanted(3), undefined, wanted(2), { ...wanted(3), isDefault: true }]);
    expect(await placements('chosen', { replicationFactor: 1 })).toEqual(none);
  }));

it('leaves nothing lowered once a cluster that was restored onto one node has grown', () =>
  tell({ ...ONE, nodes: 4 }, async (stage) => {
    await stage.wait(stage.admin.alterConfigs(CLUSTER, [{ key: 'default.replication.factor', value: '4' }]));
    await stage.topic('old', { replicationFactor: null, configs: { 'min.insync.replicas': '3' } });
    const backup = await Backup.of(stage);
    const target = await backup.replacement(on('repair', { ...ONE, nodes: 4, voters: 1 }));
    const { cluster } = target;
    await leaveOut(cluster, target.admin, [2, 3, 4]);
    await backup.restore(target);
    await target.topic('small', { replicationFactor: null });
    await write(target, 'old', 'with one replica');

    await cluster.startAll();
    const hasFour = (topic: string) => cluster.record(topic, 0).isr.length === 4;
    await settle(cluster, 'four replicas', () => hasFour('old') && hasFour('small'));
    await target.topic('new', { replicationFactor: null });
    expect(cluster.record('new', 0).replicas).toHaveLength(4);
    expect(cluster.replica(1, 'old', 0).settings.minInsyncReplicas).toBe(3);
  }));

it('keeps pinned partitions on their nodes where it can, and the settings of Autopilot', () =>
  tell({ ...ONE, nodes: 3 }, async (stage) => {
    await stage.topic('pinned', { assignments: [[3], [2], [3], [2]] });
    const unpin = { kind: 'change-autopilot', change: { kind: 'unpin', topic: 'pinned', partition: 3 } };
    await stage.wait(stage.cluster.node(1).node.commands().submit(unpin, 5000));
    const configs = { autopilot: 'off', 'autopilot.dead.ms': '7200000', 'autopilot.throttled.rate': '1000000' };
    const changes = Object.entries({ ...configs, 'leader.replication.throttled.rate': '5' });
    const cluster = { kind: 'broker', node: null };
    await stage.wait(
      stage.admin.alterConfigs(
        cluster,
        changes.map(([key, value]) => ({ key, value })),
      ),
    );
    const backup = await Backup.of(stage);
    const restored = async (name: string, nodes: number) => {
      const [target, warnings] = [await backup.replacement({ nodes }, name), []];
      await backup.restore(target, { onWarning: (text) => warnings.push(text) });
      const { topicsByName, clusterConfigs } = target.cluster.image();
      const { placement, partitions } = topicsByName.get('pinned');
      return {
        pins: Object.fromEntries(placement?.pinned.map((index) => [index, partitions[index].replicas]) ?? []),
        configs: Object.fromEntries([...clusterConfigs].filter(([key]) => key !== 'cluster.restored.from')),
        warnings: warnings.filter((text) => text.includes('pinned')),
      };
    };
    const warnings = [expect.stringContaining('no longer pinned')];
    expect(await restored('same', 3)).toEqual({ pins: { 0: [3], 1: [2], 2: [3] }, configs, warnings: [] });
    expect(await restored('small', 2)).toEqual({ pins: { 1: [2] }, configs, warnings });
  }));

it('refuses a target below the floor before it writes', () =>
  tell(ONE, async (stage) => {
    await stage.topic('t');
    const backup = await Backup.of(stage);
    const target = await backup.replacement({ nodes: 1 });
    const { any } = KafkaClient.prototype;
    const finalizedFeatures = [{ name: FEATURE_NAME, maxVersionLevel: FLOOR_LEVEL - 1 }];
    const spy = vi.spyOn(KafkaClient.prototype, 'any').mockImplementation(async function (...args) {
      return { ...(await any.apply(this, args)), finalizedFeatures };
    });
    onTestFinished(() => spy.mockRestore());
    await expect(backup.restore(target)).rejects.toThrow(`below feature level ${FLOOR_LEVEL}`);
    expect(topicsOf(target)).toEqual([]);
  }));

it('refuses the records of a higher feature level, but takes its definitions', () =>
  tell(ONE, async (stage) => {
    await stage.topic('t');
    await write(stage, 't', 'a');
    const backup = await Backup.of(stage);
    const target = await backup.replacement({ settings: [`feature.level.initial=${FLOOR_LEVEL}`] });
    const refusal = `below feature level ${THIS_SOFTWARE.maxLevel}`;
    await expect(backup.restore(target)).rejects.toThrow(refusal);
    await expect(backup.restore(target, { topics: ['t'] })).rejects.toThrow(refusal);
    expect(topicsOf(target)).toEqual([]);
    await backup.restore(target, { only: ['definitions'] });
    expect(topicsOf(target)).toEqual(['t']);
  }));
