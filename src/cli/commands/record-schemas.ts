/** The schema options of `produce` and `consume`. They reach the registry through the Kafka port. */
import { Buffer } from 'node:buffer';
import type { LogRecord } from '../../../storage/batch/index.ts';
import type { OutgoingRecord } from '../../client/index.ts';
import { overKafka, schemaLookup } from '../../schema/client/index.ts';
import { RecordDecoder, recordEncoder } from '../../schema/records/index.ts';
import type { DecodedRecord, EncodingOptions, SchemaAccess } from '../../schema/records/index.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { counted, printable } from '../output.ts';
import { asCliError } from './schema.ts';

const NOTES_MAX = 10;
/** After a permanent deletion, an import can give a schema's id to another. */
const SCHEMA_AGE_MAX_MS = 60_000;

function accessOf({ access }: CliContext): SchemaAccess {
  const lookUp = schemaLookup(overKafka(access.kafka));
  return { lookUp: (selector) => lookUp(selector).catch(asCliError) };
}

export async function cliEncoder(
  context: CliContext,
  options: EncodingOptions,
): Promise<(record: OutgoingRecord) => Promise<OutgoingRecord>> {
  const encoder = await recordEncoder(accessOf(context), options);
  if (!encoder.ok) throw new CliError(EXIT.data, printable(encoder.reason), 'flotilla schema list shows the subjects');
  return async (record) => {
    const encoded = await encoder.value(record);
    if (encoded.ok) return encoded.value;
    throw new CliError(EXIT.data, printable(encoded.reason), 'all earlier lines were sent');
  };
}

/** Says on standard error which records do not decode. */
export class CliDecoder {
  readonly #context: CliContext;
  readonly #topic: string;
  #cached: { readonly decoder: RecordDecoder; readonly scope: string; readonly since: number } | null = null;
  #failures = 0;

  constructor(context: CliContext, topic: string) {
    this.#context = context;
    this.#topic = topic;
  }

  /** It keeps the schemas by id, so another cluster or a topic that was created again gets a new one. */
  get #decoder(): RecordDecoder {
    const { metadata, ports } = this.#context.access.kafka;
    const [scope, now] = [`${metadata.clusterId} ${metadata.topics.get(this.#topic)?.id}`, ports.clock.now()];
    if (this.#cached?.scope !== scope || now - this.#cached.since >= SCHEMA_AGE_MAX_MS)
      this.#cached = { decoder: new RecordDecoder(accessOf(this.#context), this.#topic), scope, since: now };
    return this.#cached.decoder;
  }

  /** The value as JSON text, or as it is if it does not decode. */
  async value(partition: number, record: LogRecord): Promise<Uint8Array | null> {
    const decoded = await this.#decoder.decodePart(record, 'value');
    if (decoded !== null && 'json' in decoded) return Buffer.from(decoded.json);
    if (record.value !== null) this.#note(partition, record, decoded?.error ?? 'it names no schema');
    return record.value;
  }

  async parts(partition: number, record: LogRecord): Promise<DecodedRecord> {
    const decoded = (await this.#decoder.decode(record)) ?? {};
    const { value = { error: 'it names no schema' } } = decoded;
    if (record.value !== null && 'error' in value) this.#note(partition, record, value.error);
    return decoded;
  }

  finish(): void {
    if (this.#failures > NOTES_MAX)
      this.#context.note(`flotilla: in all, ${counted(this.#failures, 'value')} could not be decoded`);
  }

  #note(partition: number, { offset }: LogRecord, reason: string): void {
    if ((this.#failures += 1) > NOTES_MAX) return;
    const more = this.#failures === NOTES_MAX ? '; further such values are only counted' : '';
    this.#context.note(
      `flotilla: the value at partition ${partition}, offset ${offset} is not decoded: ${printable(reason)}${more}`,
    );
  }
}
