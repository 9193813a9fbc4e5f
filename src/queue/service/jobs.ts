/** Messages as the queue service reports them when they are looked up by id. All of it is plain data. */
import type * as engine from '../engine/index.ts';
import type { StoredMessage } from './messages.ts';

export interface Job extends engine.JobStatus {
  /** Set for an unfinished message and for one in the history, unless the query waits. */
  readonly message: StoredMessage | null;
  readonly dueAt: number | null;
  /** Set for a failed job whose dead letter was looked for. `unknown`: only a search could tell. */
  readonly letter?: 'found' | 'missing' | 'unknown';
  /** It is a dead letter, and the queue that it came from has been deleted. */
  readonly isOrphan?: true;
}

export interface Jobs {
  /** The leader's `queue.results.ms`; null if it is not set. */
  readonly resultsMs: number | null;
  /** They may stop early, after 4 MiB. */
  readonly jobs: readonly Job[];
}
