/** Runs, draws and shrinks one seed, for every command that takes seeds. */
import { campaign, shrinkRun, smallerShapes } from './nemesis/index.ts';
import type { CampaignShape, FixedShape, RunResult, ShapeOptions, ShrinkOptions } from './nemesis/index.ts';
import { Recorder } from './report/index.ts';
import type { NodeRecorder } from './report/index.ts';
import type { Decision } from './schedule/index.ts';

export type AnyShape = CampaignShape;
export type SeedResult = RunResult<AnyShape>;

/** The parts of a shape that are not to be drawn. A replay's shape names its own profile. */
export interface SeedShape {
  readonly profile?: AnyShape['profile'];
  readonly faults?: readonly string[];
  readonly nodes?: number;
  readonly milliseconds?: number;
  readonly shape?: FixedShape;
}

export interface SeedOptions extends SeedShape {
  readonly seed: string;
  readonly decisions?: readonly Decision[];
  /** Asks for a picture. */
  readonly onRecorder?: (recorder: NodeRecorder) => void;
}

export function playSeed({ seed, decisions, onRecorder, ...fixed }: SeedOptions): Promise<SeedResult> {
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
  return shrinkRun({ run: campaign, smallerShapes }, first, options);
}
