/** The owner of deduplication ids against a model, and the parts that it is made of. */
import { expect, it } from 'vitest';
import { seededRandom } from '../../raft/index.ts';
import { DedupeState, readDedupeEvent, RecentIds, writeDedupeEvent } from '../../src/queue/dedupe/index.ts';
import { IdHash } from '../../src/queue/dedupe/id-hash.ts';
import { IdLocator } from '../../src/queue/dedupe/id-locator.ts';
import { IdOwner } from '../../src/queue/dedupe/id-owner.ts';
import { Decoder, Encoder, Pager } from '../../src/queue/index-store/index.ts';

const MINUTE = 60_000;
const hash = new IdHash('topic');

function rowOf(id, time, span, offset, { partition = 0, debounced = false } = {}) {
  const row = [];
  hash.append(Buffer.from(id), 0, Buffer.byteLength(id), debounced, row);
  return [...row, time, span, partition, offset];
}

/** An owner and its log. `failOver` starts a new one on an index that is rebuilt from the log's start. */
function ownerWithLog() {
  const rig = { log: [], start: 0, replaced: [], owner: null, state: null };
  rig.failOver = (now) => {
    const state = new DedupeState(new Pager(undefined, undefined, 48), 0);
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
  expect(['a', 'welcome-7', 'four'].map((id) => rowOf(id, 0, 0, 0).slice(0, 3))).toEqual([
    [681_934_097, 562_551_737, 1_036_482_960],
    [823_116_866, 976_048_090, 472_913_990],
    [29_949_362, 405_888_201, 41_691_256],
  ]);
  const words = Array.from({ length: 2000 }, (_, index) => rowOf(`job-${index}`, 0, 0, 0).slice(0, 3));
  expect(new Set([...words.flat(), ...rowOf('job-1\0', 0, 0, 0).slice(0, 3)]).size).toBe(6003);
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
      rows.push(...rowOf(id, now, span, offset));
      if (model.get(id)?.end > now) expected.push(offset, 0, model.get(id).offset);
      else model.set(id, { end: now + span, offset });
    }
    expect(rig.owner.claim(rows)).toEqual(expected);
    if (random.below(10) === 0) rig.failOver(now);
    expect(rig.owner.claim(rows)).toEqual(expected);
    while (rig.owner.sweep(now, true) === 'more');
    if (random.below(40) > 0) continue;
    const end = rig.start + random.below(rig.log.length - rig.start);
    while (rig.state.ids.chunk()?.location < end) rig.owner.repeat(end, now);
    rig.start = end;
  }
  const { ids } = rig.state;
  expect(6 * (ids.tail - ids.chunk().number)).toBeLessThanOrEqual(2 * rig.owner.count + 30);
  while (rig.owner.sweep(now + 700 * MINUTE, true) === 'more');
  expect([rig.owner.count, ids.chunk()]).toEqual([0, null]);
});

it('lets a late claim through unless its window overlaps, and never lets two debounced messages replace each other', () => {
  const { owner, replaced, failOver } = ownerWithLog();
  expect(owner.claim(rowOf('a', 1000, 100, 5))).toEqual([]);
  expect(
    owner.claim([...rowOf('a', 900, 100, 1, { partition: 1 }), ...rowOf('a', 901, 100, 2, { partition: 1 })]),
  ).toEqual([2, 0, 5]);
  const [first, second] = [1, 2].map((partition) => rowOf('a', 1000, 100, 7, { partition, debounced: true }));
  expect(owner.claim([...first, ...second, ...first, ...second])).toEqual([]);
  expect(replaced).toEqual([[1, 7]]);
  failOver(1050);
  expect(replaced.slice(1)).toEqual([[1, 7]]);
});

it('tells ids that are not text apart in a temporary queue', () => {
  const ids = new RecentIds();
  const claim = (byte, offset) => ids.claim([{ key: 'flotilla-dedupe-id', value: Uint8Array.of(byte) }], offset, 0);
  expect([200, 201, 200].map(claim)).toEqual([null, null, 'duplicate']);
});
