/** What the three schema formats have in common. Everything here is synchronous, and its work is bounded by `limits.ts`. */
import type { Buffer } from 'node:buffer';

export type SchemaType = 'AVRO' | 'PROTOBUF' | 'JSON';

export type Outcome<Value> =
  | { readonly ok: true; readonly value: Value }
  | { readonly ok: false; readonly reason: string };

export interface SchemaSource {
  readonly type: SchemaType;
  /** For Protobuf, either text or a FileDescriptorProto in base64. */
  readonly schema: string;
  /** Every schema that this one refers to, directly or not, each after those that it needs itself. */
  readonly references?: readonly { readonly name: string; readonly schema: string }[];
}

export interface Encoded {
  /** Says which Protobuf message this is; empty in the other formats. */
  readonly indexes: Uint8Array;
  readonly payload: Uint8Array;
}

export interface ParsedSchema {
  readonly type: SchemaType;
  /** The text to store and to compare. Layout and Protobuf comments are lost; documentation, defaults and field order stay. */
  readonly canonical: string;
  /** A fault that older Avro libraries let pass. A new schema is refused for it, but not one that is imported or stored. */
  readonly flaw: string | null;
  /** The text for `normalize=true`, in which spelling and order that have no meaning are unified too. */
  normalized(): string;
  /** The text for `format=serialized`: a FileDescriptorProto in base64, or the canonical text of the other formats. */
  serialized(fileName?: string): string;
  /** The text for `format=resolved`: an Avro schema that defines the types of its references, or else the canonical text. */
  resolved(normalize: boolean): Outcome<string>;
  /** Why this schema cannot read all that `writer` can write; empty if it can. BACKWARD is `next.incompatibilities(previous)`. */
  incompatibilities(writer: ParsedSchema): readonly string[];
  /** @param message a Protobuf message's name; the default is the first in the file */
  encode(json: string, message?: string): Outcome<Encoded>;
  /** Takes the message indexes and the payload in one piece. Returns JSON text, in which 64-bit integers are exact. */
  decode(payload: Buffer): Outcome<string>;
}

export interface RegisteredSchema extends SchemaSource {
  readonly id: number;
  readonly guid?: string;
  /** A producer must run rules, which may validate or encrypt. */
  readonly hasWriteRules?: boolean;
}

export type SchemaSelector =
  /** The subject chooses among the contexts that have the id. */
  | { readonly id: number; readonly subject?: string }
  | { readonly guid: string }
  | { readonly subject: string; readonly version: number | 'latest' };

/** Finds a schema with its references. The reason says that it does not exist, or that the caller may not read it. */
export type SchemaLookup = (selector: SchemaSelector) => Promise<Outcome<RegisteredSchema>>;

/** What a format implements. Its methods throw, and `parse-schema.ts` turns that into outcomes. */
export interface FormatSchema {
  readonly canonical: string;
  readonly flaw?: string | null;
  normalized(): string;
  serialized?(fileName: string): string;
  resolved?(normalize: boolean): string;
  incompatibilities(writer: this): Iterable<string>;
  encode(json: string, message: string | undefined): Buffer | Encoded;
  decode(payload: Buffer): string;
}
