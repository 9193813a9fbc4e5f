/**
 * Flotilla's own requests for queues (keys from 21000). Kafka clients ignore API keys that they do not know.
 *
 * `topic` and `group` name a subscription; the group of a queue is empty. The notation is explained in `field.ts`.
 */
import { struct } from './field.ts';
import type { ApiSchema, Decoded } from './field.ts';

export const QUEUE_LIMITS = {
  /** Of one request or response, and of a consumer's prefetch. */
  messages: 10_000,
  bytes: 4 << 20,
  waitMs: 30_000,
  consumerIdLength: 64,
  /** Of one commit. */
  positions: 1000,
} as const;

/** The position is the code on the wire. `retry` follows the retry schedule; `return` and `postpone` use no attempt. */
export const SETTLE_ACTIONS = ['ack', 'retry', 'return', 'reject', 'bury', 'renew', 'postpone'] as const;
/**
 * Why a worker returns or postpones a job that it has started. A handler that has ignored a shutdown has
 * its job postponed with `shutdown` if it runs on, and returned with `terminated` if its thread was ended.
 */
export const INTERRUPTIONS = ['none', 'shutdown', 'lock-lost', 'terminated'] as const;

/** Which reports a node wants with settlements. `errors` includes progress. */
export const REPORT_SUPPORT = { errors: 1, results: 2 } as const;
const REPORTS = { reports: 'int8 0+ tag 0 = 0' } as const;

export const FIRST = { versions: [0, 0], flexible: 0 } as const;
export const STATUS = { throttleTimeMs: 'int32 = 0', errorCode: 'int16', errorMessage: 'string? = null' } as const;
export const POSITION = { partition: 'int32', offset: 'int64' } as const;
export const CONTENT = {
  key: 'bytes?',
  value: 'bytes?',
  headers: struct('[]', { key: 'string', value: 'bytes?' }),
} as const;
const SOURCE = { topic: 'string', group: 'string' } as const;
const MESSAGE = { ...POSITION, timestamp: 'int64', ...CONTENT, attempts: 'int32', priority: 'int64' } as const;
const COUNTS = struct('[]', { name: 'string', count: 'int64' });

const MESSAGE_OVERHEAD_BYTES = 64;

/** About what a message takes in a response. */
export function messageBytes({ key, value, headers }: Decoded<typeof CONTENT>): number {
  let bytes = MESSAGE_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0);
  for (const header of headers) bytes += header.key.length + (header.value?.length ?? 0);
  return bytes;
}

/** Acquires messages, and waits up to `waitMs` for the first. */
export const queueReceive = {
  key: 21_000,
  name: 'QueueReceive',
  ...FIRST,
  versions: [0, 1],
  request: {
    ...SOURCE,
    /** Empty: a single call. Otherwise the connection keeps a consumer, and `maxMessages` is its prefetch. */
    consumerId: 'string',
    maxMessages: 'int32',
    maxBytes: 'int32',
    waitMs: 'int32',
    /** 0: as the policy says. */
    lockMs: 'int32',
    /** A lower prefetch, which applies under a rate or concurrency limit; 0: none. */
    limitedPrefetch: 'int32 0+ tag 0 = 0',
    /** How many single calls share this request. More than one is refused where messages stay with one consumer. */
    callers: 'int32 0+ tag 1 = 1',
    /** The consumer has a listener for `failedParents`. */
    wantsFailedParents: 'bool 1+ tag 2 = false',
  },
  response: {
    ...STATUS,
    ...REPORTS,
    messages: struct('[]', {
      ...MESSAGE,
      token: 'int64',
      lockMs: 'int64',
      /** 0: no limit. -1: the node or the partition's leader is too old to tell. */
      maxAttempts: 'int32 1+ = -1',
      isLastAttempt: 'bool 1+ = false',
    }),
    /** Deliveries to this consumer whose locks have ended. They occupy its prefetch until they are settled. */
    revoked: struct('[] 0+ tag 1', { ...POSITION, token: 'int64' }),
    /** Of these messages. */
    topicId: 'uuid 0+ tag 2',
    /** Jobs that have failed while they waited for their children. They are not locked. */
    failedParents: struct('[] 1+ tag 3', {
      ...MESSAGE,
      maxAttempts: 'int32',
      error: struct('{}', { name: 'string', message: 'string' }),
    }),
  },
} as const satisfies ApiSchema;

/** Settles or renews acquired messages, on any node. Responds once that is committed. */
export const queueSettle = {
  key: 21_001,
  name: 'QueueSettle',
  ...FIRST,
  request: {
    ...SOURCE,
    /** The consumer on this node whose prefetch the messages occupy. */
    consumerId: 'string',
    /** Ends that consumer. What it still holds stays locked. */
    close: 'bool',
    /** With `close`: only deliveries end. What the consumer holds is released when its connection closes. */
    untilDisconnect: 'bool 0+ tag 0 = false',
    /** An ack without a report has a result that the worker did not send. */
    withholdsResults: 'bool 0+ tag 1 = false',
    /** How many messages the consumer has received in all, or -1. It gets no more, and those of a lost response are returned. */
    received: 'int64 0+ tag 2 = -1',
    settlements: struct('[]', {
      ...POSITION,
      token: 'int64',
      action: 'int8',
      /**
       * The delay of a retry or postponement, or the lock of a renewal; -1 means the default. A return has 0 if its
       * handler had started.
       */
      durationMs: 'int64',
      /** The result of an ack, the progress of a renewal, or an error as JSON. */
      report: 'bytes? 0+ tag 0 = null',
      /** A position in `INTERRUPTIONS`. */
      interruptedBy: 'int8 0+ tag 1 = 0',
    }),
  },
  /** One error code for each settlement. INVALID_RECORD_STATE: the token no longer holds the message. */
  response: { ...STATUS, ...REPORTS, results: 'int16[]' },
} as const satisfies ApiSchema;

export const queueDescribe = {
  key: 21_002,
  name: 'QueueDescribe',
  ...FIRST,
  versions: [0, 1],
  /** A null `topic` lists all that the caller may describe. */
  request: { topic: 'string?', withCounts: 'bool' },
  response: {
    ...STATUS,
    topics: struct('[]', {
      topic: 'string',
      /** The queue's own name and virtual host. A truncated topic name does not reveal them. */
      displayName: 'string 1+',
      vhost: 'string 1+',
      mode: 'string',
      partitions: 'int32',
      configs: struct('[]', { name: 'string', value: 'string' }),
      /** Set if the counts are not available. */
      problem: 'string? = null',
      subscriptions: struct('[]', {
        group: 'string',
        states: COUNTS,
        events: COUNTS,
        finished: COUNTS,
        bytes: 'int64',
        consumers: 'int32',
        /** Append time of the oldest unfinished message; -1 if there is none. */
        oldestTimestamp: 'int64',
        /** The part of `finished.forwarded` whose cause is known. */
        forwarded: struct('[] 1+', COUNTS[1]),
        deadLetterQueues: 'string[] 1+',
        /** Those of this subscription alone. */
        configs: struct('[] 1+', { name: 'string', value: 'string' }),
        /** Its ready messages include those that its filter will skip. */
        isFiltered: 'bool 1+ tag 0 = false',
        /** An accepted loss may have lowered the totals. */
        hasLoss: 'bool 1+ tag 1 = false',
      }),
      /** It has subscriptions whose group the caller may not describe. */
      hasHiddenSubscriptions: 'bool 1+ tag 0 = false',
    }),
  },
} as const satisfies ApiSchema;

/** Reads unfinished messages without acquiring them: the first ones in `state`, or with an empty state the one at `offset`. */
export const queuePeek = {
  key: 21_003,
  name: 'QueuePeek',
  ...FIRST,
  request: { ...SOURCE, state: 'string', maxMessages: 'int32', maxBytes: 'int32', ...POSITION },
  response: {
    ...STATUS,
    messages: struct('[]', {
      ...MESSAGE,
      state: 'string',
      timeLeftMs: 'int64',
      /** A JSON list. */
      errors: 'string? 0+ tag 0 = null',
    }),
    /** As in QueueReceive. */
    topicId: 'uuid 0+ tag 0',
  },
} as const satisfies ApiSchema;

/** Changes a subscription, or messages that no consumer holds. Each action reads only the fields that it needs. */
export const queueControl = {
  key: 21_004,
  name: 'QueueControl',
  ...FIRST,
  versions: [0, 1],
  request: {
    ...SOURCE,
    action: 'string',
    partition: 'int32 = 0',
    offset: 'int64 = 0',
    maxMessages: 'int32 = 0',
    /** For the `subscribe-` actions and `configure`. A null value removes the key. */
    configs: struct('[] 1+', { name: 'string', value: 'string?' }),
  },
  /** `count`: how many messages were affected. */
  response: { ...STATUS, count: 'int64 = 0' },
} as const satisfies ApiSchema;

/** Runs a queue operation by name. `input` is a JSON object and `output` any JSON, both in UTF-8. */
export const queueOperation = {
  key: 21_012,
  name: 'QueueOperation',
  ...FIRST,
  request: { ...SOURCE, operation: 'string', input: 'bytes' },
  response: { ...STATUS, output: 'bytes? = null' },
} as const satisfies ApiSchema;

/** Applies all sends and acks or none, on any node. REQUEST_TIMED_OUT: the outcome is unknown. Any other error: nothing is applied. */
export const queueCommit = {
  key: 21_013,
  name: 'QueueCommit',
  versions: [0, 4],
  flexible: 0,
  request: {
    /** With -1, the node chooses the partition or the timestamp. */
    sends: struct('[]', {
      topic: 'string',
      partition: 'int32 = -1',
      /** The client chose the partition from its metadata. Unless this is a repeat, the node refuses an outdated choice. */
      isPlaced: 'bool 1+ = false',
      timestamp: 'int64 = -1',
      ...CONTENT,
    }),
    /** `consumerId` and `report` are as in QueueSettle. */
    acks: struct('[]', {
      ...SOURCE,
      consumerId: 'string',
      ...POSITION,
      token: 'int64',
      report: 'bytes? = null',
    }),
    /** The identity (docs/internals/queue-transactions.md). An empty session means none. */
    session: 'string 1+',
    sequence: 'int16 1+',
    attempt: 'int32 1+',
    isRepeat: 'bool 1+',
    producerId: 'int64 1+ = -1',
    coordinator: 'int32 1+',
    /** The next offsets of group members, each fenced by its member's generation. */
    positions: struct('[] 2+', {
      group: 'string',
      memberId: 'string',
      generation: 'int32',
      topic: 'string',
      topicId: 'uuid',
      ...POSITION,
      /** Stored with the offset. */
      metadata: 'string 2+ tag 0',
    }),
    /** The job in `acks` waits for the sends, which are its children, instead of being acknowledged. `state` is like a result. */
    wait: struct('{}? 3+ = null', {
      stage: 'string',
      state: 'bytes',
      continuesOnFailure: 'bool',
      timeoutMs: 'int64',
      buriesFailed: 'bool 4+ = false',
    }),
    /** How long the caller still waits. After that, the node appends nothing more for it. 0: no limit. */
    timeoutMs: 'int32 3+ tag 0 = 0',
  },
  response: {
    ...STATUS,
    /** One for each send. The offset is -1 if an earlier attempt went through the coordinator and committed. */
    messages: struct('[]', POSITION),
    /** The refusal holds for the earlier attempts too. The next request needs the next sequence. */
    isFinal: 'bool 1+ = false',
    /** The best `coordinator` for the next commit on this node. -1: no advice. */
    coordinator: 'int32 1+ = -1',
  },
} as const satisfies ApiSchema;

export type QueueReceiveResponse = Decoded<typeof queueReceive.response>;
