/** The progress of runs is remembered for thousands of them, in bounded notes. */
import { expect, it } from 'vitest';
import { notedProgress, noteProgress } from '../../../src/queue/engine/partition/run-notes.ts';

function subscriptionAt(featureLevel: number, runs: number) {
  const notes = new Map<string, Uint8Array>();
  const putNote = (key: string, value: Uint8Array | null) => void (value ? notes.set(key, value) : notes.delete(key));
  const subscription = { notes, putNote, policy: { featureLevel } };
  for (let run = 0; run < runs; run += 1) noteProgress(subscription, `${run}`, [run], 0);
  return subscription;
}

it('remembers the last 4,096 runs, and not many more', () => {
  const subscription = subscriptionAt(10, 6000);
  for (let run = 6000 - 4096; run < 6000; run += 7) expect(notedProgress(subscription, `${run}`)).toEqual([run]);
  expect([notedProgress(subscription, '1800'), subscription.notes.size]).toEqual([null, 130]);
});

it('finds the latest progress of a run that is in several pages', () => {
  const subscription = subscriptionAt(10, 100);
  noteProgress(subscription, '0', [7], 0);
  for (let run = 100; run < 200; run += 1) noteProgress(subscription, `${run}`, [run], 0);
  expect(notedProgress(subscription, '0')).toEqual([7]);
});

it('deletes old pages with the next step, and keeps the last 16 runs', () => {
  const subscription = subscriptionAt(10, 111);
  noteProgress(subscription, '110', [1], 600_001);
  expect([[...subscription.notes.keys()], notedProgress(subscription, '95')]).toEqual([['runs/progress'], [95]]);
});

it('writes no pages below feature level 10, and forgets nothing at the upgrade', () => {
  const subscription = subscriptionAt(9, 200);
  expect([[...subscription.notes.keys()], notedProgress(subscription, '71')]).toEqual([['runs/progress'], null]);
  subscription.policy.featureLevel = 10;
  noteProgress(subscription, '200', [200], 0);
  for (let run = 72; run <= 200; run += 1) expect(notedProgress(subscription, `${run}`)).toEqual([run]);
});
