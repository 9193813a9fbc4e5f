/**
 * Maps subjects to ACLs. `TOPIC-key` and `TOPIC-value` follow the ACLs of their topic, so that producers and consumers need no others.
 * Any other subject is the topic resource `subject:NAME`, which no real topic can have.
 */
import { invalidTopicName } from '../../cluster/metadata/index.ts';
import { isContext } from '../../cluster/metadata/schemas/index.ts';
import { CLUSTER_RESOURCE } from '../../security/index.ts';
import type { Operation, RequestAccess } from '../../security/index.ts';
import { failure } from './errors.ts';

export function resourceOf(subject: string): string {
  const topic = /^(.*)-(?:key|value)$/.exec(subject)?.[1];
  return topic !== undefined && invalidTopicName(topic) === null ? topic : `subject:${subject}`;
}

export function mayDescribe(access: RequestAccess, subject: string): boolean {
  return access.allows('describe', 'topic', resourceOf(subject));
}

/** Throws, and audits, a denial. The settings of a whole context belong to the cluster. */
export function authorize(access: RequestAccess, operation: Operation, subject: string): void {
  const [type, name] = isContext(subject)
    ? (['cluster', CLUSTER_RESOURCE] as const)
    : (['topic', resourceOf(subject)] as const);
  if (access.denies(operation, type, name))
    throw failure('denied', `access denied: ${access.user} needs ${operation} on ${type} ${JSON.stringify(name)}`);
}
