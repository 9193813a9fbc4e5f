/** The owner of deduplication ids against a model, and the parts that it is made of. */
import { expect, it } from 'vitest';
import { seededRandom } from '../../raft/index.ts';
import { DedupeState, readDedupeEvent, RecentIds, writeDedupeEvent } from '../../src/queue/engine/dedupe/index.ts';
import { IdHash } from '../../src/queue/engine/dedupe/id-hash.ts';
import { IdLocator } from '../../src/queue/engine/dedupe/id-locator.ts';
import { IdOwner } from '../../src/queue/engine/dedupe/id-owner.ts';
import { RowReader, RowWriter } from '../../src/queue/engine/dedupe/id-rows.ts';
import { Decoder, Encoder, Pager } from '../../src/queue/engine/index-store/index.ts';

const MINUTE = 60_000;
const hash = new IdHash('topic');

function rowOf(id, time, span, offset, { partition = 0, debounced = false } = {}) {
  const row = { hashA: 0, hashB: 0, hashC: 0, time, span, partition, offset };
  hash.fill(row, Buffer.from(id), 0, Buffer.byteLength(id), debounced);
  return row;
}

function encoded(...rows) {
  const writer = new RowWriter();
  for (const row of rows) writer.add(row);
  return writer.rows;
}

function wordsOf(id) {
  const { hashA, hashB, hashC } = rowOf(id, 0, 0, 0);
  return [hashA, hashB, hashC];
}

/** An owner and its log. `failOver` starts a new one on an index that is rebuilt from the log's start. */
function ownerWithLog() {
  const rig = { log: [], start: 0, replaced: [], owner: null, state: null };
  rig.failOver = (now) => {
    const state = new DedupeState(new Pager(undefined, undefined, 18), 0);
    for (let at = rig.start; at < rig.log.length; at += 1) state.apply(readDedupeEvent(new Decoder(rig.log[at])), at);
    const write = (event) => {
      const encoder = new Encoder();
      writeDedupeEvent(encoder, event);
      state.apply(event, rig.log.push(encoder.finish()) - 1);
    };
    rig.state = state;
    rig.owner = new IdOwner(state.ids, { write, onReplaced: (...place) => rig.replaced.push(place) });
    while (!rig.owner.isLoaded) rig.owner.load(now);
  };
  rig.failOver(0);
  return rig;
}

it('hashes ids as the stored rows expect', () => {
  expect(['a', 'welcome-7', 'four'].map(wordsOf)).toEqual([
    [681_934_097, 562_551_737, 1_036_482_960],
    [823_116_866, 976_048_090, 472_913_990],
    [29_949_362, 405_888_201, 41_691_256],
  ]);
  const words = Array.from({ length: 2000 }, (_, index) => wordsOf(`job-${index}`));
  expect(new Set([...words.flat(), ...wordsOf('job-1\0')]).size).toBe(6003);
});

it('encodes numbers of every size and sign as varints', () => {
  const numbers = [0, 6, 7, 13, 30, 31, 32, 52].flatMap((bits) => [
    2 ** bits - 1,
    2 ** bits,
    -(2 ** bits),
    -(2 ** bits) - 1,
  ]);
  const encoder = new Encoder();
  encoder.numbers(numbers);
  expect(new Decoder(encoder.finish()).numbers()).toEqual(numbers);
});

it('reads and finds rows in concatenated lists, and stores a following message in 13 bytes', () => {
  const [time, offset] = [1.8e12, 2 ** 40];
  const rows = [
    ...['a', 'b', 'c'].map((id, at) => rowOf(id, time, 5, offset + at)),
    rowOf('d', time, 5, offset + 4),
    rowOf('e', time, 6, offset + 5),
    rowOf('f', time + 1, 6, offset + 6),
    ...['g', 'h', 'b'].map((id, at) => rowOf(id, time + 1, 6, offset + 7 + at, { partition: 1 })),
  ];
  const bytes = Buffer.concat([encoded(...rows.slice(0, 7)), encoded(...rows.slice(7))]);
  const reader = new RowReader(bytes);
  for (const row of rows) {
    expect([reader.next(), reader]).toMatchObject([true, row]);
    expect(RowReader.find(bytes, row, reader.position + 1)).toMatchObject({ ...row, position: reader.position });
  }
  expect([reader.next(), RowReader.find(bytes, rowOf('i', time, 5, offset))]).toEqual([false, null]);
  expect(RowReader.find(bytes, rows[1])).toMatchObject(rows[8]);
  expect(encoded(rows[0], rows[1]).length - encoded(rows[0]).length).toBe(13);
});

it('drops written chunks from the cache, and keeps the rows that were added during the write', () => {
  const disk = new Map();
  const pager = new Pager((id) => disk.get(id) ?? null);
  const { ids } = new DedupeState(pager, 0);
  const [a, b, c] = ['a', 'b', 'c'].map((id, at) => encoded(rowOf(id, 1, 1, at)));
  ids.append(0, a, 0);
  ids.append(1, b, 0);
  const { position, writes } = pager.checkpoint();
  ids.append(1, c, 0);
  for (const [id, bytes] of writes) disk.set(id, bytes);
  pager.written(position);
  // The directory, and the last chunk.
  expect(pager.cachedPages).toBe(2);
  expect([ids.rows(0), ids.rows(1)]).toEqual([a, Buffer.concat([b, c])]);
});

it('locates every id of the kept chunks, and frees the others', () => {
  const [locator, random] = [new IdLocator(), seededRandom(1)];
  const first = 2 ** 24 - 100;
  const ids = Array.from({ length: 20_000 }, (_, at) => [
    random.below(2 ** 30),
    random.below(2 ** 30),
    first + (at >> 6),
  ]);
  for (const [a, b, chunk] of ids) locator.put(a, b, chunk, -1);
  locator.dropBelow(first + 50);
  for (let step = 0; step < 16; step += 1) locator.shrink();
  const found = ids.filter(([a, b, chunk]) => locator.chunks(a, b).includes(chunk));
  expect([found.length, found[0], locator.size]).toEqual([16_800, ids[3200], 16_800]);
});

it.each([1, 2, 3])('answers as a map of windows does, across sweeps, reclaim and failover (seed %i)', (seed) => {
  const [rig, random, model] = [ownerWithLog(), seededRandom(seed), new Map()];
  let [now, offset] = [0, 0];
  for (let step = 0; step < 600; step += 1) {
    now += random.below(20_000);
    const [rows, expected] = [[], []];
    for (let left = random.below(12); left > 0; left -= 1, offset += 1) {
      const [id, span] = [
        `id-${random.below(400)}`,
        random.below(30) === 0 ? 600 * MINUTE : random.below(3 * MINUTE) + 1,
      ];
      rows.push(rowOf(id, now, span, offset));
      if (model.get(id)?.end > now) expected.push(offset, 0, model.get(id).offset);
      else model.set(id, { end: now + span, offset });
    }
    expect(rig.owner.claim(encoded(...rows))).toEqual(expected);
    if (random.below(10) === 0) rig.failOver(now);
    expect(rig.owner.claim(encoded(...rows))).toEqual(expected);
    while (rig.owner.sweep(now, true) === 'more');
    if (random.below(40) > 0) continue;
    const end = rig.start + random.below(rig.log.length - rig.start);
    while (rig.state.ids.chunk()?.location < end) rig.owner.repeat(end, now);
    rig.start = end;
  }
  const { ids } = rig.state;
  expect(ids.chunkRows * (ids.tail - ids.chunk().number - 5)).toBeLessThanOrEqual(2 * rig.owner.count);
  while (rig.owner.sweep(now + 700 * MINUTE, true) === 'more');
  expect([rig.owner.count, ids.chunk()]).toEqual([0, null]);
});

it('lets a late claim through unless its window overlaps, and never lets two debounced messages replace each other', () => {
  const { owner, replaced, failOver } = ownerWithLog();
  expect(owner.claim(encoded(rowOf('a', 1000, 100, 5)))).toEqual([]);
  expect(
    owner.claim(encoded(rowOf('a', 900, 100, 1, { partition: 1 }), rowOf('a', 901, 100, 2, { partition: 1 }))),
  ).toEqual([2, 0, 5]);
  const [first, second] = [1, 2].map((partition) => rowOf('a', 1000, 100, 7, { partition, debounced: true }));
  expect(owner.claim(encoded(first, second, first, second))).toEqual([]);
  expect(replaced).toEqual([[1, 7]]);
  failOver(1050);
  expect(replaced.slice(1)).toEqual([[1, 7]]);
});

it('tells ids that are not text apart in a temporary queue', () => {
  const ids = new RecentIds();
  const claim = (byte, offset) => ids.claim([{ key: 'flotilla-dedupe-id', value: Uint8Array.of(byte) }], offset, 0);
  expect([200, 201, 200].map(claim)).toEqual([null, null, 'duplicate']);
});
