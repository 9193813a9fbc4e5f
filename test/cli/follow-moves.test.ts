/** The list of moves and the replicas come from two requests, whose nodes apply metadata at different times. */
import { expect, it } from 'vitest';
import { followMoves } from '../../src/cli/placement/progress.ts';

const MOVE = { topic: 't', partition: 0, from: [1, 4], to: [1, 3], bytes: 0 };
const MOVING = { hosts: [1, 3, 4], isListed: true };
const UNLISTED = { hosts: [1, 3, 4], isListed: false };

/** Each poll sees the next view, and the last one stays. Resolves to the view at which the wait ended. */
async function follow(views): Promise<unknown> {
  let [polls, now] = [0, 0];
  const view = () => views[Math.min(polls, views.length - 1)];
  const listed = { partitionIndex: 0, replicas: [1, 3, 4], addingReplicas: [3], removingReplicas: [4] };
  const kafka = {
    any: async () => ({ errorCode: 0, topics: view().isListed ? [{ name: 't', partitions: [listed] }] : [] }),
    refresh: async () => ({
      topics: new Map([['t', { partitions: [{ index: 0, replicas: view().hosts, isr: [1], leader: 1 }] }]]),
      brokers: new Map(),
    }),
    sleep: async (ms) => ([polls, now] = [polls + 1, now + ms]),
    ports: { clock: { setTimer: () => ({ cancel: () => undefined }) } },
  };
  const access = { kafka, status: async () => ({}) };
  await followMoves(
    { access, timeoutMs: 30_000, now: () => now, note: () => undefined, onInterrupt: () => undefined },
    [MOVE],
  );
  return view();
}

it('waits for a move that the replicas show before the list does', async () => {
  const arrived = { hosts: [1, 3], isListed: false };
  expect(await follow([UNLISTED, UNLISTED, MOVING, arrived])).toBe(arrived);
});

it('ends if the partition keeps its old and its new replicas, because it has grown', async () => {
  expect(await follow([UNLISTED])).toBe(UNLISTED);
});

it('ends at once if the partition has grown onto another node', async () => {
  const grown = { hosts: [1, 4, 2], isListed: false };
  expect(await follow([grown, MOVING])).toBe(grown);
});

it('reports a cancelled move', async () => {
  await expect(follow([MOVING, { hosts: [1, 4], isListed: false }])).rejects.toThrow('cancelled or changed');
});
