/** Validates changes of RabbitMQ's users and permissions and turns them into records. A permission and its ACLs change in one batch. */
import { Buffer } from 'node:buffer';
import { HASH_BYTES } from '../../../platform/ports/index.ts';
import {
  aclKey,
  aclsOfPermission,
  grantedAcls,
  HASH_ALGORITHMS,
  HASH_SALT_BYTES,
  hasUser,
  ownerOfAcl,
  permissionKey,
  SCRAM_MECHANISMS,
  SECURITY_NAME_MAX,
} from '../../metadata/index.ts';
import type {
  MetadataImage,
  MetadataRecord,
  PasswordHash,
  PermissionPatterns,
  ScramCredential,
  SecurityImage,
  VhostPermission,
} from '../../metadata/index.ts';
import { refused, SECURITY_ENTRIES_MAX } from '../commands/decide-items.ts';
import type { Decision } from '../commands/decision.ts';
import type { AdminEntry } from '../commands/entry.ts';
import { done } from '../commands/refusal.ts';
import type { ItemResult } from '../commands/refusal.ts';
import * as is from '../commands/shapes.ts';
import type { Shape } from '../commands/shapes.ts';
import { withinSecurityLimit } from './security-room.ts';

type Owner = Pick<VhostPermission, 'user' | 'vhost'>;

const TAGS = { count: 32, length: 255 };
const BATCH_CHARACTERS = 512 << 10;
/** More than the entries that one change can add. */
const CHANGE_ENTRIES_MAX = 1000;
/** In ACLs, these names stand for everyone and for clients without a login. */
const RESERVED_NAMES: readonly string[] = ['*', 'ANONYMOUS'];

/** The faults that do not depend on the cluster's users and virtual hosts. An import asks before it changes anything. */
export function invalidAccountChange(change: AccountChange): string | null {
  if (change.kind === 'delete-user') return null;
  const { user } = change;
  if (user.length === 0 || user.length > SECURITY_NAME_MAX)
    return `the user name has ${user.length} characters; expected 1 to ${SECURITY_NAME_MAX}`;
  if (RESERVED_NAMES.includes(user)) return `the user name ${user} is reserved`;
  if (change.kind === 'put-user') return invalidUser(change);
  const acls = change.patterns && aclsOfPermission({ user, vhost: change.vhost, ...change.patterns });
  return typeof acls === 'string' ? acls : null;
}

function invalidUser({ tags, passwordHash }: PutUser): string | null {
  if (tags.length > TAGS.count || tags.some((tag) => tag.length > TAGS.length))
    return `a user has at most ${TAGS.count} tags of ${TAGS.length} characters`;
  if (passwordHash === null) return null;
  const { algorithm, saltedHash } = passwordHash;
  const [bytes, expected] = [Buffer.from(saltedHash, 'base64'), HASH_SALT_BYTES + HASH_BYTES[algorithm]];
  return bytes.length === expected && bytes.toString('base64') === saltedHash
    ? null
    : `password_hash must be the base64 of ${expected} bytes for ${algorithm}`;
}

/** Creates or replaces a user. */
export interface PutUser {
  readonly kind: 'put-user';
  readonly user: string;
  readonly tags: readonly string[];
  readonly passwordHash: PasswordHash | null;
  /** Null keeps the current ones. */
  readonly credentials: readonly ScramCredential[] | null;
  /** Leaves an existing user as it is. */
  readonly ifMissing: boolean;
}

/** Replaces the user's ACLs on the virtual host. Null removes them. */
export interface SetPermission {
  readonly kind: 'set-permission';
  readonly user: string;
  readonly vhost: string;
  readonly patterns: PermissionPatterns | null;
}

export type AccountChange = PutUser | SetPermission | { readonly kind: 'delete-user'; readonly user: string };

/** The changes must not depend on each other: all are judged against the same image. */
export interface ChangeAccounts {
  readonly kind: 'change-accounts';
  readonly changes: readonly AccountChange[];
}

export function credentialShape(): Shape {
  const mechanism = is.oneOf(...SCRAM_MECHANISMS);
  return is.object({ mechanism, iterations: is.whole, salt: is.text, storedKey: is.name, serverKey: is.name });
}

/** Whether each user or permission existed before. Changes beyond the end of the list did not fit, and must be sent again. */
type ChangeAccountsAnswer = readonly ItemResult<boolean>[];

export const CHANGE_ACCOUNTS: AdminEntry<ChangeAccounts, ChangeAccountsAnswer> = {
  sender: 'admin',
  fields() {
    const accountChange = is.union<AccountChange>({
      'put-user': is.object({
        user: is.text,
        tags: is.list(is.text),
        passwordHash: is.nullable(is.object({ algorithm: is.oneOf(...HASH_ALGORITHMS), saltedHash: is.text })),
        credentials: is.nullable(is.list(credentialShape())),
        ifMissing: is.flag,
      }),
      'delete-user': is.object({ user: is.text }),
      'set-permission': is.object({
        user: is.text,
        vhost: is.text,
        patterns: is.nullable(is.object({ configure: is.text, write: is.text, read: is.text })),
      }),
    });
    return { changes: is.list(accountChange) };
  },
  decide: (image, command) => withinSecurityLimit(image, decideChangeAccounts(image, command)),
};

/** Decides at least the first change. Near a limit it decides only that one, because the checks do not count the others. */
export function decideChangeAccounts(
  image: MetadataImage,
  { changes }: ChangeAccounts,
): Decision<ChangeAccountsAnswer> {
  const { users, accounts, acls, permissions } = image.security;
  const room = SECURITY_ENTRIES_MAX - Math.max(users.size, accounts.size, acls.size, permissions.size);
  const [records, answer]: [MetadataRecord[], ItemResult<boolean>[]] = [[], []];
  let characters = 0;
  for (const change of changes) {
    const decision = decideChange(image, change);
    for (const record of decision.records) records.push(record);
    answer.push(decision.answer);
    characters += JSON.stringify(decision.records).length;
    if (characters > BATCH_CHARACTERS || records.length + CHANGE_ENTRIES_MAX > room) break;
  }
  return { records, answer };
}

function decideChange(image: MetadataImage, change: AccountChange): Decision<ItemResult<boolean>> {
  const invalid = invalidAccountChange(change);
  if (invalid !== null) return refuse(refused('invalid-request', invalid));
  if (change.kind === 'put-user') return putUser(image.security, change);
  if (change.kind === 'set-permission') return setPermission(image, change);
  const { user: name } = change;
  if (!hasUser(image.security, name)) return { records: [], answer: done(false) };
  const records: MetadataRecord[] = [
    { kind: 'user-set', name, credentials: [] },
    { kind: 'account-set', name, account: null },
    ...permissionRemovals(image.security, ({ user }) => user === name),
  ];
  return { records, answer: done(true) };
}

function refuse(answer: ItemResult<never>): Decision<ItemResult<never>> {
  return { records: [], answer };
}

function putUser(security: SecurityImage, change: PutUser): Decision<ItemResult<boolean>> {
  const { user: name, tags, passwordHash, credentials } = change;
  const exists = hasUser(security, name);
  if (exists && change.ifMissing) return { records: [], answer: done(true) };
  if (!exists && Math.max(security.users.size, security.accounts.size) >= SECURITY_ENTRIES_MAX)
    return refuse(refused('invalid-request', `the cluster has reached its limit of ${SECURITY_ENTRIES_MAX} users`));
  const records: MetadataRecord[] = [{ kind: 'account-set', name, account: { tags, passwordHash } }];
  if (credentials !== null) records.push({ kind: 'user-set', name, credentials });
  return { records, answer: done(exists) };
}

function setPermission(image: MetadataImage, { user, vhost, patterns }: SetPermission): Decision<ItemResult<boolean>> {
  const { security, routing } = image;
  const key = permissionKey({ user, vhost });
  const before = grantedAcls(security, user, vhost);
  const answer = done(before.length > 0 || security.permissions.has(key));
  if (patterns === null)
    return { records: permissionRemovals(security, (owner) => owner.user === user && owner.vhost === vhost), answer };
  if (!hasUser(security, user)) return refuse(refused('resource-not-found', `user "${user}" does not exist`));
  if (!routing.vhosts.has(vhost)) return refuse(refused('resource-not-found', `vhost ${vhost} not found`));
  const acls = aclsOfPermission({ user, vhost, ...patterns });
  if (typeof acls === 'string') return refuse(refused('invalid-request', acls));
  if (
    security.acls.size - before.length + acls.length > SECURITY_ENTRIES_MAX ||
    (!security.permissions.has(key) && security.permissions.size >= SECURITY_ENTRIES_MAX)
  )
    return refuse(refused('invalid-request', `the cluster has reached its limit of ${SECURITY_ENTRIES_MAX} ACLs`));
  const kept = new Set(acls.map(aclKey));
  const records: MetadataRecord[] = [
    ...before.filter((acl) => !kept.has(aclKey(acl))).map((acl) => ({ kind: 'acl-removed', acl }) as const),
    ...acls.filter((acl) => !security.acls.has(aclKey(acl))).map((acl) => ({ kind: 'acl-added', acl }) as const),
    { kind: 'permission-set', user, vhost, patterns },
  ];
  return { records, answer };
}

/** A user or virtual host that is created again must not inherit permissions. */
export function permissionRemovals(security: SecurityImage, selects: (owner: Owner) => boolean): MetadataRecord[] {
  const acls = [...security.acls.values()].filter((acl) => {
    const owner = ownerOfAcl(acl);
    return owner !== null && selects(owner);
  });
  return [
    ...acls.map((acl) => ({ kind: 'acl-removed', acl }) as const),
    ...[...security.permissions.values()]
      .filter(selects)
      .map(({ user, vhost }) => ({ kind: 'permission-set', user, vhost, patterns: null }) as const),
  ];
}
