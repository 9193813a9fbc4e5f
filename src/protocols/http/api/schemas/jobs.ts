/** Schemas for the errors, results and progress of jobs. */
import { Type } from 'typebox';
import { Count, nullable, oneOf, Time } from './parts.ts';
import { QueueName } from './topics.ts';

export const AttemptError = Type.Object({
  attempt: Type.Number(),
  time: Time,
  name: Type.String({ description: 'LockExpired, ConsumerLost or Released if no error was reported.' }),
  message: Type.String(),
  stack: nullable(Type.String()),
  worker: nullable(Type.String(), 'The client id and address of the worker that reported it.'),
  child: Type.Optional(
    Type.String({
      description: "For ChildFailed: that child's id, if its queue exists and the caller may describe it.",
    }),
  ),
});

export const AttemptErrors = Type.Array(AttemptError, { description: 'Of the last ten attempts, oldest first.' });

export const JOB_LABEL = { jobId: nullable(Type.String()), tag: nullable(Type.String()) };

export const JobStatus = Type.Object({
  partition: Count,
  offset: Count,
  ...JOB_LABEL,
  state: Type.String({ description: 'That of an unfinished message, or completed, failed or removed.' }),
  cause: Type.String(),
  attempts: Count,
  dueAt: nullable(Time, 'Its due time while it is delayed, and its deadline while it is waiting.'),
  inTree: Type.Boolean({ description: 'It has a parent or has waited for children, which `tree` shows.' }),
  finishedAt: nullable(Time),
  errors: AttemptErrors,
  progress: Type.Unknown({ description: 'Any JSON value. Bytes are {"base64": ...}. Null if there is none.' }),
  result: Type.Unknown({ description: 'As `progress`.' }),
  resultDropped: nullable(Type.String(), 'Why the result was not stored.'),
});

const Child = Type.Object({
  id: Type.String(),
  state: Type.String(),
  cause: Type.String(),
  attempts: Count,
  error: nullable(Type.String(), 'Of its last failed attempt.'),
  reason: nullable(Type.String(), 'Why it has not finished. Null if it has.'),
});

const ParentId = nullable(Type.String(), 'The id of its parent.');

const Wait = Type.Object({
  stage: Type.String(),
  onFailure: Type.String(),
  deadline: nullable(Time, 'Null once the wait is over.'),
  queues: Type.Array(Type.String()),
  children: nullable(
    Type.Object({ total: Count, unfinished: Count, completed: Count, failed: Count }),
    'Null if a leader of the children does not respond.',
  ),
});

export const JobTree = Type.Object({
  parent: ParentId,
  waits: Type.Array(
    Type.Object({
      id: Type.String(),
      depth: Count,
      ...Wait.properties,
      problems: Type.Array(Child, {
        description: 'The first ten children that have failed, or are buried or being dead-lettered.',
      }),
      pending: Type.Array(Child, {
        description: 'Ten that are ready, delayed or running, those with the most attempts first.',
      }),
      unlisted: Type.Integer({ description: 'Further children of both kinds.' }),
    }),
    { description: 'That of the job, followed by those of its waiting children.' },
  ),
  complete: Type.Boolean({ description: 'False: the tree is larger than what was read, or a part could not be read.' }),
});

export const Relatives = Type.Object({
  parent: ParentId,
  wait: nullable(Wait, 'Null unless it has children and is unfinished.'),
  children: Type.Array(Child, { description: 'The unfinished ones first.' }),
  total: Count,
  error: nullable(Type.String(), 'Why its children are not listed.'),
});

export const Parents = Type.Object({ jobs: Type.Array(Type.Object({ id: Type.String(), parent: ParentId })) });

export const FoundJobs = Type.Object({
  jobs: Type.Array(
    Type.Object({
      ...QueueName.properties,
      partition: Count,
      offset: Count,
      by: oneOf(['message-id', 'job-id'], {
        description: 'A message id is listed whether or not its job is still known.',
      }),
    }),
  ),
  unsearched: Type.Integer({ description: 'Queues that did not respond within 2 s, or beyond the first 500.' }),
});

export const Failures = Type.Object({
  groups: Type.Array(
    Type.Object({
      name: Type.String({ description: 'Without an error, the reason for dead-lettering, or buried.' }),
      message: Type.String({
        description: 'Of the latest one. Messages that differ only in numbers and ids share a group.',
      }),
      stack: nullable(Type.String()),
      count: Count,
      retrying: Count,
      buried: Count,
      deadLettered: Count,
      deadLetterQueues: Type.Array(Type.String(), { description: 'Those that hold its dead letters.' }),
      firstTime: Time,
      lastTime: Time,
      example: Type.Object({ topic: Type.String(), partition: Count, offset: Count }),
    }),
  ),
  examined: Count,
  complete: Type.Boolean({
    description: 'False: there are more messages than were examined, or a dead-letter queue could not be read.',
  }),
});
