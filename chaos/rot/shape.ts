/** What a seed of the `rot` profile decides: a campaign with few clients, small segments and frequent checkpoints. */
import type { Random } from '../../raft/index.ts';
import { drawSizes } from '../cluster/index.ts';
import { shuffled } from '../nemesis/harm.ts';
import { drawShape, smallerShapes } from '../nemesis/index.ts';
import type { CampaignShape, FixedShape } from '../nemesis/index.ts';
import { sometimesTiering } from '../tier/index.ts';
import { NEVER_MS, segmentFor } from '../workload/index.ts';
import { BYTE_DAMAGE, DISRUPTIONS, LIVE_DAMAGE } from './faults.ts';
import type { RotFaultName } from './faults.ts';

/** Parts of a campaign that this profile does not have. */
type Unused = 'adapters' | 'leftOut' | 'upgradeAt' | 'creepMs';

export interface RotShape extends Omit<CampaignShape, 'profile' | 'faults' | Unused> {
  readonly profile: 'rot';
  readonly faults: readonly RotFaultName[];
  /** `log.scrub.interval.ms`. With a longer one, more damage is still unknown when a replica moves or fails. */
  readonly scrubMs: number;
}

export type FixedRotShape = Omit<FixedShape, 'profile' | 'faults' | Unused> &
  Partial<Pick<RotShape, 'faults' | 'scrubMs'>>;

/** The clients fill some segments first. */
const WARM_UP_MS = 1000;
const DAMAGES_PER_DISRUPTION = 3;
const METADATA_FAULTS = ['metadata-rot', 'metadata-rot', 'metadata-at-rest'] as const;

function oneOf<T>(random: Random, first: T, ...others: readonly T[]): T {
  return [first, ...others][random.below(others.length + 1)] ?? first;
}

function drawFaults(random: Random): readonly RotFaultName[] {
  const some = (family: object, count: number): readonly RotFaultName[] =>
    shuffled({ random }, Object.keys(family) as RotFaultName[]).slice(0, count);
  const damages = some(BYTE_DAMAGE, 3);
  const total: readonly RotFaultName[] = random.below(4) === 0 ? ['every-copy'] : [];
  const repeated = Array.from({ length: DAMAGES_PER_DISRUPTION }, () => [...damages, ...total]).flat();
  if (total.length === 0 && random.fork('live').below(5) === 0) return [...damages, ...some(LIVE_DAMAGE, 2)];
  const metadata = random.fork('metadata').below(3) === 0 ? METADATA_FAULTS : [];
  return [...repeated, ...some(DISRUPTIONS, 1 + random.below(3)), ...metadata];
}

function drawWork(random: Random): NonNullable<FixedShape['workload']> {
  const hasQueues = random.below(4) === 0;
  const transactions = oneOf(random, 0, 0, 1);
  const compacted = {
    policy: oneOf(random, 'compact', 'compact', 'compact,delete'),
    segmentMs: oneOf(random, 200, 500),
    backoffMs: oneOf(random, 300, 1000),
    minLagMs: 0,
    tombstonesMs: oneOf(random, 0, 1000, NEVER_MS),
    compression: oneOf(random, 'producer', 'lz4'),
    transactions: transactions > 0,
  } as const;
  const fragile = { partitions: 2, replicas: 2, minInsync: 1, denseIndex: false, unclean: true };
  return {
    phases: { kind: 'always-busy' },
    main: { partitions: oneOf(random, 1, 2), replicas: 3, minInsync: null, denseIndex: random.below(3) === 0 },
    segmentBytes: segmentFor(0),
    padding: 300,
    writers: 2,
    everyMs: 100,
    restMs: 150,
    moves: oneOf(random, false, true),
    quorumTopic: oneOf(random, false, true),
    trimmed: oneOf(random, null, null, null, 'retention', 'delete-records'),
    compacted: oneOf(random, null, compacted),
    coordinatorLogs: oneOf(random, null, null, { segmentMs: 1000, backoffMs: 1000 }),
    fragile: random.below(6) === 0 ? fragile : null,
    transactions,
    members: oneOf(random, 0, 0, 1),
    wanderers: oneOf(random, 0, 1),
    queues: hasQueues
      ? { partitions: 1, consumers: 1, sharers: 0, plainSharers: 0, fanOut: false, halves: false }
      : null,
    sparse: false,
    bursts: false,
    watchers: false,
    admins: 0,
    sequenced: 0,
    rude: false,
  };
}

export function drawRotShape(random: Random, asked: FixedRotShape = {}): RotShape {
  const { faults, scrubMs, ...fixed } = asked;
  const workload = { ...drawWork(random.fork('work')), ...fixed.workload };
  const milliseconds = fixed.milliseconds ?? WARM_UP_MS + 2000 + random.fork('storm').below(2000);
  const shape: FixedShape = {
    nodes: workload.moves === true ? oneOf(random.fork('nodes'), 4, 4, 5) : 3,
    voters: (fixed.nodes ?? 3) < 3 ? 1 : 3,
    milliseconds,
    storms: [{ from: Math.min(WARM_UP_MS, milliseconds / 2), until: milliseconds }],
    pace: oneOf(random.fork('pace'), 100, 200, 400),
    // Recovery rewrites what follows the last checkpoint from the journal, damaged or not.
    sizes: { ...drawSizes(random.fork('sizes')), checkpoint: oneOf(random.fork('checkpoint'), 8192, 16_384) },
    ...fixed,
    workload,
    tiering: sometimesTiering(random.fork('tiering'), asked),
  };
  const { adapters: _a, leftOut: _l, upgradeAt: _u, creepMs: _c, ...campaign } = drawShape(random, { shape });
  return {
    ...campaign,
    profile: 'rot',
    faults: faults ?? drawFaults(random.fork('faults')),
    scrubMs: scrubMs ?? oneOf(random.fork('scrub'), 1000, 3000, 8000),
  };
}

export function asCampaign(shape: RotShape): CampaignShape {
  return { ...shape, profile: 'default', faults: [] };
}

export function smallerRotShapes(shape: RotShape): readonly ((shape: RotShape) => Partial<RotShape>)[] {
  return smallerShapes(asCampaign(shape)).map((smaller) => (now: RotShape) => ({
    ...smaller(asCampaign(now)),
    profile: now.profile,
    faults: now.faults,
  }));
}
