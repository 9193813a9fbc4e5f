/**
 * SQL-92 filters: the union of JMS message selectors and RocketMQ's filters, compiled to closures by recursive descent.
 *
 * ```
 *  condition = negation { (AND | OR) negation }           negation = { NOT } predicate
 *  predicate = sum [ (= | <> | < | <= | > | >=) sum | IS [NOT] NULL | [NOT] test ]
 *  test      = BETWEEN sum AND sum | IN (literal, …) | LIKE string [ESCAPE string] | (CONTAINS | STARTSWITH | ENDSWITH) string
 *  sum       = signed { (+ | - | * | / | %) signed }      signed = { + | - } (literal | header | "(" condition ")")
 * ```
 * A message matches only if the condition is TRUE. A missing header is NULL. `TAGS` is the message's tag; see also `JMS_FIELDS`.
 */
import type { RecordHeader } from '../../../storage/batch/index.ts';
import { DEFAULT_PRIORITY, HEADERS } from '../header-names.ts';
import {
  DERIVED_PROPERTIES,
  JMS_DIALECT,
  JMS_DIALECT_FIELDS,
  JMS_FIELDS,
  JMS_HEADERS,
  jmsPropertyHeader,
  jmsPropertyType,
  jmsTypeLabel,
  toJmsPriority,
} from '../jms-fields.ts';
import { decodeHeader } from '../message-options.ts';
import { FILTER_LIMITS, invalidFilter, MATCH_ALL, oversizedFilter } from './filter.ts';
import type { Filter, FilterLookup, InvalidFilter } from './filter.ts';
import { compileLike } from './like-pattern.ts';
import { TokenReader } from './sql-tokens.ts';
import { calculate, COMPARISONS, junction, negate, not, numberLiteral, toNumber, toTruth } from './sql-values.ts';
import type { ArithmeticOperator, Evaluate, Truth, Value } from './sql-values.ts';

type Type = 'condition' | 'number' | 'string';

/** A condition can be TRUE only if `operand` has one of these values. */
interface Lookup {
  /** The same for all operands that give the same value. */
  readonly field: string;
  readonly operand: Evaluate;
  readonly values: readonly Value[];
}

interface Expression {
  /** A header takes the type that its place asks for. */
  readonly type: Type | 'header' | 'NULL';
  readonly position: number;
  readonly evaluate: Evaluate;
  /** Of a JMS property: the type that its sender gave it. Null if the sender's protocol has no types. */
  readonly sentType?: Evaluate<Type | null>;
  /** Of a header: the same for each mention of it. */
  readonly identifier?: string;
  /** Of the condition `header = 'text'`. */
  readonly equality?: { readonly identifier: string; readonly operand: Evaluate; readonly text: Value };
  readonly isLiteral?: boolean;
  readonly lookup?: Lookup | undefined;
}

const RESERVED = new Set(['AND', 'OR', 'NOT', 'BETWEEN', 'IN', 'IS', 'LIKE', 'ESCAPE']);
const COMPARISON_SYMBOLS = Object.keys(COMPARISONS) as (keyof typeof COMPARISONS)[];
const WILDCARDS = { CONTAINS: ['%', '%'], STARTSWITH: ['', '%'], ENDSWITH: ['%', ''] } as const;
const UNKNOWN: Evaluate<Truth> = () => null;
const UNSUPPORTED_JMS_FIELD =
  /^JMS(Redelivered|Destination|ReplyTo|XDeliveryCount|XProducerTXID|XGroupFirst\w+|ActiveMQ\w+)$/;

function memberOf(members: ReadonlySet<Value>, operand: Evaluate): Evaluate<Truth> {
  return (headers) => {
    const value = operand(headers);
    return value === null ? null : members.has(value);
  };
}

/** Numbers are looked up as doubles. That may find more than the exact comparison does. */
function lookupOf({ identifier }: Expression, type: Type, operand: Evaluate, values: Value[]): Lookup | undefined {
  if (identifier === undefined || type === 'condition') return undefined;
  const field = `${type} ${identifier}`;
  if (type === 'string') return { field, operand, values };
  const toDouble = (value: Value): Value => (value === null ? null : Number(value));
  return { field, operand: (headers) => toDouble(toNumber(operand(headers))), values: values.map(toDouble) };
}

function junctionLookup(keyword: 'AND' | 'OR', operands: readonly Expression[]): Lookup | undefined {
  const first = operands.find(({ lookup }) => lookup !== undefined)?.lookup;
  if (keyword === 'AND' || first === undefined) return first;
  if (operands.some(({ lookup }) => lookup?.field !== first.field)) return undefined;
  return { ...first, values: operands.flatMap(({ lookup }) => lookup?.values ?? []) };
}

class Parser {
  /** The header names in the filter, with their places in the array that expressions evaluate. */
  readonly slots = new Map<string, number>();
  readonly #tokens: TokenReader;
  readonly #isJms: boolean;
  #depth = 0;
  #patterns = 0;
  /** Tokens that cost nothing to evaluate: parentheses, and those that became members of a set. */
  #freeTokens = 0;

  constructor(tokens: TokenReader, isJms: boolean) {
    this.#isJms = isJms;
    this.#tokens = tokens;
  }

  filter(): Pick<Expression, 'evaluate' | 'lookup'> {
    const condition = this.#or();
    const evaluate = this.#as('condition', condition);
    if (this.#tokens.peek().kind !== 'end') this.#tokens.expected('AND, OR or the end');
    if (this.#tokens.taken - this.#freeTokens > FILTER_LIMITS.terms)
      this.#tokens.fail(`more than ${FILTER_LIMITS.terms} names, values and operators; use IN for a list`, 1);
    return { evaluate, lookup: condition.lookup };
  }

  #as(wanted: Type, { type, position, evaluate, sentType }: Expression): Evaluate {
    if (sentType !== undefined)
      return (headers) => ((sentType(headers) ?? wanted) === wanted ? evaluate(headers) : null);
    if (type === 'NULL') this.#tokens.fail('use IS NULL or IS NOT NULL to test for NULL', position);
    else if (type !== wanted && type !== 'header')
      this.#tokens.fail(`expected a ${wanted} but found a ${type}`, position);
    return evaluate;
  }

  #nested(parse: () => Expression): Expression {
    this.#depth += 1;
    if (this.#depth > FILTER_LIMITS.depth)
      this.#tokens.fail(`nested more than ${FILTER_LIMITS.depth} levels deep`, this.#tokens.peek().position);
    const expression = parse();
    this.#depth -= 1;
    return expression;
  }

  #or(): Expression {
    return this.#junction('OR', () => this.#junction('AND', () => this.#negation()));
  }

  #junction(keyword: 'AND' | 'OR', parse: () => Expression): Expression {
    const first = parse();
    const operands = [first];
    while (this.#tokens.accept(keyword) !== null) operands.push(parse());
    if (operands.length === 1) return first;
    const conditions = (keyword === 'OR' ? this.#mergeEqualities(operands) : operands).map((operand) =>
      this.#as('condition', operand),
    );
    const evaluate = junction(keyword === 'OR', conditions);
    return { type: 'condition', position: first.position, evaluate, lookup: junctionLookup(keyword, operands) };
  }

  /** Turns `a = 'x' OR a = 'y'` into one lookup. A requester on a shared reply queue has such a term for each open request. */
  #mergeEqualities(operands: readonly Expression[]): Expression[] {
    const sets = new Map<string, Set<Value>>();
    return operands.flatMap((expression) => {
      const { type, position, equality } = expression;
      if (equality === undefined) return expression;
      const known = sets.get(equality.identifier);
      const members = (known ?? new Set<Value>()).add(equality.text);
      sets.set(equality.identifier, members);
      if (known === undefined) return { type, position, evaluate: memberOf(members, equality.operand) };
      this.#freeTokens += 4;
      return [];
    });
  }

  #negation(): Expression {
    const { position } = this.#tokens.peek();
    if (this.#tokens.accept('NOT') === null) return this.#predicate();
    const operand = this.#nested(() => this.#negation());
    const evaluate = this.#as('condition', operand);
    return { type: 'condition', position, evaluate: (headers) => not(toTruth(evaluate(headers))) };
  }

  #predicate(): Expression {
    const left = this.#sum();
    const comparison = this.#comparison(left);
    if (comparison !== null) return comparison;
    if (this.#tokens.accept('IN') !== null) return this.#in(left);
    const evaluate = this.#isNull(left) ?? this.#negatableTest(left);
    return evaluate === null ? left : { type: 'condition', position: left.position, evaluate };
  }

  #comparison(left: Expression): Expression | null {
    const symbol = this.#tokens.accept(...COMPARISON_SYMBOLS);
    if (symbol === null) return null;
    const right = this.#sum();
    const known = [left.type, right.type].find((type) => type !== 'header' && type !== 'NULL') ?? 'string';
    const type = ['=', '<>', '!='].includes(symbol) ? known : 'number';
    const isUntyped = type === 'string' && left.type === 'header' && right.type === 'header';
    const [a, b] = isUntyped ? [left.evaluate, right.evaluate] : [this.#as(type, left), this.#as(type, right)];
    const compare = COMPARISONS[symbol];
    const { position, identifier } = left;
    const evaluate: Evaluate = (headers) => compare(a(headers), b(headers));
    if (symbol !== '=' || identifier === undefined || right.isLiteral !== true)
      return { type: 'condition', position, evaluate };
    const lookup = lookupOf(left, type, a, [b([])]);
    return right.type === 'string'
      ? { type: 'condition', position, evaluate, lookup, equality: { identifier, operand: a, text: b([]) } }
      : { type: 'condition', position, evaluate, lookup };
  }

  #isNull({ evaluate }: Expression): Evaluate<Truth> | null {
    if (this.#tokens.accept('IS') === null) return null;
    const negated = this.#tokens.accept('NOT') !== null;
    this.#tokens.require('NULL');
    return (headers) => (evaluate(headers) === null) !== negated;
  }

  #negatableTest(left: Expression): Evaluate | null {
    if (this.#tokens.accept('NOT') === null) return this.#test(left);
    const test = this.#test(left);
    if (test === null) this.#tokens.expected('BETWEEN, IN, LIKE, CONTAINS, STARTSWITH or ENDSWITH');
    return test === null ? UNKNOWN : (headers) => not(toTruth(test(headers)));
  }

  #test(left: Expression): Evaluate | null {
    const keyword = this.#tokens.accept('BETWEEN', 'IN', 'LIKE', 'CONTAINS', 'STARTSWITH', 'ENDSWITH');
    if (keyword === null) return null;
    if (keyword === 'BETWEEN') return this.#between(this.#as('number', left));
    return keyword === 'IN' ? this.#in(left).evaluate : this.#pattern(keyword, this.#as('string', left));
  }

  #between(operand: Evaluate): Evaluate<Truth> {
    const low = this.#as('number', this.#sum());
    this.#tokens.require('AND');
    const high = this.#as('number', this.#sum());
    return (headers) => {
      const value = operand(headers);
      const [above, below] = [COMPARISONS['>='](value, low(headers)), COMPARISONS['<='](value, high(headers))];
      return above === false || below === false ? false : above && below;
    };
  }

  /** A list of strings, or of numbers. */
  #in(left: Expression): Expression {
    this.#tokens.require('(');
    const type = this.#tokens.peek().kind === 'string' ? 'string' : 'number';
    const members = new Set<Value>();
    const start = this.#tokens.taken;
    do members.add(type === 'string' ? this.#string() : this.#signedNumber());
    while (this.#tokens.accept(',') !== null);
    this.#tokens.require(')');
    this.#freeTokens += this.#tokens.taken - start;
    const operand = this.#as(type, left);
    const evaluate = memberOf(members, type === 'string' ? operand : (headers) => toNumber(operand(headers)));
    return {
      type: 'condition',
      position: left.position,
      evaluate,
      lookup: lookupOf(left, type, operand, [...members]),
    };
  }

  #pattern(keyword: 'LIKE' | keyof typeof WILDCARDS, operand: Evaluate): Evaluate<Truth> {
    const { position } = this.#tokens.peek();
    const text = this.#string();
    this.#patterns += 1;
    if (this.#patterns > FILTER_LIMITS.patterns)
      this.#tokens.fail(`more than ${FILTER_LIMITS.patterns} patterns`, position);
    if (text.length > FILTER_LIMITS.patternCharacters)
      this.#tokens.fail(`a pattern has at most ${FILTER_LIMITS.patternCharacters} characters`, position);
    const matches =
      keyword === 'LIKE'
        ? compileLike(text, this.#escape())
        : compileLike(WILDCARDS[keyword].join(text.replaceAll(/[%_!]/g, '!$&')), '!');
    if (matches === null) this.#tokens.fail('the escape character must be followed by %, _ or itself', position);
    return (headers) => {
      const value = operand(headers);
      return typeof value === 'string' && matches !== null ? matches(value) : null;
    };
  }

  #escape(): string | null {
    if (this.#tokens.accept('ESCAPE') === null) return null;
    const { position } = this.#tokens.peek();
    const escape = this.#string();
    if (!/^.$/su.test(escape)) this.#tokens.fail('ESCAPE takes one character', position);
    return escape;
  }

  #string(): string {
    const token = this.#tokens.take();
    if (token.kind !== 'string') this.#tokens.expected('a string in single quotes', token);
    return token.text;
  }

  #signedNumber(): Value {
    const sign = this.#tokens.accept('+', '-');
    const token = this.#tokens.take();
    const value = token.kind === 'number' ? numberLiteral(token.text) : null;
    if (value === null) this.#tokens.expected('a number of at most 64 characters', token);
    return sign === '-' ? negate(value) : value;
  }

  #sum(): Expression {
    return this.#arithmetic(['+', '-'], () => this.#arithmetic(['*', '/', '%'], () => this.#signed()));
  }

  /** A loop instead of a tree, so that a long chain needs no stack. */
  #arithmetic(operators: readonly ArithmeticOperator[], parse: () => Expression): Expression {
    const first = parse();
    const steps: (readonly [ArithmeticOperator, Evaluate])[] = [];
    for (let operator; (operator = this.#tokens.accept(...operators)) !== null;)
      steps.push([operator, this.#as('number', parse())]);
    if (steps.length === 0) return first;
    const start = this.#as('number', first);
    const evaluate: Evaluate = (headers) =>
      steps.reduce((result, [operator, operand]) => calculate(operator, result, operand(headers)), start(headers));
    return { type: 'number', position: first.position, evaluate };
  }

  #signed(): Expression {
    const { position } = this.#tokens.peek();
    const sign = this.#tokens.accept('+', '-');
    if (sign === null) return this.#primary();
    const operand = this.#nested(() => this.#signed());
    const evaluate = this.#as('number', operand);
    const apply = sign === '-' ? negate : toNumber;
    return { type: 'number', position, evaluate: (headers) => apply(evaluate(headers)) };
  }

  #primary(): Expression {
    const { kind, text, position } = this.#tokens.peek();
    const constant = (type: Expression['type'], value: Value): Expression => ({
      type,
      position,
      evaluate: () => value,
      isLiteral: true,
    });
    if (kind === 'string') return constant('string', this.#string());
    if (kind === 'number') return constant('number', this.#signedNumber());
    const keyword = this.#tokens.accept('TRUE', 'FALSE', 'NULL', '(');
    if (keyword === null) return { ...this.#header(), identifier: `${kind} ${text}` };
    if (keyword === 'NULL') return constant('NULL', null);
    if (keyword !== '(') return constant('condition', keyword === 'TRUE');
    const inner = this.#nested(() => this.#or());
    this.#tokens.require(')');
    this.#freeTokens += 2;
    return inner;
  }

  #slot(header: string): number {
    const slot = this.slots.get(header) ?? this.slots.size;
    this.slots.set(header, slot);
    return slot;
  }

  #jmsIdentifier(name: string, position: number): Expression {
    if (UNSUPPORTED_JMS_FIELD.test(name)) this.#tokens.fail(`${name} is not supported`, position);
    const read = (header: string, convert = (text: string | null): Value => text): Expression => {
      const slot = this.#slot(header);
      return { type: 'header', position, evaluate: (headers) => convert(headers[slot] ?? null) };
    };
    if (name === 'JMSDeliveryMode')
      return read(JMS_HEADERS.flags, (flags) =>
        flags?.includes('transient') === true ? 'NON_PERSISTENT' : 'PERSISTENT',
      );
    if (name === 'JMSExpiration') return read(JMS_HEADERS.expires, (time) => time ?? '0');
    const field = JMS_DIALECT_FIELDS.get(name);
    if (field !== undefined) return read(field);
    const [slot, label] = [this.#slot(JMS_HEADERS.types), jmsTypeLabel(name)];
    const sentType: Evaluate<Type | null> = (headers) => {
      const types = headers[slot] ?? null;
      const type = types === null ? null : jmsPropertyType(types, label);
      if (type === null || type === 'string') return type;
      return type === 'boolean' ? 'condition' : 'number';
    };
    return { ...read(jmsPropertyHeader(name)), sentType };
  }

  /** A message that was sent with the property, as a republished dead letter is, has it in a header of its own. */
  #derived(name: string, sources: readonly string[], position: number): Expression {
    const slots = [...sources, name].map((header) => this.#slot(header));
    const evaluate: Evaluate = (headers) => slots.reduce<Value>((found, slot) => found ?? headers[slot] ?? null, null);
    return { type: 'header', position, evaluate };
  }

  #header(): Expression {
    const token = this.#tokens.take();
    const { kind, text, position } = token;
    if (kind !== 'name' && (kind !== 'word' || RESERVED.has(text.toUpperCase())))
      this.#tokens.expected('a header name or a value', token);
    const sources = DERIVED_PROPERTIES.get(text);
    if (sources !== undefined) return this.#derived(text, sources, position);
    if (this.#isJms && kind === 'word' && !JMS_FIELDS.has(text)) return this.#jmsIdentifier(text, position);
    const name = kind !== 'word' ? text : text === 'TAGS' ? HEADERS.tag : (JMS_FIELDS.get(text) ?? text);
    const slot = this.#slot(name);
    if (kind === 'word' && text === 'JMSPriority')
      return {
        type: 'number',
        position,
        evaluate: (headers) => toJmsPriority(Number(headers[slot] ?? DEFAULT_PRIORITY)),
      };
    return { type: 'header', position, evaluate: (headers) => headers[slot] ?? null };
  }
}

/** Decodes each header that the filter names once. If a header is repeated, the last one counts. */
function headerValues(
  slots: ReadonlyMap<string, number>,
  headers: readonly RecordHeader[],
): readonly (string | null)[] {
  const values: (string | null)[] = [];
  for (const { key, value } of headers) {
    const slot = slots.get(key);
    if (slot !== undefined) values[slot] = value === null ? null : decodeHeader(value);
  }
  return values;
}

/** Empty text matches every message. */
export function compileSqlFilter(text: string, bytesMax: number = FILTER_LIMITS.bytes): Filter | InvalidFilter {
  const oversized = oversizedFilter(text, bytesMax);
  if (oversized !== null) return oversized;
  if (text.trim() === '') return MATCH_ALL;
  const tokens = new TokenReader(text);
  const isJms = text.startsWith(JMS_DIALECT);
  const parser = new Parser(tokens, isJms);
  const { evaluate, lookup } = parser.filter();
  if (tokens.failure !== null) return invalidFilter(tokens.failure);
  const { slots } = parser;
  const matches: Filter['matches'] = (headers) => toTruth(evaluate(headerValues(slots, headers))) === true;
  const keyLookup: FilterLookup | undefined = lookup && {
    field: `${isJms ? 'jms' : 'sql'} ${lookup.field}`,
    values: lookup.values.map(String),
    read: (headers) => lookup.operand(headerValues(slots, headers))?.toString() ?? null,
  };
  return { kind: 'filter', matches, key: { text, matches, lookup: keyLookup } };
}
