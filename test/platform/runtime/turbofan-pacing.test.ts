/** TurboFan runs for a growing share of each busy second, and not at all under light traffic. */
import { expect, it } from 'vitest';
import { TurbofanPacing } from '../../../src/platform/runtime/turbofan-pacing.ts';
import { TestClock } from '../../coordinators/groups/test-clock.ts';

function paced() {
  const state = { utilization: 0, isEnabled: true };
  const clock = Object.assign(new TestClock(), { utilization: () => state.utilization });
  const pacing = new TurbofanPacing(clock, (isEnabled) => (state.isEnabled = isEnabled));
  const shareOver = async (seconds, utilization) => {
    state.utilization = utilization;
    let enabled = 0;
    for (let step = 0; step < 100 * seconds; step += 1) {
      await clock.advance(10);
      enabled += Number(state.isEnabled);
    }
    return enabled / (100 * seconds);
  };
  pacing.start();
  return { pacing, shareOver };
}

it('enables it gradually while the event loop is busy, and goes on from there after a light period', async () => {
  const { shareOver } = paced();
  expect(await shareOver(5, 0.2)).toBe(0);
  const first = await shareOver(10, 0.8);
  expect(first).toBeGreaterThan(0);
  expect(first).toBeLessThan(0.02);
  await shareOver(63, 0.8);
  expect(await shareOver(2, 0.8)).toBe(1);
  await shareOver(1, 0.2);
  expect(await shareOver(2, 0.2)).toBe(0);
  await shareOver(1, 0.8);
  expect(await shareOver(2, 0.8)).toBe(1);
});

it('leaves it enabled when stopped within a window', async () => {
  const { pacing, shareOver } = paced();
  await shareOver(1, 0.8);
  pacing.stop();
  expect(await shareOver(3, 0.2)).toBe(1);
});
