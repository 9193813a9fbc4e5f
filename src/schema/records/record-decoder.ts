/** Decodes keys and values with the schemas that they name. A record that does not decode gets a reason, and stops nothing. */
import type { Outcome, SchemaType } from '../formats/index.ts';
import { unframe } from './framing.ts';
import type { Header, RecordPart } from './framing.ts';
import { loadSchema } from './load-schema.ts';
import type { LoadedSchema, SchemaAccess } from './load-schema.ts';

export type DecodedPart =
  | { readonly schemaId: number; readonly type: SchemaType; readonly json: string }
  | { readonly error: string };

export type DecodedRecord = { readonly [Part in RecordPart]?: DecodedPart };

export interface RecordParts {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers?: readonly Header[] | undefined;
}

const CACHED_SCHEMAS_MAX = 100;

export class RecordDecoder {
  readonly #access: SchemaAccess;
  readonly #topic: string | undefined;
  /** Also holds the failures. The oldest entry is dropped first. */
  readonly #schemas = new Map<string, Outcome<LoadedSchema>>();

  /** The topic's subjects tell the context of an id. */
  constructor(access: SchemaAccess, topic?: string) {
    this.#topic = topic;
    this.#access = access;
  }

  /** Null if neither part names a schema. Rejects if the registry is unavailable. */
  async decode(record: RecordParts): Promise<DecodedRecord | null> {
    const [key, value] = [await this.decodePart(record, 'key'), await this.decodePart(record, 'value')];
    return key === null && value === null ? null : { ...(key && { key }), ...(value && { value }) };
  }

  async decodePart(record: RecordParts, part: RecordPart): Promise<DecodedPart | null> {
    const bytes = record[part];
    const framed = bytes && unframe(part, bytes, record.headers ?? []);
    if (framed === null) return null;
    const name = `schema ${'id' in framed.selector ? framed.selector.id : framed.selector.guid}`;
    const subject = this.#topic === undefined ? '' : `${this.#topic}-${part}`;
    const [key, selector] = [`${name} ${subject}`, { ...framed.selector, ...(subject !== '' && { subject }) }];
    const schema = this.#schemas.get(key) ?? (await loadSchema(this.#access, selector));
    if (this.#schemas.set(key, schema).size > CACHED_SCHEMAS_MAX)
      this.#schemas.delete(this.#schemas.keys().next().value ?? '');
    if (!schema.ok) return { error: `cannot get ${name}: ${schema.reason}` };
    const { id, type, codec } = schema.value;
    const json = await codec.decode(framed.payload);
    return json.ok ? { schemaId: id, type, json: json.value } : { error: `does not match ${name}: ${json.reason}` };
  }
}
