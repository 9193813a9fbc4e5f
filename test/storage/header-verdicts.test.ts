/** Which headers are trusted where no replica has a list. */
import { expect, it } from 'vitest';
import { judgeHeaders } from '../../storage/unproven/header-verdicts.ts';
import { finish } from '../../storage/steps.ts';

const HOLE = { base: 0, end: 1e6, from: -1, to: 1e9, startsExactly: false, endsExactly: false };
const evidence = (files, { hasGaps = true, listed = [], hole = {} } = {}) => ({
  base: 0,
  end: 1e6,
  logStart: 0,
  hasGaps,
  listed,
  served: [],
  holes: files.map((found, replica) => ({ ...HOLE, ...hole, replica, found })),
});
const run = (records: number, ...bases: number[]) =>
  bases.map((base, at) => ({
    base,
    end: base + records,
    crc: 100 * records + base,
    bytes: 100,
    from: 100 * at,
    to: 100 * (at + 1),
    isIntact: true,
    isOriginal: true,
    isDistinctive: true,
    lineage: null,
  }));
const moved = (headers, bytes) => headers.map((each) => ({ ...each, from: each.from + bytes, to: each.to + bytes }));
const foreignRun = (...args) => run(...args).map((each) => ({ ...each, crc: -each.crc }));
const judge = (...args) =>
  Object.entries(finish(judgeHeaders(evidence(...args))).own)
    .flatMap(([verdict, batches]) => batches.map((batch) => ({ ...batch, verdict })))
    .sort((left, right) => left.from - right.from);
const verdicts = (...files) => judge(files).map(({ verdict }) => verdict);
const possible = (...args) => judge(...args).filter(({ verdict }) => !['disputed', 'refuted'].includes(verdict));
const chosen = (...files) => possible(files).map(({ base }) => base);

it('a run is confirmed by one header on another replica, also a damaged one', () => {
  const own = run(2, 0, 2, 4);
  expect(verdicts(own, run(2, 6, 8))).toEqual(Array(3).fill('unconfirmed'));
  expect(verdicts(own, [{ ...own[1], isIntact: false }])).toEqual(Array(3).fill('confirmed'));
});

it.each([312, 300])('a confirmation ends where the next CRC is in another sector (from byte %i)', (from) => {
  const own = moved(run(2, 0, 2, 4), from);
  expect(verdicts(own, run(2, 0))).toEqual(['confirmed', 'confirmed', 'unconfirmed']);
  expect(verdicts(own.with(2, { ...own[2], bytes: 90 }), run(2, 0))).toEqual(Array(3).fill('confirmed'));
});

it("another log's block is ruled out by its torn last header, or by its place in the file", () => {
  const [batch, torn] = foreignRun(1, 5, 6);
  const later = run(1, 6, 7);
  expect(verdicts([batch, { ...torn, isIntact: false, bytes: 90 }], later, later)).toEqual(['disputed']);
  expect(verdicts([...later, ...moved([batch], 600)], later)).toEqual(['unconfirmed', 'unconfirmed', 'disputed']);
});

it("another log's block does not cost the only replica a long run", () => {
  const bases = Array.from({ length: 8 }, (_, at) => 2 * at);
  expect(chosen([...run(2, ...bases), ...moved(foreignRun(1, 3, 4), 1100)])).toEqual(bases);
});

it("refuses all of another log's run, although only its end conflicts", () => {
  const [foreign, genuine, witness] = [run(1, 10, 11, 12), run(4, 12, 16), run(4, 16)];
  expect(chosen(foreign, genuine, witness)).toEqual([]);
  expect(chosen(genuine, foreign, witness)).toEqual([12, 16]);
  expect(chosen(foreign, genuine)).toEqual([]);
});

it('refuses an unconfirmed run in the compaction gap of a confirmed one', () => {
  expect(chosen(run(1, 8, 9), run(4, 0, 16), run(4, 16))).toEqual([]);
  expect(chosen(run(1, 8, 9), run(4, 16))).toEqual([8, 9]);
});

it.each([false, true])('one flipped bit in any offset costs no other batch (gaps: %s)', (hasGaps) => {
  const whole = run(2, 22, 24, 26, 28, 30, 32);
  for (const [at, victim] of whole.entries())
    for (let bit = 0; bit < 7; bit += 1) {
      const base = victim.base ^ (1 << bit);
      const found = whole.with(at, { ...victim, base, end: base + 2 });
      const hole = { base: 22, end: 34, from: 0, to: 600, startsExactly: true, endsExactly: true };
      const inHole = possible([found], { hasGaps, hole }).filter((each) => each.base >= 22 && each.end <= 34);
      expect(inHole, `${victim.base} as ${base}`).toMatchObject(found.toSpliced(at, 1));
    }
});

it('keeps identical batches whose neighbours show that none is the other with a rotted offset', () => {
  const same = run(1, 11, 12, 13, 14).map((batch) => ({ ...batch, crc: 7 }));
  expect(chosen(same)).toEqual([11, 12, 13, 14]);
  expect(possible([same], { listed: [same[1]] })).toMatchObject(same);
  const rotted = run(1, 2, 5, 9).with(1, { ...same[1], base: 5, end: 6 });
  expect(chosen(rotted, [{ ...same[1], base: 7, end: 8 }])).toEqual([2, 9]);
});

it('does not take a batch for the destroyed one whose offset it has got by rot', () => {
  const whole = run(2, 14, 16, 18);
  const rotted = whole.with(1, { ...whole[1], base: 0, end: 2 });
  expect(possible([rotted, whole], { hasGaps: false }).map(({ base }) => base)).toEqual([14, 18]);
});

const ofSize = (bytes, length) =>
  Array.from({ length }, (_, at) => ({ ...run(1, at)[0], bytes, from: at * bytes, to: (at + 1) * bytes }));

it.each([128, 301, 512])('a foreign page of small batches replaces none of %i bytes', (bytes) => {
  const own = ofSize(bytes, 400).filter(({ from, to }) => to <= 20_480 || from >= 24_576);
  const page = moved(foreignRun(1, ...Array(40).keys()), 20_500);
  const file = [...own, ...page].sort((left, right) => left.from - right.from);
  expect(possible([file], { hasGaps: false })).toMatchObject(own);
});

it.each([301, 512])('a batch of %i bytes does not get the offset of the destroyed one before it', (bytes) => {
  const peer = ofSize(bytes, 20).toSpliced(10, 1);
  const own = peer.with(10, { ...peer[10], base: 10, end: 11 });
  for (const files of [[own], [own, peer, peer]])
    for (const hasGaps of [false, true]) expect(possible(files, { hasGaps })).toMatchObject(own.toSpliced(10, 1));
});

it('judges a long segment in many steps', () => {
  expect([...judgeHeaders(evidence([ofSize(100, 20_000)]))].length).toBeGreaterThan(20);
});

it('a marker that a peer also has shows the gap before it', () => {
  const [batch, marker] = run(1, 3, 4).map((each, at) => ({ ...each, isDistinctive: at === 0 }));
  const files = [moved([marker], -100), moved([batch, marker], 300)];
  expect(finish(judgeHeaders(evidence(files, { hole: { from: 0 } }))).gaps).toMatchObject([{ base: 0, end: 4 }]);
});

it('two replicas may have the same foreign block, so they overrule a run only if they leave no offset missing', () => {
  const genuine = run(4, 4, 12);
  const files = [[...genuine, ...moved(foreignRun(1, 6, 7), 600)], genuine];
  expect(verdicts(...files)).toEqual(['unconfirmed', 'unconfirmed', 'disputed', 'disputed']);
  const listed = [...run(4, 0), ...run(4, 16)];
  const { own } = finish(judgeHeaders({ ...evidence(files, { listed }), served: listed, end: 20 }));
  expect([own.confirmed, own.refuted.length]).toEqual([genuine, 2]);
});

it('a witnessed run with gaps wins over a foreign one without', () => {
  const genuine = run(4, 4, 12, 20);
  const foreign = foreignRun(1, 12, 13, 14);
  expect(verdicts(genuine, foreign, [genuine[2]])).toEqual(Array(3).fill('unconfirmed'));
  expect(verdicts(foreign, genuine, [genuine[2]])).toEqual(Array(3).fill('disputed'));
});

it('a run outside the segment disputes nothing', () => {
  const file = [...foreignRun(1, 2e6, 2e6 + 1), ...moved(run(1, 7, 8), 600)];
  expect(verdicts(file)).toEqual(['refuted', 'refuted', 'unconfirmed', 'unconfirmed']);
});

const LINEAGE = { baseSequence: 0, baseTimestamp: 10, maxTimestamp: 20 };

it.each([
  [{}, 'confirmed'],
  [null, 'confirmed'],
  [{ maxTimestamp: 15 }, 'confirmed'],
  [{ baseTimestamp: null, maxTimestamp: 15 }, 'confirmed'],
  [{ baseTimestamp: null, maxTimestamp: 5 }, 'unconfirmed'],
  [{ baseTimestamp: null, maxTimestamp: 25 }, 'unconfirmed'],
  [{ baseTimestamp: null, baseSequence: -1 }, 'disputed'],
  [{ baseTimestamp: 11 }, 'disputed'],
])("if the peers' compacted batch differs by %j, a run is %s", (difference, verdict) => {
  const own = run(4, 0, 4).map((each) => ({ ...each, lineage: LINEAGE }));
  const theirs = [{ ...own[1], crc: 9, isOriginal: false, lineage: difference && { ...LINEAGE, ...difference } }];
  expect(verdicts(own, theirs, theirs)).toEqual([verdict, verdict]);
});

it.each([
  [42, 300],
  [301, 10],
])('in a long run with gaps, the offset %i rotted to %i costs no neighbour', (base, rotted) => {
  const whole = run(1, ...Array.from({ length: 300 }, (_, at) => 7 * at));
  const own = whole.map((each) => (each.base === base ? { ...each, base: rotted, end: rotted + 1 } : each));
  expect(possible([own])).toMatchObject(whole.filter((each) => each.base !== base));
});

it("a peer's damaged header shows that an offset has rotted within a gap", () => {
  const [first, second] = run(1, 7, 8);
  expect(chosen([first, { ...second, base: 9, end: 10 }], [first, { ...second, isIntact: false }])).toEqual([7]);
});
