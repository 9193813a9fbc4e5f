/** What `task -- compare` calls worse, what it measures, and its list of intended changes. */
import { expect, it } from 'vitest';
import { CURRENT_BUILD } from '../compatibility/builds.ts';
import { changesBetween, INTENDED_CHANGES, upgradeNotesOf } from './intended.ts';
import { judge } from './judge.ts';
import { Job, Tally } from './tally.ts';

const runs = (name, values) => values.map((value) => ({ measures: { [name]: value }, notes: [] }));

it.each([
  ['refused', [0], [1], true],
  ['refused', [10], [19], false],
  ['refused', [10], [0], false],
  ['doneMs', [10], [1000], false],
  ['doneMs', [3000], [6000], true],
  ['handlersAtOnce', [20], [9], true],
  ['handlersAtOnce', [9], [20], false],
  ['status', [1], [2], true],
  ['status', [1], [1], false],
  ['removed', [0, 0, 0], [3, 0, 2], true],
  ['removed', [0, 0, 0], [3, 0, 0], false],
  ['removed', [0, 2, 0], [3, 3, 3], false],
  ['removed', [], [3], false],
])('%s from %j to %j is worse: %s', (name, before, after, isWorse) => {
  expect(judge(runs(name, before), runs(name, after)).map(({ measure }) => measure)).toEqual(isWorse ? [name] : []);
});

it('allows more time to a build that has kept far more jobs, but no more errors', () => {
  const of = (kept, doneMs, errors) => [{ measures: { doneMs, errors }, kept, notes: [] }];
  expect(judge(of(100, 3000, 0), of(120, 9000, 1))).toMatchObject([{ measure: 'errors' }, { measure: 'doneMs' }]);
  expect(judge(of(100, 3000, 0), of(300, 9000, 1))).toMatchObject([{ measure: 'errors' }]);
});

it('names the first step whose result differs, unless the baseline disagrees with itself', () => {
  const of = (...texts) => texts.map((text) => ({ measures: {}, results: [...text], notes: [] }));
  expect(judge(of('abc', 'abc'), of('axc', 'ax'))).toEqual([{ measure: 'results', text: 'step 1: "b" -> "x"' }]);
  expect(judge(of('abc', 'axc'), of('axc', 'axc'))).toEqual([]);
  expect(judge(of('abc'), of('abc'))).toEqual([]);
});

it('measures what an application sees', () => {
  let now = 0;
  const jobs = Array.from({ length: 14 }, (_, id) => Object.assign(new Job(id), { key: 'k', isAccepted: true }));
  jobs[11].priority = 9;
  const tally = new Tally(jobs, 2, () => now);
  for (const job of jobs) tally.ready(job);
  for (const pair of [0, 2, 4, 6, 8, 10].map((id) => [jobs[id + 1], jobs[id]])) {
    for (const job of pair) tally.started(job);
    now += 100;
    for (const job of pair) tally.ended(job, 0, true);
  }
  expect(tally.measures(1)).toMatchObject({
    removed: 1,
    unfinished: 1,
    passedOver: 10,
    outOfOrder: 5,
    placesLost: 1,
    handlersAtOnce: 2,
    idleConsumers: 1,
    waitMs: 500,
    doneMs: 600,
  });
});

it('has a line under Upgrades for each intended change, and excuses nothing once the baseline has it', () => {
  const notes = upgradeNotesOf(CURRENT_BUILD);
  expect(changesBetween('', notes)).toEqual(INTENDED_CHANGES);
  expect(changesBetween(notes, notes)).toEqual([]);
});
