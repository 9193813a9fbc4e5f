/**
 * One seed of the `rot` profile.
 *
 * ```
 *  workload ──▓▓▓ damage, crashes ▓▓▓── heal ─▶ scrub and repair (the operator accepts losses) ─▶ all whole ─▶ the usual checks
 * ```
 */
import { seededRandom } from '../../raft/index.ts';
import { BOUNDS, LastCopies } from '../checkers/index.ts';
import { Nemesis, playSeeded, stageOf } from '../nemesis/index.ts';
import type { RunResult } from '../nemesis/index.ts';
import { Recorder } from '../report/index.ts';
import type { NodeRecorder } from '../report/index.ts';
import { Schedule } from '../schedule/index.ts';
import type { Decision } from '../schedule/index.ts';
import { Tiering } from '../tier/index.ts';
import { acceptLosses, startWorkload } from '../workload/index.ts';
import { CopyBudget } from './copy-budget.ts';
import { ROT_FAULTS } from './faults.ts';
import { GAP_TOPICS, Gaps } from './gaps.ts';
import { watchHoles } from './markers.ts';
import type { Reach } from './markers.ts';
import { METADATA_DAMAGE, metadataBecomesWhole } from './metadata-faults.ts';
import { asCampaign, drawRotShape } from './shape.ts';
import type { FixedRotShape, RotShape } from './shape.ts';
import { replicasBecomeWhole } from './whole-replicas.ts';

export interface RotCampaignOptions {
  readonly seed: string;
  readonly shape?: FixedRotShape | undefined;
  readonly decisions?: readonly Decision[] | undefined;
  readonly onRecorder?: ((recorder: NodeRecorder) => void) | undefined;
}

export async function rotCampaign(options: RotCampaignOptions): Promise<RunResult<RotShape>> {
  const { seed, decisions } = options;
  const random = seededRandom(seed).fork('rot');
  const shape = drawRotShape(random.fork('shape'), options.shape);
  const settings = [...shape.settings, `log.scrub.interval.ms=${shape.scrubMs}`];
  const stage = stageOf(seed, { ...asCampaign(shape), settings }, false);
  options.onRecorder?.(new Recorder(stage));
  const { cluster, history } = stage;
  const { world } = cluster;
  const markers = new Set<string>();
  const reach: Reach = (marker) => void markers.add(marker);
  watchHoles(cluster, reach);
  const copies = new LastCopies(cluster).watch();
  const tiering = shape.tiering ? new Tiering(stage, shape.tiering, copies.ledger) : null;
  const gaps = shape.faults.includes('every-copy') ? new Gaps(stage, copies, reach) : null;
  const schedule = new Schedule(cluster);
  const budget = new CopyBudget(cluster, copies.ledger, { ...shape, fragile: history.fragile });
  const nemesis = new Nemesis({ cluster, shape, faults: ROT_FAULTS, random: random.fork('faults'), budget, schedule });
  let healedAt: number | null = null;
  const play = async (): Promise<void> => {
    await stage.open();
    await gaps?.start();
    const workload = await startWorkload(stage, shape.workload, shape.storms);
    await tiering?.start();
    if (decisions === undefined) nemesis.begin();
    else schedule.replay(decisions);
    await cluster.run(shape.milliseconds);
    healedAt = world.now();
    nemesis.end();
    stage.heal();
    // `startDead` would kill a node that has yet to check its store.
    if (shape.faults.includes('damaged-store'))
      await cluster.until(() => cluster.stopping.size === 0, BOUNDS.inSync, 'the stops have ended');
    cluster.startDead();
    workload.stop();
    if (shape.faults.some((fault) => fault in METADATA_DAMAGE))
      await metadataBecomesWhole(cluster, BOUNDS.inSync + 2 * shape.scrubMs);
    await acceptLosses(stage, BOUNDS.controller);
    await replicasBecomeWhole(stage, copies.ledger, gaps, BOUNDS.inSync + 2 * shape.scrubMs);
    const topics = [...(cluster.image()?.topicsByName.keys() ?? [])].filter((name) => !(name in GAP_TOPICS));
    await stage.end({ patience: shape.timeouts, topics }, async () => {
      await gaps?.audit();
      await tiering?.audit();
    });
    await tiering?.restore();
  };
  const run = {
    get lines(): readonly string[] {
      return schedule.lines();
    },
    faults: {},
    markers,
    play,
  };
  const result = await playSeeded({ seed, shape }, stage, run);
  const { misfits } = schedule;
  return { ...result, faults: Object.fromEntries(nemesis.counts), decisions: schedule.decisions, misfits, healedAt };
}
