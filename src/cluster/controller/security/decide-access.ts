/** Validates changes of users and ACLs and turns them into metadata records. */
import {
  ACL_OPERATIONS,
  aclKey,
  invalidAcl,
  invalidKeyAcl,
  matchesFilter,
  PATTERN_TYPES,
  PERMISSIONS,
  RESOURCE_TYPES,
  SCRAM_ITERATIONS,
  SCRAM_MECHANISMS,
  SECURITY_NAME_MAX,
  unmatchedPrincipal,
} from '../../metadata/index.ts';
import type { Acl, AclFilter, MetadataImage, ScramCredential, ScramMechanism } from '../../metadata/index.ts';
import { credentialShape, permissionRemovals } from './decide-accounts.ts';
import { decideItems, refused, SECURITY_ENTRIES_MAX } from '../commands/decide-items.ts';
import type { Decision } from '../commands/decision.ts';
import type { AdminEntry, Fields } from '../commands/entry.ts';
import { done } from '../commands/refusal.ts';
import type { ItemResult } from '../commands/refusal.ts';
import * as is from '../commands/shapes.ts';
import { withinSecurityLimit } from './security-room.ts';

/** Filters times ACLs in one request: bounds the time that the controller spends on it. */
const COMPARISONS_MAX = 10_000_000;

export interface CreateAcls {
  readonly kind: 'create-acls';
  readonly acls: readonly Acl[];
}

function aclFields(): Fields<Acl> {
  return {
    resourceType: is.oneOf(...RESOURCE_TYPES),
    name: is.text,
    pattern: is.oneOf(...PATTERN_TYPES),
    principal: is.text,
    host: is.text,
    operation: is.oneOf(...ACL_OPERATIONS),
    permission: is.oneOf(...PERMISSIONS),
  };
}

export const CREATE_ACLS: AdminEntry<CreateAcls, readonly ItemResult[]> = {
  sender: 'admin',
  fields: () => ({ acls: is.list(is.object(aclFields())) }),
  decide: (image, command) => withinSecurityLimit(image, decideCreateAcls(image, command, true)),
};

/** @param checksNames false for a restore, which keeps what the backup has */
export function decideCreateAcls(
  image: MetadataImage,
  command: CreateAcls,
  checksNames = false,
): Decision<readonly ItemResult[]> {
  const { acls } = image.security;
  return decideItems(command.acls, (acl, records) => {
    const invalid = invalidAcl(acl);
    if (invalid !== null) return refused('invalid-request', invalid);
    if (acls.has(aclKey(acl))) return done(null);
    const ineffective = invalidKeyAcl(acl) ?? (checksNames ? unmatchedPrincipal(image.security, acl.principal) : null);
    if (ineffective !== null) return refused('invalid-request', ineffective);
    if (acls.size + records.length >= SECURITY_ENTRIES_MAX)
      return refused('invalid-request', `the cluster has reached its limit of ${SECURITY_ENTRIES_MAX} ACLs`);
    records.push({ kind: 'acl-added', acl });
    return done(null);
  });
}

export interface DeleteAcls {
  readonly kind: 'delete-acls';
  readonly filters: readonly AclFilter[];
}

/** Per filter: the ACLs that it deleted. */
type DeleteAclsAnswer = readonly ItemResult<readonly Acl[]>[];

export const DELETE_ACLS: AdminEntry<DeleteAcls, DeleteAclsAnswer> = {
  sender: 'admin',
  fields() {
    const aclFilter = is.object({
      ...Object.fromEntries(Object.entries(aclFields()).map(([field, shape]) => [field, is.nullable(shape)])),
      pattern: is.nullable(is.oneOf(...PATTERN_TYPES, 'match')),
    });
    return { filters: is.list(aclFilter) };
  },
  decide: decideDeleteAcls,
};

/** An ACL that matches several filters is reported under the first. */
export function decideDeleteAcls(image: MetadataImage, { filters }: DeleteAcls): Decision<DeleteAclsAnswer> {
  const acls = [...image.security.acls.values()];
  const filtersMax = Math.floor(COMPARISONS_MAX / acls.length);
  const removed = new Set<Acl>();
  return decideItems(filters, (filter, records) => {
    if (filters.length > filtersMax)
      return refused('invalid-request', `the request has ${filters.length} filters; send at most ${filtersMax}`);
    const matching = acls.filter((acl) => matchesFilter(acl, filter) && !removed.has(acl));
    for (const acl of matching) {
      removed.add(acl);
      records.push({ kind: 'acl-removed', acl });
    }
    return done(matching);
  });
}

export interface UserChange {
  readonly name: string;
  readonly set: readonly ScramCredential[];
  readonly remove: readonly ScramMechanism[];
}

/** It carries derived keys, never passwords. */
export interface AlterUsers {
  readonly kind: 'alter-users';
  readonly users: readonly UserChange[];
  /** Creates each user at most once in the life of the cluster, and never replaces one. */
  readonly bootstrap: boolean;
}

export const ALTER_USERS: AdminEntry<AlterUsers, readonly ItemResult[]> = {
  sender: 'admin',
  fields: () => ({
    users: is.list(
      is.object({ name: is.text, set: is.list(credentialShape()), remove: is.list(is.oneOf(...SCRAM_MECHANISMS)) }),
    ),
    bootstrap: is.flag,
  }),
  decide(image, command) {
    const decision = decideAlterUsers(image, command);
    return command.bootstrap ? decision : withinSecurityLimit(image, decision);
  },
};

export function decideAlterUsers(image: MetadataImage, command: AlterUsers): Decision<readonly ItemResult[]> {
  const { users, accounts, bootstrapped } = image.security;
  const decision = decideItems(command.users, (change, records) => {
    const { name, set, remove } = change;
    const before = users.get(name) ?? [];
    const account = accounts.get(name);
    // Kafka's request can name only SCRAM credentials, so removing any of them deletes an imported user that has none.
    const isImported = account !== undefined && before.length === 0;
    const invalid = invalidUserChange(isImported ? { ...change, remove: [] } : change, before);
    if (invalid !== null) return invalid;
    if (command.bootstrap) {
      if (bootstrapped.includes(name)) return done(null);
      records.push({ kind: 'user-bootstrapped', name });
      if (before.length > 0) return done(null);
    } else if (before.length === 0 && users.size + records.length >= SECURITY_ENTRIES_MAX)
      return refused('invalid-request', `the cluster has reached its limit of ${SECURITY_ENTRIES_MAX} users`);
    const changed = [...remove, ...set.map(({ mechanism }) => mechanism)];
    const kept = before.filter(({ mechanism }) => !changed.includes(mechanism));
    records.push({ kind: 'user-set', name, credentials: [...kept, ...set] });
    if (account !== undefined && changed.length > 0)
      records.push({
        kind: 'account-set',
        name,
        account: kept.length + set.length > 0 ? { ...account, passwordHash: null } : null,
      });
    return done(null);
  });
  const deleted = new Set(
    decision.records.flatMap((each) => (each.kind === 'user-set' && each.credentials.length === 0 ? each.name : [])),
  );
  const removals = deleted.size === 0 ? [] : permissionRemovals(image.security, ({ user }) => deleted.has(user));
  return { ...decision, records: [...decision.records, ...removals] };
}

function invalidUserChange({ name, set, remove }: UserChange, before: readonly ScramCredential[]): ItemResult | null {
  if (name.length === 0 || name.length > SECURITY_NAME_MAX)
    return refused(
      'unacceptable-credential',
      `the user name has ${name.length} characters; expected 1 to ${SECURITY_NAME_MAX}`,
    );
  const changed = [...remove, ...set.map(({ mechanism }) => mechanism)];
  if (new Set(changed).size < changed.length)
    return refused('duplicate-resource', 'the request changes one credential twice');
  const { min, max } = SCRAM_ITERATIONS;
  for (const { iterations, salt } of set) {
    if (iterations < min || iterations > max)
      return refused('unacceptable-credential', `iterations is ${iterations}; expected ${min} to ${max}`);
    if (salt.length === 0 || salt.length > SECURITY_NAME_MAX)
      return refused('unacceptable-credential', 'the salt must have 1 to 768 bytes');
  }
  const missing = remove.find((mechanism) => !before.some((credential) => credential.mechanism === mechanism));
  return missing === undefined ? null : refused('resource-not-found', `user "${name}" has no ${missing} credential`);
}
