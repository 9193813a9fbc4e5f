/** A rude client that is told of no node: by one that has just started and knows of none. */
import { expect, it } from 'vitest';
import { History, Pace, RudeClient } from '../../../chaos/workload/index.ts';
import type { WorkloadHome } from '../../../chaos/workload/index.ts';
import { seededRandom } from '../../../raft/index.ts';
import type { KafkaClient } from '../../../src/client/index.ts';

it('has nobody to be rude to, and comes again', async () => {
  const failures: unknown[] = [];
  const client = { refresh: () => Promise.resolve({ brokers: new Map() }), leaderOf: () => null };
  const ticks: (() => void)[] = [];
  const home: WorkloadHome = {
    client: () => client as unknown as KafkaClient,
    world: { now: () => 0, after: (_, tick) => ticks.push(tick), fail: (error) => failures.push(error) },
  };
  const topic = { topic: 't', partitions: 1, everyMs: 1, pace: new Pace({ kind: 'always-busy' }, () => 0) };
  const rude = new RudeClient(home, new History(), { name: 'rude', ...topic, random: seededRandom('rude') }).start();
  for (let acts = 0; acts < 20; acts += 1) ticks.shift()?.();
  await new Promise(setImmediate);
  expect(rude.pending).toBe(0);
  expect(failures).toEqual([]);
});
