/** The faults that some adapter seeds add after the storms, when the cluster has recovered and the clients are still busy. */
import type { Random } from '../../raft/index.ts';
import { checked } from '../activity.ts';
import type { AdapterWorkload } from '../adapters/index.ts';
import { BOUNDS, votesRegained } from '../checkers/index.ts';
import type { DeclaredLoss } from '../checkers/index.ts';
import type { SimCluster } from '../cluster/index.ts';
import { violated } from '../workload/index.ts';
import type { Stage } from '../workload/index.ts';
import { watchDeclared } from './beyond.ts';
import { allWhole, pick } from './harm.ts';
import { ledQueues, QUEUE_INDEX } from './queue-faults.ts';
import type { CampaignShape } from './shape.ts';
import { fillDisksWithDeadLetters } from './tight-disks.ts';

const BUSY_MS = 1500;
/** For the followers to delete their segments too. */
const RECLAIM_MS = 60;

/** Drains and audits the queues. Returns the new checker if Kafka records may have been lost on the way. */
export async function endAdapters(
  stage: Stage,
  shape: CampaignShape,
  clients: AdapterWorkload,
  random: Random,
): Promise<DeclaredLoss | null> {
  const fillsDisk = shape.adapters?.fullDisk === true && shape.voters >= 3;
  const losesPower = shape.adapters?.blackout === true;
  if (shape.adapters?.rebuild === true) await rebuildIndexes(stage, clients);
  if (fillsDisk || losesPower) await whole(stage);
  const declared = losesPower ? await blackout(stage, shape, clients, random) : null;
  if (fillsDisk) {
    // A voter with a new disk and another with a full one leave no majority of three.
    await votesRegained(stage.cluster, stage.patience);
    const node = pick(random, ledQueues(stage.cluster))?.leader ?? 1;
    const { disk } = stage.cluster.machine(node);
    // Below its reserve a node refuses writes. With no byte left it may also exit.
    const left = random.below(4) === 0 ? 0 : stage.cluster.config(node).limits.freeBytesMin / 2;
    disk.capacityBytes = disk.usedBytes() + left;
    await stage.cluster.run(BUSY_MS);
  }
  await clients.finish();
  stage.heal();
  if (fillsDisk) {
    stage.cluster.startDead();
    await whole(stage);
    await fillDisksWithDeadLetters(stage, random.fork('tight disks'));
  }
  return declared;
}

/** Afterwards the clients are served only from what the reclaimed logs still hold. */
async function rebuildIndexes(stage: Stage, { health }: AdapterWorkload): Promise<void> {
  const { cluster } = stage;
  await whole(stage);
  await untilReclaim(cluster);
  health.notePowerLoss(null);
  for (const node of cluster.numbers()) {
    cluster.kill(node);
    cluster.machine(node).damageStore(QUEUE_INDEX);
  }
  cluster.startDead();
  await whole(stage);
  await cluster.run(BUSY_MS / 3);
}

async function whole({ cluster, patience }: Stage): Promise<void> {
  const milliseconds = patience * (BOUNDS.controller + BOUNDS.inSync);
  checked('L4');
  if (!(await cluster.world.run(() => allWhole(cluster), { milliseconds })))
    violated(
      'L4',
      `timed out ${milliseconds} ms after faults ended, waiting for all nodes to be ready and all ISRs to be full`,
    );
}

/** Grows when a queue gives up the segment of an unfinished message, which it has copied forward. */
const logStarts = (cluster: SimCluster): number =>
  cluster
    .nodes()
    .flatMap(({ node }) => node.queueEngine.subscriptions())
    .filter((each) => (each.stats().oldest?.offset ?? Infinity) < each.partition.localStart)
    .reduce((sum, { partition }) => sum + partition.localStart, 0);

async function untilReclaim(cluster: SimCluster): Promise<void> {
  const deadline = cluster.world.now() + BUSY_MS;
  for (const before = logStarts(cluster); logStarts(cluster) <= before && cluster.world.now() < deadline;)
    await cluster.run(RECLAIM_MS);
}

/** The kernels write their caches back. Soon afterwards all nodes lose power, if possible just after a queue has reclaimed disk. */
async function blackout(
  stage: Stage,
  { flush }: CampaignShape,
  { health }: AdapterWorkload,
  random: Random,
): Promise<DeclaredLoss | null> {
  const { cluster } = stage;
  await cluster.run(BUSY_MS / 3);
  const syncedAt = cluster.world.now();
  for (const node of cluster.numbers()) cluster.machine(node).disk.writeBack();
  await untilReclaim(cluster);
  await cluster.run(RECLAIM_MS * random.fraction());
  const declared = flush === 'always' ? null : watchDeclared(stage);
  health.notePowerLoss(flush === 'always' ? null : syncedAt);
  for (const node of cluster.numbers())
    cluster.powerLoss(node, pick(random, ['lose-all', 'mixed'] as const) ?? 'mixed');
  cluster.startDead();
  return declared;
}
