/** Reads a JSON Schema and its references into nodes. A `$ref` reaches only these documents: nothing is ever fetched. */
import { compactJson, isObject, member } from '../json-text.ts';
import type { JsonObject } from '../json-text.ts';
import { checkDepth, elementBudget } from '../limits.ts';
import type { SchemaSource } from '../schema.ts';
import { checkKeywords, DEFINITION_KEYWORDS, draftOf, modernized } from './drafts.ts';
import type { Draft } from './drafts.ts';
import {
  ANYTHING,
  inPlace,
  LIST_KEYWORDS,
  MAP_KEYWORDS,
  NOTHING,
  NUMBER_KEYWORDS,
  SINGLE_KEYWORDS,
  valueKey,
} from './node.ts';
import type { SchemaNode } from './node.ts';

interface Place {
  readonly draft: Draft;
  readonly base: string;
  /** For error messages. */
  readonly path: string;
}

type Target = Place & { readonly json: unknown };

const DEFAULT_BASE = 'registry://schemas/';
const URI_LENGTH_MAX = 2000;
const ASSERTIONS = [...NUMBER_KEYWORDS, 'type', 'pattern', 'uniqueItems', 'required', 'dependentRequired'];

function absolute(uri: string, base: string): string {
  const result = uri === '' ? base : URL.canParse(uri, base) ? new URL(uri, base).href : uri;
  if (result.length > URI_LENGTH_MAX) throw new Error(`a URI has more than ${URI_LENGTH_MAX} characters`);
  return result;
}

function valuesOf(schema: JsonObject): SchemaNode['values'] {
  const listed = (schema['enum'] as unknown[] | undefined)?.map((value) => [valueKey(value), value] as const);
  if (!('const' in schema)) return listed === undefined ? null : new Map(listed);
  const key = valueKey(schema['const']);
  return new Map(listed?.filter(([each]) => each === key) ?? [[key, schema['const']]]);
}

/** Validation would never end. */
function refuseLoops(nodes: Iterable<SchemaNode>): void {
  const [open, done] = [new Set<SchemaNode>(), new Set<SchemaNode>()];
  const visit = (node: SchemaNode): void => {
    if (done.has(node)) return;
    if (open.has(node)) throw new Error('a $ref leads back to itself without entering a property or an item');
    checkDepth(open.add(node).size);
    for (const next of inPlace(node)) visit(next);
    open.delete(node);
    done.add(node);
  };
  for (const node of nodes) visit(node);
}

class SchemaReader {
  readonly #budget = elementBudget();
  readonly #nodes = new Map<JsonObject, SchemaNode>();
  /** By URI, and for anchors by URI and fragment. */
  readonly #targets = new Map<string, Target>();
  readonly #referring: { readonly node: SchemaNode; readonly ref: string; readonly place: Place }[] = [];

  read({ schema, references = [] }: SchemaSource): SchemaNode {
    const named = new Map(references.map(({ name, schema: text }) => [name, this.#document(text, name).target]));
    const { node: root } = this.#document(schema, '');
    // The list grows when a pointer leads outside the known keywords.
    for (const { node, ref, place } of this.#referring) {
      const [uri = '', fragment = ''] = ref.split('#');
      const resource =
        (uri === '' ? undefined : named.get(uri)) ??
        this.#targets.get(absolute(uri, place.base)) ??
        named.get(absolute(uri, place.base));
      const target =
        named.get(ref.startsWith('#') ? '' : ref) ?? (resource && this.#inside(resource, decodeURIComponent(fragment)));
      if (target?.json === undefined)
        throw new Error(`${place.path}: the $ref ${ref} is neither in the schema nor among its references`);
      node.single.$ref = this.#node(target.json, target);
    }
    refuseLoops(this.#nodes.values());
    return root;
  }

  #document(text: string, name: string): { readonly target: Target; readonly node: SchemaNode } {
    const json: unknown = JSON.parse(compactJson(text));
    const draft = draftOf(json);
    const place = { draft, base: absolute(name, DEFAULT_BASE), path: `${name}#` };
    const target = { ...(isObject(json) ? this.#identify(json, modernized(json, draft), place) : place), json };
    this.#targets.set(place.base, target);
    return { target, node: this.#node(json, place) };
  }

  #inside(resource: Target, fragment: string): Target | undefined {
    if (fragment !== '' && !fragment.startsWith('/')) return this.#targets.get(`${resource.base}#${fragment}`);
    let { json } = resource;
    for (const part of fragment.split('/').slice(1))
      json =
        typeof json === 'object' && json !== null
          ? member(json as JsonObject, part.replaceAll('~1', '/').replaceAll('~0', '~'))
          : undefined;
    return { ...resource, json, path: `${resource.path}${fragment}` };
  }

  /** Notes the names that a subschema gives itself, and returns the place of what it contains. */
  #identify(json: JsonObject, { $id, $anchor }: JsonObject, outer: Place): Place {
    const [uri = '', fragment = ''] = typeof $id === 'string' ? $id.split('#') : [];
    const place = { ...outer, base: absolute(uri, outer.base) };
    if (uri !== '') this.#targets.set(place.base, { ...place, json });
    for (const anchor of [fragment, $anchor])
      if (typeof anchor === 'string' && anchor !== '') this.#targets.set(`${place.base}#${anchor}`, { ...place, json });
    return place;
  }

  #node(json: unknown, outer: Place): SchemaNode {
    this.#budget.spend();
    if (typeof json === 'boolean') return json ? ANYTHING : NOTHING;
    if (!isObject(json)) throw new Error(`${outer.path} must be an object or a boolean`);
    const known = this.#nodes.get(json);
    if (known !== undefined) return known;
    const whole = modernized(json, outer.draft);
    checkKeywords(whole, outer.path);
    const place = this.#identify(json, whole, outer);
    const { $ref: ref } = whole;
    // Up to draft 7, a $ref hides the keywords beside it.
    const schema = ref !== undefined && place.draft < 2019 ? {} : whole;
    const assertions = Object.fromEntries(
      ASSERTIONS.flatMap((key) => (schema[key] === undefined ? [] : [[key, schema[key]]])),
    );
    const node: SchemaNode = {
      id: this.#nodes.size,
      assertions,
      values: valuesOf(schema),
      single: {},
      lists: {},
      maps: {},
    };
    this.#nodes.set(json, node);
    if (typeof ref === 'string') this.#referring.push({ node, ref, place });
    const child = (each: unknown, label: string): SchemaNode =>
      this.#node(each, { ...place, path: `${place.path}/${label}` });
    for (const keyword of DEFINITION_KEYWORDS)
      for (const [name, each] of Object.entries(whole[keyword] ?? {})) child(each, `${keyword}/${name}`);
    for (const keyword of SINGLE_KEYWORDS)
      if (schema[keyword] !== undefined) node.single[keyword] = child(schema[keyword], keyword);
    for (const keyword of LIST_KEYWORDS)
      if (Array.isArray(schema[keyword]))
        node.lists[keyword] = schema[keyword].map((each, at) => child(each, `${keyword}/${at}`));
    for (const keyword of MAP_KEYWORDS)
      if (isObject(schema[keyword]))
        node.maps[keyword] = new Map(
          Object.entries(schema[keyword]).map(([name, each]) => [name, child(each, `${keyword}/${name}`)]),
        );
    if (ref === undefined && inPlace(node).length === 0) simplifyUnevaluated(node);
    return node;
  }
}

/** In a node whose subschemas all describe parts, the unevaluated parts are simply the remaining ones. */
function simplifyUnevaluated({ single }: SchemaNode): void {
  if (single.unevaluatedProperties !== undefined) single.additionalProperties ??= single.unevaluatedProperties;
  delete single.unevaluatedProperties;
  if (single.contains !== undefined) return;
  if (single.unevaluatedItems !== undefined) single.items ??= single.unevaluatedItems;
  delete single.unevaluatedItems;
}

export function readSchema(source: SchemaSource): SchemaNode {
  return new SchemaReader().read(source);
}
