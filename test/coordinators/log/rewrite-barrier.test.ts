/** The batches of a rewrite replace older records, so they are synced whatever `flush` is. */
import { expect, test, vi } from 'vitest';
import { offset, term } from '../../../raft/index.ts';
import { isSyncBarrier } from '../../../storage/batch/index.ts';
import { coordinatorLog } from '../../../src/coordinators/log/coordinator-log.ts';
import { PartitionRig, WALL } from '../../partition/partition-rig.ts';
import { NodeBench } from '../groups/node-bench.ts';

test('a rewrite asks for a sync, and a commit does not', async () => {
  const bench = new NodeBench({ compactionBytesMin: 3_000, compactionFactor: 3 });
  const append = vi.fn();
  const open = bench.log.lead.bind(bench.log);
  vi.spyOn(bench.log, 'lead').mockImplementation((...parts) => {
    const log = open(...parts);
    return { ...log, append: append.mockImplementation(log.append) };
  });
  await bench.lead();
  let commits = 0;
  for (; bench.log.logStart === 0; commits += 1) await bench.commit('group', commits);
  expect(append.mock.calls.filter(([, , , , synced]) => synced === true)).toHaveLength(1);
  expect(append.mock.calls.length).toBeGreaterThan(commits);
});

test('a synced append is a sync barrier', async () => {
  const rig = await new PartitionRig({ nodes: 1 }).lead();
  const produce = vi.spyOn(rig.partition(), 'produce');
  const log = coordinatorLog(rig.partition(), term(1), offset(0));
  for (const synced of [false, true])
    log.append([{ key: Buffer.from('key'), value: null }], WALL, () => undefined, null, synced);
  expect(produce.mock.calls.map(([batch]) => isSyncBarrier(batch))).toEqual([false, true]);
});
