/** The error codes of Confluent's API, by name. The HTTP status of a response is the first three digits of its code. */
import { RegistryError } from '../client/index.ts';

const CODES = {
  'bad-request': 400,
  denied: 40_301,
  'no-route': 404,
  'subject-not-found': 40_401,
  'version-not-found': 40_402,
  'schema-not-found': 40_403,
  'subject-soft-deleted': 40_404,
  'subject-not-soft-deleted': 40_405,
  'version-soft-deleted': 40_406,
  'version-not-soft-deleted': 40_407,
  'no-config': 40_408,
  'no-mode': 40_409,
  'wrong-method': 405,
  incompatible: 40_901,
  'too-large': 413,
  unprocessable: 422,
  'invalid-schema': 42_201,
  'invalid-version': 42_202,
  'invalid-level': 42_203,
  'invalid-mode': 42_204,
  'not-permitted': 42_205,
  referenced: 42_206,
  'invalid-subject': 42_208,
  'invalid-rules': 42_210,
  internal: 50_001,
  unavailable: 50_301,
  stale: 50_301,
} as const;

export function failure(reason: keyof typeof CODES, message: string): RegistryError {
  return new RegistryError(CODES[reason], message);
}

/** For a feature of Confluent's registry that would change the meaning of a request if it were ignored. */
export function unsupported(what: string): RegistryError {
  return failure('unprocessable', `Flotilla does not support ${what}`);
}
