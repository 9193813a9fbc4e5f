/** A failing run made as small as it gets: it ends sooner, then has fewer decisions, then less workload and settings. */
import { shrink } from '../schedule/index.ts';
import type { Decision } from '../schedule/index.ts';
import type { RunResult } from './campaign.ts';
import { isSameFailure } from './failure.ts';

export interface ShrinkOptions {
  /** Real milliseconds, for the bound on shrinking. */
  readonly now: () => number;
  /** A run of `left` decisions still fails. */
  readonly onShrinking: (left: number, runs: number) => void;
}

/** How runs of one kind are repeated and made smaller. */
export interface Shrinkable<Shape> {
  readonly run: (options: { seed: string; shape: Shape; decisions: readonly Decision[] }) => Promise<RunResult<Shape>>;
  readonly smallerShapes: (shape: Shape) => readonly ((shape: Shape) => Partial<Shape>)[];
}

const SHRINK_RUNS_MAX = 250;
const SHRINK_MS_MAX = 120_000;

/** The smallest run found that fails as `first` did, and how many were tried. */
export async function shrinkRun<Shape extends { readonly milliseconds: number }>(
  { run, smallerShapes }: Shrinkable<Shape>,
  first: RunResult<Shape>,
  { now, onShrinking }: ShrinkOptions,
): Promise<{ readonly result: RunResult<Shape>; readonly runs: number }> {
  const until = now() + SHRINK_MS_MAX;
  let best = first;
  let runs = 0;
  const enough = (): boolean => runs >= SHRINK_RUNS_MAX || now() > until;
  const tried = async (shape: Shape, decisions: readonly Decision[]): Promise<boolean> => {
    runs += 1;
    const result = await run({ seed: first.seed, shape, decisions });
    if (!isSameFailure(result.failure, first.failure)) return false;
    best = result;
    onShrinking(best.decisions.length, runs);
    return true;
  };
  await tried(endedSooner(first), first.decisions);
  await shrink(best.decisions, { fails: (list) => tried(best.shape, list), enough });
  for (const shape of smallerShapes(best.shape)) {
    if (enough()) break;
    await tried({ ...best.shape, ...shape(best.shape) }, best.decisions);
  }
  return { result: best, runs };
}

/** The faults end where the failure was. */
function endedSooner<Shape extends { readonly milliseconds: number }>({
  shape,
  failure,
  decisions,
}: RunResult<Shape>): Shape {
  const last = Math.max(failure?.at ?? 0, ...decisions.map(({ at }) => at));
  return { ...shape, milliseconds: Math.min(shape.milliseconds, Math.ceil(last)) };
}
