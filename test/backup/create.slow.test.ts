/** What a backup reads, uploads and reuses, against a model cluster. */
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../raft/index.ts';
import { SMALL_CHUNKS_MAX } from '../../src/backup/chunk-reuse.ts';
import { BackupError, verifyBackups } from '../../src/backup/index.ts';
import { AES_GCM } from '../../src/cli/backup/encryption.ts';
import { bytesOf, Rig, stateOf } from './rig.ts';

describe('an incremental backup', () => {
  it('reads only what is new, and nothing of an unchanged partition', async () => {
    const rig = new Rig();
    const log = rig.topic('orders', 300);
    rig.topic('empty');
    const [before, first] = [bytesOf(log), await rig.create()];
    expect(first.readBytes).toBe(before.length);
    log.term += 1;
    expect((await rig.create()).readBytes).toBe(0);
    const chunks = rig.keys('chunks').length;
    log.fill(3);
    const third = await rig.create();
    expect(third.readBytes).toBeLessThan(before.length * 0.02);
    expect(rig.keys('chunks')).toHaveLength(chunks + 1);
    expect(await rig.contents(third.manifest, 'orders')).toEqual(bytesOf(log));
    expect(await rig.contents(first.manifest, 'orders')).toEqual(before);
    expect(rig.outcomes).toEqual(['completed', 'completed', 'completed']);
    expect(rig.released.slice(0, 2)).toEqual(['empty', 'orders']);
    expect([...rig.keys('locks'), ...rig.keys('partial')]).toEqual([]);
  });

  it('follows the log start without copying again', async () => {
    const rig = new Rig();
    const log = rig.topic('orders', 50);
    await rig.create();
    log.trim(23);
    const { manifest, readBytes } = await rig.create();
    expect([readBytes, await rig.contents(manifest, 'orders')]).toEqual([0, bytesOf(log)]);
  });

  it.each([
    ['an unclean election', 1, 10],
    ['an unclean election that leads to the same end', 1, 5],
    ['a restored data directory that repeats a term', 0, 10],
    ['a log that became shorter', 1, 1],
  ])('drops the records lost in %s', async (_title, terms, written) => {
    const rig = new Rig();
    const log = rig.topic('orders', 50);
    await rig.create();
    log.truncate(45);
    log.term += terms;
    log.fill(written, 'other');
    expect(await rig.contents((await rig.create()).manifest, 'orders')).toEqual(bytesOf(log));
  });

  it('does not bring back a key whose tombstone came and went between two backups', async () => {
    const rig = new Rig();
    const log = rig.topic('table', 20);
    await rig.create();
    log.put('k3', null);
    log.fill(1);
    log.compact();
    expect(await rig.contents((await rig.create()).manifest, 'table')).toEqual(bytesOf(log));
  });

  it('does not keep a value beside a tombstone that compaction may drop at once after a restore', async () => {
    const rig = new Rig();
    const log = rig.topic('table', 20);
    await rig.create();
    log.put('k3', null);
    log.entries = log.entries.flatMap((entry) =>
      entry.offset === 3 ? [] : { ...entry, hasDeleteHorizon: entry.value === null },
    );
    expect(await rig.contents((await rig.create()).manifest, 'table')).toEqual(bytesOf(log));
  });

  it('copies a compacted log again once most of its copy is superseded', async () => {
    const rig = new Rig();
    const log = Object.assign(rig.topic('table'), { compacted: true });
    for (let count = 0; count < 100; count++) log.put('key', `value ${count}`);
    await rig.create();
    log.compact();
    log.fill(1);
    expect(await rig.contents((await rig.create()).manifest, 'table')).toEqual(bytesOf(log));
  });

  it('merges the small chunks of a quiet partition', async () => {
    const rig = new Rig();
    const log = rig.topic('quiet');
    const counts = [];
    for (let round = 0; round <= SMALL_CHUNKS_MAX; round++) {
      log.fill(1);
      counts.push((await rig.create()).manifest.partitions[0]?.chunks.length);
    }
    expect(counts.slice(-2)).toEqual([SMALL_CHUNKS_MAX, 4]);
  });

  it('replaces a missing chunk by itself, and a damaged one with `full` or after verify has found it', async () => {
    const rig = new Rig();
    rig.topic('orders', 50);
    await rig.create();
    const [, , lost = '', damaged = ''] = rig.keys('chunks');
    rig.store.objects.delete(lost);
    rig.store.objects.get(damaged)?.contents.fill(0, 70, 80);
    const problems = async () =>
      (await verifyBackups(await rig.open())).backups.map((backup) => backup.problems.length);
    await rig.create();
    expect(await problems()).toEqual([1, 1]);
    await expect(rig.prune({ keepLast: 1 })).rejects.toThrow('nothing was deleted');
    expect((await rig.create()).readBytes).toBeLessThan(2000);
    expect([rig.keys('damaged'), await problems()]).toEqual([[], [0, 0, 0]]);
    rig.store.objects.get(damaged)?.contents.fill(0, 70, 80);
    await rig.create({ full: true });
    expect(await problems()).toEqual([0, 0, 0, 0]);
  });

  it('builds on an older backup when the newest manifest is damaged', async () => {
    const rig = new Rig();
    rig.topic('orders', 50);
    await rig.create();
    await rig.store.put(`backups/${(await rig.create()).manifest.id}`, Buffer.alloc(0));
    expect((await rig.create()).readBytes).toBe(0);
    expect(rig.notices).toEqual([expect.stringContaining('fails its checksum')]);
  });
});

describe('a backup that does not finish', () => {
  it('is not listed, and the next one continues it even though the log start has moved', async () => {
    const rig = new Rig();
    const log = rig.topic('orders', 200);
    await rig.kill(70);
    expect(await (await rig.open()).ids()).toEqual([]);
    log.trim(5);
    const { manifest, readBytes } = await rig.create();
    expect(readBytes).toBeLessThan(bytesOf(log).length / 3);
    expect(await rig.contents(manifest, 'orders')).toEqual(bytesOf(log));
    expect(rig.keys('partial')).toEqual([]);
  });

  it('saves its progress and frees the lock and the hold when it is interrupted', async () => {
    const rig = new Rig();
    const log = rig.topic('orders', 200);
    let read = 0;
    const run = rig.create({ onProgress: ({ readBytes }) => (read = readBytes), isInterrupted: () => read > 15_000 });
    await expect(run).rejects.toMatchObject({ kind: 'interrupted' });
    expect([rig.outcomes, rig.keys('locks')]).toEqual([['failed'], []]);
    expect((await rig.create()).readBytes).toBeLessThan(bytesOf(log).length - 13_000);
  });

  it('reports a full store, not the failures of its clean-up', async () => {
    const rig = new Rig();
    for (const name of 'abcdef') rig.topic(name).fill(40, name);
    let puts = 0;
    const store = rig.store.view((call, key) => {
      if (call === 'put' && ++puts > 8) throw new BackupError('store', `no space for ${key}`);
    });
    await expect(rig.create({ store })).rejects.toThrow('no space for chunks/');
    expect([rig.outcomes, rig.keys('backups')]).toEqual([['failed'], []]);
  });

  it('refuses a batch that the leader serves damaged', async () => {
    const rig = new Rig();
    rig.topic('orders', 5);
    rig.onRead = (records) => records.fill(1, 70, 75);
    await expect(rig.create()).rejects.toThrow('the batch at offset 0 in partition 0 of orders fails its CRC');
  });
});

it('leaves out a topic that is deleted while it is copied', async () => {
  const rig = new Rig();
  rig.topic('stays', 5);
  rig.topic('goes', 100);
  const { manifest } = await rig.create({ onProgress: ({ readBytes }) => readBytes > 4000 && rig.logs.delete('goes') });
  expect([manifest.partitions.map(({ topic }) => topic), manifest.deletedTopics]).toEqual([['stays'], ['goes']]);
});

it('reports an earlier backup that a wrong clock dated in the future', async () => {
  const rig = new Rig();
  rig.skewMs = 86_400_000;
  const future = await rig.create();
  rig.skewMs = 0;
  expect([future.futureId, (await rig.create()).futureId]).toEqual([null, future.manifest.id]);
});

it('keeps the later backup when its node has a slower clock', async () => {
  const rig = new Rig();
  await rig.create();
  rig.skewMs = -60_000;
  const { manifest } = await rig.create();
  expect((await rig.prune({ keepLast: 1 })).kept).toEqual([manifest.id]);
});

it('keeps to the throttle over all partitions', async () => {
  const rig = new Rig();
  for (const name of 'abcdef') rig.topic(name, 30);
  const { readBytes } = await rig.create({ bytesPerSecond: 2000 });
  expect(readBytes / (rig.world.now() / 1000) / 2000).toBeCloseTo(1, 1);
});

it('refuses the repository of another cluster, and a location with foreign contents', async () => {
  const rig = new Rig();
  await rig.create();
  rig.clusterId = 'cluster-b';
  await expect(rig.create()).rejects.toThrow('holds the backups of cluster cluster-a, but this is cluster cluster-b');
  rig.store.objects.delete('repository.json');
  await expect(rig.create()).rejects.toThrow('but no repository.json');
});

it('encrypts records, metadata and names, and tells a wrong key from a missing one', async () => {
  const rig = new Rig();
  const log = rig.topic('secret-topic', 30);
  rig.encryption = { key: Buffer.alloc(32, 1), cipher: AES_GCM };
  const { manifest } = await rig.create();
  expect(
    [...rig.store.objects].filter(([key, { contents }]) => key.includes('secret') || contents.includes('secret')),
  ).toEqual([]);
  expect(await rig.contents(manifest, 'secret-topic')).toEqual(bytesOf(log));
  await expect(rig.create({ encryption: { key: Buffer.alloc(32, 2), cipher: AES_GCM } })).rejects.toThrow('wrong key');
  await expect(rig.create({ encryption: null })).rejects.toThrow('memory is encrypted');
  const plain = new Rig();
  await plain.create();
  await expect(plain.create({ encryption: rig.encryption })).rejects.toThrow('memory is not encrypted');
});

it.each([1, 2, 3, 4, 5, 6])('keeps every retained backup equal to its cut through random history %i', async (seed) => {
  const [rig, random] = [new Rig(), seededRandom(`history ${seed}`)];
  const expected = new Map<string, unknown>();
  let plain = rig.topic('plain');
  const table = Object.assign(rig.topic('table'), { compacted: true });
  const view = (plainBytes: Buffer, tableBytes: Buffer) => [plainBytes.toString('hex'), stateOf(tableBytes)];
  const backUp = async (work: Promise<unknown>): Promise<void> => {
    await work;
    for (const key of rig.keys('backups'))
      if (!expected.has(key)) expected.set(key, view(bytesOf(plain), bytesOf(table)));
  };
  const steps: (() => unknown)[] = [
    () => plain.fill(random.below(25), `${random.below(1000)}`),
    () =>
      Array.from({ length: random.below(25) }, (_, at) =>
        table.put(`k${random.below(20)}`, at % 3 === 2 ? null : `${table.end}`),
      ),
    () => table.compact(),
    () => plain.trim(plain.start + random.below(plain.end - plain.start + 1)),
    () => Object.assign(plain, { term: plain.term + 1 }).truncate(Math.max(plain.start, plain.end - random.below(12))),
    () => random.below(4) === 0 && (plain = rig.topic('plain')),
    () => backUp(rig.create()),
    () => backUp(rig.kill(3 + random.below(12))),
    () => rig.prune({ keepLast: 2 }),
  ];
  await backUp(rig.create());
  for (let step = 0; step < 120; step++) {
    const at = random.below(steps.length + 2) % steps.length;
    await steps[at]?.();
    for (const key of at < 6 ? [] : rig.keys('backups').slice(-2)) {
      const id = key.slice('backups/'.length);
      expect(view(await rig.contents({ id }, 'plain'), await rig.contents({ id }, 'table'))).toEqual(expected.get(key));
    }
  }
  expect(expected.size).toBeGreaterThan(5);
});
