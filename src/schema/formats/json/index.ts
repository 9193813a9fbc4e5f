/** The JSON Schema format. A reference's name is the URI that a `$ref` uses. Records are JSON text, validated only when written. */
import { Buffer, isUtf8 } from 'node:buffer';
import { compactJson, parseJson, sortedEntries, stringifyJson } from '../json-text.ts';
import { Budget, FORMAT_LIMITS } from '../limits.ts';
import type { FormatSchema, SchemaSource } from '../schema.ts';
import { JsonComparison } from './compatibility.ts';
import type { SchemaNode } from './node.ts';
import { readSchema } from './reader.ts';
import { Validator } from './validator.ts';

export class JsonSchema implements FormatSchema {
  readonly canonical: string;
  readonly #root: SchemaNode;
  #validator: Validator | undefined;

  constructor(source: SchemaSource) {
    this.canonical = stringifyJson(parseJson(source.schema));
    this.#root = readSchema(source);
  }

  normalized(): string {
    return stringifyJson(parseJson(this.canonical), sortedEntries);
  }

  incompatibilities(writer: this): Iterable<string> {
    return new JsonComparison().reasons(this.#root, [writer.#root], '#');
  }

  encode(json: string): Buffer {
    const text = compactJson(json);
    this.#validator ??= new Validator(this.#root);
    const reason = this.#validator.check(JSON.parse(text));
    if (reason !== null) throw new Error(reason);
    return Buffer.from(text);
  }

  decode(payload: Buffer): string {
    if (!isUtf8(payload)) throw new Error('the record is not valid UTF-8');
    const text = payload.toString();
    new Budget(FORMAT_LIMITS.decodedLength, 'the decoded record has too many characters').spend(text.length);
    return compactJson(text);
  }
}
