/** DescribeClientQuotas and AlterClientQuotas (KIP-546). */
import type { QuotaChange } from '../../../cluster/controller/index.ts';
import { QUOTA_ENTITY_TYPES, quotaKey } from '../../../cluster/metadata/index.ts';
import type { MetadataImage, QuotaEntity, SecurityImage } from '../../../cluster/metadata/index.ts';
import { API_TABLE } from '../../../kafka-wire/index.ts';
import type {
  AlterClientQuotasRequest,
  DescribeClientQuotasRequest,
  DescribeClientQuotasResponse,
} from '../../../kafka-wire/index.ts';
import { canonicalHost, isAddress } from '../../../security/index.ts';
import { apiHandler, respond } from '../server/index.ts';
import type { ApiHandler } from '../server/index.ts';
import { itemError, submitItems } from './security-admin.ts';
import type { ItemStatus } from './security-admin.ts';
import type { TopicAdminOptions } from './topic-admin.ts';

type Component = DescribeClientQuotasRequest['components'][number];

const MATCH = { exact: 0, default: 1, any: 2 } as const;
const UNKNOWN_TYPE = `unknown entity type; expected ${QUOTA_ENTITY_TYPES.join(', ')}`;

export function clientQuotaHandlers(options: TopicAdminOptions): readonly ApiHandler[] {
  return [
    apiHandler(API_TABLE.describeClientQuotas, (request) => respond(describe(options.image(), request))),
    apiHandler(API_TABLE.alterClientQuotas, async ({ entries, validateOnly }) => {
      const changes = entries
        .map(parseChange)
        .map((change) => (typeof change === 'string' ? itemError('INVALID_REQUEST', change) : change));
      const results = await submitItems<QuotaChange>(
        options,
        changes,
        (valid) => ({ kind: 'alter-quotas', entries: valid, validateOnly }),
        (security, change) => validateOnly || isApplied(security, change),
      );
      return respond({ entries: results.map((result, at) => ({ ...result, entity: entries[at]?.entity ?? [] })) });
    }),
  ];
}

function describe(
  image: MetadataImage,
  { components, strict }: DescribeClientQuotasRequest,
): DescribeClientQuotasResponse {
  const invalid = invalidFilter(components);
  if (invalid !== null) return { ...invalid, entries: null };
  const entries = [...image.security.quotas.values()]
    .filter(
      ({ entity }) =>
        (!strict || entity.length === components.length) && components.every((each) => matches(entity, each)),
    )
    .map(({ entity, values }) => ({
      entity: entity.map(({ type, name }) => ({ entityType: type, entityName: name })),
      values: Object.entries(values).map(([key, value]) => ({ key, value })),
    }));
  return { errorCode: 0, errorMessage: null, entries };
}

function invalidFilter(components: readonly Component[]): ItemStatus | null {
  const types = new Set<string>();
  for (const { entityType, matchType, match } of components) {
    if (!QUOTA_ENTITY_TYPES.some((type) => type === entityType))
      return itemError(entityType === '' ? 'INVALID_REQUEST' : 'UNSUPPORTED_VERSION', UNKNOWN_TYPE);
    if (types.has(entityType)) return itemError('INVALID_REQUEST', `the filter lists ${entityType} twice`);
    types.add(entityType);
    if (matchType < MATCH.exact || matchType > MATCH.any || (matchType === MATCH.exact) !== (match !== null))
      return itemError('INVALID_REQUEST', `invalid match type ${matchType}: expected 0 with a name, or 1 or 2 without`);
  }
  return types.has('ip') && types.size > 1
    ? itemError('INVALID_REQUEST', 'ip cannot be combined with user or client-id')
    : null;
}

function matches(entity: QuotaEntity, { entityType, matchType, match }: Component): boolean {
  const wanted = entityType === 'ip' && match !== null ? canonicalHost(match) : match;
  return entity.some(({ type, name }) => type === entityType && (matchType === MATCH.any || name === wanted));
}

/** The change, or why it is invalid. The controller checks the rest. */
function parseChange({ entity: parts, ops }: AlterClientQuotasRequest['entries'][number]): QuotaChange | string {
  const entity: QuotaEntity[number][] = [];
  for (const { entityType, entityName } of parts) {
    const type = QUOTA_ENTITY_TYPES.find((known) => known === entityType);
    if (type === undefined) return UNKNOWN_TYPE;
    const address = type === 'ip' && entityName !== null ? canonicalHost(entityName) : null;
    if (address !== null && !isAddress(address)) return `"${address.slice(0, 100)}" is not an IP address`;
    entity.push({ type, name: address ?? entityName });
  }
  if (ops.some(({ value, remove }) => !remove && !Number.isFinite(value))) return 'a quota must be a finite number';
  return { entity, changes: ops.map(({ key, value, remove }) => ({ key, value: remove ? null : value })) };
}

function isApplied(security: SecurityImage, { entity, changes }: QuotaChange): boolean {
  const values = security.quotas.get(quotaKey(entity))?.values;
  return changes.every(({ key, value }) => (values?.[key] ?? null) === value);
}
