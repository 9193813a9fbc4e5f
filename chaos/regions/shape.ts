/** What a seed of the `regions` profile draws, and the times that follow from its links. The shape is plain JSON. */
import { present } from '../../raft/index.ts';
import type { Random } from '../../raft/index.ts';

/** A controlled shutdown or a kill, each with a restart; and the move of a bulk and a quiet partition to another node. */
export const REGIONS_STEPS = ['restart', 'crash', 'move'] as const;
export type RegionsStep = (typeof REGIONS_STEPS)[number];
export const MODES = ['isr', 'quorum'] as const;
export const REGIONS_NODES_MIN = 3;
const NODES_MAX = 7;
const STEPS_MAX = 20;

export interface RegionsShape {
  readonly profile: 'regions';
  /** The first three vote. A move needs four. */
  readonly nodes: number;
  /** The round trip of one link. Each other link draws a shorter one. */
  readonly roundTripMs: number;
  readonly mbit: number;
  /** The bandwidth of the link between nodes 1 and 2. If it differs from `mbit`, L17 to L19 are not checked. */
  readonly oddMbit: number;
  readonly socketBytes: number;
  /** How long a router's full queue takes to drain. */
  readonly queueMs: number;
  readonly bulkMode: (typeof MODES)[number];
  /** With 1, no link slows the bulk producer. It then sends a quarter more than the links carry. */
  readonly bulkAcks: 1 | 'all';
  /** How many nodes are the first replica of bulk partitions, and of how many each. */
  readonly bulkLeaders: number;
  readonly bulkPartitions: number;
  readonly recordBytes: number;
  /** The bulk producer keeps as much on its way as a link carries in this time. */
  readonly pendingMs: number;
  readonly minInsync: number;
  /** The cluster's `leader.preferred.racks`. Each node has its own rack: `rack-1`, `rack-2`, … */
  readonly preferredRacks: string;
  /** The steps are drawn from these. */
  readonly faults: readonly RegionsStep[];
  readonly steps: readonly RegionsStep[];
  /** How long the load lasts before the first step, and after each. */
  readonly milliseconds: number;
}

/** Every order of magnitude is as likely. Three significant digits. */
export function between(random: Random, least: number, most: number): number {
  return Number((least * (most / least) ** random.fraction()).toPrecision(3));
}

export function drawRegionsShape(random: Random, fixed: Partial<RegionsShape> = {}): RegionsShape {
  const pick = <T>(name: string, values: readonly T[]): T =>
    present(values[random.fork(name).below(values.length)], name);
  const { faults = REGIONS_STEPS, mbit = between(random.fork('mbit'), 2, 4) } = fixed;
  const possible = faults.filter((step) => step !== 'move' || fixed.nodes !== REGIONS_NODES_MIN);
  const count = possible.length === 0 ? 0 : pick('steps', [1, 1, 1, 2]);
  const { steps = Array.from({ length: count }, (_, at) => pick(`step ${at}`, possible)) } = fixed;
  return {
    profile: 'regions',
    nodes: steps.includes('move') ? 4 : pick('nodes', [3, 3, 3, 4]),
    roundTripMs: between(random.fork('round trip'), pick('least round trip', [0.1, 20, 100]), 300),
    mbit,
    oddMbit: random.fork('unequal').below(6) === 0 ? between(random.fork('odd'), 2, 4) : mbit,
    socketBytes: pick('socket', [256 << 10, 1 << 20, 4 << 20]),
    queueMs: pick('queue', [5, 20, 50]),
    bulkMode: pick('mode', MODES),
    bulkAcks: pick('acks', [1, 'all', 'all'] as const),
    bulkLeaders: pick('leaders', [1, 1, 2, 3]),
    bulkPartitions: pick('partitions', [1, 2, 4]),
    recordBytes: between(random.fork('record'), 30_000, 400_000),
    pendingMs: pick('pending', [2000, 4000, 6000]),
    minInsync: pick('minimum', [1, 2]),
    preferredRacks: pick('racks', ['', '', '', 'rack-1', 'rack-2,rack-3']),
    faults,
    steps,
    milliseconds: 5000,
    ...fixed,
  };
}

export function invalidRegionsShape(fixed: Partial<RegionsShape>): string | null {
  const ranges = [
    ['nodes', REGIONS_NODES_MIN, NODES_MAX, 'whole '],
    ['roundTripMs', 0.1, 1000, ''],
    ['mbit', 0.5, 1000, ''],
    ['oddMbit', 0.5, 1000, ''],
    ['socketBytes', 65_536, 1 << 26, 'whole '],
    ['queueMs', 0, 100, ''],
    ['bulkLeaders', 1, 3, 'whole '],
    ['bulkPartitions', 1, 100, 'whole '],
    ['recordBytes', 1000, 1_000_000, 'whole '],
    ['pendingMs', 1, 20_000, ''],
    ['minInsync', 1, 2, 'whole '],
    ['milliseconds', 1, 3_600_000, 'whole '],
  ] as const;
  for (const [name, least, most, whole] of ranges) {
    const { [name]: value = least } = fixed;
    if (!(whole ? Number.isInteger(value) : Number.isFinite(value)) || value < least || value > most)
      return `${name} must be a ${whole}number from ${least} to ${most}`;
  }
  const { bulkMode = 'isr', bulkAcks = 1, preferredRacks = '', steps = [], nodes } = fixed;
  if (!MODES.includes(bulkMode)) return `bulkMode must be one of ${MODES.join(', ')}`;
  if (bulkAcks !== 1 && bulkAcks !== 'all') return 'bulkAcks must be 1 or "all"';
  if (typeof preferredRacks !== 'string' || !/^(rack-[1-7](,rack-[1-7])*)?$/.test(preferredRacks))
    return 'preferredRacks must be empty, or a text such as "rack-1,rack-2"';
  if (!Array.isArray(steps) || steps.length > STEPS_MAX || !steps.every((step) => REGIONS_STEPS.includes(step)))
    return `steps must be a list of at most ${STEPS_MAX} of ${REGIONS_STEPS.join(', ')}`;
  return nodes === REGIONS_NODES_MIN && steps.includes('move') ? 'a move needs at least 4 nodes' : null;
}

export function smallerRegionsShapes(first: RegionsShape): ((shape: RegionsShape) => Partial<RegionsShape>)[] {
  const lastFirst = [...first.steps.keys()].toReversed();
  return [
    ...lastFirst.map((at) => (shape: RegionsShape) => ({ steps: shape.steps.toSpliced(at, 1) })),
    () => ({ preferredRacks: '' }),
    () => ({ bulkLeaders: 1 }),
    () => ({ bulkPartitions: 1 }),
    () => ({ roundTripMs: 1 }),
  ];
}

export function rackOf(node: number): string {
  return `rack-${node}`;
}

/** The best leader first. */
export function byPreference({ preferredRacks }: RegionsShape, replicas: readonly number[]): readonly number[] {
  const isNear = (node: number): boolean => preferredRacks.split(',').includes(rackOf(node));
  return [...replicas.filter(isNear), ...replicas.filter((node) => !isNear(node))];
}

export function bytesPerMs(mbit: number): number {
  return 125 * mbit;
}

/** What a node may have queued on a full link: this many bytes, or what the link carries in this time. */
const QUEUED = { bytes: 96 * 1024, ms: 100 } as const;

/** The longest round trip with both directions full. It does not depend on how much the bulk producer has on its way. */
export function loadedRoundTripMs({ roundTripMs, mbit, oddMbit }: RegionsShape): number {
  return roundTripMs + 2 * Math.max(QUEUED.ms, QUEUED.bytes / bytesPerMs(Math.min(mbit, oddMbit)));
}

/** The multiple of the default timeouts that suits the links: the least election timeout is two loaded round trips or more. */
export function patienceOf(shape: RegionsShape): number {
  return Math.ceil((2 * loadedRoundTripMs(shape)) / 600);
}
