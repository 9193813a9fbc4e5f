/** The values of AMQP 1.0's type system (part 1 of the specification), and the errors that the protocol can carry. */

export type NumberType = 'ubyte' | 'ushort' | 'uint' | 'byte' | 'short' | 'int' | 'float' | 'double' | 'char';
export type Entry = readonly [key: Value, value: Value];

export type Typed =
  | { readonly type: NumberType; readonly value: number }
  | { readonly type: 'ulong' | 'long' | 'timestamp'; readonly value: bigint }
  | { readonly type: 'binary' | 'uuid' | 'decimal32' | 'decimal64' | 'decimal128'; readonly value: Buffer }
  | { readonly type: 'symbol'; readonly value: string }
  | { readonly type: 'list' | 'array'; readonly value: readonly Value[] }
  | { readonly type: 'map'; readonly value: readonly Entry[] }
  | { readonly type: 'described'; readonly value: Value; readonly descriptor: Value };

export type Value = null | boolean | string | Typed;

/** A map whose keys are symbols. */
export type Fields = ReadonlyMap<string, Value>;

/** The format codes. */
export const Code = {
  described: 0x00,
  null: 0x40,
  true: 0x41,
  false: 0x42,
  uint0: 0x43,
  ulong0: 0x44,
  list0: 0x45,
  ubyte: 0x50,
  byte: 0x51,
  smallUint: 0x52,
  smallUlong: 0x53,
  smallInt: 0x54,
  smallLong: 0x55,
  boolean: 0x56,
  ushort: 0x60,
  short: 0x61,
  uint: 0x70,
  int: 0x71,
  float: 0x72,
  char: 0x73,
  decimal32: 0x74,
  ulong: 0x80,
  long: 0x81,
  double: 0x82,
  timestamp: 0x83,
  decimal64: 0x84,
  decimal128: 0x94,
  uuid: 0x98,
  binary8: 0xa0,
  string8: 0xa1,
  symbol8: 0xa3,
  binary: 0xb0,
  string: 0xb1,
  symbol: 0xb3,
  list8: 0xc0,
  map8: 0xc1,
  list: 0xd0,
  map: 0xd1,
  array8: 0xe0,
  array: 0xf0,
} as const;

export const symbol = (value: string): Value => ({ type: 'symbol', value });
export const long = (value: number): Value => ({ type: 'long', value: BigInt(value) });
export const ulong = (value: number): Value => ({ type: 'ulong', value: BigInt(value) });
export const timestamp = (value: number): Value => ({ type: 'timestamp', value: BigInt(Math.floor(value)) });

/** Without `key`, the keys are strings. */
export function mapOf(entries: Iterable<readonly [string, Value]>, key?: typeof symbol): Value {
  return { type: 'map', value: [...entries].map(([name, value]) => [key === undefined ? name : key(name), value]) };
}

export const typedOf = (value: Value | undefined): Typed | null => (typeof value === 'object' ? value : null);

/** Null unless it is a string or a symbol. */
export function textOf(value: Value | undefined): string | null {
  if (typeof value === 'string') return value;
  const typed = typedOf(value);
  return typed?.type === 'symbol' ? typed.value : null;
}

/** Null unless it is a number or a timestamp. */
export function numberOf(value: Value | undefined): number | null {
  const inner = typedOf(value)?.value;
  return typeof inner === 'number' || typeof inner === 'bigint' ? Number(inner) : null;
}

/** Null unless it is a map whose keys are all text. */
export function fieldsOf(value: Value | undefined): Fields | null {
  const typed = typedOf(value);
  if (typed?.type !== 'map') return null;
  const fields = new Map<string, Value>();
  for (const [key, item] of typed.value) {
    const name = textOf(key);
    if (name === null) return null;
    fields.set(name, item);
  }
  return fields;
}

export type Condition =
  | 'connection:forced'
  | 'connection:framing-error'
  | 'decode-error'
  | 'illegal-state'
  | 'internal-error'
  | 'invalid-field'
  | 'link:message-size-exceeded'
  | 'link:transfer-limit-exceeded'
  | 'not-allowed'
  | 'not-found'
  | 'not-implemented'
  | 'precondition-failed'
  | 'resource-deleted'
  | 'resource-limit-exceeded'
  | 'resource-locked'
  | 'session:handle-in-use'
  | 'session:unattached-handle'
  | 'transaction:rollback'
  | 'transaction:unknown-id'
  | 'unauthorized-access';

/** What the client is told when a connection, session, link or message fails. The decoders throw it. Everything else returns it. */
export class Fault extends Error {
  override readonly name = 'Fault';
  readonly condition: Condition;
  readonly info: Fields | null;

  constructor(condition: Condition, description: string, info: Fields | null = null) {
    super(description);
    this.condition = condition;
    this.info = info;
  }
}

/** Returns the fault that a decoder throws. */
export function caught<Result>(decode: () => Result): Result | Fault {
  try {
    return decode();
  } catch (error) {
    if (error instanceof Fault) return error;
    throw error;
  }
}
