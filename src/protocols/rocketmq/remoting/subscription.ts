/** Tag and SQL filters. They see a message's properties under RocketMQ's names, such as `TAGS`. */
import { compileSqlFilter, FILTER_LIMITS, HEADERS, textHeader } from '../../../message/index.ts';
import { PROPERTY } from '../message.ts';
import type { RocketMessage } from '../message.ts';

export interface Expression {
  /** `TAG` or `SQL92`. */
  readonly type: string;
  readonly text: string;
}

export type MessageFilter = (message: RocketMessage) => boolean;

const SQL = 'SQL92';
export const EVERYTHING: Expression = { type: 'TAG', text: '*' };

const CACHED_MAX = 1000;

function tagFilter(text: string): MessageFilter | string {
  if (text.length > FILTER_LIMITS.bytes) return `a tag expression has at most ${FILTER_LIMITS.bytes} characters`;
  if (['', '*'].includes(text.trim())) return () => true;
  // Not `compileTagFilter`: RocketMQ allows tags that the queue engine does not.
  const tags = new Set<string | undefined>(text.split('||').map((tag) => tag.trim()));
  return ({ properties }) => tags.has(properties.get(PROPERTY.tags));
}

function sqlFilter(text: string): MessageFilter | string {
  const filter = compileSqlFilter(text);
  if (filter.kind === 'invalid') return `invalid SQL filter: ${filter.reason}`;
  // The compiler has replaced TAGS by the tag's header.
  return ({ properties }) =>
    filter.matches(
      [...properties].map(([name, value]) => textHeader(name === PROPERTY.tags ? HEADERS.tag : name, value)),
    );
}

/** Every pull names its filter, so compiled ones are kept. */
export class Filters {
  readonly #compiled = new Map<string, MessageFilter>();

  /** A string is the fault. */
  compile({ type, text }: Expression): MessageFilter | string {
    if (type !== SQL && type !== EVERYTHING.type) return 'the expression type must be TAG or SQL92';
    const key = `${type} ${text}`;
    const known = this.#compiled.get(key);
    if (known !== undefined) return known;
    const filter = type === SQL ? sqlFilter(text) : tagFilter(text);
    if (this.#compiled.size >= CACHED_MAX) this.#compiled.clear();
    if (typeof filter !== 'string') this.#compiled.set(key, filter);
    return filter;
  }
}
