/** The Avro format. A reference supplies its named types, whatever the reference's own name is. */
import type { Buffer } from 'node:buffer';
import { parseJson, stringifyJson } from '../json-text.ts';
import type { FormatSchema, SchemaSource } from '../schema.ts';
import { ByteInput } from '../varints.ts';
import { AvroComparison } from './compatibility.ts';
import { AvroDecoder } from './decoder.ts';
import { AvroEncoder } from './encoder.ts';
import { AvroReader } from './reader.ts';
import type { ReadType } from './reader.ts';
import { shortName, typeName } from './types.ts';

export class AvroSchema implements FormatSchema {
  readonly canonical: string;
  readonly flaw: string | null;
  readonly #root: ReadType;

  constructor({ schema, references = [] }: SchemaSource) {
    const reader = new AvroReader();
    for (const text of new Set(references.map((reference) => reference.schema))) reader.read(text);
    this.#root = reader.read(schema);
    this.canonical = stringifyJson(this.#root.spell({ sorted: false }));
    this.flaw = reader.flaws[0] ?? null;
  }

  get #name(): string {
    return shortName(typeName(this.#root.type));
  }

  normalized(): string {
    return stringifyJson(this.#root.spell({ sorted: true }));
  }

  resolved(normalize: boolean): string {
    return stringifyJson(this.#root.spell({ sorted: normalize, defined: new Set() }));
  }

  incompatibilities(writer: this): Iterable<string> {
    return new AvroComparison().reasons(this.#root.type, writer.#root.type, this.#name);
  }

  encode(json: string): Buffer {
    const bytes = new AvroEncoder().encode(this.#root.type, parseJson(json), this.#name);
    if (typeof bytes === 'string') throw new Error(bytes);
    // Confluent's serializers write the value of the schema "bytes" without a length.
    if (this.#root.type.kind !== 'bytes') return bytes;
    const input = new ByteInput(bytes);
    return input.take(Number(input.long()));
  }

  decode(payload: Buffer): string {
    if (this.#root.type.kind === 'bytes') return JSON.stringify(payload.toString('latin1'));
    const input = new ByteInput(payload);
    const json = new AvroDecoder(input).value(this.#root.type);
    if (input.rest.length > 0) throw new Error(`${input.rest.length} bytes follow the value`);
    return json;
  }
}
