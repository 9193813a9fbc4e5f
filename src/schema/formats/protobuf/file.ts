/**
 * A `.proto` file with all that its text and its descriptor can say. protobufjs's own model is not enough to convert between the
 * two: it loses public imports, the position of map entries (which message indexes count) and the exact values of options.
 *
 * A custom option whose import is missing, as in Kafka Connect's schemas, stays in the text but not in the descriptor.
 */

export interface Option {
  /** Such as `deprecated` or `(confluent.field_meta).doc`. */
  readonly name: string;
  /** As written. */
  readonly value: string;
}

export interface Element {
  readonly name: string;
  readonly options: Option[];
}

export interface Field extends Element {
  readonly number: number;
  readonly label: '' | 'optional' | 'required' | 'repeated';
  /** A scalar type, or a name as written. */
  readonly type: string;
  readonly isGroup: boolean;
  readonly oneof: string | null;
  /** The message that an extension extends. */
  readonly extendee: string | null;
}

/** Includes both ends. */
export type Range = readonly [start: number, end: number];

export interface Reservations {
  readonly reservedRanges: Range[];
  readonly reservedNames: string[];
}

export interface Enum extends Element, Reservations {
  readonly values: (Element & { readonly number: number })[];
}

export interface Scope {
  readonly messages: Message[];
  readonly enums: Enum[];
  readonly extensions: Field[];
}

export interface Message extends Element, Scope, Reservations {
  readonly fields: Field[];
  readonly oneofs: Element[];
  readonly extensionRanges: { readonly range: Range; readonly options: Option[] }[];
  /** It was declared by `map<K, V>`. Confluent's Java serializer writes map entries out as messages instead. */
  readonly isImplicit: boolean;
}

export interface Method extends Element {
  readonly input: string;
  readonly output: string;
  readonly clientStreaming: boolean;
  readonly serverStreaming: boolean;
}

export interface Service extends Element {
  readonly methods: Method[];
}

export interface ProtoFile extends Scope {
  /** `proto2`, `proto3`, or the year of an edition. */
  syntax: string;
  package: string;
  readonly imports: { readonly path: string; readonly modifier: '' | 'public' | 'weak' }[];
  readonly options: Option[];
  readonly services: Service[];
}

export const FIELD_NUMBER_MAX = 2 ** 29 - 1;
export const ENUM_NUMBER_MAX = 2 ** 31 - 1;

/** The position is the number of the type in a descriptor. */
export const FIELD_TYPES: readonly string[] =
  '- double float int64 uint64 int32 fixed64 fixed32 bool string group message bytes uint32 enum sfixed32 sfixed64 sint32 sint64'.split(
    ' ',
  );

export const isScalar = (type: string): boolean =>
  FIELD_TYPES.includes(type) && !['group', 'message', 'enum'].includes(type);

export const isEdition = (syntax: string): boolean => !syntax.startsWith('proto');

export const optionOf = ({ options }: Pick<Element, 'options'>, name: string): string | undefined =>
  options.find((option) => option.name === name)?.value;

export const isMapEntry = (message: Message): boolean => optionOf(message, 'map_entry') === 'true';

export const jsonName = (name: string): string => name.replaceAll(/_+(.?)/g, (_, next: string) => next.toUpperCase());

export const mapEntryName = (field: string): string => `${jsonName(`_${field}`)}Entry`;

export const inScope = (scope: string, name: string): string => (scope === '' ? name : `${scope}.${name}`);

export function emptyMessage(name: string): Message {
  const lists = { fields: [], oneofs: [], messages: [], enums: [], extensions: [], extensionRanges: [] };
  return { name, options: [], ...lists, reservedRanges: [], reservedNames: [], isImplicit: false };
}

/** Every message in `scope` at any depth, with its full name. */
export function* messagesOf(scope: Scope, name: string): Iterable<readonly [string, Message]> {
  for (const message of scope.messages) {
    const fullName = inScope(name, message.name);
    yield [fullName, message];
    yield* messagesOf(message, fullName);
  }
}
