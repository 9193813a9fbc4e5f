/** Whether a move must keep a leaving replica for a hole of one that stays. */
import { expect, it } from 'vitest';
import { mayFill } from '../../src/replication/repair/index.ts';
import { EXTENT, STEP } from '../../src/replication/repair/verify-methods.ts';
import { keyed } from '../storage/keyed-batches.ts';
import { Copy } from '../storage/repair-rig.ts';

/** Two in a segment, with a compaction gap from 4 to 6. */
const BATCHES = [0, 1, 2, 3, 6, 7].map((base) => keyed(base, `k${base}=1`));

it.each([
  ['has all of it', [], [1, 4], true],
  ['has its start', [2, 3], [1, 4], true],
  ['has its middle', [1, 3], [1, 4], true],
  ['has its end', [1, 2], [1, 4], true],
  ['has the same hole', [1, 2, 3], [1, 4], false],
  ['ends inside it', [], [7, 10], true],
  ['ends before it', [], [8, 10], false],
  ['has compacted all of it', [], [4, 6], true],
  ['has only a compaction gap after its own hole', [3], [3, 6], false],
])('a replica that %s', async (_case, damaged, [base, end], expected) => {
  const [copy] = await Copy.many(1, BATCHES, { compact: true, segmentBytesMax: 150 });
  const { integrity, logEnd } = copy.log;
  for (const at of damaged) copy.flip(BATCHES[at]);
  const call = async (_node, method, request) => {
    const common = { found: [], foundCount: 0, bytes: 0, holes: integrity.holes };
    const extent = method === EXTENT && { base: 0, end: logEnd, highWatermark: logEnd };
    const step = method === STEP && (await integrity.verify(request, request.bytesMax));
    return { kind: 'ok', value: { ...common, ...extent, ...step } };
  };
  expect(await copy.run(mayFill({ call }, 'group', [1], { base, end }))).toBe(expected);
});
