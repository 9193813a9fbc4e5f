/** Which coordinator partition a node uses for its queue commits. */
import { expect, it } from 'vitest';
import { CoordinatorChoice } from '../../../src/coordinators/transactions/coordinator-choice.ts';

const ledBy = (...leaders) => ({ partitions: leaders.map((leader) => ({ leader })) }) as never;

it('prefers a partition that the node leads, then any with a leader', () => {
  const choice = new CoordinatorChoice();
  expect([ledBy(1, 2, 3), ledBy(2, null, 3), ledBy(null, null)].map((topic) => choice.choose(topic, 1, 0))).toEqual([
    0, 2, 1,
  ]);
});

it('tries the others in turn while partitions do not respond, and returns after 30 s', () => {
  const [choice, topic] = [new CoordinatorChoice(), ledBy(1, 2, 3)];
  const chosen = [0, 2000, 4000, 6000].map((now) => {
    const index = choice.choose(topic, 1, now);
    choice.avoid(index, now);
    return index;
  });
  expect(chosen).toEqual([0, 1, 2, 0]);
  expect([35_999, 36_000].map((now) => choice.choose(topic, 1, now))).toEqual([1, 0]);
});
