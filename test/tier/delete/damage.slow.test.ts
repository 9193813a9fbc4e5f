/** `partition recover` for records that only the store had. */
import { expect, it } from 'vitest';
import { AdminClient, Consumer } from '../../../src/client/index.ts';
import { gapsOf } from '../../../src/cluster/metadata/index.ts';
import { indexKeys } from '../../../src/tier/format/index.ts';
import { Backup, clientOf, committedRecords } from '../../rigs/restore-rig.ts';
import { TRIMMED, valueAt, withTier } from '../../rigs/tier-rig.ts';
import type { TierRig } from '../../rigs/tier-rig.ts';
import { TransactionalClient } from '../../rigs/transactional-client.ts';
import { chunkOf, fast, filled, kinds, rounds, trim } from './delete-rig.ts';

const recover = (rig: TierRig, options: object) =>
  rig.stage.wait(rig.cluster.node(rig.leaderNode()).node.losses.accept('t', 0, options));
const preview = (rig: TierRig) => recover(rig, { isDryRun: true });
/** As the CLI does it after the preview. */
const accept = (rig: TierRig) => recover(rig, { skipsVerify: true, unasked: [] });
const gaps = (rig: TierRig) => gapsOf(rig.cluster.image().topicsByName.get('t'), 0);
const outside = (records: readonly string[], lost: readonly { start: number; end: number }[]) =>
  records.filter((record) => !lost.some(({ start, end }) => start <= parseInt(record) && parseInt(record) < end));

it('readers wait at a lost chunk until its loss is accepted, and the gap lasts until the log start passes it', async () => {
  await withTier(fast(3), async (rig) => {
    const { cluster, store } = rig;
    await rig.topic(TRIMMED);
    const firstMs = cluster.node(1).node.options.ports.clock.wallNow() - 1000;
    for (let at = 0; at < 30; at += 1) await rig.produce(1, 't', 0, firstMs + at);
    await rig.untilUploaded();
    await rig.untilTrimmed();
    expect(await preview(rig)).toMatchObject({ reason: 'no-loss' });
    const chunk = chunkOf(rig, 10);
    store.corrupt(chunk.key);
    const assignments = [{ topic: 't', partition: 0, from: 'earliest' as const }];
    const consumer = new Consumer(clientOf(rig), { assignments, maxWaitMs: 50 });
    const offsets: number[] = [];
    const consumed = (async () => {
      while (offsets.at(-1) !== 29)
        for (const { records } of await consumer.poll()) offsets.push(...records.map(({ offset }) => offset));
    })();
    await rounds(rig);
    expect(offsets.at(-1)).toBe(chunk.start - 1);
    await rig.until('the problem', () => kinds(rig).includes('damaged-object'));

    const loss = { gaps: [{ firstOffset: chunk.start, endOffset: chunk.end }], withheld: [], inStore: true };
    expect((await preview(rig)).accepted).toMatchObject({ ...loss, damage: expect.stringContaining(chunk.key) });
    expect(gaps(rig)).toEqual([]);
    expect((await accept(rig)).accepted).toMatchObject(loss);
    await cluster.wait(consumed);
    expect(offsets).toHaveLength(30 - (chunk.end - chunk.start));
    await rounds(rig, 6);
    expect([await rig.read(), kinds(rig)]).toEqual([outside(rig.expected(0, 30), [chunk]), []]);
    const found = new AdminClient(clientOf(rig)).listOffsets('t', [0], { time: firstMs + chunk.start });
    expect(await cluster.wait(found)).toMatchObject([{ offset: chunk.end }]);
    expect(await preview(rig)).toMatchObject({ reason: 'no-loss' });

    const first = rig.leaderNode();
    cluster.kill(first);
    await rig.until('another leader', () => ![null, first].includes(cluster.leader('t', 0)));
    expect(await rig.read()).toEqual(outside(rig.expected(0, 30), [chunk]));
    await trim(rig, chunk.end);
    await rig.until('the gap is forgotten', () => gaps(rig).length === 0);
  });
});

it('gives up nothing while the store is down, or if the object was restored after the preview', async () => {
  await withTier(fast(1), async (rig) => {
    const { store } = rig;
    await filled(rig);
    const { key } = chunkOf(rig, 10);
    const object = store.objects.get(key);
    store.objects.delete(key);
    expect((await preview(rig)).kind).toBe('accepted');
    for (const condition of ['down', 'denied', 'absent'] as const) {
      store.condition = condition;
      expect(await accept(rig)).toMatchObject({ status: 503, error: expect.stringContaining('nothing was given up') });
    }
    store.heal();
    store.objects.set(key, object);
    expect(await accept(rig)).toMatchObject({ reason: 'no-loss' });
    expect([gaps(rig), await rig.read()]).toEqual([[], rig.expected(0, 30)]);
  });
});

/** Two producers whose transactions of different lengths interleave, and alternate between commit and abort. */
async function writeTransactions(rig: TierRig): Promise<void> {
  const { cluster } = rig;
  const clients = ['a', 'b'].map((id) => new TransactionalClient(cluster, id, id, 1));
  for (const client of clients) await cluster.wait(client.init());
  for (let step = 1; step <= 60; step += 1)
    for (const [at, client] of clients.entries()) {
      const length = 2 + 3 * at;
      expect(await cluster.wait(client.write('t', 0, [valueAt(step)]))).toBe(0);
      if (step % length === 0) expect(await cluster.wait(client.end((step / length) % 2 === 0))).toBe(0);
    }
  await rig.produce(12);
}

it.each([
  ['every third chunk', (rig: TierRig) => loseChunks(rig, (at) => at % 3 === 1)],
  ['runs of chunks', (rig: TierRig) => loseChunks(rig, (at) => at % 7 < 3)],
  ['an index and a chunk', (rig: TierRig) => loseIndexAndChunk(rig)],
])('transactions keep their outcomes across the loss of %s, also in a restored backup', async (_, lose) => {
  await withTier({ ...fast(1), settings: ['transaction.state.log.num.partitions=1'] }, async (rig) => {
    await rig.topic(TRIMMED);
    await writeTransactions(rig);
    const all = await rig.read();
    await rig.untilUploaded();
    await rig.untilTrimmed();
    const expected = outside(all, lose(rig));
    expect((await preview(rig)).accepted.withheld).toEqual([]);
    expect((await accept(rig)).kind).toBe('accepted');
    expect(expected.length).toBeLessThan(all.length);
    expect(await rig.read()).toEqual(expected);
    expect(gaps(rig).some(({ marker }) => marker !== null)).toBe(true);

    const backup = await Backup.of(rig.stage);
    const target = await backup.replacement({ settings: ['remote.storage.location=s3://sim/other'] });
    await backup.restore(target);
    expect(await committedRecords(target, 't')).toEqual(expected);
  });
});

function loseChunks(rig: TierRig, isLost: (at: number) => boolean) {
  const { localStart } = rig.leader();
  const chunks = rig.indexes().flatMap((index) => index.chunks.filter(({ end }) => end <= localStart));
  const lost = chunks.filter((_, at) => isLost(at)).map(({ start }) => chunkOf(rig, start));
  for (const { key } of lost) rig.store.objects.delete(key);
  return lost;
}

function loseIndexAndChunk(rig: TierRig) {
  const { base, end, indexDigest: digest } = rig.tier().ranges[1];
  const chunk = chunkOf(rig, base + 3);
  for (const key of [chunk.key, ...indexKeys(rig.tier(), { end, digest })]) rig.store.corrupt(key);
  return [chunk];
}

it('rebuilds every lost index from its chunks, with the same transactions', async () => {
  const sizes = { ...fast(1).sizes, tierRange: 1500 };
  await withTier({ nodes: 1, sizes, settings: ['transaction.state.log.num.partitions=1'] }, async (rig) => {
    await rig.topic(TRIMMED);
    await writeTransactions(rig);
    const all = await rig.read();
    await rig.untilUploaded();
    await rig.untilTrimmed();
    const summary = () =>
      rig
        .indexes()
        .map(({ start, end, terms, aborted }) => [start, end, terms, aborted.map((each) => each.producerId)]);
    const [before, { ranges, tierId }] = [summary(), rig.tier()];
    expect(rig.indexes().some(({ spanning }) => spanning.length > 0)).toBe(true);
    for (const key of rig.store.keys(tierId)) if (key.includes('.index')) rig.store.objects.delete(key);
    await rig.until('new indexes', () =>
      rig.tier().ranges.every((each, at) => each.indexDigest !== ranges[at].indexDigest),
    );
    expect([summary(), gaps(rig), await rig.read()]).toEqual([before, [], all]);
    await rounds(rig);
    expect(kinds(rig)).toEqual([]);
  });
});

it("rebuilds a lost index although the log start has passed its range's newest timestamp", async () => {
  await withTier(fast(1), async (rig) => {
    const now = rig.store.wallNow();
    await rig.topic(TRIMMED);
    await rig.produce(2, 't', 0, now - 1000);
    await rig.produce(28, 't', 0, now - 5000);
    await rig.untilUploaded();
    await rig.untilTrimmed();
    await trim(rig, 10);
    const { indexDigest } = rig.tier().ranges[0];
    for (const key of rig.store.keys()) if (key.includes(indexDigest)) rig.store.objects.delete(key);
    await rig.until('a new index', () => rig.tier().ranges[0].indexDigest !== indexDigest);
    expect(await rig.read()).toEqual(rig.expected(10, 30));
  });
});

it('withholds and lists the transactions whose outcome was lost with a chunk and every index', async () => {
  await withTier({ ...fast(1), settings: ['transaction.state.log.num.partitions=1'] }, async (rig) => {
    await rig.topic(TRIMMED);
    await writeTransactions(rig);
    const all = await rig.read();
    await rig.untilUploaded();
    await rig.untilTrimmed();
    const chunk = chunkOf(rig, 20);
    for (const key of rig.store.keys(rig.tier().tierId))
      if (key.includes('.index') || key === chunk.key) rig.store.objects.delete(key);
    expect(await preview(rig)).toMatchObject({ status: 409, error: expect.stringContaining('--unlinked take') });
    const { withheld, gaps: planned } = (await recover(rig, { isDryRun: true, unlinked: 'take' })).accepted;
    expect([planned, withheld.length > 0]).toEqual([[{ firstOffset: chunk.start, endOffset: chunk.end }], true]);
    await accept(rig);
    const read = await rig.read();
    const doubtful = { start: Math.min(...withheld.map(({ firstOffset }) => firstOffset)), end: chunk.end };
    expect(all).toEqual(expect.arrayContaining([...read]));
    expect(outside(read, [doubtful])).toEqual(outside(all, [doubtful]));
  });
});

it.each([
  ['chunk', false],
  ['chunk and index', false],
  ['chunk and index', true],
])(
  'goes on uploading and trimming after the loss of the %s that holds the local start (restart: %s)',
  async (kind, restarts) => {
    await withTier({ ...fast(1), sizes: { ...fast(1).sizes, tierChunk: 1500 } }, async (rig) => {
      await filled(rig, 32);
      if (restarts) {
        await rig.cluster.wait(rig.cluster.stop(1));
        await rig.cluster.startAll();
        await rounds(rig, 1);
      }
      const { localStart } = rig.leader();
      const chunk = chunkOf(rig, localStart);
      expect(chunk.start).toBeLessThan(localStart);
      const indexes = rig.store.keys(rig.tier().tierId).filter((key) => kind !== 'chunk' && key.includes('.index'));
      for (const key of [chunk.key, ...indexes]) rig.store.objects.delete(key);
      const lost = { start: chunk.start, end: localStart };
      const unlinked = kind === 'chunk' ? undefined : 'take';
      expect((await recover(rig, { isDryRun: true, unlinked })).accepted.gaps).toEqual([
        { firstOffset: lost.start, endOffset: lost.end },
      ]);
      await rig.produce(30);
      await rounds(rig, 4);
      if (kind === 'chunk' || restarts) expect(rig.leader().localStart).toBe(localStart);
      await accept(rig);
      await rig.untilUploaded();
      await rig.untilTrimmed();
      await rounds(rig, 6);
      expect(kinds(rig)).toEqual([]);
      expect(await rig.read()).toEqual(outside(rig.expected(0, 62), [lost]));
    });
  },
);

it('gives up nothing of a range whose lost index an earlier one can replace', async () => {
  await withTier({ nodes: 1 }, async (rig) => {
    await filled(rig, 20);
    await rig.produce(1);
    await rig.untilUploaded();
    const { end, indexDigest: digest } = rig.tier().ranges.at(-1);
    for (const key of indexKeys(rig.tier(), { end, digest })) rig.store.objects.delete(key);
    expect(await preview(rig)).toMatchObject({ status: 503, error: expect.stringContaining('uploaded again') });
    await rounds(rig, 1);
    expect(await preview(rig)).toMatchObject({ reason: 'no-loss' });
    expect(await rig.read()).toEqual(rig.expected(0, 21));
  });
});

it('ends the problem of an idle partition when the chunk that holds the local start is restored', async () => {
  await withTier({ nodes: 1, sizes: { tierChunk: 1500 } }, async (rig) => {
    await filled(rig, 32);
    const { key } = chunkOf(rig, rig.leader().localStart);
    const object = rig.store.objects.get(key);
    rig.store.corrupt(key);
    await preview(rig);
    await rig.until('the problem', () => kinds(rig).includes('damaged-object'));
    rig.store.objects.set(key, object);
    await rig.until('its end', () => kinds(rig).length === 0);
    expect(await rig.read()).toEqual(rig.expected(0, 32));
  });
});

it('rebuilds the lost indexes of feature level 9 once the operator takes their chunks', async () => {
  await withTier({ ...fast(1), settings: ['feature.level.initial=9'] }, async (rig) => {
    await filled(rig);
    const { ranges, tierId } = rig.tier();
    for (const key of rig.store.keys(tierId)) if (key.includes('.index')) rig.store.objects.delete(key);
    await rig.until('the problem', () => kinds(rig).includes('damaged-object'));
    expect([await recover(rig, {}), rig.tier().ranges, gaps(rig)]).toMatchObject([{ status: 409 }, ranges, []]);
    await recover(rig, { unlinked: 'take' });
    await rounds(rig, 6);
    expect([await rig.read(), gaps(rig), kinds(rig)]).toEqual([rig.expected(0, 30), [], []]);
  });
});
