/** Validates values with ajv. It gets the resolved nodes, in which extra keywords count the work and run the patterns with RE2. */
import { Ajv2020 } from 'ajv/dist/2020.js';
import type { ValidateFunction } from 'ajv/dist/2020.js';
import { stepBudget } from '../limits.ts';
import { children, inPlace, NOTHING, valueKey } from './node.ts';
import type { SchemaNode } from './node.ts';
import { Patterns } from './patterns.ts';

const GROUP_SIZE = 100;
/** About what a keyword adds to a path. */
const KEYWORD_LENGTH = 16;
/** For ajv's code that marks one property as evaluated. */
const STEPS_PER_MARK = 4;

function sizeOf(value: unknown): number {
  if (typeof value === 'string') return value.length >> 6;
  return typeof value === 'object' && value !== null ? (Array.isArray(value) ? value : Object.keys(value)).length : 0;
}

/** ajv nests its code one level deeper for each property, until the stack overflows. In groups, the depth stays small. */
function grouped(schema: Readonly<Record<string, unknown>>): unknown {
  const entries = Object.entries(schema['properties'] ?? {});
  if (entries.length <= GROUP_SIZE) return schema;
  const groups = Array.from({ length: Math.ceil(entries.length / GROUP_SIZE) }, (_, at) => ({
    properties: Object.fromEntries(entries.slice(at * GROUP_SIZE, (at + 1) * GROUP_SIZE)),
  }));
  return { allOf: [{ ...schema, properties: Object.fromEntries(entries.map(([name]) => [name, true])) }, ...groups] };
}

export class Validator {
  readonly #validate: ValidateFunction;
  readonly #nodes = new Map<number, SchemaNode>();
  /** First it bounds the size of the code that ajv generates, and then the work on each value. */
  #budget = stepBudget('compiling the schema');

  constructor(root: SchemaNode) {
    const patterns = new Patterns();
    const engine = (pattern: string): { test(text: string): boolean; toString(): string } => ({
      test: (text) => patterns.test(pattern, text, this.#budget),
      toString: () => pattern,
    });
    const ajv = new Ajv2020({
      strict: false,
      logger: false,
      meta: false,
      validateSchema: false,
      ownProperties: true,
      inlineRefs: false,
      loopRequired: 20,
      multipleOfPrecision: 9,
      code: { optimize: false, regExp: Object.assign(engine, { code: 're2' }) },
    });
    ajv.addKeyword({
      keyword: 'counted',
      before: '$ref',
      validate: (steps: number, value: unknown) => this.#spend(steps + sizeOf(value)),
    });
    ajv.addKeyword({
      keyword: 'listed',
      validate: (id: number, value: unknown) => this.#nodes.get(id)?.values?.has(this.#key(value)) === true,
    });
    // ajv's own uniqueItems compares all pairs.
    ajv.addKeyword({
      keyword: 'distinct',
      type: 'array',
      validate: (_: true, items: unknown[]) => new Set(items.map((item) => this.#key(item))).size === items.length,
    });
    const targets = new Set([root]);
    const $defs: Record<string, unknown> = {};
    for (const node of targets) $defs[node.id] = this.#json(node, targets, 0);
    // ajv's tracking of evaluated parts throws on some valid values, so it is on only where it is needed.
    ajv.opts.unevaluated = [...this.#nodes.values()].some(
      ({ single }) => single.unevaluatedItems ?? single.unevaluatedProperties,
    );
    if (ajv.opts.unevaluated) this.#spendOnMarks();
    this.#validate = ajv.compile({ $ref: `#/$defs/${root.id}`, $defs });
  }

  /** Why the value is invalid, or null. */
  check(value: unknown): string | null {
    this.#budget = stepBudget('validating the value');
    if (this.#validate(value)) return null;
    const { instancePath = '', keyword = '', message, params = {} } = this.#validate.errors?.at(-1) ?? {};
    const own = { listed: 'must be one of the values of its enum or const', distinct: 'must have unique items' }[
      keyword
    ];
    return `#${instancePath} ${own ?? message}${'additionalProperty' in params ? `: ${params['additionalProperty']}` : ''}`;
  }

  #spend(steps: number): true {
    this.#budget.spend(steps);
    return true;
  }

  #key(value: unknown): string {
    const key = valueKey(value);
    this.#spend(key.length >> 2);
    return key;
  }

  /** The code of a subschema marks its own properties, and again those of every subschema that it combines. */
  #spendOnMarks(): void {
    const known = new Map<SchemaNode, number>();
    const stepsOf = (node: SchemaNode): number => {
      if (!known.has(node)) {
        const own = [...(node.maps.properties?.keys() ?? [])].map(({ length }) => STEPS_PER_MARK + (length >> 4));
        const steps = [...own, ...inPlace(node).map(stepsOf)].reduce((sum, each) => sum + each, 0);
        this.#spend(steps);
        known.set(node, steps);
      }
      return known.get(node) ?? 0;
    };
    for (const node of this.#nodes.values()) stepsOf(node);
  }

  /**
   * Adds to `targets` the nodes that it refers to.
   * @param pathLength of the way to the node, which ajv spells out in the code of each error
   */
  #json(node: SchemaNode, targets: Set<SchemaNode>, pathLength: number): unknown {
    const dependencies = Object.values(node.assertions.dependentRequired ?? {});
    this.#spend((1 + Object.keys(node.assertions).length + dependencies.length) * (pathLength >> 4));
    // ajv takes quadratic time for each list.
    for (const { length } of dependencies) this.#spend(length ** 2 / 64);
    if (node.id < 0) return node !== NOTHING;
    this.#nodes.set(node.id, node);
    const { uniqueItems, ...assertions } = node.assertions;
    const json = (child: SchemaNode, name = ''): unknown => {
      const length = pathLength + KEYWORD_LENGTH + name.length;
      this.#spend(length >> 4);
      return targets.has(child) ? { $ref: `#/$defs/${child.id}` } : this.#json(child, targets, length);
    };
    if (node.single.$ref !== undefined) targets.add(node.single.$ref);
    const { $ref, ...single } = node.single;
    return grouped({
      counted: 1 + (children(node).size >> 2) + (valueKey(assertions).length >> 6),
      ...assertions,
      ...(uniqueItems === true ? { distinct: true } : {}),
      ...(node.values === null ? {} : { listed: node.id }),
      ...($ref === undefined ? {} : { $ref: `#/$defs/${$ref.id}` }),
      ...Object.fromEntries([
        ...Object.entries(single).map(([keyword, child]) => [keyword, json(child)]),
        ...Object.entries(node.lists).map(([keyword, list]) => [keyword, list.map((child) => json(child))]),
        ...Object.entries(node.maps).map(([keyword, map]) => [
          keyword,
          Object.fromEntries([...map].map(([name, child]) => [name, json(child, name)])),
        ]),
      ]),
    });
  }
}
