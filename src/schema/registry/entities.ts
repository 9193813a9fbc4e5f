/** Writes schemas and versions as the API returns them. As in Confluent's, fields that have their default are left out. */
import { schemaOf } from '../../cluster/metadata/schemas/index.ts';
import type { SchemaState, SchemaUse, StoredSchema } from '../../cluster/metadata/schemas/index.ts';
import type { RuleSet, SchemaBody, VersionEntity } from '../client/index.ts';
import { unsupported } from './errors.ts';
import { quoted } from './input.ts';
import type { RegistryCall } from './route.ts';

/** Clients cache the response to a registration, and then parse it in the form that they sent. Only Protobuf's text has `;` or `{`. */
function defaultFormat({ schema }: RegistryCall['body']): string {
  return typeof schema === 'string' && !/[;{]/.test(schema) ? 'serialized' : '';
}

export async function schemaEntity(
  { query, body, parser }: RegistryCall,
  state: SchemaState,
  stored: StoredSchema,
): Promise<SchemaBody & { readonly id: number }> {
  const { id, guid, type, references, metadata, ruleSet } = stored;
  const format = query.get('format') ?? defaultFormat(body);
  if (format !== '' && format !== 'serialized') throw unsupported(`the format ${quoted(format)}`);
  const schema = format !== '' && type === 'PROTOBUF' ? await parser.serialized(state, stored) : stored.text;
  return {
    id,
    guid,
    ...(type !== 'AVRO' && { schemaType: type }),
    ...(references.length > 0 && { references }),
    ...(metadata !== '' && { metadata: JSON.parse(metadata) as unknown }),
    ...(ruleSet !== undefined && { ruleSet: JSON.parse(ruleSet) as RuleSet }),
    schema,
  };
}

export async function versionEntity(call: RegistryCall, state: SchemaState, use: SchemaUse): Promise<VersionEntity> {
  const { subject, version, id, deleted } = use;
  return {
    subject,
    version,
    ...(await schemaEntity(call, state, schemaOf(state, subject, id))),
    ...(deleted && { deleted }),
  };
}
