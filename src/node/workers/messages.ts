/** The messages between the supervisor and its workers. Both are one build, so they have no version. */
import type { ReadSettings } from '../../config/index.ts';
import type { MetricSample } from '../../platform/metrics/index.ts';
import type { NodeReport } from '../node-report.ts';

/** The only argument of a worker's process. */
export const WORKER_FLAG = '--worker';

export interface WorkerStart {
  readonly kind: 'start';
  readonly worker: number;
  readonly machine: number;
  /** See `NodeConfig.workers`. */
  readonly workers: { readonly nodes: readonly number[]; readonly key: string };
  readonly read: ReadSettings;
  /** The supervisor listens on these. */
  readonly sharedPorts: readonly number[];
  /** Only for worker 0: the workers that have no data yet. */
  readonly newWorkers: readonly number[];
}

export type ToWorker =
  | WorkerStart
  /** Comes with a socket. Node drops both if the worker is out of file descriptors, so `confirm` follows separately. */
  | { readonly kind: 'connection'; readonly port: number }
  | { readonly kind: 'confirm' }
  | { readonly kind: 'read-metrics' }
  /** These two go to worker 0, whose admin port stands for the machine. */
  | { readonly kind: 'gathered'; readonly samples: readonly MetricSample[] }
  | { readonly kind: 'machine'; readonly isReady: boolean };

/** Whether the new workers may join. */
export type Admission =
  | { readonly kind: 'admitted' }
  | { readonly kind: 'not-admitted'; readonly message: string; readonly next: string };

export type FromWorker =
  | NodeReport
  | Admission
  /** It has locked and recovered its directory, and bound its ports. */
  | { readonly kind: 'opened' }
  | { readonly kind: 'confirmed' }
  /** False while it is fenced or demoted, and so closes its clients' connections. */
  | { readonly kind: 'availability'; readonly isAvailable: boolean }
  | { readonly kind: 'gather' }
  | { readonly kind: 'metrics'; readonly samples: readonly MetricSample[] };
