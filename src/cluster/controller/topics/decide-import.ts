/** Decisions about importing topics: whether one may be created, and finishing an import (docs/internals/import.md). */
import { term } from '../../../../raft/index.ts';
import { IMPORT_KINDS, isQuorumTopic, isSameOwner, isUncheckedIsr, replicationFactorOf } from '../../metadata/index.ts';
import type {
  ImportOwner,
  MetadataImage,
  MetadataRecord,
  Partition,
  Replication,
  Topic,
} from '../../metadata/index.ts';
import type { Decision } from '../commands/decision.ts';
import type { AdminEntry } from '../commands/entry.ts';
import { unchanged } from '../elections/partition-change.ts';
import { refusal } from '../commands/refusal.ts';
import type { ItemResult, Refusal } from '../commands/refusal.ts';
import * as is from '../commands/shapes.ts';
import type { Shape } from '../commands/shapes.ts';

export interface TopicImport {
  readonly owner: ImportOwner;
  /** Default: a new id. It must never have been used in this cluster: a node that missed the deletion would reuse its log. */
  readonly topicId?: string;
  /** The first term of every partition is above this one. */
  readonly termAbove?: number;
  /** These partitions get exactly these nodes, and are pinned. */
  readonly pinned?: readonly { readonly partition: number; readonly replicas: readonly number[] }[];
}

/** Makes all topics of `owner` writable in one step. The answer lists their names, and is empty for a repeat. */
export interface FinishImport {
  readonly kind: 'finish-import';
  readonly owner: ImportOwner;
  /** The topics that the sender has filled. Every run of a restore has the same owner, but a recreated topic has a new id. */
  readonly topicIds: readonly string[];
}

export const importOwner = (): Shape => is.object({ kind: is.oneOf(...IMPORT_KINDS), name: is.text });

export const FINISH_IMPORT: AdminEntry<FinishImport, ItemResult<readonly string[]>> = {
  sender: 'admin',
  fields: () => ({ owner: importOwner(), topicIds: is.list(is.text) }),
  decide: decideFinishImport,
};

const OWNER_NAME = /^[\w.:-]{1,249}$/;
const TOPIC_ID = /^[\w-]{21}[AQgw]$/;
const NO_TOPIC_ID = 'A'.repeat(22);
/** Terms are int32 on the wire, and must have room to grow. */
const FIRST_TERM_MAX = 2 ** 30;

export function importingTopics(image: MetadataImage, owner: ImportOwner): readonly Topic[] {
  return [...image.topicsById.values()].filter(({ importing }) => isSameOwner(importing, owner));
}

export function finishImportRecords(image: MetadataImage, owner: ImportOwner): readonly MetadataRecord[] {
  return importingTopics(image, owner).flatMap((topic): readonly MetadataRecord[] => {
    const finished = { kind: 'import-finished', topicId: topic.id } as const;
    return isQuorumTopic(topic)
      ? [...topic.partitions.map(endAppointment), { ...finished, startsQuorum: true }]
      : [finished];
  });
}

function endAppointment(partition: Partition): MetadataRecord {
  const leaderTerm = term(partition.leaderTerm + 1);
  return {
    ...unchanged(partition),
    isr: partition.replicas.filter((node) => partition.isr.includes(node)),
    elr: [],
    lossy: partition.lossy.filter(({ failed }) => failed),
    leadership: { leader: null, leaderIncarnation: null, leaderTerm, unclean: false },
  };
}

/** Only the ISR is known to be complete, so only it may vote at first. Fewer voters than a majority would commit on too few disks. */
function refuseQuorumStart(image: MetadataImage, topics: readonly Topic[]): Refusal | null {
  for (const { name, partitions } of topics.filter(isQuorumTopic)) {
    const short = partitions.find(
      (each) => 2 * each.isr.length <= replicationFactorOf(each) || isUncheckedIsr(image, each.isr),
    );
    if (short !== undefined)
      return refusal(
        'eligible-leaders-not-available',
        `${name}-${short.index} needs a majority of its replicas in sync`,
      );
  }
  return null;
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
  const refused = refuseQuorumStart(image, importingTopics(image, owner));
  if (refused !== null) return { records: [], answer: { kind: 'refused', refusal: refused } };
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
  if (!OWNER_NAME.test(owner.name))
    return refusal('invalid-request', `the name of a ${owner.kind} must be 1 to 249 letters, digits or . _ : -`);
  if (replication === 'quorum' && owner.kind === 'mirror')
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
