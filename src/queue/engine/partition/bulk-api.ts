/** The steps of a purge or a kick on one partition. Like other calls, they resolve to null if leadership was lost. */
import type { MessageState } from '../machine/index.ts';

export type BulkAction = 'purge' | 'buried' | 'delayed';

/** A run passes the offsets from 0 to `end`. A kick of buried messages follows their line, and only says when it is done. */
export interface BulkPosition {
  readonly next: number;
  readonly end: number;
  /** The messages that it has purged or kicked. */
  readonly count: number;
  /** The highest count of a kick. */
  readonly max: number;
}

/** Narrows a purge. */
export interface PurgeFilter {
  /** Null: all that a purge takes. */
  readonly state: MessageState | null;
  /** An append time. */
  readonly before: number;
}

export interface BulkStart {
  /** 0 if there is nothing to do. */
  readonly end: number;
  /** The messages that are waiting now. */
  readonly total: number;
}

/** What a purge asks the subscription's forwarder. */
export interface ForwardingStatus {
  /** Messages are on their way to a target that has not turned them away. */
  readonly isMoving: boolean;
  /** Tests whether every target that a message waits for has refused its last batch for lack of disk space, as of this call. */
  refusedForSpace(): (offset: number) => boolean;
}

export interface BulkSteps {
  /** Set by the forwarder. */
  forwarding: ForwardingStatus | null;
  /** Changes nothing. Resolves once the end is committed, since a later leader could otherwise reuse offsets below it. */
  begin(action: BulkAction): Promise<BulkStart | null>;
  /** Goes on from `from`, or from where `run` has come if that is further. */
  step(action: BulkAction, run: string, from: BulkPosition, only?: PurgeFilter): Promise<BulkPosition | null>;
}
