/** A batch with the sequences of a stored one is a retry only if its records are the same. */
import { expect, it, vi } from 'vitest';
import { ProducerState } from '../../src/partition/producers/producer-state.ts';
import { buildBatch, compressedBatch, readBatchHeader } from '../../storage/batch/index.ts';
import { PartitionRig, WALL } from './partition-rig.ts';

function batch(sequence: number, values: readonly string[], options = {}, record = {}): Buffer {
  const records = values.map((value) => ({ key: null, value: Buffer.from(value), timestamp: WALL, ...record }));
  return Buffer.from(buildBatch({ records, producer: { id: 7, epoch: 0, baseSequence: sequence }, ...options }));
}

/** Sends them all before any is answered, and returns their offsets or refusals. */
async function send(rig: PartitionRig, batches: readonly Buffer[], node = 1) {
  const sent = batches.map((each) => rig.produce(each, 'all', node));
  await rig.clock.advance(100);
  return sent.map(({ outcome }) => outcome.base ?? outcome.kind);
}

function replaceReads(rig: PartitionRig, replace) {
  const { log } = rig.at(1);
  const read = log.read.bind(log);
  vi.spyOn(log, 'read').mockImplementation((from, limit) =>
    limit.bytesMax === 1 ? replace(read(from, limit)) : read(from, limit),
  );
}

it.each([
  ['value', batch(0, ['a', 'x']), 2],
  ['key', batch(0, ['a', 'b'], {}, { key: Buffer.from('k') }), 2],
  ['time and codec', batch(0, ['a', 'b'], { compression: 'gzip' }, { timestamp: WALL + 5000 }), 0],
])('with another %s', async (_difference, second, base) => {
  const rig = await new PartitionRig().lead();
  expect(await send(rig, [batch(0, ['a', 'b']), Buffer.from(second), Buffer.from(second)])).toEqual([0, base, base]);
});

it.each([
  ['', 'app', 0],
  ['app', 'app app', 0],
  ['app', '', 1],
  ['app', 'other', 1],
  ['app', 'other app', 1],
])('with the headers [%s], then [%s]', async (first, second, base) => {
  const rig = await new PartitionRig().lead();
  const headersOf = (keys: string) => keys.split(' ').flatMap((key) => (key === '' ? [] : { key, value: null }));
  const [one, other] = [first, second].map((keys) => batch(0, ['a'], {}, { headers: headersOf(keys) }));
  expect(await send(rig, [one, other])).toEqual([0, base]);
});

it('gives a new leader and a snapshot the same state, in which both batches can be retried', async () => {
  const rig = await new PartitionRig().lead();
  expect(await send(rig, [batch(0, ['a']), batch(1, ['b']), batch(0, ['c'])])).toEqual([0, 1, 2]);
  const restored = new ProducerState();
  restored.restore(rig.partition(1).producers.state.encode(), 0);
  expect(restored.describe()).toEqual(rig.partition(2).producers.state.describe());
  rig.assign(2, 2);
  await rig.clock.advance(100);
  const next = [batch(0, ['c']), batch(0, ['a']), batch(1, ['b']), batch(2, ['d']), batch(4, ['gap'])];
  expect(await send(rig, next, 2)).toEqual([2, 0, 1, 3, 'out-of-order-sequence']);
});

it('keeps the order of a producer while it reads the disk', async () => {
  const rig = await new PartitionRig().lead();
  await send(rig, [batch(0, ['a'])]);
  replaceReads(rig, (run) => Promise.resolve(run));
  expect(await send(rig, [batch(0, ['b']), batch(0, ['b']), batch(1, ['c'])])).toEqual([1, 1, 2]);
});

it('refuses a batch if the log cannot be read', async () => {
  const rig = await new PartitionRig().lead();
  await send(rig, [batch(0, ['a'])]);
  replaceReads(rig, () => Promise.reject(new Error('EIO')));
  expect(await send(rig, [batch(0, ['b'])])).toEqual(['storage']);
});

it('counts records that compaction has removed as equal', async () => {
  const rig = await new PartitionRig().lead();
  await send(rig, [batch(0, ['a', 'b'])]);
  replaceReads(rig, ({ buffers, positions }) => {
    const header = { ...readBatchHeader(Buffer.concat(buffers)), recordCount: 1 };
    const left = compressedBatch(header, batch(0, ['a']).subarray(61));
    return { buffers: [left], positions: [{ ...positions[0], bytes: left.length }] };
  });
  expect(await send(rig, [batch(0, ['a', 'x']), batch(0, ['x', 'b'])])).toEqual([0, 2]);
});
