/** Plays a run and describes its failure. The result has no decisions to replay or shrink, unless the caller adds them. */
import { describeCluster } from '../checkers/index.ts';
import { SimulationError } from '../sim/index.ts';
import type { Stage } from '../workload/index.ts';
import type { RunResult } from './campaign.ts';
import { failureOf } from './failure.ts';
import type { Failure } from './failure.ts';

/** `play` fills the other members. */
export interface SeededRun {
  readonly lines: readonly string[];
  readonly faults: Record<string, number>;
  readonly markers: ReadonlySet<string>;
  play(): Promise<void>;
}

export async function playSeeded<Shape>(
  { seed, shape }: { readonly seed: string; readonly shape: Shape },
  { cluster, history }: Stage,
  run: SeededRun,
): Promise<RunResult<Shape>> {
  const { world } = cluster;
  let failure: Failure | null = null;
  try {
    await run.play();
  } catch (error) {
    const what = error instanceof SimulationError ? error.message : world.describeFailure(error);
    failure = failureOf(error, world.now(), [...run.lines, what, describeCluster(cluster)].join('\n'));
  }
  return {
    seed,
    shape,
    hash: world.traceHash(),
    virtualMs: world.now(),
    acked: history.acked,
    tolerated: Object.fromEntries(history.tolerated),
    faults: run.faults,
    markers: [...run.markers],
    decisions: [],
    misfits: [],
    healedAt: null,
    failure,
  };
}
