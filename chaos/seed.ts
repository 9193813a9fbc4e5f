/** Runs and shrinks one seed of any profile: `log` embeds the library in its nodes, and all others run brokers. */
import { logCampaign, smallerLogShapes } from './machine/index.ts';
import type { LogShape } from './machine/index.ts';
import { campaign, shrinkRun, smallerShapes } from './nemesis/index.ts';
import type { CampaignShape, FixedShape, RunResult, ShapeOptions, ShrinkOptions } from './nemesis/index.ts';
import { Recorder } from './report/index.ts';
import type { NodeRecorder } from './report/index.ts';
import type { Decision } from './schedule/index.ts';

export type AnyShape = CampaignShape | LogShape;
export type SeedResult = RunResult<AnyShape>;

/** The parts of a shape that are not to be drawn. A replay's shape names its own profile. */
export interface SeedShape {
  readonly profile?: AnyShape['profile'];
  readonly faults?: readonly string[];
  readonly nodes?: number;
  readonly milliseconds?: number;
  readonly shape?: FixedShape | Partial<LogShape>;
}

export interface SeedOptions extends SeedShape {
  readonly seed: string;
  readonly decisions?: readonly Decision[];
  /** Asks for a picture. */
  readonly onRecorder?: (recorder: NodeRecorder) => void;
}

export function isLogProfile({ profile, shape }: SeedShape): boolean {
  return (shape?.profile ?? profile) === 'log';
}

export function playSeed({ seed, decisions, onRecorder, ...fixed }: SeedOptions): Promise<SeedResult> {
  const { shape, ...flags } = fixed;
  if (isLogProfile(fixed))
    return logCampaign({ seed, decisions, onRecorder, shape: { ...flags, ...shape } as Partial<LogShape> });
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
  const { shape } = first;
  return shape.profile === 'log'
    ? shrinkRun({ run: logCampaign, smallerShapes: smallerLogShapes }, { ...first, shape }, options)
    : shrinkRun({ run: campaign, smallerShapes }, { ...first, shape }, options);
}
