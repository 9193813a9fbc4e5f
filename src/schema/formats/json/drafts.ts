/** Restates one subschema of an older draft in the keywords of 2020-12, and has ajv check it against that meta-schema. */
import { Ajv2020 } from 'ajv/dist/2020.js';
import { isObject } from '../json-text.ts';
import type { JsonObject } from '../json-text.ts';
import { LIST_KEYWORDS, MAP_KEYWORDS, SINGLE_KEYWORDS } from './node.ts';

/** 4, 6, 7, 2019 or 2020. */
export type Draft = number;

export const DEFINITION_KEYWORDS = ['definitions', '$defs'] as const;

/** Older drafts take these for unknown keywords, which assert nothing. */
const INTRODUCED: readonly (readonly [Draft, readonly string[]])[] = [
  [6, ['const', 'contains', 'propertyNames']],
  [7, ['if', 'then', 'else']],
  [
    2019,
    [
      'dependentRequired',
      'dependentSchemas',
      'minContains',
      'maxContains',
      'unevaluatedItems',
      'unevaluatedProperties',
    ],
  ],
  [2020, ['prefixItems']],
];

const META = new Ajv2020({ strict: false, logger: false, validateFormats: false });

/** Draft 7 is the default, also for a meta-schema that is not a draft's. */
export function draftOf(document: unknown): Draft {
  const uri = isObject(document) ? document['$schema'] : undefined;
  const [, number] = (typeof uri === 'string' && /json-schema\.org\/draft[-/](\d+)/.exec(uri)) || [];
  const draft = Number(number ?? 7);
  if (![4, 6, 7, 2019, 2020].includes(draft))
    throw new Error(`draft ${draft} is not supported; the drafts are 4, 6, 7, 2019-09 and 2020-12`);
  return draft;
}

export function modernized(json: JsonObject, draft: Draft): JsonObject {
  const schema: Record<string, unknown> = { ...json };
  for (const [since, keywords] of INTRODUCED) if (draft < since) for (const keyword of keywords) delete schema[keyword];
  const dynamic = ['$dynamicRef', '$recursiveRef'].find((keyword) => draft >= 2019 && keyword in schema);
  if (dynamic !== undefined) throw new Error(`${dynamic} is not supported; use $ref`);
  if (draft === 4) {
    schema['$id'] ??= schema['id'];
    for (const [flag, bound] of [
      ['exclusiveMinimum', 'minimum'],
      ['exclusiveMaximum', 'maximum'],
    ] as const)
      if (typeof schema[flag] === 'boolean') schema[flag] = schema[flag] ? schema[bound] : undefined;
  }
  if (draft < 2020 && Array.isArray(json['items']))
    [schema['prefixItems'], schema['items']] = [json['items'], json['additionalItems']];
  if (Array.isArray(schema['prefixItems']) && schema['prefixItems'].length === 0) delete schema['prefixItems'];
  if (draft < 2019 && isObject(json['dependencies'])) {
    const entries = Object.entries(json['dependencies']);
    schema['dependentRequired'] = Object.fromEntries(entries.filter(([, each]) => Array.isArray(each)));
    schema['dependentSchemas'] = Object.fromEntries(entries.filter(([, each]) => !Array.isArray(each)));
  }
  return schema;
}

/** Leaves out the subschemas, which are checked in their turn, so that the work stays linear. */
export function checkKeywords(schema: JsonObject, path: string): void {
  const shallow: Record<string, unknown> = { ...schema };
  for (const keyword of [...SINGLE_KEYWORDS, '$schema', '$id', '$recursiveAnchor', 'dependencies', 'contentSchema'])
    delete shallow[keyword];
  for (const keyword of LIST_KEYWORDS)
    if (Array.isArray(schema[keyword])) shallow[keyword] = schema[keyword].slice(0, 1).fill(true);
  for (const keyword of [...MAP_KEYWORDS, ...DEFINITION_KEYWORDS]) if (isObject(schema[keyword])) shallow[keyword] = {};
  if (META.validateSchema(shallow) === true) return;
  const [error] = META.errors ?? [];
  const allowed = error?.params['allowedValues'] as readonly string[] | undefined;
  throw new Error(
    `${path}${error?.instancePath} ${error?.message}${allowed === undefined ? '' : `: ${allowed.join(', ')}`}`,
  );
}
