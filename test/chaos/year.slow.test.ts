/** The `year` profile, shortened to the longest expiry. */
import { expect, it } from 'vitest';
import { sizesPage } from '../../chaos/report/index.ts';
import { playSeed } from '../../chaos/seed.ts';
import { invalidYearShape } from '../../chaos/year/index.ts';

it('passes 19 days with restarts and an outage, and plots its sizes', async () => {
  const shape = { days: 19, idleDays: 16, restartEveryDays: 5, outageDay: 17, visitorsPerDay: 2 };
  const {
    failure,
    faults,
    sizes = [],
  } = await playSeed({ seed: '1', profile: 'year', faults: ['restart', 'outage'], shape });
  expect(failure?.text).toBeUndefined();
  expect(faults).toEqual({ restart: 6, outage: 1 });
  expect(sizes.find(({ name }) => name === 'queue_index')?.values.at(18)).toBeGreaterThan(0);
  expect(sizesPage('a year', [], sizes).match(/<polyline points="[\d., ]+"/g)).toHaveLength(sizes.length);
});

it('refuses a shape that it cannot run', () => {
  expect(invalidYearShape({ days: 30, visitors: ['amqp'] })).toBeNull();
  expect(invalidYearShape({ idleDays: 0 })).toMatch(/^idleDays must be/);
  expect(invalidYearShape({ residents: ['nobody'] })).toMatch(/^residents must be/);
});
