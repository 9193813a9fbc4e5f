/** What a command that cannot move some partitions advises. */
import { expect, it } from 'vitest';
import { refuseBlocked } from '../../src/cli/placement/plans.ts';

it("one topic's partitions do not crowd out the advice for another", () => {
  const leaderless = Array.from({ length: 30 }, (_, partition) => ({
    topic: 'a',
    partition,
    reason: 'the partition has no leader',
    next: `recover ${partition}`,
  }));
  const pinned = { topic: 'b', partition: 0, reason: 'it was placed by hand', next: 'move it' };
  const next = expect.stringMatching(/^a: recover 0\nb: move it\n(a: recover \d+\n){18}then run this command again$/);
  expect(() => refuseBlocked('cannot drain', [...leaderless, pinned])).toThrow(expect.objectContaining({ next }));
});
