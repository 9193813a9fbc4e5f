/** Flotilla's own requests for the history of a queue or subscription. The notation is explained in `field.ts`. */
import { struct } from './field.ts';
import type { ApiSchema } from './field.ts';
import { CONTENT, FIRST, POSITION, STATUS } from './queue-requests.ts';

/** `from` and `to` are inclusive finish times; -1 means no bound. No causes means the default. */
const RANGE = {
  topic: 'string',
  group: 'string',
  from: 'int64',
  to: 'int64',
  causes: 'string[]',
  maxMessages: 'int32',
  cursor: 'string?',
} as const;

/** Reads finished messages, newest first. Repeat it with the returned cursor until that is null. */
export const queueHistory = {
  key: 21_030,
  name: 'QueueHistory',
  ...FIRST,
  request: RANGE,
  response: {
    ...STATUS,
    messages: struct('[]', {
      ...POSITION,
      timestamp: 'int64',
      ...CONTENT,
      attempts: 'int32',
      cause: 'string',
      finishedAt: 'int64',
      forwardCause: 'string? 0+ tag 0 = null',
      /** 0: not known. */
      runMs: 'int64 0+ tag 1 = 0',
    }),
    cursor: 'string? = null',
    /** As in QueueReceive. */
    topicId: 'uuid 0+ tag 0',
  },
} as const satisfies ApiSchema;

/** Sends finished messages to their queue again. Repeat it with the returned cursor until that is null. */
export const queueReplay = {
  key: 21_031,
  name: 'QueueReplay',
  ...FIRST,
  request: { ...RANGE, only: struct('[]?', POSITION), again: 'bool', dryRun: 'bool' },
  response: {
    ...STATUS,
    replayed: 'int32 = 0',
    skipped: 'int32 = 0',
    historyMs: 'int64 = 0',
    cursor: 'string? = null',
  },
} as const satisfies ApiSchema;

/** Makes the finished messages unreadable. */
export const queueEraseHistory = {
  key: 21_032,
  name: 'QueueEraseHistory',
  ...FIRST,
  versions: [0, 1],
  request: { topic: 'string', group: 'string', validateOnly: 'bool', beforePurge: 'bool 1+ = false' },
  response: STATUS,
} as const satisfies ApiSchema;
