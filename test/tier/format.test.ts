/** The keys and indexes of a tier, and the comparison of a chunk with a log. */
import { expect, it } from 'vitest';
import { SimCrypto } from '../../chaos/sim/sim-crypto.ts';
import { StoreError } from '../../src/platform/ports/index.ts';
import { firstDifference } from '../../src/tier/engine/trim/compare.ts';
import { Pressure, pressureOf } from '../../src/tier/engine/trim/disk-pressure.ts';
import {
  chunkKey,
  decodeIndex,
  digestOf,
  encodeIndex,
  indexKeys,
  loadIndex,
  parseKey,
} from '../../src/tier/format/index.ts';
import type { RangeIndex } from '../../src/tier/format/index.ts';
import {
  buildBatch,
  emptyBatch,
  GAP_SEQUENCE,
  readBatchHeader,
  stampBatch,
  writeBatchHeader,
} from '../../storage/batch/index.ts';

const place = { tierId: 'tier', partition: 3 };
const digest = 'a'.repeat(64);
const INDEX: RangeIndex = {
  ...place,
  clusterId: 'cluster',
  topic: { id: 'id', name: 't', partitions: 4, replicationFactor: 3, retentionMs: -1, retentionBytes: -1, configs: {} },
  ...{ logStart: 0, uploaderTerm: 2, from: 20, createdMs: 1, uploadedMs: 2, start: 10, end: 30 },
  previous: { end: 10, digest },
  chunks: [10, 20].map((start) => ({ start, end: start + 10, bytes: 100, digest, maxTimestamp: -1 })),
  terms: [{ term: 1, start: 10 }],
  aborted: [{ producerId: 7, firstOffset: 5, markerOffset: 35 }],
  spanning: [{ producerId: 7, producerEpoch: 0, firstOffset: 5, committed: false }],
};

it('keys sort by offset and can be parsed', () => {
  const keys = [9, 10, 2 ** 53 - 1].flatMap((end) => [
    chunkKey(place, { end, digest }),
    ...indexKeys(place, { end, digest }),
  ]);
  expect(keys.toSorted()).toEqual(keys);
  expect(keys.slice(3, 6).map(parseKey)).toEqual(
    ['chunk', 'index', 'index'].map((kind) => ({ ...place, end: 10, digest, kind })),
  );
  expect(['markers/x', `${keys[0]}.tmp`, `x/${keys[0]}`].map(parseKey)).toEqual([null, null, null]);
});

it.each([
  [{ version: 2 }, /version 2, which needs a newer release/],
  [{ chunks: [] }, /out of order/],
  [{ chunks: INDEX.chunks.toReversed() }, /out of order/],
  [{ chunks: [{ ...INDEX.chunks[0], end: 30, bytes: 2 ** 30 }] }, /out of order/],
  [{ previous: { end: 9, digest } }, /out of order/],
  [{ previous: { end: 10, digest: '../x' } }, /invalid field/],
  [{ topic: { ...INDEX.topic, configs: { a: 1 } } }, /invalid field/],
])('refuses invalid index %#', (change, reason) => {
  const decoded = decodeIndex(Buffer.from(JSON.stringify({ version: 1, ...INDEX, ...change })));
  expect(decoded).toEqual({ kind: 'invalid', reason: expect.stringMatching(reason) });
});

it('loads an index from either copy, and does not take a failing store for damage', async () => {
  const [crypto, contents] = [new SimCrypto('format'), encodeIndex(INDEX)];
  const name = { end: 30, digest: await digestOf(crypto, contents) };
  const load = (...copies: (Buffer | StoreError)[]) => {
    const get = async (key: string) => {
      const copy = copies[indexKeys(place, name).indexOf(key)];
      if (copy instanceof StoreError) throw copy;
      return copy;
    };
    return loadIndex({ store: { get }, crypto }, place, name);
  };
  const [missing, damaged] = [new StoreError('missing', 'gone'), contents.subarray(1)];
  expect(await load(missing, contents)).toMatchObject({ kind: 'loaded', index: INDEX });
  expect(await load(damaged, contents)).toMatchObject({ kind: 'loaded', index: INDEX });
  expect(await load(missing, damaged)).toMatchObject({ kind: 'damaged' });
  expect(await load(missing, missing)).toMatchObject({ kind: 'missing' });
  await expect(load(new StoreError('denied', 'no'), contents)).rejects.toThrow('no');
});

function batch(base: number, value = 'v'): Buffer {
  const bytes = Buffer.from(buildBatch({ records: [{ key: null, value: Buffer.from(value), timestamp: 1 }] }));
  stampBatch(bytes, base, 1);
  return bytes;
}

const empty = (base: number, end: number): Buffer => emptyBatch({ base, end }, 1, 1);

function gap(base: number, end: number): Buffer {
  const bytes = empty(base, end);
  writeBatchHeader(bytes, { ...readBatchHeader(bytes), baseSequence: GAP_SEQUENCE });
  return bytes;
}

it.each([
  ['a suffix', 1, [batch(1), empty(2, 4), batch(4)], null],
  ['an empty batch that is split', 0, [batch(0), batch(1), empty(2, 3), empty(3, 4), batch(4)], null],
  ['an accepted gap', 0, [gap(0, 2), empty(2, 4), batch(4)], null],
  ['another value', 0, [batch(0), batch(1, 'w'), empty(2, 4), batch(4)], 1],
  ['a record that the store lacks', 0, [batch(0), batch(1), batch(2), empty(3, 4), batch(4)], 2],
  ['a record that the log lacks', 0, [batch(0), empty(1, 4), batch(4)], 1],
  ['a log that lacks the first record', 0, [batch(1), empty(2, 4), batch(4)], 0],
  ['a log that ends early', 0, [batch(0), batch(1)], 4],
  ['an empty log', 0, [], 0],
])('compares a chunk with %s', (_name, from, local, expected) => {
  const stored = Buffer.concat([batch(0), batch(1), empty(2, 4), batch(4)]);
  expect(firstDifference(stored, Buffer.concat(local), from).next()).toEqual({ done: true, value: expected });
});

it('grades disks by their share and by their free bytes', () => {
  const graded = (totalGib: number, freeGib: number) =>
    pressureOf(totalGib * 2 ** 30, freeGib * 2 ** 30, (freeGib - 0.0625) * 2 ** 30);
  expect([graded(100, 21), graded(100, 20), graded(100, 5), graded(100, 2), graded(4, 0.6), graded(4, 0.05)]).toEqual([
    ...[Pressure.NONE, Pressure.HIGH, Pressure.HIGH],
    ...[Pressure.CRITICAL, Pressure.CRITICAL, Pressure.FULL],
  ]);
});
