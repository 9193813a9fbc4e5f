/** An epilogue of a campaign: a new topic sees the steps of `quiet-elections.ts`, and must keep what it has committed (P1, P2, D1). */
import type { Random } from '../../raft/index.ts';
import { AdminClient } from '../../src/client/index.ts';
import { readBack, recovered, sameReplicas } from '../checkers/index.ts';
import type { Stage } from '../workload/index.ts';
import { pick, shuffled } from './harm.ts';
import { electQuietly, outageWithLateReplica } from './quiet-elections.ts';
import type { QuietPlan } from './quiet-elections.ts';

const TOPIC = 'quiet';
const ACKED_MS = 10_000;

/** Needs a cluster of at least three machines that has recovered. */
export async function quietOutage(stage: Stage, random: Random, mayLosePower: boolean): Promise<void> {
  const { cluster, history, patience } = stage;
  const plan: QuietPlan = {
    briefLeaderWrites: random.below(4) === 0,
    elections: random.below(4) === 0 ? 1 + random.below(2) : 0,
    late: pick(random, ['leader', 'leader', 'leader', 'leader', 'follower', 'stale'] as const) ?? 'leader',
  };
  const [a = 1, b = 2, c = 3] = shuffled({ random }, cluster.numbers());
  // The second replica must hear of its election while it is cut off from the third.
  const [first, second, third] = c === cluster.controller() ? [a, c, b] : [a, b, c];
  // In the other partitions, the same faults hit other roles.
  const assignments = [
    [first, second, third],
    [first, third, second],
    [second, third, first],
    [third, second, first],
  ];
  await stage.topic(TOPIC, { assignments }, new AdminClient(stage.cluster.client('quiet-admin')));
  history.starts.add(TOPIC, null);
  const writer = stage.writer({ topic: TOPIC, idempotent: true });
  const write = (): void => assignments.forEach((_, partition) => writer.send(partition));
  write();
  await stage.until(() => writer.pending === 0, patience * ACKED_MS);

  const scene = { cluster, topic: TOPIC, patience };
  const stale = await electQuietly(scene, plan, write);
  if (stale === null) return;
  await stage.until(() => writer.pending === 0, patience * ACKED_MS);
  const losesPower = mayLosePower && random.below(2) === 0;
  await outageWithLateReplica(scene, plan, stale, (node) =>
    losesPower ? cluster.powerLoss(node) : cluster.kill(node),
  );
  cluster.startDead();
  await recovered(cluster, { patience });
  await sameReplicas(cluster, stage.invariants.chains);
  await readBack(cluster, history, [TOPIC]);
}
