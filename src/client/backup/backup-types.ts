/** What a backup reads from a cluster: a consistent cut, and the batches below it. See docs/internals/backup.md. */

/** The cut covers the offsets from `logStart` to `end`, which was the high watermark. */
export interface CutPartition {
  readonly topicId: string;
  readonly topic: string;
  readonly index: number;
  readonly logStart: number;
  readonly end: number;
  /** The term of the record before `end`; 0 if there never was one. */
  readonly lastTerm: number;
  /** The leader's term. A restored partition must continue in a higher one. */
  readonly term: number;
  /** Compaction may have removed records, so a copy from an earlier cut is not a prefix of this one. */
  readonly compacted: boolean;
  /** The size of the leader's segments: an estimate of what a full copy reads. */
  readonly sizeBytes: number;
}

/** The committed state of a whole cluster at one instant. */
export interface Cut {
  readonly clusterId: string;
  /** Milliseconds since 1970 on a broker's clock. */
  readonly time: number;
  /** The metadata image, for `decodeImage`. It holds password hashes. */
  readonly metadata: Uint8Array;
  /** Every partition of every topic in the image, internal ones included, except those below. */
  readonly partitions: readonly CutPartition[];
  readonly excludedTopics?: readonly string[];
  /** Partitions that were unavailable. A cut with any is partial. */
  readonly omitted?: readonly { readonly topic: string; readonly index: number; readonly reason: string }[];
  /** One node's settings that affect data or access. A stored backup may have none. */
  readonly settings?: Readonly<Record<string, string>>;
}

export interface CutBatches {
  /** Whole batches as stored, control batches included. The first may begin below the requested offset. */
  readonly records: Uint8Array;
  /** Where the next read starts. The partition is complete when this reaches its `end`. */
  readonly next: number;
}

/**
 * A cut, and the hold that keeps its records from being removed. The session renews the hold until `end`.
 * Methods retry through failovers, and reject with a `ClientError` that names the cause.
 */
export interface BackupSession {
  readonly cut: Cut;
  /** Reads about `bytesMax` bytes (at most 8 MiB), and at least one batch. `from` is in `logStart` to `end` - 1. */
  read(partition: CutPartition, from: number, bytesMax: number): Promise<CutBatches>;
  /** The partition is no longer needed, so the cluster may remove its records. Sent with the next renewal. */
  release(partition: CutPartition): void;
  /** Ends the hold. `completed` also records the time of a cut that is not partial as that of the last successful backup. */
  end(outcome: 'completed' | 'failed'): Promise<void>;
}
