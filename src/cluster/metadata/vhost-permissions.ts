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

type Owner = Pick<VhostPermission, 'user' | 'vhost'>;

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
export function ownerOfAcl(acl: Acl): Owner | null {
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

/** It compares the principal first, because an import asks once for each permission. */
export function grantedAcls({ acls }: SecurityImage, user: string, vhost: string): readonly Acl[] {
  const [principal, granted] = [`User:${user}`, [] as Acl[]];
  for (const acl of acls.values())
    if (acl.principal === principal && ownerOfAcl(acl)?.vhost === vhost) granted.push(acl);
  return granted;
}

export function findPermission(security: SecurityImage, user: string, vhost: string): VhostPermission | undefined {
  return permissionOf(security, { user, vhost }, grantedAcls(security, user, vhost));
}

/** As it was written. If its ACLs have been changed since, the patterns are made from them, so that a tool sees the drift. */
function permissionOf(
  security: SecurityImage,
  { user, vhost }: Owner,
  acls: readonly Acl[],
): VhostPermission | undefined {
  const written = security.permissions.get(permissionKey({ user, vhost }));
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
  const groups = new Map(
    [...security.permissions].map(([key, owner]) => [key, { owner: owner as Owner, acls: [] as Acl[] }]),
  );
  for (const acl of security.acls.values()) {
    const owner = ownerOfAcl(acl);
    if (owner === null) continue;
    const group = groups.get(permissionKey(owner)) ?? { owner, acls: [] };
    group.acls.push(acl);
    groups.set(permissionKey(owner), group);
  }
  return [...groups]
    .sort(([left], [right]) => (left < right ? -1 : 1))
    .flatMap(([, { owner, acls }]) => permissionOf(security, owner, acls) ?? []);
}
