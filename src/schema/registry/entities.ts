/** Writes schemas and versions as the API returns them. As in Confluent's, empty fields are left out. */
import { schemaOf } from '../../cluster/metadata/schemas/index.ts';
import type { SchemaState, SchemaUse, StoredSchema } from '../../cluster/metadata/schemas/index.ts';
import type { RuleSet, SchemaBody, VersionEntity } from '../client/index.ts';
import { authorize } from './access.ts';
import { unsupported } from './errors.ts';
import { quoted } from './input.ts';
import type { RegistryCall } from './route.ts';

const FORMATS = ['', 'default', 'serialized', 'resolved'];

/** Clients cache the response to a registration, and then parse it in the form that they sent. Only Protobuf's text has `;` or `{`. */
function defaultFormat({ schema }: RegistryCall['body']): string {
  return typeof schema === 'string' && !/[;{]/.test(schema) ? 'serialized' : '';
}

/** A format of another schema type gives the stored text. */
async function textOf(
  { query, body, parser, access }: RegistryCall,
  state: SchemaState,
  stored: StoredSchema,
): Promise<string> {
  const format = query.get('format') ?? defaultFormat(body);
  if (!FORMATS.includes(format)) throw unsupported(`the format ${quoted(format)}`);
  if (format === 'serialized' && stored.type === 'PROTOBUF') return parser.serialized(state, stored);
  if (format === 'resolved' && stored.type === 'AVRO' && stored.references.length > 0)
    return parser.resolved(state, stored, (subject) => authorize(access, 'describe', subject));
  return stored.text;
}

export async function schemaEntity(
  call: RegistryCall,
  state: SchemaState,
  stored: StoredSchema,
): Promise<SchemaBody & { readonly id: number }> {
  const { id, guid, type, references, metadata, ruleSet } = stored;
  const schema = await textOf(call, state, stored);
  return {
    id,
    guid,
    schemaType: type,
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
