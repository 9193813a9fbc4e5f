/** Total retention, DeleteRecords, backup holds and imports on tiered topics. */
import { expect, it } from 'vitest';
import { beginBackup, deleteRecords, ImportAdmin } from '../../src/client/index.ts';
import { buildBatch, stampBatch } from '../../storage/batch/index.ts';
import { MirrorRig } from '../mirror/mirror-rig.ts';
import { clientOf } from '../rigs/restore-rig.ts';
import { tierOptions, TRIMMED, withTier } from '../rigs/tier-rig.ts';

const ONE = { nodes: 1 };

it('DeleteRecords commits the log start, below the local start and above the tiered end', () =>
  withTier({}, async (rig) => {
    await rig.topic(TRIMMED);
    await rig.produce(20);
    await rig.untilTrimmed();
    await rig.deleteRecords(5);
    expect(rig.leader().firstOffset).toBe(5);
    expect(await rig.read()).toEqual(rig.expected(5, 20));
    rig.store.condition = 'down';
    await rig.produce(10);
    await rig.deleteRecords(25);
    expect(rig.tier()).toMatchObject({ logStart: 25, tieredEnd: 25, ranges: [] });
    expect(rig.replicas().map(({ localStart }) => localStart)).toEqual([25, 25, 25]);
    rig.store.heal();
    await rig.untilUploaded(30);
    expect(rig.indexes()).toMatchObject([{ start: 25, previous: null }]);
  }));

it('retention by size counts both tiers, and continues while the store is down', () =>
  withTier(ONE, async (rig) => {
    await rig.topic({ ...TRIMMED, 'retention.bytes': '5000' });
    for (let round = 0; round < 6; round += 1) {
      await rig.produce(8);
      await rig.untilUploaded();
    }
    await rig.cluster.run(3000);
    // 30 records exceed the limit, and the log start stops at a range.
    const [oldest] = rig.tier().ranges;
    expect([oldest.base, rig.leader().localStart]).toEqual([rig.tier().logStart, 42]);
    expect([oldest.base <= 18, oldest.end > 18]).toEqual([true, true]);
    rig.store.condition = 'down';
    await rig.produce(60);
    await rig.cluster.run(3000);
    expect(await rig.read()).toEqual(rig.expected(78, 108));
  }));

it.each([
  ['past', 0],
  ['future', 3_000_000],
])('retention by age removes records with %s timestamps from both tiers, and not early', (_name, aheadMs) =>
  withTier(ONE, async (rig) => {
    await rig.topic({ 'local.retention.ms': '500', 'retention.ms': '10000' });
    await rig.produce(10, 't', 0, Math.floor(rig.store.wallNow()) + aheadMs);
    await rig.cluster.run(9000);
    expect([rig.tier().logStart, rig.leader().localStart]).toEqual([0, 10]);
    await rig.until('expired', () => rig.tier().logStart === 10, 5000);
  }),
);

it('a backup holds the log start, but not the disks', () =>
  withTier(ONE, async (rig) => {
    await rig.topic(TRIMMED);
    await rig.produce(20);
    const session = await rig.stage.wait(beginBackup(clientOf(rig.stage), {}));
    const client = rig.cluster.client('operator', { requestTimeoutMs: 20_000 });
    const deleted = deleteRecords(client, [{ topic: 't', partition: 0, offset: 10 }]);
    await rig.untilTrimmed(18);
    expect(rig.tier().logStart).toBe(0);
    await rig.stage.wait(session.end('completed'));
    await rig.stage.wait(deleted);
    expect(rig.tier().logStart).toBe(10);
  }));

it('a restore of five times the free space waits for its uploads, longer than its timeout', () =>
  withTier(
    {
      nodes: 1,
      segmentBytes: 100_000,
      settings: ['disk.free.min.bytes=262144'],
      sizes: { tierChunk: 50_000, tierUpload: 200_000, tierCheckMs: 5000 },
    },
    async (rig) => {
      const { disk } = rig.cluster.machine(1);
      disk.capacityBytes = disk.usedBytes() + (3 << 20);
      const admin = new ImportAdmin(rig.cluster.client('restore', { callTimeoutMs: 3000 }), 'r');
      const [topicId] = await rig.stage.wait(
        admin.create([{ name: 't', partitions: 1, configs: { 'remote.storage.enable': 'true' } }]),
      );
      const place = { topic: 't', topicId, partition: 0 };
      for (let from = 0; from < 320; from += 1) {
        const records = Buffer.from(
          buildBatch({
            records: [{ key: null, value: Buffer.alloc(49_000), timestamp: Math.floor(rig.store.wallNow()) }],
          }),
        );
        stampBatch(records, from, 1);
        await rig.stage.wait(admin.append({ ...place, from, records }));
        await rig.cluster.run(20);
        expect(rig.cluster.node(1)?.node.options.store.status().isFull).toBe(false);
      }
      await rig.stage.wait(admin.endPartition({ ...place, commit: [], logStart: 3 }));
      expect(rig.leader().firstOffset).toBe(3);
      expect(rig.leader().localStart).toBeGreaterThan(250);
    },
  ));

it("a mirror's target uploads, follows the source's log start, and keeps its last batch on disk", async () => {
  const rig = await MirrorRig.start({}, tierOptions({}));
  const { source, target } = rig;
  await source.topic('t');
  await source.write('t', ['first']);
  await rig.create();
  await target.cluster.until(() => target.cluster.replica(1, 't', 0)?.logEnd === 1, 10_000, 'copied');
  const configs = Object.entries({ 'remote.storage.enable': 'true', 'local.retention.ms': '100' });
  await rig.wait(
    target.admin.alterConfigs(
      { kind: 'topic', name: 't' },
      configs.map(([key, value]) => ({ key, value })),
    ),
  );
  for (let number = 1; number < 12; number += 1) await source.write('t', ['v'.repeat(300)]);
  await rig.wait(deleteRecords(source.client, [{ topic: 't', partition: 0, offset: 2 }]));
  await rig.run(5000);
  const copy = target.cluster.replica(1, 't', 0);
  expect([copy?.firstOffset, copy?.tier?.tieredEnd, copy?.logEnd]).toEqual([2, 12, 12]);
  expect(copy?.localStart).toBeGreaterThan(8);
  expect(copy?.localStart).toBeLessThan(12);
});
