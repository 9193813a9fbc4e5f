/** The account of deliveries, the blocks of large batches, and what a held message keeps alive. */
import { expect, it } from 'vitest';
import { BatchMap } from '../../src/queue/engine/partition/batch-map.ts';
import { DeliveryMemory } from '../../src/queue/engine/partition/delivery-memory.ts';
import { HeldMessages } from '../../src/queue/engine/partition/held-messages.ts';
import { MessageBatch } from '../../src/queue/engine/partition/message-batch.ts';
import { buildBatch } from '../../storage/batch/index.ts';
import { TestClock } from '../coordinators/groups/test-clock.ts';

const MIB = 1 << 20;

function account(queued = 0) {
  const [clock, responses, granted] = [
    new TestClock(),
    {
      max: 32 * MIB,
      queued,
      get crowded() {
        return this.queued;
      },
      reserved: 0,
    },
    [],
  ];
  const memory = new DeliveryMemory(clock, () => responses);
  const ask = (name, size, most = size) => memory.request(size, size, most, () => granted.push(name));
  return { clock, responses, memory, granted, ask };
}

it('serves requests in order, with shares that let all who wait go on', () => {
  const { responses, memory, granted, ask } = account();
  const first = ask('first', 100, Infinity);
  const waiting = Array.from({ length: 50 }, (_, index) => ask(index, 100, Infinity));
  expect([responses.reserved, memory.waiting]).toEqual([8 * MIB, 50]);
  first.release();
  expect(granted).toEqual(waiting.map((_, index) => index));
  expect(responses.reserved).toBeLessThanOrEqual(8 * MIB + 100);
  for (const each of waiting) each.release();
  expect(responses.reserved).toBe(0);
});

it('serves small messages beside a large one, and while the sockets are full', () => {
  const { ask } = account(100 * MIB);
  const stages = [ask('a', 50 * MIB), ask('b', 15 * MIB), ask('c', 100)].map(({ stage }) => stage);
  expect(stages).toEqual(['granted', 'waiting', 'granted']);
});

it.each([
  ['a commit', () => undefined, ['next'], 100],
  ['a peer', (held) => held.onLoaded(8 * MIB), ['next'], 8 * MIB + 100],
  ['the disk', (held) => held.startReading(), [], 8 * MIB],
])('when a holder waits for %s', async (_name, advance, expected, reserved) => {
  const { clock, responses, granted, ask } = account();
  const held = ask('held', 100, Infinity);
  advance(held);
  const next = ask('next', 100);
  await clock.advance(700);
  expect([granted, responses.reserved]).toEqual([expected, reserved]);
  for (const each of [held, next, held]) each.release();
  expect(responses.reserved).toBe(0);
});

const valueOf = (offset) => Buffer.from(`message ${offset}`.padEnd(20 + ((offset * 37) % 300)));
const batchOf = (count) =>
  new MessageBatch(
    buildBatch({
      baseOffset: 100,
      records: Array.from({ length: count }, (_, index) => ({
        key: index % 2 ? null : Buffer.from('k'),
        value: valueOf(100 + index),
        timestamp: index,
        headers: [{ key: 'h', value: Buffer.from([index]) }],
      })),
    }),
  );

it.each(['log', 'interleaved copies'])('finds every record of a map, and refuses every changed byte (%s)', (kind) => {
  const batch = batchOf(40);
  const offsets = batch.records.map(({ offset }) => offset);
  const copies = [0, 1].map((rest) => batch.keeping(new Set(offsets.filter((each) => (each % 3 && 1) === rest))));
  const [map, bytes] =
    kind === 'log'
      ? [BatchMap.inLog(batch, 256), batch.bytes]
      : BatchMap.ofPieces(
          500,
          copies.map((each) => new MessageBatch(each)),
          256,
        );
  for (const record of batch.records) {
    const index = map.blockOf(record.offset);
    const block = Buffer.from(bytes.subarray(map.start(index), map.start(index + 1)));
    expect(block.length).toBeLessThan(500);
    expect(map.check(index, block).message(record.offset).record).toEqual(record);
    const changed = [...block.keys()].map((at) => map.check(index, Buffer.from(block).fill(block[at] ^ 1, at, at + 1)));
    expect(new Set(changed)).toEqual(new Set([null]));
  }
});

it.each([1, 200])('charges what %d held messages of a batch of 200 keep alive', (count) => {
  const [batch, held] = [batchOf(200), new HeldMessages()];
  for (const record of batch.records.slice(0, count)) held.add({ record, batch: batch.bytes }, { record, batch });
  const messages = held.finish();
  expect(messages.map(({ record }) => record)).toEqual(batch.records.slice(0, count));
  const isView = messages.some((each) =>
    [each.record.value, each.batch].some((part) => part.buffer === batch.bytes.buffer),
  );
  expect([isView, held.bytes > batch.bytes.length]).toEqual([count === 200, count === 200]);
});

it('charges kept pages at most half of the response memory', () => {
  const { responses, memory } = account();
  const charges = [MIB, 40 * MIB, -MIB, -40 * MIB].map((change) => (memory.noteKept(change), responses.reserved / MIB));
  expect(charges).toEqual([1, 16, 16, 0]);
});
