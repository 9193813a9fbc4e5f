/**
 * Elections on a partition that nobody writes to, and then an outage. A later write would give every log in the ISR the newest term,
 * and so hide an election that ranks logs wrongly (figure 8 of the Raft paper).
 *
 * ```
 *  first   ─ writes a record ─ dies ───────── follows ──────────── outage ─ returns
 *  second  ─ misses it ─────── leads ─ dies ────────────────────────────── returns
 *  third   ─ copies it ─────── hears nothing ─ leads, commits it ─ outage ───────────── returns late
 * ```
 * These steps check nothing. The campaign (`quiet-outage.ts`) and the cluster model both run them.
 */
import { BOUNDS } from '../checkers/index.ts';
import type { SimCluster } from '../cluster/index.ts';

export interface QuietPlan {
  /** The second leader lives until a client's retry reaches it. */
  readonly briefLeaderWrites: boolean;
  /** How many further leaders are killed and restarted. */
  readonly elections: number;
  /** Who returns late from the outage, by its role before it. */
  readonly late: 'leader' | 'follower' | 'stale';
}

export interface QuietScene {
  readonly cluster: SimCluster;
  /** The steps watch its partition 0, which has three replicas. */
  readonly topic: string;
  /** How many times the defaults the timeouts are. */
  readonly patience: number;
}

const COPY_MS = 1000;
const RESTART_MS = 50;
/** Enough for followers to learn of a commit. */
const SETTLE_MS = 500;

function within({ cluster, patience }: QuietScene, milliseconds: number, holds: () => boolean): Promise<boolean> {
  return cluster.world.run(holds, { milliseconds: patience * milliseconds });
}

/** A restart that the nemesis has planned may come first. */
function start(cluster: SimCluster, node: number): void {
  if (!cluster.machine(node).running) cluster.launch(node);
}

/** What is on the way between the two is lost. */
function reset(cluster: SimCluster, one: number, other: number): void {
  const [left, right] = [cluster.machine(one), cluster.machine(other)];
  cluster.world.network.cut(left, right, 'reset', 0, null);
  cluster.world.network.cut(right, left, 'reset', 0, null);
}

async function untilLedWithout(scene: QuietScene, stale: number): Promise<void> {
  const { cluster, topic } = scene;
  await within(scene, BOUNDS.controller + BOUNDS.leaders, () => {
    const record = cluster.record(topic, 0);
    if (record === null || record.leader === null || record.leader === stale) return false;
    const replica = cluster.replica(record.leader, topic, 0);
    const isLed = replica !== null && replica.leading !== null && replica.highWatermark === replica.logEnd;
    return isLed && record.replicas.every((node) => node === stale || record.isr.includes(node));
  });
  await cluster.run(SETTLE_MS);
}

/**
 * Needs a healed cluster whose nodes all run.
 *
 * @param write sends a record with an idempotent producer, and does not wait for the response
 * @returns the node that led briefly, which is still down; null if the partition had no leader
 */
export async function electQuietly(scene: QuietScene, plan: QuietPlan, write: () => void): Promise<number | null> {
  const { cluster, topic } = scene;
  const { network } = cluster.world;
  const first = cluster.leader(topic, 0);
  // Replicas in the ISR succeed in the order of the assignment.
  const [second, third] = cluster.record(topic, 0)?.replicas.filter((node) => node !== first) ?? [];
  if (first === null || second === undefined || third === undefined) return null;
  const endOf = (node: number): number => cluster.replica(node, topic, 0)?.logEnd ?? 0;
  network.partition([cluster.machine(second)], [cluster.machine(first), cluster.machine(third)]);
  write();
  await within(scene, COPY_MS, () => endOf(third) > endOf(second));
  reset(cluster, first, second);
  cluster.kill(first);
  network.unblock(cluster.machine(first), cluster.machine(second));
  network.unblock(cluster.machine(second), cluster.machine(first));

  const hasOpenedTerm = (): boolean => {
    const role = cluster.replica(second, topic, 0)?.replica.core.role;
    return role?.kind === 'leader' && role.openSequence === null;
  };
  const isElected = (): boolean => hasOpenedTerm() || cluster.leader(topic, 0) === third;
  // The first stays down unless the controller needs its vote: it would copy the second's log.
  if (!(await within(scene, RESTART_MS, isElected))) start(cluster, first);
  await within(scene, BOUNDS.controller, isElected);
  const end = endOf(second);
  if (plan.briefLeaderWrites)
    await within(scene, COPY_MS, () => (cluster.replica(second, topic, 0)?.replica.core.durableEnd ?? 0) > end);
  reset(cluster, second, third);
  cluster.kill(second);
  network.heal();
  start(cluster, first);
  await untilLedWithout(scene, second);

  for (let left = plan.elections; left > 0; left -= 1) {
    const leader = cluster.leader(topic, 0);
    if (leader === null || leader === second) break;
    cluster.kill(leader);
    await cluster.run(RESTART_MS);
    start(cluster, leader);
    await within(scene, BOUNDS.controller, () => cluster.isReady(leader));
    await untilLedWithout(scene, second);
  }
  return second;
}

/**
 * Stops all nodes at once, and starts all but one replica. That one is still down at the end, when the others have elected a leader
 * or have had the time to.
 */
export async function outageWithLateReplica(
  scene: QuietScene,
  { late }: QuietPlan,
  stale: number,
  stop: (node: number) => void,
): Promise<void> {
  const { cluster, topic } = scene;
  const { leader = null, replicas = [] } = cluster.record(topic, 0) ?? {};
  const follower = replicas.find((node) => node !== leader && node !== stale);
  const absent = { leader, follower, stale }[late] ?? stale;
  const unrelated = cluster.dead().filter((node) => !replicas.some((replica) => replica === node));
  for (const node of cluster.numbers()) if (cluster.machine(node).running) stop(node);
  cluster.startDead([absent, ...unrelated]);
  await within(scene, 2 * (BOUNDS.controller + BOUNDS.leaders), () =>
    replicas.some((node) => (cluster.replica(node, topic, 0)?.leading ?? null) !== null),
  );
  await cluster.run(SETTLE_MS);
}
