/** Public API of the schema registry's state. */
export { contextOf, isContext, qualified, schemaKey } from './contexts.ts';
export { mergeSchemas, missingPart } from './merge.ts';
export type { SchemaMerge } from './merge.ts';
export {
  contextsOf,
  contractSource,
  effectiveSettings,
  findReferenced,
  findVersion,
  referrersOf,
  schemaOf,
  schemasByHash,
  usesOf,
  verdictBasis,
  versionsOf,
  versionsToCompare,
} from './queries.ts';
export type { EffectiveSettings, SchemaUse } from './queries.ts';
export {
  applySchemaChange,
  COMPATIBILITY_LEVELS,
  CONTRACT_SETTINGS,
  contractBytes,
  emptySchemas,
  GLOBAL,
  isLevel4Change,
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
