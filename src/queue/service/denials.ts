/** The refusals of a caller that lacks a permission. They are audited, and name only what the caller has named. */
import { operationOf } from '../../security/index.ts';
import type { Action, RequestAccess } from '../../security/index.ts';
import { queueError } from './result.ts';
import type { QueueError } from './result.ts';

/** Null: everything is allowed. */
type Access = RequestAccess | null;

export function denied(
  access: Access,
  action: Action,
  name: string,
  type: 'topic' | 'group' = 'topic',
): QueueError | null {
  const isDenied = access?.denies(action, type, name) === true;
  return isDenied ? queueError('denied', `not authorized to ${operationOf(action)} ${type} ${name}`) : null;
}

export function deniedCreation(access: Access, name: string): QueueError | null {
  const isDenied = access?.deniesQueueCreation(name) === true;
  return isDenied ? queueError('denied', `not authorized to create topic ${name}`) : null;
}

/** Declaring what exists needs only describe, but with a permission on a virtual host it needs configure, as in RabbitMQ. */
export function deniedRedeclaration(access: RequestAccess, name: string): QueueError | null {
  return access.allowsByVhost('describe', name) ? deniedCreation(access, name) : null;
}
