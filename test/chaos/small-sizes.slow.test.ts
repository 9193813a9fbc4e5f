/** Small size thresholds reach the nodes of a campaign. */
import { expect, it } from 'vitest';
import { campaign } from '../../chaos/nemesis/index.ts';
import { quietWorkload } from '../chaos/workload/quiet-workload.ts';

it('both coordinators rewrite their logs in a short run', async () => {
  const workload = { ...quietWorkload(3), writers: 1, members: 2, transactions: 1 };
  const shape = { sizes: { coordinatorRewrite: 256 }, workload };
  const { failure, markers } = await campaign({ seed: 1, nodes: 3, faults: ['kill'], milliseconds: 4000, shape });
  expect(failure).toBeNull();
  expect(markers).toEqual(expect.arrayContaining(['offsets-log-rewritten', 'transaction-log-rewritten']));
});
