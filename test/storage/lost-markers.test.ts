/** One replica has compacted away an aborted transaction and is damaged. The other still has it, and has lost its marker. */
import { describe, expect, it } from 'vitest';
import { overwriteAtRest, removeAtRest } from '../../chaos/sim/disk-damage.ts';
import { buildControlBatch, markerBody } from '../../storage/batch/control-batch.ts';
import { buildBatch, readBatchHeader, stampBatch } from '../../storage/batch/index.ts';
import { scanSegmentBytes } from '../../storage/segment/batch-scan.ts';
import { contentOf, keyed } from './keyed-batches.ts';
import { healAll, ListedCopy } from './repair-rig.ts';

const PRODUCER = { id: 1, epoch: 0 };

function stored(base, built) {
  const bytes = Buffer.from(built);
  stampBatch(bytes, base, 1);
  return { bytes, position: { base, end: base + 1, term: 1, bytes: bytes.length, control: null } };
}

function transactional(base, baseSequence, key, value) {
  const records = [{ key: Buffer.from(key), value: value && Buffer.from(value), timestamp: 1000 + base }];
  return stored(base, buildBatch({ records, transactional: true, producer: { ...PRODUCER, baseSequence } }));
}

const marker = (base, type) =>
  stored(base, buildControlBatch({ type, body: markerBody(0), timestamp: 1000 + base, producer: PRODUCER }));

function destroy({ disk, segments }, ...bases) {
  const [path] = segments.toSorted();
  for (const { header, position } of scanSegmentBytes(Buffer.from(disk.cachedBytes(path))).batches)
    if (bases.includes(header.base)) overwriteAtRest(disk, path, position, Buffer.alloc(header.bytes));
}

/** What a reader of committed records gets. */
async function committed(copy) {
  const [visible, open] = [[], []];
  for (const { bytes } of await copy.readAll(copy.log)) {
    const header = readBatchHeader(bytes);
    if (!header.control) (header.transactional ? open : visible).push(...contentOf(bytes));
    else if (header.baseOffset === 5) open.length = 0;
    else visible.push(...open.splice(0));
  }
  return [...visible, ...open.map((record) => `open ${record}`)];
}

async function replicas(value, destroyed) {
  const batches = [
    keyed(0, 'live=1', 'x=1'),
    transactional(2, 0, 'live', value),
    keyed(3, 'a=1'),
    keyed(4, 'b=1'),
    marker(5, 'abort'),
    keyed(6, 'x=3'),
    transactional(7, 1, 'next', '1'),
    marker(8, 'commit'),
    keyed(9, `last=${'v'.repeat(300)}`),
  ];
  const segmentBytesMax = batches.slice(0, -1).reduce((sum, { bytes }) => sum + bytes.length, 0);
  const copies = await ListedCopy.many(2, batches, { compact: true, segmentBytesMax });
  const [compacted, other] = copies;
  const aborted = [{ producerId: 1, firstOffset: 2, markerOffset: 5 }];
  for (const now of [1e4, 1e12, 2e12]) await compacted.run(compacted.log.compact(now, compacted.log.logEnd, aborted));
  await compacted.restart(() => destroy(compacted, ...destroyed));
  await other.restart(() => destroy(other, 5));
  return copies;
}

describe.each([
  ['before it', [0]],
  ['around it', [0, 3]],
])('with the hole %s', (_, destroyed) => {
  it.each([
    ['value', '2', false],
    ['value', '2', true],
    ['tombstone', null, false],
    ['tombstone', null, true],
  ])('an aborted %s (%s) stays invisible (the other replica repairs first: %s)', async (_kind, value, isReversed) => {
    const copies = await replicas(value, destroyed);
    await healAll(isReversed ? copies.toReversed() : copies);
    for (const copy of copies) {
      expect(copy.holes).toEqual([]);
      const found = (await committed(copy)).filter((record) => !record.includes('x='));
      expect(found.map((record) => record.slice(0, 8))).toEqual(['0:live=1', '3:a=1', '4:b=1', '7:next=1', '9:last=v']);
    }
  });
});

it('both replicas keep their holes if no list shows that the batch was dropped', async () => {
  const copies = await replicas('2', [0, 3]);
  const [compacted, other] = copies;
  await compacted.restart(() =>
    removeAtRest(compacted.disk, compacted.segments.toSorted()[0].replace(/log$/, 'batches')),
  );
  await healAll(copies);
  expect([compacted.holes[0][0], other.holes]).toEqual([0, [[5, 6]]]);
});
