/**
 * An epilogue of a campaign: one node is far from the others, and writers never pause for as long as a round trip to it. Any such
 * pause would let a replica catch up that otherwise never does.
 *
 *   L16  a move to the far node completes, it rejoins after a restart, and the cluster becomes healthy, all while the writes go on
 */
import type { Random } from '../../raft/index.ts';
import { AdminClient, ReassignmentAdmin } from '../../src/client/index.ts';
import { NodeView } from '../../src/protocols/http/index.ts';
import { checked } from '../activity.ts';
import { describeCluster, inSyncBound, readBack, recovered, sameReplicas } from '../checkers/index.ts';
import type { SimCluster } from '../cluster/index.ts';
import { violated } from '../workload/index.ts';
import type { RecordWriter, Stage } from '../workload/index.ts';
import { shuffled } from './harm.ts';

const MODES = ['isr', 'quorum'] as const;
const TOPICS = MODES.map((mode) => `steady-${mode}`);
const WRITES_PER_ROUND_TRIP = 4;
const AWAY_MS = 500;
const LOOK_MS = 100;
/** At the default timeouts. There is next to nothing to copy. */
const WELL_MS = 15_000;

/** Needs a cluster of at least three machines that has recovered. */
export async function unequalLinks(stage: Stage, random: Random): Promise<void> {
  const { cluster, history, patience } = stage;
  const [far = 1, ...near] = shuffled({ random }, cluster.numbers());
  const admin = new AdminClient(cluster.client('distant-admin'));
  for (const replication of MODES)
    await stage.topic(`steady-${replication}`, { assignments: [near.slice(0, 3)], configs: { replication } }, admin);
  await recovered(cluster, { patience });
  // Earlier faults may have left something that only an operator ends.
  const wasHealthy = clusterProblem(cluster) === null;
  const untilWell = (after: string): Promise<void> =>
    whileWriting(stage, after, () => replicaProblem(cluster, far) ?? (wasHealthy ? clusterProblem(cluster) : null));

  const roundTripMs = 20 + random.below(181);
  setDistance(cluster, far, roundTripMs, random);
  const writers = TOPICS.map((topic): RecordWriter => {
    history.starts.add(topic, null);
    const everyMs = roundTripMs / WRITES_PER_ROUND_TRIP;
    return stage.writer({ topic, idempotent: true, everyMs, pendingMax: Infinity }).start();
  });
  await cluster.run(2 * roundTripMs);

  const target = [...near.slice(0, 2), far];
  const moves = TOPICS.map((topic) => ({ topic, partition: 0, target }));
  const [refusal] = await stage.wait(new ReassignmentAdmin(cluster.client('distant-mover')).alter(moves));
  if (refusal !== undefined) violated('L16', `a move to node ${far} was refused: ${refusal.message}`);
  await untilWell(`a move to node ${far}, which is ${Math.round(roundTripMs)} ms away`);

  cluster.kill(far);
  await cluster.run(AWAY_MS);
  cluster.startDead();
  await untilWell(`the restart of node ${far}, which is ${Math.round(roundTripMs)} ms away`);

  for (const writer of writers) writer.stop();
  stage.heal();
  if (!(await stage.until(() => writers.every(({ pending }) => pending === 0), inSyncBound(patience))))
    violated('L3', `the steady writers got no response${describeCluster(cluster)}`);
  await recovered(cluster, { patience });
  await sameReplicas(cluster, stage.invariants.chains);
  await readBack(cluster, history, TOPICS);
}

/** Each link divides the round trip differently between its directions. */
function setDistance(cluster: SimCluster, far: number, roundTripMs: number, random: Random): void {
  const { network } = cluster.world;
  for (const near of cluster.numbers().filter((node) => node !== far)) {
    const there = roundTripMs * (0.1 + 0.8 * random.fraction());
    const latency = (least: number): { least: number; tail: number } => ({ least, tail: least / 20 });
    network.setLatency(cluster.machine(near), cluster.machine(far), latency(there));
    network.setLatency(cluster.machine(far), cluster.machine(near), latency(roundTripMs - there));
  }
}

function replicaProblem(cluster: SimCluster, far: number): string | null {
  if (!cluster.isReady(far)) return `node ${far} is not ready`;
  for (const topic of TOPICS) {
    const record = cluster.record(topic, 0);
    if (record?.reassignment !== undefined && record.reassignment !== null) return `${topic}-0 is still moving`;
    if (record?.isr.some((node) => node === far) !== true) return `node ${far} is not in sync in ${topic}-0`;
  }
  return null;
}

/** By the status and the readiness check of every node. */
function clusterProblem(cluster: SimCluster): string | null {
  for (const { node } of cluster.nodes()) {
    const view = new NodeView(node, () => true);
    const { verdict, reasons } = view.status();
    const problem = verdict === 'healthy' ? view.catchingUp() : `${verdict}: ${reasons.join('; ')}`;
    if (problem !== null) return `node ${node.options.config.node} reports "${problem}"`;
  }
  return null;
}

async function whileWriting({ cluster, patience }: Stage, after: string, problem: () => string | null): Promise<void> {
  const bound = patience * WELL_MS;
  const deadline = cluster.world.now() + bound;
  for (let found = problem(); found !== null; found = problem()) {
    if (cluster.world.now() >= deadline)
      violated('L16', `${found}, ${bound} ms after ${after}${describeCluster(cluster)}`);
    await cluster.run(LOOK_MS);
  }
  checked('L16');
}
