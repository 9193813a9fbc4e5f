/** What the parts of the tier engine share, and the life cycle of each part. */
import type { MetricSample } from '../../platform/metrics/index.ts';
import type { TierHost } from '../service.ts';
import type { TierStatus } from '../status.ts';
import type { TierProblems } from './problems.ts';
import type { GuardedStore } from './store/index.ts';

export interface TierContext {
  readonly host: TierHost;
  readonly store: GuardedStore;
  readonly problems: TierProblems;
}

export interface TierPart {
  /** Called when the metadata or the controller has changed, after `Hosting` has applied the image. */
  reconcile?(): void;
  /** Its fields of the status. Problems go through `TierContext.problems`. */
  status?(): Partial<Omit<TierStatus, 'problems'>>;
  metrics?(): readonly MetricSample[];
  /** Cancels its timers. Its requests to the store fail as `cancelled` afterwards. */
  close(): void;
}
