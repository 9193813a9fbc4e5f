/** What administrators and the mirror engine ask of the controller about a mirror. */
import type { MirrorSettings } from '../../metadata/index.ts';

/** A source topic as discovery found it. */
export interface SourceTopic {
  readonly id: string;
  /** The log start of each partition. */
  readonly starts: readonly number[];
  readonly configs: readonly { readonly key: string; readonly value: string }[];
  /** Wall time. */
  readonly seenAt: number;
}

/** See `MirroredTopic.promotedAt`. */
export interface CopyEnds {
  readonly topicId: string;
  readonly stableEnds: readonly number[];
  readonly ends: readonly number[];
}

/** A change with a `version` is refused if the mirror has another. */
export type MirrorChange =
  | { readonly kind: 'create' | 'update'; readonly settings: MirrorSettings }
  | { readonly kind: 'pause' | 'resume' | 'promote' | 'force-promote' | 'delete' | 'delete-with-topics' }
  | {
      readonly kind: 'advance';
      readonly version: number;
      readonly phase: 'catching-up' | 'confirming' | 'promoted';
      readonly copies?: readonly CopyEnds[];
    }
  /** Moves a partition's start past offsets that the source has deleted. */
  | {
      readonly kind: 'topic-skip';
      readonly version: number;
      readonly topicId: string;
      readonly partition: number;
      readonly from: number;
      readonly to: number;
    }
  /** Addresses that the source advertises now. Feature level 7. */
  | { readonly kind: 'source-brokers'; readonly version: number; readonly addresses: readonly string[] }
  | { readonly kind: 'topic-caught-up'; readonly version: number; readonly topicId: string }
  /** Creates the copy, or gives it the source's partitions and configs. */
  | { readonly kind: 'sync-topic'; readonly version: number; readonly topic: string; readonly source: SourceTopic }
  /** Null forgets a topic that has no copy. */
  | {
      readonly kind: 'topic-problem';
      readonly version: number;
      readonly topic: string;
      readonly problem: string | null;
    }
  | { readonly kind: 'topic-safe'; readonly version: number; readonly topicId: string; readonly safeUntil: number }
  | { readonly kind: 'topic-failure'; readonly version: number; readonly topicId: string; readonly failure: string };

export interface ChangeMirror {
  readonly kind: 'change-mirror';
  readonly name: string;
  readonly change: MirrorChange;
}
