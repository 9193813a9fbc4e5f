/** A directory in which an earlier release took a stray file for a segment has a boundary inside a batch. */
import { expect, it } from 'vitest';
import { isServedElsewhere } from '../../../src/partition/index.ts';
import { LogRepairs } from '../../../src/replication/repair/index.ts';
import { GROUP, makeBatch } from '../../storage/store-rig.ts';

/** Node 2 has the batch [160, 170), and the repair leaves `holes`. */
function repair(holes: readonly { base: number; end: number; path: string }[]) {
  const { bytes } = makeBatch(160, 1, { records: 10 });
  const integrity = {
    holes,
    offer: { ranges: [], foreignFiles: [] },
    repair: ([donor]) => donor({ base: 165, end: 170, term: 1 }),
  };
  const transfer = async () => ({ kind: 'ok', value: { kind: 'batches', end: 170, bytes } });
  const options = {
    streams: { serve: () => undefined, transfer },
    logOf: () => ({ failure: null, integrity }),
    peersOf: () => [2],
    mayAsk: () => true,
  };
  return new LogRepairs(options as never).repairNow(GROUP);
}

it('names the replica that has the batch, so that the leader gives way to it', async () => {
  const outcome = await repair([
    { base: 160, end: 165, path: '0.log' },
    { base: 165, end: 170, path: '165.log' },
  ]);
  expect(outcome.unstorable).toEqual([2]);
  expect([isServedElsewhere([2], outcome), isServedElsewhere([3], outcome)]).toEqual([true, false]);
});

it('names none for a log that begins inside the batch', async () => {
  expect(await repair([{ base: 165, end: 170, path: '165.log' }])).not.toHaveProperty('unstorable');
});
