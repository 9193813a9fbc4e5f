/** Flotilla's own requests with which `backup restore` writes what is not in a topic's log. The notation is explained in `field.ts`. */
import { struct } from './field.ts';
import type { ApiSchema, Decoded } from './field.ts';
import { FIRST, STATUS } from './queue-requests.ts';

/** Of one request. `bytes` applies to metadata records. */
export const RESTORE_LIMITS = { items: 1000, bytes: 4 << 20 } as const;

/** Adds the metadata that the cluster lacks, and never changes an existing entry. */
export const restoreMetadata = {
  key: 21_070,
  name: 'RestoreMetadata',
  ...FIRST,
  request: {
    /** Encoded as in the metadata log. */
    records: struct('[]', { record: 'bytes' }),
    /** Raises the producer id counter to at least this. */
    nextProducerId: 'int64 = 0',
    validateOnly: 'bool = false',
  },
  response: {
    ...STATUS,
    /** One sentence for each entry that was not restored. An entry that exists with the same value is not listed. */
    skipped: 'string[]',
    /** Both as they were before the request. */
    metadataEnd: 'int64 = -1',
    nextProducerId: 'int64 = -1',
    /** With `validateOnly`: the settings that affect data or access. A `dynamic` one is set in the metadata, not in the node's file. */
    settings: struct('[] 0+ tag 0', { key: 'string', value: 'string', dynamic: 'bool' }),
    /** With `validateOnly`: the ids of the nodes' data directories. */
    directories: struct('[] 0+ tag 1', { id: 'string' }),
  },
} as const satisfies ApiSchema;

const PARTITION = { topicId: 'uuid', partition: 'int32' } as const;

/** Sets a group's position in topics that are being restored. It goes to the group's coordinator. */
export const restoreGroup = {
  key: 21_071,
  name: 'RestoreGroup',
  ...FIRST,
  request: {
    groupId: 'string',
    offsets: struct('[]', { ...PARTITION, offset: 'int64', metadata: 'string' }),
    /** Of a share group: every offset below `end` is finished, except those in `unfinished`. */
    shares: struct('[]', {
      ...PARTITION,
      end: 'int64',
      unfinished: struct('[]', { first: 'int64', count: 'int32', attempts: 'int16' }),
    }),
  },
  response: STATUS,
} as const satisfies ApiSchema;

export type RestoreGroupRequest = Decoded<typeof restoreGroup.request>;
