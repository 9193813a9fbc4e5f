/**
 * What a broker reports of its replicas, each on its own and one after the other: a later report is judged by the image that the
 * earlier ones have made.
 */
import { offset } from '../../../../raft/index.ts';
import { applyRecords } from '../../metadata/index.ts';
import type { MetadataImage, MetadataRecord, Partition, Topic } from '../../metadata/index.ts';
import { livingBroker } from '../membership/decide-broker.ts';
import type { BrokerLife } from './broker-reports.ts';
import type { Decision } from './decision.ts';
import { done, refusal } from './refusal.ts';
import type { ItemResult, Refusal } from './refusal.ts';

/** @param decide what one report changes; null: nothing is to be changed */
export function decideReports<Report>(
  image: MetadataImage,
  life: BrokerLife,
  reports: readonly Report[],
  decide: (image: MetadataImage, report: Report) => MetadataRecord | Refusal | null,
): Decision<readonly ItemResult[]> {
  const found = livingBroker(image, life);
  if (found.kind === 'refused') return { records: [], answer: reports.map(() => found) };
  const records: MetadataRecord[] = [];
  let after = image;
  const answer = reports.map((report): ItemResult => {
    const result = decide(after, report);
    if (result === null) return done(null);
    if (!('kind' in result)) return { kind: 'refused', refusal: result };
    records.push(result);
    after = applyRecords(after, [result], offset(after.end), after.term);
    return done(null);
  });
  return { records, answer };
}

export interface ReportedPartition {
  readonly topic: Topic;
  readonly partition: Partition;
}

/** The partition that a broker names by its topic's id. */
export function reportedPartition(
  image: MetadataImage,
  { topicId, partition: index }: { readonly topicId: string; readonly partition: number },
): ReportedPartition | Refusal {
  const topic = image.topicsById.get(topicId);
  if (topic === undefined) return refusal('unknown-topic-id', `no topic has id ${topicId}`);
  const partition = topic.partitions[index];
  if (partition === undefined) return refusal('unknown-partition', `${topic.name} has no partition ${index}`);
  return { topic, partition };
}
