/**
 * The command that changes the routing table, and its answer. Repeating it after an unknown outcome is safe. Its entry is in
 * `decide-routing.ts`.
 */
import type { NodeId } from '../../../../raft/index.ts';
import type { RoutingChange } from '../../metadata/routing/index.ts';

export interface ChangeRouting {
  readonly kind: 'change-routing';
  /** Null only reads the table's version. */
  readonly change: RoutingChange | null;
  /** Declaring a queue: accept any existing one. */
  readonly ifMissing?: boolean;
  /** Declaring a queue: the node that should lead it. */
  readonly leader?: NodeId;
  /** Deleting an exchange: refuse if it is the source of a binding. */
  readonly ifUnused?: boolean;
  /** Deleting a queue: only this one (see `queueInstance`), and not a later one of the same name. */
  readonly instance?: string;
  /** Deleting a queue: refuse if it has more partitions than were sealed. */
  readonly partitions?: number;
  /** Deleting a queue: refuse if it has lost `queue.transient`, which it never gets back. */
  readonly ifTransient?: true;
  /** With `ifTransient`: all jobs of the tube had lower offsets. */
  readonly logEnd?: number;
  /** Deleting a temporary queue: keep it if its node has returned. */
  readonly ifUnreachable?: boolean;
}

export interface RoutingRefusal {
  readonly kind: 'error';
  readonly code: 'not-found' | 'conflict' | 'invalid' | 'denied' | 'locked' | 'full' | 'unsupported' | 'unavailable';
  /** Clients match on RabbitMQ's phrases, so keep them. */
  readonly message: string;
  /** The change can succeed once nodes that the cluster knows have started. */
  readonly awaitsNodes?: true;
}

/** The table shows the change from `version` on. */
export type RoutingAnswer =
  | { readonly kind: 'done'; readonly version: number; readonly changed: boolean }
  | RoutingRefusal;
