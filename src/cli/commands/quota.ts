/** Sets, lists and deletes quotas. Entities and values are given as key=value words. */
import { QuotaAdmin } from '../../client/index.ts';
import type { ClientQuota, QuotaTarget } from '../../client/index.ts';
import { QUOTA_ENTITY_TYPES } from '../../cluster/metadata/index.ts';
import { quotaValue } from '../../operations/index.ts';
import { show } from '../context.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { parsed } from '../invalid-data.ts';
import { keyValues } from '../option-values.ts';
import { table } from '../output.ts';

const ENTITY_HINT = 'use user=NAME, client-id=NAME, both, or ip=ADDRESS';

export async function setQuota(context: CliContext, words: readonly string[]): Promise<void> {
  const { entity, rest } = splitEntity(words, true);
  if (rest.length === 0) throw new CliError(EXIT.usage, 'no quota given', 'add one such as producer_byte_rate=10MB');
  const values = Object.fromEntries(
    Object.entries(keyValues(rest, 'quota')).map(([key, text]) => [key, parsed(() => quotaValue(key, text))]),
  );
  const { kafka } = context.access;
  await kafka.retry(() => new QuotaAdmin(kafka).alter(entity, values));
  await show(context, { value: { entity, values }, table: () => quotaTable([{ entity, values }]) });
}

export async function listQuotas(context: CliContext, words: readonly string[]): Promise<void> {
  const { entity, rest } = splitEntity(words, false);
  if (rest.length > 0) throw new CliError(EXIT.usage, `"${rest[0]}" is not an entity`, ENTITY_HINT);
  const quotas = await new QuotaAdmin(context.access.kafka).list(entity);
  await show(context, { value: quotas, table: () => (quotas.length === 0 ? 'no quotas' : quotaTable(quotas)) });
}

export async function deleteQuota(context: CliContext, words: readonly string[]): Promise<void> {
  const { entity, rest } = splitEntity(words, true);
  const { kafka } = context.access;
  const admin = new QuotaAdmin(kafka);
  const [current] = await admin.list(entity, true);
  const existing = Object.keys(current?.values ?? {});
  const missing = existing.length === 0 ? 'quotas' : rest.find((key) => !existing.includes(key));
  if (missing !== undefined)
    throw new CliError(EXIT.data, `${entityText(entity)} has no ${missing}`, 'see `flotilla quota list`');
  const removed = rest.length === 0 ? existing : rest;
  await kafka.retry(() => admin.alter(entity, Object.fromEntries(removed.map((key) => [key, null]))));
  await show(context, {
    value: { entity, removed },
    table: () =>
      table(
        ['ENTITY', 'REMOVED'],
        removed.map((key) => [entityText(entity), key]),
      ),
  });
}

function splitEntity(
  words: readonly string[],
  required: boolean,
): { readonly entity: QuotaTarget; readonly rest: readonly string[] } {
  const entity: Record<string, string | null> = {};
  const rest: string[] = [];
  for (const word of words) {
    const type = QUOTA_ENTITY_TYPES.find((each) => word.startsWith(`${each}=`));
    if (type === undefined) rest.push(word);
    else if (type in entity) throw new CliError(EXIT.usage, `${type} is given twice`, 'run the command once for each');
    else entity[type] = word === `${type}=*` ? null : word.slice(type.length + 1);
  }
  if (required && rest.length === words.length) throw new CliError(EXIT.usage, 'no entity given', ENTITY_HINT);
  return { entity, rest };
}

function entityText(entity: QuotaTarget): string {
  return QUOTA_ENTITY_TYPES.filter((type) => type in entity)
    .map((type) => `${type}=${entity[type] ?? '*'}`)
    .join(' ');
}

function quotaTable(quotas: readonly ClientQuota[]): string {
  const rows = quotas.flatMap(({ entity, values }) =>
    Object.entries(values).map(([key, value]) => [entityText(entity), key, value]),
  );
  return table(['ENTITY', 'QUOTA', 'VALUE'], rows);
}
