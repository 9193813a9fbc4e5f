/** Lets one partition seem leaderless to a client. Faults take a leader only for moments, and never from one partition alone. */
import type { ClusterMetadata } from '../../../src/client/cluster-metadata.ts';
import { KafkaClient } from '../../../src/client/index.ts';
import type { TopicPartition } from '../../../src/client/leader-requests.ts';

function withoutLeader(metadata: ClusterMetadata, { topic, partition }: TopicPartition): ClusterMetadata {
  const known = metadata.topics.get(topic);
  if (known === undefined) return metadata;
  const partitions = known.partitions.map((each) => (each.index === partition ? { ...each, leader: null } : each));
  return { ...metadata, topics: new Map(metadata.topics).set(topic, { ...known, partitions }) };
}

/** It also holds for the client's later forks, and beside an earlier call. */
export function hideLeader(kafka: KafkaClient, place: TopicPartition, isHidden: () => boolean): KafkaClient {
  const [fork, leaderOf] = [kafka.fork.bind(kafka), kafka.leaderOf.bind(kafka)];
  kafka.fork = () => hideLeader(fork(), place, isHidden);
  kafka.leaderOf = (topic, partition) =>
    topic === place.topic && partition === place.partition && isHidden() ? null : leaderOf(topic, partition);
  const inner = Object.create(KafkaClient.prototype, Object.getOwnPropertyDescriptors(kafka)) as object;
  return Object.defineProperty(kafka, 'metadata', {
    configurable: true,
    get(): ClusterMetadata {
      const metadata = Reflect.get(inner, 'metadata', kafka) as ClusterMetadata;
      return isHidden() ? withoutLeader(metadata, place) : metadata;
    },
  });
}
