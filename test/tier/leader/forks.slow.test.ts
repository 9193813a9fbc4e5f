/** Rollbacks use terms again, which breaks the Raft invariants on purpose, so the clusters run without the checkers. */
import { expect, it } from 'vitest';
import { deleteRecords, Producer } from '../../../src/client/index.ts';
import { Disaster } from '../../node/rescue/rescue-rig.ts';
import { tierOptions, TierRig } from '../../rigs/tier-rig.ts';
import { quarantined, setConfigs, untilLeads } from './leader-rig.ts';

const NODES = [1, 2, 3];
const NO_UPLOADS = { 'remote.log.copy.disable': 'true' };

const ALONE = { 'min.insync.replicas': '1' };

async function start(configs = {}) {
  const disaster = new Disaster(tierOptions({ nodes: 3, voters: 3, sizes: { tierPollMs: 2000 } }));
  const { cluster } = disaster;
  await cluster.startAll();
  await disaster.create('t', NODES, { 'remote.storage.enable': 'true', ...configs });
  const rig = new TierRig({ cluster, wait: (work) => cluster.wait(work) } as never);
  const write = async (label: string, count: number) => {
    await disaster.send('t', ...Array(count).fill(label));
    return rig.leader().logEnd;
  };
  await rig.untilUploaded(await write('before', 3));
  /** Copies the directories, lets `meanwhile` run, and puts the copies back. */
  const rollBack = async (meanwhile: () => Promise<unknown>) => {
    await disaster.stop();
    const copies = NODES.map((node) => cluster.machine(node).disk.snapshot());
    await disaster.start(...NODES);
    await meanwhile();
    await disaster.stop();
    for (const [at, node] of NODES.entries()) cluster.machine(node).disk.restore(copies[at]);
    await disaster.start(...NODES);
  };
  /** Two nodes return, and elect a controller once their wait has expired. */
  const cutPower = async () => {
    const { leaderTerm } = cluster.record('t', 0);
    for (const node of NODES) cluster.kill(node);
    for (const node of [1, 2]) cluster.launch(node);
    const leads = () => cluster.replica(cluster.leader('t', 0) ?? 0, 't', 0)?.leading?.term > leaderTerm + 999;
    await rig.until('a leader after the jump', leads, 120_000);
  };
  const values = async () => (await rig.read()).map((each) => /<(.*)>/.exec(each)[1]).join(' ');
  const kinds = () => rig.problems().map(({ kind }) => kind);
  const untilForked = () => rig.until('the fork is reported', () => kinds().includes('forked-history'));
  return { disaster, cluster, rig, write, rollBack, cutPower, values, kinds, untilForked };
}

it.each([
  ['on disk', 2, false],
  ['uploaded', 2, true],
  ['not yet written', 0, false],
])('after a rollback, a power cut keeps the current records (%s) and reports the fork', async (_, count, uploads) => {
  const { disaster, cluster, rig, write, rollBack, cutPower, values, untilForked } = await start();
  await rollBack(async () => {
    await write('abandoned', 9);
    await cluster.wait(deleteRecords(disaster.client(), [{ topic: 't', partition: 0, offset: 2 }]));
    await rig.untilUploaded(await write('abandoned', 1));
  });
  if (!uploads) await setConfigs(rig, NO_UPLOADS);
  const end = await write('current', count);
  if (uploads) await rig.untilUploaded(end);
  await untilForked();
  await cutPower();
  await rig.until('the listing', () => !rig.tier().needsListing);
  await untilForked();
  expect(await values()).toBe(`before before before${' current'.repeat(count)}`);
});

it.each([
  ['on disk', false],
  ['uploaded', true],
])('after a rollback, a rescue keeps the current records (%s)', async (_, uploads) => {
  const { disaster, cluster, rig, write, rollBack, values, untilForked } = await start(ALONE);
  await rollBack(async () => {
    await disaster.stop();
    await disaster.start(...NODES);
    await rig.untilUploaded(await write('abandoned', 9));
  });
  if (!uploads) await setConfigs(rig, NO_UPLOADS);
  const end = await write('current', 2);
  if (uploads) await rig.untilUploaded(end);
  await cluster.run(1000);
  await cluster.wait(cluster.node(1).node.options.store.checkpoint());
  await disaster.stop();
  disaster.lose(2, 3);
  await disaster.rescue([1]);
  await disaster.start(1);
  await untilLeads(rig, 1);
  expect([await values(), rig.tier().tieredEnd]).toEqual(['before before before current current', uploads ? 5 : 3]);
  await untilForked();
});

it.each([true, false])('a rescue ignores a history that was trimmed past the log (uploads: %s)', async (uploads) => {
  const { disaster, cluster, rig, write, rollBack, values } = await start({ ...ALONE, 'segment.ms': '100' });
  await rollBack(async () => {
    for (const count of [6, 2]) await rig.untilUploaded(await write('abandoned', count));
    await cluster.wait(deleteRecords(disaster.client(), [{ topic: 't', partition: 0, offset: 10 }]));
    await rig.untilUploaded(await write('abandoned', 1));
  });
  if (!uploads) await setConfigs(rig, NO_UPLOADS);
  const end = await write('current', 2);
  if (uploads) await rig.untilUploaded(end);
  await disaster.stop();
  disaster.lose(2, 3);
  await disaster.rescue([1]);
  await disaster.start(1);
  await untilLeads(rig, 1);
  expect(await values()).toBe('before before before current current');
});

it.each([
  [false, false],
  [true, false],
  [true, true],
])(
  "a lost index is not rebuilt from another history's chunks (last one left: %s, their index lost: %s)",
  async (keepsLast, losesTheirs) => {
    const { disaster, cluster, rig, write, rollBack, kinds } = await start();
    const common = new Set(rig.store.keys());
    await rollBack(async () => rig.untilUploaded(await write('abandon', 2)));
    const early = new Set(rig.store.keys().filter((key) => !losesTheirs || common.has(key) || !key.includes('.index')));
    await rig.untilUploaded(await write('current', 2));
    const before = new Set(rig.store.keys());
    if (keepsLast) await rig.untilUploaded(await write('current', 1));
    for (const key of rig.store.keys()) if (!before.has(key) && key.endsWith('.chunk')) early.add(key);
    await setConfigs(rig, { 'local.retention.ms': '1', 'segment.ms': '100' });
    await rig.until(
      'the trim',
      () => rig.replicas().every(({ localStart }) => localStart === (keepsLast ? 6 : 5)),
      60_000,
    );
    for (const { node } of cluster.nodes()) await cluster.wait(node.options.store.checkpoint());
    const { ranges } = rig.tier();
    await disaster.stop();
    for (const key of rig.store.keys()) if (!early.has(key)) rig.store.objects.delete(key);
    await disaster.start(...NODES);
    await cluster.run(5000);
    expect([rig.tier().ranges, kinds()]).toEqual([ranges, expect.arrayContaining(['damaged-object'])]);
  },
);

it.each([false, true])(
  "an accepted loss takes none of another history's chunks (their index lost: %s)",
  async (losesTheirs) => {
    const { disaster, cluster, rig, write, rollBack, values } = await start();
    const common = new Set(rig.store.keys());
    await rollBack(async () => rig.untilUploaded(await write('abandoned', 2)));
    const early = new Set(rig.store.keys().filter((key) => !losesTheirs || common.has(key) || !key.includes('.index')));
    await rig.untilUploaded(await write('current', 6));
    await setConfigs(rig, { 'local.retention.ms': '1', 'segment.ms': '100' });
    await rig.until('the trim', () => rig.replicas().every(({ localStart }) => localStart === 9), 60_000);
    for (const { node } of cluster.nodes()) await cluster.wait(node.options.store.checkpoint());
    await disaster.stop();
    for (const key of rig.store.keys()) if (!early.has(key)) rig.store.objects.delete(key);
    await disaster.start(...NODES);
    await write('later', 1);
    const accept = (options) => cluster.wait(cluster.node(rig.leaderNode()).node.losses.accept('t', 0, options));
    expect(await accept({})).toMatchObject({ status: 409, error: expect.stringContaining('--unlinked skip') });
    const { accepted } = await accept({ unlinked: 'skip' });
    expect(accepted.gaps).toEqual([{ firstOffset: 3, endOffset: 9 }]);
    expect(await values()).toBe('before before before later');
  },
);

it('a lost index is rebuilt from its own chunks beside those of another history whose index is lost too', async () => {
  const { disaster, cluster, rig, write, rollBack, values } = await start();
  await rollBack(async () => rig.untilUploaded(await write('abandon', 2)));
  await rig.untilUploaded(await write('current', 2));
  await setConfigs(rig, { 'local.retention.ms': '1', 'segment.ms': '100' });
  await rig.until('the trim', () => rig.replicas().every(({ localStart }) => localStart === 5), 60_000);
  for (const { node } of cluster.nodes()) await cluster.wait(node.options.store.checkpoint());
  await disaster.stop();
  for (const key of rig.store.keys()) if (key.includes('.index')) rig.store.objects.delete(key);
  await disaster.start(...NODES);
  expect(await values()).toBe('before before before current current');
});

it.each([false, true])('a rescue adds no abandoned records after all own were deleted (trimmed: %s)', async (trims) => {
  const { disaster, cluster, rig, write, rollBack, values } = await start(ALONE);
  await rollBack(async () => {
    await rig.untilUploaded(await write('abandoned', 9));
    if (trims) await cluster.wait(deleteRecords(disaster.client(), [{ topic: 't', partition: 0, offset: 12 }]));
    await rig.untilUploaded(await write('abandoned', 2));
  });
  await rig.untilUploaded(await write('current', 2));
  await cluster.wait(deleteRecords(disaster.client(), [{ topic: 't', partition: 0, offset: 5 }]));
  await disaster.stop();
  disaster.lose(2, 3);
  await disaster.rescue([1]);
  await disaster.start(1);
  await untilLeads(rig, 1);
  await write('later', 1);
  expect(await values()).toBe('later');
});

it("the report ends when the other history's objects are removed", async () => {
  const { rig, write, rollBack, kinds, untilForked } = await start();
  const early = new Set(rig.store.keys());
  await rollBack(async () => rig.untilUploaded(await write('abandoned', 2)));
  const abandoned = rig.store.keys(rig.tier().tierId).filter((key) => !early.has(key));
  await rig.untilUploaded(await write('current', 5));
  await untilForked();
  for (const key of abandoned) rig.store.objects.delete(key);
  await rig.until('no problem', () => kinds().length === 0);
});

it('after a power cut, a partition serves without the store, and uploads and deletes once it has listed it', async () => {
  const { disaster, cluster, rig, write, cutPower, values, kinds } = await start();
  rig.store.condition = 'down';
  await cutPower();
  await write('later', 1);
  const trimmed = deleteRecords(disaster.client(), [{ topic: 't', partition: 0, offset: 1 }]);
  await rig.until('the problem', () => kinds().includes('awaiting-listing'), 60_000);
  expect([await values(), rig.tier().logStart]).toEqual(['before before before later', 0]);
  rig.store.condition = 'up';
  await cluster.wait(trimmed);
  await rig.untilUploaded(4);
  expect(await values()).toBe('before before later');
});

it("a rescue quarantines a survivor's uncommitted tail of an older term, and adopts the later uploads", async () => {
  const { disaster, cluster, rig, write, values, kinds } = await start(ALONE);
  const [old, ...others] = [rig.leaderNode(), ...NODES.filter((node) => node !== rig.leaderNode())];
  cluster.world.network.partition(
    [cluster.machine(old)],
    others.map((node) => cluster.machine(node)),
  );
  const producer = new Producer(disaster.client(), { acks: 1, idempotent: false });
  await cluster.wait(producer.send({ topic: 't', key: null, value: Buffer.from('<tail>') }));
  await cluster.run(100);
  cluster.kill(old);
  cluster.heal();
  await rig.until('another leader', () => others.includes(cluster.leader('t', 0)));
  await rig.untilUploaded(await write('later', 2));
  await disaster.stop();
  disaster.lose(...others);
  await disaster.rescue([old]);
  await disaster.start(old);
  await untilLeads(rig, old);
  await cluster.run(5000);
  expect([await values(), kinds()]).toEqual(['before before before later later', []]);
  expect(quarantined(cluster, old)).toContain('tail');
});
