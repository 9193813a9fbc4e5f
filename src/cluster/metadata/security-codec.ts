/** Protobuf encoding of users, ACLs and quotas. A snapshot stores them as the records that recreate them. */
import { present } from '../../../raft/index.ts';
import type { flotilla } from '../../generated/metadata.js';
import { ACL_OPERATIONS, PATTERN_TYPES, PERMISSIONS, RESOURCE_TYPES } from './acl.ts';
import type { Acl } from './acl.ts';
import {
  applySecurity,
  emptySecurity,
  HASH_ALGORITHMS,
  QUOTA_ENTITY_TYPES,
  SCRAM_MECHANISMS,
} from './security-image.ts';
import type { Account, ScramCredential, SecurityImage, SecurityRecord } from './security-image.ts';

type SecurityMessage = flotilla.metadata.SecurityRecord.$Properties;
type StateMessage = flotilla.metadata.SecurityState.$Properties;

export function writeSecurityRecord(record: SecurityRecord): SecurityMessage {
  switch (record.kind) {
    case 'user-set':
      return { userSet: { name: record.name, credentials: [...record.credentials] } };
    case 'user-bootstrapped':
      return { userBootstrapped: { name: record.name } };
    case 'account-set': {
      const { name, account } = record;
      return { accountSet: { name, account: account && { ...account, tags: [...account.tags] } } };
    }
    case 'permission-set':
      return { permissionSet: { user: record.user, vhost: record.vhost, patterns: record.patterns } };
    case 'acl-added':
      return { aclAdded: record.acl };
    case 'acl-removed':
      return { aclRemoved: record.acl };
    case 'quota-set':
      return {
        quotaSet: {
          entity: record.entity.map(({ type, name }) => ({ type, name, isDefault: name === null })),
          values: Object.entries(record.values).map(([key, value]) => ({ key, value })),
        },
      };
  }
}

/** Throws for a record or value that this version does not know. */
export function readSecurityRecord(message: SecurityMessage): SecurityRecord {
  const { userSet, userBootstrapped, accountSet, permissionSet, aclAdded, aclRemoved } = message;
  if (userSet)
    return { kind: 'user-set', name: userSet.name ?? '', credentials: (userSet.credentials ?? []).map(readCredential) };
  if (userBootstrapped) return { kind: 'user-bootstrapped', name: userBootstrapped.name ?? '' };
  if (accountSet) return { kind: 'account-set', name: accountSet.name ?? '', account: readAccount(accountSet.account) };
  if (permissionSet) {
    const { user, vhost, patterns: given } = permissionSet;
    const patterns = given
      ? { configure: given.configure ?? '', write: given.write ?? '', read: given.read ?? '' }
      : null;
    return { kind: 'permission-set', user: user ?? '', vhost: vhost ?? '', patterns };
  }
  if (aclAdded) return { kind: 'acl-added', acl: readAcl(aclAdded) };
  if (aclRemoved) return { kind: 'acl-removed', acl: readAcl(aclRemoved) };
  const { entity, values } = present(message.quotaSet, 'a known kind of security record');
  return {
    kind: 'quota-set',
    entity: (entity ?? []).map(({ type, name, isDefault }) => ({
      type: oneOf(QUOTA_ENTITY_TYPES, type),
      name: isDefault === true ? null : (name ?? ''),
    })),
    values: Object.fromEntries((values ?? []).map(({ key, value }) => [key ?? '', value ?? 0])),
  };
}

export function writeSecurity(security: SecurityImage): StateMessage | null {
  const { users, accounts, permissions, acls, quotas, bootstrapped, decoySeed } = security;
  const records: SecurityRecord[] = [];
  for (const [name, credentials] of users) records.push({ kind: 'user-set', name, credentials });
  for (const [name, account] of accounts) records.push({ kind: 'account-set', name, account });
  for (const { user, vhost, ...patterns } of permissions.values())
    records.push({ kind: 'permission-set', user, vhost, patterns });
  for (const name of bootstrapped) records.push({ kind: 'user-bootstrapped', name });
  for (const acl of acls.values()) records.push({ kind: 'acl-added', acl });
  for (const quota of quotas.values()) records.push({ kind: 'quota-set', ...quota });
  return records.length === 0 && decoySeed === '' ? null : { records: records.map(writeSecurityRecord), decoySeed };
}

export function readSecurity(message: StateMessage | null | undefined): SecurityImage {
  const base = { ...emptySecurity(), decoySeed: message?.decoySeed ?? '' };
  return applySecurity(base, (message?.records ?? []).map(readSecurityRecord));
}

function readCredential(message: flotilla.metadata.ScramCredential.$Properties): ScramCredential {
  return {
    mechanism: oneOf(SCRAM_MECHANISMS, message.mechanism),
    iterations: message.iterations ?? 0,
    salt: message.salt ?? '',
    storedKey: message.storedKey ?? '',
    serverKey: message.serverKey ?? '',
  };
}

function readAccount(message: flotilla.metadata.Account.$Properties | null | undefined): Account | null {
  if (!message) return null;
  const hash = message.passwordHash;
  const passwordHash = hash
    ? { algorithm: oneOf(HASH_ALGORITHMS, hash.algorithm), saltedHash: hash.saltedHash ?? '' }
    : null;
  return { tags: message.tags ?? [], passwordHash };
}

function readAcl(message: flotilla.metadata.Acl.$Properties): Acl {
  return {
    resourceType: oneOf(RESOURCE_TYPES, message.resourceType),
    name: message.name ?? '',
    pattern: oneOf(PATTERN_TYPES, message.pattern),
    principal: message.principal ?? '',
    host: message.host ?? '',
    operation: oneOf(ACL_OPERATIONS, message.operation),
    permission: oneOf(PERMISSIONS, message.permission),
  };
}

function oneOf<Value extends string>(values: readonly Value[], text: string | null | undefined): Value {
  return present(
    values.find((value) => value === text),
    'a known value in a security record',
  );
}
