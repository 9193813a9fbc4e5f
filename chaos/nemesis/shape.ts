/**
 * What the seed decides before anything happens: the cluster, the work on it, which faults there are and when. Plain JSON, so that
 * a replay file can hold it and a command line can fix a part of it.
 *
 * ```
 *  ──calm──▓▓▓storm▓▓▓────calm────▓▓storm▓▓──calm──│ heal, checks
 * ```
 */
import type { Random } from '../../raft/index.ts';
import type { FlushPolicy } from '../../storage/index.ts';
import { drawAdapters, withAmqp1 } from '../adapters/index.ts';
import type { AdapterShape } from '../adapters/index.ts';
import { drawSizes } from '../cluster/index.ts';
import type { Sizes } from '../cluster/index.ts';
import { sometimesTiering, workWithTiering } from '../tier/index.ts';
import type { TieringShape } from '../tier/index.ts';
import { drawQueues, drawWorkload, segmentFor } from '../workload/index.ts';
import type { QueueShape, WorkloadShape } from '../workload/index.ts';
import { drawLeftOut } from './left-out.ts';
import type { LeftOut } from './left-out.ts';
import { drawMishaps } from './disk-mishaps.ts';
import type { Mishap } from './disk-mishaps.ts';
import { PROFILES } from './profiles.ts';
import type { ProfileName } from './profiles.ts';
import { namesOf } from './faults.ts';
import type { FaultName } from './faults.ts';

/** Virtual milliseconds since the faults began; `until` is not part of it. */
export interface Storm {
  readonly from: number;
  readonly until: number;
}

export interface CampaignShape {
  readonly profile: ProfileName;
  readonly nodes: number;
  /** How many of the nodes share a machine. Absent: none do. */
  readonly workers?: number;
  /** Each machine is a rack, and the cluster prefers leaders in those of these machines. Empty: there are no racks. */
  readonly leaderRacks?: readonly number[];
  /** The first ones elect the controller. */
  readonly voters: number;
  readonly flush: FlushPolicy;
  /** How many times the defaults the timeouts and heartbeats of nodes are. */
  readonly timeouts: number;
  /** Further settings of all nodes, `key=value`. */
  readonly settings: readonly string[];
  /** Size thresholds that are small in this run. */
  readonly sizes?: Sizes;
  readonly workload: WorkloadShape;
  /** Clients of the protocol adapters. Null or absent: none. */
  readonly adapters?: AdapterShape | null;
  /** The workload's plain topics are tiered. Null or absent: the cluster has no store. */
  readonly tiering?: TieringShape | null;
  /** Milliseconds that go by with each look at a node's clock; absent: none. */
  readonly creepMs?: number;
  /** Drawn from in storms; none: nothing is done to the cluster. */
  readonly faults: readonly FaultName[];
  /** Mean virtual milliseconds between two faults of a storm. */
  readonly pace: number;
  readonly storms: readonly Storm[];
  /** From the first fault to the heal. */
  readonly milliseconds: number;
  /** How one node is away for a while after that, and the others must do without it; absent: none is. */
  readonly leftOut?: LeftOut;
  /** The cluster is upgraded this many milliseconds into the run, from the floor.
   * Null or absent: it starts at the newest level.
   */
  readonly upgradeAt?: number | null;
  /**
   * After the final checks: elections without a write, and an outage with a late replica. Needs three nodes, and
   * neither workers nor adapters.
   */
  readonly quietOutage?: boolean;
  /** After the final checks: a distant node under writes that never pause. Needs three nodes, and neither workers nor adapters. */
  readonly unequalLinks?: boolean;
  /** After the final checks: a saturated node whose work takes time, pauses, and clients that send and leave. */
  readonly busyNode?: boolean;
  /** After the final checks: these happen, in this order, to the disk of a partition's only replica. */
  readonly mishaps?: readonly Mishap[];
}

/** What is not to be drawn. */
export type FixedShape = Partial<Omit<CampaignShape, 'workload' | 'adapters' | 'tiering'>> & {
  readonly tiering?: Partial<TieringShape> | null;
  readonly adapters?: Partial<AdapterShape> | null;
  readonly workload?: Partial<Omit<WorkloadShape, 'queues'>> & { readonly queues?: Partial<QueueShape> | null };
};

export interface ShapeOptions {
  readonly profile?: ProfileName;
  /** Only these. */
  readonly faults?: readonly FaultName[];
  /** How many, all of them voters unless the shape says otherwise. */
  readonly nodes?: number;
  /** One storm of this length. */
  readonly milliseconds?: number;
  readonly shape?: FixedShape;
}

function oneOf<T>(random: Random, first: T, ...others: readonly T[]): T {
  return [first, ...others][random.below(others.length + 1)] ?? first;
}

function drawFaults(random: Random, { faults, always }: (typeof PROFILES)[ProfileName]): readonly FaultName[] {
  const swarm = faults.filter(() => random.below(3) === 0);
  const one = faults[random.below(faults.length)] ?? 'kill';
  return [...new Set<FaultName>([one, ...always, ...swarm])];
}

/** A storm draws only a few of its faults. In half of the seeds with queues, about half of the draws are aimed at them. */
function withQueueFaults(random: Random, swarm: readonly FaultName[]): readonly FaultName[] {
  if (random.below(2) === 0) return swarm;
  return [...swarm, ...swarm.map((_name, at) => (at % 4 === 3 ? 'lose-queue-index' : 'uncommitted-sends'))];
}

function withCommitFaults(
  adapters: AdapterShape | null,
  profile: ProfileName,
  swarm: readonly FaultName[],
): readonly FaultName[] {
  if (adapters?.scenarios.includes('transfers') !== true || profile === 'upgrade') return swarm;
  return [...swarm, ...swarm.filter((_name, at) => at % 2 === 0).map(() => 'fail-in-commit' as const)];
}

/** About a third of the draws are aimed at the store, or half where an unclean election can be arranged. */
function withStoreFaults(
  random: Random,
  swarm: readonly FaultName[],
  { fragile }: WorkloadShape,
): readonly FaultName[] {
  const all = namesOf('store').filter((name) => name !== 'stale-successor');
  const own = [...all.filter(() => random.below(3) === 0), oneOf(random, 'store-forgets', ...all)];
  const count = Math.ceil(swarm.length / 2);
  const unclean = Array.from({ length: fragile?.unclean === true ? count : 0 }, () => 'stale-successor' as const);
  return [...swarm, ...Array.from({ length: Math.ceil(count / own.length) }, () => own).flat(), ...unclean];
}

/** A quarter of the default seeds without adapters. */
function tieringOf(random: Random, options: ShapeOptions, hasAdapters: boolean): TieringShape | null {
  const { profile = 'default', faults, shape = {} } = options;
  if ((shape.profile ?? profile) === 'tiered') return sometimesTiering(random, { tiering: {}, ...shape });
  const mayDraw = profile === 'default' && !hasAdapters && faults === undefined && shape.profile === undefined;
  return mayDraw || shape.tiering ? sometimesTiering(random, shape) : null;
}

function drawNodes(random: Random): { readonly nodes: number; readonly voters: number } {
  const voters = [3, 3, 3, 3, 3, 3, 5, 1][random.below(8)] ?? 3;
  const more = [0, 0, 0, 0, 1, 2][random.below(6)] ?? 0;
  return { voters, nodes: voters === 1 ? 1 + random.below(4) : voters + more };
}

/** More nodes cost time, and add nothing to a tier. The fourth lets replicas move. */
function drawFewNodes(random: Random): { readonly nodes: number; readonly voters: number } {
  const nodes = oneOf(random, 3, 3, 3, 3, 3, 4, 4, 1);
  return { nodes, voters: Math.min(3, nodes) };
}

function drawSettings(random: Random, { compacted, migrants }: WorkloadShape): readonly string[] {
  const tail = oneOf(random, 0, 65_536, 4_194_304);
  return [
    // What is in memory is served as it was written: of compacted logs nothing stays there.
    `tail.max.bytes=${compacted === null ? tail : 0}`,
    // Groups that change their protocol every few seconds must come together in between.
    ...(migrants > 0 ? ['group.initial.rebalance.delay.ms=0'] : []),
    ...(random.below(2) === 0 ? ['metadata.snapshot.bytes=4096'] : []),
    ...(random.below(3) === 0 ? ['journal.file.bytes=65536'] : []),
    ...(random.below(4) === 0 ? ['replica.append.max.bytes=65536'] : []),
    ...(random.below(4) === 0 ? ['open.files.max=16'] : []),
    ...(random.below(4) === 0 ? ['replica.lag.time.max.ms=2000'] : []),
    ...(random.below(3) === 0 ? ['log.segment.bytes=1048576'] : []),
    ...(random.below(3) === 0 ? [`log.flush.interval.${oneOf(random, 'messages=1', 'messages=5', 'ms=50')}`] : []),
  ];
}

/** Nodes that talk less while there is nothing to say: what is slow for a laptop is usual between data centres. */
const SLOW = 5;

export function timeoutSettings(factor: number): readonly string[] {
  if (factor === 1) return [];
  return [
    `peer.heartbeat.ms=${200 * factor}`,
    `election.timeout.min.ms=${600 * factor}`,
    `election.timeout.max.ms=${1200 * factor}`,
    `broker.session.timeout.ms=${2000 * factor}`,
  ];
}

/** Virtual milliseconds of calm after a storm, where users wait for the next one, too: minutes, and sometimes hours. */
const CALM = { least: 120_000, most: 9_000_000 } as const;

interface Time {
  readonly storms: readonly Storm[];
  readonly milliseconds: number;
}

/** @param calm how much of the usual calm there is between storms; 0: seconds */
function drawStorms(random: Random, calm: number): Time {
  const storms: Storm[] = [];
  let at = 0;
  for (let left = random.below(4) === 0 ? 2 : 1; left > 0; left -= 1) {
    const until = at + (calm > 0 ? 1000 + random.below(2000) : 1200 + random.below(2600));
    storms.push({ from: at, until });
    at = until + (calm > 0 ? Math.round(calm * drawCalm(random)) : random.below(3000));
  }
  return { storms, milliseconds: at };
}

/**
 * What a calm virtual second costs, in microseconds of a processor: three nodes with {@link SLOW} timeouts, and what comes on top of it
 * for one of each. Measured in the calm of 130 seeds; only how they relate to each other matters.
 */
const CALM_COST = { nodes: 280, look: 10, member: 300, transactionalId: 270, transformers: 380 } as const;

/**
 * How much of a calm there is: long ones are for those who are quiet in them. More nodes and shorter timeouts have more to say, and so
 * have groups, transactions and cleaners.
 *
 * @returns 0 to 1; 0: seconds
 */
function calmOf(nodes: number, timeouts: number, shape: WorkloadShape): number {
  const { phases, compacted, coordinatorLogs, members, heartbeaters, migrants, transactions, transformers } = shape;
  // Queue consumers poll all the time.
  if (phases.kind !== 'with-storms' || shape.queues) return 0;
  const looks = (cleaned: { readonly backoffMs: number } | null): number =>
    cleaned === null ? 0 : (nodes * 1000) / cleaned.backoffMs;
  const cost =
    (CALM_COST.nodes * nodes ** 2 * SLOW) / (9 * timeouts) +
    CALM_COST.look * Math.max(looks(compacted), looks(coordinatorLogs)) +
    CALM_COST.member * (members + heartbeaters + migrants) +
    CALM_COST.transactionalId * transactions +
    (transformers ? CALM_COST.transformers : 0);
  return Math.min(1, (CALM_COST.nodes / cost) ** 2);
}

function drawCalm(random: Random): number {
  return CALM.least * (CALM.most / CALM.least) ** random.fraction();
}

/** The profile `basic` fixes most of what the others draw. */
function withBasicDefaults(options: ShapeOptions): ShapeOptions {
  const shape = { flush: 'always', pace: 2500, leftOut: 'nobody', upgradeAt: null, sizes: {} } as const;
  return { nodes: 3, milliseconds: 20_000, ...options, shape: { ...shape, ...options.shape } };
}

function clusterOf(
  random: Random,
  { profile, nodes: asked, shape = {} }: ShapeOptions,
): Record<'nodes' | 'voters' | 'workers' | 'machines', number> {
  const drawn = profile === 'tiered' ? drawFewNodes(random) : drawNodes(random);
  const workers = shape.workers ?? (profile === 'machines' ? 2 : 1);
  const fixed = shape.nodes ?? asked ?? (workers > 1 ? 3 * workers : undefined);
  const nodes = fixed ?? drawn.nodes;
  const machines = Math.ceil(nodes / workers);
  return {
    nodes,
    workers,
    machines,
    voters: shape.voters ?? (fixed === undefined ? drawn.voters : votersOf(machines)),
  };
}

function drawLeaderRacks(random: Random): readonly number[] {
  return oneOf<readonly number[]>(random, [], [], [1], [2, 3]);
}

/** The ending with a full disk creates queues, which nodes at their memory limit refuse. */
const LEAKS = { scenarios: ['leaks'], fullDisk: false };

/** The scenario replaces all others, so a shape that fixes anything does not draw it. */
function runsLeaks(random: Random, { profile, shape = {} }: ShapeOptions): boolean {
  return profile === 'adapters' && Object.keys(shape).length === 0 && random.below(10) === 0;
}

/** Replay files and hints fix a part of the shape, so a scenario that needs this never changes their runs. */
function drawsWholeShape({ profile = 'default', shape = {} }: ShapeOptions): boolean {
  return (profile === 'default' || profile === 'adapters') && Object.keys(shape).length === 0;
}

/** Like `runsLeaks`. It is also drawn by the default profile. */
function runsDrops(random: Random, options: ShapeOptions): boolean {
  return drawsWholeShape(options) && random.below(8) === 0;
}

function drawScenarios(random: Random, options: ShapeOptions, upgrades: boolean): AdapterShape {
  const drawn = drawAdapters(random.fork('adapters'), options.profile === 'jobs');
  const runsAmqp1 = !upgrades && drawsWholeShape(options) && random.fork('runs amqp1').below(2) === 0;
  return runsAmqp1 ? withAmqp1(random.fork('amqp1'), drawn) : drawn;
}

export function drawShape(random: Random, asked: ShapeOptions): CampaignShape {
  const options = asked.profile === 'basic' ? withBasicDefaults(asked) : asked;
  const { profile = 'default', shape = {}, milliseconds } = options;
  const { nodes, voters, workers, machines } = clusterOf(random.fork('nodes'), options);
  const { workload: { queues: _, ...fixed } = {}, adapters: fixedAdapters, tiering: _tiering, ...rest } = shape;
  const drawsQueues = runsQueues(random.fork('runs queues'), options);
  const hasAdapters = runsAdapters(random.fork('runs adapters'), options, drawsQueues);
  const hasQueues = drawsQueues && (!hasAdapters || shape.workload?.queues !== undefined);
  const work = hasAdapters ? besideAdapters(random.fork('beside adapters'), machines) : PROFILES[profile].workload;
  const tiering = tieringOf(random.fork('tiering'), options, hasAdapters);
  const plain = drawWorkload(random.fork('workload'), machines, {
    ...work,
    ...(tiering && workWithTiering(random.fork('tiered work'), machines)),
    ...(workers > 1 && { moves: true }),
    ...fixed,
  });
  const faultProfile = hasAdapters && profile === 'default' ? 'adapters' : profile;
  const usesEngine = hasQueues || hasAdapters;
  const workload = hasQueues ? withQueues(random.fork('queues'), plain, shape, profile) : plain;
  const isCalm = workload.phases.kind === 'with-storms';
  const timeouts = shape.timeouts ?? (isCalm && (nodes > 3 || random.fork('timeouts').below(4) > 0) ? SLOW : 1);
  const stormMs = milliseconds ?? drawStormMs(random.fork('storms'), hasAdapters, tiering !== null);
  const time =
    stormMs === null
      ? drawStorms(random.fork('storms'), calmOf(nodes, timeouts, workload))
      : oneStorm(stormMs, tiering ? Math.floor(stormMs / 4) : 0);
  const onlyJobs = profile === 'jobs';
  const isChosen = onlyJobs || fixedAdapters?.scenarios !== undefined;
  const mayUpgrade = shape.storms === undefined && (!hasQueues || profile === 'upgrade') && !isChosen && !tiering;
  const upgradeAt = mayUpgrade ? drawUpgrade(random.fork('upgrade'), profile, time) : null;
  const adapters = hasAdapters
    ? {
        ...drawScenarios(random, options, upgradeAt !== null),
        ...(upgradeAt === null && runsDrops(random.fork('runs drops'), options) && { scenarios: ['drops'] }),
        ...(upgradeAt === null && runsLeaks(random.fork('runs leaks'), options) && LEAKS),
        ...(fixedAdapters?.scenarios?.includes('leaks') === true && LEAKS),
        ...(shape.storms && { rebuild: false }),
        ...fixedAdapters,
      }
    : null;
  const swarm = withCommitFaults(adapters, faultProfile, drawFaults(random.fork('faults'), PROFILES[faultProfile]));
  const drawn = usesEngine ? withQueueFaults(random.fork('queue faults'), swarm) : swarm;
  const epilogues = drawEpilogues(random.fork('epilogues'), options, machines >= 3 && !hasAdapters);
  return {
    profile,
    flush: oneOf(random.fork('flush'), 'always', 'always', 'always', 'always', 'always', 'always', 'os', 'interval'),
    timeouts,
    settings: [...drawSettings(random.fork('settings'), workload), ...timeoutSettings(timeouts)],
    faults: options.faults ?? (tiering ? withStoreFaults(random.fork('store faults'), drawn, workload) : drawn),
    pace: Math.ceil(drawPace(random.fork('pace')) / (profile === 'tiered' ? 3 : 1)),
    // A replay of a build that did not know it had none.
    creepMs: shape.storms === undefined && random.fork('clocks').below(2) === 0 ? 0.002 : 0,
    upgradeAt,
    // Replay files and hints fix the storms. Those that name no sizes keep the defaults.
    sizes:
      shape.storms === undefined
        ? { ...drawSizes(random.fork('sizes')), ...(usesEngine && drawQueueSizes(random.fork('queue sizes'))) }
        : {},
    ...(workers > 1 && { leaderRacks: shape.storms === undefined ? drawLeaderRacks(random.fork('leader racks')) : [] }),
    ...time,
    ...epilogues,
    ...rest,
    nodes,
    ...(workers > 1 && { workers }),
    voters,
    // These checks write to every topic, which a full queue refuses.
    leftOut: hasAdapters ? 'nobody' : (shape.leftOut ?? drawLeftOut(random.fork('left out'), voters)),
    workload,
    adapters,
    tiering,
  };
}

/** A record takes seconds to pass through the tier. Null: the storms are drawn. */
function drawStormMs(random: Random, hasAdapters: boolean, hasTiering: boolean): number | null {
  if (hasAdapters) return 1200 + random.below(1800);
  return hasTiering ? 5000 + random.below(3000) : null;
}

/**
 * Of the seeds without queues, half of the default ones and a third of the upgrades.
 * A shape that fixes the storms or the workload, as a replay does, must name them.
 */
function runsAdapters(random: Random, { profile = 'default', shape = {} }: ShapeOptions, hasQueues: boolean): boolean {
  if (shape.adapters !== undefined) return shape.adapters !== null;
  if (profile === 'adapters' || profile === 'jobs') return true;
  const isFixed = [shape.storms, shape.workload, shape.upgradeAt, shape.leftOut].some((part) => part !== undefined);
  if (isFixed || hasQueues) return false;
  if (profile === 'machines') return random.below(4) === 0;
  return (profile === 'default' && random.below(2) === 0) || (profile === 'upgrade' && random.below(3) === 0);
}

/** Replays fix the storms, and who names the faults wants no others. */
function drawEpilogues(
  random: Random,
  { profile = 'default', faults, shape = {} }: ShapeOptions,
  isPossible: boolean,
): Required<Pick<CampaignShape, 'quietOutage' | 'unequalLinks' | 'busyNode' | 'mishaps'>> {
  const isFixed = [faults, shape.faults, shape.storms, shape.workers].some((part) => part !== undefined);
  const kind = profile === 'default' && isPossible && !isFixed ? random.below(4) : null;
  const busyNode = profile === 'default' && !isFixed && random.fork('busy node').below(8) === 0;
  const mishaps = profile === 'disk' && !isFixed ? drawMishaps(random.fork('mishaps')) : [];
  return { quietOutage: kind === 0 || kind === 1, unequalLinks: kind === 2, busyNode, mishaps };
}

/** One Kafka producer and one consumer keep these seeds cheap. A queue reclaims only closed segments, so most are small. */
function besideAdapters(random: Random, nodes: number): Partial<WorkloadShape> {
  return {
    phases: { kind: 'always-busy' },
    segmentBytes: random.fork('segments').below(4) > 0 ? segmentFor(0) : null,
    main: { partitions: 1, replicas: Math.min(3, nodes), minInsync: null, denseIndex: false },
    writers: 1,
    everyMs: 200,
    restMs: 150,
    padding: 0,
    quorumTopic: false,
    sparse: false,
    fragile: null,
    trimmed: null,
    bursts: false,
    wanderers: 0,
    watchers: false,
    members: 0,
    admins: 0,
    lookers: 0,
    racers: 0,
    sequenced: 0,
    rude: false,
    moves: random.fork('moves').below(6) === 0,
  };
}

function runsQueues(random: Random, { profile = 'default', shape }: ShapeOptions): boolean {
  const fixed = shape?.workload?.queues;
  if (fixed !== undefined) return fixed !== null;
  // A replay fixes the storms. If it names no queues, it had none.
  if (shape?.storms !== undefined) return false;
  if (profile === 'queues') return true;
  return (
    ['default', 'upgrade', 'machines', 'tiered'].includes(profile) &&
    typeof shape?.upgradeAt !== 'number' &&
    random.below(4) === 0
  );
}

/** A queue reclaims only closed segments, so most seeds make them small. */
function withQueues(random: Random, workload: WorkloadShape, shape: FixedShape, profile: ProfileName): WorkloadShape {
  const { workload: fixed, storms, upgradeAt } = shape;
  const isSmall = fixed?.segmentBytes === undefined && random.fork('segments').below(4) > 0;
  const segmentBytes = isSmall ? segmentFor(workload.padding) : workload.segmentBytes;
  // A replay that names no share group members or fan-out had none.
  const replayed = storms === undefined ? {} : { sharers: 0, plainSharers: 0, fanOut: false };
  const queues = { ...drawQueues(random), ...replayed, ...fixed?.queues };
  // The limit for each key needs one partition and the newest feature level.
  const mayLimit = storms === undefined && profile !== 'upgrade' && upgradeAt == null && queues.partitions === 1;
  const concurrencyPerKey = (mayLimit && random.fork('key limit').below(3)) || null;
  return { ...workload, segmentBytes, queues: { concurrencyPerKey, ...queues } };
}

/** The memory budget sets the size of the queue index's pages and cache. */
function drawQueueSizes(random: Random): Sizes {
  return random.below(3) > 0 ? { memoryBudget: 4 << 20 } : {};
}

function drawUpgrade(random: Random, profile: ProfileName, { storms }: Time): number | null {
  if (profile !== 'upgrade' && random.below(5) > 0) return null;
  const storm = storms[random.below(storms.length)];
  return storm === undefined ? null : storm.from + random.below(storm.until - storm.from + 1);
}

function drawPace(random: Random): number {
  return (random.below(4) === 0 ? 30 : 150) + random.below(1500);
}

function oneStorm(milliseconds: number, from: number): Time {
  return { storms: [{ from, until: milliseconds }], milliseconds };
}

/** The largest odd number of voters, five at most. */
function votersOf(nodes: number): number {
  return Math.min(5, nodes % 2 === 0 ? nodes - 1 : nodes);
}
