/** Schemas of queues, their counts, messages, settlements and traces. */
import { Type } from '@sinclair/typebox';
import { ConfigChanges, Count, input, Name, nullable, oneOf, Time } from './parts.ts';
import { StoredRecord } from './topics.ts';

export const PEEK_STATES = ['ready', 'delayed', 'acquired', 'buried'] as const;

export const Duration = Type.String({ description: 'Such as 500ms, 30s or 1h30m.' });
export const SubscriptionGroup = Type.Optional(
  Type.String({ description: 'The subscription, on a topic with queue.mode=subscriptions.' }),
);
export const MessageId = input({ partition: Count, offset: Count });

export const Accounting = Type.Object(
  {
    confirmed: Count,
    acknowledged: Count,
    moved: Type.Integer({ description: 'The part of acknowledged that the broker moved on: timers and redrives.' }),
    deadLettered: Count,
    dropped: Count,
    droppedByCause: Type.Record(Type.String(), Count),
    pending: Count,
  },
  { description: 'confirmed = acknowledged + deadLettered + dropped + pending' },
);

export const Subscription = Type.Object({
  group: nullable(Type.String(), 'Null for a queue.'),
  ready: Count,
  delayed: Count,
  acquired: Count,
  buried: Count,
  forwarding: Count,
  bytes: Count,
  consumers: Count,
  oldestTime: nullable(Time, 'When the oldest unfinished message was appended.'),
  finished: Type.Record(Type.String(), Count, { description: 'Totals by cause.' }),
  deadLetterQueue: nullable(Type.String(), 'Null until it exists.'),
  deadLetterQueues: Type.Array(Type.String(), { description: 'A dead-letter exchange can have several.' }),
  accounting: Accounting,
  configs: Type.Record(Type.String(), Type.String(), { description: 'Those of this subscription alone.' }),
});

export const Queue = Type.Object({
  topic: Type.String(),
  mode: oneOf(['queue', 'subscriptions']),
  partitions: Count,
  traced: Type.Boolean(),
  subscriptions: Type.Array(Subscription),
  error: nullable(Type.String(), 'Why the counts are missing.'),
});

export const Queues = Type.Object({ total: Count, queues: Type.Array(Queue) });

export const Received = Type.Object({
  messages: Type.Array(
    Type.Object({ ...StoredRecord.properties, receipt: Type.String(), attempts: Count, lockMs: Count }),
  ),
});

export const Peeked = Type.Object({
  messages: Type.Array(
    Type.Object({
      ...StoredRecord.properties,
      state: Type.String(),
      cause: Type.String(),
      attempts: Count,
      priority: Count,
      dueAt: nullable(Time),
      lockLeftMs: nullable(Type.Number()),
      deadLetter: nullable(
        Type.Object({
          origin: Type.Object({ topic: Type.String(), partition: Count, offset: Count }),
          group: nullable(Type.String()),
          reason: Type.String(),
          attempts: Count,
        }),
      ),
    }),
  ),
});

export const Settle = input({
  receipts: Type.Array(Type.String(), { minItems: 1, maxItems: 1000 }),
  action: Type.Optional(oneOf(['ack', 'retry', 'reject', 'bury', 'renew'], { description: 'Default: ack.' })),
  duration: Type.Optional(Type.String({ description: 'The delay of a retry, or the lock of a renew, such as 30s.' })),
});

export const Settled = Type.Object({ results: Type.Array(Type.String(), { description: '`ok` for each receipt.' }) });

export const Redrive = input({
  ids: Type.Optional(Type.Array(MessageId, { minItems: 1, maxItems: 1000 })),
  filter: Type.Optional(Type.String({ description: 'An SQL filter on the headers.' })),
  max: Type.Optional(Type.Integer({ minimum: 1, maximum: 1000, description: 'Default: 1000.' })),
  cursor: Type.Optional(Type.String()),
});

export const Redriven = Type.Object({
  redriven: Count,
  skipped: Count,
  cursor: nullable(Type.String(), 'Send it to continue. Null at the end.'),
});

export const Subscribe = input({
  group: Name,
  from: Type.Optional(oneOf(['earliest', 'latest'], { description: 'Default: latest.' })),
  configs: Type.Optional(ConfigChanges),
});

export const Found = Type.Object({
  messages: Type.Array(Type.Object({ partition: Count, offset: Count, timestamp: Time })),
});

export const Trace = Type.Object({
  events: Type.Array(
    Type.Object({
      time: Time,
      group: nullable(Type.String()),
      cause: Type.String(),
      state: Type.String(),
      holder: nullable(Type.String()),
      dueAt: nullable(Time),
    }),
  ),
});
