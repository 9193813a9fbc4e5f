/** The filters of a source. One that is unknown refuses the link, because a client may not notice that it was ignored. */
import { filterText } from '../../../queue/activemq/index.ts';
import type { StreamOptions } from '../../../queue/routing/index.ts';
import { AmqpError } from '../codec/amqp-error.ts';
import type { Field } from '../codec/field-table.ts';
import { FILTER_ARGUMENT, filterOf, OFFSET_ARGUMENT, startOf, UNFILTERED_ARGUMENT } from '../stream-options.ts';
import { Fault, numberOf, symbol, textOf, typedOf } from './codec/values.ts';
import type { Fields, Value } from './codec/values.ts';
import { quoted, unsupported } from './faults.ts';
import { fieldOf } from './field-values.ts';
import { compilePropertyFilter } from './property-filter.ts';
import type { PropertyFilter } from './property-filter.ts';

export interface Filters {
  /** In the JMS dialect. */
  selector: string | null;
  noLocal: boolean;
  /** Null if no filter asks for a stream. */
  stream: StreamOptions | null;
  readonly properties: PropertyFilter[];
}

const STREAM_ARGUMENTS: ReadonlyMap<string, string> = new Map([
  ['rabbitmq:stream-offset-spec', OFFSET_ARGUMENT],
  ['rabbitmq:stream-filter', FILTER_ARGUMENT],
  ['rabbitmq:stream-match-unfiltered', UNFILTERED_ARGUMENT],
]);
const [SELECTOR, NO_LOCAL] = ['apache.org:selector-filter:string', 'apache.org:no-local-filter:list'];
const [PROPERTIES, APPLICATION_PROPERTIES] = ['amqp:properties-filter', 'amqp:application-properties-filter'];
/** By a descriptor's code, or by the name that clients give to a filter. */
const ALIASES: ReadonlyMap<number | string, string> = new Map<number | string, string>([
  [0x468c_0000_0004, SELECTOR],
  [0x468c_0000_0003, NO_LOCAL],
  [0x173, PROPERTIES],
  [0x174, APPLICATION_PROPERTIES],
  [0x120, 'amqp:sql-filter'],
  ['jms-selector', SELECTOR],
  ['no-local', NO_LOCAL],
]);

export const selectorFilter = (selector: string): Fields =>
  new Map([['jms-selector', { type: 'described', descriptor: symbol(SELECTOR), value: selector }]]);

/** The descriptor says what a filter is. Clients of RabbitMQ also use its name for that. */
function identify(name: string, given: Value): readonly [kind: string, value: Value] {
  const typed = typedOf(given);
  if (typed?.type !== 'described') return [ALIASES.get(name) ?? name, given];
  const kind = textOf(typed.descriptor) ?? ALIASES.get(numberOf(typed.descriptor) ?? -1) ?? name;
  return [STREAM_ARGUMENTS.has(name) ? name : (ALIASES.get(kind) ?? kind), typed.value];
}

function streamOf(given: ReadonlyMap<string, Value>, now: number): StreamOptions | Fault {
  const table = new Map([...given].map(([name, value]): [string, Field] => [name, fieldOf(value)]));
  const offset = typedOf(given.get(OFFSET_ARGUMENT));
  // 0-9-1's timestamps have only seconds.
  const start =
    offset?.type === 'timestamp'
      ? { time: Math.min(Math.max(0, Number(offset.value)), Number.MAX_SAFE_INTEGER) }
      : startOf(table.get(OFFSET_ARGUMENT), now);
  if (start === null)
    return new Fault(
      'invalid-field',
      'rabbitmq:stream-offset-spec must be first, last, next, an offset, a timestamp or an interval',
    );
  const filter = filterOf(table);
  return filter instanceof AmqpError
    ? new Fault('invalid-field', filter.message.replace(/^.*arg 'x-/, "invalid filter 'rabbitmq:"))
    : { start, filter };
}

export function readFilters(given: Fields | null, now: number): Filters | Fault {
  const filters: Filters = { selector: null, noLocal: false, stream: null, properties: [] };
  const ofStream = new Map<string, Value>();
  const seen = new Set<string>();
  for (const [name, described] of given ?? []) {
    if (described === null) continue;
    const [kind, value] = identify(name, described);
    if (seen.has(kind)) return unsupported(`a second filter of the type ${quoted(kind)}`);
    seen.add(kind);
    const argument = STREAM_ARGUMENTS.get(kind);
    if (argument !== undefined) ofStream.set(argument, value);
    else if (kind === NO_LOCAL) filters.noLocal = true;
    else if (kind === SELECTOR && typeof value === 'string') filters.selector = filterText(value);
    else if (kind === PROPERTIES || kind === APPLICATION_PROPERTIES) {
      const filter = compilePropertyFilter(value, kind === PROPERTIES ? 'properties' : 'applicationProperties');
      if (filter instanceof Fault) return filter;
      filters.properties.push(filter);
    } else return unsupported(`the filter ${quoted(kind)}`);
  }
  const stream = ofStream.size === 0 ? null : streamOf(ofStream, now);
  return stream instanceof Fault ? stream : { ...filters, stream };
}
