/**
 * Tries to prove that every value that is valid for the writer is valid for the reader. Where no proof is found, the reason says
 * so, and the change is refused even if it might be harmless.
 */
import { member } from '../json-text.ts';
import { checkDepth, FORMAT_LIMITS, stepBudget } from '../limits.ts';
import type { Budget } from '../limits.ts';
import { Verdicts } from '../verdicts.ts';
import { assertionReasons, requiredBy, sizeRange } from './assertions.ts';
import type { PatternTest } from './assertions.ts';
import { allowsKind, casesOf } from './cases.ts';
import type { Case } from './cases.ts';
import { ANY_STRING, ANYTHING, children, conjuncts, valueKey } from './node.ts';
import type { SchemaNode } from './node.ts';
import { Patterns } from './patterns.ts';

/** How deep to look for a property that tells two alternatives apart. */
const DISCRIMINATOR_DEPTH = 3;

const isEmpty = (items: Iterable<unknown>): boolean => items[Symbol.iterator]().next().done === true;

const itemSchema = ({ lists, single }: SchemaNode, index: number): SchemaNode =>
  lists.prefixItems?.[index] ?? single.items ?? ANYTHING;

/** Follows references that have nothing beside them. */
function resolved(node: SchemaNode): SchemaNode {
  const target = node.single.$ref;
  if (target === undefined || node.values !== null || Object.keys(node.assertions).length > 0) return node;
  return children(node).size === 1 ? resolved(target) : node;
}

export class JsonComparison {
  readonly #budget: Budget;
  readonly #inclusions: Verdicts;
  readonly #equalities: Verdicts;
  /** Compares two nodes of the writer. Verdicts are kept by node ids, which are unique only within one schema. */
  #withinWriter: JsonComparison | null = null;
  readonly #patterns = new Patterns();
  readonly #test: PatternTest = (pattern, text) => this.#patterns.test(pattern, text, this.#budget);
  readonly #sizes = new Map<SchemaNode, number>();

  constructor(budget: Budget = stepBudget('comparing the schemas')) {
    this.#budget = budget;
    this.#inclusions = new Verdicts(budget);
    this.#equalities = new Verdicts(budget);
  }

  /** @param writers the value matches all of them */
  reasons(reader: SchemaNode, writers: readonly SchemaNode[], path: string): readonly string[] {
    this.#budget.spend(writers.length);
    if (reader === ANYTHING || writers.some((writer) => this.#same(reader, writer))) return [];
    return this.#inclusions.of(`${reader.id} ${writers.map(({ id }) => id).join()}`, () =>
      this.#allCases(reader, writers, path),
    );
  }

  *#allCases(reader: SchemaNode, writers: readonly SchemaNode[], path: string): Iterable<string> {
    for (const writer of casesOf(writers, this.#budget)) yield* this.#caseReasons(reader, writer, path, 0);
  }

  /** Counts one pass over the keywords of the nodes. */
  #visit(...nodes: readonly SchemaNode[]): void {
    for (const node of nodes) {
      const size = this.#sizes.get(node) ?? 1 + (valueKey(node.assertions).length >> 4) + (children(node).size >> 2);
      this.#sizes.set(node, size);
      this.#budget.spend(size);
    }
  }

  /** Whether the two say the same, keyword by keyword. */
  #same(reader: SchemaNode | undefined, writer: SchemaNode | undefined): boolean {
    if (reader === undefined || writer === undefined) return reader === writer;
    const compare = (): boolean => {
      this.#visit(reader, writer);
      if (reader.values?.size !== writer.values?.size || valueKey(reader.assertions) !== valueKey(writer.assertions))
        return false;
      this.#budget.spend(reader.values?.size ?? 0);
      if ([...(reader.values?.keys() ?? [])].some((key) => writer.values?.has(key) !== true)) return false;
      const [ours, theirs] = [children(reader), children(writer)];
      return ours.size === theirs.size && [...ours].every(([label, child]) => this.#same(child, theirs.get(label)));
    };
    return this.#equalities.of(`${reader.id} ${writer.id}`, () => (compare() ? [] : ['different'])).length === 0;
  }

  *#caseReasons(reader: SchemaNode, writer: Case, path: string, depth: number): Iterable<string> {
    checkDepth(depth);
    this.#visit(reader, ...writer.nodes);
    if (writer.nodes.some((node) => this.#same(reader, node))) return;
    const own = assertionReasons(reader, writer, this.#test);
    yield* own.slice(0, FORMAT_LIMITS.reasons).map((reason) => `${path}: ${reason}`);
    if (!allowsKind(reader, writer.kind)) return;
    if (writer.kind === 'object') yield* this.#objectReasons(reader, writer, path, depth);
    if (writer.kind === 'array') yield* this.#arrayReasons(reader, writer, path);
    const against = (node: SchemaNode | undefined): Iterable<string> =>
      this.#caseReasons(node ?? ANYTHING, writer, path, depth + 1);
    for (const each of conjuncts(reader)) yield* against(each);
    for (const keyword of ['anyOf', 'oneOf'] as const)
      yield* this.#choiceReasons(keyword, reader, writer, path, against);
    const { not, if: condition, then, else: otherwise } = reader.single;
    if (not !== undefined && !this.#excludes(not, writer, 0))
      yield `${path}: the reader's "not" may exclude what the writer allows`;
    if (condition === undefined || this.#hasSame(reader, writer, ['if', 'then', 'else'])) return;
    if (!this.#excludes(condition, writer, 0)) yield* against(then);
    if (!isEmpty(against(condition))) yield* against(otherwise);
  }

  #hasSame(reader: SchemaNode, writer: Case, keywords: readonly (keyof SchemaNode['single'])[]): boolean {
    return writer.nodes.some((node) =>
      keywords.every((keyword) => this.#same(reader.single[keyword], node.single[keyword])),
    );
  }

  *#choiceReasons(
    keyword: 'anyOf' | 'oneOf',
    reader: SchemaNode,
    writer: Case,
    path: string,
    against: (branch: SchemaNode) => Iterable<string>,
  ): Iterable<string> {
    const branches = reader.lists[keyword];
    if (branches === undefined) return;
    const possible = branches.filter((branch) => !this.#excludes(branch, writer, 0));
    const [first, second] = possible;
    if (first !== undefined && second === undefined) yield* against(first);
    else if (!possible.some((branch) => isEmpty(against(branch))))
      yield `${path}: no single branch of the reader's ${keyword} allows the writer's ${writer.only?.key ?? writer.kind}`;
    else if (keyword === 'oneOf')
      yield (
        `${path}: the writer's ${writer.kind} may match several branches of the reader's oneOf; ` +
        'use anyOf, or tell the branches apart by a required property with a const'
      );
  }

  /** Whether no value of the case matches the reader's node. False if that cannot be shown. */
  #excludes(reader: SchemaNode, writer: Case, depth: number): boolean {
    this.#visit(reader, ...writer.nodes);
    const { kind, only } = writer;
    if (!allowsKind(reader, kind) || reader.values?.size === 0) return true;
    if (only !== undefined && reader.values?.has(only.key) === false) return true;
    if (
      only !== undefined &&
      kind !== 'object' &&
      kind !== 'array' &&
      assertionReasons(reader, writer, this.#test).length > 0
    )
      return true;
    const excludes = (node: SchemaNode): boolean => this.#excludes(node, writer, depth);
    if (conjuncts(reader).some(excludes) || reader.lists.anyOf?.every(excludes) || reader.lists.oneOf?.every(excludes))
      return true;
    if (kind === 'object' && depth < DISCRIMINATOR_DEPTH)
      for (const name of new Set([...requiredBy(writer), ...(reader.assertions.required ?? [])])) {
        const [ours, cases] = [
          this.#propertySchemas([reader], name),
          casesOf(this.#propertySchemas(writer.nodes, name), this.#budget),
        ];
        if ([...cases].every((each) => ours.some((node) => this.#excludes(node, each, depth + 1)))) return true;
      }
    return writer.excluded.some(
      (node) => this.#same(reader, node) || (kind === 'object' && this.#implies(reader, resolved(node), writer)),
    );
  }

  /**
   * Whether each value of the case that matches the reader's node also matches `other`, a node of the writer. The two may differ only
   * in properties that the case lacks, or always fills as `other` demands.
   */
  #implies(reader: SchemaNode, other: SchemaNode, writer: Case): boolean {
    this.#visit(reader, other);
    if (other.values !== null || other.single.unevaluatedProperties !== undefined) return false;
    if (valueKey(reader.assertions) !== valueKey(other.assertions)) return false;
    const [ours, theirs] = [children(reader), children(other)];
    const within = (this.#withinWriter ??= new JsonComparison(this.#budget));
    within.#withinWriter = within;
    return [...new Set([...ours.keys(), ...theirs.keys()])].every((label) => {
      if (this.#same(ours.get(label), theirs.get(label))) return true;
      if (!label.startsWith('properties/')) return false;
      const name = label.slice('properties/'.length);
      const written = this.#propertySchemas(writer.nodes, name);
      return this.#propertySchemas([other], name).every((node) => within.reasons(node, written, '').length === 0);
    });
  }

  #propertySchemas(nodes: readonly SchemaNode[], name: string): readonly SchemaNode[] {
    this.#budget.spend(nodes.length);
    return nodes.flatMap(({ maps, single }) => {
      const matching = [...(maps.patternProperties ?? [])].flatMap(([pattern, node]) =>
        this.#test(pattern, name) ? node : [],
      );
      const declared = [...[maps.properties?.get(name) ?? []].flat(), ...matching];
      return declared.length > 0 ? declared : (single.additionalProperties ?? []);
    });
  }

  *#objectReasons(reader: SchemaNode, writer: Case, path: string, depth: number): Iterable<string> {
    const written = (name: string): readonly SchemaNode[] => this.#propertySchemas(writer.nodes, name);
    for (const name of new Set([reader, ...writer.nodes].flatMap(({ maps }) => [...(maps.properties?.keys() ?? [])]))) {
      const theirs = written(name);
      const reasons = this.#propertySchemas([reader], name).flatMap((node) =>
        this.reasons(node, theirs, `${path}/${name}`),
      );
      if (reasons.length > 0 && theirs.every((node) => node === ANYTHING))
        yield (
          `${path}/${name}: the reader adds this property, but the writer allows any value in it; ` +
          'a property can be added only where the writer has "additionalProperties": false'
        );
      else yield* reasons;
    }
    yield* this.#undeclaredReasons(reader, writer, `${path}/*`);
    const { propertyNames, unevaluatedProperties } = reader.single;
    const names = [ANY_STRING, ...writer.nodes.flatMap(({ single }) => single.propertyNames ?? [])];
    if (propertyNames !== undefined) yield* this.reasons(propertyNames, names, `${path} (propertyNames)`);
    if ((unevaluatedProperties ?? ANYTHING) !== ANYTHING)
      yield `${path}: a change beside unevaluatedProperties cannot be judged`;
    const mayHave = (name: string): boolean => !isEmpty(casesOf(written(name), this.#budget));
    for (const [name, needed] of Object.entries(reader.assertions.dependentRequired ?? {})) {
      this.#visit(...writer.nodes);
      const given = writer.nodes.flatMap(
        ({ assertions }) => (member(assertions.dependentRequired ?? {}, name) ?? []) as string[],
      );
      const present = new Set([name, ...given, ...requiredBy(writer)]);
      if (!needed.every((each) => present.has(each)) && mayHave(name))
        yield `${path}: with the property ${name}, the reader requires ${needed.join(', ')}, and the writer does not`;
    }
    for (const [name, node] of reader.maps.dependentSchemas ?? [])
      if (mayHave(name) && !writer.nodes.some(({ maps }) => this.#same(node, maps.dependentSchemas?.get(name))))
        yield* this.#caseReasons(node, writer, path, depth + 1);
  }

  /** For the properties that neither side names. One node of the writer that restricts them enough will do. */
  *#undeclaredReasons({ maps, single }: SchemaNode, writer: Case, path: string): Iterable<string> {
    const ours = maps.patternProperties ?? new Map<string, SchemaNode>();
    for (const [pattern, node] of [...ours, [null, single.additionalProperties ?? ANYTHING] as const]) {
      const attempts = writer.nodes.map((each) => {
        const theirs = [...(each.maps.patternProperties ?? [])];
        this.#budget.spend(theirs.length);
        const same = theirs.find(([other]) => other === pattern)?.[1];
        const overlapping = theirs.flatMap(([other, schema]) => (pattern === null && ours.has(other) ? [] : schema));
        const sources = same === undefined ? [each.single.additionalProperties ?? ANYTHING, ...overlapping] : [same];
        return sources.flatMap((source) => this.reasons(node, [source], path));
      });
      if (attempts.some((reasons) => reasons.length === 0)) continue;
      const keyword = pattern === null ? 'additionalProperties' : `pattern ${pattern}`;
      yield `${path}: the reader's ${keyword} excludes properties that the writer may have`;
    }
  }

  *#arrayReasons(reader: SchemaNode, writer: Case, path: string): Iterable<string> {
    const prefix = Math.max(...[reader, ...writer.nodes].map(({ lists }) => lists.prefixItems?.length ?? 0));
    const [, most] = sizeRange(writer, 'Items');
    for (let index = 0; index <= prefix && index < most; index += 1) {
      const theirs = writer.nodes.map((node) => itemSchema(node, index));
      yield* this.reasons(itemSchema(reader, index), theirs, `${path}/${index === prefix ? '*' : index}`);
    }
    if ((reader.single.unevaluatedItems ?? ANYTHING) !== ANYTHING)
      yield `${path}: a change beside unevaluatedItems cannot be judged`;
    const { minContains = 1, maxContains = Infinity } = reader.assertions;
    const isImplied = ({ single, assertions }: SchemaNode): boolean =>
      (assertions.minContains ?? 1) >= minContains &&
      (assertions.maxContains ?? Infinity) <= maxContains &&
      this.#same(reader.single.contains, single.contains);
    if (reader.single.contains !== undefined && !writer.nodes.some(isImplied))
      yield `${path}: a change of "contains" cannot be judged`;
  }
}
