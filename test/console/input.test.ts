/** The console reads back the times and durations that it shows, in whatever zone it runs. */
import { expect, it } from 'vitest';
import { configOf, configText } from '../../src/console/state/config-values.ts';
import { exactDuration, time } from '../../src/console/state/format.ts';
import { numberOf, positionOf, timeOf } from '../../src/console/state/input.ts';
import { isoTime } from '../../src/message/iso-time.ts';
import { durationOrNull } from '../../src/platform/units/index.ts';

const SHOWN = 1_592_205_452_123;

it('reads a time as it is shown, and an inclusive end as all of its last unit', () => {
  expect(isoTime(timeOf(` ${time(SHOWN, true)} `))).toBe(SHOWN);
  expect([timeOf(time(SHOWN)), timeOf(time(SHOWN), 'end')].map(isoTime)).toEqual([SHOWN - 123, SHOWN + 876]);
  const read = [timeOf('2020-06-15'), timeOf('2020-06-15', 'end'), timeOf('2020-06-15T7:05')];
  expect(read.map((text) => time(isoTime(text), true))).toEqual([
    '2020-06-15 00:00:00.000',
    '2020-06-15 23:59:59.999',
    '2020-06-15 07:05:00.000',
  ]);
  expect(timeOf('7:17:32')).toMatch(/^\d{4}-\d\d-\d\dT07:17:32[+-]\d\d:\d\d$/);
});

it('leaves to the node what has a zone, is relative or is invalid', () => {
  for (const text of [
    '2020-06-15T07:17:32Z',
    '2020-06-15T07:17:32.5-04:00',
    '-2h',
    'end',
    '2020',
    '2021-02-30 10:00',
    '25:00',
  ])
    expect(timeOf(text, 'end')).toBe(text);
});

it('writes a duration exactly', () => {
  const durations = [0, 1, 630_000, 90_000_000, 90_061_001];
  expect(durations.map(exactDuration)).toEqual(['0s', '1ms', '10m30s', '1d1h', '1d1h1m1s1ms']);
  expect(durations.map((ms) => durationOrNull(exactDuration(ms)))).toEqual(durations);
});

it('reads numbers and configs as they are shown, and no duration without a unit', () => {
  expect(['1,000', '12,345,678', '0,1', '1,00'].map(positionOf)).toEqual(['1000', '12345678', '0,1', '1,00']);
  expect(['1,024', '-3', ' '].map(numberOf)).toEqual([1024, -3, undefined]);
  expect(() => numberOf('1,00')).toThrow('not a whole number');
  for (const [key, value, read] of [
    ['retention.ms', '604800000', '7d'],
    ['retention.ms', '-1', '-1'],
    ['flush.ms', '9223372036854775807', '9223372036854775807'],
    ['queue.retry.schedule', '500,1m', '500ms,1m'],
    ['queue.retry.schedule', 'fixed:5s', 'fixed:5s'],
    ['queue.filter.tags', '1,000', '1,000'],
  ])
    expect(configOf(key, configText(key, value))).toBe(read);
  expect([configOf('queue.ttl.ms', '5 min'), configOf('queue.max.length', '1,000')]).toEqual(['5 m', '1000']);
  for (const [key, text] of [
    ['retention.ms', '1,000'],
    ['queue.history', '30'],
    ['queue.retry.schedule', '1s,30'],
  ])
    expect(() => configOf(key, text)).toThrow('has no unit');
});
