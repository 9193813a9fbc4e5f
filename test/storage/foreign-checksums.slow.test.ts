/** A `.checksums` file that was not written for this version of this segment, alone or with its `.log`. */
import { describe, expect, it, vi } from 'vitest';
import { overwriteAtRest, removeAtRest } from '../../chaos/sim/disk-damage.ts';
import { byteCount, offset, present } from '../../raft/index.ts';
import { ChecksumBlocks, ENTRY_BYTES } from '../../storage/unlisted/checksum-entries.ts';
import { keyed, records } from './keyed-batches.ts';
import { Copy, healAll, hex } from './repair-rig.ts';

const KEYS = 'abcodeabcdefg'.split('');
const batchesOf = (value: string) => KEYS.map((key, index) => keyed(index, `${key}=${value}${index % 10}`));
const BATCHES = batchesOf('own');
const SETTINGS = { compact: true, indexIntervalBytes: 1e6, segmentBytesMax: 800 };
const PAIR = ['log', 'checksums'];

const pathOf = (copy: Copy, kind: string) => copy.segments[0].replace(/log$/, kind);
const bytesOf = (copy: Copy, kind: string) => Buffer.from(present(copy.disk.cachedBytes(pathOf(copy, kind)), kind));
const compact = (copy: Copy) => copy.run(copy.log.compact(1e4, copy.log.logEnd, []));

/** Saves files of the first segment. The result puts them over those of a copy, as `cp` does. */
async function saved(source: Copy, kinds: readonly string[]): Promise<(copy: Copy) => void> {
  await source.restart();
  const files = kinds.map((kind) => [kind, bytesOf(source, kind)] as const);
  return (copy) => {
    for (const [kind, bytes] of files) {
      copy.disk.truncateAtRest(pathOf(copy, kind), 0);
      overwriteAtRest(copy.disk, pathOf(copy, kind), 0, bytes);
    }
  };
}

async function foreign(kinds: readonly string[], batches = batchesOf('bad')): Promise<(copy: Copy) => void> {
  const [other] = await Copy.many(1, batches, SETTINGS, 2);
  return saved(other, kinds);
}

/** The first segment has been read, and the cache has dropped its checksums since. */
async function forgetChecksums(copy: Copy): Promise<void> {
  await copy.contents();
  copy.log.set.segments[0].checksums.dropCache();
}

function readFirst(copy: Copy): Promise<unknown> {
  const limit = { end: copy.log.logEnd, bytesMax: byteCount(100), atLeastOne: true, failsAtHole: true };
  return copy.run(Promise.resolve(copy.log.read(offset(0), limit)));
}

describe.each([false, true])('compact: %s', (isCompacted) => {
  const settings = { ...SETTINGS, compact: isCompacted };

  describe.each([
    ['as long', batchesOf('bad')],
    ['longer', batchesOf('bad, and longer')],
    ['shorter', batchesOf('bad').slice(0, 4)],
  ])("another log's pair of files that is %s", (_, batches) => {
    it.each(['stopped', 'running', 'reading'])('is neither served nor donated (%s)', async (state) => {
      const [copy, damaged, good] = await Copy.many(3, BATCHES, settings);
      const put = await foreign(PAIR, batches);
      await copy.restart(() => state === 'stopped' && put(copy));
      if (state === 'running') await forgetChecksums(copy);
      if (state === 'reading') await copy.contents();
      if (state !== 'stopped') put(copy);
      await expect(readFirst(copy)).rejects.toThrow('are damaged');
      damaged.flip(BATCHES[2]);
      await healAll([damaged, copy]);
      expect(damaged.holes).toEqual([[2, 3]]);
      await healAll([damaged, copy, good]);
      for (const each of [copy, damaged]) expect(await each.contents()).toEqual(hex(BATCHES));
    });
  });

  it.each([
    ['has gaps', [0, 2, 3, 5].map((base) => keyed(base, `k${base}=bad`)), null],
    ['is damaged at its start', batchesOf('bad'), 0],
    ['is damaged further on', batchesOf('bad'), 3],
  ])("another log's pair of files that %s is replaced whole", async (_, batches, damaged) => {
    const [copy, good] = await Copy.many(2, BATCHES, settings);
    const [other] = await Copy.many(1, batches, SETTINGS, 2);
    await other.restart();
    if (damaged !== null) other.flip(batches[damaged]);
    const put = await saved(other, PAIR);
    await copy.restart(() => put(copy));
    await healAll([copy, good]);
    expect(await copy.contents()).toEqual(hex(BATCHES));
  });

  it("another replica's checksums do not widen the hole of a damaged last header", async () => {
    const [copy, peer] = await Copy.many(2, BATCHES, settings);
    const put = await saved(peer, ['checksums']);
    const { end } = copy.log.set.segments[0];
    await copy.restart(() => put(copy));
    copy.flip(BATCHES[end - 1], 18);
    await copy.verify();
    expect(copy.holes).toEqual([[end - 1, end]]);
  });

  it.each(['file', 'sector'])("another log's %s of checksums condemns nothing", async (part) => {
    const [copy, damaged] = await Copy.many(2, BATCHES, settings);
    const put = await foreign(['checksums']);
    await copy.restart(() => {
      const rest = bytesOf(copy, 'checksums').subarray(4 * ENTRY_BYTES);
      put(copy);
      if (part === 'sector') overwriteAtRest(copy.disk, pathOf(copy, 'checksums'), 4 * ENTRY_BYTES, rest);
    });
    await copy.verify();
    expect(copy.holes).toEqual([]);
    damaged.flip(BATCHES[2]);
    await damaged.heal([copy]);
    expect(await damaged.contents()).toEqual(hex(BATCHES));
  });

  it("another replica's pair of files is served", async () => {
    const [copy, peer] = await Copy.many(2, BATCHES, settings);
    const put = await saved(peer, PAIR);
    await copy.restart(() => put(copy));
    await copy.verify();
    expect(await copy.contents()).toEqual(hex(BATCHES));
  });
});

describe('after a compaction that has changed batches', () => {
  const batches = KEYS.map((key, index) => keyed(2 * index, `${key}=1`, `only${index}=1`));

  it.each(['its own', "another replica's"])('%s earlier checksums condemn nothing', async (whose) => {
    const [copy, peer] = await Copy.many(2, batches, SETTINGS);
    const put = await saved(whose === 'its own' ? copy : peer, ['checksums']);
    await compact(copy);
    const expected = await records(copy, copy.log);
    await copy.restart(() => put(copy));
    await copy.verify();
    expect(copy.holes).toEqual([]);
    expect(await records(copy, copy.log)).toEqual(expected);
  });

  it('the earlier pair of files is not served', async () => {
    const [copy] = await Copy.many(1, batches, SETTINGS);
    const put = await saved(copy, PAIR);
    await compact(copy);
    await copy.restart(() => put(copy));
    await expect(readFirst(copy)).rejects.toThrow('are damaged');
  });
});

it.each([10, 300])('the pair of files from before a repair fills its hole (last value: %i bytes)', async (bytes) => {
  const batches = [...BATCHES.slice(0, 9), keyed(9, `last=${'x'.repeat(bytes)}`)];
  const [copy, peer] = await Copy.many(2, batches, { compact: false, indexIntervalBytes: 1e6 });
  const put = await saved(copy, PAIR);
  await peer.restart();
  for (const each of [copy, peer])
    for (const index of [1, 3, 5]) {
      const { path, at } = each.find(batches[index]);
      overwriteAtRest(each.disk, path, at, Buffer.alloc(batches[index].bytes.length, 7));
    }
  await copy.verify();
  await copy.run(copy.log.integrity.salvage());
  expect(bytesOf(copy, 'log').length).toBeGreaterThan(Buffer.concat(batches.map((each) => each.bytes)).length);
  await copy.restart(() => put(copy));
  await healAll([copy, peer]);
  expect([copy.holes, peer.holes]).toEqual([[], []]);
  expect(await peer.contents()).toEqual(hex(batches));
});

describe('a file from before the repair of a compacted log, with a batch that no replica has', () => {
  const batches = [0, 1, 2, 5, 6, 7, 8, 9].map((base) => keyed(base, `k${base}=1`));

  /** The hole takes in the gap after the lost batch. */
  async function restored(kinds: readonly string[]) {
    const [copy, peer] = await Copy.many(2, batches, { compact: true, indexIntervalBytes: 1e6 });
    const put = await saved(copy, kinds);
    await peer.restart();
    for (const each of [copy, peer]) each.flip(batches[2]);
    copy.flip(batches[5]);
    await healAll([copy, peer]);
    expect(copy.holes).toEqual([[2, 5]]);
    await copy.restart(() => put(copy));
    await healAll([copy, peer]);
    return [copy, peer];
  }

  it('fills the hole', async () => {
    for (const each of await restored(['log'])) {
      expect(each.holes).toEqual([]);
      expect(await each.contents()).toEqual(hex(batches));
    }
  });

  it('is quarantined if it came with its checksums, and then fills the hole alone', async () => {
    const [copy, peer] = await restored(PAIR);
    const kept = copy.disk.paths().filter((path) => path.includes('@quarantine'));
    const bytes = Buffer.concat(batches.map((each) => each.bytes));
    expect(kept.map((path) => Buffer.from(copy.disk.cachedBytes(path)))).toEqual([bytes]);
    await copy.restart(() => {
      copy.disk.truncateAtRest(pathOf(copy, 'log'), 0);
      overwriteAtRest(copy.disk, pathOf(copy, 'log'), 0, bytes);
    });
    await healAll([copy, peer]);
    expect(await peer.contents()).toEqual(hex(batches));
  });
});

it.each(['a hole remains', 'its loss is accepted'])(
  'a longer file from before a compaction is quarantined if %s',
  async (outcome) => {
    const batches = [...'aaaaaaabcdefg'].map((key, base) => keyed(base, `${key}=${base % 10}`));
    const [copy, peer] = await Copy.many(2, batches, SETTINGS);
    const put = await saved(copy, ['log']);
    const before = bytesOf(copy, 'log');
    for (const each of [copy, peer]) {
      await compact(each);
      await each.restart();
      each.flip(batches[7]);
    }
    await copy.restart(() => put(copy));
    if (outcome === 'a hole remains') await healAll([copy, peer]);
    else {
      await copy.verify();
      const { base, end } = copy.log.set.segments[0];
      await copy.run(copy.log.integrity.replace({ base, end }, []));
    }
    expect(copy.holes).toEqual(outcome === 'a hole remains' ? [[7, 8]] : []);
    const kept = copy.disk.paths().filter((path) => path.includes('@quarantine'));
    expect(kept.map((path) => Buffer.from(copy.disk.cachedBytes(path)))).toEqual([before]);
  },
);

it('a longer file is quarantined once if a loss is accepted beside another hole', async () => {
  const [copy] = await Copy.many(1, BATCHES, SETTINGS);
  for (const index of [2, 6]) copy.flip(BATCHES[index]);
  await copy.restart(() =>
    overwriteAtRest(copy.disk, pathOf(copy, 'log'), bytesOf(copy, 'log').length, Buffer.alloc(100, 7)),
  );
  const before = bytesOf(copy, 'log');
  await copy.verify();
  await copy.run(copy.log.integrity.replace({ base: offset(2), end: offset(3) }, []));
  expect(copy.holes).toEqual([[6, 7]]);
  const kept = copy.disk.paths().filter((path) => path.includes('@quarantine'));
  expect(kept.map((path) => Buffer.from(copy.disk.cachedBytes(path)))).toEqual([before]);
});

it("another replica's checksums are not compared with each batch one by one", async () => {
  const batches = Array.from({ length: 1500 }, (_, base) => keyed(base, `k=${base}`));
  const [copy, peer] = await Copy.many(2, batches, { segmentBytesMax: 1e9 });
  const put = await saved(peer, ['checksums']);
  await copy.restart(() => put(copy));
  const { fields } = ChecksumBlocks.prototype;
  let reads = 0;
  const counting = { get: (block, key) => ((reads += 1), block[key]) };
  const spy = vi.spyOn(ChecksumBlocks.prototype, 'fields').mockImplementation(async function (...args) {
    return new Proxy(await fields.apply(this, args), counting);
  });
  await copy.verify();
  spy.mockRestore();
  expect(copy.holes).toEqual([]);
  expect(reads).toBeGreaterThan(0);
  expect(reads / batches.length).toBeLessThan(50);
});

it("another log's pair of files stops the cleaner of a running node", async () => {
  const [copy] = await Copy.many(1, BATCHES, SETTINGS);
  const put = await foreign(PAIR);
  await copy.restart();
  await forgetChecksums(copy);
  put(copy);
  await compact(copy);
  expect(copy.holes[0]?.[0]).toBe(0);
});

it('names the checksums if only they disagree, and reads them again at a repair', async () => {
  const [copy] = await Copy.many(1, BATCHES, SETTINGS);
  await copy.restart();
  const { path, at } = present(copy.find(BATCHES[4]), 'the batch');
  overwriteAtRest(copy.disk, path, at, batchesOf('bad')[4].bytes);
  await copy.verify();
  expect(copy.log.integrity.holes[0].reason).toContain('00000000000000000000.checksums');
  removeAtRest(copy.disk, pathOf(copy, 'checksums'));
  await copy.heal([]);
  expect(copy.holes).toEqual([]);
});
