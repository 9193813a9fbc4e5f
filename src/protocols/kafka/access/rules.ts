/** What each Kafka API requires. An API without a rule does not compile, and its handler cannot be registered. */
import type { Operation, RequestAccess } from '../../../security/index.ts';
import { GROUP_RULES } from './group-rules.ts';
import { OFFSET_RULES } from './offset-rules.ts';
import { QUEUE_RULES } from './queue-rules.ts';
import { check, checkForwarding, onCluster, perItem, permittedBits, refusePartitions } from './rule.ts';
import type { Call, ConfigEntry, Denial, ResponseOf, Rules } from './rule.ts';
import { SHARE_RULES } from './share-rules.ts';
import { TOPIC_RULES } from './topic-rules.ts';
import { TRANSACTION_RULES } from './transaction-rules.ts';

interface ConfigResource {
  readonly resourceType: number;
  readonly resourceName: string;
}

/** The configs of all other resource types belong to the cluster. */
export const CONFIG_OWNERS: Readonly<Record<number, 'topic' | 'group'>> = { 2: 'topic', 32: 'group' };

export const RULES: Rules = {
  apiVersions: 'public',
  saslHandshake: 'public',
  saslAuthenticate: 'public',

  ...TOPIC_RULES,
  ...GROUP_RULES,
  ...OFFSET_RULES,
  ...SHARE_RULES,
  ...TRANSACTION_RULES,
  ...QUEUE_RULES,
  schemaRegistry: 'in-handler',

  describeConfigs: async (request, { access, next }) => ({
    results: await perItem(request.resources, {
      check: (resource) => checkConfigs(access, 'describe-configs', resource),
      serve: async (resources) => (await next({ resources })).results,
      refuse: (resource, denial) => ({ ...resource, ...denial, configs: [] }),
    }),
  }),
  alterConfigs: ({ resources }, call) => alterConfigs(resources, call, false),
  incrementalAlterConfigs: ({ resources }, call) => alterConfigs(resources, call, true),
  listConfigResources: onCluster('describe-configs', (denial) => ({ ...denial, configResources: [] })),

  describeCluster: async (_request, { access, next }) => {
    const response = await next();
    return {
      ...response,
      clusterAuthorizedOperations: permittedBits(access, response.clusterAuthorizedOperations, 'cluster'),
    };
  },
  alterReplicaLogDirs: onCluster('alter', ({ errorCode }, { dirs }) => ({
    results: dirs
      .flatMap(({ topics }) => topics)
      .map(({ name, partitions }) => ({
        topicName: name,
        partitions: partitions.map((partitionIndex) => ({ partitionIndex, errorCode })),
      })),
  })),
  describeLogDirs: onCluster('describe', (denial) => ({ ...denial, results: [] })),
  describeQuorum: onCluster('describe', (denial) => ({ ...denial, topics: [] })),
  describeClientQuotas: onCluster('describe-configs', (denial) => ({ ...denial, entries: null })),
  alterClientQuotas: onCluster('alter-configs', (denial, { entries }) => ({
    entries: entries.map(({ entity }) => ({ ...denial, entity })),
  })),
  listPartitionReassignments: onCluster('describe', (denial) => ({ ...denial, topics: [] })),
  alterPartitionReassignments: onCluster('alter', (denial, { topics }) => ({
    ...denial,
    responses: topics.map((topic) => refusePartitions(topic, { ...denial, errorMessage: null })),
  })),
  electLeaders: onCluster('alter', ({ errorCode }, { topicPartitions }) => ({
    errorCode,
    replicaElectionResults: (topicPartitions ?? []).map(({ topic, partitions }) => ({
      topic,
      partitionResult: partitions.map((partitionId) => ({ partitionId, errorCode, errorMessage: null })),
    })),
  })),
  updateFeatures: onCluster('alter', (denial) => denial),
  unregisterBroker: onCluster('alter', (denial) => denial),
  addRaftVoter: onCluster('alter', (denial) => denial),
  removeRaftVoter: onCluster('alter', (denial) => denial),
  mirrorSet: onCluster('alter', (denial) => denial),
  mirrorControl: onCluster('alter', (denial) => denial),
  mirrorDescribe: onCluster('describe', (denial) => denial),

  backupBegin: onCluster('alter', (denial) => ({ ...denial, cut: null })),
  backupRead: onCluster('alter', (denial) => denial),
  backupRenew: onCluster('alter', (denial) => denial),
  backupEnd: onCluster('alter', (denial) => denial),

  importCreate: onCluster('alter', (denial) => ({ ...denial, topics: [] })),
  importAppend: onCluster('alter', (denial) => denial),
  importFinish: onCluster('alter', (denial) => ({ ...denial, topics: [] })),
  importList: async (_request, { access, next }) => {
    const response = await next();
    return { ...response, topics: response.topics.filter(({ name }) => access.allows('describe', 'topic', name)) };
  },

  restoreMetadata: onCluster('alter', (denial) => ({ ...denial, skipped: [] })),
  restoreGroup: onCluster('alter', (denial) => denial),

  describeAcls: onCluster('describe', (denial) => ({ ...denial, resources: [] })),
  createAcls: onCluster('alter', (denial, { creations }) => ({ results: creations.map(() => denial) })),
  deleteAcls: onCluster('alter', (denial, { filters }) => ({
    filterResults: filters.map(() => ({ ...denial, matchingAcls: [] })),
  })),
  describeUserScramCredentials: onCluster('describe', (denial) => ({ ...denial, results: [] })),
  alterUserScramCredentials: onCluster('alter', (denial, { deletions, upsertions }) => ({
    results: [...new Set([...deletions, ...upsertions].map(({ name }) => name))].map((user) => ({ user, ...denial })),
  })),
};

function checkConfigs(
  access: RequestAccess,
  operation: Operation,
  { resourceType, resourceName }: ConfigResource,
): Denial | null {
  const type = CONFIG_OWNERS[resourceType];
  return type === undefined ? check(access, operation, 'cluster') : check(access, operation, type, resourceName);
}

async function alterConfigs<Resource extends ConfigResource & { readonly configs: readonly ConfigEntry[] }>(
  wanted: readonly Resource[],
  { access, image, next }: Call<{ readonly resources: readonly NoInfer<Resource>[] }, ResponseOf<'alterConfigs'>>,
  isIncremental: boolean,
): Promise<ResponseOf<'alterConfigs'>> {
  const responses = await perItem(wanted, {
    check: (resource) => {
      const denial = checkConfigs(access, 'alter-configs', resource);
      const type = CONFIG_OWNERS[resource.resourceType];
      if (denial !== null || type === undefined) return denial;
      return checkForwarding({ access, image }, type, resource.resourceName, resource.configs, isIncremental);
    },
    serve: async (resources) => (await next({ resources })).responses,
    refuse: (resource, denial) => ({ ...resource, ...denial }),
  });
  return { responses };
}
