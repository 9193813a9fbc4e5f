/** Fetches a schema with all that it refers to, for the tools that encode and decode records. */
import { contextOf, qualified } from '../../cluster/metadata/schemas/index.ts';
import type { RegisteredSchema, SchemaLookup, SchemaSelector } from '../formats/index.ts';
import { RegistryError } from './messages.ts';
import type { RegistryTransport, SchemaBody, VersionEntity } from './messages.ts';
import { callRegistry, subjectPath } from './registry-client.ts';

/** A registry that is unavailable rejects, so that no caller remembers it as a missing schema. */
export function schemaLookup(send: RegistryTransport): SchemaLookup {
  return (selector) =>
    fetchSchema(send, selector).then(
      (value) => ({ ok: true, value }),
      (error: unknown) => {
        if (error instanceof RegistryError && error.status < 500) return { ok: false, reason: error.message };
        throw error;
      },
    );
}

function pathOf(selector: SchemaSelector): string {
  if ('id' in selector) return `/schemas/ids/${selector.id}?subject=${encodeURIComponent(selector.subject ?? '')}`;
  if ('guid' in selector) return `/schemas/guids/${encodeURIComponent(selector.guid)}`;
  return `${subjectPath('subjects', selector.subject)}/versions/${selector.version}`;
}

async function fetchSchema(send: RegistryTransport, selector: SchemaSelector): Promise<RegisteredSchema> {
  const root = await callRegistry<SchemaBody & { readonly id: number }>(send, 'GET', pathOf(selector));
  const references: { readonly name: string; readonly schema: string }[] = [];
  const seen = new Set<string>();
  const visit = async (from: SchemaBody): Promise<void> => {
    for (const reference of from.references ?? []) {
      if (seen.has(reference.name)) continue;
      seen.add(reference.name);
      const subject = qualified(contextOf(from.subject ?? ''), reference.subject);
      const entity = await callRegistry<VersionEntity>(
        send,
        'GET',
        `${pathOf({ ...reference, subject })}?deleted=true`,
      );
      await visit(entity);
      references.push({ name: reference.name, schema: entity.schema });
    }
  };
  await visit(root);
  const { id, guid, schemaType = 'AVRO', schema, ruleSet } = root;
  const hasWriteRules = [...(ruleSet?.domainRules ?? []), ...(ruleSet?.encodingRules ?? [])].some(
    ({ mode, disabled }) => mode !== 'READ' && disabled !== true,
  );
  return {
    id,
    ...(guid !== undefined && { guid }),
    type: schemaType,
    schema,
    references,
    ...(hasWriteRules && { hasWriteRules }),
  };
}
