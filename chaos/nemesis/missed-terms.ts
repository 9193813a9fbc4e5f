/**
 * The only voter that can be elected has missed terms, and must learn of them from one that cannot (etcd #8243).
 *
 * ```
 *  first   ─ leads, is cut off, writes a record ─────────────────────────── is back: the longer log, the older term
 *  second  ─────────── campaigns, twice: what it asks for is lost ───────── the shorter log, the newer term
 *  third   ─ dies, starts ─ says that it would vote ─────────────── dies for good
 * ```
 */
import { BOUNDS, describeCluster } from '../checkers/index.ts';
import type { SimCluster } from '../cluster/index.ts';
import { violated } from '../workload/index.ts';

const VOTERS = [1, 2, 3];
/** A pre-vote asks for the next term: to be one of the past it must have missed two. */
const MISSED = 2;

/** Three voters, which all vote; virtual time passes. `patience`: how many times the defaults the timeouts are. */
export async function electsAfterMissedTerms(cluster: SimCluster, patience: number): Promise<void> {
  const { world } = cluster;
  const first = cluster.controller();
  const [one, other] = VOTERS.filter((node) => node !== first);
  if (first === null || one === undefined || other === undefined) return;
  const coreOf = (node: number) => cluster.node(node)?.node.metadata?.replica.core;
  const termOf = (node: number): number => coreOf(node)?.term ?? 0;
  const limit = { milliseconds: patience * BOUNDS.controller };

  const directories = VOTERS.map((node) => coreOf(node)?.config.self.directory);

  // The record is the one that fences who died.
  const end = coreOf(first)?.log.end ?? 0;
  world.network.partition([cluster.machine(first)], [cluster.machine(one)]);
  cluster.kill(other);
  await world.run(() => (coreOf(first)?.log.end ?? 0) > end, limit);
  world.network.partition([cluster.machine(first)], [cluster.machine(other)]);

  let third = other;
  for (let missed = 1; missed <= MISSED; missed += 1) {
    cluster.startDead();
    const campaigns = (node: number): boolean => termOf(node) >= termOf(first) + missed;
    await world.run(() => campaigns(one) || campaigns(other), limit);
    const second = campaigns(one) ? one : other;
    third = second === one ? other : one;
    cluster.kill(third);
    // Else it would ask again when the third is back.
    await world.run(() => coreOf(second)?.role.kind !== 'candidate', limit);
  }

  // What it had sent as leader would arrive, and be answered with the newer term.
  for (const node of VOTERS) if (node !== third) cluster.kill(node);
  cluster.startDead([third]);
  world.network.heal();
  const isElected = await world.run(() => VOTERS.some((node) => coreOf(node)?.role.kind === 'leader'), limit);
  // Earlier damage can stop a node meanwhile. It returns with a new directory, which has no vote.
  const hasLostVote = VOTERS.some(
    (node, at) => (coreOf(node)?.config.self.directory ?? directories[at]) !== directories[at],
  );
  if (!isElected && !hasLostVote)
    violated(
      'L1',
      `no controller without node ${third}, after node ${first} has missed terms${describeCluster(cluster)}`,
    );
  cluster.startDead();
}
