/** Compiles the tag or SQL filter of a ReceiveMessage call, and expresses it as a selector for consumers of a queue. */
import { compileSqlFilter, compileTagFilter } from '../../../message/index.ts';
import type { Filter } from '../../../message/index.ts';
import { Code, refusal, v2 } from './api.ts';
import type { apache, Refusal } from './api.ts';

export interface ReceiveFilter extends Filter {
  /** The same condition in SQL-92; empty if every message matches. */
  readonly selector: string;
}

function tagSelector(tags: readonly string[]): string {
  if (tags.length === 0 || tags.join() === '*') return '';
  return `TAGS IN (${tags
    .toSorted()
    .map((tag) => `'${tag.replaceAll("'", "''")}'`)
    .join(',')})`;
}

export function filterOf({ filterExpression }: apache.rocketmq.v2.ReceiveMessageRequest): ReceiveFilter | Refusal {
  const text = filterExpression?.expression ?? '';
  const tags =
    filterExpression?.type === v2.FilterType.SQL ? null : text.split('||').flatMap((tag) => tag.trim() || []);
  const filter = tags === null ? compileSqlFilter(text) : compileTagFilter(tags.join('||'));
  if (filter.kind === 'invalid') return refusal(Code.ILLEGAL_FILTER_EXPRESSION, `filter_expression: ${filter.reason}`);
  return { ...filter, selector: tags === null ? text.trim() : tagSelector(tags) };
}
