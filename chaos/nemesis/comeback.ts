/**
 * Some nodes stay dead when a storm is over: the others come back from it alone. What needs everybody for that shows here.
 *
 * ```
 *  storm ─▶ some are killed, the others healed and started ─▶ controller, leaders, writes (L1 L2 L3 L4) ─▶ the rest starts
 * ```
 * A majority of voters with all that they had is among the others. A partition may wait for the dead when only these may lead it, or
 * too few copies are left to write to. Which ones may lead is a word of the cluster; it counts only where faults could have taken that
 * from the living: in ISR and ELR together there are never fewer than `min.insync.replicas`.
 */
import type { Random } from '../../raft/index.ts';
import { minInsyncReplicas } from '../../src/cluster/metadata/index.ts';
import type { Partition } from '../../src/cluster/metadata/index.ts';
import { recovered, writable } from '../checkers/index.ts';
import type { SimCluster } from '../cluster/index.ts';
import { isSpoiled } from '../workload/index.ts';
import type { Stage } from '../workload/index.ts';
import { fewestVoters } from './budget.ts';
import { shuffled } from './harm.ts';
import type { CampaignShape } from './shape.ts';

/** A sync that began on a slow disk takes so long, healed or not; with nobody to spare the others wait for it. */
export const SLOW_SYNC_MS = 32_000;

/** Who is to stay dead; none when all voters are needed. */
export function drawDead(cluster: SimCluster, voters: number, random: Random): readonly number[] {
  if (cluster.numbers().length === 1) return [];
  const most = 1 + random.below(cluster.numbers().length - 1);
  let whole = cluster.numbers().filter((node) => node <= voters && !isSpoiled(cluster, node));
  const dead: number[] = [];
  for (const node of shuffled({ random }, cluster.numbers())) {
    const left = whole.filter((voter) => voter !== node);
    if (dead.length === most || 2 * left.length <= voters) continue;
    dead.push(node);
    whole = left;
  }
  return dead;
}

/** The others are healed and started, and nobody works on the cluster. */
export async function comesBackWithout(
  { cluster, history, groupsBusy }: Stage,
  dead: readonly number[],
  { flush, faults, timeouts: patience }: Pick<CampaignShape, 'flush' | 'faults' | 'timeouts'>,
): Promise<void> {
  /** A power loss takes nothing, and its users do not change what is asked of the topic. */
  const keepsCopies = (topic: string): boolean =>
    flush === 'always' && !history.passing.has(topic) && !history.changing.has(topic);
  const needsDead = (partition: Partition): boolean => {
    const image = cluster.image();
    const topic = image?.topicsById.get(partition.topicId);
    if (image === null || topic === undefined) return false;
    const { replicas, isr, elr, replication } = partition;
    const alive = replicas.filter((node) => !dead.includes(node));
    const whole = alive.filter((node) => !isSpoiled(cluster, node));
    if (replication === 'quorum') return 2 * (replicas.length - whole.length) >= fewestVoters(partition);
    const least = minInsyncReplicas(image, topic, partition);
    if (alive.length < least) return true;
    const isKept = keepsCopies(topic.name) && replicas.length - whole.length < least;
    return !isKept && !alive.some((node) => isr.includes(node) || elr.includes(node));
  };
  if (faults.includes('slow-sync')) await cluster.run(SLOW_SYNC_MS);
  await recovered(cluster, { patience, dead, needsDead, groupsBusy });
  const topics = [...(cluster.image()?.topicsById.values() ?? [])];
  const skipWrites = topics.filter(({ partitions }) => partitions.some(needsDead)).map(({ name }) => name);
  await writable(cluster, history, { patience, dead, skipWrites });
}
