/** One seed of the `reuse` profile: two clusters with the same node ids and names start, get a storm each, heal and are checked. */
import { seededRandom } from '../../raft/index.ts';
import { describeCluster, recovered, sameReplicas } from '../checkers/index.ts';
import { Budget, failureOf, Nemesis } from '../nemesis/index.ts';
import type { Failure, RunResult } from '../nemesis/index.ts';
import { Recorder } from '../report/index.ts';
import type { NodeRecorder } from '../report/index.ts';
import { Schedule } from '../schedule/index.ts';
import type { Decision } from '../schedule/index.ts';
import { SimulationError } from '../sim/index.ts';
import { Stage } from '../workload/index.ts';
import { Application } from './application.ts';
import { reuseFaults } from './faults.ts';
import type { Reach, REUSE_MARKERS } from './markers.ts';
import { NodeWatch } from './node-watch.ts';
import { drawReuseShape } from './shape.ts';
import type { ReuseShape } from './shape.ts';

export interface ReuseCampaignOptions {
  readonly seed: string;
  /** Fixes these parts. */
  readonly shape?: Partial<ReuseShape> | undefined;
  readonly decisions?: readonly Decision[] | undefined;
  /** The picture is that of the first cluster. */
  readonly onRecorder?: ((recorder: NodeRecorder) => void) | undefined;
}

interface Side {
  readonly stage: Stage;
  readonly application: Application;
  readonly schedule: Pick<Schedule, 'act'>;
}

/** A send must not bring a deleted topic back before its operator does. */
const SETTINGS = ['flush=always', 'auto.create.topics.enable=false'];

class ReuseRun {
  readonly shape: ReuseShape;
  readonly sides: readonly [Side, Side];
  readonly schedule: Schedule;
  readonly markers = new Set<keyof typeof REUSE_MARKERS>();
  readonly faults: Record<string, number> = {};
  healedAt: number | null = null;
  readonly #reach: Reach = (marker) => void this.markers.add(marker);

  constructor({ seed, shape: fixed }: ReuseCampaignOptions) {
    this.shape = drawReuseShape(seededRandom(seed).fork('shape'), fixed);
    const { nodes, hasClusterId } = this.shape;
    const options = { seed, nodes, watchesMarkers: false };
    const settingsOf = (id: string): readonly string[] => (hasClusterId ? [...SETTINGS, `cluster.id=${id}`] : SETTINGS);
    const first = new Stage({ ...options, settings: settingsOf('FirstClusterAAAAAAAAAA') });
    const second = new Stage({
      ...options,
      settings: settingsOf('OtherClusterAAAAAAAAAA'),
      beside: { world: first.cluster.world, name: 'other' },
    });
    const schedule = new Schedule(first.cluster);
    const sideOf = (stage: Stage, own: Side['schedule']): Side => ({
      stage,
      schedule: own,
      application: new Application(stage.cluster, this.shape, this.#reach),
    });
    this.schedule = schedule;
    this.sides = [sideOf(first, schedule), sideOf(second, schedule.include(second.cluster))];
  }

  async run(decisions: readonly Decision[] | undefined): Promise<void> {
    const { sides, shape } = this;
    const [first, second] = sides;
    const { world } = first.stage.cluster;
    for (const { stage } of sides) await stage.open();
    for (const { stage, application } of sides) {
      new NodeWatch(stage.cluster, this.#reach).start();
      await stage.wait(application.start());
    }
    if (decisions !== undefined) this.schedule.replay(decisions);
    const nemeses = decisions === undefined ? [this.#nemesis(first, second), this.#nemesis(second, first)] : [];
    for (const nemesis of nemeses) nemesis.begin();
    await world.runFor(shape.milliseconds);
    for (const nemesis of nemeses) {
      nemesis.end();
      for (const [name, count] of nemesis.counts) this.faults[name] = (this.faults[name] ?? 0) + count;
    }
    for (const { stage } of sides) {
      stage.heal();
      stage.cluster.startDead();
    }
    this.healedAt = world.now();
    for (const { application } of sides) application.stop();
    for (const { application } of sides) await application.finish();
    for (const { stage } of sides) {
      await recovered(stage.cluster);
      await sameReplicas(stage.cluster, stage.invariants.chains);
    }
  }

  #nemesis(
    { stage: { cluster }, schedule }: Side,
    other: Side,
  ): Pick<Nemesis<never, never, string>, 'begin' | 'end' | 'counts'> {
    return new Nemesis({
      cluster,
      schedule,
      shape: { ...this.shape, storms: [{ from: 0, until: this.shape.milliseconds }] },
      faults: reuseFaults({
        other: other.stage.cluster,
        onOther: (deed) => other.schedule.act(deed),
        reach: this.#reach,
      }),
      random: cluster.world.random.fork(`faults ${cluster.name}`),
      budget: new Budget(cluster, { flush: 'always', voters: this.shape.nodes, fragile: new Set() }),
    });
  }
}

export async function reuseCampaign(options: ReuseCampaignOptions): Promise<RunResult<ReuseShape>> {
  const run = new ReuseRun(options);
  const { sides, schedule } = run;
  const { world } = sides[0].stage.cluster;
  options.onRecorder?.(new Recorder(sides[0].stage));
  let failure: Failure | null = null;
  try {
    await run.run(options.decisions);
  } catch (error) {
    const what = error instanceof SimulationError ? error.message : world.describeFailure(error);
    const clusters = sides.map(({ stage: { cluster } }) => `${cluster.name ?? 'first'}${describeCluster(cluster)}`);
    failure = failureOf(error, world.now(), [...schedule.lines(), what, ...clusters].join('\n'));
  }
  return {
    seed: options.seed,
    shape: run.shape,
    hash: world.traceHash(),
    virtualMs: world.now(),
    acked: sides.reduce((sum, { application }) => sum + application.confirmed.size, 0),
    tolerated: {},
    faults: run.faults,
    markers: [...run.markers],
    decisions: schedule.decisions,
    misfits: schedule.misfits,
    healedAt: run.healedAt,
    failure,
  };
}
