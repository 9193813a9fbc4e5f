/** Random transactional logs lose random ranges. Each record's outcome after the plan is compared with its true one. */
import { expect, it } from 'vitest';
import { offset, seededRandom, term } from '../../raft/index.ts';
import { producerEntryOf } from '../../src/partition/producers/producer-entry.ts';
import { ProducerState } from '../../src/partition/producers/producer-state.ts';
import { gapBatch } from '../../src/partition/recovery/gap-batches.ts';
import { GapPlanner } from '../../src/partition/recovery/gap-planner.ts';
import { buildBatch, buildControlBatch, markerBody, readBatchHeader, stampBatch } from '../../storage/batch/index.ts';
import { SEED } from '../seed.ts';

const records = [{ key: null, value: null, timestamp: 1 }];

function stateOf(batches: readonly Uint8Array[]): ProducerState {
  const state = new ProducerState();
  for (const batch of batches) state.apply(producerEntryOf(batch), 0);
  return state;
}

/** Producer 0 gets a new epoch with each marker. The others sometimes restart after one. */
function drawLog(below: (limit: number) => number): readonly Uint8Array[] {
  const producers = [0, 1, 2].map((id) => ({ id, epoch: 0 }));
  return Array.from({ length: 24 }, (_, at) => {
    const producer = producers[below(3)];
    const type = (['commit', 'abort'] as const)[below(5)];
    if (type !== undefined && producer.id === 0) producer.epoch += 1;
    const batch =
      type === undefined
        ? buildBatch({ records, transactional: true, producer: { ...producer, baseSequence: at } })
        : buildControlBatch({ type, body: markerBody(0), timestamp: 1, producer });
    if (type !== undefined) producer.epoch += below(2);
    stampBatch(batch, offset(at), term(1));
    return batch;
  });
}

it.each([true, false])('changes an outcome only to a reported abort (outcomes known: %s)', (isKnown) => {
  const random = seededRandom(SEED);
  const below = (limit: number): number => random.below(limit);
  for (let run = 0; run < 300; run += 1) {
    const [log, planner] = [drawLog(below), new GapPlanner(0)];
    const lost = [...log.keys()].filter(() => below(5) === 0);
    for (const [at, batch] of log.entries()) {
      if (lost.includes(at)) planner.addHole(at, at + 1, 1);
      else planner.addBatch(batch);
    }
    const before = stateOf(log);
    const { gaps, withheld } = planner.finish(isKnown ? before : null);
    if (isKnown) expect([gaps.map(({ base }) => base), withheld]).toEqual([lost, []]);
    const gapAt = (at: number) => gaps.find(({ base }) => base === at);
    const after = stateOf(log.map((batch, at) => (gapAt(at) ? gapBatch(gapAt(at)) : batch)));
    for (const { control, producerId, baseOffset: at } of log.map((batch) => readBatchHeader(batch))) {
      if (control || lost.includes(at)) continue;
      const isWithheld = withheld.some((each) => each.producerId === producerId && each.first <= at && at <= each.last);
      if (gapAt(at)) expect(isWithheld).toBe(true);
      else
        expect(after.outcomeAt(producerId, at), `run ${run}`).toBe(
          isWithheld ? 'aborted' : before.outcomeAt(producerId, at),
        );
    }
  }
});

it('lets a producer skip the sequences that a gap may have held, once, and still recognizes its duplicates', () => {
  const data = (baseSequence: number) => buildBatch({ records, producer: { id: 1, epoch: 0, baseSequence } });
  const gap = gapBatch({ partition: 0, base: 1, end: 3, term: 1, marker: null });
  const verdicts = (log: Uint8Array[]) =>
    [4, 5, 9].map((each) => stateOf(log).check(producerEntryOf(data(each)).batch).kind);
  expect(verdicts([data(5), gap])).toEqual(['out-of-order', 'duplicate', 'next']);
  expect(verdicts([data(5), gap, data(7)])).toEqual(['out-of-order', 'duplicate', 'out-of-order']);
});
