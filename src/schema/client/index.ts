/** Public API of the registry's client. It loads no parser. */
export { importRegistry } from './import.ts';
export { schemaLookup } from './lookup.ts';
export { REGISTRY_BODY_BYTES_MAX, REGISTRY_CONTENT_TYPE, RegistryError } from './messages.ts';
export type {
  RegistryRequest,
  RegistryResponse,
  RegistryTransport,
  SchemaBody,
  SchemaService,
  VersionEntity,
} from './messages.ts';
export { callRegistry, overKafka, subjectPath } from './registry-client.ts';
