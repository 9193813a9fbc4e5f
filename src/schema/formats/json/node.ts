/** A JSON Schema of any draft as a graph, with the keywords of draft 2020-12. References are resolved, and annotations are gone. */
import { sortedEntries, stringifyJson } from '../json-text.ts';

export const SINGLE_KEYWORDS = [
  'items',
  'contains',
  'additionalProperties',
  'propertyNames',
  'unevaluatedItems',
  'unevaluatedProperties',
  'not',
  'if',
  'then',
  'else',
] as const;
export const LIST_KEYWORDS = ['allOf', 'anyOf', 'oneOf', 'prefixItems'] as const;
export const MAP_KEYWORDS = ['properties', 'patternProperties', 'dependentSchemas'] as const;

export const NUMBER_KEYWORDS = [
  'minimum',
  'maximum',
  'exclusiveMinimum',
  'exclusiveMaximum',
  'multipleOf',
  'minLength',
  'maxLength',
  'minItems',
  'maxItems',
  'minContains',
  'maxContains',
  'minProperties',
  'maxProperties',
] as const;

/** The keywords that hold no subschema. */
export type Assertions = { readonly [Keyword in (typeof NUMBER_KEYWORDS)[number]]?: number } & {
  readonly type?: string | readonly string[];
  readonly pattern?: string;
  readonly uniqueItems?: boolean;
  readonly required?: readonly string[];
  readonly dependentRequired?: Readonly<Record<string, readonly string[]>>;
};

export interface SchemaNode {
  /** Unique among the nodes of one schema. */
  readonly id: number;
  readonly assertions: Assertions;
  /** What `enum` and `const` allow, by {@link valueKey}. */
  readonly values: ReadonlyMap<string, unknown> | null;
  readonly single: { [Keyword in (typeof SINGLE_KEYWORDS)[number] | '$ref']?: SchemaNode };
  readonly lists: { [Keyword in (typeof LIST_KEYWORDS)[number]]?: readonly SchemaNode[] };
  readonly maps: { [Keyword in (typeof MAP_KEYWORDS)[number]]?: ReadonlyMap<string, SchemaNode> };
}

export const ANYTHING: SchemaNode = { id: -1, assertions: {}, values: null, single: {}, lists: {}, maps: {} };
export const NOTHING: SchemaNode = { ...ANYTHING, id: -2, values: new Map() };
export const ANY_STRING: SchemaNode = { ...ANYTHING, id: -3, assertions: { type: 'string' } };

/** Equal for equal JSON values. */
export const valueKey = (value: unknown): string => stringifyJson(value, sortedEntries);

/** The subschemas that a value must match besides the node's own keywords. */
export function conjuncts({ single, lists }: SchemaNode): readonly SchemaNode[] {
  return [...(single.$ref === undefined ? [] : [single.$ref]), ...(lists.allOf ?? [])];
}

/** The subschemas that apply to the value itself, not to its parts. */
export function inPlace(node: SchemaNode): readonly SchemaNode[] {
  const { single, lists, maps } = node;
  const others = [
    single.not,
    single.if,
    single.then,
    single.else,
    lists.anyOf,
    lists.oneOf,
    [...(maps.dependentSchemas?.values() ?? [])],
  ];
  return [...conjuncts(node), ...others.flatMap((each) => each ?? [])];
}

/** All subschemas, by a label that says where each stands. */
export function children({ single, lists, maps }: SchemaNode): ReadonlyMap<string, SchemaNode> {
  const groups = [...Object.entries(lists), ...Object.entries(maps)];
  return new Map([
    ...Object.entries(single),
    ...groups.flatMap(([keyword, nodes]) =>
      [...nodes.entries()].map(([key, node]) => [`${keyword}/${key}`, node] as const),
    ),
  ]);
}
