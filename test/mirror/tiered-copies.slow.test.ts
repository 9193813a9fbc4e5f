/** The copy of a tiered topic is tiered too, or the mirror says that it is not. */
import { expect, it } from 'vitest';
import { AdminClient } from '../../src/client/index.ts';
import { clientOf } from '../rigs/restore-rig.ts';
import { TIER_SIZES, TRIMMED, withTier } from '../rigs/tier-rig.ts';
import type { TierRig } from '../rigs/tier-rig.ts';
import { MirrorRig, Side } from './mirror-rig.ts';

const STORE = ['remote.storage.location=s3://sim/standby', 'disk.free.min.bytes=0'];

async function mirrored(rig: TierRig, settings: readonly string[], ignoreConfigs: string[] = []) {
  await rig.topic(TRIMMED);
  await rig.produce(14);
  const target = rig.cluster.neighbor('standby', { nodes: 1, settings, sizes: TIER_SIZES });
  await target.startAll();
  const mirror = new MirrorRig(new Side(rig.cluster, clientOf(rig.stage)), new Side(target));
  await mirror.create({ ignoreConfigs });
  return { mirror, target, copy: () => target.replica(1, 't', 0) };
}

it('tiers the copy, frees a nearly full disk of its last batch too, and then compares that from the store', () =>
  withTier({ nodes: 1 }, async (rig) => {
    const { mirror, target, copy } = await mirrored(rig, STORE);
    await rig.until('uploaded', () => copy()?.tier?.tieredEnd === 14);
    expect(copy().settings.tier).toMatchObject({ localRetentionBytes: 1 });
    const { disk } = target.machine(1);
    disk.capacityBytes = Math.floor(disk.usedBytes() / 0.87);
    await rig.until('trimmed', () => copy().localStart === 14);
    disk.capacityBytes *= 100;
    await target.wait(target.stop(1));
    const store = rig.cluster.world.store('s3://sim/standby');
    store.condition = 'down';
    await target.startAll();
    await rig.produce(2);
    await rig.cluster.run(5000);
    expect(copy().logEnd).toBe(14);
    store.heal();
    expect((await mirror.caughtUp()).unappliedConfigs).toEqual([]);
    expect([copy().firstOffset, copy().highWatermark]).toEqual([0, 16]);
  }));

it('says at once that a cluster without a store keeps the whole copy on its disks', () =>
  withTier({ nodes: 1 }, async (rig) => {
    const { mirror } = await mirrored(rig, []);
    expect((await mirror.status()).unappliedConfigs).toMatchObject([
      { config: 'remote.storage.enable', reason: expect.stringMatching(/not tiered.*no store/), topics: ['t'] },
    ]);
  }));

it('leaves the copy untiered if it is told to ignore the config', () =>
  withTier({ nodes: 1 }, async (rig) => {
    const { mirror, copy } = await mirrored(rig, STORE, ['remote.storage.enable']);
    await rig.cluster.run(3000);
    expect([(await mirror.caughtUp()).unappliedConfigs, copy().tier]).toEqual([[], null]);
  }));

it("does not trim a copy into a bucket that expires, if it is not told the source's retention", () =>
  withTier({ nodes: 1 }, async (rig) => {
    rig.cluster.world.store('s3://sim/standby').lifetimeMs = 30 * 86_400_000;
    const { target } = await mirrored(rig, STORE, ['retention.ms']);
    const kinds = () =>
      target
        .node(1)
        .node.tier.status()
        .problems.map(({ kind }) => kind);
    await rig.until('reported', () => kinds().length > 0);
    expect(kinds()).toEqual(['store-expires']);
  }));

it('says how to go on when the source is compacted, which a tiered copy cannot be', () =>
  withTier({ nodes: 1 }, async (rig) => {
    const { mirror, target, copy } = await mirrored(rig, STORE);
    await rig.until('uploaded', () => copy()?.tier?.tieredEnd === 14);
    const untiered = { 'remote.storage.enable': 'false', 'remote.log.delete.on.disable': 'true' };
    await rig.configure(untiered);
    await rig.configure({ 'cleanup.policy': 'compact' });
    await rig.cluster.run(35_000);
    expect(JSON.stringify((await mirror.status()).failedTopics)).toMatch(/copy is tiered.*ignore.*enable=false/);
    const changes = Object.entries(untiered).map(([key, value]) => ({ key, value }));
    const admin = new AdminClient(target.client('operator'));
    await target.wait(admin.alterConfigs({ kind: 'topic', name: 't' }, changes));
    await rig.until('compacted', () => copy().settings.log.compact, 70_000);
    const unset = [{ key: 'remote.storage.enable', value: null }];
    await expect(target.wait(admin.alterConfigs({ kind: 'topic', name: 't' }, unset))).rejects.toThrow(
      'on again: set it to false',
    );
  }));
