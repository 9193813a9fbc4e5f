/** The controller's list of gaps: what it refuses, replaces and forgets. */
import { expect, it } from 'vitest';
import { decideGaps } from '../../../src/cluster/controller/elections/decide-gaps.ts';
import { PARTITION_GAPS_MAX } from '../../../src/cluster/metadata/index.ts';

const gap = (base: number, end: number, term = 1) => ({ partition: 0, base, end, term, marker: null });

function decide(change: object) {
  const topic = { partitions: [{ leaderTerm: 2 }], gaps: [gap(1, 2), gap(4, 9)] };
  const command = { kind: 'change-gaps', topicId: 't', partition: 0, leaderTerm: 2, logStart: 0, added: [], ...change };
  const { records, answer } = decideGaps({ topicsById: new Map([['t', topic]]) }, command);
  return answer.refusal?.reason ?? records[0]?.gaps;
}

it('lets a newer gap replace a part of an older one, and forgets those below the log start', () => {
  expect(decide({ added: [gap(5, 6, 2)], logStart: 2 })).toEqual([gap(4, 5), gap(5, 6, 2), gap(6, 9)]);
  expect(decide({ logStart: 1 })).toBeUndefined();
});

it('refuses a deposed leader, overlaps and too many gaps', () => {
  const many = Array.from({ length: PARTITION_GAPS_MAX }, (_, at) => gap(10 + at, 11 + at));
  expect(decide({ leaderTerm: 1 })).toBe('stale-version');
  for (const added of [[gap(1, 3), gap(2, 4)], [gap(0, 2 ** 31)], many])
    expect(decide({ added })).toBe('invalid-request');
});
