/**
 * One seed of the `mirror` profile: two clusters under faults, one of which mirrors the other and is then promoted.
 *
 * ```
 *  source  workload ─────▓▓▓ storm ▓▓▓─ stop, checks ─▓ storm ▓─ heal ─┐
 *  target        create ─▓▓▓ storm ▓▓▓──────── promote ▓ storm ▓─ heal ─┴▶ new writes ─▶ audit
 * ```
 * A forced promotion comes before the source's workload stops.
 */
import { seededRandom } from '../../raft/index.ts';
import { MirrorAdmin } from '../../src/client/index.ts';
import type { KafkaClient, MirrorStatus } from '../../src/client/index.ts';
import { preloadMirrors } from '../../src/node/lazy-mirrors.ts';
import { checked } from '../activity.ts';
import { describeCluster, recovered, sameReplicas } from '../checkers/index.ts';
import { Budget, failureOf, Nemesis } from '../nemesis/index.ts';
import type { Failure, RunResult } from '../nemesis/index.ts';
import { Recorder } from '../report/index.ts';
import type { NodeRecorder } from '../report/index.ts';
import { Schedule } from '../schedule/index.ts';
import type { Decision } from '../schedule/index.ts';
import { SimulationError } from '../sim/index.ts';
import { tieredOptions, Tiering } from '../tier/index.ts';
import { Stage, startWorkload, violated } from '../workload/index.ts';
import { Audit, leaderOf, userPartitions } from './audit.ts';
import { MIRROR_FAULTS } from './faults.ts';
import { ImportWatch } from './import-watch.ts';
import { drawMirrorShape } from './shape.ts';
import type { DrawnMirrorShape, MirrorShape } from './shape.ts';
import { attempt, NEW_TOPIC, RECREATED_TOPIC, SourceChanges } from './source-changes.ts';
import { TargetClients } from './target-clients.ts';

export const MIRROR_MARKERS = {
  'late-start': 'the source log started above 0',
  'compaction-gap': 'the source had compacted records before they were copied',
  'new-partition': 'a partition was added to a topic that was created later than the mirror',
  'transaction-cut-off': 'a forced promotion aborted a transaction that the source committed',
  overtaken: 'retention overtook the mirror',
  recreated: 'a source topic was recreated',
} as const;

export interface MirrorCampaignOptions {
  readonly seed: string;
  /** Fixes these parts. */
  readonly shape?: Partial<MirrorShape> | undefined;
  readonly decisions?: readonly Decision[] | undefined;
  /** The picture is that of the source. */
  readonly onRecorder?: ((recorder: NodeRecorder) => void) | undefined;
}

const NAME = 'standby';
/** Virtual milliseconds after the faults in which a mirror must have caught up, and a promotion be complete. */
const PROGRESS_MS = 60_000;
const POLL_MS = 200;

class MirrorRun {
  readonly shape: DrawnMirrorShape;
  readonly source: Stage;
  readonly target: Stage;
  readonly schedule: Schedule;
  readonly markers = new Set<keyof typeof MIRROR_MARKERS>();
  readonly faults: Record<string, number> = {};
  healedAt: number | null = null;
  readonly #decisions: readonly Decision[] | undefined;
  readonly #sides: readonly {
    readonly stage: Stage;
    readonly budget: Budget;
    readonly schedule: Pick<Schedule, 'act'>;
  }[];
  readonly #operator: KafkaClient;
  readonly #mirrors: MirrorAdmin;
  readonly #tiering: Tiering | null;
  readonly #clients: TargetClients;
  readonly #failed = new Set<string>();

  constructor({ seed, shape: fixed, decisions }: MirrorCampaignOptions) {
    const shape = drawMirrorShape(seededRandom(seed).fork('shape'), fixed);
    const { segmentBytes, compacted } = shape.workload;
    // Records in memory are served as they were written, without the gaps of compaction.
    const settings = compacted === null ? [] : ['tail.max.bytes=0'];
    const common = { seed, segmentBytes };
    this.shape = shape;
    const tiered = tieredOptions(shape.tiering);
    const sourceSettings = [...settings, 'flush=always', ...tiered.settings];
    this.source = new Stage({ ...common, nodes: shape.sourceNodes, settings: sourceSettings, sizes: tiered.sizes });
    this.#tiering = shape.tiering && new Tiering(this.source, shape.tiering);
    const beside = { world: this.source.cluster.world, name: 'target' };
    this.target = new Stage({ ...common, nodes: shape.nodes, settings: [...settings, `flush=${shape.flush}`], beside });
    this.schedule = new Schedule(this.source.cluster);
    this.#decisions = decisions;
    this.#sides = [this.source, this.target].map((stage) => {
      const isSource = stage === this.source;
      const limits = {
        flush: isSource ? 'always' : shape.flush,
        voters: stage.nodes,
        fragile: new Set<string>(),
      } as const;
      const schedule = isSource ? this.schedule : this.schedule.include(stage.cluster);
      return { stage, budget: new Budget(stage.cluster, limits), schedule };
    });
    this.#operator = this.target.cluster.client('operator');
    this.#mirrors = new MirrorAdmin(this.#operator);
    this.#clients = new TargetClients(this.target);
  }

  async run(): Promise<void> {
    const { source, target, shape } = this;
    const watch = new ImportWatch(target.cluster);
    await this.#start();
    const pausing = shape.pauses ? this.#pauseAWhile() : Promise.resolve();
    await this.#storm('mirroring', shape.milliseconds);
    this.#heal();
    await target.cluster.wait(pausing, 2 * PROGRESS_MS);
    if (shape.promotion === 'lagging') await target.wait(this.#insist('pause', () => this.#mirrors.pause(NAME)));
    if (shape.promotion === 'lagging') await source.cluster.run(1000);
    if (shape.promotion !== 'forced') await this.#endSource();
    this.#clients.isPromoting = true;
    const promoted = this.#promote().catch((error: unknown) => target.cluster.world.fail(error));
    await this.#storm('promotion', shape.promotionMs);
    this.#heal();
    this.healedAt = target.cluster.world.now();
    await target.cluster.wait(promoted, 4 * PROGRESS_MS);
    if (shape.promotion === 'forced') await this.#endSource();
    await this.#audit(watch);
  }

  async #start(): Promise<void> {
    const { source, target, shape } = this;
    await source.open();
    await target.open();
    await this.#clients.prepare();
    const backoff = { key: 'log.cleaner.backoff.ms', value: '500' };
    await target.wait(target.admin.alterConfigs({ kind: 'broker', node: null }, [backoff]));
    await startWorkload(source, shape.workload);
    await this.#tiering?.start();
    const changes = new SourceChanges(source.cluster, shape.recreates);
    await source.wait(changes.prepare());
    await source.cluster.run(shape.headStartMs);
    await target.wait(this.#mirrors.create({ name: NAME, bootstrap: source.cluster.bootstrap(), topics: '.*' }));
    source.workers.push(changes);
    void changes.run();
    this.#clients.start();
    if (this.#decisions !== undefined) this.schedule.replay(this.#decisions);
  }

  async #storm(label: string, milliseconds: number): Promise<void> {
    // The nemesis waits 300 ms first. A fault in this very instant would, in a replay, come before the step that precedes the storm.
    const shape = { ...this.shape, storms: [{ from: -299, until: milliseconds }] };
    const sides = this.#decisions === undefined && milliseconds > 0 ? this.#sides : [];
    const nemeses = sides.map(({ stage: { cluster }, budget, schedule }) => {
      const random = cluster.world.random.fork(`faults ${label} ${cluster.name}`);
      return new Nemesis({ cluster, shape, faults: MIRROR_FAULTS, random, budget, schedule });
    });
    for (const nemesis of nemeses) nemesis.begin();
    await this.source.cluster.run(milliseconds);
    for (const nemesis of nemeses) {
      nemesis.end();
      for (const [name, count] of nemesis.counts) this.faults[name] = (this.faults[name] ?? 0) + count;
    }
  }

  #heal(): void {
    for (const { stage } of this.#sides) {
      stage.heal();
      stage.cluster.startDead();
    }
  }

  /** With all the checks of an ordinary campaign. */
  async #endSource(): Promise<void> {
    await this.source.end({ topics: this.source.topics, skipWrites: [NEW_TOPIC, RECREATED_TOPIC] });
  }

  async #pauseAWhile(): Promise<void> {
    await this.#operator.sleep(this.shape.milliseconds / 3);
    await this.#insist('pause', () => this.#mirrors.pause(NAME));
    await this.#operator.sleep(this.shape.milliseconds / 4);
    await this.#insist('resume', () => this.#mirrors.resume(NAME));
  }

  /** Repeats the request until it succeeds. */
  #insist(what: string, request: () => Promise<void>): Promise<MirrorStatus | null> {
    return this.#poll(what, async () => (await attempt(request())) !== null);
  }

  async #poll(what: string, holds: (status: MirrorStatus) => boolean | Promise<boolean>): Promise<MirrorStatus | null> {
    const { world } = this.target.cluster;
    const deadline = world.now() + this.shape.milliseconds + PROGRESS_MS;
    checked('I8');
    for (let last: MirrorStatus | null = null; ; await this.#operator.sleep(POLL_MS)) {
      const status = await attempt(this.#mirrors.status(NAME));
      last = status ?? last;
      if (status !== null) this.#checkFailures(status);
      if (status !== null && (await holds(status))) return status;
      if (world.now() > deadline) violated('I8', `timed out waiting for ${what}: ${JSON.stringify(last)}`);
    }
  }

  /** I6: a topic stops only for a cause. */
  #checkFailures({ failedTopics }: MirrorStatus): void {
    checked('I6');
    for (const { topic, error } of failedTopics) {
      const isTrimmed =
        topic === 'r' && [0, 1].some((partition) => this.source.history.highestStart(topic, partition) > 0);
      if (!isTrimmed && topic !== RECREATED_TOPIC) violated('I6', `topic ${topic} stopped without a cause: ${error}`);
      this.markers.add(isTrimmed ? 'overtaken' : 'recreated');
      this.#failed.add(topic);
    }
  }

  async #promote(): Promise<void> {
    const isPromoted = ({ state }: MirrorStatus): boolean => state === 'promoted';
    const request = (force: boolean): Promise<unknown> =>
      this.#poll(
        'promote',
        async (status) => isPromoted(status) || (await attempt(this.#mirrors.promote(NAME, { force }))) !== null,
      );
    if (this.shape.promotion === 'lagging') await this.#insist('resume', () => this.#mirrors.resume(NAME));
    await request(this.shape.promotion === 'forced');
    const status = await this.#poll(
      'the promotion',
      (now) => isPromoted(now) || now.failedTopics.some(({ topic }) => this.#failed.has(topic)),
    );
    if (status === null || isPromoted(status)) return;
    // A stopped topic needs force. The operator first waits until the others are complete, and their commits have been copied again.
    for (let rounds = this.shape.promotion === 'forced' ? 0 : 2; rounds > 0; rounds -= 1) {
      await this.#poll('lag 0', ({ lag }) => lag === 0);
      const since = this.#operator.ports.clock.wallNow();
      await this.#poll('the commits', ({ commitsCopiedAt }) => (commitsCopiedAt ?? 0) > since);
    }
    await request(true);
    await this.#poll('the forced promotion', isPromoted);
  }

  async #audit(watch: ImportWatch): Promise<void> {
    const { source, target } = this;
    const clients = this.#clients;
    clients.stop();
    await recovered(source.cluster);
    await recovered(target.cluster);
    const audit = new Audit({
      source: source.cluster,
      target: target.cluster,
      clients,
      watch,
      status: await target.wait(this.#operator.retry(() => this.#mirrors.status(NAME))),
      isComplete: this.shape.promotion !== 'forced',
      failed: this.#failed,
      reach: (marker) => this.markers.add(marker),
    });
    audit.topics();
    await target.wait(audit.commits());
    const places = userPartitions(target.cluster);
    await target.wait(clients.settle(places));
    const isDecided = (): boolean =>
      places
        .map((place) => leaderOf(target.cluster, place))
        .every((leader) => leader?.lastStableOffset() === leader?.logEnd);
    if (!(await target.until(isDecided, PROGRESS_MS)))
      violated('I2', 'a transaction is still open after the promotion');
    for (const place of places) await target.wait(audit.records(place));
    await recovered(target.cluster);
    await sameReplicas(target.cluster, target.invariants.chains);
  }
}

export async function mirrorCampaign(options: MirrorCampaignOptions): Promise<RunResult<MirrorShape>> {
  await preloadMirrors();
  const run = new MirrorRun(options);
  const { source, target, schedule } = run;
  const { world } = source.cluster;
  options.onRecorder?.(new Recorder(source));
  let failure: Failure | null = null;
  try {
    await run.run();
  } catch (error) {
    const what = error instanceof SimulationError ? error.message : world.describeFailure(error);
    const clusters = `source${describeCluster(source.cluster)}\ntarget${describeCluster(target.cluster)}`;
    failure = failureOf(error, world.now(), [...schedule.lines(), what, clusters].join('\n'));
  }
  return {
    seed: options.seed,
    shape: run.shape,
    hash: world.traceHash(),
    virtualMs: world.now(),
    acked: source.history.acked,
    tolerated: Object.fromEntries(source.history.tolerated),
    faults: run.faults,
    markers: [...run.markers],
    decisions: schedule.decisions,
    misfits: schedule.misfits,
    healedAt: run.healedAt,
    failure,
  };
}
