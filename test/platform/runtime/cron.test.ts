/** Cron timetables: daylight saving, bad input, and agreement with croner's own time zone handling. */
import * as croner from 'croner';
import { expect, it } from 'vitest';
import { cronCompiler } from '../../../src/platform/runtime/compile-cron.ts';
import { NodeCron } from '../../../src/platform/runtime/index.ts';

const compile = cronCompiler(croner);

function runs(expression, zone, from, count) {
  const timetable = compile(expression, zone);
  let time = typeof from === 'number' ? from : Date.parse(from);
  return Array.from({ length: count }, () => new Date((time = timetable.next(time))).toISOString());
}

const minutes = (...args) => runs(...args).map((text) => text.slice(5, 16));

it('runs a fixed time once when it is repeated, and at the end of the gap when it is skipped', () => {
  expect(minutes('30 2 * * *', 'Europe/Paris', '2027-03-27T00:00Z', 3)).toEqual([
    '03-27T01:30',
    '03-28T01:00',
    '03-29T00:30',
  ]);
  expect(minutes('30 2 * * *', 'Europe/Paris', '2027-10-30T12:00Z', 2)).toEqual(['10-31T00:30', '11-01T01:30']);
  expect(minutes('30 2 * * *', 'Europe/Paris', '2027-10-31T01:10Z', 1)).toEqual(['11-01T01:30']);
  expect(minutes('0,30 2,3 * * *', 'Europe/Paris', '2027-03-28T00:00Z', 2)).toEqual(['03-28T01:00', '03-28T01:30']);
  // This gap ends at midnight.
  expect(minutes('30 23 * * *', 'America/Nuuk', '2024-03-30T12:00Z', 2)).toEqual(['03-31T01:00', '04-01T00:30']);
});

it('follows the clock with a wildcard or a step', () => {
  expect(minutes('30 * * * *', 'Europe/Paris', '2027-10-31T00:00Z', 3)).toEqual([
    '10-31T00:30',
    '10-31T01:30',
    '10-31T02:30',
  ]);
  expect(minutes('*/30 2 * * *', 'Europe/Paris', '2027-03-27T12:00Z', 1)).toEqual(['03-29T00:00']);
});

it("agrees with croner's own time zones around changes of the offset", () => {
  const changes = {
    'America/New_York': ['2027-03-14T07:00Z', '2027-11-07T06:00Z'],
    'Australia/Lord_Howe': ['2027-04-03T15:00Z', '2027-10-02T15:30Z'],
    'Asia/Kathmandu': ['2027-12-31T18:15Z'],
  };
  const expressions = [
    '0 8 * * 1-5',
    '45 1 * * *',
    '15 2 * * 0',
    '*/20 * * * *',
    '10 */2 * * *',
    '0 0 L * *',
    '@yearly',
  ];
  for (const [timezone, times] of Object.entries(changes))
    for (const expression of expressions)
      for (const from of times.flatMap((time) =>
        [-49, -1.01, -0.2, 0, 0.4].map((hours) => Date.parse(time) + hours * 3.6e6),
      )) {
        const own = new croner.Cron(expression, { timezone, fixedTimeRule: 'no-wildcard' }).nextRuns(4, new Date(from));
        expect(runs(expression, timezone, from, 4), `${expression} ${timezone} ${from}`).toEqual(
          own.map((run) => run.toISOString()),
        );
      }
});

it('finds rare runs, and gives up on those that never come', () => {
  expect(runs('0 0 29 2 *', null, '2028-02-29T00:00Z', 1)).toEqual(['2032-02-29T00:00:00.000Z']);
  expect(compile('0 0 31 2 *', null).next(1.8e12)).toBe(null);
  expect(compile('* * 2 * 3 0#2', 'America/New_York').next(1.8e12)).toBe(null);
});

it('names the field that is invalid', async () => {
  const loaded = await new NodeCron().load();
  for (const expression of [
    '',
    '* * *',
    '61 * * * *',
    '* * * * * * *',
    '@reboot',
    '2030-01-01T00:00:00',
    '*/0 * * * *',
  ])
    expect(loaded(expression, null), expression).toMatchObject({ field: 'cron' });
  for (const zone of ['', 'Mars/Olympus', '+01:00'])
    expect(loaded('@daily', zone), zone).toMatchObject({ field: 'timeZone' });
});
