/** Records that name a registered schema, for the CLI and the HTTP API. The parsers are loaded only when a schema is needed. */
export { unframe } from './framing.ts';
export { loadFormats } from './load-schema.ts';
export type { SchemaAccess } from './load-schema.ts';
export { RecordDecoder } from './record-decoder.ts';
export type { DecodedPart, DecodedRecord } from './record-decoder.ts';
export { recordEncoder } from './record-encoder.ts';
export type { EncodingOptions, RecordEncoder } from './record-encoder.ts';
