/** The parameters that a seed of the `growth` profile draws, as plain JSON. */
import { present } from '../../raft/index.ts';
import type { Random } from '../../raft/index.ts';
import { AUTOPILOT_MODES } from '../../src/cluster/metadata/index.ts';
import type { AutopilotMode } from '../../src/cluster/metadata/index.ts';
import { drawQueues, drawWorkload, lessWork } from '../workload/index.ts';
import type { WorkloadShape } from '../workload/index.ts';

/** How often each change is drawn. `changes.ts` carries them out. */
const WEIGHTS = {
  join: 7,
  death: 5,
  wipe: 1,
  'wipe-first': 2,
  decommission: 2,
  absence: 2,
  'power-loss': 2,
  'partial-links': 2,
  'operator-move': 2,
  'lose-quorum': 2,
  'fill-disk': 1,
  'tight-disks': 2,
  'stall-copy': 2,
  'fill-receiver': 2,
  'rolling-restart': 1,
  maintenance: 2,
  'kill-controller': 1,
  'clock-step': 1,
  outage: 1,
};
export type GrowthChange = keyof typeof WEIGHTS;
export const GROWTH_CHANGES = Object.keys(WEIGHTS) as readonly GrowthChange[];

export interface GrowthShape {
  readonly profile: 'growth';
  /** The most nodes that the cluster ever has. A node that has left does not return. */
  readonly nodes: number;
  /** The first nodes, which all vote. */
  readonly founders: number;
  /** `default.replication.factor`. 0: not set. */
  readonly replicas: number;
  readonly mode: AutopilotMode;
  /** Founded at the floor, and upgraded at once. */
  readonly upgraded: boolean;
  /** How many racks the nodes are drawn into. 0: none. */
  readonly racks: number;
  /** Disks hold 4, 8 or 16 GiB. */
  readonly unequalDisks: boolean;
  /** Nodes join with other settings than the founders, who keep records for ever. Not drawn if `changes` is given. */
  readonly mixedSettings: boolean;
  /** What `changes` is drawn from. */
  readonly faults: readonly GrowthChange[];
  /** In order. One that does not fit the cluster at its turn is skipped. */
  readonly changes: readonly GrowthChange[];
  /** The longest wait before a change that does not let the cluster settle first. */
  readonly milliseconds: number;
  readonly workload: WorkloadShape;
}

export const GROWTH_NODES_MAX = 9;
const CHANGES = 5;

function oneOf<T>(random: Random, items: readonly T[]): T {
  return present(items[random.below(items.length)], 'a choice');
}

export function drawGrowthShape(random: Random, fixed: Partial<GrowthShape> = {}): GrowthShape {
  const pick = <T>(name: string, ...items: readonly T[]): T => oneOf(random.fork(name), items);
  const { nodes = Math.max(fixed.founders ?? 1, pick('nodes', 4, 5, 6, 7, 9, 9)), faults = GROWTH_CHANGES } = fixed;
  const { founders = Math.min(nodes, pick('founders', 1, 1, 1, 1, 2, 3, 3, 3, 5, 5)) } = fixed;
  const pool = faults.flatMap((name) => Array<GrowthChange>(WEIGHTS[name]).fill(name));
  const drawn = Array.from({ length: pool.length === 0 ? 0 : CHANGES }, (_, at) => pick(`change ${at}`, ...pool));
  return {
    profile: 'growth',
    nodes,
    founders,
    replicas: founders === 5 ? pick('replicas', 0, 0, 5) : 0,
    mode: pick<AutopilotMode>('mode', 'balance', 'balance', 'balance', 'balance', 'balance', 'repair', 'repair', 'off'),
    upgraded: random.fork('upgraded').below(8) === 0,
    racks: pick('racks', 0, 0, 2, 3, 3),
    unequalDisks: pick('disks', false, true),
    mixedSettings: fixed.changes === undefined && random.fork('settings').below(4) === 0,
    faults,
    changes: founders < 3 && faults.includes('join') ? ['join', ...drawn] : drawn,
    milliseconds: 3000,
    ...fixed,
    workload: drawUsers(random.fork('workload'), fixed.workload),
  };
}

/** Few users, because a run is long. None of them moves replicas or names a replication factor. */
function drawUsers(random: Random, fixed: Partial<WorkloadShape> = {}): WorkloadShape {
  const extra = oneOf(random.fork('extra'), ['groups', 'transactions', 'queues'] as const);
  const queues = { ...drawQueues(random.fork('queues')), quorum: random.fork('quorum').below(2) === 0 };
  // A redrive would send every poison message round again, which costs more with each second of the run.
  const fewer = {
    redrive: false,
    consumers: 1,
    sharers: 0,
    plainSharers: 0,
    fanOut: false,
    halves: false,
    backlog: 0,
    padding: 0,
  };
  return drawWorkload(random, 3, {
    phases: { kind: 'in-turn', busyMs: 1000, quietMs: 3000, slowdown: 30 },
    main: { partitions: 3, replicas: 3, minInsync: null, denseIndex: false },
    quorumTopic: true,
    sparse: false,
    fragile: null,
    trimmed: null,
    writers: 1,
    everyMs: 200,
    restMs: 150,
    padding: 0,
    segmentBytes: null,
    bursts: false,
    wanderers: 0,
    watchers: false,
    admins: 0,
    lookers: 0,
    racers: 0,
    sequenced: 0,
    rude: false,
    members: extra === 'groups' ? 2 : 0,
    heartbeaters: extra === 'groups' ? 1 : 0,
    transactions: extra === 'transactions' ? 1 : 0,
    queues: extra === 'queues' ? { ...queues, ...fewer } : null,
    ...fixed,
  });
}

/** Null, or what is wrong with the parameters that a user has fixed. */
export function invalidGrowthShape(shape: Partial<GrowthShape>): string | null {
  const { nodes = GROWTH_NODES_MAX, founders = 1, replicas = 0, racks = 0, milliseconds = 1, mode = 'off' } = shape;
  const ranges = [
    ['nodes', nodes, 1, GROWTH_NODES_MAX],
    ['founders', founders, 1, nodes],
    ['replicas', replicas, 0, founders],
    ['racks', racks, 0, GROWTH_NODES_MAX],
    ['milliseconds', milliseconds, 1, 3_600_000],
  ] as const;
  const wrong = ranges.find(([, value, least, most]) => !Number.isInteger(value) || value < least || value > most);
  if (wrong !== undefined) return `${wrong[0]} must be a whole number from ${wrong[2]} to ${wrong[3]}`;
  if (!AUTOPILOT_MODES.includes(mode)) return `mode must be one of ${AUTOPILOT_MODES.join(', ')}`;
  const { changes = [] } = shape;
  const isKnown = Array.isArray(changes) && changes.every((name) => GROWTH_CHANGES.includes(name));
  return isKnown ? null : `changes must be a list of ${GROWTH_CHANGES.join(', ')}`;
}

export function smallerGrowthShapes(first: GrowthShape): ((shape: GrowthShape) => Partial<GrowthShape>)[] {
  const lastFirst = [...first.changes.keys()].toReversed();
  return [
    ...lastFirst.map((at) => (shape: GrowthShape) => ({ changes: shape.changes.toSpliced(at, 1) })),
    ...lessWork(first.workload).map((less) => (shape: GrowthShape) => ({ workload: { ...shape.workload, ...less } })),
    () => ({ racks: 0 }),
    () => ({ unequalDisks: false }),
    () => ({ mixedSettings: false }),
  ];
}
