/** A store that fails now and then, will lose records or refuses single objects: the work goes on, or it is reported. */
import { expect, it } from 'vitest';
import { AdminClient } from '../../src/client/index.ts';
import { stuckTierWork } from '../../src/protocols/http/tier-view.ts';
import { clientOf } from '../rigs/restore-rig.ts';
import { TRIMMED, withTier } from '../rigs/tier-rig.ts';
import type { TierRig } from '../rigs/tier-rig.ts';

const ONE = { nodes: 1 };
const DAY_MS = 86_400_000;
const kinds = (rig: TierRig) => rig.problems().map(({ kind }) => kind);
const faults = (rig: TierRig) =>
  rig.cluster.nodes().flatMap(({ node }) => stuckTierWork(node).map(({ fault }) => fault));
const chunks = (rig: TierRig) => rig.store.keys().filter((key) => key.endsWith('.chunk'));

async function restart(rig: TierRig): Promise<void> {
  rig.cluster.kill(1);
  await rig.cluster.startAll();
  await rig.until('a leader', () => rig.cluster.replica(1, 't', 0)?.leading != null);
}

it('trims although one download fails in every half of the check delay', () =>
  withTier({}, async (rig) => {
    let failedAt = 0;
    rig.store.fault = ({ operation, key }) => {
      if (operation !== 'get' || !key.endsWith('.chunk') || rig.store.wallNow() - failedAt < 500) return null;
      failedAt = rig.store.wallNow();
      return { kind: 'fail' };
    };
    await rig.topic(TRIMMED);
    for (let round = 0; round < 20; round += 1) {
      await rig.produce(6);
      await rig.cluster.run(250);
    }
    expect(rig.leader().localStart).toBeGreaterThan(40);
    expect(kinds(rig)).toEqual([]);
  }));

it('writes no chunk twice when an upload is repeated, and trims up to a chunk that cannot be read back', () =>
  withTier({ ...ONE, sizes: { tierUpload: 100_000 } }, async (rig) => {
    await rig.topic({ 'remote.log.copy.disable': 'true' });
    await rig.produce(24);
    const puts: string[] = [];
    rig.store.fault = ({ operation, key }) => {
      if (operation === 'put' && key.endsWith('.chunk')) puts.push(key);
      return key.includes('.index') ? { kind: 'fail' } : null;
    };
    await rig.configure({ 'remote.log.copy.disable': 'false' });
    await rig.until('reported', () => kinds(rig).includes('upload-failed'));
    expect([puts.toSorted(), faults(rig)]).toEqual([chunks(rig), ['upload-failed']]);
    const unreadable = chunks(rig).find((key) => key.includes('0015-'));
    rig.store.fault = ({ operation, key }) => (operation === 'get' && key === unreadable ? { kind: 'fail' } : null);
    await rig.configure(TRIMMED);
    await rig.until('reported', () => kinds(rig).includes('check-failed'), 60_000);
    expect(rig.leader().localStart).toBe(12);
  }));

it('does not trim while the bucket would delete the records before their retention ends', () =>
  withTier({}, async (rig) => {
    rig.store.lifetimeMs = 30 * DAY_MS;
    await rig.topic({ ...TRIMMED, 'retention.ms': '-1' });
    await rig.produce(14);
    await rig.untilUploaded();
    // The next leader learns of it from the check.
    rig.cluster.kill(rig.leaderNode());
    await rig.cluster.run(12_000);
    expect([rig.leader().localStart, kinds(rig), faults(rig)]).toEqual([0, ['store-expires'], ['store-expires']]);
    await rig.configure({ 'retention.ms': String(26 * DAY_MS) });
    await rig.untilTrimmed(12);
    // Retention removes whole ranges, so the first chunks would expire while readers still start there.
    await rig.configure({ 'retention.ms': String(30 * DAY_MS) });
    await rig.produce(14);
    await rig.cluster.run(4000);
    expect([rig.leader().localStart, kinds(rig)]).toEqual([12, ['store-expires']]);
    rig.store.lifetimeMs = null;
    await rig.untilTrimmed(24);
    expect(kinds(rig)).toEqual([]);
  }));

it('does not trim dead letters into a bucket that outlasts only the default retention', () =>
  withTier(ONE, async (rig) => {
    rig.store.lifetimeMs = 30 * DAY_MS;
    await rig.topic(TRIMMED, 't.dlq');
    await rig.produce(14, 't.dlq');
    await rig.cluster.run(5000);
    expect([rig.leader('t.dlq').localStart, kinds(rig)]).toEqual([0, ['store-expires']]);
  }));

it('trims if the expiry is accepted, and keeps the marker from expiring', () =>
  withTier({ ...ONE, settings: ['remote.storage.expiry=accept'] }, async (rig) => {
    rig.store.lifetimeMs = DAY_MS;
    const written: string[] = [];
    rig.store.onChange = ({ key }) => void written.push(key);
    await rig.topic({ ...TRIMMED, 'retention.ms': '-1' });
    await rig.produce(14);
    await rig.untilTrimmed(12);
    expect([kinds(rig), written.filter((key) => key.startsWith('markers/')).length]).toEqual([[], 2]);
  }));

it.each([
  ['the expiry is accepted', ['remote.storage.expiry=accept'], undefined],
  ['its records are past the retention', [], 1],
])('goes on trimming after the oldest chunk has expired, if %s', (_, settings, timestamp) =>
  withTier({ ...ONE, settings, sizes: { tierRange: 1 << 20 } }, async (rig) => {
    await rig.topic({ ...TRIMMED, 'retention.ms': '-1' });
    await rig.produce(3, 't', 0, timestamp);
    await rig.produce(11);
    await rig.untilTrimmed(12);
    await rig.configure({ 'retention.ms': String(30 * DAY_MS) });
    await rig.cluster.run(2000);
    rig.store.objects.delete(chunks(rig)[0]);
    await restart(rig);
    await rig.until('reported', () => kinds(rig).includes('damaged-object'));
    await rig.produce(14);
    await rig.untilTrimmed(24);
  }),
);

it.each(['refuse', 'accept'])('trims into a moved store only once its last uploads are copied (expiry: %s)', (expiry) =>
  withTier({ ...ONE, settings: [`remote.storage.expiry=${expiry}`], sizes: { tierRange: 1 } }, async (rig) => {
    if (expiry === 'accept') rig.store.lifetimeMs = 30 * DAY_MS;
    await rig.topic(TRIMMED);
    await rig.produce(12);
    await rig.untilUploaded();
    const copied = new Set(rig.store.keys());
    await rig.produce(14);
    await rig.untilTrimmed(24);
    await rig.cluster.run(2000);
    const late = [...rig.store.objects].filter(([key]) => !copied.has(key));
    for (const [key] of late) rig.store.objects.delete(key);
    await restart(rig);
    await rig.produce(14);
    await rig.cluster.run(5000);
    expect(rig.leader().localStart).toBe(24);
    expect(rig.problems()).toContainEqual(
      expect.objectContaining({ kind: 'damaged-object', next: expect.stringContaining('moved') }),
    );
    for (const [key, object] of late) rig.store.objects.set(key, object);
    await rig.untilTrimmed(36);
    expect(await rig.read()).toEqual(rig.expected(0, 40));
  }),
);

it('goes on trimming when whole ranges are gone at the age of an accepted expiry', () =>
  withTier({ ...ONE, settings: ['remote.storage.expiry=accept'], sizes: { tierRange: 1 } }, async (rig) => {
    rig.store.lifetimeMs = 10_000;
    await rig.topic(TRIMMED);
    await rig.produce(14);
    await rig.untilTrimmed(12);
    await rig.cluster.run(10_000);
    for (const key of rig.store.keys(rig.tier().tierId)) rig.store.objects.delete(key);
    await restart(rig);
    await rig.until('reported', () => kinds(rig).includes('damaged-object'));
    await rig.produce(14);
    await rig.untilTrimmed(24);
  }));

it('reports an object for which readers wait', () =>
  withTier(ONE, async (rig) => {
    await rig.topic(TRIMMED);
    await rig.produce(14);
    await rig.untilTrimmed(12);
    const [first] = chunks(rig);
    rig.store.fault = ({ key }) => (key === first ? { kind: 'fail' } : null);
    for (let second = 0; second < 30; second += 1) {
      await rig.cluster.wait(rig.leader().untilDownloaded(0, 'reader'));
      await rig.cluster.run(1000);
    }
    expect(rig.problems()).toMatchObject([
      { kind: 'read-failed', topic: 't', message: expect.stringContaining(first) },
    ]);
    rig.store.heal();
    expect(await rig.read()).toEqual(rig.expected(0, 14));
    expect(kinds(rig)).toEqual([]);
  }));

it('reports a trim that waits for long', () =>
  withTier(ONE, async (rig) => {
    await rig.topic(TRIMMED);
    rig.store.fault = ({ operation }) => (operation === 'put' ? { kind: 'delay', afterMs: 15_000 } : null);
    await rig.produce(14);
    await rig.until('reported', () => kinds(rig).length > 0);
    expect(rig.problems()).toMatchObject([{ kind: 'trim-stalled', message: expect.stringContaining('its upload') }]);
    rig.store.heal();
    await rig.untilTrimmed(12);
    await rig.until('resolved', () => kinds(rig).length === 0);
  }));

it('deletes the other objects when one cannot be deleted', () =>
  withTier({ ...ONE, sizes: { tierNoticeMs: 2000, tierPollMs: 1200 } }, async (rig) => {
    await rig.topic(TRIMMED);
    await rig.produce(30);
    await rig.untilUploaded();
    const [first] = chunks(rig);
    rig.store.fault = ({ operation, key }) => (operation === 'delete' && key === first ? { kind: 'fail' } : null);
    await rig.deleteRecords(30);
    await rig.until('reported', () => kinds(rig).includes('deletion-failed'), 60_000);
    expect([chunks(rig), faults(rig)]).toEqual([[first], ['deletion-failed']]);
  }));

it('answers the deletion of records that are only in the store, on an idle partition', () =>
  withTier(ONE, async (rig) => {
    await rig.topic(TRIMMED);
    await rig.produce(14);
    await rig.untilTrimmed(12);
    await rig.cluster.run(12_000);
    const began = rig.store.wallNow();
    await rig.deleteRecords(5);
    expect(rig.store.wallNow() - began).toBeLessThan(500);
  }));

it('takes a new store once no topic is tiered, and forgets the tiers of the old one', () =>
  withTier({ ...ONE, sizes: { tierNoticeMs: 2000, tierPollMs: 1200 } }, async (rig) => {
    await rig.topic({}, 'trial');
    await rig.stage.wait(new AdminClient(clientOf(rig.stage)).deleteTopic('trial'));
    rig.store.objects.clear();
    rig.cluster.kill(1);
    await rig.cluster.startAll();
    await rig.until('reported', () => kinds(rig).includes('store-unavailable'));
    await rig.topic(TRIMMED);
    await rig.produce(14);
    await rig.untilTrimmed(12);
    await rig.until('forgotten', () => rig.cluster.image().tiers.retired.size === 0);
    expect(kinds(rig)).toEqual([]);
  }));

it.each([
  ['hang', 1],
  ['hang', 20],
  ['fail', 20],
] as const)('writes that %s in one topic of %i partitions delay no upload of another', (kind, partitions) =>
  withTier({ ...ONE, sizes: { tierUpload: 100_000 } }, async (rig) => {
    await rig.topic({ 'remote.log.copy.disable': 'true' }, 'bad', { partitions });
    await rig.topic();
    for (let at = 0; at < partitions; at += 1) await rig.produce(at === 0 ? 30 : 1, 'bad', at);
    const { tierId } = rig.tier('bad');
    rig.store.fault = ({ operation, key }) => (operation === 'put' && key.startsWith(tierId) ? { kind } : null);
    await rig.configure({ 'remote.log.copy.disable': 'false' }, 'bad');
    for (let end = 2; end <= 12; end += 2) {
      await rig.cluster.run(end * 2000);
      await rig.produce(2);
      await rig.until(`uploaded to ${end}`, () => rig.tier().tieredEnd === end, 1000);
    }
    rig.store.heal();
    await rig.until('the other topic', () => rig.tier('bad').tieredEnd === 30, 200_000);
  }),
);
