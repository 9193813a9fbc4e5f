/**
 * Records of share groups in `__consumer_offsets`, and the call with which partition leaders read and write delivery state.
 *
 * Types 10 (member) and 11 (group) are Kafka's. Type 1000 and the call are Flotilla's own: they name the terms of the data that
 * the state covers, which Kafka's formats cannot. The notation is explained in `field.ts`.
 */
import { struct } from './field.ts';
import type { ApiSchema, DataSchema, Decoded } from './field.ts';

export const shareGroupMemberKey = {
  name: 'ShareGroupMemberMetadataKey',
  versions: [0, 0],
  flexible: null,
  fields: { groupId: 'string', memberId: 'string' },
} as const satisfies DataSchema;

export const shareGroupMemberValue = {
  name: 'ShareGroupMemberMetadataValue',
  versions: [0, 0],
  flexible: 0,
  fields: { rackId: 'string?', clientId: 'string', clientHost: 'string', subscribedTopicNames: 'string[]' },
} as const satisfies DataSchema;

export type ShareGroupMemberValue = Decoded<typeof shareGroupMemberValue.fields>;

export const shareGroupKey = {
  name: 'ShareGroupMetadataKey',
  versions: [0, 0],
  flexible: null,
  fields: { groupId: 'string' },
} as const satisfies DataSchema;

export const shareGroupValue = {
  name: 'ShareGroupMetadataValue',
  versions: [0, 0],
  flexible: 0,
  fields: { epoch: 'int32', metadataHash: 'int64' },
} as const satisfies DataSchema;

export type ShareGroupValue = Decoded<typeof shareGroupValue.fields>;

/** Every offset below `end` is finished, except those in `unfinished`. `end` is -1 until the start is chosen. */
const progress = {
  end: 'int64',
  unfinished: struct('[]', { first: 'int64', count: 'int32', attempts: 'int16' }),
  /** The newest terms of the data below `end`, newest first. Empty if an administrator set `end`. */
  terms: struct('[]', { term: 'int32', end: 'int64' }),
} as const;

export type ShareProgress = Decoded<typeof progress>;

const state = {
  /** Changes with every claim and reset. A write must name the current one. */
  incarnation: 'int64',
  leaderTerm: 'int32',
  sequence: 'int64',
  progress: struct('{}', progress),
} as const;

export const shareStateKey = {
  name: 'ShareStateKey',
  versions: [0, 0],
  flexible: null,
  fields: { groupId: 'string', topicId: 'uuid', partition: 'int32' },
} as const satisfies DataSchema;

export const shareStateValue = {
  name: 'ShareStateValue',
  versions: [0, 0],
  flexible: 0,
  fields: state,
} as const satisfies DataSchema;

export type ShareStateValue = Decoded<typeof state>;

/** Between nodes only. `claim` fences earlier owners and returns the stored progress; otherwise the item replaces it. */
export const updateShareState = {
  key: 11_000,
  name: 'UpdateShareState',
  versions: [0, 0],
  flexible: 0,
  request: {
    groupId: 'string',
    partitions: struct('[]', { topicId: 'uuid', partition: 'int32', claim: 'bool', ...state }),
  },
  response: {
    errorCode: 'int16',
    /** In the order of the request. */
    partitions: struct('[]', { errorCode: 'int16', incarnation: 'int64', progress: struct('{}', progress) }),
  },
} as const satisfies ApiSchema;

export type UpdateShareStateRequest = Decoded<typeof updateShareState.request>;
export type UpdateShareStateResponse = Decoded<typeof updateShareState.response>;

/** What {@link manageSharePartitions} does to the group's subscriptions on topics that have them. */
export const SHARE_OPERATIONS = { describe: 0, reset: 1, delete: 2 } as const;

/** Between nodes only: a group's coordinator asks a partition leader. */
export const manageSharePartitions = {
  key: 11_001,
  name: 'ManageSharePartitions',
  versions: [0, 0],
  flexible: 0,
  request: {
    groupId: 'string',
    operation: 'int8',
    partitions: struct('[]', { topicId: 'uuid', partition: 'int32', startOffset: 'int64 = -1' }),
  },
  response: {
    /** In the order of the request. `startOffset` and `lag` are -1 unless the partition has a subscription for the group. */
    partitions: struct('[]', {
      errorCode: 'int16',
      logStart: 'int64 = -1',
      highWatermark: 'int64 = -1',
      startOffset: 'int64 = -1',
      lag: 'int64 = -1',
    }),
  },
} as const satisfies ApiSchema;

export type ManagedSharePartition = Decoded<typeof manageSharePartitions.response>['partitions'][number];
