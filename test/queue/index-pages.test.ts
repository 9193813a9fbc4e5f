/** What the queue index reads, writes and keeps in memory, counted in pages. */
import { expect, it } from 'vitest';
import { seededRandom } from '../../raft/index.ts';
import { BufferedLine, Decoder, Encoder, Pager, Table } from '../../src/queue/engine/index-store/index.ts';

/** A line on small pages, with a cache of 600 and a checkpoint at 1,000 changed ones. */
function storedLine(isBuffered) {
  const stored = new Map();
  const rig = { pager: null, line: null, transfers: 0, stored };
  const read = (id) => {
    rig.transfers += 1;
    return stored.get(id) ?? null;
  };
  const open = (position, root) => {
    rig.pager = new Pager(read, position, 48);
    rig.pager.limitCache(600);
    rig.line = isBuffered ? new BufferedLine(rig.pager, root) : new Table(rig.pager, 2, root);
  };
  const checkpoint = () => {
    const { position, writes } = rig.pager.checkpoint();
    for (const [id, bytes] of writes) {
      rig.transfers += 1;
      if (bytes === null) stored.delete(id);
      else stored.set(id, bytes);
    }
    rig.pager.written(position);
    return position;
  };
  const restart = () => {
    const { root, savedBuffers } = rig.line;
    open(checkpoint(), root);
    rig.line.loadBuffers(...savedBuffers);
  };
  const put = (row) => {
    rig.line.put(row);
    if (rig.pager.hasDirty(1000)) checkpoint();
  };
  open();
  return Object.assign(rig, { checkpoint, restart, put });
}

it('reads and writes far fewer pages for scattered rows with its buffer', () => {
  const [plain, buffered] = [false, true].map((isBuffered) => {
    const [rig, random] = [storedLine(isBuffered), seededRandom(1)];
    for (let row = 0; row < 50_000; row += 1) {
      if (row === 40_000) rig.transfers = 0;
      rig.put([random.below(2 ** 30), row]);
    }
    return rig.transfers / 10_000;
  });
  expect(buffered).toBeLessThan(plain / 2);
});

it('holds the same rows as a set, through repeats, deletions and restarts, and frees all its pages', () => {
  const [rig, random, rows] = [storedLine(true), seededRandom(2), new Set<number>()];
  let most = 0;
  for (let step = 1; step <= 30_000; step += 1) {
    const value = random.below(40_000);
    if (random.below(5) === 0) {
      rig.line.delete(value >> 2, value & 3);
      rows.delete(value);
    } else {
      rig.put([value >> 2, value & 3]);
      rows.add(value);
    }
    if (step % 3000 === 0) rig.restart();
    most = Math.max(most, rig.line.savedBuffers[0][2]);
  }
  expect(most).toBe(256 * 24);
  const expected = [...rows].sort((left, right) => left - right).flatMap((value) => [value >> 2, value & 3]);
  expect(rig.line.cells().join()).toBe(expected.join());
  rig.line.clear();
  rig.pager.freeDiscarded(Infinity);
  rig.checkpoint();
  expect(rig.stored.size).toBe(0);
});

it('deletes scattered rows with few reads and writes, and finds what is left', () => {
  const [rig, random] = [storedLine(true), seededRandom(3)];
  const rows = Array.from({ length: 40_000 }, (_, row) => [random.below(2 ** 30), row]);
  for (const row of rows) rig.put(row);
  rig.transfers = 0;
  for (const [a, b] of rows.slice(0, 20_000)) {
    rig.line.delete(a, b);
    if (rig.pager.hasDirty(1000)) rig.checkpoint();
  }
  expect(rig.transfers / 20_000).toBeLessThan(1.5);
  for (const row of rows.slice(15_000, 20_000)) rig.put(row);
  rig.restart();
  const left = rows.slice(15_000).sort((one, other) => one[0] - other[0] || one[1] - other[1]);
  expect(rig.line.cells().join()).toBe(left.join());
  for (const [a, b] of rows.slice(15_000)) rig.line.delete(a, b);
  rig.checkpoint();
  expect([rig.line.seek(), rig.stored.size]).toEqual([null, 0]);
});

it('stores cells as the varints of their differences, whatever their size and sign', () => {
  const powers = Array.from({ length: 54 }, (_, bits) => 2 ** bits);
  const sizes = powers.flatMap((power) => [power - 1, power, power + 1]).filter(Number.isSafeInteger);
  const cells = Float64Array.from(sizes.flatMap((size) => [size, 0, 0 - size, 0]));
  const [packed, plain, read] = [new Encoder(), new Encoder(), new Float64Array(cells.length)];
  packed.cells(cells, cells.length, 1);
  for (const [at, cell] of cells.entries()) plain.number(cell - (cells[at - 1] ?? 0));
  new Decoder(plain.finish()).cells(read, cells.length, 1);
  expect([packed.finish(), read]).toEqual([plain.finish(), cells]);
});

it('writes pages as they were at the checkpoint, although they are changed or freed before the write', () => {
  const pager = new Pager(undefined, undefined, 16);
  const table = new Table(pager, 2);
  for (let key = 0; key < 200; key += 1) table.put([key, 0]);
  const [{ position, writes }, { root }, cells] = [pager.checkpoint(), table, table.cells()];
  for (let key = 199; key >= 100; key -= 1) table.delete(key, 0);
  for (let key = 0; key < 50; key += 1) table.put([key, 1]);
  const stored = new Map(writes);
  expect(new Table(new Pager((id) => stored.get(id), position, 16), 2, root).cells()).toEqual(cells);
});

it("gives the node's extra pages out only once", () => {
  const account = { pages: 0, extra: 100 };
  const areFull = [60, 60].map((pages) => {
    const pager = new Pager();
    pager.useAccount(account);
    for (let page = 0; page < pages; page += 1) pager.create(true, 2, []);
    return pager.hasDirty(10);
  });
  expect(areFull).toEqual([false, true]);
});

it('limits the changed pages of a node as well as those of a partition', () => {
  const account = { pages: 0 };
  const pagers = [10, 90, 90, 90].map((pages) => {
    const pager = new Pager();
    pager.useAccount(account);
    for (let page = 0; page < pages; page += 1) pager.create(true, 2, []);
    return pager;
  });
  const areFull = (limit) => pagers.map((pager) => pager.hasDirty(limit));
  expect([areFull(141), areFull(140)]).toEqual([
    [false, false, false, false],
    [true, true, true, true],
  ]);
  pagers[1].checkpoint();
  pagers[2].useAccount();
  expect([account.pages, areFull(140)]).toEqual([100, [false, false, false, false]]);
});
