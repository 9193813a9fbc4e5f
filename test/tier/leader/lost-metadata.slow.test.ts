/** These disasters break the Raft invariants on purpose, so the clusters run without the checkers. */
import { expect, it } from 'vitest';
import { planText } from '../../../src/cli/commands/rescue-text.ts';
import { deleteRecords } from '../../../src/client/index.ts';
import { indexKeys } from '../../../src/tier/format/index.ts';
import { Disaster } from '../../node/rescue/rescue-rig.ts';
import { electUncleanly } from '../../rigs/damage.ts';
import { tierOptions, TierRig, TRIMMED, valueAt } from '../../rigs/tier-rig.ts';
import { quarantined, restart, setConfigs, untilLeads } from './leader-rig.ts';

const TIERED = { 'remote.storage.enable': 'true', 'min.insync.replicas': '1', ...TRIMMED };

async function start(nodes: number, replicas: readonly number[], configs: object = TIERED) {
  const disaster = new Disaster(tierOptions({ nodes, voters: 3 }));
  const { cluster } = disaster;
  await cluster.startAll();
  await disaster.create('t', replicas, configs);
  const rig = new TierRig({ cluster, wait: (work) => cluster.wait(work) } as never);
  await rig.produce(10);
  return { disaster, cluster, rig };
}

/** Voter 1 stops when the tier ends at 10. Node 4 goes on with the partition, and then loses its metadata. */
async function withStaleVoter(configs: object = TIERED) {
  const { disaster, cluster, rig } = await start(4, [4], configs);
  if (configs === TIERED) await rig.untilUploaded();
  await cluster.run(500);
  cluster.kill(1);
  await rig.until('node 1 is fenced', () => cluster.image()?.brokers.get(1).fenced === true);
  const strike = async () => {
    await disaster.stop();
    disaster.lose(2, 3);
    const { disk } = cluster.machine(4);
    disk.writeBack();
    for (const path of disk.paths().filter((each) => /@metadata\/|\/journal\//.test(each)))
      disk.truncateAtRest(path, 0);
    disaster.damage(4);
    return disaster.rescue([1, 4]);
  };
  return { disaster, cluster, rig, strike };
}

async function fillAndTrim(rig: TierRig): Promise<void> {
  await rig.produce(110);
  await rig.untilUploaded(120);
  await rig.untilTrimmed(110);
}

const kinds = (rig: TierRig) => rig.problems().map(({ kind }) => kind);

it('a rescued leader waits for the store, and records the uploads and the log start that the metadata has lost', async () => {
  const { disaster, cluster, rig, strike } = await withStaleVoter();
  await cluster.wait(deleteRecords(disaster.client(), [{ topic: 't', partition: 0, offset: 4 }]));
  await fillAndTrim(rig);
  rig.store.condition = 'down';
  await rig.produce(2);
  const plan = await strike();
  const text = planText({ plan, applied: true }, { planFile: undefined, upCommand: null });
  expect(text).toMatch(/offsets\s+below\s+10\s+are\s+in\s+the\s+store.*The store may have later uploads/s);
  await disaster.start(1, 4);
  await rig.until('the problem', () => kinds(rig).includes('awaiting-listing'));
  expect([rig.tier().tieredEnd, rig.leader().leading]).toEqual([10, null]);
  rig.store.condition = 'up';
  await untilLeads(rig, 4);
  await rig.produce(3);
  await rig.untilUploaded(125);
  expect(await rig.read()).toEqual(rig.expected(4, 125));
  expect(kinds(rig)).toEqual([]);
});

it('a stale survivor continues at the end of the store, in a term above those of the lost metadata', async () => {
  const { disaster, cluster, rig } = await start(3, [2, 1]);
  await rig.untilUploaded();
  await cluster.run(500);
  cluster.kill(1);
  await rig.until('node 1 is fenced', () => cluster.image()?.brokers.get(1).fenced === true);
  for (let jumps = 0; jumps < 2; jumps += 1)
    await cluster.wait(cluster.node(cluster.controller()).node.controller.submit({ kind: 'skip-ids' }));
  await fillAndTrim(rig);
  await disaster.stop();
  disaster.lose(2, 3);
  await disaster.rescue([1]);
  await disaster.start(1);
  await untilLeads(rig, 1);
  expect(rig.leader().leading.term).toBeGreaterThan(rig.indexes().at(-1).uploaderTerm);
  await rig.produce(3);
  expect(await rig.read()).toEqual(rig.expected(0, 123));
});

it('an upload that a later term contradicts is ignored', async () => {
  const { disaster, cluster, rig } = await start(5, [4, 5], { ...TIERED, 'local.retention.bytes': '-2' });
  await rig.untilUploaded();
  cluster.kill(5);
  await rig.until('node 4 is alone', () => cluster.record('t', 0).isr.length === 1);
  rig.store.condition = 'down';
  await disaster.send('t', 'ended', 'ended', 'ended');
  rig.store.onChange = ({ key }) => void (key.includes('.index') && cluster.node(4) !== null && cluster.kill(4));
  rig.store.condition = 'up';
  await rig.until('node 4 dies', () => cluster.node(4) === null);
  rig.store.condition = 'down';
  await restart(cluster, 5);
  await electUncleanly(rig.stage, 't');
  await rig.produce(1);
  await cluster.wait(cluster.node(cluster.controller()).node.controller.submit({ kind: 'skip-ids' }));
  await cluster.run(100);
  expect(rig.tier()).toMatchObject({ tieredEnd: 10, needsListing: true });
  rig.store.condition = 'up';
  expect(rig.store.keys().join()).toMatch(/013-\w+\.index/);
  await rig.produce(1);
  expect(await rig.read()).toEqual(rig.expected(0, 12));
});

it.each([0, 1])('an index whose copy %i was never written gets it before it is recorded', async (copy) => {
  const { disaster, rig, strike } = await withStaleVoter({ ...TIERED, 'local.retention.bytes': '-2' });
  await rig.produce(5);
  await rig.untilUploaded(15);
  const { end, indexDigest: digest } = rig.tier().ranges.at(-1);
  const key = indexKeys(rig.tier(), { end, digest })[copy];
  await strike();
  rig.store.objects.delete(key);
  await disaster.start(1, 4);
  await rig.until('the range is recorded', () => rig.tier()?.tieredEnd === 15);
  expect(rig.store.objects.has(key)).toBe(true);
});

it('later ranges are kept if both copies of a lost index are gone, and readers wait at its records', async () => {
  const { disaster, cluster, rig, strike } = await withStaleVoter();
  await fillAndTrim(rig);
  const tier = rig.tier();
  const { end, indexDigest: digest } = tier.ranges[0];
  const lost = indexKeys(tier, { end, digest }).map((key) => [key, rig.store.objects.get(key)] as const);
  for (const [key] of lost) rig.store.objects.delete(key);
  await strike();
  await disaster.start(1, 4);
  await untilLeads(rig, 4);
  expect(rig.tier()).toMatchObject({ logStart: 0, tieredEnd: 120 });
  const read = rig.leader().read(end - 1, 1000 as never, true, { term: null, lastFetchedTerm: null });
  expect(await cluster.wait(Promise.resolve(read))).toMatchObject({ kind: 'tier-unavailable' });
  for (const [key, object] of lost) rig.store.objects.set(key, object);
  expect(await rig.read()).toEqual(rig.expected(0, 120));
});

it('offsets between the tiered end and the disk are never skipped, and are read once their objects are back', async () => {
  const { disaster, cluster, rig, strike } = await withStaleVoter();
  const early = new Set(rig.store.keys());
  await fillAndTrim(rig);
  await strike();
  const lost = [...rig.store.objects].filter(([key]) => !early.has(key));
  for (const [key] of lost) rig.store.objects.delete(key);
  await disaster.start(1, 4);
  await rig.until('the problem', () => kinds(rig).includes('missing-offsets'));
  await rig.produce(20);
  await cluster.run(2000);
  expect(rig.tier()).toMatchObject({ logStart: 0, tieredEnd: 10 });
  const read = rig.leader().read(10, 1000 as never, true, { term: null, lastFetchedTerm: null });
  expect(await cluster.wait(Promise.resolve(read))).toMatchObject({ kind: 'tier-unavailable' });
  for (const [key, object] of lost) rig.store.objects.set(key, object);
  await rig.untilUploaded(140);
  expect(await rig.read()).toEqual(rig.expected(0, 140));
});

it('uploads go on once the operator repeats a lost deletion that had passed the tiered end', async () => {
  const { disaster, cluster, rig, strike } = await withStaleVoter();
  rig.store.condition = 'down';
  await rig.produce(30);
  const remove = () => cluster.wait(deleteRecords(disaster.client(), [{ topic: 't', partition: 0, offset: 35 }]));
  await remove();
  await cluster.wait(cluster.node(4).node.options.store.checkpoint());
  await strike();
  rig.store.condition = 'up';
  await disaster.start(1, 4);
  await rig.until('the problem', () => kinds(rig).includes('missing-offsets'));
  await remove();
  await rig.untilUploaded(40);
  expect(await rig.read()).toEqual(rig.expected(35, 40));
  await rig.until('no problem', () => kinds(rig).length === 0);
});

it('if turning tiering on is lost, the log starts where the disk does, and the objects stay', async () => {
  const { disaster, rig, strike } = await withStaleVoter({});
  await setConfigs(rig, TIERED);
  await fillAndTrim(rig);
  await strike();
  const keys = rig.store.keys();
  await disaster.start(1, 4);
  await untilLeads(rig, 4);
  const { firstOffset, tier } = rig.leader();
  expect([tier, firstOffset >= 110]).toEqual([null, true]);
  expect(await rig.read()).toEqual(rig.expected(firstOffset, 120));
  expect(rig.store.keys()).toEqual(expect.arrayContaining([...keys]));
});

it('turning tiering off ends the wait for a store that is gone', async () => {
  const { disaster, rig, strike } = await withStaleVoter();
  await strike();
  rig.store.condition = 'down';
  await disaster.start(1, 4);
  await rig.until('the problem', () => kinds(rig).includes('awaiting-listing'));
  const set = { 'remote.storage.enable': 'false', 'remote.log.delete.on.disable': 'true' };
  await setConfigs(rig, set);
  await rig.produce(1);
  expect((await rig.read()).at(-1)).toBe(`10:${valueAt(10)}`);
});

it('a replica whose disk was rolled back fails after a clean election, and leads only once the loss is accepted', async () => {
  const { cluster, rig } = await start(4, [4], { ...TIERED, 'local.retention.bytes': '-2' });
  const { disk } = cluster.machine(4);
  const old = disk.snapshot();
  await rig.produce(10);
  await rig.untilUploaded();
  cluster.kill(4);
  disk.restore(old);
  await restart(cluster, 4);
  await cluster.run(8000);
  expect([cluster.leader('t', 0), cluster.node(4).node.failed.total, quarantined(cluster, 4)]).toEqual([null, 1, '']);
  await electUncleanly(rig.stage, 't');
  await rig.produce(2);
  expect(await rig.read()).toEqual(rig.expected(0, 22));
});
