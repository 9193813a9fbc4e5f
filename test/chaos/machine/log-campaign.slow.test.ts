/** The `log` profile: a seed can be repeated and drawn, and its command line is checked. */
import { expect, test } from 'vitest';
import { readRunOptions } from '../../../chaos/command/options.ts';
import type { NodeRecorder } from '../../../chaos/report/index.ts';
import { playSeed } from '../../../chaos/seed.ts';

test('the recorded decisions repeat the run, also while its picture is taken', async () => {
  const first = await playSeed({ seed: '1', profile: 'log', milliseconds: 2500, shape: { plainLogs: 1, pace: 200 } });
  expect(first.failure).toBeNull();
  expect(first.decisions).not.toEqual([]);
  const recorders: NodeRecorder[] = [];
  const { shape, decisions } = JSON.parse(JSON.stringify(first)) as typeof first;
  const again = await playSeed({
    seed: '1',
    shape,
    decisions,
    onRecorder: (recorder) => void recorders.push(recorder),
  });
  expect(again.hash).toBe(first.hash);
  const groups = recorders[0]?.picture(again, '', []).leads.map(({ group }) => group);
  expect(groups).toEqual(expect.arrayContaining(['store1', 'plain1']));
});

test('its faults and parameters are its own', () => {
  const read = (...args: string[]): unknown => readRunOptions(['--profile', 'log', ...args], 1).shape;
  expect(read('--faults', 'transfer', '--shape', '{"stores":2}')).toEqual({
    profile: 'log',
    faults: ['transfer'],
    shape: { stores: 2 },
  });
  expect(() => read('--faults', 'twin')).toThrow(/unknown fault twin/);
  expect(() => read('--shape', '{"flush":"os"}')).toThrow(/unknown shape parameter flush/);
  expect(() => read('--shape', '{"everyMs":0}')).toThrow(/invalid everyMs/);
});
