/** Public API of the schema registry's state. */
export { mergeSchemas, missingPart } from './merge.ts';
export type { SchemaMerge } from './merge.ts';
export {
  effectiveSettings,
  findVersion,
  referrersOf,
  schemaOf,
  usesOf,
  verdictBasis,
  versionsOf,
  versionsToCompare,
} from './queries.ts';
export type { SchemaUse } from './queries.ts';
export {
  applySchemaChange,
  COMPATIBILITY_LEVELS,
  emptySchemas,
  GLOBAL,
  REGISTRY_BYTES_MAX,
  REGISTRY_MODES,
  SCHEMA_TYPES,
  schemaBytes,
} from './state.ts';
export type {
  CompatibilityLevel,
  RegistryMode,
  SchemaChange,
  SchemaContent,
  SchemaReference,
  SchemaState,
  StoredSchema,
  SubjectSettings,
  SubjectVersion,
} from './state.ts';
