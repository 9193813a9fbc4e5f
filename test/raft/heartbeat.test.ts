/** Heartbeats that the driver asks for before they are due. */
import { expect, it } from 'vitest';
import { nextDue } from '../../raft/index.ts';
import { Bench, sentOf } from './cluster/bench.ts';

function idleLeader(): Bench {
  const bench = new Bench();
  bench.win(2, 3);
  bench.persist();
  for (const peer of [2, 3]) bench.acknowledge(peer);
  bench.tick(200);
  for (const peer of [2, 3]) bench.acknowledge(peer);
  return bench;
}

const heartbeats = (bench: Bench): number => sentOf(bench.step({ kind: 'tick', heartbeat: true })).length;

it('sends an early heartbeat only on request, and the next one is due an interval later', () => {
  const bench = idleLeader();
  expect(sentOf(bench.tick(50))).toEqual([]);
  expect(heartbeats(bench)).toBe(2);
  expect(nextDue(bench.core)).toBe(bench.now + 200);
});

it('sends one heartbeat when one is due as well', () => {
  const bench = idleLeader();
  bench.now += 200;
  expect(heartbeats(bench)).toBe(2);
});

it('sends none to followers that are being sent batches, and none as a follower', () => {
  const bench = idleLeader();
  bench.propose(1);
  bench.now += 50;
  expect([heartbeats(bench), heartbeats(new Bench())]).toEqual([0, 0]);
});
