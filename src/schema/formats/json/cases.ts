/**
 * Splits what a writer's schema allows into cases without alternatives. Together the cases cover every valid value. They may cover
 * more, since conditions are left out, so whatever holds for all cases holds for the schema.
 */
import type { Budget } from '../limits.ts';
import { checkDepth } from '../limits.ts';
import { ANYTHING, conjuncts } from './node.ts';
import type { SchemaNode } from './node.ts';

/** `number` stands for the numbers that are not integers. */
export type Kind = 'null' | 'boolean' | 'integer' | 'number' | 'string' | 'array' | 'object';

export interface Case {
  readonly kind: Kind;
  /** The value matches all of these. */
  readonly nodes: readonly SchemaNode[];
  /** And none of these. */
  readonly excluded: readonly SchemaNode[];
  /** The case is this one value. */
  readonly only?: { readonly key: string; readonly value: unknown };
}

interface Choice {
  readonly branches: readonly SchemaNode[];
  readonly isExclusive: boolean;
}

const LITERALS: ReadonlyMap<string, unknown> = new Map([null, true, false].map((value) => [String(value), value]));

function kindOf(value: unknown): Kind {
  if (value === null) return 'null';
  return Array.isArray(value) ? 'array' : Number.isInteger(value) ? 'integer' : (typeof value as Kind);
}

export function allowsKind({ assertions: { type } }: SchemaNode, kind: Kind): boolean {
  return type === undefined || [type].flat().some((each) => each === kind || (each === 'number' && kind === 'integer'));
}

function* plainCases(nodes: readonly SchemaNode[], excluded: readonly SchemaNode[], budget: Budget): Iterable<Case> {
  const listed = nodes.find(({ values }) => values !== null)?.values;
  const isAllowed = (kind: Kind): boolean => nodes.every((node) => allowsKind(node, kind));
  for (const [key, value] of listed ?? LITERALS) {
    budget.spend(nodes.length + (key.length >> 6));
    const kind = kindOf(value);
    if (isAllowed(kind) && nodes.every(({ values }) => values?.has(key) !== false))
      yield { kind, nodes, excluded, only: { key, value } };
  }
  if (listed === undefined)
    for (const kind of ['integer', 'number', 'string', 'array', 'object'] as const)
      if (isAllowed(kind)) yield { kind, nodes, excluded };
}

export function* casesOf(added: readonly SchemaNode[], budget: Budget): Iterable<Case> {
  function* split(
    known: readonly SchemaNode[],
    more: readonly SchemaNode[],
    open: readonly Choice[],
    excluded: readonly SchemaNode[],
    depth: number,
  ): Iterable<Case> {
    checkDepth(depth);
    const nodes = new Set([...known, ...more]);
    const [choices, negated, old] = [[...open], [...excluded], new Set(known)];
    for (const node of nodes) {
      if (old.has(node)) continue;
      for (const each of conjuncts(node)) nodes.add(each);
      budget.spend(conjuncts(node).length);
      if (node.lists.anyOf !== undefined) choices.push({ branches: node.lists.anyOf, isExclusive: false });
      if (node.lists.oneOf !== undefined) choices.push({ branches: node.lists.oneOf, isExclusive: true });
      if (node.single.not !== undefined) negated.push(node.single.not);
    }
    budget.spend(nodes.size + choices.length + negated.length);
    const [choice, ...rest] = choices;
    if (choice === undefined) return yield* plainCases([...nodes], negated, budget);
    for (const [at, branch] of choice.branches.entries()) {
      const siblings = choice.isExclusive ? choice.branches.toSpliced(at, 1) : [];
      yield* split([...nodes], [branch], rest, [...negated, ...siblings], depth + 1);
    }
  }
  yield* split([], added.length === 0 ? [ANYTHING] : added, [], [], 0);
}
