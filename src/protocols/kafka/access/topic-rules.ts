/** What the topic APIs require. Permission is checked before existence, so a denial does not reveal whether a topic exists. */
import { QUEUE_MODE } from '../../../cluster/metadata/index.ts';
import { errorCode, ZERO_UUID } from '../../../kafka-wire/index.ts';
import { restrictTargets } from '../../../security/index.ts';
import type { Action, RequestAccess } from '../../../security/index.ts';
import { check, checkForwarding, checkTopicId, perItem, permittedBits, refusePartitions } from './rule.ts';
import type { ConfigEntry, RequestOf, ResponseOf, Rules } from './rule.ts';

type CreatedTopic = ResponseOf<'createTopics'>['topics'][number];

const DELETE_BY_ID_SINCE = 6;

function creationOf(configs: readonly ConfigEntry[]): Action {
  return configs.findLast(({ name }) => name === QUEUE_MODE)?.value === 'queue' ? 'create' : 'create-topic';
}

export const TOPIC_RULES = {
  /** Write on the topic, and on the transactional id if there is one. */
  produce: 'in-handler',
  /** Read on the topic, checked again whenever a waiting fetch wakes. A replica id also needs cluster-action. */
  fetch: 'in-handler',

  /** The handler checks describe on each topic, and create before it creates one. */
  metadata: async (_request, { access, next }) => {
    const response = await next();
    const clusterAuthorizedOperations = permittedBits(access, response.clusterAuthorizedOperations, 'cluster');
    return { ...response, clusterAuthorizedOperations, topics: withPermittedBits(access, response.topics) };
  },

  describeTopicPartitions: async (request, { access, image, next }) => {
    let nextCursor: ResponseOf<'describeTopicPartitions'>['nextCursor'] = null;
    const wanted =
      request.topics.length > 0
        ? request.topics
        : [...image.topicsByName.values()].filter(({ name }) => access.allows('describe', 'topic', name));
    const topics = await perItem(wanted, {
      check: ({ name }) => check(access, 'describe', 'topic', name),
      serve: async (allowed) => {
        const page = await next({ topics: allowed });
        nextCursor = page.nextCursor;
        return withPermittedBits(access, page.topics);
      },
      refuse: ({ name }, denial) => ({ ...denial, name, topicId: ZERO_UUID, partitions: [] }),
    });
    return { topics, nextCursor };
  },

  listOffsets: async (request, { access, next }) => ({
    topics: await perItem(request.topics, {
      check: ({ name }) => check(access, 'describe', 'topic', name),
      serve: async (topics) => (await next({ topics })).topics,
      refuse: (topic, denial) => refusePartitions(topic, denial),
    }),
  }),

  offsetForLeaderEpoch: async (request, { access, next }) => ({
    topics: await perItem(request.topics, {
      check: ({ topic }) =>
        access.allows('cluster-action', 'cluster') ? null : check(access, 'describe', 'topic', topic),
      serve: async (topics) => (await next({ topics })).topics,
      refuse: ({ topic, partitions }, denial) => ({
        topic,
        partitions: partitions.map(({ partition }) => ({ partition, ...denial })),
      }),
    }),
  }),

  describeProducers: async (request, { access, next }) => ({
    topics: await perItem(request.topics, {
      check: ({ name }) => check(access.withoutVhostGrants(), 'read', 'topic', name),
      serve: async (topics) => (await next({ topics })).topics,
      refuse: ({ name, partitionIndexes }, denial) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({
          partitionIndex,
          errorCode: denial.errorCode,
          activeProducers: [],
        })),
      }),
    }),
  }),

  createTopics: async (request, { access, image, next }) => ({
    topics: await perItem(request.topics, {
      check: ({ name, configs }) =>
        (access.allows('create', 'cluster') ? null : check(access, creationOf(configs), 'topic', name)) ??
        checkForwarding({ access, image }, 'topic', name, configs),
      serve: async (allowed) => {
        const { topics } = await next({ topics: allowed.map((topic) => withRestrictedTargets(access, topic)) });
        return topics.map((topic) => withPermittedConfigs(access, topic));
      },
      refuse: ({ name }, denial) => ({ name, ...denial }),
    }),
  }),

  createPartitions: async (request, { access, next }) => ({
    results: await perItem(request.topics, {
      check: ({ name }) => check(access, 'alter', 'topic', name),
      serve: async (topics) => (await next({ topics })).results,
      refuse: ({ name }, denial) => ({ name, ...denial }),
    }),
  }),

  deleteRecords: async (request, { access, next }) => ({
    topics: await perItem(request.topics, {
      check: ({ name }) => check(access.withoutVhostGrants(), 'delete', 'topic', name),
      serve: async (topics) => (await next({ topics })).topics,
      refuse: ({ name, partitions }, denial) => ({
        name,
        partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, lowWatermark: -1, ...denial })),
      }),
    }),
  }),

  deleteTopics: async (request, { access, image, version, next }) => {
    if (access.allows('delete', 'cluster')) return next();
    const wanted =
      version >= DELETE_BY_ID_SINCE ? request.topics : request.topicNames.map((name) => ({ name, topicId: ZERO_UUID }));
    const responses = await perItem(wanted, {
      check: ({ name, topicId }) =>
        name === null
          ? (checkTopicId(access, 'delete', image, topicId) ?? checkTopicId(access, 'describe', image, topicId))
          : (check(access, 'delete', 'topic', name) ?? check(access, 'describe', 'topic', name)),
      serve: async (topics) => (await next({ topics, topicNames: topics.map(({ name }) => name ?? '') })).responses,
      refuse: ({ name, topicId }, denial) => {
        const isKnownAbsent =
          name !== null && !image.topicsByName.has(name) && access.allows('describe', 'topic', name);
        return { name, topicId, ...(isKnownAbsent ? { errorCode: errorCode('UNKNOWN_TOPIC_OR_PARTITION') } : denial) };
      },
    });
    return { responses };
  },
} satisfies Partial<Rules>;

function withPermittedBits<
  Topic extends Pick<ResponseOf<'metadata'>['topics'][number], 'name' | 'topicAuthorizedOperations'>,
>(access: RequestAccess, topics: readonly Topic[]): readonly Topic[] {
  return topics.map((topic) => ({
    ...topic,
    topicAuthorizedOperations: permittedBits(access, topic.topicAuthorizedOperations, 'topic', topic.name ?? ''),
  }));
}

function withPermittedConfigs(access: RequestAccess, topic: CreatedTopic): CreatedTopic {
  if (topic.errorCode !== 0 || access.allows('describe-configs', 'topic', topic.name)) return topic;
  return {
    ...topic,
    configs: [],
    numPartitions: -1,
    replicationFactor: -1,
    topicConfigErrorCode: errorCode('TOPIC_AUTHORIZATION_FAILED'),
  };
}

type NewTopic = RequestOf<'createTopics'>['topics'][number];

function withRestrictedTargets(access: RequestAccess, topic: NewTopic): NewTopic {
  const configs = new Map(topic.configs.map(({ name, value }) => [name, value ?? '']));
  const added = restrictTargets(access, { name: topic.name, configs });
  const others = topic.configs.filter(({ name }) => !Object.hasOwn(added, name));
  return { ...topic, configs: [...others, ...Object.entries(added).map(([name, value]) => ({ name, value }))] };
}
