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
  inSameGroup,
  referrersOf,
  resolveAlias,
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
  NAME_SETTINGS,
  REGISTRY_BYTES_MAX,
  REGISTRY_MODES,
  SCHEMA_TYPES,
  schemaBytes,
  TEXT_SETTINGS,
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
