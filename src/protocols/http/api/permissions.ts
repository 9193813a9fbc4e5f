/** Tells in advance whether the caller's ACLs allow an action. Nothing here is audited, or enforces anything. */
import { OPERATIONS } from '../../../queue/operations/index.ts';
import type { OperationName } from '../../../queue/operations/index.ts';
import { RequestAccess } from '../../../security/index.ts';
import type { ApiCall } from './endpoint.ts';
import { ABILITIES } from './schemas/index.ts';

type Ability = (typeof ABILITIES)[number];

const accessOf = ({ node, caller }: ApiCall): RequestAccess => new RequestAccess(node.security.authorizer, caller, '');

/** @param group empty for a queue */
export function mayOperate(call: ApiCall, name: OperationName, topic: string, group: string): boolean {
  const { permission } = OPERATIONS[name];
  const access = permission.withoutVhostGrants === true ? accessOf(call).withoutVhostGrants() : accessOf(call);
  if (group === '' || permission.group === undefined) return access.allows(permission.topic, 'topic', topic);
  return (
    access.allows(permission.topicWithGroup ?? permission.topic, 'topic', topic) &&
    access.allows(permission.group, 'group', group)
  );
}

/** An empty topic or group stands for none. */
export function abilitiesOf(call: ApiCall, topic: string, group: string): readonly Ability[] {
  const access = accessOf(call);
  const onTopic = (action: Parameters<RequestAccess['allows']>[0]): boolean =>
    topic !== '' && access.allows(action, 'topic', topic);
  const onGroup = (action: Parameters<RequestAccess['allows']>[0]): boolean =>
    group !== '' && access.allows(action, 'group', group);
  const operates = (name: OperationName): boolean => topic !== '' && mayOperate(call, name, topic, group);
  const onAnyTopic = (['create', 'write', 'alter', 'delete'] as const).some((each) => access.allowsAny(each, 'topic'));
  const configures = onTopic('read') && onGroup('read') && onGroup('alter-configs');
  const allowed: Readonly<Record<Ability, boolean>> = {
    administer: access.allows('alter', 'cluster'),
    'set-quotas': access.allows('alter-configs', 'cluster'),
    'export-definitions': access.allows('describe', 'cluster') && access.allows('describe-configs', 'cluster'),
    'import-definitions': access.allows('describe', 'cluster'),
    'change-routing': access.allows('describe', 'cluster') && (onAnyTopic || access.allows('create', 'cluster')),
    'create-topics': access.allows('create', 'cluster') || access.allowsAny('create', 'topic'),
    produce: onTopic('write'),
    'add-partitions': onTopic('alter'),
    configure: group === '' ? onTopic('alter-configs') : configures,
    'delete-topic': onTopic('delete'),
    'reset-offsets': onGroup('read'),
    'delete-group': onGroup('delete'),
    subscribe: onTopic('read') && access.allowsAny('read', 'group'),
    unsubscribe: group !== '' && operates('unsubscribe'),
    purge: operates('purge'),
    cancel: operates('cancel'),
    kick: operates('kick'),
    retry: operates('retryJobs') && onTopic('write'),
    remove: operates('removeJobs'),
    redrive: operates('redrive'),
    replay: operates('replay') && onTopic('write'),
    erase: operates('eraseHistory'),
    schedule: operates('setSchedule'),
  };
  return ABILITIES.filter((each) => allowed[each]);
}
