/** Encodes keys and values that are given as JSON text with registered schemas, as Confluent's serializers do. */
import { Buffer, isUtf8 } from 'node:buffer';
import type { Outcome, SchemaSelector } from '../formats/index.ts';
import { guidPrefix, idPrefix, schemaHeader } from './framing.ts';
import type { RecordPart } from './framing.ts';
import { loadSchema } from './load-schema.ts';
import type { LoadedSchema, SchemaAccess } from './load-schema.ts';
import type { RecordParts } from './record-decoder.ts';

export interface EncodingOptions {
  /** `ID`, `SUBJECT` or `SUBJECT@VERSION`, and for Protobuf optionally `#MESSAGE`. */
  readonly keySchema?: string | undefined;
  readonly valueSchema?: string | undefined;
  /** Name the schema by its GUID in a header, not by its id in a prefix. */
  readonly schemaHeader?: boolean | undefined;
}

/** A null key or value stays null. */
export type RecordEncoder = <Given extends RecordParts>(record: Given) => Promise<Outcome<Given>>;

interface PartEncoding {
  readonly part: RecordPart;
  readonly schema: LoadedSchema;
  readonly message: string | undefined;
  /** Null if the id goes before the payload. */
  readonly header: Buffer | null;
}

function parseChoice(text: string): { readonly selector: SchemaSelector; readonly message: string | undefined } {
  const [, subject = '', version, message] = /^(.*?)(?:@(\d{1,10}|latest))?(?:#([\w.]{1,1000}))?$/s.exec(text) ?? [];
  if (version === undefined && /^\d{1,10}$/.test(subject)) return { selector: { id: Number(subject) }, message };
  return {
    selector: { subject, version: version === undefined || version === 'latest' ? 'latest' : Number(version) },
    message,
  };
}

async function encodePart<Given extends RecordParts>(
  record: Given,
  { part, schema, message, header }: PartEncoding,
): Promise<Outcome<Given>> {
  const bytes = record[part];
  if (bytes === null) return { ok: true, value: record };
  const encoded = isUtf8(bytes)
    ? await schema.codec.encode(Buffer.from(bytes).toString(), message)
    : ({ ok: false, reason: 'it is not JSON text' } as const);
  if (!encoded.ok) return { ok: false, reason: `the ${part} does not match schema ${schema.id}: ${encoded.reason}` };
  const { indexes, payload } = encoded.value;
  // A header from an earlier encoding would win over the prefix.
  const headers = (record.headers ?? []).filter(({ key }) => key !== schemaHeader(part));
  if (header === null)
    return { ok: true, value: { ...record, headers, [part]: Buffer.concat([idPrefix(schema.id), indexes, payload]) } };
  headers.push({ key: schemaHeader(part), value: Buffer.concat([header, indexes]) });
  return { ok: true, value: { ...record, headers, [part]: payload } };
}

/** Looks the schemas up once. Rejects if the registry is unavailable. */
export async function recordEncoder(access: SchemaAccess, options: EncodingOptions): Promise<Outcome<RecordEncoder>> {
  const encodings: PartEncoding[] = [];
  for (const part of ['key', 'value'] as const) {
    const choice = options[`${part}Schema`];
    if (choice === undefined) continue;
    if (choice === '') return { ok: false, reason: `the ${part} schema is empty; name a subject or an id` };
    const { selector, message } = parseChoice(choice);
    const schema = await loadSchema(access, selector);
    if (!schema.ok) return { ok: false, reason: `cannot get the ${part} schema ${choice}: ${schema.reason}` };
    const { guid, id, hasWriteRules } = schema.value;
    if (hasWriteRules === true)
      return {
        ok: false,
        reason: `schema ${id} has rules, which Flotilla does not run; produce with a serializer that does`,
      };
    if (options.schemaHeader === true && guid === undefined)
      return { ok: false, reason: `schema ${id} has no GUID for a header` };
    encodings.push({
      part,
      schema: schema.value,
      message,
      header: options.schemaHeader === true ? guidPrefix(guid ?? '') : null,
    });
  }
  if (encodings.length === 0 && options.schemaHeader === true)
    return { ok: false, reason: 'a schema header needs a key schema or a value schema' };
  const encode: RecordEncoder = async (record) => {
    let last: Outcome<typeof record> = { ok: true, value: record };
    for (const encoding of encodings) if (last.ok) last = await encodePart(last.value, encoding);
    return last;
  };
  return { ok: true, value: encode };
}
