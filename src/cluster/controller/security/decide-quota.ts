/** Validates changes of client quotas and turns them into metadata records. */
import { QUOTA_ENTITY_TYPES, QUOTA_NAMES, quotaKey, SECURITY_NAME_MAX, unmatchedUser } from '../../metadata/index.ts';
import type { MetadataImage, QuotaEntity } from '../../metadata/index.ts';
import { decideItems, refused, SECURITY_ENTRIES_MAX } from '../commands/decide-items.ts';
import type { Decision } from '../commands/decision.ts';
import type { AdminEntry } from '../commands/entry.ts';
import { done } from '../commands/refusal.ts';
import type { ItemResult } from '../commands/refusal.ts';
import * as is from '../commands/shapes.ts';
import { withinSecurityLimit } from './security-room.ts';

export interface QuotaChange {
  readonly entity: QuotaEntity;
  /** A null value removes the key. */
  readonly changes: readonly { readonly key: string; readonly value: number | null }[];
}

export interface AlterQuotas {
  readonly kind: 'alter-quotas';
  readonly entries: readonly QuotaChange[];
  readonly validateOnly: boolean;
}

export const ALTER_QUOTAS: AdminEntry<AlterQuotas, readonly ItemResult[]> = {
  sender: 'admin',
  fields() {
    const quotaChange = is.object({
      entity: is.list(is.object({ type: is.oneOf(...QUOTA_ENTITY_TYPES), name: is.nullable(is.text) })),
      changes: is.list(is.object({ key: is.text, value: is.nullable(is.numeric) })),
    });
    return { entries: is.list(quotaChange), validateOnly: is.flag };
  },
  decide: (image, command) => withinSecurityLimit(image, decideAlterQuotas(image, command, true)),
};

/** @param checksNames false for a restore, which keeps what the backup has */
export function decideAlterQuotas(
  image: MetadataImage,
  command: AlterQuotas,
  checksNames = false,
): Decision<readonly ItemResult[]> {
  const { quotas } = image.security;
  const seen = new Set<string>();
  return decideItems(command.entries, (entry, records) => {
    const id = quotaKey(entry.entity);
    const user = checksNames && !quotas.has(id) ? entry.entity.find(({ type }) => type === 'user')?.name : null;
    const invalid =
      invalidEntity(entry.entity) ??
      invalidValues(entry) ??
      (user == null ? null : unmatchedUser(image.security, user));
    if (invalid !== null) return refused('invalid-request', invalid);
    if (seen.has(id)) return refused('invalid-request', `the request lists ${id} twice`);
    seen.add(id);
    if (!quotas.has(id) && quotas.size + records.length >= SECURITY_ENTRIES_MAX)
      return refused('invalid-request', `the cluster has reached its limit of ${SECURITY_ENTRIES_MAX} quota entities`);
    const values = { ...quotas.get(id)?.values };
    for (const { key, value } of entry.changes) {
      if (value === null) delete values[key];
      else values[key] = value;
    }
    if (!command.validateOnly) records.push({ kind: 'quota-set', entity: entry.entity, values });
    return done(null);
  });
}

function invalidEntity(entity: QuotaEntity): string | null {
  const types = new Set(entity.map(({ type }) => type));
  if (types.size === 0 || types.size < entity.length || (types.has('ip') && types.size > 1))
    return 'a quota applies to a user, a client id, a user with a client id, or an IP address';
  if (entity.some(({ name }) => name !== null && (name === '' || name.length > SECURITY_NAME_MAX)))
    return `an entity name must have 1 to ${SECURITY_NAME_MAX} characters`;
  return null;
}

function invalidValues({ changes }: QuotaChange): string | null {
  const keys: readonly string[] = QUOTA_NAMES;
  for (const { key, value } of changes) {
    if (!keys.includes(key)) return `unknown quota "${key.slice(0, SECURITY_NAME_MAX)}"; expected ${keys.join(', ')}`;
    if (value !== null && !(value > 0 && value <= Number.MAX_SAFE_INTEGER))
      return `${key} is ${value}; expected a positive number below 2^53`;
    if (key !== 'request_percentage' && !Number.isInteger(value ?? 0))
      return `${key} is ${value}; expected a whole number`;
  }
  return new Set(changes.map(({ key }) => key)).size < changes.length ? 'the request changes one quota twice' : null;
}
