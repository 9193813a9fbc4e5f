/** Reads a body's fields as leniently as RabbitMQ does. A field without a fallback is required, and null counts as absent. */
import { isUtf8 } from 'node:buffer';
import type { Arguments } from '../../../queue/routing/index.ts';
import { refuseLoneSurrogates } from '../api/request-input.ts';
import { argumentsOf } from '../api/routing-calls.ts';
import { badRequest } from './errors.ts';
import type { JsonObject } from './route.ts';

const DEPTH_MAX = 64;

export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Comes before parsing: a million levels would hold up the node, and then overflow the stack of whatever reads the value. */
export function refuseDeepNesting(json: Buffer): void {
  let [depth, isInString] = [0, false];
  for (let at = 0; at < json.length; at += 1) {
    const character = String.fromCharCode(json[at] as number);
    if (character === '"') isInString = !isInString;
    else if (isInString) at += Number(character === '\\');
    else if (character === '[' || character === '{') depth += 1;
    else if (character === ']' || character === '}') depth -= 1;
    if (depth > DEPTH_MAX) throw badRequest(`the body has more than ${DEPTH_MAX} levels of nesting`);
  }
}

/** An empty body counts as `{}`. The content type is not checked, because tools send none or a wrong one. */
export function parseObject(bytes: Buffer): JsonObject {
  if (bytes.length === 0) return {};
  if (!isUtf8(bytes)) throw badRequest('not_json');
  refuseLoneSurrogates(bytes);
  try {
    const value: unknown = JSON.parse(bytes.toString().replace(/^\uFEFF/, ''));
    if (isObject(value)) return value;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  throw badRequest('not_json');
}

function field(body: JsonObject, name: string, fallback: unknown): unknown {
  const value = body[name] ?? fallback;
  if (value === undefined) throw badRequest(`[{key_missing,${name}}]`);
  return value;
}

export function textField(body: JsonObject, name: string, fallback?: string): string {
  const value = field(body, name, fallback);
  if (typeof value !== 'string') throw badRequest(`${name} must be a string`);
  return value;
}

/** Also takes "true" and "false". */
export function flagField(body: JsonObject, name: string, fallback?: boolean): boolean {
  const value = field(body, name, fallback);
  if (value === true || value === 'true') return true;
  if (value === false || value === 'false') return false;
  throw badRequest(`${name} must be true or false`);
}

/** Also takes digits in a string. */
export function integerField(body: JsonObject, name: string, fallback?: number): number {
  const given = field(body, name, fallback);
  const value = typeof given === 'string' && /^-?\d+$/.test(given) ? Number(given) : given;
  if (!Number.isSafeInteger(value)) throw badRequest(`${name} must be an integer`);
  return value as number;
}

/** Also takes `[]` for an empty table. */
export function tableField(body: JsonObject, name: string, fallback?: Arguments): Arguments {
  const value = field(body, name, fallback);
  if (isObject(value) || (Array.isArray(value) && value.length === 0)) return argumentsOf(name, value);
  throw badRequest(`${name} must be an object`);
}
