/**
 * One partition of a fetch: what the client wants of it, what came of reading it, and how long that stays true.
 */
import type { Offset } from '../../../../raft/index.ts';
import type { BatchRun } from '../../../../storage/index.ts';
import type { Partition, TierUnavailable } from '../../../partition/index.ts';
import type { FetchResponse } from '../../../kafka-wire/index.ts';

/** One partition as a client wants it. */
export interface FetchTarget {
  /** Null when the client names topics by id. */
  readonly name: string | null;
  /** Null when the client names topics by name. */
  readonly topicId: string | null;
  readonly index: number;
  readonly fetchOffset: number;
  /** Wire: current_leader_epoch and last_fetched_epoch; null when -1. */
  readonly term: number | null;
  readonly lastFetchedTerm: number | null;
  readonly bytesMax: number;
  /** The last read of it, when that found nothing. */
  idle: IdleRead | null;
}

export type FetchedPartition = FetchResponse['responses'][number]['partitions'][number];

/** What came of one target in one round of reading. */
export interface FetchOutcome {
  readonly target: FetchTarget;
  readonly response: FetchedPartition;
  readonly bytes: number;
  /** An error or a divergence: answer at once. */
  readonly urgent: boolean;
  /** What was read; null: nothing was. */
  readonly seen: SeenPartition | null;
  /** Set if the records are in the store, and were not downloaded yet. */
  readonly awaited?: TierUnavailable;
  /** Holds the response's records. */
  readonly run?: BatchRun | null;
}

/** A partition, and its `moves` when the read of it began: what has come since is not in the outcome. */
export interface SeenPartition {
  readonly partition: Partition;
  readonly moves: number;
}

/**
 * Nothing lay above the target's offset. True as long as the partition does not move: a consumer of hundreds of
 * partitions, of which one moved, costs a look at one.
 */
export class IdleRead {
  readonly outcome: FetchOutcome;
  readonly #seen: SeenPartition;
  readonly #isolationLevel: number;
  readonly #logStart: Offset;
  /** The session has taken note of it: an incremental answer need not name it again. */
  told = false;

  /** @param isolationLevel of the request: the answer depends on it */
  constructor(seen: SeenPartition, outcome: FetchOutcome, isolationLevel: number) {
    this.outcome = outcome;
    this.#seen = seen;
    this.#isolationLevel = isolationLevel;
    this.#logStart = seen.partition.firstOffset;
  }

  stands(isolationLevel: number): boolean {
    const { partition, moves } = this.#seen;
    return (
      isolationLevel === this.#isolationLevel && partition.moves === moves && partition.firstOffset === this.#logStart
    );
  }
}
