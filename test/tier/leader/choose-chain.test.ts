import { expect, it } from 'vitest';
import { candidateChains } from '../../../src/tier/engine/leader/choose-chain.ts';

/** `terms` maps each start to its term. */
function upload(base: number, from: number, end: number, uploaderTerm: number, more = {}, terms = { [base]: 1 }) {
  const range = { base, end, indexDigest: `${base}-${from}-${end}-${uploaderTerm}` };
  const starts = Object.entries(terms).map(([start, term]) => ({ term, start: Number(start) }));
  return { range, from, uploaderTerm, logStart: 0, previous: null, spanning: [], terms: starts, ...more };
}

const after = ({ range }) => ({ previous: { end: range.end, digest: range.indexDigest } });
const RECORDED = { logStart: 0, tieredEnd: 10, ranges: [{ base: 0, end: 10 }], terms: [{ term: 1, start: 0 }] };
const core = (kind: string, end: number) => ({
  role: { kind },
  log: { start: 0, startTerm: 0, end, terms: [{ term: 1, start: 0 }] },
});

function chosen(uploads, tier = RECORDED, replica = core('idle', 0), scope = 'rescue') {
  const [best] = candidateChains(uploads, tier as never, replica as never, scope as never);
  return best?.ranges.map(({ base, end }) => `${base}-${end}`) ?? [];
}

it('prefers the upload of the later term to a longer one whose history has ended', () => {
  expect(chosen([upload(0, 10, 90, 1), upload(0, 10, 30, 2, {}, { 0: 1, 20: 2 })])).toEqual(['0-30']);
});

it('ignores an upload that the recorded terms contradict', () => {
  const tier = { ...RECORDED, terms: [...RECORDED.terms, { term: 2, start: 5 }] };
  expect(chosen([upload(0, 3, 90, 1)], tier)).toEqual([]);
});

it('prefers a rewritten range to a shorter version of it', () => {
  expect(chosen([upload(0, 10, 30, 2), upload(0, 0, 50, 1)])).toEqual(['0-50']);
});

it.each([
  [50, 50, '0-0-50-1'],
  [50, 40, '0-30-50-1'],
  [30, 20, '0-30-50-1'],
])(
  'a lost index is replaced by one that ends at %i only if the log, which ends at %i, vouches for it',
  (end, logEnd, digest) => {
    const uploads = [upload(0, 0, end, 1), upload(50, 50, 70, 1, after(upload(0, 30, 50, 1)))];
    const [best] = candidateChains(uploads as never, RECORDED as never, core('idle', logEnd) as never, 'rescue');
    expect(best.ranges.map(({ indexDigest }) => indexDigest)).toEqual([digest, '50-50-70-1']);
  },
);

it('begins at a log start that has passed the tiered end', () => {
  expect(chosen([upload(40, 40, 70, 1, { logStart: 40 })])).toEqual(['40-70']);
});

it('gives a log that already leads nothing beyond its end', () => {
  expect(chosen([upload(0, 10, 30, 1), upload(0, 30, 50, 1)], RECORDED, core('leader', 40))).toEqual(['0-30']);
});

it('takes neither later records nor a log start without a rescue', () => {
  const uploads = [
    upload(0, 10, 30, 1, { logStart: 20 }),
    upload(0, 30, 50, 1),
    upload(60, 60, 70, 2, { logStart: 60 }),
  ];
  const [best, ...others] = candidateChains(uploads as never, RECORDED as never, core('idle', 40) as never, 'own-log');
  expect([best, others]).toMatchObject([{ logStart: 0, ranges: [{ end: 30 }] }, []]);
});

it("prefers the chain that leads to a trimmed log's start to a shorter one of a higher term", () => {
  const trimmed = { role: { kind: 'idle' }, log: { start: 40, startTerm: 1, end: 40, terms: [] } };
  expect(chosen([upload(0, 10, 20, 3, {}, { 0: 1, 10: 3 }), upload(0, 10, 40, 1)], RECORDED, trimmed)).toEqual([
    '0-40',
  ]);
});

it('ignores an upload whose offsets the log has in a later term', () => {
  const log = { start: 0, startTerm: 0, end: 20, terms: [...RECORDED.terms, { term: 2, start: 10 }] };
  expect(chosen([upload(0, 10, 30, 1)], RECORDED, { role: { kind: 'idle' }, log })).toEqual([]);
});
