/** What stops when a user is deleted or ACLs change: the schedules of their authors, and the use of what was open to all. */
import { aclKey, queueMode } from '../../../../cluster/metadata/index.ts';
import type { Acl } from '../../../../cluster/metadata/index.ts';
import type { ScheduleAuthor } from '../../../../message/index.ts';
import { Authorizer, RequestAccess } from '../../../../security/index.ts';
import { valueOf } from '../queue-calls.ts';
import { counted, HIDDEN_QUEUE } from './effects.ts';
import type { Effects } from './effects.ts';

async function stoppedSchedules(
  effects: Effects,
  concerns: (topic: string) => boolean,
  stops: (author: ScheduleAuthor, topic: string) => boolean,
): Promise<void> {
  const { node } = effects.call;
  const queues = [...node.image().topicsByName.values()].filter(
    (topic) => queueMode(topic) !== null && !topic.internal && topic.importing === undefined && concerns(topic.name),
  );
  let hidden = 0;
  await effects.each('queue', queues, ({ name: topic }) =>
    effects.part(`the schedules of ${effects.label(topic)}`, topic, async () => {
      for (const { name, author } of valueOf(await node.operations.internal.run('listSchedules', { topic }))) {
        if (author === undefined || !stops(author, topic)) continue;
        const text = `stops schedule ${name} of ${effects.label(topic)}, because ${author.principal} set it`;
        if (effects.mayDescribe(topic))
          effects.indirect('stops', topic, 1, `${text}; set it again as a user who may send`);
        else hidden += 1;
      }
    }),
  );
  if (hidden > 0) effects.indirect('stops', null, hidden, `stops ${counted(hidden, 'schedule')} of ${HIDDEN_QUEUE}`);
}

export function userEffects(effects: Effects, user: string): Promise<void> {
  return stoppedSchedules(
    effects,
    () => true,
    ({ isStoredUser, principal }) => isStoredUser && principal === `User:${user}`,
  );
}

/** With `allow.everyone.if.no.acl.found`, the first ACL of a resource takes it away from all others. */
function noteClosed(effects: Effects, added: readonly Acl[], before: Authorizer, after: Authorizer): void {
  const stranger = { principal: 'User:', host: '' } as const;
  const texts = added.flatMap(({ resourceType, name, pattern }) => {
    const [was, is] = [before, after].map((each) => each.explain(stranger, 'describe', resourceType, name));
    if (was?.allowed !== true || typeof was.by !== 'string' || is?.allowed !== false) return [];
    const resource =
      resourceType === 'cluster' ? 'the cluster' : `${resourceType} ${name}${pattern === 'prefixed' ? '*' : ''}`;
    return `stops all users without an ACL from using ${resource}, which was open to everyone`;
  });
  for (const text of new Set(texts)) effects.indirect('stops', null, null, text);
}

/** An added ACL can stop a schedule too: a deny, or the first ACL of a topic that was open to everyone. */
export function aclEffects(effects: Effects, added: readonly Acl[], removed: readonly Acl[]): Promise<void> {
  const { node } = effects.call;
  const before = node.image().security.acls;
  const after = new Map([...before, ...added.map((acl) => [aclKey(acl), acl] as const)]);
  for (const acl of removed) after.delete(aclKey(acl));
  const authorizerOf = (acls: ReadonlyMap<string, Acl>): Authorizer =>
    new Authorizer(node.security.settings, () => acls, null);
  const [current, changed] = [authorizerOf(before), authorizerOf(after)];
  const maySend = (authorizer: Authorizer, author: ScheduleAuthor, topic: string): boolean =>
    new RequestAccess(authorizer, author, '').withoutVhostGrants().allows('write', 'topic', topic);
  noteClosed(effects, added, current, changed);
  const onTopics = [...added, ...removed].filter(({ resourceType }) => resourceType === 'topic');
  const names = new Set(onTopics.map(({ name }) => name));
  const isWide = names.has('*') || onTopics.some(({ pattern }) => pattern === 'prefixed');
  return stoppedSchedules(
    effects,
    (topic) => isWide || names.has(topic),
    (author, topic) => maySend(current, author, topic) && !maySend(changed, author, topic),
  );
}
