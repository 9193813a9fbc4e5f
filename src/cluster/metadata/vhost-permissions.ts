/**
 * RabbitMQ's permissions as ACLs on the topic resources `vhost:VHOST:NAME`, which no real topic can have.
 *
 * Prefixes of stored names would not do: in `/`, the prefix `q` also covers every other virtual host. The ACLs alone decide access.
 * A permission's patterns are stored only so that they read back as they were written.
 */
import { aclKey, invalidAcl, VHOST_RESOURCE } from './acl.ts';
import type { Acl, Operation } from './acl.ts';
import { namesOfPattern, patternOfNames } from './name-pattern.ts';
import { permissionKey } from './security-image.ts';
import type { PermissionPatterns, SecurityImage, VhostPermission } from './security-image.ts';

const OPERATIONS: Readonly<Record<keyof PermissionPatterns, readonly Operation[]>> = {
  configure: ['create', 'delete'],
  write: ['write'],
  read: ['read'],
};
const FIELDS = ['configure', 'write', 'read'] as const;
const RESOURCE = new RegExp(`^${VHOST_RESOURCE}([^:]*):`);

export function vhostResource(vhost: string, name: string): string {
  return `${VHOST_RESOURCE}${vhost.replaceAll('%', '%25').replaceAll(':', '%3A')}:${name}`;
}

/** Whose permission the ACL is part of, if any. */
export function ownerOfAcl(acl: Acl): Pick<VhostPermission, 'user' | 'vhost'> | null {
  const isGrant = acl.resourceType === 'topic' && acl.permission === 'allow' && acl.principal.startsWith('User:');
  const vhost = isGrant ? RESOURCE.exec(acl.name)?.[1] : undefined;
  if (vhost === undefined) return null;
  return { user: acl.principal.slice('User:'.length), vhost: vhost.replaceAll('%3A', ':').replaceAll('%25', '%') };
}

/** A string names the pattern that ACLs cannot express. */
export function aclsOfPermission({ user, vhost, ...patterns }: VhostPermission): readonly Acl[] | string {
  const grant = { resourceType: 'topic', principal: `User:${user}`, host: '*', permission: 'allow' } as const;
  const acls: Acl[] = [];
  for (const field of FIELDS) {
    const matches = namesOfPattern(patterns[field]);
    if (typeof matches === 'string')
      return `ACLs cannot express the ${field} pattern '${patterns[field].slice(0, 200)}': ${matches}`;
    for (const { name, pattern } of matches)
      for (const operation of OPERATIONS[field])
        acls.push({ ...grant, name: vhostResource(vhost, name), pattern, operation });
  }
  return acls.map(invalidAcl).find((fault) => fault !== null) ?? acls;
}

interface Granted {
  readonly user: string;
  readonly vhost: string;
  readonly acls: Acl[];
}

const GRANTS = new WeakMap<SecurityImage['acls'], ReadonlyMap<string, Granted>>();

/** The ACLs on virtual hosts, by {@link permissionKey}. */
export function vhostGrants({ acls }: SecurityImage): ReadonlyMap<string, Granted> {
  const known = GRANTS.get(acls);
  if (known !== undefined) return known;
  const grants = new Map<string, Granted>();
  for (const acl of acls.values()) {
    const owner = ownerOfAcl(acl);
    if (owner === null) continue;
    const granted = grants.get(permissionKey(owner)) ?? { ...owner, acls: [] };
    granted.acls.push(acl);
    grants.set(permissionKey(owner), granted);
  }
  GRANTS.set(acls, grants);
  return grants;
}

/** As it was written. If its ACLs have been changed since, the patterns are made from them, so that a tool sees the drift. */
export function findPermission(security: SecurityImage, user: string, vhost: string): VhostPermission | undefined {
  const key = permissionKey({ user, vhost });
  const [written, acls = []] = [security.permissions.get(key), vhostGrants(security).get(key)?.acls];
  const expected = written && aclsOfPermission(written);
  const isIntact =
    typeof expected === 'object' &&
    expected.length === acls.length &&
    expected.every((acl) => security.acls.has(aclKey(acl)));
  if (isIntact) return written;
  if (acls.length === 0) return undefined;
  const patternOf = (field: keyof PermissionPatterns): string =>
    patternOfNames(
      acls
        .filter(({ operation }) => operation === 'all' || OPERATIONS[field].includes(operation))
        .map(({ name, pattern }) => ({ name: name.replace(RESOURCE, ''), pattern })),
    );
  return { user, vhost, configure: patternOf('configure'), write: patternOf('write'), read: patternOf('read') };
}

/** Sorted by user and virtual host. */
export function listPermissions(security: SecurityImage): readonly VhostPermission[] {
  return [...new Map<string, Granted | VhostPermission>([...security.permissions, ...vhostGrants(security)])]
    .sort(([left], [right]) => (left < right ? -1 : 1))
    .flatMap(([, { user, vhost }]) => findPermission(security, user, vhost) ?? []);
}
