/** A short run of `npm run task -- fuzz:queues`. */
import { expect, it } from 'vitest';
import { REQUEST_NAMES } from '../fuzz/queues/requests.ts';
import { fuzzQueues } from '../fuzz/queues/run.ts';

it('no queue request ends a node or poisons a log', async () => {
  const outcomes = [...(await fuzzQueues({ seed: 1, requests: 480 })).keys()];
  expect(REQUEST_NAMES.filter((name) => !outcomes.some((outcome) => outcome.startsWith(`${name}: `)))).toEqual([]);
  expect(outcomes).toEqual(expect.arrayContaining(['QueueSettle: ok', 'QueueControl: ok', 'ShareFetch: ok']));
});
