/** Flotilla's own request for the verdicts of deduplication. The notation is explained in `field.ts`. */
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
