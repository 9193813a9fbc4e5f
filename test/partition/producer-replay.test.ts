/** A rebuild of producer state whose saved state has a transaction open that compaction has removed. */
import { expect, it } from 'vitest';
import { producerEntryOf } from '../../src/partition/producers/producer-entry.ts';
import { isAnyRepaired, ProducerReplay, STATE_NAME } from '../../src/partition/producers/producer-replay.ts';
import { ProducerState } from '../../src/partition/producers/producer-state.ts';
import { readBatchHeader, writeBatchHeader } from '../../storage/batch/index.ts';
import { keyed } from '../storage/keyed-batches.ts';
import { Copy } from '../storage/repair-rig.ts';

it('is due again once the hole that hid it is repaired, whatever other holes remain', async () => {
  const batches = ['a=1', 'b=1', 'k=1', 'c=1', 'k=2', 'd=1', 'e=1'].map((pair, at) => keyed(at, pair));
  const [copy, donor] = await Copy.many(2, batches, { compact: true, segmentBytesMax: 150 });
  const state = new ProducerState();
  const opening = Buffer.from(batches[2].bytes);
  const producer = { transactional: true, producerId: 7, producerEpoch: 0, baseSequence: 0 };
  writeBatchHeader(opening, { ...readBatchHeader(opening), ...producer });
  state.apply(producerEntryOf(opening), 0, 0);
  const saved = state.encode();
  for (const each of [copy, donor]) {
    await each.run(each.log.compact(1e4, each.log.logEnd, []));
    each.flip(batches[0]);
  }
  copy.flip(batches[3]);
  await copy.verify();
  const { log } = copy;
  const rebuild = async () => {
    log.saveState(STATE_NAME, log.logEnd, saved);
    const replay = new ProducerReplay({ log }, state, { now: () => 0 });
    await copy.run(replay.run(() => undefined));
    return replay;
  };
  const { unread } = await rebuild();
  expect([state.transactions.oldestOpen, isAnyRepaired(unread, log.integrity.holes)]).toEqual([2, false]);
  await copy.heal([donor]);
  expect([copy.holes, isAnyRepaired(unread, log.integrity.holes)]).toEqual([[[0, 1]], true]);
  await rebuild();
  expect(state.transactions.oldestOpen).toBeNull();
});
