/** Reads and checks the parts of a request: subjects, numbers, flags and bodies. */
import { Buffer, isUtf8 } from 'node:buffer';
import { SCHEMA_NUMBER_MAX } from '../../cluster/controller/index.ts';
import { contextOf, isContext, SCHEMA_TYPES } from '../../cluster/metadata/schemas/index.ts';
import type { SchemaContent, SchemaReference } from '../../cluster/metadata/schemas/index.ts';
import { REGISTRY_BODY_BYTES_MAX, RULE_LISTS } from '../client/index.ts';
import { failure, unsupported } from './errors.ts';

const NAME_LENGTH_MAX = 512;
const METADATA_BYTES_MAX = 64 << 10;
const RULE_SET_BYTES_MAX = 256 << 10;
export const REFERENCES_MAX = 200;
const DEFAULT_CONTEXT = ':.:';
const GUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

export type JsonObject = Readonly<Record<string, unknown>>;

/** A schema as the caller wrote it. */
export type SchemaInput = Pick<SchemaContent, 'type' | 'text' | 'references' | 'metadata' | 'ruleSet' | 'context'>;

function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Clients send the fields that they do not use as null, false or empty. */
export function isUnset(value: unknown, depth = 2): boolean {
  if (typeof value !== 'object' || value === null) return (value ?? false) === false || value === '';
  return depth > 0 && Object.values(value).every((each) => isUnset(each, depth - 1));
}

export function quoted(value: unknown): string {
  return typeof value === 'object' && value !== null ? 'an object or a list' : `'${String(value).slice(0, 100)}'`;
}

export function parseBody(bytes: Uint8Array): JsonObject {
  if (bytes.length > REGISTRY_BODY_BYTES_MAX)
    throw failure('too-large', `the body exceeds ${REGISTRY_BODY_BYTES_MAX} bytes`);
  if (!isUtf8(bytes)) throw failure('bad-request', 'the body is not valid UTF-8');
  try {
    const body: unknown = JSON.parse(new TextDecoder().decode(bytes) || '{}');
    if (isObject(body)) return body;
    throw failure('bad-request', 'the body must be a JSON object');
  } catch (error) {
    throw error instanceof SyntaxError ? failure('bad-request', `the body is not valid JSON: ${error.message}`) : error;
  }
}

export function withoutDefaultContext(name: string): string {
  return name.startsWith(DEFAULT_CONTEXT) ? name.slice(DEFAULT_CONTEXT.length) : name;
}

function isName(name: unknown): name is string {
  return (
    typeof name === 'string' &&
    name.length > 0 &&
    name.length <= NAME_LENGTH_MAX &&
    !/[\p{Cc}\p{Surrogate}]/u.test(name)
  );
}

/** A subject, or a context alone. */
export function readScope(name: unknown): string {
  if (name === DEFAULT_CONTEXT) return '';
  const scope = typeof name === 'string' ? withoutDefaultContext(name) : name;
  if (!isName(scope))
    throw failure(
      'invalid-subject',
      `invalid subject ${quoted(name)}: expected 1 to ${NAME_LENGTH_MAX} characters, and no control character`,
    );
  const context = contextOf(scope);
  if (context === ':.__GLOBAL:' || /^:(\.|\*:)/.test(scope.slice(context.length)))
    throw unsupported(`the context of ${quoted(name)}; write :.CONTEXT:SUBJECT`);
  return scope;
}

export function readSubject(name: unknown): string {
  const subject = readScope(name);
  if (isContext(subject)) throw failure('invalid-subject', `invalid subject ${quoted(name)}: it names only a context`);
  return subject;
}

export function readPropertyName(name: unknown): string {
  if (isName(name)) return name;
  throw failure(
    'unprocessable',
    `invalid metadata property ${quoted(name)}: expected 1 to ${NAME_LENGTH_MAX} characters`,
  );
}

/** From `NAME`, `.NAME` or `:.NAME:`. */
export function readContext(name: string): string {
  const context = readScope(`:.${name.replace(/^:?\.?|:$/g, '')}:`);
  if (isContext(context)) return context;
  throw failure('bad-request', `invalid context ${quoted(name)}: it contains a colon`);
}

function isNumber(value: unknown, least: number): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= least && value <= SCHEMA_NUMBER_MAX;
}

export function readVersion(text: string): number | 'latest' {
  if (text === 'latest' || text === '-1') return 'latest';
  if (/^\d+$/.test(text) && isNumber(Number(text), 1)) return Number(text);
  throw failure('invalid-version', `invalid version ${quoted(text)}: expected 1 to ${SCHEMA_NUMBER_MAX}, or latest`);
}

export function readFlag(query: URLSearchParams, name: string): boolean {
  const text = query.get(name)?.toLowerCase() ?? 'false';
  if (text === 'true' || text === 'false') return text === 'true';
  throw failure('bad-request', `${name} must be true or false, not ${quoted(text)}`);
}

/** The rows that `offset` and `limit` choose. A negative limit means all. */
export function pageOf<Row>(rows: readonly Row[], query: URLSearchParams): readonly Row[] {
  const [offset, limit] = [query.get('offset') ?? '0', query.get('limit') ?? '-1'];
  if (!/^\d+$/.test(offset) || !/^-?\d+$/.test(limit))
    throw failure('bad-request', 'offset and limit must be whole numbers');
  return rows.slice(Number(offset), Number(limit) < 0 ? undefined : Number(offset) + Number(limit));
}

export function readSchemaInput(body: JsonObject): SchemaInput {
  for (const field of ['schemaTagsToAdd', 'schemaTagsToRemove']) if (!isUnset(body[field])) throw unsupported(field);
  const { schema: text, schemaType } = body;
  if (typeof text !== 'string' || text === '')
    throw failure('invalid-schema', 'schema must be a string that holds the schema');
  const type = isUnset(schemaType) ? 'AVRO' : SCHEMA_TYPES.find((each) => each === schemaType);
  if (type === undefined)
    throw failure('invalid-schema', `invalid schemaType ${quoted(schemaType)}: expected ${SCHEMA_TYPES.join(', ')}`);
  const [metadata, ruleSet] = [readMetadata(body['metadata']), readRuleSet(body['ruleSet'])];
  return {
    type,
    text,
    references: readReferences(body['references'] ?? []),
    metadata,
    ...(ruleSet !== '' && { ruleSet }),
  };
}

/** A version of -1 means the latest. */
function readReferences(list: unknown): readonly SchemaReference[] {
  if (!Array.isArray(list) || list.length > REFERENCES_MAX)
    throw failure('invalid-schema', `references must be a list of at most ${REFERENCES_MAX}`);
  return list.map((each: unknown) => {
    const { name, subject, version } = isObject(each) ? each : ({} as JsonObject);
    if (isName(name) && isNumber(version, -1)) return { name, subject: readSubject(subject), version };
    throw failure('invalid-schema', 'a reference needs a name, a subject and a version');
  });
}

const isText = (value: unknown): boolean => typeof value === 'string';
const isTexts = (value: unknown): boolean => Array.isArray(value) && value.every(isText);

function sorted(fields: JsonObject): JsonObject {
  return Object.fromEntries(Object.entries(fields).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

/** With sorted keys, because it is part of the schema's identity. */
export function readMetadata(given: unknown): string {
  if (isUnset(given)) return '';
  const invalid = failure(
    'invalid-schema',
    'metadata may have properties (texts by key), tags (lists by path) and sensitive (a list)',
  );
  if (!isObject(given)) throw invalid;
  const fields = Object.entries(sorted(given)).flatMap(([key, value]): [string, unknown][] => {
    if (isUnset(value, 1)) return [];
    if (key === 'sensitive' && isTexts(value)) return [[key, value]];
    const isValid = key === 'properties' ? isText : key === 'tags' ? isTexts : null;
    if (isValid === null || !isObject(value) || !Object.values(value).every(isValid)) throw invalid;
    return [[key, sorted(value)]];
  });
  const text = JSON.stringify(Object.fromEntries(fields));
  if (Buffer.byteLength(text) > METADATA_BYTES_MAX)
    throw failure('invalid-schema', `metadata exceeds ${METADATA_BYTES_MAX} bytes`);
  return text;
}

function readRule(rule: unknown): JsonObject {
  if (!isObject(rule) || !isName(rule['name']))
    throw failure('invalid-rules', 'each rule must be an object with a name');
  const fields = Object.entries(sorted(rule)).flatMap(([key, value]): [string, unknown][] => {
    if ((value ?? false) === false) return [];
    if (typeof value !== 'object' || isTexts(value)) return [[key, value]];
    if (isObject(value) && Object.values(value).every(isText)) return [[key, sorted(value)]];
    throw failure('invalid-rules', `${quoted(key)} of rule ${quoted(rule['name'])} may hold only texts`);
  });
  return Object.fromEntries(fields);
}

/** Clients run the rules, so only their form is checked. Keys are sorted, as in the metadata. */
export function readRuleSet(given: unknown): string {
  if (isUnset(given)) return '';
  const invalid = failure(
    'invalid-rules',
    'a rule set may have domainRules, migrationRules, encodingRules (lists) and enableAt',
  );
  if (!isObject(given)) throw invalid;
  const fields = Object.entries(sorted(given)).flatMap(([key, value]): [string, unknown][] => {
    if (isUnset(value, 1)) return [];
    if (key === 'enableAt' && isText(value)) return [[key, value]];
    if (!RULE_LISTS.some((list) => list === key) || !Array.isArray(value)) throw invalid;
    return [[key, value.map(readRule)]];
  });
  const text = JSON.stringify(Object.fromEntries(fields));
  if (Buffer.byteLength(text) > RULE_SET_BYTES_MAX)
    throw failure('invalid-rules', `the rule set exceeds ${RULE_SET_BYTES_MAX} bytes`);
  return text;
}

/** Clients send 0 or -1 for "none". */
export function readOptionalNumber(body: JsonObject, field: string): number | null {
  const value = body[field] ?? 0;
  if (!isNumber(value, -1))
    throw failure('invalid-schema', `${field} must be a whole number up to ${SCHEMA_NUMBER_MAX}`);
  return value > 0 ? value : null;
}

export interface Placement {
  readonly id: number | null;
  readonly version: number | null;
  readonly guid: string | null;
  readonly deleted: boolean;
}

/** The fields with which an import keeps a schema's identity. */
export function readPlacement(body: JsonObject): Placement {
  const [id, version] = [readOptionalNumber(body, 'id'), readOptionalNumber(body, 'version')];
  const guid = typeof body['guid'] === 'string' ? body['guid'].toLowerCase() : '';
  if (!isUnset(body['guid']) && !GUID.test(guid))
    throw failure('invalid-schema', `invalid guid ${quoted(body['guid'])}`);
  return { id, version, guid: id === null || guid === '' ? null : guid, deleted: body['deleted'] === true };
}
