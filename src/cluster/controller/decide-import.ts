/** Decisions about importing topics: whether one may be created, and finishing an import (docs/internals/import.md). */
import { FeatureLevel } from '../../platform/feature-level/index.ts';
import { isSameOwner } from '../metadata/index.ts';
import type { ImportOwner, MetadataImage, MetadataRecord, Replication, Topic } from '../metadata/index.ts';
import type { Decision } from './decision.ts';
import { refusal } from './refusal.ts';
import type { ItemResult, Refusal } from './refusal.ts';

export interface TopicImport {
  readonly owner: ImportOwner;
  /** Default: a new id. It must never have been used in this cluster: a node that missed the deletion would reuse its log. */
  readonly topicId?: string;
  /** The first term of every partition is above this one. */
  readonly termAbove?: number;
}

/** Makes all topics of `owner` writable in one step. The answer lists their names, and is empty for a repeat. */
export interface FinishImport {
  readonly kind: 'finish-import';
  readonly owner: ImportOwner;
  /** The topics that the sender has filled. Every run of a restore has the same owner, but a recreated topic has a new id. */
  readonly topicIds: readonly string[];
}

const OWNER_NAME = /^[\w.:-]{1,249}$/;
const TOPIC_ID = /^[\w-]{21}[AQgw]$/;
const NO_TOPIC_ID = 'A'.repeat(22);
/** Terms are int32 on the wire, and must have room to grow. */
const FIRST_TERM_MAX = 2 ** 30;

export function importingTopics(image: MetadataImage, owner: ImportOwner): readonly Topic[] {
  return [...image.topicsById.values()].filter(({ importing }) => isSameOwner(importing, owner));
}

export function finishImportRecords(image: MetadataImage, owner: ImportOwner): readonly MetadataRecord[] {
  return importingTopics(image, owner).map(({ id }) => ({ kind: 'import-finished', topicId: id }));
}

export function decideFinishImport(
  image: MetadataImage,
  { owner, topicIds }: FinishImport,
): Decision<ItemResult<readonly string[]>> {
  const topics = topicIds.flatMap((id) => image.topicsById.get(id) ?? []);
  // A repeat. Any topic that the owner has now belongs to a later run.
  if (topics.some(({ importing }) => importing === undefined))
    return { records: [], answer: { kind: 'done', value: [] } };
  if (topics.length < topicIds.length) {
    const message = `${topicIds.length - topics.length} of its ${topicIds.length} topics no longer exist`;
    return { records: [], answer: { kind: 'refused', refusal: refusal('resource-not-found', message) } };
  }
  const value = importingTopics(image, owner).map(({ name }) => name);
  return { records: finishImportRecords(image, owner), answer: { kind: 'done', value } };
}

/** `newIds` are the ids of the topics that the same command has created. */
export function refuseImport(
  image: MetadataImage,
  { owner, topicId, termAbove = 0 }: TopicImport,
  replication: Replication,
  newIds: ReadonlySet<string>,
): Refusal | null {
  if (image.featureLevel < FeatureLevel.V3)
    return refusal(
      'unsupported-feature-level',
      `a ${owner.kind} needs feature level ${FeatureLevel.V3}: run \`flotilla cluster upgrade\``,
    );
  if (!OWNER_NAME.test(owner.name))
    return refusal('invalid-request', `the name of a ${owner.kind} must be 1 to 249 letters, digits or . _ : -`);
  if (replication === 'quorum')
    return refusal('invalid-config', `a ${owner.kind} cannot use replication=quorum, whose elections take offsets`);
  if (!Number.isInteger(termAbove) || termAbove < 0 || termAbove >= FIRST_TERM_MAX)
    return refusal('invalid-request', `the first term must be between 1 and ${FIRST_TERM_MAX}, not ${termAbove + 1}`);
  return topicId === undefined ? null : refuseTopicId(image, topicId, newIds);
}

function refuseTopicId(image: MetadataImage, topicId: string, newIds: ReadonlySet<string>): Refusal | null {
  if (!TOPIC_ID.test(topicId) || topicId === NO_TOPIC_ID)
    return refusal('invalid-request', 'a topic id is 16 bytes in base64url, not all zero');
  if (image.topicsById.has(topicId) || newIds.has(topicId))
    return refusal('topic-already-exists', `A topic with id ${topicId} already exists.`);
  return null;
}
