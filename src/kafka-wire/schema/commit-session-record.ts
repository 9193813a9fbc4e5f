/** The record of `__transaction_state` that holds the last commit of a client session. */
import type { DataSchema } from './field.ts';

/** Flotilla's own, far from Kafka's key types. */
export const COMMIT_SESSION_KEY_TYPE = 21_000;

export const commitSessionKey = {
  name: 'CommitSessionKey',
  versions: [0, 0],
  flexible: null,
  fields: { session: 'string' },
} as const satisfies DataSchema;

export const commitSessionValue = {
  name: 'CommitSessionValue',
  versions: [0, 0],
  flexible: 0,
  fields: {
    sequence: 'int16',
    /** Earlier attempts can no longer commit. */
    attempt: 'int32',
    /** The transactional id that has committed it, or null. */
    committedBy: 'string?',
    updatedAt: 'int64',
  },
} as const satisfies DataSchema;

/** Before a session's name in the key of its last repeat. No client's session may start with it. */
export const COMMIT_FENCE_PREFIX = 'repeat:';
