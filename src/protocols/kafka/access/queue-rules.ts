/** What Flotilla's queue requests require. The queue service checks again, and ends a consumer whose permission is revoked. */
import { ZERO_UUID } from '../../../kafka-wire/index.ts';
import type { Operation, RequestAccess } from '../../../security/index.ts';
import { check, whole } from './rule.ts';
import type { Denial, Rules } from './rule.ts';

interface Subscription {
  readonly topic: string;
  readonly group: string;
}

function checkBoth(
  access: RequestAccess,
  { topic, group }: Subscription,
  onTopic: Operation,
  onGroup: Operation,
): Denial | null {
  return check(access, onTopic, 'topic', topic) ?? (group === '' ? null : check(access, onGroup, 'group', group));
}

const checkRead = (request: Subscription, access: RequestAccess): Denial | null =>
  checkBoth(access, request, 'read', 'read');

function checkControl(request: Subscription & { readonly action: string }, access: RequestAccess): Denial | null {
  if (request.action === 'unsubscribe')
    return checkBoth(access, request, 'describe', 'delete') ?? checkBoth(access, request, 'describe', 'describe');
  if (request.action === 'purge') return checkBoth(access, request, request.group === '' ? 'delete' : 'read', 'delete');
  return checkRead(request, access);
}

const checkTopic = ({ topic }: { readonly topic: string }, access: RequestAccess): Denial | null =>
  check(access, 'read', 'topic', topic);

const checkWrite = ({ topic }: { readonly topic: string }, access: RequestAccess): Denial | null =>
  check(access, 'write', 'topic', topic);

const checkProducerGroup = (request: { readonly transactionalId: string }, access: RequestAccess): Denial | null =>
  check(access, 'write', 'transactional-id', request.transactionalId);

export const QUEUE_RULES = {
  queueReceive: whole(checkRead, (denial) => ({ ...denial, messages: [] })),
  queueSettle: whole(checkRead, (denial) => ({ ...denial, results: [] })),
  queuePeek: whole(checkRead, (denial) => ({ ...denial, messages: [] })),
  messageGet: whole(checkRead, (denial) => ({ ...denial, topicId: ZERO_UUID, messages: [] })),
  /** A list leaves out the topics and groups that the caller may not describe. */
  queueDescribe: whole(
    ({ topic }, access) => (topic === null ? null : check(access, 'describe', 'topic', topic)),
    (denial) => ({ ...denial, topics: [] }),
  ),
  queueControl: whole(checkControl, (denial) => denial),
  /** The service also requires write on the origin of each message. */
  queueRedrive: whole(checkTopic, (denial) => denial),
  queueHistory: whole(checkRead, (denial) => ({ ...denial, messages: [] })),
  queueReplay: whole(
    (request, access) =>
      checkRead(request, access) ?? (request.dryRun ? null : check(access, 'write', 'topic', request.topic)),
    (denial) => denial,
  ),
  queueEraseHistory: whole(
    (request, access) => checkControl({ ...request, action: 'purge' }, access),
    (denial) => denial,
  ),
  messageFind: whole(checkTopic, (denial) => ({ ...denial, messages: [] })),
  messageTrace: whole(checkTopic, (denial) => ({ ...denial, events: [] })),
  queueDuplicates: whole(
    ({ topic }, access) => check(access, 'write', 'topic', topic),
    (denial) => ({ ...denial, duplicates: [] }),
  ),
  queueFindJob: whole(checkTopic, (denial) => denial),
  halfPrepare: whole(
    (request, access) => checkProducerGroup(request, access) ?? check(access, 'write', 'topic', request.topic),
    (denial) => denial,
  ),
  halfDecide: whole(checkProducerGroup, (denial) => denial),
  halfCheckBacks: whole(checkProducerGroup, (denial) => ({ ...denial, messages: [] })),
  scheduleSet: whole(checkWrite, (denial) => ({ ...denial, schedules: [] })),
  scheduleDelete: whole(checkWrite, (denial) => denial),
  /** The messages are left out unless the caller may read the topic. */
  scheduleList: whole(
    ({ topic }, access) => check(access, 'describe', 'topic', topic),
    (denial) => ({ ...denial, schedules: [] }),
  ),
} satisfies Partial<Rules>;
