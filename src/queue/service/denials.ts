/** The refusals of a caller that lacks a permission. They are audited, and name only what the caller has named. */
import type { Operation, RequestAccess } from '../../security/index.ts';
import { queueError } from './result.ts';
import type { QueueError } from './result.ts';

/** Null: everything is allowed. */
type Access = RequestAccess | null;

export function denied(
  access: Access,
  operation: Operation,
  name: string,
  type: 'topic' | 'group' = 'topic',
): QueueError | null {
  const isDenied = access?.denies(operation, type, name) === true;
  return isDenied ? queueError('denied', `not authorized to ${operation} ${type} ${name}`) : null;
}

export function deniedCreation(access: Access, name: string): QueueError | null {
  const isDenied = access?.deniesTopicCreation(name) === true;
  return isDenied ? queueError('denied', `not authorized to create topic ${name}`) : null;
}
