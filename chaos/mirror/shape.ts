/** What a seed of the `mirror` profile decides before anything happens. */
import type { Random } from '../../raft/index.ts';
import type { FlushPolicy } from '../../storage/index.ts';
import { sometimesTiering } from '../tier/index.ts';
import type { TieringShape } from '../tier/index.ts';
import { drawWorkload, lessWork, NEVER_MS, segmentFor } from '../workload/index.ts';
import type { WorkloadShape } from '../workload/index.ts';
import { LINK_FAULT_NAMES, MIRROR_FAULT_NAMES } from './faults.ts';
import type { MirrorFaultName } from './faults.ts';

export interface MirrorShape {
  readonly profile: 'mirror';
  /** Of the target. */
  readonly nodes: number;
  readonly sourceNodes: number;
  /** Of the target. */
  readonly flush: FlushPolicy;
  /** On the source. The fields that are not given are drawn. */
  readonly workload: Partial<WorkloadShape>;
  /** Of the source. Null or absent: it has no store. */
  readonly tiering?: Partial<TieringShape> | null;
  /** How long the source is in use before the mirror is created. */
  readonly headStartMs: number;
  /** A source topic is deleted and created again. */
  readonly recreates: boolean;
  /** The mirror is paused and resumed during the faults. */
  readonly pauses: boolean;
  /**
   * `planned`: the source's clients stop first. `lagging`: likewise, but the mirror was paused before their last writes.
   * `forced`: they keep writing.
   */
  readonly promotion: 'planned' | 'lagging' | 'forced';
  /** Both clusters draw from them. */
  readonly faults: readonly MirrorFaultName[];
  /** Mean virtual milliseconds between two faults in one cluster. */
  readonly pace: number;
  /** Length of the storm while the mirror runs. */
  readonly milliseconds: number;
  /** Length of the storm that starts with the promotion. */
  readonly promotionMs: number;
}

export interface DrawnMirrorShape extends MirrorShape {
  readonly workload: WorkloadShape;
  readonly tiering: TieringShape | null;
}

function oneOf<T>(random: Random, first: T, ...others: readonly T[]): T {
  return [first, ...others][random.below(others.length + 1)] ?? first;
}

/** Without clients that lose records on purpose. Tombstones stay, because a mirror that lags behind their removal cannot see them. */
function drawSourceWorkload(random: Random, nodes: number, fixed: Partial<WorkloadShape>): WorkloadShape {
  const compacted = {
    policy: 'compact',
    segmentMs: oneOf(random, 200, 500),
    backoffMs: oneOf(random, 100, 300),
    minLagMs: 0,
    tombstonesMs: NEVER_MS,
    compression: oneOf(random, 'producer', 'lz4'),
  } as const;
  const padding = oneOf(random, 0, 0, 300, 20_000);
  const drawn = drawWorkload(random.fork('usual'), nodes, {
    phases: { kind: 'always-busy' },
    padding,
    segmentBytes: oneOf(random, null, segmentFor(padding)),
    compacted: oneOf(random, compacted, null),
    trimmed: oneOf(random, null, null, null, 'retention', 'delete-records'),
    transactions: oneOf(random, 0, 1, 1, 2),
    members: oneOf(random, 1, 1, 2),
    fragile: null,
    wanderers: 0,
    watchers: false,
    admins: 0,
    lookers: 0,
    racers: 0,
    migrants: 0,
    moves: false,
    rude: false,
    patient: false,
  });
  return { ...drawn, ...fixed };
}

export function drawMirrorShape(random: Random, fixed: Partial<MirrorShape> = {}): DrawnMirrorShape {
  const sourceNodes = oneOf(random, 3, 3, 3, 1);
  const swarm = MIRROR_FAULT_NAMES.filter(() => random.below(6) === 0);
  const always = [
    oneOf<MirrorFaultName>(random, 'kill-leader', 'kill-controller'),
    oneOf(random, 'sever', ...LINK_FAULT_NAMES),
  ];
  const tiering = sometimesTiering(random.fork('tiering'), fixed);
  return {
    profile: 'mirror',
    nodes: oneOf(random, 3, 3, 3, 1),
    sourceNodes,
    flush: oneOf(random, 'always', 'always', 'always', 'os'),
    headStartMs: oneOf(random, 0, 500, 3000),
    recreates: random.below(6) === 0,
    pauses: random.below(3) === 0,
    promotion: oneOf(random, 'planned', 'lagging', 'forced'),
    faults: [...new Set([...always, ...swarm])],
    pace: 300 + random.below(2000),
    milliseconds: 3000 + random.below(6000),
    promotionMs: oneOf(random, 0, 500, 2000),
    ...fixed,
    // The source's own changes stand in for the churned topic, which would stop the mirror.
    tiering: tiering && { ...tiering, churn: false, lateSharer: false, restores: false },
    workload: drawSourceWorkload(random.fork('workload'), fixed.sourceNodes ?? sourceNodes, fixed.workload ?? {}),
  };
}

/** For the shrinker. A shape that has run holds its whole workload. */
export function smallerMirrorShapes({
  workload,
}: MirrorShape): readonly ((shape: MirrorShape) => Partial<MirrorShape>)[] {
  return [
    () => ({ recreates: false }),
    () => ({ pauses: false }),
    ...lessWork(workload as WorkloadShape).map((less) => (shape: MirrorShape) => ({
      workload: { ...shape.workload, ...less },
    })),
  ];
}
