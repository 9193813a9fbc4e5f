/** Repairs in place on a disk that is in its reserve. */
import { expect, it } from 'vitest';
import { overwriteAtRest, removeAtRest } from '../../chaos/sim/index.ts';
import { Copy, hex, ListedCopy } from './repair-rig.ts';
import { makeBatch } from './store-rig.ts';

const BATCHES = Array.from({ length: 30 }, (_, base) => makeBatch(base, 1, { bytes: 20_000 }));

function leave(copy, bytes) {
  copy.disk.capacityBytes = copy.disk.usedBytes() + bytes;
  return copy.run(copy.store.space.measure());
}

it.each([
  ['listed', ListedCopy, 200_000],
  ['small', ListedCopy, 40_000],
  ['unlisted', Copy, 200_000],
])('a deleted %s segment waits for space, and does not hold up other repairs', async (_, Rig, segmentBytesMax) => {
  const copies = await Rig.many(2, BATCHES, { segmentBytesMax });
  const [copy] = copies;
  copy.limits = { freeBytesMin: 2_000_000 };
  await copy.restart(() => (removeAtRest(copy.disk, copy.segments.toSorted()[0]), copy.flip(BATCHES[15])));
  await leave(copy, 400_000);
  await expect(copy.heal(copies)).rejects.toThrow(/bytes are free/);
  expect(copy.holes).toEqual([[0, segmentBytesMax / 20_000]]);
  await leave(copy, 1_500_000);
  await copy.heal(copies);
  expect(await copy.contents()).toEqual(hex(BATCHES));
});

it('a large batch is overwritten without free space, unless the file may be sparse there', async () => {
  const batches = [0, 1, 2, 3].map((base) => makeBatch(base, 1, { bytes: 100_000 }));
  const copies = await ListedCopy.many(2, batches, { segmentBytesMax: 1_000_000 });
  const [copy] = copies;
  copy.limits = { freeBytesMin: 2_000_000 };
  await copy.restart(() => {
    copy.flip(batches[0]);
    overwriteAtRest(copy.disk, copy.segments[0], 200_000, Buffer.alloc(100_000));
  });
  await leave(copy, 50_000);
  await expect(copy.heal(copies)).rejects.toThrow(/at least 1165536 are needed/);
  expect([copy.holes, copy.store.space.waiting()]).toEqual([[[2, 3]], ['repair']]);
});

it('reports the lack of space for the part of an unlisted hole that a peer has', async () => {
  const batches = [0, 1, 2, 3, 4].map((base) => makeBatch(base, 1, { bytes: 100_000 }));
  const copies = await Copy.many(2, batches, { segmentBytesMax: 1_000_000, indexIntervalBytes: 1_000_000 });
  const [copy, peer] = copies;
  copy.limits = { freeBytesMin: 2_000_000 };
  await peer.restart(() => peer.flip(batches[1]));
  await copy.restart(() => {
    overwriteAtRest(copy.disk, copy.segments[0], 100_000, Buffer.alloc(100));
    overwriteAtRest(copy.disk, copy.segments[0], 301_000, Buffer.alloc(99_000));
  });
  await leave(copy, 50_000);
  await expect(copy.heal(copies)).rejects.toThrow(/at least 1165536 are needed/);
});

it('leaves half of the reserve, also if the disk has filled since it was measured', async () => {
  const copies = await ListedCopy.many(2, BATCHES, { segmentBytesMax: 200_000 });
  const [copy] = copies;
  copy.limits = { freeBytesMin: 2_000_000 };
  await copy.restart(() => removeAtRest(copy.disk, copy.segments.toSorted()[0]));
  await leave(copy, 50_000_000);
  copy.disk.capacityBytes = copy.disk.usedBytes() + 1_100_000;
  await expect(copy.heal(copies)).rejects.toThrow(/at least 1265536 are needed/);
});

it('leaves half of the reserve beside the spare file that the journal makes after a start', async () => {
  const copies = await ListedCopy.many(2, BATCHES.slice(0, 2), { segmentBytesMax: 20_000 });
  const [copy] = copies;
  copy.limits = { freeBytesMin: 2_000_000, journalFileBytes: 500_000 };
  await copy.restart(() => {
    for (const path of copy.disk
      .paths()
      .filter((each) => each.endsWith('.journal'))
      .slice(1))
      removeAtRest(copy.disk, path);
    removeAtRest(copy.disk, copy.segments.toSorted()[0]);
  });
  await leave(copy, 1_500_000);
  await expect(copy.heal(copies)).rejects.toThrow(/at least 1520000 are needed/);
});
