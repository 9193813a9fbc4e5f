/** Flotilla's own requests for the verdicts of deduplication, and for job ids. The notation is explained in `field.ts`. */
import { struct } from './field.ts';
import type { ApiSchema } from './field.ts';
import { FIRST, POSITION, STATUS } from './queue-requests.ts';

/** Which of `count` produced messages from `offset` on were duplicates. It waits up to 5 s for their verdicts to be committed. */
export const queueDuplicates = {
  key: 21_040,
  name: 'QueueDuplicates',
  ...FIRST,
  request: { topic: 'string', ...POSITION, count: 'int32' },
  /** The verdicts below `knownFrom` have been forgotten. */
  response: {
    ...STATUS,
    knownFrom: 'int64 = 0',
    duplicates: struct('[]', { offset: 'int64', firstPartition: 'int32', firstOffset: 'int64' }),
  },
} as const satisfies ApiSchema;

/** The position of the last job that took an id; -1 if none is known. */
export const queueFindJob = {
  key: 21_041,
  name: 'QueueFindJob',
  ...FIRST,
  request: { topic: 'string', jobId: 'string' },
  response: { ...STATUS, partition: 'int32 = -1', offset: 'int64 = -1' },
} as const satisfies ApiSchema;
