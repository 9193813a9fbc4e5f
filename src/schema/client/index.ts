/** Public API of the registry's client. It loads no parser. */
export { dumpRegistry, isRegistryDump } from './dump.ts';
export type { RegistryDump } from './dump.ts';
export { importRegistry } from './import.ts';
export { schemaLookup } from './lookup.ts';
export { REGISTRY_BODY_BYTES_MAX, REGISTRY_CONTENT_TYPE, RegistryError, RULE_LISTS } from './messages.ts';
export type {
  RegistryRequest,
  RegistryResponse,
  RegistryTransport,
  RuleSet,
  SchemaBody,
  SchemaService,
  VersionEntity,
} from './messages.ts';
export { callRegistry, overKafka, subjectPath } from './registry-client.ts';
export type { ImportOptions } from './import.ts';
