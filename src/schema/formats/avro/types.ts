/** An Avro schema as a graph of types, in which names are resolved and recursion is a cycle. */

export const PRIMITIVES = ['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string'] as const;

interface Named {
  /** With its namespace, as are the aliases. */
  readonly name: string;
  readonly aliases: readonly string[];
}

export interface AvroField {
  readonly name: string;
  readonly aliases: readonly string[];
  readonly type: AvroType;
  /** Undefined if it has no valid default. */
  default: unknown;
}

export type AvroRecord = Named & { readonly kind: 'record'; readonly fields: AvroField[] };
export type AvroEnum = Named & {
  readonly kind: 'enum';
  readonly symbols: readonly string[];
  readonly hasDefault: boolean;
};
export type AvroNamed = AvroRecord | AvroEnum | (Named & { readonly kind: 'fixed'; readonly size: number });
export type AvroUnion = { readonly kind: 'union'; readonly branches: readonly AvroType[] };

export type AvroType =
  | { readonly kind: (typeof PRIMITIVES)[number] }
  | { readonly kind: 'array' | 'map'; readonly element: AvroType }
  | AvroUnion
  | AvroNamed;

/** Also the key of a union's branch in Avro's JSON encoding. */
export const typeName = (type: AvroType): string => ('name' in type ? type.name : type.kind);

export const shortName = (name: string): string => name.slice(name.lastIndexOf('.') + 1);

export const namespaceOf = (name: string): string => name.slice(0, Math.max(0, name.lastIndexOf('.')));

export const qualified = (name: string, namespace: string): string =>
  name.includes('.') || namespace === '' ? name.replace(/^\./, '') : `${namespace}.${name}`;
