/** AlterPartitionReassignments and ListPartitionReassignments (KIP-455). Any node serves them. */
import { millis } from '../../../../raft/index.ts';
import { noAnswer } from '../../../cluster/controller/index.ts';
import { addingReplicas, reassigningPartitions, removingReplicas } from '../../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../../cluster/metadata/index.ts';
import { API_TABLE, errorCode } from '../../../kafka-wire/index.ts';
import type {
  AlterPartitionReassignmentsRequest,
  AlterPartitionReassignmentsResponse,
  ListPartitionReassignmentsRequest,
  ListPartitionReassignmentsResponse,
} from '../../../kafka-wire/index.ts';
import { apiHandler, respond } from '../server/index.ts';
import type { ApiHandler } from '../server/index.ts';
import { resultCode } from './topic-admin.ts';
import type { TopicAdminOptions } from './topic-admin.ts';

type Options = Pick<TopicAdminOptions, 'commands' | 'untilApplied' | 'image'>;

/** The records of one request form one metadata batch. */
const PARTITIONS_MAX = 10_000;
const TIMEOUT_MIN = 1000;

export function reassignmentHandlers(options: Options): readonly ApiHandler[] {
  return [
    apiHandler(API_TABLE.alterPartitionReassignments, async (request) => respond(await alter(options, request))),
    apiHandler(API_TABLE.listPartitionReassignments, (request) => respond(list(options.image(), request))),
  ];
}

async function alter(
  options: Options,
  { topics, timeoutMs, allowReplicationFactorChange, intent }: AlterPartitionReassignmentsRequest,
): Promise<AlterPartitionReassignmentsResponse> {
  const failure = (code: number, errorMessage: string): AlterPartitionReassignmentsResponse => ({
    errorCode: code,
    errorMessage,
    allowReplicationFactorChange,
    responses: [],
  });
  const partitions = topics.flatMap((topic) =>
    topic.partitions.map(({ partitionIndex, replicas }) => ({
      topic: topic.name,
      partition: partitionIndex,
      replicas,
    })),
  );
  if (partitions.length > PARTITIONS_MAX)
    return failure(
      errorCode('INVALID_REQUEST'),
      `${partitions.length} partitions in one request; send at most ${PARTITIONS_MAX}`,
    );
  const timeout = millis(Math.max(TIMEOUT_MIN, timeoutMs));
  const outcome = await options.commands.submit(
    {
      kind: 'reassign-partitions',
      partitions,
      allowReplicationFactorChange,
      ...((intent === 'planned' || intent === 'resize') && { intent }),
    },
    timeout,
  );
  if (outcome.kind !== 'answer') {
    const { code, message } = noAnswer(outcome);
    return failure(code, message);
  }
  // A list request that follows on this node must show the change.
  const isApplied = (image: MetadataImage): boolean =>
    partitions.every(({ topic, partition }, at) => {
      const result = outcome.answer[at];
      const version = image.topicsByName.get(topic)?.partitions[partition]?.version ?? Infinity;
      return result?.kind !== 'done' || version >= result.value.version;
    });
  await options.untilApplied(isApplied, timeout);
  const results = outcome.answer.values();
  const responses = topics.map((topic) => ({
    name: topic.name,
    partitions: topic.partitions.map(({ partitionIndex }) => ({ partitionIndex, ...resultCode(results.next().value) })),
  }));
  return { errorCode: 0, errorMessage: null, allowReplicationFactorChange, responses };
}

function list(image: MetadataImage, request: ListPartitionReassignmentsRequest): ListPartitionReassignmentsResponse {
  const wanted = new Map<string, Set<number>>();
  for (const { name, partitionIndexes } of request.topics ?? []) {
    const indexes = wanted.get(name) ?? new Set<number>();
    for (const index of partitionIndexes) indexes.add(index);
    wanted.set(name, indexes);
  }
  const topics = [...image.topicsById.values()].map((topic) => ({
    name: topic.name,
    partitions: reassigningPartitions(topic)
      .filter(({ index }) => request.topics === null || wanted.get(topic.name)?.has(index) === true)
      .map((partition) => ({
        partitionIndex: partition.index,
        replicas: [...(partition.reassignment?.target ?? []), ...removingReplicas(partition)],
        addingReplicas: addingReplicas(partition),
        removingReplicas: removingReplicas(partition),
      })),
  }));
  return { errorCode: 0, errorMessage: null, topics: topics.filter(({ partitions }) => partitions.length > 0) };
}
