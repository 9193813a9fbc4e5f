/**
 * The rules and metadata that a new version gets: the config's defaults, then its own or else the latest version's, then the
 * config's overrides. Serializers register bare schemas, which would otherwise end a subject's validation and encryption.
 */
import {
  contractBytes,
  contractSource,
  effectiveSettings,
  schemaOf,
  versionsOf,
} from '../../cluster/metadata/schemas/index.ts';
import type { SchemaState } from '../../cluster/metadata/schemas/index.ts';
import { RULE_LISTS } from '../client/index.ts';
import type { RuleSet } from '../client/index.ts';
import { isUnset, readMetadata, readRuleSet } from './input.ts';
import type { JsonObject, SchemaInput } from './input.ts';

interface Metadata {
  readonly properties?: JsonObject;
  readonly tags?: JsonObject;
  readonly sensitive?: readonly string[];
}

/** Confluent's registry writes a version's own number there. */
const VERSION_PROPERTY = 'confluent:version';

const parse = <Value>(text: string | undefined): Value => JSON.parse(text || '{}') as Value;

function mergeMetadata(lower: Metadata, upper: Metadata): Metadata {
  const { [VERSION_PROPERTY]: _, ...properties } = { ...lower.properties, ...upper.properties };
  const sensitive = [...new Set([...(lower.sensitive ?? []), ...(upper.sensitive ?? [])])].sort();
  return { properties, tags: { ...lower.tags, ...upper.tags }, sensitive };
}

/** A rule replaces the one with the same name. */
function mergeRules(lower: RuleSet, upper: RuleSet): RuleSet {
  const lists = RULE_LISTS.map((list) => {
    const names = new Set(upper[list]?.map(({ name }) => name));
    return [list, [...(lower[list] ?? []).filter(({ name }) => !names.has(name)), ...(upper[list] ?? [])]] as const;
  });
  return { ...lower, ...upper, ...Object.fromEntries(lists) };
}

/** The body of a registration with what it inherits. Null if the subject has no contract. */
export function withContract(state: SchemaState, subject: string, body: JsonObject): JsonObject | null {
  const [settings, latest] = [effectiveSettings(state, subject), contractSource(state, subject)];
  if (latest === undefined && contractBytes(settings) === 0) return null;
  const metadata = body['metadata'] ? readMetadata(body['metadata']) : latest?.metadata;
  const ruleSet = body['ruleSet'] ? readRuleSet(body['ruleSet']) : latest?.ruleSet;
  return {
    ...body,
    metadata: [settings.defaultMetadata, metadata, settings.overrideMetadata]
      .map(parse<Metadata>)
      .reduce(mergeMetadata),
    ruleSet: [settings.defaultRuleSet, ruleSet, settings.overrideRuleSet].map(parse<RuleSet>).reduce(mergeRules),
  };
}

/** A registration with only metadata or rules applies them to the latest version, and keeps what it does not name. */
export function withLatestSchema(state: SchemaState, subject: string, body: JsonObject): JsonObject {
  const latest = versionsOf(state, subject, false).at(-1);
  if (latest === undefined || !isUnset(body['schema'], 0) || !(body['metadata'] || body['ruleSet'])) return body;
  const stored = schemaOf(state, subject, latest.id);
  return {
    ...body,
    schema: stored.text,
    schemaType: stored.type,
    references: stored.references,
    metadata: body['metadata'] ?? parse(inheritedMetadata(stored)),
    ruleSet: body['ruleSet'] ?? parse(stored.ruleSet),
  };
}

/** The stored metadata without its version number, as a successor inherits it. */
export function inheritedMetadata({ metadata }: SchemaInput): string {
  return readMetadata(mergeMetadata({}, parse(metadata)));
}
