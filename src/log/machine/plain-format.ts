/**
 * The encoding of commands, results and plain state. Logs and snapshots store it, so a tag never changes its meaning.
 *
 * A value is a tag and its content; lengths are varints. A container is followed by its items. An object that occurs again is
 * written as a reference to its number in order of first occurrence, which keeps shared objects shared and allows cycles.
 * Equal values with equal insertion order have equal bytes, which the state hash relies on.
 * Typed arrays are stored in the host's byte order.
 */
export const Tag = {
  Undefined: 0,
  Null: 1,
  False: 2,
  True: 3,
  Uint31: 4,
  Double: 5,
  Utf8: 6,
  /** A string with a lone surrogate, which UTF-8 cannot hold. */
  Utf16: 7,
  BigInt: 8,
  Reference: 9,
  Object: 10,
  NullObject: 11,
  Array: 12,
  Map: 13,
  Set: 14,
  Date: 15,
  /** An index into `BINARY_TYPES`, a length and the bytes, which alone may span chunks. */
  Binary: 16,
} as const;

export const BINARY_TYPES = [
  'Buffer',
  'ArrayBuffer',
  'Uint8Array',
  'Int8Array',
  'Uint8ClampedArray',
  'Uint16Array',
  'Int16Array',
  'Uint32Array',
  'Int32Array',
  'Float32Array',
  'Float64Array',
  'BigUint64Array',
  'BigInt64Array',
] as const;

/** A value that the encoding could not restore faithfully. The message gives its path. */
export class NotPlainError extends TypeError {
  override readonly name = 'NotPlainError';
}
