/**
 * DescribeGroups (key 15): shows classic groups and their members.
 *
 * The notation is explained in `field.ts`.
 */
import { struct } from './field.ts';
import type { ApiSchema, Decoded, Encodable } from './field.ts';

export const describeGroups = {
  key: 15,
  name: 'DescribeGroups',
  versions: [0, 6],
  flexible: 5,
  request: {
    groups: 'string[]',
    includeAuthorizedOperations: 'bool 3+',
    // Flotilla's own, like the tagged fields of DescribeCluster.
    includeLeader: 'bool 5+ tag 10000 = false',
  },
  response: {
    throttleTimeMs: 'int32 1+ = 0',
    groups: struct('[]', {
      errorCode: 'int16',
      errorMessage: 'string? 6+ = null',
      groupId: 'string',
      groupState: 'string',
      protocolType: 'string',
      protocolData: 'string',
      members: struct('[]', {
        memberId: 'string',
        groupInstanceId: 'string? 4+ = null',
        clientId: 'string',
        clientHost: 'string',
        memberMetadata: 'bytes',
        memberAssignment: 'bytes',
      }),
      authorizedOperations: 'int32 3+ = -2147483648',
      // Only with `includeLeader`: the member that computes the assignment.
      leaderId: 'string? 5+ tag 10000 = null',
      // Only with `includeLeader`: the age of the latest heartbeat among the members that a rebalance waits for; -1 if there are none.
      heartbeatAgeMs: 'int32 5+ tag 10001 = 0',
    }),
  },
} as const satisfies ApiSchema;

export type DescribeGroupsRequest = Decoded<typeof describeGroups.request>;
export type DescribeGroupsResponse = Encodable<typeof describeGroups.response>;
