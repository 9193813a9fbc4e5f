/** How long users of a campaign wait. */
import { expect, it } from 'vitest';
import { Pace } from '../../../chaos/workload/pace.ts';

it('time goes on where a quiet phase ends, however late it is', () => {
  let now = 3617.183;
  const pace = new Pace({ kind: 'in-turn', busyMs: 100.1, quietMs: 900.3, slowdown: 100 }, () => now);
  for (let phase = 0; phase < 2000; phase += 1) {
    for (let step = 0; !pace.busy; step += 1) {
      expect(step).toBeLessThan(50);
      now += pace.wait(25);
    }
    now += 100.1;
  }
});
