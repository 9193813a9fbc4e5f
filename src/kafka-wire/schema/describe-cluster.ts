/**
 * DescribeCluster (key 60): tells nodes, controller and cluster id.
 *
 * The notation is explained in `field.ts`.
 */
import { struct } from './field.ts';
import type { ApiSchema } from './field.ts';

export const describeCluster = {
  key: 60,
  name: 'DescribeCluster',
  versions: [0, 2],
  flexible: 0,
  request: {
    includeClusterAuthorizedOperations: 'bool',
    endpointType: 'int8 1+ = 1',
    includeFencedBrokers: 'bool 2+',
    // Flotilla's own, far above Kafka's tags. It must be asked for, because @platformatic/kafka cannot skip a tagged field.
    includeMachines: 'bool tag 10000 = false',
  },
  response: {
    throttleTimeMs: 'int32 = 0',
    errorCode: 'int16',
    errorMessage: 'string? = null',
    endpointType: 'int8 1+ = 1',
    clusterId: 'string',
    controllerId: 'int32 = -1',
    brokers: struct('[]', {
      brokerId: 'int32',
      host: 'string',
      port: 'int32',
      rack: 'string? = null',
      isFenced: 'bool 2+',
      // Only with `includeMachines`, and for a worker that is not the first of its machine.
      machineId: 'int32 tag 10000 = -1',
    }),
    clusterAuthorizedOperations: 'int32 = -2147483648',
    // Only with `includeMachines`: the responding node, if it is cut off or demoted.
    impairedNodeId: 'int32 tag 10000 = -1',
    // Only with `includeMachines`: the metadata voters as the responding node sees them.
    voterContact: struct('{} tag 10001', {
      nodeId: 'int32 = -1',
      leaderId: 'int32 = -1',
      voters: 'int32[]',
      missing: 'int32[]',
    }),
  },
} as const satisfies ApiSchema;
