/** What the leader of a tiered partition can record, and how the image keeps it. */
import { expect, it } from 'vitest';
import { tierBytes } from '../../../src/cluster/memory/index.ts';
import {
  applyRecords,
  decodeImage,
  encodeImage,
  encodeImageSteps,
  rangeAt,
  tierChanges,
  tierTermAt,
  tierTermEnd,
  topicChanges,
  unchangedTier,
} from '../../../src/cluster/metadata/index.ts';
import { OFF, ON, range, TierScene } from './tier-scene.ts';

const open = { producerId: 7, producerEpoch: 0, firstOffset: 5, committed: false };
const spans = ({ logStart, tieredEnd, ranges }) =>
  `${logStart}..${tieredEnd}: ${ranges.map(({ base, end }) => `${base}-${end}`).join(' ')}`;

function tiered(...ends) {
  const scene = new TierScene();
  expect(scene.create('t', ON, { partitions: 2 })).toBe('done');
  for (const end of ends) expect(scene.upload(range(scene.tier().tieredEnd, end))).toBe('done');
  return scene;
}

function apply(scene, record) {
  scene.image = applyRecords(scene.image, [record], scene.image.end, scene.image.term);
  scene.records.push(record);
}

it('extends the last range or starts a new one, and ignores a repeat', () => {
  const scene = tiered(10);
  expect(scene.upload(range(0, 20), { extendsDigest: 'd10', spanning: [open] })).toBe('done');
  expect(scene.tier().spanning).toEqual([open]);
  expect(scene.upload(range(20, 30))).toBe('done');
  const { end } = scene.image;
  expect([scene.upload(range(20, 30)), scene.upload(range(0, 20), { extendsDigest: 'd10' })]).toEqual(['done', 'done']);
  expect(scene.image.end).toBe(end);
  expect(spans(scene.tier())).toBe('0..30: 0-20 20-30');
  expect(scene.tier()).toMatchObject({ bytes: 300, terms: [{ term: 1, start: 0 }], spanning: [] });
  expect([19, 20, 30].map((offset) => rangeAt(scene.tier(), offset)?.base)).toEqual([0, 20, undefined]);
});

it.each([
  ['leaves a gap', range(21, 30), {}, 'stale-version'],
  ['overlaps', range(15, 30), {}, 'stale-version'],
  ['is empty', range(20, 20), {}, 'stale-version'],
  ['has other contents', range(10, 20, 'other'), {}, 'stale-version'],
  ['extends an earlier range', range(0, 30), { extendsDigest: 'd10' }, 'stale-version'],
  ['extends another index', range(10, 30), { extendsDigest: 'other' }, 'stale-version'],
  ['shortens the range', range(10, 15), { extendsDigest: 'd20' }, 'stale-version'],
  ['comes from an earlier term', range(20, 30), { leaderTerm: 0 }, 'stale-term'],
  ['comes from a lost later term', range(20, 30), { leaderTerm: 2 }, 'stale-term'],
  ['belongs to another tier', range(20, 30), { tierId: 'other' }, 'resource-not-found'],
  ['has a term beyond its end', range(20, 30), { terms: [{ term: 2, start: 30 }] }, 'invalid-request'],
  ['has a later transaction', range(20, 30), { spanning: [{ ...open, firstOffset: 30 }] }, 'invalid-request'],
])('refuses an upload that %s', (_, added, more, reason) => {
  const scene = tiered(10, 20);
  const { image } = scene;
  expect(scene.upload(added, more)).toMatch(reason);
  expect(scene.image).toBe(image);
});

it('replaces an index only if the sender knows the recorded one', () => {
  const scene = tiered(10, 20, 30);
  const replace = (fresh, replacesDigest) => scene.lead('replace-tier-index', { range: fresh, replacesDigest });
  expect([1, 2].map(() => replace(range(10, 20, 'new'), 'd20'))).toEqual(['done', 'done']);
  expect(replace(range(10, 20, 'newer'), 'd20')).toMatch('stale-version');
  expect(replace(range(11, 20, 'newer'), 'new')).toMatch('stale-version');
  expect(scene.tier().ranges.map(({ indexDigest }) => indexDigest)).toEqual(['d10', 'new', 'd30']);
});

it('drops the ranges and terms below the log start, and keeps the term before it', () => {
  const scene = tiered(10);
  scene.upload(range(10, 20), { terms: [{ term: 3, start: 10 }] });
  scene.upload(range(20, 30), { terms: [{ term: 5, start: 25 }], spanning: [open] });
  expect([0, 2, 3, 5].map((term) => tierTermEnd(scene.tier(), term))).toEqual([0, 10, 25, null]);
  expect([scene.raise(25), scene.raise(12)]).toEqual(['done', 'done']);
  expect([spans(scene.tier()), scene.tier().spanning]).toEqual(['25..30: 20-30', [open]]);
  expect([9, 24, 25, 30].map((offset) => tierTermAt(scene.tier(), offset))).toEqual([null, 3, 5, null]);
  expect(scene.raise(40, { lastTerm: 6 })).toBe('done');
  expect([spans(scene.tier()), tierTermAt(scene.tier(), 39), scene.tier().spanning]).toEqual(['40..40: ', 6, []]);
  expect(scene.upload(range(20, 50), { extendsDigest: 'd30' })).toMatch('stale-version');
  expect(scene.image.tiers.entries).toBe(1);
});

it('keeps the log start for a backup that the leader has not considered', () => {
  const scene = tiered(10);
  for (const id of ['a', 'b']) scene.hold(id);
  expect(scene.raise(5, { clearedHolds: ['a'] })).toBe('stale-version: backup b holds the log start');
  scene.hold('b', { kind: 'lift', reason: 'full' });
  expect(scene.raise(5, { clearedHolds: ['a'] })).toBe('done');
});

it('records nothing else until the ranges of lost metadata are adopted', () => {
  const scene = tiered(10, 20);
  apply(scene, { ...unchangedTier(scene.tier()), needsListing: true });
  const adopt = (ranges, logStart = 0) =>
    scene.lead('adopt-tier-ranges', { ranges, logStart, terms: [{ term: 9, start: 22 }], spanning: [] });
  for (const refused of [scene.upload(range(20, 30)), scene.raise(5), adopt([range(15, 40)]), adopt([range(25, 40)])])
    expect(refused).toMatch('stale-version');
  expect(adopt([range(10, 25), range(26, 40)])).toMatch('invalid-request');
  expect([1, 2].map(() => adopt([range(10, 25), range(25, 40)]))).toEqual(['done', 'done']);
  expect([spans(scene.tier()), scene.tier().needsListing]).toEqual(['0..40: 0-10 10-25 25-40', false]);
  expect(adopt([range(60, 70)], 65)).toBe('done');
  expect(spans(scene.tier())).toBe('65..70: 60-70');
});

it('retires a tier with its topic or its config, until it is forgotten', () => {
  const scene = tiered(10);
  const first = scene.tier().tierId;
  expect([scene.alter('t', OFF), scene.tier(), scene.alter('t', ON)]).toEqual(['done', null, 'done']);
  const second = scene.tier().tierId;
  expect(scene.upload(range(0, 5), { tierId: first })).toMatch('resource-not-found');
  scene.run({ kind: 'create-partitions', topics: [{ name: 't', count: 3, assignments: null }], validateOnly: false });
  scene.run({ kind: 'forget-tier', tierId: second });
  expect([0, 2].map((index) => scene.tier(index))).toMatchObject([0, 2].map(() => ({ tierId: second, tieredEnd: 0 })));
  scene.run({ kind: 'delete-topics', topics: [{ kind: 'name', name: 't' }] });
  expect([...scene.image.tiers.retired.values()]).toEqual([
    { id: first, topicName: 't', partitions: 2, bytes: 100 },
    { id: second, topicName: 't', partitions: 3, bytes: 0 },
  ]);
  expect(scene.replayed()).toEqual(scene.image);
  for (const tierId of [first, second, second]) scene.run({ kind: 'forget-tier', tierId });
  expect(tierBytes(scene.image.tiers)).toBe(0);
});

it('changes no topic and no other partition with an upload', () => {
  const scene = tiered();
  const before = scene.image;
  scene.upload(range(0, 10));
  expect(topicChanges(before, scene.image)).toEqual([]);
  expect(scene.image.topicsById).toBe(before.topicsById);
  expect(tierChanges(before, scene.image).map(({ after }) => after)).toEqual([scene.tier()]);
});

it('writes many ranges to a snapshot in short steps, at about 100 bytes each', () => {
  const scene = tiered();
  const ranges = Array.from({ length: 5000 }, (_, at) => range(at * 1e6, (at + 1) * 1e6, String(at).padEnd(64, 'f')));
  scene.lead('adopt-tier-ranges', { ranges, logStart: 0, terms: [{ term: 1, start: 0 }], spanning: [open] });
  const bytes = encodeImage(scene.image);
  expect(decodeImage(bytes)).toEqual({ kind: 'image', image: scene.image });
  expect(bytes.length / ranges.length).toBeLessThan(110);
  expect([...encodeImageSteps(scene.image)].length).toBeGreaterThanOrEqual(5);
});

it('refuses only growth at the memory limit', () => {
  const scene = tiered(10, 20);
  const stateBytes = 10 * tierBytes(scene.image.tiers) + 10;
  const settings = { values: {}, retention: {}, guards: [], anonymous: {}, follows: [], differs: [], stateBytes };
  scene.topic('plain', [1]);
  apply(scene, { kind: 'broker-settings-set', node: 1, incarnation: scene.lifeOf(1), settings });
  for (const refused of [scene.upload(range(20, 30)), scene.alter('plain', ON)])
    expect(refused).toMatch('no memory for more ranges of tiered topics');
  expect(scene.upload(range(10, 30), { extendsDigest: 'd20' })).toBe('done');
  expect([scene.raise(10), scene.upload(range(30, 40))]).toEqual(['done', 'done']);
});
