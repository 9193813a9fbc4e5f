/**
 * Autopilot's loop: gather facts, plan, and submit a few steps. No plan is stored, so a new controller starts from the metadata.
 * See docs/internals/autopilot.md.
 */
import type { NodeId } from '../../../../raft/index.ts';
import { Scheduler } from '../../../../storage/index.ts';
import type { Clock } from '../../../../storage/index.ts';
import { longNow } from '../../../platform/ports/index.ts';
import type { RpcClient } from '../../../replication/rpc/index.ts';
import {
  AUTOPILOT_DEAD_MS,
  autopilotMode,
  countReassignments,
  integerOf,
  isCordoned,
  isSound,
  maintenanceEnd,
} from '../../metadata/index.ts';
import type { AutopilotMode, MetadataImage, Partition } from '../../metadata/index.ts';
import type { Impairments } from '../membership/impairments.ts';
import { planInSlices } from '../placement/index.ts';
import type { Goal, Step } from '../placement/index.ts';
import type { PolicyContext } from '../policy.ts';
import { DiskReports } from './disk-reports.ts';
import { MoveWatch } from './move-watch.ts';
import type { Presence, PresenceTimes } from './presence.ts';
import { reportOf } from './report.ts';
import type { AutopilotReport, Round } from './report.ts';
import { candidatesOf, nodesIn, snapshotOf, whyNotBalancing, whyPaused } from './situation.ts';
import type { NodeFacts, NodeState, Situation } from './situation.ts';
import { unrepairableLosses } from './unrepairable-losses.ts';
import type { UnrepairableLoss } from './unrepairable-losses.ts';
import { nextVoterChange } from './voter-choice.ts';

export interface AutopilotSettings {
  readonly intervalMs: number;
  readonly stableMs: number;
  /** The cluster config of the same name overrides it. */
  readonly deadMs: number;
  readonly negligibleBytes: number;
}

interface Ports {
  readonly clock: Clock;
  readonly rpc: RpcClient;
  readonly presence: Presence;
  readonly impairments: Pick<Impairments, 'isRecovering'>;
}

const LIMITS = { stepsMax: 100, copiesPerMachineMax: 4 };
/** A new controller watches for this many stable times before it calls a node dead. */
const WATCH_STABLE_TIMES = 2;
/** A partition is balanced at most once in this many dead times. */
const REST_DEAD_TIMES = 4;

export function presenceTimes({ clusterConfigs }: MetadataImage, settings: AutopilotSettings): PresenceTimes {
  const set = clusterConfigs.get(AUTOPILOT_DEAD_MS);
  return { stableMs: settings.stableMs, deadMs: set === undefined ? settings.deadMs : integerOf(set) };
}

export class Autopilot {
  /** In the last round, a move for another goal than balance had to wait for its receiver's copies. */
  isRepairWaiting = false;
  readonly #policy: PolicyContext;
  readonly #ports: Ports;
  readonly #settings: AutopilotSettings;
  readonly #startedAt: number;
  readonly #watch = new MoveWatch();
  /** By `topicId/index`, when it may be balanced again. */
  readonly #resting = new Map<string, number>();
  #lastRoundAt: number;
  #isPlanning = false;
  #isStopped = false;
  /** If a limit held steps back, how many moves ran after the last round. */
  #runningAtLimit = 0;
  /** The last plan's `balancing`. Null unless balancing has started and is unfinished. */
  #balancing: readonly number[] | null = null;
  #latest: { readonly report: AutopilotReport; readonly image: MetadataImage; readonly at: number } | null = null;

  constructor(policy: PolicyContext, ports: Ports, settings: AutopilotSettings) {
    this.#policy = policy;
    this.#ports = ports;
    this.#settings = settings;
    this.#startedAt = this.#lastRoundAt = longNow(ports.clock);
  }

  /** Of the last round. Null while the mode is `off`. */
  get report(): AutopilotReport | null {
    return autopilotMode(this.#policy.image()) === 'off' ? null : (this.#latest?.report ?? null);
  }

  tick(): void {
    const { clock, presence } = this.#ports;
    const [image, now] = [this.#policy.image(), longNow(clock)];
    const times = presenceTimes(image, this.#settings);
    for (const { node } of image.brokers.values())
      if (this.#responds(image, node)) presence.onContact(node, now, times);
    if (this.#isPlanning || autopilotMode(image) === 'off') return;
    const hasRoom = 2 * countReassignments(image) < this.#runningAtLimit;
    if (now - this.#lastRoundAt < this.#settings.intervalMs / (hasRoom ? 20 : 1)) return;
    this.#isPlanning = true;
    void this.#run().finally(() => {
      this.#isPlanning = false;
      this.#lastRoundAt = longNow(clock);
    });
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** With a mode, everything that it would start now, without the limits of a round. Changes nothing. */
  async describe(mode: AutopilotMode | null): Promise<AutopilotReport> {
    if (mode !== null) return this.#reportOf(await this.#plan(mode, {}));
    const [latest, image] = [this.#latest, this.#policy.image()];
    const isFresh = latest !== null && longNow(this.#ports.clock) - latest.at < this.#settings.intervalMs / 5;
    if (isFresh && latest.image.end === image.end) return latest.report;
    const round = await this.#plan(autopilotMode(image), {});
    return this.#remember(round, await this.#reportOf(round));
  }

  /** Empty while the mode is `off`, and while a node is not stable: the goals then report what is wrong already. */
  async unrepairableLosses(): Promise<readonly UnrepairableLoss[]> {
    const image = this.#policy.image();
    if (autopilotMode(image) === 'off') return [];
    const situation = this.#situation(await DiskReports.gather(this.#ports.rpc, image));
    if (nodesIn(situation, 'settling', 'absent').length > 0) return [];
    const budget = Scheduler.of(this.#ports.clock).background;
    return budget.run(unrepairableLosses(await budget.run(snapshotOf(situation))));
  }

  async #run(): Promise<void> {
    const round = await this.#plan(autopilotMode(this.#policy.image()), LIMITS);
    const report = await this.#reportOf(round);
    const { situation, mode, paused, voters, plan } = round;
    if (this.#isStopped || !hasSameNodes(situation.image, this.#policy.image())) return;
    const { paused: wasPaused = null } = this.#latest?.report ?? {};
    if (paused !== null && wasPaused === null) this.#policy.sink.log('warn', 'autopilot is paused', { reason: paused });
    this.#remember(round, report);
    this.#runningAtLimit = 0;
    this.isRepairWaiting = plan.awaited.length > 0;
    if (paused !== null || mode === 'off') return;
    if (voters !== null) {
      this.#policy.sink.log('info', 'autopilot assigns voters', { reason: voters.reason, voters: voters.nodes.join() });
      this.#policy.submit({ kind: 'assign-voters', ...voters });
    }
    const { steps } = plan;
    for (const goal of new Set(steps.map((step) => step.goal))) {
      const own = steps.filter((step) => step.goal === goal);
      this.#start(situation.image, goal, own);
    }
    // A partition that has just been redirected has a new version, so its cancellation is refused.
    this.#cancel(round);
    const isBalancing = steps.some(({ goal }) => goal === 'balance') || (plan.hasMore && this.#balancing !== null);
    this.#balancing = isBalancing ? plan.balancing : null;
    if (plan.hasMore) this.#runningAtLimit = countReassignments(this.#policy.image());
  }

  #reportOf(round: Round): AutopilotReport | Promise<AutopilotReport> {
    return Scheduler.of(this.#ports.clock).background.run(reportOf(round));
  }

  #remember(round: Round, report: AutopilotReport): AutopilotReport {
    this.#latest = { report, image: round.situation.image, at: longNow(this.#ports.clock) };
    return report;
  }

  /** For `off` it plans all goals, so that the report shows which are not met. */
  async #plan(mode: AutopilotMode, limits: Partial<typeof LIMITS>): Promise<Round> {
    const situation = this.#situation(await DiskReports.gather(this.#ports.rpc, this.#policy.image()));
    const { negligibleBytes } = this.#settings;
    const budget = Scheduler.of(this.#ports.clock).background;
    const snapshot = await budget.run(snapshotOf(situation));
    const wait = whyNotBalancing(situation);
    const goals: Goal[] = ['copies', 'drains', 'racks'];
    if (mode !== 'repair') goals.push('disks');
    if (mode !== 'repair' && wait === null) goals.push('balance');
    const options = { goals, automatic: true, negligibleBytes, balancing: this.#balancing, ...limits };
    const plan = await budget.run(planInSlices(snapshot, options));
    const balanceWait = options.balancing !== null || plan.isUneven ? wait : null;
    const dead = nodesIn(situation, 'dead');
    const voters = nextVoterChange(situation.image, candidatesOf(situation), dead, this.#policy.self);
    return { situation, mode, paused: whyPaused(situation), balanceWait, voters, plan };
  }

  #situation(reports: DiskReports): Situation {
    const [image, now] = [this.#policy.image(), longNow(this.#ports.clock)];
    for (const [key, until] of this.#resting) if (until <= now) this.#resting.delete(key);
    const nodes = [...new Set([...image.brokers.keys(), ...image.assignedVoters])].sort((a, b) => a - b);
    const facts = nodes.map((node) => this.#factsOf(image, node, now));
    const isSuspected = ({ node, state, absentMs }: NodeFacts): boolean =>
      state === 'dead' &&
      (absentMs ?? 0) < this.#deadMs(image) &&
      image.brokers.get(node)?.demotion?.reason === 'link-broken' &&
      !isCordoned(image, node);
    return {
      image,
      nodes: facts,
      suspected: facts.filter(isSuspected).map(({ node }) => node),
      reports,
      lowOnSpace: this.#policy.sessions.lowOnSpace(),
      avoided: this.#watch.avoided(now),
      isParked: (partition) => this.#watch.isParked(partition, now, this.#deadMs(image)),
      wasJustBalanced: ({ topicId, index }) => this.#resting.has(`${topicId}/${index}`),
    };
  }

  #factsOf(image: MetadataImage, node: NodeId, now: number): NodeFacts {
    const { clock, presence, impairments } = this.#ports;
    const times = presenceTimes(image, this.#settings);
    const { stableMs, deadMs } = times;
    const maintenanceUntil = maintenanceEnd(image, node, clock.wallNow());
    const facts = (state: NodeState, absentMs: number | null): NodeFacts => ({
      node,
      state,
      absentMs,
      maintenanceUntil,
    });
    // `presence` follows the committed metadata, and `image` may be ahead of it.
    if (isSound(image.brokers.get(node)))
      return facts((presence.duration(node, 'serving', now) ?? -1) >= stableMs ? 'stable' : 'settling', null);
    const responds = image.brokers.get(node)?.fenced === false || this.#responds(image, node);
    if (responds) presence.onContact(node, now, times);
    const hasWatched = now - this.#startedAt >= WATCH_STABLE_TIMES * stableMs;
    const isDead = hasWatched && presence.unstableMs(node, now, times) >= deadMs && maintenanceUntil === null;
    if (responds) return facts(isDead && !impairments.isRecovering(node, clock.now()) ? 'dead' : 'settling', null);
    return facts(isDead ? 'dead' : 'absent', Math.floor(presence.duration(node, 'absent', now) ?? 0));
  }

  #responds(image: MetadataImage, node: NodeId): boolean {
    const broker = image.brokers.get(node);
    return broker !== undefined && this.#policy.sessions.isAlive(node, broker.incarnation, this.#ports.clock.now());
  }

  #deadMs(image: MetadataImage): number {
    return presenceTimes(image, this.#settings).deadMs;
  }

  #start(image: MetadataImage, goal: Goal, steps: readonly Step[]): void {
    const restsUntil = longNow(this.#ports.clock) + REST_DEAD_TIMES * this.#deadMs(image);
    const partitions = steps.flatMap(({ topic, partition: index, target }) => {
      const partition = image.topicsByName.get(topic)?.partitions[index];
      if (partition === undefined) return [];
      if (goal === 'balance') this.#resting.set(`${partition.topicId}/${index}`, restsUntil);
      return [{ topic, partition: index, replicas: target, expected: expectedOf(partition) }];
    });
    const bytes = steps.reduce((sum, step) => sum + step.bytes, 0);
    this.#policy.sink.log('info', 'autopilot starts moves', { goal, moves: steps.length, bytes });
    this.#policy.submit({ kind: 'move-replicas', controller: this.#policy.self, goal, partitions });
  }

  #cancel({ situation, plan }: Round): void {
    const moves = this.#watch.toCancel(
      situation,
      plan.awaited,
      longNow(this.#ports.clock),
      this.#deadMs(situation.image),
    );
    if (moves.length === 0) return;
    const partitions = moves.map(({ topic, partition, kept }) => ({
      topic: topic.name,
      partition: partition.index,
      replicas: kept,
      expected: expectedOf(partition),
    }));
    this.#policy.sink.log('info', 'autopilot cancels moves', { moves: moves.length });
    this.#policy.submit({ kind: 'move-replicas', controller: this.#policy.self, goal: 'cancel', partitions });
  }
}

function expectedOf({ topicId, version }: Partition): { readonly topicId: string; readonly version: number } {
  return { topicId, version };
}

/** Planning takes several turns. A change to a partition refuses only its step, but any of these discards the round. */
function hasSameNodes(before: MetadataImage, after: MetadataImage): boolean {
  const parts = ['brokers', 'voters', 'assignedVoters', 'autopilot', 'clusterConfigs', 'brokerConfigs'] as const;
  return parts.every((part) => before[part] === after[part]);
}
