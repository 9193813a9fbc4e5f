/**
 * An ending beyond the fault budget, after every other check: one voter lags, one is rolled back, and the third never returns.
 * Metadata is lost, and that is allowed.
 *
 *   E6  no producer id and no term of the lost metadata is given out again
 */
import { millis, present } from '../../raft/index.ts';
import type { Random } from '../../raft/index.ts';
import type { SimCluster } from '../cluster/index.ts';
import { violated } from '../workload/history.ts';
import type { Stage } from '../workload/index.ts';

const PATIENCE_MS = 120_000;
const RETRY_MS = 500;

/** The first id of a new block. */
async function allocate(cluster: SimCluster, number: number): Promise<number> {
  const { node } = present(cluster.node(number), `node ${number}`);
  const { config, incarnation } = node.options;
  const command = { kind: 'allocate-producer-ids', node: config.node, incarnation } as const;
  for (const end = cluster.world.now() + PATIENCE_MS; cluster.world.now() < end; await cluster.run(RETRY_MS)) {
    const outcome = await cluster.wait(node.commands().submit(command, millis(5000)));
    if (outcome.kind === 'answer' && outcome.answer.kind === 'done') return outcome.answer.value.first;
  }
  return violated('E6', `node ${number} got no producer ids within ${PATIENCE_MS} ms`);
}

/** For a whole cluster of three voters. */
export async function loseMetadata({ cluster, invariants }: Stage, random: Random): Promise<void> {
  const lagging = 1 + random.below(3);
  const rolledBack = 1 + (lagging % 3);
  const complete = 1 + (rolledBack % 3);
  invariants.isResting = true;
  const { disk } = cluster.machine(rolledBack);
  const snapshot = disk.snapshot();
  cluster.kill(lagging);
  const lostId = await allocate(cluster, complete);
  const lost = present(cluster.image(), 'metadata');
  for (const node of [rolledBack, complete]) cluster.kill(node);
  disk.restore(snapshot);
  cluster.startDead([complete]);
  await cluster.untilReady(PATIENCE_MS);
  const id = await allocate(cluster, lagging);
  if (id <= lostId) violated('E6', `producer id ${id} was given out after the lost metadata had reached ${lostId}`);
  const image = present(cluster.image(), 'metadata');
  if (image.term <= lost.term) violated('E6', `metadata term ${image.term} follows the lost term ${lost.term}`);
  for (const { id: topicId, name, partitions } of image.topicsById.values())
    for (const { index, leaderTerm, replication } of partitions) {
      const lostTerm = lost.topicsById.get(topicId)?.partitions[index]?.leaderTerm ?? -1;
      if (replication === 'isr' && leaderTerm <= lostTerm)
        violated('E6', `term ${leaderTerm} of ${name}-${index} follows the lost term ${lostTerm}`);
    }
}
