/** Users, ACLs and quotas in the metadata image, and the records that change them. */
import type { HashName } from '../../platform/ports/index.ts';
import { aclKey } from './acl.ts';
import type { Acl } from './acl.ts';
import { PersistentMap } from './persistent-map.ts';

/** The index plus 1 is the code in the Kafka protocol. */
export const SCRAM_MECHANISMS = ['SCRAM-SHA-256', 'SCRAM-SHA-512'] as const;
export const SCRAM_ITERATIONS = { min: 4096, max: 16384 } as const;
export type ScramMechanism = (typeof SCRAM_MECHANISMS)[number];

/** What a server keeps of a password (RFC 5802). Salt and keys are in base64. */
export interface ScramCredential {
  readonly mechanism: ScramMechanism;
  readonly iterations: number;
  readonly salt: string;
  readonly storedKey: string;
  readonly serverKey: string;
}

export const HASH_ALGORITHMS = ['sha256', 'sha512'] as const;
export const HASH_SALT_BYTES = 4;

/** RabbitMQ's form of a password. No SCRAM key can be derived from it. */
export interface PasswordHash {
  readonly algorithm: HashName;
  /** The base64 of the salt, followed by the hash of the salt and the password. */
  readonly saltedHash: string;
}

/** What a user has from RabbitMQ. The user need not have a SCRAM credential, or any password. */
export interface Account {
  /** They grant nothing. */
  readonly tags: readonly string[];
  readonly passwordHash: PasswordHash | null;
}

export interface PermissionPatterns {
  readonly configure: string;
  readonly write: string;
  readonly read: string;
}

export interface VhostPermission extends PermissionPatterns {
  readonly user: string;
  readonly vhost: string;
}

export const QUOTA_NAMES = [
  'producer_byte_rate',
  'consumer_byte_rate',
  'request_rate',
  'request_percentage',
  'connection_creation_rate',
] as const;
export type QuotaName = (typeof QUOTA_NAMES)[number];

export const QUOTA_ENTITY_TYPES = ['user', 'client-id', 'ip'] as const;
/** Whom a quota applies to. A null name is the default for its type. */
export type QuotaEntity = readonly {
  readonly type: (typeof QUOTA_ENTITY_TYPES)[number];
  readonly name: string | null;
}[];

export interface QuotaEntry {
  readonly entity: QuotaEntity;
  /** By Kafka's names, such as `producer_byte_rate`. */
  readonly values: Readonly<Record<string, number>>;
}

/** A map keeps its identity until its contents change, so it can be a cache key. */
export interface SecurityImage {
  /** One credential for each mechanism that the user has. */
  readonly users: ReadonlyMap<string, readonly ScramCredential[]>;
  readonly accounts: ReadonlyMap<string, Account>;
  /** By {@link permissionKey}. Read them through `findPermission`. */
  readonly permissions: ReadonlyMap<string, VhostPermission>;
  /** By {@link aclKey}. */
  readonly acls: ReadonlyMap<string, Acl>;
  /** By {@link quotaKey}. */
  readonly quotas: ReadonlyMap<string, QuotaEntry>;
  /** Names that `bootstrap.user` has had. They are not created a second time. */
  readonly bootstrapped: readonly string[];
  /** Secret from which all nodes derive the same salt for an unknown user. Taken from the first credential. */
  readonly decoySeed: string;
  /** The length of all entries as JSON, for the memory limit. */
  readonly characters: number;
}

export type SecurityRecord =
  /** Replaces the user's credentials. None: the user is deleted. */
  | { readonly kind: 'user-set'; readonly name: string; readonly credentials: readonly ScramCredential[] }
  | { readonly kind: 'user-bootstrapped'; readonly name: string }
  | { readonly kind: 'account-set'; readonly name: string; readonly account: Account | null }
  | {
      readonly kind: 'permission-set';
      readonly user: string;
      readonly vhost: string;
      readonly patterns: PermissionPatterns | null;
    }
  | { readonly kind: 'acl-added'; readonly acl: Acl }
  | { readonly kind: 'acl-removed'; readonly acl: Acl }
  /** Replaces the entity's values. None: the entry is deleted. */
  | ({ readonly kind: 'quota-set' } & QuotaEntry);

/** 120 bits of base64. */
const DECOY_SEED_LENGTH = 20;

export function emptySecurity(): SecurityImage {
  return {
    users: new Map(),
    accounts: new Map(),
    permissions: new Map(),
    acls: PersistentMap.from(),
    quotas: new Map(),
    bootstrapped: [],
    decoySeed: '',
    characters: 0,
  };
}

export function hasUser({ users, accounts }: SecurityImage, name: string): boolean {
  return users.has(name) || accounts.has(name);
}

/** Sorted. */
export function userNames({ users, accounts }: SecurityImage): readonly string[] {
  return [...new Set([...users.keys(), ...accounts.keys()])].sort();
}

export function permissionKey({ user, vhost }: Pick<VhostPermission, 'user' | 'vhost'>): string {
  return JSON.stringify([user, vhost]);
}

/** Independent of the order of the entity's parts. */
export function quotaKey(entity: QuotaEntity): string {
  return entity
    .map(({ type, name }) => `${type}=${JSON.stringify(name)}`)
    .sort()
    .join(',');
}

export function applySecurity(base: SecurityImage, records: readonly SecurityRecord[]): SecurityImage {
  if (records.length === 0) return base;
  let users: Map<string, readonly ScramCredential[]> | undefined;
  let accounts: Map<string, Account> | undefined;
  let permissions: Map<string, VhostPermission> | undefined;
  let acls: PersistentMap<Acl> | undefined;
  let quotas: Map<string, QuotaEntry> | undefined;
  let { bootstrapped, decoySeed, characters } = base;
  for (const record of records) {
    switch (record.kind) {
      case 'user-set':
        users ??= new Map(base.users);
        characters += setOrDelete(users, record.name, record.credentials.length > 0 ? record.credentials : null);
        decoySeed ||= record.credentials[0]?.serverKey.slice(0, DECOY_SEED_LENGTH) ?? '';
        break;
      case 'user-bootstrapped':
        bootstrapped = [...bootstrapped, record.name];
        break;
      case 'account-set':
        accounts ??= new Map(base.accounts);
        characters += setOrDelete(accounts, record.name, record.account);
        break;
      case 'permission-set': {
        const { user, vhost, patterns } = record;
        permissions ??= new Map(base.permissions);
        characters += setOrDelete(permissions, permissionKey(record), patterns && { user, vhost, ...patterns });
        break;
      }
      case 'acl-added':
      case 'acl-removed':
        acls ??= PersistentMap.from(base.acls);
        characters +=
          lengthOf('', record.kind === 'acl-added' ? record.acl : null) - lengthOf('', acls.get(aclKey(record.acl)));
        acls =
          record.kind === 'acl-added' ? acls.with(aclKey(record.acl), record.acl) : acls.without(aclKey(record.acl));
        break;
      case 'quota-set': {
        const { entity, values } = record;
        quotas ??= new Map(base.quotas);
        characters += setOrDelete(quotas, quotaKey(entity), Object.keys(values).length > 0 ? { entity, values } : null);
      }
    }
  }
  return {
    users: users ?? base.users,
    accounts: accounts ?? base.accounts,
    permissions: permissions ?? base.permissions,
    acls: acls ?? base.acls,
    quotas: quotas ?? base.quotas,
    bootstrapped,
    decoySeed,
    characters,
  };
}

function lengthOf(key: string, value: unknown): number {
  return value == null ? 0 : key.length + JSON.stringify(value).length;
}

/** Returns the change in characters. */
function setOrDelete<Value>(map: Map<string, Value>, key: string, value: Value | null): number {
  const change = lengthOf(key, value) - lengthOf(key, map.get(key));
  if (value === null) map.delete(key);
  else map.set(key, value);
  return change;
}
