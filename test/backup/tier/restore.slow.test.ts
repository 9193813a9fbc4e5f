/** Restores from what simulated clusters have uploaded, and from stores that were written by hand. */
import { expect, it } from 'vitest';
import type { SimClusterOptions } from '../../../chaos/cluster/index.ts';
import { Stage } from '../../../chaos/workload/index.ts';
import { abortRestore } from '../../../src/backup/restore/index.ts';
import { restoreTier, verifyTiers } from '../../../src/backup/tier/index.ts';
import type { TierRestoreOptions, TierRestoreReport, TierSource } from '../../../src/backup/tier/index.ts';
import { AdminClient, Consumer, deleteRecords, Producer, TransactionalProducer } from '../../../src/client/index.ts';
import { indexKeys, parseKey } from '../../../src/tier/format/index.ts';
import { serveApi } from '../../rigs/http-api-rig.ts';
import { Backup, clientOf, committedRecords, crypto } from '../../rigs/restore-rig.ts';
import { tell } from '../../rigs/story.ts';
import { tierOptions, TierRig, TRIMMED, valueAt, withTier } from '../../rigs/tier-rig.ts';
import { chunkKeyAt, LOCATION, ModelTier } from './model-tier.ts';

const ONE = { nodes: 1, settings: ['offsets.topic.num.partitions=1', 'transaction.state.log.num.partitions=1'] };
const UNTIERED = new Map([['remote.storage.enable', 'false']]);
const FOREVER = new Map([...UNTIERED, ['retention.ms', '-1']]);
const SOURCE = 's3://sim/tier';

let readers = 0;

async function sourceAt({ cluster }: Stage, location = SOURCE): Promise<TierSource> {
  const ports = cluster.world.machine(`reader${(readers += 1)}`).ports();
  return { store: await ports.objectStore({ location, s3: {} }), crypto };
}

async function restore(
  target: Stage,
  options: Partial<TierRestoreOptions> = {},
  location = SOURCE,
): Promise<TierRestoreReport> {
  const given = { ...(await sourceAt(target, location)), client: clientOf(target), topic: 't', ...options };
  const report = await target.cluster.wait(restoreTier(given), 900_000);
  await target.cluster.run(300);
  return report;
}

function replacement({ cluster }: Stage, options: Partial<SimClusterOptions> = ONE, name = 'target'): Promise<Stage> {
  for (const number of cluster.numbers()) if (cluster.node(number) !== null) cluster.kill(number);
  return new Stage({ seed: 1, ...options, beside: { world: cluster.world, name } }).open();
}

/** `offset@timestamp` of every record of partition 0, committed or not. */
async function allRecords(stage: Stage, topic: string): Promise<readonly string[]> {
  const assignments = [{ topic, partition: 0, from: 'earliest' as const }];
  const consumer = new Consumer(clientOf(stage), { assignments, isolation: 'uncommitted', maxWaitMs: 50 });
  const found: string[] = [];
  do
    for (const { records } of await stage.wait(consumer.poll()))
      found.push(...records.map(({ offset, timestamp }) => `${offset}@${timestamp}`));
  while (!consumer.caughtUp);
  return found;
}

const offsetsOf = (records: readonly string[]): readonly number[] => records.map((each) => Number.parseInt(each));
const between = (start: number, end: number): readonly number[] =>
  Array.from({ length: end - start }, (_, at) => start + at);
const configsOf = ({ cluster }: Stage, topic: string): object =>
  Object.fromEntries(cluster.image().topicsByName.get(topic).configs);

it('restores a lost topic into a cluster without a store, with its offsets, timestamps, configs and partitions', () =>
  withTier({ settings: ['log.retention.ms=-1'] }, async (rig) => {
    await rig.topic({ ...TRIMMED, 'max.message.bytes': '5000' }, 't', { partitions: 3 });
    await rig.produce(20, 't', 0, 1234);
    await rig.stage.wait(deleteRecords(clientOf(rig.stage), [{ topic: 't', partition: 0, offset: 7 }]));
    await rig.produce(80);
    await rig.produce(2, 't', 1);
    await rig.untilUploaded(2, 't', 1);
    await rig.untilUploaded();
    await rig.untilTrimmed();
    const before = await allRecords(rig.stage, 't');
    const target = await replacement(rig.stage);
    const { put, delete: deletes } = rig.store.requests;

    await expect(restore(target)).rejects.toMatchObject({
      kind: 'refused',
      next: expect.stringContaining('enable=false'),
    });
    expect(await restore(target, { configs: UNTIERED, dryRun: true })).toMatchObject({ writtenBytes: 0 });
    expect(target.cluster.image().topicsByName.has('t')).toBe(false);
    const { partitions, warnings } = await restore(target, { configs: UNTIERED });
    expect(partitions.map(({ start, end }) => [start, end])).toEqual([
      [7, 100],
      [0, 2],
      [0, 0],
    ]);
    expect(warnings).toEqual(['the replication factor is 1 instead of 3', expect.stringContaining('tiering is off')]);
    expect(await committedRecords(target, 't')).toEqual(rig.expected(7, 100));
    expect(await allRecords(target, 't')).toEqual(before);
    expect(configsOf(target, 't')).toEqual({ 'max.message.bytes': '5000', 'retention.ms': '-1' });
    await target.wait(
      new Producer(clientOf(target)).send({ topic: 't', partition: 2, key: null, value: Buffer.from('new') }),
    );
    await expect(restore(target, { configs: UNTIERED })).rejects.toThrow('the cluster already has t');
    expect((await target.wait(verifyTiers(await sourceAt(target)))).tiers).toMatchObject([
      { state: 'intact', warnings: [] },
    ]);
    expect(rig.store.requests).toMatchObject({ put, delete: deletes });
  }));

it('ends the transactions that span the last upload as they ended in the source', () =>
  withTier(ONE, async (rig) => {
    const { stage } = rig;
    await rig.topic();
    const producers = new Map(
      [...'abcd'].map((id) => [id, new TransactionalProducer(clientOf(stage), { transactionalId: id })]),
    );
    for (const producer of producers.values()) await stage.wait(producer.init());
    // Each step takes one offset: a record, a commit (+) or an abort (-). Uploads stop at d, which stays open.
    const open = new Set<string>();
    for (const [offset, [id, action]] of 'a a- a c c+ b a d a+ b-'.split(' ').entries()) {
      const producer = producers.get(id);
      if (action === undefined && !open.has(id)) producer.begin();
      if (action === undefined) open.add(id);
      else open.delete(id);
      const record = { topic: 't', partition: 0, key: null, value: Buffer.from(valueAt(offset)) };
      await stage.wait<unknown>(
        action === undefined ? producer.send(record) : action === '+' ? producer.commit() : producer.abort(),
      );
      await stage.cluster.run(100);
    }
    await rig.untilUploaded(7);
    expect(rig.tier().spanning).toHaveLength(2);
    const before = await rig.read();
    const target = await replacement(stage, tierOptions({ nodes: 3 }));
    await restore(target, { replicationFactor: 3 });
    expect(offsetsOf(before)).toEqual([2, 3, 6]);
    expect(await committedRecords(target, 't')).toEqual(before);
  }));

it('continues after an interrupt at any point, while the source uploads to the same store', () =>
  withTier(ONE, async (rig) => {
    await rig.topic(TRIMMED);
    await rig.produce(10);
    await rig.stage.wait(deleteRecords(clientOf(rig.stage), [{ topic: 't', partition: 0, offset: 4 }]));
    await rig.produce(20);
    await rig.untilUploaded();
    const { tierId } = rig.tier();
    let report: TierRestoreReport | null = null;
    let end = 30;
    for (let bytes = 1; report === null; bytes += 1500) {
      let done = 0;
      const run = restore(rig.stage, {
        renameTo: 'copy',
        onProgress: (now) => (done = now),
        isInterrupted: () => done >= bytes,
      });
      report = await run.catch((error) => (expect(error.kind).toBe('interrupted'), null));
      await rig.produce(3);
      await rig.untilUploaded((end += 3));
    }
    expect(end).toBeGreaterThan(36);
    expect(report).toMatchObject({
      tier: tierId,
      warnings: expect.arrayContaining([expect.stringContaining('still uploading')]),
    });
    await rig.untilUploaded(30, 'copy');
    await rig.untilTrimmed(undefined, 'copy');
    expect(await rig.read('copy')).toEqual(rig.expected(4, 30));
    expect(rig.tier('copy').tierId).not.toBe(tierId);
  }));

it("verifies a store against the cluster's metadata, which alone shows that the newest upload is lost", () =>
  withTier(ONE, async (rig) => {
    await rig.topic();
    await rig.produce(70);
    await rig.untilUploaded();
    const { tiers: recorded } = await serveApi(rig.cluster).ok('GET /cluster/tiers');
    const source = await sourceAt(rig.stage);
    const verify = async (options = {}) => (await rig.stage.wait(verifyTiers({ ...source, ...options }))).tiers;
    expect(await verify({ recorded })).toMatchObject([{ topic: 't', state: 'intact', warnings: [] }]);
    const newest = rig.indexes().at(-1);
    for (const key of rig.store.keys(newest.tierId)) if (parseKey(key).end > newest.from) rig.store.objects.delete(key);
    expect(await verify()).toMatchObject([{ state: 'intact' }]);
    expect((await verify({ recorded }))[0].problems).toContain(
      `t-0: the cluster records uploads up to offset 70, but a restore would end at ${newest.from}`,
    );
  }));

it('needs a choice among the tiers of a name, and an option to undo a deletion', () =>
  tell(ONE, async (stage) => {
    const model = new ModelTier(stage.cluster.world);
    model.upload({ end: 30, topic: { retentionMs: 1000 } });
    model.upload({ end: 10, tierId: 'tier2' });
    model.notice({ logStarts: [13, 5] });
    model.notice({ retired: true });
    const from = (options: Partial<TierRestoreOptions>): Promise<TierRestoreReport> =>
      restore(stage, { configs: FOREVER, tierId: 'tier1', ...options }, LOCATION);

    await expect(from({ tierId: undefined })).rejects.toMatchObject({
      next: expect.stringContaining('tier2, tier1 (deleted)'),
    });
    await expect(from({})).rejects.toMatchObject({
      kind: 'refused',
      next: expect.stringContaining('--undelete topic'),
    });
    const { warnings } = await from({ undelete: 'topic', configs: UNTIERED, dryRun: true });
    expect(warnings.join()).toContain('will be deleted again');
    expect(warnings.join()).toMatch(/the deletion of these objects has been due for [\d.]+ hours/);
    expect((await from({ undelete: 'topic' })).partitions).toMatchObject([
      { start: 13, end: 30 },
      { start: 5, end: 5 },
    ]);
    expect(offsetsOf(await committedRecords(stage, 't'))).toEqual(between(13, 30));
    await from({ undelete: 'records', renameTo: 'all' });
    expect(offsetsOf(await committedRecords(stage, 'all'))).toEqual(between(0, 30));
  }));

it('gives up an object that the store refuses only if it is told to', () =>
  tell(ONE, async (stage) => {
    const model = new ModelTier(stage.cluster.world);
    const upload = model.upload({ end: 30 });
    const refused = [chunkKeyAt(upload, 10), indexKeys(upload, upload)[0]];
    model.store.fault = ({ key }) => (refused.includes(key) ? { kind: 'fail' } : null);
    const options = { configs: FOREVER, salvage: true };
    await expect(restore(stage, options, LOCATION)).rejects.toMatchObject({
      next: expect.stringContaining('--skip-unreadable'),
    });
    expect((await restore(stage, { ...options, skipsUnreadable: true }, LOCATION)).losses).toMatchObject([
      { missing: [{ first: 10, last: 19 }] },
    ]);
  }));

it('keeps its own cluster from deleting the tier until it has ended', () =>
  withTier({ ...ONE, sizes: { tierNoticeMs: 5000, tierPollMs: 1200 } }, async (rig) => {
    await rig.topic();
    await rig.produce(14);
    await rig.untilUploaded();
    const { tierId } = rig.tier();
    await rig.stage.wait(new AdminClient(clientOf(rig.stage)).deleteTopic('t'));
    const isInterrupted = () => rig.cluster.image().topicsByName.has('t');
    await expect(restore(rig.stage, { undelete: 'topic', isInterrupted })).rejects.toMatchObject({
      kind: 'interrupted',
    });
    await rig.cluster.run(10_000);
    await restore(rig.stage, { undelete: 'topic' });
    expect(await rig.read()).toEqual(rig.expected(0, 14));
    await rig.until('deleted', () => rig.store.keys(tierId).length === 0);
  }));

it('stops at damage, and salvages the rest', () =>
  tell(ONE, async (stage) => {
    const model = new ModelTier(stage.cluster.world);
    const first = model.upload({ end: 30 });
    model.upload({ end: 77, after: model.upload({ end: 50, after: first, newRange: true }), logStart: 67 });
    const from = (options: Partial<TierRestoreOptions>): Promise<TierRestoreReport> =>
      restore(stage, { configs: FOREVER, undelete: 'records', ...options }, LOCATION);
    await expect(from({})).rejects.toThrow('t-0, offsets 50 to 64: they were deleted before their upload');
    expect((await from({ salvage: true, renameTo: 'joined' })).losses).toMatchObject([
      { missing: [{ first: 50, last: 64 }] },
    ]);
    expect(offsetsOf(await committedRecords(stage, 'joined'))).toEqual([...between(0, 50), ...between(65, 77)]);

    const whole = model.upload({ end: 40, tierId: 'tier2', topic: { name: 'u' } });
    model.store.corrupt(indexKeys(whole, whole)[0]);
    model.store.corrupt(chunkKeyAt(whole, 20));
    const damage = { kind: 'damaged', next: expect.stringContaining('--salvage') };
    await expect(from({ topic: 'u' })).rejects.toMatchObject({
      ...damage,
      message: expect.stringContaining(chunkKeyAt(whole, 20)),
    });
    await expect(from({ topic: 'u', replicationFactor: 1 })).rejects.toThrow('belongs to the unfinished restore');
    expect((await from({ topic: 'u', salvage: true })).warnings.join()).toContain('u-0: missing offsets 20 to 29');
    expect(offsetsOf(await committedRecords(stage, 'u'))).toEqual([...between(0, 20), ...between(30, 40)]);
    await expect(from({ topic: 'u', renameTo: 'v' })).rejects.toMatchObject(damage);
    expect((await stage.wait(abortRestore(clientOf(stage)))).topics).toEqual(['v']);
  }));

const DISK_BYTES = 2 << 20;
const RECORD_BYTES = 64 << 10;
const RECORDS = (10 * DISK_BYTES) / RECORD_BYTES;
const SMALL_DISK = {
  nodes: 1,
  segmentBytes: 128 << 10,
  settings: [...ONE.settings, 'disk.free.min.bytes=524288'],
  sizes: { tierChunk: 64 << 10, tierUpload: 256 << 10, tierRange: 4 << 20 },
};

it('restores a topic ten times the size of the disk from its tier and from a backup, each into a new tier', () =>
  withTier(SMALL_DISK, async (rig) => {
    // The journal of flush=always would take most of so small a disk.
    await rig.topic({ ...TRIMMED, flush: 'os' });
    const producer = new Producer(clientOf(rig.stage));
    for (let number = 0; number < RECORDS; number += 1)
      await rig.stage.wait(
        producer.send({ topic: 't', partition: 0, key: null, value: Buffer.alloc(RECORD_BYTES, number) }),
      );
    await rig.untilUploaded();
    await rig.untilTrimmed();
    const [before, backup, { tierId }] = [await allRecords(rig.stage, 't'), await Backup.of(rig.stage), rig.tier()];
    expect(before).toHaveLength(RECORDS);

    const plain = await backup.replacement(ONE, 'plain');
    const keys = rig.store.keys(tierId);
    await expect(backup.restore(plain)).rejects.toThrow('topic t uses tiered storage, but the cluster has no store');
    expect((await backup.restore(plain, { configs: UNTIERED })).warnings.join()).toContain('t: tiering is off');
    expect(configsOf(plain, 't')).toEqual({ flush: 'os' });
    expect(await allRecords(plain, 't')).toEqual(before);

    let last = plain;
    for (const way of ['backup', 'tier']) {
      const target = new TierRig((last = await replacement(last, tierOptions(SMALL_DISK), way)));
      target.cluster.machine(1).disk.capacityBytes = DISK_BYTES;
      // The node measures its free space at intervals.
      await target.cluster.run(10_000);
      await (way === 'tier' ? restore(last, { tierId }) : backup.restore(last));
      await target.untilUploaded();
      expect(target.tier().tierId).not.toBe(tierId);
      expect(await allRecords(last, 't')).toEqual(before);
    }
    expect(rig.store.keys(tierId)).toEqual(keys);
  }));

it('stops at the chunks that a lost index has left without a link, until they are taken or skipped', () =>
  tell(ONE, async (stage) => {
    const model = new ModelTier(stage.cluster.world);
    const lost = model.upload({ end: 30, after: model.upload({ end: 10 }), newRange: true });
    const newest = model.upload({ end: 50, after: model.upload({ end: 40, after: lost, newRange: true }) });
    for (const key of [lost, newest].flatMap((each) => indexKeys(each, each))) model.store.objects.delete(key);
    const from = (options: Partial<TierRestoreOptions>) => restore(stage, { configs: FOREVER, ...options }, LOCATION);
    for (const salvage of [false, true])
      await expect(from({ salvage })).rejects.toMatchObject({ next: expect.stringContaining('--unlinked take') });
    expect((await from({ salvage: true, unlinked: 'take' })).losses).toEqual([]);
    expect(offsetsOf(await committedRecords(stage, 't'))).toEqual(between(0, 50));
    expect((await from({ salvage: true, unlinked: 'skip', renameTo: 'u' })).losses).toMatchObject([
      {
        missing: [
          { first: 0, last: 29 },
          { first: 40, last: 49 },
        ],
      },
    ]);
    expect(offsetsOf(await committedRecords(stage, 'u'))).toEqual(between(30, 40));
  }));
