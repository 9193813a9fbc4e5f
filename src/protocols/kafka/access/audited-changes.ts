/** What the audit log records of each administrative request. Fields are picked one by one, so that no secret is copied. */
import { decodeAcl, describeAcl } from '../../../cluster/metadata/index.ts';
import type { CodedAcl } from '../../../cluster/metadata/index.ts';
import type { ApiName } from '../../../kafka-wire/index.ts';
import type { RequestOf, ResponseOf } from './rule.ts';
import { CONFIG_OWNERS } from './rules.ts';

export type Change = readonly [target: string, errorCode: number];

interface TopicResult {
  readonly name: string;
  readonly partitions: readonly { readonly partitionIndex: number; readonly errorCode: number }[];
}

export const AUDITED_CHANGES: {
  readonly [Name in ApiName]?: (request: RequestOf<Name>, response: ResponseOf<Name>) => readonly Change[];
} = {
  createTopics: (_request, { topics }) => topics.map(({ name, errorCode }) => [name, errorCode]),
  deleteTopics: (_request, { responses }) =>
    responses.map(({ name, topicId, errorCode }) => [name ?? `id ${topicId}`, errorCode]),
  createPartitions: (_request, { results }) => results.map(({ name, errorCode }) => [name, errorCode]),
  deleteRecords: (_request, { topics }) => partitionChanges(topics),
  deleteGroups: (_request, { results }) => results.map(({ groupId, errorCode }) => [groupId, errorCode]),
  offsetDelete: ({ groupId }, { topics }) =>
    partitionChanges(topics).map(([target, code]) => [`${target} of group ${groupId}`, code]),
  alterShareGroupOffsets: ({ groupId }, { errorCode, responses }) =>
    errorCode === 0
      ? partitionChanges(responses.map(({ topicName, partitions }) => ({ name: topicName, partitions }))).map(
          ([target, code]) => [`${target} of group ${groupId}`, code],
        )
      : [[`group ${groupId}`, errorCode]],
  deleteShareGroupOffsets: ({ groupId }, { errorCode, responses }) =>
    errorCode === 0
      ? responses.map((topic) => [`${topic.topicName} of group ${groupId}`, topic.errorCode])
      : [[`group ${groupId}`, errorCode]],
  writeTxnMarkers: (_request, { markers }) => markers.flatMap(({ topics }) => partitionChanges(topics)),
  backupBegin: ({ backupId }, { errorCode }) => [[`backup ${backupId.slice(0, 64)}`, errorCode]],
  backupEnd: ({ backupId }, { errorCode }) => [[`backup ${backupId.slice(0, 64)}`, errorCode]],
  importCreate: ({ restoreId }, { errorCode, topics }) =>
    errorCode === 0 ? topics.map((topic) => [topic.name, topic.errorCode]) : [[`restore ${restoreId}`, errorCode]],
  importFinish: ({ restoreId }, { errorCode }) => [[`restore ${restoreId}`, errorCode]],
  restoreMetadata: ({ records, validateOnly }, { errorCode }) =>
    validateOnly ? [] : [[`${records.length} metadata records`, errorCode]],
  restoreGroup: ({ groupId }, { errorCode }) => [[`group ${groupId}`, errorCode]],
  alterConfigs: configChanges,
  incrementalAlterConfigs: configChanges,
  alterPartitionReassignments: (_request, { responses, errorCode }) =>
    errorCode === 0 ? partitionChanges(responses) : [['partitions', errorCode]],
  electLeaders: (_request, { replicaElectionResults }) =>
    replicaElectionResults.flatMap(({ topic, partitionResult }) =>
      partitionResult.map(({ partitionId, errorCode }): Change => [`${topic}-${partitionId}`, errorCode]),
    ),
  updateFeatures: ({ featureUpdates }, { errorCode }) =>
    featureUpdates.map(({ feature, maxVersionLevel }) => [`${feature}=${maxVersionLevel}`, errorCode]),
  unregisterBroker: ({ brokerId }, { errorCode }) => [[`node ${brokerId}`, errorCode]],
  addRaftVoter: ({ voterId }, { errorCode }) => [[`node ${voterId}`, errorCode]],
  removeRaftVoter: ({ voterId }, { errorCode }) => [[`node ${voterId}`, errorCode]],
  mirrorSet: ({ name, replace }, { errorCode }) => [
    [`${replace ? 'update' : 'create'} mirror ${name.slice(0, 249)}`, errorCode],
  ],
  mirrorControl: ({ name, action }, { errorCode }) => [
    [`${action.slice(0, 20)} mirror ${name.slice(0, 249)}`, errorCode],
  ],
  alterClientQuotas: (request, { entries }) =>
    request.entries.map(({ entity, ops }, at) => [
      [
        ...entity.map(({ entityType, entityName }) => `${entityType}=${entityName ?? '*'}`),
        ...ops.map(({ key, value, remove }) => `${key}=${remove ? 'none' : value}`),
      ].join(' '),
      entries[at]?.errorCode ?? -1,
    ]),
  createAcls: ({ creations }, { results }) =>
    creations.map((acl, at) => [
      aclText({ ...acl, patternType: acl.resourcePatternType }),
      results[at]?.errorCode ?? -1,
    ]),
  deleteAcls: (_request, { filterResults }) =>
    filterResults.flatMap(({ errorCode, matchingAcls }): Change[] =>
      errorCode === 0 ? matchingAcls.map((acl) => [aclText(acl as CodedAcl), 0]) : [['ACLs', errorCode]],
    ),
  alterUserScramCredentials: ({ upsertions }, { results }) => {
    const set = new Set(upsertions.map(({ name }) => name));
    return results.map(({ user, errorCode }) => [
      `${set.has(user) ? 'set' : 'delete'} credential of ${user}`,
      errorCode,
    ]);
  },
};

function partitionChanges(topics: readonly TopicResult[]): readonly Change[] {
  return topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex, errorCode }): Change => [`${name}-${partitionIndex}`, errorCode]),
  );
}

/** Names only: a client may send a password as the value of a config that only Kafka has. */
function configChanges(
  { resources }: RequestOf<'alterConfigs'>,
  { responses }: ResponseOf<'alterConfigs'>,
): readonly Change[] {
  const keys = new Map(
    resources.map(({ resourceType, resourceName, configs }) => [
      `${resourceType} ${resourceName}`,
      configs.map(({ name }) => name).join(', '),
    ]),
  );
  return responses.map(({ resourceType, resourceName, errorCode }) => [
    `${CONFIG_OWNERS[resourceType] ?? 'broker'} ${resourceName || 'default'}: ${keys.get(`${resourceType} ${resourceName}`)}`,
    errorCode,
  ]);
}

function aclText(coded: CodedAcl): string {
  const acl = decodeAcl(coded);
  return acl === null ? 'invalid ACL' : describeAcl(acl);
}
