/** The public types of `flotilla/client` for listing, describing and deleting, and for the state of groups and of the cluster. */
import type { QueueCounts } from './jobs/queue-types.ts';

export interface TopicListing {
  readonly name: string;
  readonly partitions: number;
}

export interface PartitionInfo {
  readonly partition: number;
  /** A node id. Null, as are both offsets, while the partition has no leader. */
  readonly leader: number | null;
  readonly replicas: readonly number[];
  readonly inSyncReplicas: readonly number[];
  /** The first offset that is retained, and the next one to be written. Null if the leader did not respond. */
  readonly startOffset: number | null;
  readonly endOffset: number | null;
  /**
   * Present if `config` shows that the topic is tiered: the first offset on the leader's disk, and the next one to be uploaded.
   * Each is null if the leader did not report it.
   */
  readonly tier?: { readonly localStartOffset: number | null; readonly tieredEndOffset: number | null };
}

export interface TopicInfo {
  readonly name: string;
  readonly partitions: readonly PartitionInfo[];
  /** The configs that are set on the topic itself. Null without the permission to describe them. */
  readonly config: Readonly<Record<string, string>> | null;
}

export interface QueueListing {
  readonly name: string;
  readonly kind: 'queue' | 'fanout';
  readonly partitions: number;
}

export interface SubscriptionInfo extends QueueCounts {
  /** Null for a queue. */
  readonly group: string | null;
  readonly consumers: number;
  /** Of the oldest unfinished message, in milliseconds. */
  readonly oldestAge: number | null;
}

export interface QueueInfo extends QueueListing {
  /** The `queue.*` configs that are set. */
  readonly config: Readonly<Record<string, string>>;
  /** A queue has exactly one. */
  readonly subscriptions: readonly SubscriptionInfo[];
}

export interface PartitionLag {
  readonly topic: string;
  readonly partition: number;
  /** The committed offset. Null if the partition is assigned or new, and has no commit. */
  readonly offset: number | null;
  /** Null, as is `lag`, while the partition's leader is unavailable. */
  readonly endOffset: number | null;
  readonly lag: number | null;
}

export interface GroupLag {
  /**
   * The sum over the partitions that are assigned or have a commit.
   * Null if one of them is unknown, and while a new group is joining.
   */
  readonly lag: number | null;
  readonly members: number;
  readonly partitions: readonly PartitionLag[];
}

export interface Health {
  /** A node has responded that is in contact with the controller. Single partitions may still lack a leader. */
  readonly available: boolean;
  /** Why it is not available. */
  readonly reason: string | null;
  /** The nodes that this node knows of, by id. One that is down is `fenced`. Empty if it is not available. */
  readonly nodes: readonly { readonly id: number; readonly address: string; readonly fenced: boolean }[];
}

export interface Administration {
  /** The topics that the user may describe, by name. That includes queues, and no internal topics. */
  listTopics(): Promise<TopicListing[]>;
  /** Null if it does not exist. */
  describeTopic(name: string): Promise<TopicInfo | null>;
  /** Deletes it with all its messages. False if it does not exist. */
  deleteTopic(name: string): Promise<boolean>;
  /** Queues and fanouts, by name. */
  listQueues(): Promise<QueueListing[]>;
  /** Null if it does not exist. */
  describeQueue(name: string): Promise<QueueInfo | null>;
  /** Deletes a queue or fanout with all its messages, and leaves its dead-letter queue. False if it does not exist. */
  deleteQueue(name: string): Promise<boolean>;
  /** How far a consumer group is behind. Null if the group does not exist. */
  groupLag(group: string): Promise<GroupLag | null>;
  /** Resolves within a second, also when the cluster is down. It never rejects. */
  health(): Promise<Health>;
}
