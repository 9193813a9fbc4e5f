/** The AMQP 1.0 scenarios pass through failovers, and reach their checks. */
import { expect, it } from 'vitest';
import { recordActivity } from '../../../chaos/activity.ts';
import { AMQP1_SCENARIOS } from '../../../chaos/adapters/amqp1/scenarios.ts';
import { passingCampaign } from '../../../chaos/nemesis/index.ts';

it('keeps the invariants of AMQP 1.0 while leaders are killed', async () => {
  const activity = recordActivity();
  const adapters = { scenarios: Object.keys(AMQP1_SCENARIOS), calmMs: 500, fullDisk: false, blackout: false };
  await passingCampaign({
    seed: 1,
    profile: 'adapters',
    faults: ['kill-leader'],
    milliseconds: 2000,
    shape: { nodes: 3, workload: { writers: 1, everyMs: 2000 }, adapters: { ...adapters, rebuild: false } },
  });
  for (const invariant of ['A1', 'A3', 'A11', 'A16']) expect(activity.checks[invariant], invariant).toBeGreaterThan(0);
});
