/** Endpoints that list and change client quotas. A change responds once this node has applied it. */
import { QuotaAdmin } from '../../../../client/index.ts';
import { QUOTA_ENTITY_TYPES, quotaKey } from '../../../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../../../cluster/metadata/index.ts';
import { quotaValue } from '../../../../operations/index.ts';
import { canonicalHost } from '../../../../security/index.ts';
import { onCluster } from '../../route.ts';
import { ApiError } from '../api-error.ts';
import { endpoint, pageOf } from '../endpoint.ts';
import { changeResult } from '../outcomes.ts';
import { Changed, input, Page, QuotaChange, Quotas, Search } from '../schemas/index.ts';
import { APPLY_TIMEOUT_MS } from './topics.ts';

const list = endpoint({
  method: 'GET',
  path: '/quotas',
  summary: 'List quotas by user, client id and IP address',
  requires: onCluster('describe-configs'),
  query: input({ search: Search, ...Page }),
  returns: Quotas,
  handle({ node, query }) {
    const search = query.search.toLowerCase();
    const all = [...node.image().security.quotas]
      .filter(([, { entity }]) => entity.some(({ name }) => (name ?? '*').toLowerCase().includes(search)))
      .sort(([left], [right]) => (left < right ? -1 : 1));
    const quotas = pageOf(all, query).map(([, { entity, values }]) => ({
      entity: Object.fromEntries(entity.map(({ type, name }) => [type, name])),
      values,
    }));
    return { total: all.length, quotas };
  },
});

const change = endpoint({
  method: 'POST',
  path: '/quotas',
  summary: 'Set or remove quotas of a user, client id or IP address',
  requires: onCluster('alter-configs'),
  body: QuotaChange,
  returns: Changed,
  async handle(call) {
    const { ip } = call.body.entity;
    const entity = { ...call.body.entity, ...(typeof ip === 'string' && { ip: canonicalHost(ip) }) };
    const changes = Object.entries(call.body.values).map(
      ([key, value = null]) => [key, typeof value === 'string' ? quotaValue(key, value) : value] as const,
    );
    if (changes.length === 0) throw new ApiError(400, 'values: no quota given');
    const key = quotaKey(
      QUOTA_ENTITY_TYPES.flatMap((type) => (entity[type] === undefined ? [] : { type, name: entity[type] })),
    );
    const isSet = ({ security }: MetadataImage): boolean =>
      changes.every(([name, value]) => (security.quotas.get(key)?.values[name] ?? null) === value);
    const [kafka, wasSet] = [call.kafka(), isSet(call.node.image())];
    await kafka.retry(() => new QuotaAdmin(kafka).alter(entity, Object.fromEntries(changes)));
    await call.node.untilApplied(isSet, APPLY_TIMEOUT_MS);
    return changeResult(!wasSet, 'the quotas already have these values');
  },
});

export const QUOTA_ENDPOINTS = [list, change];
