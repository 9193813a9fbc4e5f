/** The counts in the report of a chaos run come from what its cluster and its checkers did. */
import { expect, test } from 'vitest';
import { recordActivity } from '../../chaos/activity.ts';
import { INVARIANTS } from '../../chaos/checkers/index.ts';
import { SimCluster } from '../../chaos/cluster/index.ts';
import { runSeed } from '../../chaos/command/seed-run.ts';
import { Tally } from '../../chaos/command/tally.ts';

test('counts the faults, records and checks of a real seed, in 80 columns', async () => {
  const outcome = await runSeed({
    seed: '1',
    shape: { profile: 'basic', milliseconds: 1500 },
    decisions: [
      { at: 400, kind: 'kill', node: 2 },
      { at: 500, kind: 'start', node: 2 },
      { at: 900, kind: 'block', from: 'node1', to: 'node3' },
      { at: 900, kind: 'block', from: 'node3', to: 'node1' },
      { at: 1000, kind: 'unblock', from: 'node1', to: 'node3' },
      { at: 1000, kind: 'unblock', from: 'node3', to: 'node1' },
      { at: 1100, kind: 'stop', node: 3 },
    ],
    shrinks: false,
    commit: '',
    onActivity: () => undefined,
  });
  const { counts, checks } = outcome.activity;
  expect(outcome.violation).toBeNull();
  expect(counts).toMatchObject({ crashes: 1, networkPartitions: 1, recordsReadBack: counts.recordsAcknowledged });
  expect(checks['R1']).toBe(counts.controllerElections);
  expect(Object.keys(checks).filter((name) => !(name in INVARIANTS) || /^[CQAJSBIY]\d/.test(name))).toEqual([]);
  const tally = new Tally();
  tally.add(outcome);
  const text = tally.verdict(1, 'complete', outcome.hash);
  expect(text).toMatch(/^Simulated 1 cluster of 3 nodes/);
  expect(text).toMatch(/^ {2}Raft elections.* passed$/m);
  expect(text).toMatch(/not checked: consumer groups; queues;/);
  expect(text.split('\n').filter(({ length }) => length > 80)).toEqual([]);
});

test('has no checks of a cluster that no checker watches', async () => {
  const { checks } = recordActivity();
  await new SimCluster({ seed: 1, nodes: 1 }).startAll();
  expect(Object.keys(checks)).toEqual(['X2', 'assertion', 'error']);
});
