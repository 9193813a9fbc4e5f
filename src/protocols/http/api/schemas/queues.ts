/** Schemas of queues, their counts, messages, settlements and traces. */
import { Type } from 'typebox';
import { AttemptError, AttemptErrors, JOB_LABEL, JobStatus } from './jobs.ts';
import { Caveat, caveatsOf, ConfigChanges, Count, input, Instance, Name, nullable, oneOf, Time } from './parts.ts';
import { QueueName, StoredRecord } from './topics.ts';

export const PEEK_STATES = ['ready', 'delayed', 'acquired', 'buried', 'waiting'] as const;

export const Duration = Type.String({ description: 'Milliseconds, or with units, such as 1.5s or 1h30m.' });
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
  instance: nullable(Instance, 'Null for a queue.'),
  ready: Count,
  delayed: Count,
  acquired: Count,
  buried: Count,
  waiting: Type.Integer({ description: 'For their children.' }),
  forwarding: Count,
  completed: Type.Integer({ description: 'Acknowledged since it was created.' }),
  failed: Type.Integer({ description: 'Dead-lettered or dropped after a failure since it was created.' }),
  bytes: Count,
  consumers: Count,
  oldestTime: nullable(Time, 'When the oldest unfinished message was appended.'),
  finished: Type.Record(Type.String(), Count, { description: 'Totals by cause.' }),
  events: Type.Record(Type.String(), Count, { description: 'Totals of state changes by cause, such as delivered.' }),
  deadLetters: nullable(Count, 'Messages in its dead-letter queues, also from other origins. Null if unknown.'),
  deadLettersHidden: Type.Boolean({
    description: 'It has dead-lettered messages, and the caller may not describe a target.',
  }),
  deadLetterQueue: nullable(Type.String(), 'Null until it exists.'),
  deadLetterQueues: Type.Array(Type.String(), { description: 'A dead-letter exchange can have several.' }),
  accounting: Accounting,
  paused: Type.Boolean(),
  rateLimit: nullable(Type.Object({ max: Count, perMs: Count }), 'Most deliveries in any period.'),
  maxConcurrency: nullable(Count, 'Most messages that all consumers hold at once.'),
  maxConcurrencyPerKey: nullable(Count),
  configs: Type.Record(Type.String(), Type.String(), { description: 'Those of this subscription alone.' }),
  caveats: caveatsOf('ready', 'deadLetters', 'accounting', 'completed', 'failed'),
});

export const Queue = Type.Object({
  ...QueueName.properties,
  instance: Instance,
  mode: oneOf(['queue', 'subscriptions']),
  partitions: Count,
  traced: Type.Boolean(),
  isDeadLetterQueue: Type.Boolean(),
  deadLetterSources: Type.Array(QueueName, { description: 'The first 100 queues whose dead letters can arrive here.' }),
  subscriptions: Type.Array(Subscription),
  error: nullable(Type.String(), 'Why the counts are missing.'),
  unlisted: nullable(Caveat, 'Why it has subscriptions that are not listed.'),
  notes: Type.Array(Type.String(), { description: 'What else limits its counts or settings.' }),
});

export const Queues = Type.Object({ total: Count, queues: Type.Array(Queue) });

const Total = Type.Object({
  messages: Count,
  queues: Type.Integer({ description: 'Those that have any.' }),
  caveats: caveatsOf('messages'),
});

export const QueueTotals = Type.Object(
  {
    ready: Total,
    acquired: Total,
    delayed: Total,
    buried: Total,
    waiting: Total,
    deadLetters: Total,
    deadLettersHidden: Type.Integer({ description: 'Queues whose dead letters ACLs hide from the caller.' }),
    uncounted: Type.Integer({ description: 'Queues whose counts are missing.' }),
  },
  { description: 'Each subscription counts. The messages of a dead-letter queue count once, and only as deadLetters.' },
);

export const Received = Type.Object({
  messages: Type.Array(
    Type.Object({
      ...StoredRecord.properties,
      ...JOB_LABEL,
      receipt: Type.String(),
      stage: nullable(Type.String(), 'What its last wait for children named. Null before the first.'),
      state: Type.Unknown({ description: 'The state of that wait.' }),
      waitId: nullable(Type.String(), 'Names that wait, for `children`.'),
      attempts: Count,
      lockMs: Count,
      maxAttempts: Type.Optional(Type.Union([Count, Type.Null()], { description: 'Null: no limit.' })),
      isLastAttempt: Type.Optional(Type.Boolean({ description: 'Whether a retry would dead-letter it.' })),
    }),
  ),
});

export const Peeked = Type.Object({
  messages: Type.Array(
    Type.Object({
      ...StoredRecord.properties,
      ...JOB_LABEL,
      state: Type.String(),
      cause: Type.String(),
      attempts: Count,
      priority: Count,
      dueAt: nullable(Time),
      lockLeftMs: nullable(Type.Number()),
      runMs: nullable(Type.Number(), 'How long its consumer has held it. Null after a leader change.'),
      errors: AttemptErrors,
      deadLetter: nullable(
        Type.Object({
          origin: Type.Object({ ...QueueName.properties, partition: Count, offset: Count }),
          group: nullable(Type.String()),
          reason: Type.String(),
          attempts: Count,
          error: nullable(AttemptError),
          errors: AttemptErrors,
        }),
      ),
    }),
  ),
});

const Next = nullable(
  Type.String(),
  'Send it as `cursor` to continue. Null at the end; a page can be short or empty before that.',
);

export const Job = Type.Object({
  ...JobStatus.properties,
  hasDeadLetter: nullable(
    Type.Boolean(),
    'It has failed, and its dead letter is still there. `message` then comes from that, unless the history has it. Null if the lookup could not tell.',
  ),
  origin: nullable(
    Type.Object({
      id: Type.String(),
      group: nullable(Type.String()),
      deleted: Type.Optional(
        Type.Boolean({
          description: 'Its queue has been deleted, so the id may mean another job. Lists leave this out.',
        }),
      ),
    }),
    'If this message is itself a dead letter: the job that failed.',
  ),
  message: nullable(StoredRecord, 'Null for a finished job that is neither in the history nor a dead letter.'),
});

export const JobList = Type.Object({ jobs: Type.Array(Job), cursor: Next });

/** Either jobId, or partition and offset. */
export const JOB_REF = {
  ...Type.Partial(MessageId).properties,
  jobId: Type.Optional(
    Type.String({ description: 'Instead of partition and offset: the last job that took this id.' }),
  ),
};

export const Browsed = Type.Object({ ...Peeked.properties, next: Next });

export const DeadLetters = Type.Object({
  ...Browsed.properties,
  queues: Type.Array(
    Type.Object({
      ...QueueName.properties,
      instance: nullable(Instance),
      mode: oneOf(['queue', 'subscriptions', 'none'], { description: 'Only the messages of a queue are listed.' }),
      own: Type.Boolean({ description: 'The queue in the path, which is a dead-letter queue itself.' }),
    }),
  ),
  notes: Type.Array(Type.String(), { description: 'Where failed messages are that the list does not show.' }),
});

export const Settle = input({
  receipts: Type.Array(Type.String(), { minItems: 1, maxItems: 1000 }),
  action: Type.Optional(
    oneOf(['ack', 'retry', 'reject', 'bury', 'renew', 'postpone'], { description: 'Default: ack.' }),
  ),
  error: Type.Optional(
    input({ message: Type.String(), name: Type.Optional(Type.String()), stack: Type.Optional(Type.String()) }),
  ),
  result: Type.Optional(
    Type.Unknown({ description: 'With ack: any JSON value, kept for queue.results.ms or else one hour.' }),
  ),
  progress: Type.Optional(Type.Unknown({ description: 'With renew: any JSON value.' })),
  duration: Type.Optional(
    Type.Union([Type.String(), Type.Number({ minimum: 0 })], {
      'x-expected': 'milliseconds or a duration such as 30s',
      description: 'The delay of a retry or a postponement, or the lock of a renew, such as 30s.',
    }),
  ),
});

export const Settled = Type.Object({ results: Type.Array(Type.String(), { description: '`ok` for each receipt.' }) });

export const Redrive = input({
  ids: Type.Optional(Type.Array(MessageId, { minItems: 1, maxItems: 1000 })),
  filter: Type.Optional(Type.String({ description: 'An SQL filter on the headers.' })),
  error: Type.Optional(
    input({
      name: Type.String({ maxLength: 1024, description: 'Only the dead letters of this group of `failures`.' }),
      message: Type.String({ maxLength: 4096 }),
    }),
  ),
  origin: Type.Optional(
    Type.String({
      minLength: 1,
      maxLength: 1024,
      description: 'Only the dead letters of this queue or topic, by its stored name.',
    }),
  ),
  group: Type.Optional(
    Type.String({ minLength: 1, maxLength: 1024, description: 'With origin: only those of this subscription.' }),
  ),
  max: Type.Optional(Type.Integer({ minimum: 1, maximum: 1000, description: 'Default: 1000.' })),
  cursor: Type.Optional(Type.String()),
});

export const Redriven = Type.Object({
  redriven: Count,
  waiting: Type.Optional(
    Type.Integer({ description: 'At the end: messages of this queue that are still on their way after 2 s.' }),
  ),
  skipped: Count,
  cursor: nullable(Type.String(), 'Send it to continue. Null at the end.'),
  note: Type.Optional(
    Type.String({ description: "If nothing was redriven: where this queue's own dead letters are." }),
  ),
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
