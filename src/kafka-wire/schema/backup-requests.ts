/** Flotilla's own requests for backups. The notation is explained in `field.ts`. */
import { struct } from './field.ts';
import type { ApiSchema } from './field.ts';
import { FIRST, STATUS } from './queue-requests.ts';

export const BACKUP_READ_BYTES_MAX = 8 << 20;

/** Places the backup's hold and takes a cut. A repeat renews the hold and takes a new cut. */
export const backupBegin = {
  key: 21_100,
  name: 'BackupBegin',
  ...FIRST,
  request: { backupId: 'string', holdMs: 'int32', skipUnavailable: 'bool 0+ tag 0 = false' },
  response: {
    ...STATUS,
    cut: struct('{}?', {
      clusterId: 'string',
      time: 'int64',
      metadataEnd: 'int64',
      metadata: 'bytes',
      topics: struct('[]', {
        topicId: 'uuid',
        name: 'string',
        partitions: struct('[]', {
          index: 'int32',
          leader: 'int32',
          term: 'int32',
          logStart: 'int64',
          end: 'int64',
          lastTerm: 'int32',
          compacted: 'bool',
          sizeBytes: 'int64',
        }),
      }),
      /** With `skipUnavailable`: the partitions that `topics` lacks. */
      skipped: struct('[] 0+ tag 0', { topic: 'string', index: 'int32', reason: 'string' }),
      /** The responding node's settings that affect data or access. */
      settings: struct('[] 0+ tag 1', { key: 'string', value: 'string' }),
    }),
  },
} as const satisfies ApiSchema;

/**
 * Reads stored batches below a cut. NOT_LEADER_OR_FOLLOWER: ask `leader`, or -1 if there is none.
 * RESOURCE_NOT_FOUND: the topic was deleted. OFFSET_OUT_OF_RANGE: the records are gone.
 */
export const backupRead = {
  key: 21_101,
  name: 'BackupRead',
  ...FIRST,
  request: {
    backupId: 'string',
    metadataEnd: 'int64',
    topicId: 'uuid',
    index: 'int32',
    term: 'int32',
    end: 'int64',
    lastTerm: 'int32',
    from: 'int64',
    bytesMax: 'int32',
    ageMs: 'int64',
  },
  response: { ...STATUS, leader: 'int32 = -1', next: 'int64 = -1', records: 'records? = null' },
} as const satisfies ApiSchema;

/** Extends the hold, and limits it to the partitions that are still needed. */
export const backupRenew = {
  key: 21_102,
  name: 'BackupRenew',
  ...FIRST,
  request: { backupId: 'string', needed: struct('[]', { topicId: 'uuid', partitions: 'int32[]' }) },
  response: STATUS,
} as const satisfies ApiSchema;

/** Removes the hold. `completed` is the time of the cut if all of it was copied, or -1. */
export const backupEnd = {
  key: 21_103,
  name: 'BackupEnd',
  ...FIRST,
  request: { backupId: 'string', completed: 'int64' },
  response: STATUS,
} as const satisfies ApiSchema;
