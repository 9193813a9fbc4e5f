/** D12, with a test that removes files through the disk ports of stopped nodes. */
import { expect, it } from 'vitest';
import { copiesInLog, LastCopies, LOGS } from '../../../chaos/checkers/index.ts';
import { removeTreeAtRest } from '../../../chaos/sim/index.ts';
import { Stage } from '../../../chaos/workload/index.ts';
import { present } from '../../../raft/index.ts';

/** The first batch is good on node 1 only, and in no journal. */
async function withOneGoodCopy() {
  const stage = new Stage({ seed: 1, nodes: 3 });
  const { cluster } = stage;
  const { ledger } = new LastCopies(cluster).watch();
  await stage.open();
  await stage.topic('t');
  stage.writer({ topic: 't' }).start();
  await cluster.run(100);
  await stage.quiet();
  await cluster.run(100);
  const partition = present(ledger.partitions()[0], 't-0');
  const { path, to } = present(copiesInLog(cluster.machine(1).disk, partition)[0], 'a batch');
  for (const node of cluster.numbers()) {
    cluster.kill(node);
    removeTreeAtRest(cluster.machine(node).disk, '/data/journal');
  }
  cluster.machine(2).disk.flipBit(path, 8 * to - 1);
  // The term, which the CRC does not cover.
  cluster.machine(3).disk.flipBit(path, 8 * 14);
  return { cluster, partition, path, diskOf: (node: number) => cluster.machine(node).ports().disk };
}

it.each(['removeFile', 'removeTree', 'truncate', 'write'] as const)('reports %s of the last good copy', async (how) => {
  const { cluster, partition, path, diskOf } = await withOneGoodCopy();
  const disk = diskOf(1);
  const file = await cluster.wait(disk.open(path, 'write'));
  const remove = {
    removeFile: () => disk.removeFile(path),
    removeTree: () => disk.removeTree(`${LOGS}/${partition.directory}`),
    truncate: () => file.truncate(0),
    write: () => Promise.resolve(file.write([new Uint8Array(40)], 0)),
  }[how];
  await expect(cluster.wait(remove())).rejects.toThrow('D12: node 1 removed the last good copy of t-0@0');
});

it('allows the removal of other copies, a move to the quarantine, and the removal of released records', async () => {
  const { cluster, partition, path, diskOf } = await withOneGoodCopy();
  const disk = diskOf(1);
  const entry = `${LOGS}/@quarantine/1-1-unknown-log`;
  await cluster.wait(diskOf(2).removeFile(path));
  await cluster.wait(disk.makeDirectory(entry));
  await cluster.wait(disk.rename(`${LOGS}/${partition.directory}`, `${entry}/${partition.directory}`));
  partition.onLogStart(Infinity);
  await expect(cluster.wait(disk.removeTree(entry))).resolves.toBeUndefined();
});

it.each([
  ['term', 14, false],
  ['records', 70, true],
])('judges the removal of an unfinished rewrite whose segment has damaged %s', async (_what, byte, isLost) => {
  const { cluster, path, diskOf } = await withOneGoodCopy();
  const disk = diskOf(1);
  const file = await cluster.wait(disk.open(`${path}.cleaned`, 'create'));
  await cluster.wait(Promise.resolve(file.write([Buffer.from(cluster.machine(1).disk.cachedBytes(path))], 0)));
  cluster.machine(1).disk.flipBit(path, 8 * byte);
  const outcome = await cluster.wait(disk.removeFile(`${path}.cleaned`)).then(() => 'allowed', String);
  expect(outcome).toContain(isLost ? 'D12: node 1 removed the last good copy' : 'allowed');
});
