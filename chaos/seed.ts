/** Runs and shrinks one seed of any profile. Most profiles are mixes of faults on one cluster; some have a run of their own. */
import type { Random } from '../raft/index.ts';
import { BACKUP_MARKERS, backupCampaign, drawBackupShape, smallerBackupShapes } from './backup/index.ts';
import {
  drawGrowthShape,
  GROWTH_CHANGES,
  GROWTH_MARKERS,
  growthCampaign,
  smallerGrowthShapes,
} from './growth/index.ts';
import {
  drawLastingShape,
  SIMULATED_FAULT_NAMES,
  LASTING_MARKERS,
  lastingCampaign,
  smallerLastingShapes,
} from './lasting/index.ts';
import { drawLogShape, LOG_FAULT_NAMES, LOG_MARKERS, logCampaign, smallerLogShapes } from './machine/index.ts';
import {
  drawMirrorShape,
  MIRROR_FAULT_NAMES,
  MIRROR_MARKERS,
  mirrorCampaign,
  smallerMirrorShapes,
} from './mirror/index.ts';
import { campaign, FAULT_NAMES, shrinkRun, smallerShapes } from './nemesis/index.ts';
import type { CampaignShape, FixedShape, RunResult, ShapeOptions, Shrinkable, ShrinkOptions } from './nemesis/index.ts';
import {
  drawRegionsShape,
  REGIONS_MARKERS,
  REGIONS_STEPS,
  regionsCampaign,
  smallerRegionsShapes,
} from './regions/index.ts';
import { Recorder } from './report/index.ts';
import type { NodeRecorder, SizeSeries } from './report/index.ts';
import { drawReuseShape, REUSE_FAULT_NAMES, REUSE_MARKERS, reuseCampaign, smallerReuseShapes } from './reuse/index.ts';
import { drawRotShape, ROT_FAULT_NAMES, ROT_MARKERS, rotCampaign, smallerRotShapes } from './rot/index.ts';
import type { Decision, ReplayFile } from './schedule/index.ts';
import { drawYearShape, smallerYearShapes, YEAR_FAULT_NAMES, YEAR_MARKERS, yearCampaign } from './year/index.ts';

/** A profile with its own shape and run. `--faults`, `--nodes` and `--ms` fix the shape's `faults`, `nodes` and `milliseconds`. */
export interface OwnProfile<Shape> {
  run(options: {
    readonly seed: string;
    readonly shape?: Partial<Shape> | undefined;
    readonly decisions?: readonly Decision[] | undefined;
    readonly onRecorder?: ((recorder: NodeRecorder) => void) | undefined;
  }): Promise<RunResult<Shape>>;
  draw(random: Random): Shape;
  smallerShapes(shape: Shape): readonly ((shape: never) => Partial<Shape>)[];
  readonly faults: readonly string[];
  /** Its keys are the rare states that a run may report. */
  readonly markers: object;
}

export const OWN_PROFILES = {
  log: {
    run: logCampaign,
    draw: drawLogShape,
    smallerShapes: smallerLogShapes,
    faults: LOG_FAULT_NAMES,
    markers: LOG_MARKERS as object,
  },
  backup: {
    run: backupCampaign,
    draw: drawBackupShape,
    smallerShapes: smallerBackupShapes,
    faults: FAULT_NAMES,
    markers: BACKUP_MARKERS,
  },
  lasting: {
    run: lastingCampaign,
    draw: drawLastingShape,
    smallerShapes: smallerLastingShapes,
    faults: SIMULATED_FAULT_NAMES,
    markers: LASTING_MARKERS,
  },
  regions: {
    run: regionsCampaign,
    draw: drawRegionsShape,
    smallerShapes: smallerRegionsShapes,
    faults: REGIONS_STEPS,
    markers: REGIONS_MARKERS,
  },
  mirror: {
    run: mirrorCampaign,
    draw: drawMirrorShape,
    smallerShapes: smallerMirrorShapes,
    faults: MIRROR_FAULT_NAMES,
    markers: MIRROR_MARKERS,
  },
  reuse: {
    run: reuseCampaign,
    draw: drawReuseShape,
    smallerShapes: smallerReuseShapes,
    faults: REUSE_FAULT_NAMES,
    markers: REUSE_MARKERS,
  },
  rot: {
    run: rotCampaign,
    draw: drawRotShape,
    smallerShapes: smallerRotShapes,
    faults: ROT_FAULT_NAMES,
    markers: ROT_MARKERS,
  },
  growth: {
    run: growthCampaign,
    draw: drawGrowthShape,
    smallerShapes: smallerGrowthShapes,
    faults: GROWTH_CHANGES,
    markers: GROWTH_MARKERS,
  },
  year: {
    run: yearCampaign,
    draw: drawYearShape,
    smallerShapes: smallerYearShapes,
    faults: YEAR_FAULT_NAMES,
    markers: YEAR_MARKERS,
  },
};

export type OwnShape = ReturnType<(typeof OWN_PROFILES)[keyof typeof OWN_PROFILES]['draw']>;
export type AnyShape = CampaignShape | OwnShape;
export type SeedResult = RunResult<AnyShape> & { readonly sizes?: readonly SizeSeries[] };

/** The parts of a shape that are not to be drawn. A replay's shape names its own profile. */
export interface SeedShape {
  readonly profile?: AnyShape['profile'];
  readonly faults?: readonly string[];
  readonly nodes?: number;
  readonly milliseconds?: number;
  readonly shape?: FixedShape | Partial<OwnShape>;
}

export interface SeedOptions extends SeedShape {
  readonly seed: string;
  readonly decisions?: readonly Decision[];
  /** Asks for a picture. */
  readonly onRecorder?: (recorder: NodeRecorder) => void;
}

/** Null for the profiles of `nemesis/profiles.ts`. */
export function ownProfile({ profile, shape }: SeedShape): OwnProfile<AnyShape> | null {
  const name = shape?.profile ?? profile ?? '';
  return Object.hasOwn(OWN_PROFILES, name)
    ? (OWN_PROFILES[name as keyof typeof OWN_PROFILES] as OwnProfile<AnyShape>)
    : null;
}

export function playSeed({ seed, decisions, onRecorder, ...fixed }: SeedOptions): Promise<SeedResult> {
  const { shape, ...flags } = fixed;
  const own = ownProfile(fixed);
  if (own !== null) return own.run({ seed, decisions, onRecorder, shape: { ...flags, ...shape } as Partial<AnyShape> });
  return campaign({
    ...(fixed as ShapeOptions),
    seed,
    ...(decisions && { decisions }),
    ...(onRecorder && { onStage: (stage) => onRecorder(new Recorder(stage)) }),
  });
}

export function shrinkSeed(
  first: SeedResult,
  options: ShrinkOptions,
): Promise<{ readonly result: SeedResult; readonly runs: number }> {
  const profile = ownProfile({ shape: first.shape }) ?? { run: campaign, smallerShapes };
  return shrinkRun(profile as Shrinkable<AnyShape>, first, options);
}

/** The replay file of a run that failed. */
export function replayOf({ seed, shape, hash, decisions, failure }: SeedResult, commit: string): ReplayFile {
  const { invariant = '', text = '' } = failure ?? {};
  return { kind: 'flotilla-replay', commit, seed, profile: shape.profile, invariant, text, hash, shape, decisions };
}
