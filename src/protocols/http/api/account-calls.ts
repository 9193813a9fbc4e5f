/** Changes RabbitMQ's users and permissions as the HTTP caller. The definitions import and the management API share it. */
import { Buffer } from 'node:buffer';
import { millis } from '../../../../raft/index.ts';
import { invalidAccountChange, noAnswer } from '../../../cluster/controller/index.ts';
import type { AccountChange } from '../../../cluster/controller/index.ts';
import {
  findPermission,
  HASH_ALGORITHMS,
  hasUser,
  SCRAM_ITERATIONS,
  SCRAM_MECHANISMS,
} from '../../../cluster/metadata/index.ts';
import type { PasswordHash, PermissionPatterns, SecurityImage } from '../../../cluster/metadata/index.ts';
import { CLUSTER_RESOURCE, credentialOf, saltPassword } from '../../../security/index.ts';
import type { SaltedPassword } from '../../../security/index.ts';
import { ApiError } from './api-error.ts';
import { WRITE_TIMEOUT_MS } from './caller-clients.ts';
import type { ApiCall } from './endpoint.ts';
import { requestName } from './queue-calls.ts';

type Fields = Readonly<Record<string, unknown>>;

/** It has a password, a hash or neither. */
export interface RabbitUser {
  readonly name: string;
  readonly tags: readonly string[];
  readonly password: string | null;
  readonly passwordHash: PasswordHash | null;
}

export const PATTERN_FIELDS = ['configure', 'write', 'read'] as const;
export const USER_FIELDS = ['name', 'tags', 'administrator', 'password', 'password_hash', 'hashing_algorithm'];
export const NO_TOPIC_PERMISSIONS = 'use ACLs on exchange:EXCHANGE:KEY instead';
export const TAGS_EFFECT = 'tags grant nothing; allow administration with ACLs on the cluster';

const PASSWORD_BYTES_MAX = 4096;
const BATCH_CHANGES = 100;
/** Short, because a later change may have replaced this one. */
const APPLY_TIMEOUT_MS = 2000;

function invalidPassword(password: string): string | null {
  return Buffer.byteLength(password) > PASSWORD_BYTES_MAX || /[\0\r\n]/.test(password)
    ? `password: expected one line of at most ${PASSWORD_BYTES_MAX} bytes`
    : null;
}

/** One for each SCRAM mechanism. */
export async function saltedPasswords({ node }: ApiCall, password: string): Promise<readonly SaltedPassword[]> {
  const invalid = invalidPassword(password);
  if (invalid !== null) throw new ApiError(400, invalid);
  const salted = [];
  // One at a time: PBKDF2 shares its thread pool with disk writes.
  for (const mechanism of SCRAM_MECHANISMS)
    salted.push(await saltPassword(node.security.crypto, mechanism, password, SCRAM_ITERATIONS.min));
  return salted;
}

export function algorithmName(algorithm: PasswordHash['algorithm']): string {
  return `rabbit_password_hashing_${algorithm}`;
}

function readTags({ tags, administrator }: Fields): readonly string[] | null {
  const given =
    typeof tags === 'string' ? tags.split(',') : (tags ?? (administrator === true ? ['administrator'] : []));
  if (!Array.isArray(given) || !given.every((tag) => typeof tag === 'string')) return null;
  return given.map((tag) => tag.trim()).filter((tag) => tag !== '');
}

/** A string is the fault, which never repeats a password or a hash. */
export function readUser(name: string, fields: Fields): RabbitUser | string {
  const [password, saltedHash] = [fields['password'] ?? '', fields['password_hash'] ?? ''];
  const tags = readTags(fields);
  if (tags === null) return 'tags must be a list of strings, or one string with commas';
  if (typeof password !== 'string' || typeof saltedHash !== 'string')
    return 'password and password_hash must be strings';
  if (password !== '' && saltedHash !== '') return 'both_password_and_password_hash_are_provided';
  const named = fields['hashing_algorithm'] || algorithmName('sha256');
  const algorithm = HASH_ALGORITHMS.find((each) => algorithmName(each) === named);
  if (saltedHash !== '' && algorithm === undefined)
    return `hashing_algorithm must be ${HASH_ALGORITHMS.map(algorithmName).join(' or ')}; for MD5, set a new password`;
  const passwordHash = saltedHash === '' || algorithm === undefined ? null : { algorithm, saltedHash };
  const change = { kind: 'put-user', user: name, tags, passwordHash, credentials: null, ifMissing: false } as const;
  return (
    invalidPassword(password) ??
    invalidAccountChange(change) ?? { name, tags, password: password || null, passwordHash }
  );
}

/** Whether the stored user already has this password or hash, or has none either. */
export async function hasSecret({ node }: ApiCall, { name, password, passwordHash }: RabbitUser): Promise<boolean> {
  if (password !== null) return (await node.security.users.checkPassword(name, password)).kind === 'authenticated';
  const { users, accounts } = node.image().security;
  return !users.has(name) && accounts.get(name)?.passwordHash?.saltedHash === passwordHash?.saltedHash;
}

export function isSamePermission(left: PermissionPatterns | undefined, right: PermissionPatterns | null): boolean {
  return PATTERN_FIELDS.every((field) => left?.[field] === right?.[field]);
}

/** Why the permission would not limit its user as it did in RabbitMQ, or null. */
export function invalidPermission(
  { node }: ApiCall,
  user: string,
  vhost: string,
  patterns: PermissionPatterns,
): string | null {
  const { authorizer, allowIfNoAcl } = node.security.settings;
  if (!authorizer) return 'this cluster runs without authorizer=true, so no permission would be enforced';
  if (allowIfNoAcl) return 'with allow.everyone.if.no.acl.found=true, the user would reach more than this permission';
  return invalidAccountChange({ kind: 'set-permission', user, vhost, patterns });
}

function isApplied(security: SecurityImage, change: AccountChange): boolean {
  const { user } = change;
  if (change.kind === 'delete-user') return !hasUser(security, user);
  if (change.kind === 'set-permission')
    return isSamePermission(findPermission(security, user, change.vhost), change.patterns);
  const { tags, passwordHash, credentials } = change;
  return (
    JSON.stringify(security.accounts.get(user)) === JSON.stringify({ tags, passwordHash }) &&
    (credentials === null || security.users.get(user)?.[0]?.storedKey === credentials[0]?.storedKey)
  );
}

function describeChange(change: AccountChange): string {
  if (change.kind !== 'set-permission') return `${change.kind === 'put-user' ? 'set' : 'delete'} user ${change.user}`;
  return `permission of ${change.user} in vhost ${change.vhost}: ${JSON.stringify(change.patterns)}`;
}

/** Whether the user or permission existed before, or why it was not changed. */
export type ChangeResult = boolean | ApiError;

async function submit(call: ApiCall, changes: readonly AccountChange[]): Promise<readonly ChangeResult[]> {
  const { node, caller } = call;
  const outcome = await node.commands().submit({ kind: 'change-accounts', changes }, millis(WRITE_TIMEOUT_MS));
  const audit = (change: AccountChange, result: string): void =>
    node.security.audit.change(caller, requestName(call), { target: describeChange(change), result });
  if (outcome.kind !== 'answer') {
    for (const change of changes) audit(change, outcome.kind);
    return changes.map(() => new ApiError(503, noAnswer(outcome).message));
  }
  const [results, made]: [ChangeResult[], AccountChange[]] = [[], []];
  for (const [at, change] of changes.entries()) {
    const answer = outcome.answer[at];
    if (answer === undefined) break;
    audit(change, answer.kind);
    results.push(answer.kind === 'refused' ? new ApiError(400, answer.refusal.message) : answer.value);
    if (answer.kind !== 'refused' && !(answer.value && change.kind === 'put-user' && change.ifMissing))
      made.push(change);
  }
  await node.untilApplied(({ security }) => made.every((change) => isApplied(security, change)), APPLY_TIMEOUT_MS);
  return results;
}

/** For changes that do not depend on each other. They go in batches, because each batch copies the users or ACLs on every node. */
export async function changeAccounts(
  call: ApiCall,
  changes: readonly AccountChange[],
): Promise<readonly ChangeResult[]> {
  const { node, caller } = call;
  if (!node.security.authorizer.authorize(caller, 'alter', 'cluster', CLUSTER_RESOURCE, requestName(call)))
    throw new ApiError(403, `access denied: ${caller.principal} needs alter on the cluster`);
  for (const change of changes) {
    const invalid =
      change.kind === 'set-permission' && change.patterns !== null
        ? invalidPermission(call, change.user, change.vhost, change.patterns)
        : invalidAccountChange(change);
    if (invalid !== null) throw new ApiError(400, invalid);
  }
  const results: ChangeResult[] = [];
  while (results.length < changes.length)
    results.push(...(await submit(call, changes.slice(results.length, results.length + BATCH_CHANGES))));
  return results;
}

/** Resolves to whether the user or permission existed before. */
export async function changeAccount(call: ApiCall, change: AccountChange): Promise<boolean> {
  const [result] = await changeAccounts(call, [change]);
  if (result instanceof ApiError) throw result;
  return result === true;
}

/** An unchanged password keeps its credentials, and so the user's connections. */
export async function userChange(call: ApiCall, user: RabbitUser, ifMissing: boolean): Promise<AccountChange> {
  const { name, tags, password, passwordHash } = user;
  const { crypto } = call.node.security;
  const isKept = password !== null && call.node.image().security.users.has(name) && (await hasSecret(call, user));
  const salted = password === null || isKept ? [] : await saltedPasswords(call, password);
  const credentials = isKept ? null : salted.map((each) => credentialOf(crypto, each));
  return { kind: 'put-user', user: name, tags, passwordHash, credentials, ifMissing };
}
