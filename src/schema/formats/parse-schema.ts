/** Parses a schema of any format, and turns whatever a format or its library throws into a reason for the user. */
import { Buffer } from 'node:buffer';
import { AvroSchema } from './avro/index.ts';
import { JsonSchema } from './json/index.ts';
import { FORMAT_LIMITS } from './limits.ts';
import { ProtobufSchema } from './protobuf/index.ts';
import type { Encoded, FormatSchema, Outcome, ParsedSchema, SchemaSource, SchemaType } from './schema.ts';

const FORMATS: Readonly<Record<SchemaType, new (source: SchemaSource) => FormatSchema>> = {
  AVRO: AvroSchema,
  JSON: JsonSchema,
  PROTOBUF: ProtobufSchema,
};

function shortened(reason: string): string {
  return reason.length > FORMAT_LIMITS.reasonLength ? `${reason.slice(0, FORMAT_LIMITS.reasonLength)}...` : reason;
}

/** The libraries report bad input with errors of any class, a stack overflow among them. */
function attempt<Value>(work: () => Value): Outcome<Value> {
  try {
    return { ok: true, value: work() };
  } catch (error) {
    return { ok: false, reason: shortened(error instanceof Error ? error.message : String(error)) };
  }
}

class Schema implements ParsedSchema {
  readonly type: SchemaType;
  readonly canonical: string;
  readonly flaw: string | null;
  readonly #format: FormatSchema;

  constructor(type: SchemaType, format: FormatSchema) {
    this.type = type;
    this.canonical = format.canonical;
    this.flaw = typeof format.flaw === 'string' ? shortened(format.flaw) : null;
    this.#format = format;
  }

  normalized(): string {
    return this.#format.normalized();
  }

  serialized(fileName = 'default'): string {
    return this.#format.serialized?.(fileName) ?? this.canonical;
  }

  resolved(normalize: boolean): Outcome<string> {
    return attempt(() => this.#format.resolved?.(normalize) ?? this.canonical);
  }

  incompatibilities(writer: ParsedSchema): readonly string[] {
    if (writer.type !== this.type)
      return [`the reader's schema type is ${this.type} and the writer's is ${writer.type}`];
    const outcome = attempt(() => [...new Set(this.#format.incompatibilities((writer as Schema).#format))]);
    return outcome.ok
      ? outcome.value.slice(0, FORMAT_LIMITS.reasons).map(shortened)
      : [`cannot be judged: ${outcome.reason}`];
  }

  encode(json: string, message?: string): Outcome<Encoded> {
    if (message !== undefined && this.type !== 'PROTOBUF')
      return { ok: false, reason: `only a Protobuf schema has messages to choose from, and this one is ${this.type}` };
    return attempt(() => {
      const encoded = this.#format.encode(json, message);
      return Buffer.isBuffer(encoded) ? { indexes: Buffer.alloc(0), payload: encoded } : encoded;
    });
  }

  decode(payload: Buffer): Outcome<string> {
    return attempt(() => this.#format.decode(payload));
  }
}

function checkSize(text: string, { references = [] }: SchemaSource, form: string): void {
  const { schemaBytes, closureBytes } = FORMAT_LIMITS;
  const size = Buffer.byteLength(text);
  if (size > schemaBytes) throw new Error(`the ${form} has ${size} bytes, and the limit is ${schemaBytes}`);
  const total = references.reduce((sum, reference) => sum + Buffer.byteLength(reference.schema), size);
  if (total > closureBytes)
    throw new Error(`the ${form} and its references have ${total} bytes, and the limit is ${closureBytes}`);
}

export function parseSchema(source: SchemaSource): Outcome<ParsedSchema> {
  return attempt(() => {
    checkSize(source.schema, source, 'schema');
    const schema = new Schema(source.type, new FORMATS[source.type](source));
    // Either text may be stored, and must then parse again.
    checkSize(schema.canonical, source, 'formatted schema');
    checkSize(schema.normalized(), source, 'normalized schema');
    return schema;
  });
}
