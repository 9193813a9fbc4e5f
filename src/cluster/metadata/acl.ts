/** Access control entries in Kafka's model: their fields, validation and filters. */

/** These lists are in the order of the Kafka protocol codes (acl-codes.ts). */
export const RESOURCE_TYPES = ['topic', 'group', 'cluster', 'transactional-id', 'delegation-token', 'user'] as const;
export const PATTERN_TYPES = ['literal', 'prefixed'] as const;
export const PERMISSIONS = ['deny', 'allow'] as const;
export const ACL_OPERATIONS = [
  'all',
  'read',
  'write',
  'create',
  'delete',
  'alter',
  'describe',
  'cluster-action',
  'describe-configs',
  'alter-configs',
  'idempotent-write',
  'create-tokens',
  'describe-tokens',
  'two-phase-commit',
] as const;

/** The name of the only resource of type `cluster`. */
export const CLUSTER_RESOURCE = 'kafka-cluster';
/** Starts the topic resources that name queues and exchanges by their virtual host (vhost-permissions.ts). */
export const VHOST_RESOURCE = 'vhost:';
/** Longest principal, user, host or resource name, in UTF-16 code units. */
export const SECURITY_NAME_MAX = 1024;

export type ResourceType = (typeof RESOURCE_TYPES)[number];
export type Operation = (typeof ACL_OPERATIONS)[number];

export interface Acl {
  readonly resourceType: ResourceType;
  /** The literal name `*` matches every resource of the type. */
  readonly name: string;
  readonly pattern: (typeof PATTERN_TYPES)[number];
  /** `User:*` matches everyone. */
  readonly principal: string;
  /** An IP address, or `*`. */
  readonly host: string;
  readonly operation: Operation;
  readonly permission: (typeof PERMISSIONS)[number];
}

/** Null matches any value. The pattern `match` selects every ACL that applies to the resource `name`. */
export type AclFilter = { readonly [Field in Exclude<keyof Acl, 'pattern'>]: Acl[Field] | null } & {
  readonly pattern: Acl['pattern'] | 'match' | null;
};

/**
 * Whether `name` may join the `existing` names of a limited resource. Anyone may fill `limit`. Beyond it, a reserve of a quarter serves
 * the names of each allow ACL that covers fewer existing ones than stay free. A wildcard never does.
 */
export function hasRoomFor(
  name: string,
  existing: readonly string[],
  limit: number,
  type: ResourceType,
  acls: ReadonlyMap<string, Acl>,
): boolean {
  const free = limit * 1.25 - existing.length;
  const isServedBy = (acl: Acl): boolean => {
    const covers = (each: string): boolean =>
      acl.pattern === 'prefixed' ? each.startsWith(acl.name) : each === acl.name && each !== '*';
    return (
      acl.permission === 'allow' && acl.resourceType === type && covers(name) && existing.filter(covers).length < free
    );
  };
  return existing.length < limit || [...acls.values()].some(isServedBy);
}

export function aclKey(acl: Acl): string {
  return JSON.stringify([
    acl.resourceType,
    acl.pattern,
    acl.name,
    acl.principal,
    acl.host,
    acl.operation,
    acl.permission,
  ]);
}

export function describeAcl({ permission, principal, operation, resourceType, pattern, name, host }: Acl): string {
  const resource = `${resourceType}${pattern === 'prefixed' ? ' prefix' : ''} ${JSON.stringify(name)}`;
  return `${permission} ${principal} ${operation} on ${resource} from ${host === '*' ? 'any host' : host}`;
}

/** Why `acl` cannot be stored, or null. */
export function invalidAcl({ resourceType, name, principal, host }: Acl): string | null {
  for (const [field, value] of Object.entries({ 'resource name': name, principal, host })) {
    if (value.length === 0 || value.length > SECURITY_NAME_MAX)
      return `the ${field} has ${value.length} characters; expected 1 to ${SECURITY_NAME_MAX}`;
  }
  if (!principal.includes(':')) return `invalid principal "${principal}": expected User:<name>`;
  if (resourceType === 'cluster' && name !== CLUSTER_RESOURCE)
    return `invalid cluster resource name "${name}": expected ${CLUSTER_RESOURCE}`;
  return null;
}

export function matchesFilter(acl: Acl, filter: AclFilter): boolean {
  return (
    (filter.resourceType ?? acl.resourceType) === acl.resourceType &&
    (filter.principal ?? acl.principal) === acl.principal &&
    (filter.host ?? acl.host) === acl.host &&
    (filter.operation ?? acl.operation) === acl.operation &&
    (filter.permission ?? acl.permission) === acl.permission &&
    matchesPattern(acl, filter)
  );
}

function matchesPattern(acl: Acl, { pattern, name }: AclFilter): boolean {
  if (pattern !== 'match') return (pattern ?? acl.pattern) === acl.pattern && (name ?? acl.name) === acl.name;
  if (name === null) return true;
  return acl.pattern === 'prefixed' ? name.startsWith(acl.name) : acl.name === name || acl.name === '*';
}
