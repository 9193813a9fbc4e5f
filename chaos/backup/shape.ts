/** What a seed of the `backup` profile decides: an ordinary campaign, how it is backed up, and where it is restored. */
import type { Random } from '../../raft/index.ts';
import { drawShape, smallerShapes } from '../nemesis/index.ts';
import type { CampaignShape, FixedShape } from '../nemesis/index.ts';
import { sometimesTiering } from '../tier/index.ts';
import { NEVER_MS } from '../workload/index.ts';

export interface BackupPlan {
  readonly chunkBytes: number;
  /** The longest that one call to the store takes. */
  readonly storeMs: number;
  /** Mean time between two backups. */
  readonly restMs: number;
  /** Between the cut and the first read, so that retention and compaction have time to act. */
  readonly delayMs: number;
  /** Some runs are interrupted or killed. */
  readonly interrupts: boolean;
  readonly prunes: boolean;
  /** Chooses the backup to restore, preferring those with work in progress. */
  readonly pick: number;
  readonly targetNodes: number;
  /** What happens during the restore, and how long after its start. */
  readonly mishap: 'none' | 'interrupt' | 'kill' | 'power-loss';
  readonly mishapMs: number;
  /** Backups during the faults may be partial, and one backup is damaged and salvaged at the end. */
  readonly salvages: boolean;
}

export interface BackupShape extends Omit<CampaignShape, 'profile'> {
  readonly profile: 'backup';
  readonly backups: BackupPlan;
}

export type FixedBackupShape = Omit<FixedShape, 'profile'> & { readonly backups?: Partial<BackupPlan> };

function oneOf<T>(random: Random, first: T, ...others: readonly T[]): T {
  return [first, ...others][random.below(others.length + 1)] ?? first;
}

function drawPlan(random: Random): BackupPlan {
  const plan: BackupPlan = {
    chunkBytes: oneOf(random, 2048, 16_384, 1 << 20),
    storeMs: oneOf(random, 0, 2, 10),
    restMs: oneOf(random, 100, 100, 1500),
    delayMs: oneOf(random, 0, 0, 300, 1200),
    interrupts: random.below(2) === 0,
    prunes: random.below(2) === 0,
    pick: random.below(1000),
    targetNodes: oneOf(random, 1, 1, 2, 3, 4),
    mishap: oneOf(random, 'none', 'interrupt', 'kill', 'power-loss'),
    mishapMs: random.below(200),
    salvages: random.below(3) === 0,
  };
  // Damage cuts through a transaction only if a chunk holds few batches.
  return plan.salvages ? { ...plan, chunkBytes: oneOf(random, 512, 2048) } : plan;
}

/** Busy clients, and often those whose state spans partitions or whose records go away. */
function drawWork(random: Random): NonNullable<FixedShape['workload']> {
  const compacted = {
    policy: oneOf(random, 'compact', 'compact', 'compact,delete'),
    segmentMs: oneOf(random, 200, 500),
    backoffMs: oneOf(random, 100, 300),
    minLagMs: 0,
    tombstonesMs: oneOf(random, 0, 1000, NEVER_MS),
    compression: oneOf(random, 'producer', 'lz4'),
  } as const;
  return {
    phases: { kind: 'always-busy' },
    padding: oneOf(random, 0, 300),
    transactions: oneOf(random, 0, 1, 2),
    transformers: oneOf(random, false, true),
    members: oneOf(random, 0, 1),
    compacted: oneOf(random, compacted, null),
    trimmed: oneOf(random, null, 'retention', 'delete-records'),
    fragile: null,
    wanderers: 0,
    rude: false,
    patient: false,
  };
}

export function drawBackupShape(random: Random, asked: FixedBackupShape = {}): BackupShape {
  const { backups, faults, nodes, ...fixed } = asked;
  const drawn = oneOf(random.fork('clients'), 'queues', 'queues', 'queues', 'transactions', 'adapters', 'jobs');
  const hasAdapters = fixed.adapters === undefined ? drawn === 'adapters' || drawn === 'jobs' : fixed.adapters !== null;
  const campaign = drawShape(random.fork('campaign'), {
    profile: drawn,
    milliseconds: fixed.milliseconds ?? 2000 + random.fork('storm').below(2500),
    ...(faults && { faults }),
    ...(nodes !== undefined && { nodes }),
    shape: {
      upgradeAt: null,
      leftOut: 'nobody',
      ...fixed,
      workload: { ...(!hasAdapters && drawWork(random.fork('work'))), ...fixed.workload },
      tiering: hasAdapters ? null : sometimesTiering(random.fork('tiering'), asked),
      // A blackout may lose records, and a backup is compared with all that was committed.
      adapters: hasAdapters ? { blackout: false, ...fixed.adapters } : null,
    },
  });
  return { ...campaign, profile: 'backup', backups: { ...drawPlan(random.fork('backups')), ...backups } };
}

export function asCampaign({ backups: _, ...shape }: BackupShape): CampaignShape {
  return { ...shape, profile: 'default' };
}

export function smallerBackupShapes(shape: BackupShape): readonly ((shape: BackupShape) => Partial<BackupShape>)[] {
  const least: Partial<BackupPlan> = {
    interrupts: false,
    prunes: false,
    mishap: 'none',
    targetNodes: 1,
    salvages: false,
  };
  const simpler = Object.entries(least).filter(([key, value]) => shape.backups[key as keyof BackupPlan] !== value);
  return [
    ...simpler.map(([key, value]) => (now: BackupShape) => ({ backups: { ...now.backups, [key]: value } })),
    ...smallerShapes(asCampaign(shape)).map((smaller) => (now: BackupShape) => ({
      ...smaller(asCampaign(now)),
      profile: now.profile,
    })),
  ];
}
