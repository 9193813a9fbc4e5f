/** Avro, Protobuf and JSON Schema. This module loads their libraries, so import it only from code that is itself loaded on first use. */
export { createJobs } from './jobs.ts';
export type { SchemaJob, SchemaJobResults } from './jobs.ts';
export { FORMAT_LIMITS } from './limits.ts';
export { parseSchema } from './parse-schema.ts';
export type {
  Encoded,
  Outcome,
  ParsedSchema,
  RegisteredSchema,
  SchemaLookup,
  SchemaSelector,
  SchemaSource,
  SchemaType,
} from './schema.ts';
