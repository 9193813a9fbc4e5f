/** Decodes and encodes records with the schemas that the caller may read. A worker thread does the work. */
import type { OutgoingRecord } from '../../../client/index.ts';
import { RegistryError, schemaLookup } from '../../../schema/client/index.ts';
import type { SchemaLookup } from '../../../schema/formats/index.ts';
import { RecordDecoder, recordEncoder, unframe } from '../../../schema/records/index.ts';
import type { DecodedRecord, EncodingOptions, SchemaAccess } from '../../../schema/records/index.ts';
import { ApiError } from './api-error.ts';
import type { ApiCall } from './endpoint.ts';

type NewRecord = Omit<OutgoingRecord, 'topic'>;

/** For the records of one request. */
const DECODING_MS_MAX = 5000;
const DECODED_LENGTH_MAX = 16 * 1024 * 1024;
const ENCODING_MS_MAX = 20_000;
/** Avro's defaults can turn `{}` into megabytes. */
const ENCODED_BYTES_MAX = 16 << 20;
/** For one schema or value. */
export const CODEC_MS_MAX = 10_000;

/** @param unavailable what becomes of the registry's own failure */
function accessOf(
  { node, caller, schemaWorker }: ApiCall,
  unavailable: (message: string) => Awaited<ReturnType<SchemaLookup>>,
): SchemaAccess {
  const lookUp = schemaLookup((request) => node.schemas.serve(caller, request));
  const onError = (error: unknown): ReturnType<typeof unavailable> => {
    if (error instanceof RegistryError) return unavailable(error.message);
    throw error;
  };
  return { lookUp: (selector) => lookUp(selector).then(undefined, onError), worker: schemaWorker };
}

/** One result for each record. A page is still shown when the registry is unavailable. */
export async function decodeAll(
  call: ApiCall,
  topic: string,
  records: readonly NewRecord[],
): Promise<readonly (DecodedRecord | null)[]> {
  const { clock } = call.node.options.ports;
  const decoder = new RecordDecoder(
    accessOf(call, (reason) => ({ ok: false, reason })),
    topic,
  );
  const deadline = clock.now() + DECODING_MS_MAX;
  const results: (DecodedRecord | null)[] = [];
  let length = 0;
  for (const record of records) {
    const decoded =
      clock.now() > deadline || length > DECODED_LENGTH_MAX ? skipped(record) : await decoder.decode(record);
    for (const part of Object.values(decoded ?? {})) length += 'json' in part ? part.json.length : 0;
    results.push(decoded);
  }
  return results;
}

function skipped(record: NewRecord): DecodedRecord | null {
  const error = 'the earlier records of this page used up its limits for decoding; read fewer records';
  const parts = (['key', 'value'] as const).filter(
    (part) => record[part] && unframe(part, record[part], record.headers ?? []),
  );
  return parts.length === 0 ? null : Object.fromEntries(parts.map((part) => [part, { error }]));
}

/** Throws unless all of them fit, so that none is sent. */
export async function encodeAll(
  call: ApiCall,
  records: readonly NewRecord[],
  options: EncodingOptions,
): Promise<readonly NewRecord[]> {
  if (options.keySchema === undefined && options.valueSchema === undefined && options.schemaHeader !== true)
    return records;
  const { clock } = call.node.options.ports;
  const access = accessOf(call, (message) => {
    throw new ApiError(503, message);
  });
  const encoder = await recordEncoder(access, options);
  if (!encoder.ok) throw new ApiError(400, encoder.reason);
  const deadline = clock.now() + ENCODING_MS_MAX;
  const results: NewRecord[] = [];
  let bytes = 0;
  for (const [at, record] of records.entries()) {
    if (clock.now() > deadline)
      throw new ApiError(413, `encoding took more than ${ENCODING_MS_MAX} ms; send fewer records at once`);
    const encoded = await encoder.value(record);
    if (!encoded.ok) throw new ApiError(400, `records.${at}: ${encoded.reason}`);
    bytes += (encoded.value.key?.length ?? 0) + (encoded.value.value?.length ?? 0);
    if (bytes > ENCODED_BYTES_MAX)
      throw new ApiError(413, `the encoded records exceed ${ENCODED_BYTES_MAX} bytes; send fewer at once`);
    results.push(encoded.value);
  }
  return results;
}
