/** Validates query parameters and bodies against their schemas. An error names the field and what it should be. */
import { Buffer, isUtf8 } from 'node:buffer';
import type { Static, TObject, TSchema } from '@sinclair/typebox';
import { Errors, ValueErrorType } from '@sinclair/typebox/errors';
import type { ValueError } from '@sinclair/typebox/errors';
import type { HttpRequest } from '../../../platform/ports/index.ts';
import { ApiError } from './api-error.ts';

export const BODY_BYTES_MAX = 4 << 20;

/** The values that a schema allows, in words. */
function expected(schema: TSchema): string {
  const { type, minimum, maximum, minLength, maxLength, minItems, maxItems, maxProperties } = schema;
  const range = (least: number | undefined, most: number | undefined, unit = ''): string => {
    if (most === undefined || most >= Number.MAX_SAFE_INTEGER)
      return least === undefined ? '' : ` of at least ${least}${unit}`;
    return least === undefined ? ` of at most ${most}${unit}s` : ` of ${least} to ${most}${unit}s`;
  };
  if (schema['x-expected'] !== undefined) return schema['x-expected'];
  if (schema['anyOf'] !== undefined) return schema['anyOf'].map(expected).join(' or ');
  if ('const' in schema) return JSON.stringify(schema['const']);
  if (type === 'integer' || type === 'number')
    return `a ${type === 'integer' ? 'whole ' : ''}number${range(minimum, maximum).replace(/s$/, '')}`;
  if (type === 'string') return `a text${range(minLength, maxLength, ' character')}`;
  if (type === 'array') return `a list${range(minItems, maxItems, ' item')}`;
  if (type === 'object') return `an object${range(undefined, maxProperties, ' field')}`;
  return type === 'boolean' ? 'true or false' : String(type);
}

function describe({ type, path, schema, value }: ValueError, whole: string): string {
  const dotted = path === '' ? whole : path.slice(1, 200).replaceAll('/', '.');
  const field = dotted.replace(/^(.*)\.(\d+)$/, (_, list: string, at: string) => `item ${Number(at) + 1} of ${list}`);
  if (type === ValueErrorType.ObjectRequiredProperty) return `${field} is required`;
  if (type === ValueErrorType.ObjectAdditionalProperties)
    return `${field} is unknown; allowed: ${Object.keys(schema['properties'] ?? {}).join(', ') || 'none'}`;
  // Other text may be a password.
  const given = value === '' ? ', but it is empty' : typeof value === 'number' ? `, not ${value}` : '';
  return `${field}: expected ${expected(schema)}${given}`;
}

export function checked<Schema extends TSchema>(schema: Schema, value: unknown, whole: string): Static<Schema> {
  const error = Errors(schema, value).First();
  if (error !== undefined) throw new ApiError(400, describe(error, whole));
  return value as Static<Schema>;
}

function typed(text: string, schema: TSchema | undefined): unknown {
  if (schema?.['type'] === 'integer' && /^-?\d{1,15}$/.test(text)) return Number(text);
  if (schema?.['type'] === 'boolean' && ['', 'true', 'false'].includes(text)) return text !== 'false';
  return text;
}

export function readQuery<Schema extends TObject>(schema: Schema, query: URLSearchParams): Static<Schema> {
  const defaults = Object.entries(schema.properties).flatMap(([name, field]) =>
    'default' in field ? [[name, field.default]] : [],
  );
  const given = [...query].map(([name, text]) => [name, typed(text, schema.properties[name])]);
  return checked(schema, Object.fromEntries([...defaults, ...given]), 'the query');
}

export async function readBytes(request: HttpRequest): Promise<Buffer> {
  const bytes = request.readBody === undefined ? new Uint8Array() : await request.readBody(BODY_BYTES_MAX);
  if (bytes === null) throw new ApiError(413, `the body exceeds ${BODY_BYTES_MAX} bytes; split the request`);
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** Matches every escape of a JSON text, and captures half of a surrogate pair. */
const ESCAPES = /\\(?:ud[89ab][0-9a-f]{2}\\ud[c-f][0-9a-f]{2}|(ud[89a-f][0-9a-f]{2})|.)/gi;

/** A name or config with a lone surrogate could not be stored as it was given. */
export function refuseLoneSurrogates(json: Buffer): void {
  for (const [escape, lone] of json.toString().matchAll(ESCAPES))
    if (lone !== undefined) throw new ApiError(400, `the body is not valid Unicode: ${escape} is a lone surrogate`);
}

/** An empty body counts as `{}`. */
export function parseBody<Schema extends TSchema>(schema: Schema, bytes: Buffer): Static<Schema> {
  if (!isUtf8(bytes)) throw new ApiError(400, 'the body is not valid UTF-8');
  try {
    return checked(schema, JSON.parse(bytes.toString().replace(/^\uFEFF/, '') || '{}'), 'the body');
  } catch (error) {
    if (error instanceof SyntaxError) throw new ApiError(400, `the body is not valid JSON: ${error.message}`);
    throw error;
  }
}
