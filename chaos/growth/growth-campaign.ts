/**
 * One seed of the `growth` profile. The changes follow from the seed and the shape, so a run has no decisions.
 *
 * ```
 *  found ─▶ workload ─▶ joins, deaths, drains … ─▶ goals met (N3) ─▶ no more moves (N4) ─▶ destroy what the status allows (N9) ─▶ audits
 * ```
 */
import { millis, present, seededRandom } from '../../raft/index.ts';
import type { Random } from '../../raft/index.ts';
import { THIS_SOFTWARE } from '../../src/platform/feature-level/index.ts';
import { checked } from '../activity.ts';
import { playSeeded, shuffled } from '../nemesis/index.ts';
import type { RunResult } from '../nemesis/index.ts';
import { Recorder } from '../report/index.ts';
import type { NodeRecorder } from '../report/index.ts';
import { startWorkload, violated } from '../workload/index.ts';
import { setClusterConfig } from './change-context.ts';
import type { ChangeContext } from './change-context.ts';
import { CHANGES, destroyTolerated } from './changes.ts';
import { settle } from './goals.ts';
import { COPY_RATE, DEAD_MS, GrowthStage, REST_MS } from './growth-stage.ts';
import { MoveChecks } from './move-checks.ts';
import { drawGrowthShape } from './shape.ts';
import type { GrowthShape } from './shape.ts';
import { untilServing } from './survival.ts';

/** Topics that are written once, so that partitions differ in size. */
const BALLAST = [
  { topic: 'ballast-small', partitions: 3, padding: 1000, configs: {} },
  { topic: 'ballast-quorum', partitions: 2, padding: 2000, configs: { replication: 'quorum' } },
  { topic: 'ballast-large', partitions: 3, padding: 5000, configs: {} },
] as const;

export async function growthCampaign(options: {
  readonly seed: string;
  readonly shape?: Partial<GrowthShape> | undefined;
  readonly onRecorder?: ((recorder: NodeRecorder) => void) | undefined;
}): Promise<RunResult<GrowthShape>> {
  const { seed } = options;
  const random = seededRandom(seed).fork('growth');
  const shape = drawGrowthShape(random.fork('shape'), options.shape);
  const stage = new GrowthStage(seed, shape);
  options.onRecorder?.(new Recorder(stage));
  const faults: Record<string, number> = {};
  return playSeeded({ seed, shape }, stage, {
    lines: stage.lines,
    faults,
    markers: stage.reached,
    play: () => play(stage, random.fork('changes'), faults),
  });
}

async function play(stage: GrowthStage, random: Random, faults: Record<string, number>): Promise<void> {
  const { cluster, shape } = stage;
  await stage.open();
  const moves = new MoveChecks(stage);
  await addBallast(stage);
  await startWorkload(stage, shape.workload);
  if (shape.upgraded) await upgrade(stage);
  await setClusterConfig(stage, 'autopilot.throttled.rate', COPY_RATE);
  for (const [at, name] of shape.changes.entries()) {
    const context = { stage, moves, random: random.fork(String(at)) };
    await pinTopic(context);
    if (await CHANGES[name](context)) faults[name] = (faults[name] ?? 0) + 1;
    if (context.random.below(4) === 0) await settle(stage);
    else await cluster.run(context.random.below(shape.milliseconds));
  }
  await finish({ stage, moves, random: random.fork('end') });
}

async function addBallast(stage: GrowthStage): Promise<void> {
  for (const { topic, partitions, configs } of BALLAST) await stage.topic(topic, { partitions, configs });
  const writers = BALLAST.map(({ topic, partitions, padding }) =>
    stage.writer({ topic, partitions, padding, idempotent: true, everyMs: 25, pendingMax: 1 }).start(),
  );
  await stage.cluster.run(1000);
  for (const writer of writers) writer.stop();
}

async function upgrade(stage: GrowthStage): Promise<void> {
  const { node } = present(stage.cluster.nodes()[0], 'a node');
  const command = { kind: 'raise-feature-level', level: THIS_SOFTWARE.maxLevel, validateOnly: false } as const;
  await stage.wait(node.commands().submit(command, millis(5000)));
}

/** As soon as there are three nodes to place it on. */
async function pinTopic({ stage, random }: ChangeContext): Promise<void> {
  const nodes = shuffled({ random }, stage.receivers()).slice(0, Math.max(3, stage.shape.replicas));
  if (nodes.length < 3 || stage.pinnedTopics.has('pinned')) return;
  await untilServing(stage);
  stage.pinnedTopics.add('pinned');
  await stage.topic('pinned', { assignments: [nodes, nodes, nodes] });
}

/** N4. A partition that rests may still be due for a move, so the cluster has settled once a whole rest passes without one. */
async function checkAtRest({ stage, moves }: ChangeContext): Promise<void> {
  stage.stop();
  const since = stage.now();
  checked('N4');
  while (stage.now() - moves.lastStepAt < REST_MS + DEAD_MS / 2) {
    if (moves.lastStepAt > since + 3 * REST_MS) violated('N4', 'replicas keep moving, although nothing is written');
    await stage.cluster.run(1000);
  }
}

async function finish(context: ChangeContext): Promise<void> {
  const { stage, random } = context;
  const { cluster } = stage;
  await settle(stage);
  if (stage.mode === 'off') {
    stage.note('Autopilot is turned on');
    stage.mode = 'balance';
    await setClusterConfig(stage, 'autopilot', stage.mode);
    await settle(stage);
  }
  if (stage.mode === 'balance' && random.below(stage.shape.unequalDisks ? 2 : 6) === 0) await checkAtRest(context);
  // The cluster must survive as it is, and the audits need replicas that stay where they are.
  await setClusterConfig(stage, 'autopilot', 'off');
  await cluster.run(1000);
  stage.mode = 'off';
  await settle(stage);
  await destroyTolerated(context);
  if (cluster.numbers().every((node) => node > stage.shape.founders || stage.gone.has(node)))
    stage.reached.add('founders-gone');
  await stage.end({ dead: cluster.numbers().filter((node) => !stage.present.has(node)) });
}
