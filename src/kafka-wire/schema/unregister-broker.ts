/**
 * UnregisterBroker (key 64): forgets a node.
 *
 * The notation is explained in `field.ts`.
 */
import type { ApiSchema } from './field.ts';

export const unregisterBroker = {
  key: 64,
  name: 'UnregisterBroker',
  versions: [0, 0],
  flexible: 0,
  request: {
    brokerId: 'int32',
    // Flotilla's own, like the tagged fields of DescribeCluster.
    includeReason: 'bool tag 10000 = false',
  },
  response: {
    throttleTimeMs: 'int32 = 0',
    errorCode: 'int16',
    errorMessage: 'string?',
    /** The controller's name for its refusal, such as `broker-alive`. */
    reason: 'string tag 10000',
  },
} as const satisfies ApiSchema;
