/** What a workload is: it gets a flush setting, starts what it needs, and tells figures. */
import type { RunningCluster } from '../bench-target.ts';
import type { Figures } from '../figure.ts';

export interface Workload {
  readonly name: string;
  readonly about: string;
  readonly run: (flush: string, figures: Figures, options: WorkloadOptions) => Promise<void>;
}

export interface WorkloadOptions {
  /** Shorter runs, for a look. */
  readonly quick: boolean;
  /** Null: until the rate is level. */
  readonly warmUpMs: number | null;
  /** Null: the workload starts a cluster. */
  readonly running: RunningCluster | null;
  /** Of a running AMQP broker, or of its nodes with commas between them; null: the workload starts a cluster. */
  readonly amqpUrl: string | null;
  /** The program of the build that `--against` names. */
  readonly otherProgram: string | null;
  /** Of the workloads in turns; null: the usual ones. */
  readonly shapes: readonly string[] | null;
  /** Of the running servers. */
  readonly pids: readonly number[];
}
