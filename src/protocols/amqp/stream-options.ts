/** Reads the arguments of `basic.consume` on a stream: where it starts, and its filter. */
import { intervalMs } from '../../queue/routing/index.ts';
import type { StreamFilter, StreamStart } from '../../queue/routing/index.ts';
import { AmqpError } from './codec/amqp-error.ts';
import { textOf } from './codec/field-table.ts';
import type { Field, Table } from './codec/field-table.ts';
import type { Fields } from './codec/methods.ts';
import type { ConsumerOptions } from './consumer-options.ts';

export const OFFSET_ARGUMENT = 'x-stream-offset';
export const FILTER_ARGUMENT = 'x-stream-filter';
export const UNFILTERED_ARGUMENT = 'x-stream-match-unfiltered';
const FILTER_VALUES_MAX = 256;
const FILTER_BYTES_MAX = 16 << 10;

const EFFECTS: ReadonlyMap<string, string | null> = new Map([
  [OFFSET_ARGUMENT, null],
  [FILTER_ARGUMENT, null],
  [UNFILTERED_ARGUMENT, null],
  ['x-priority', 'every consumer of a stream gets every message'],
  ['x-consumer-timeout', 'deliveries of a stream never time out'],
]);

const invalid = (name: string, expected: string): AmqpError =>
  new AmqpError('PRECONDITION_FAILED', `invalid arg '${name}': expected ${expected}`);
const clamped = (value: number): number => Math.min(Math.max(value, 0), Number.MAX_SAFE_INTEGER);

export function startOf(field: Field | undefined, wallNow: number): StreamStart | null {
  if (field === undefined) return 'next';
  if (typeof field.value === 'bigint')
    return field.type === 'T' ? { time: clamped(Number(field.value) * 1000) } : clamped(Number(field.value));
  const text = textOf(field);
  if (text === 'first' || text === 'last' || text === 'next') return text;
  const ageMs = intervalMs(text);
  return ageMs === null || ageMs === 0 ? null : { time: clamped(Math.floor(wallNow) - ageMs) };
}

export function filterOf(given: Table): StreamFilter | AmqpError | null {
  const [field, unfiltered] = [given.get(FILTER_ARGUMENT), given.get(UNFILTERED_ARGUMENT)];
  if (unfiltered !== undefined && unfiltered.type !== 't') return invalid(UNFILTERED_ARGUMENT, 'a boolean');
  if (field === undefined) return null;
  const items = field.type === 'A' ? field.value : [field];
  const values = items.flatMap((item) => textOf(item) ?? []);
  if (
    values.length < items.length ||
    values.length > FILTER_VALUES_MAX ||
    Buffer.byteLength(values.join('')) > FILTER_BYTES_MAX
  )
    return invalid(
      FILTER_ARGUMENT,
      `a string, or up to ${FILTER_VALUES_MAX} strings, of at most ${FILTER_BYTES_MAX} bytes in all`,
    );
  return { values, matchesUnfiltered: unfiltered?.value === true };
}

export function streamOptions(method: Fields<'basic.consume'>, wallNow: number): ConsumerOptions | AmqpError {
  const start = startOf(method.arguments.get(OFFSET_ARGUMENT), wallNow);
  if (start === null)
    return invalid(OFFSET_ARGUMENT, 'first, last, next, an offset, a timestamp or an interval such as 1h or 7D');
  const filter = filterOf(method.arguments);
  if (filter instanceof AmqpError) return filter;
  const ignored = new Map<string, string>();
  if (method.noLocal) ignored.set('no-local', 'the consumer also gets what its own connection publishes');
  if (method.exclusive) ignored.set('exclusive', 'a stream accepts other consumers too');
  for (const name of method.arguments.keys()) {
    const effect = EFFECTS.get(name);
    if (effect !== null) ignored.set(name, effect ?? 'it is unknown and has no effect');
  }
  return { options: { stream: { start, filter } }, ignored };
}

/** A stream is paced only by acknowledgements, so RabbitMQ demands both. */
export function refuseUnpaced(noAck: boolean, prefetch: number, stream: string): AmqpError | undefined {
  if (noAck) return new AmqpError('NOT_IMPLEMENTED', `automatic acknowledgement not supported by stream ${stream}`);
  return prefetch === Infinity
    ? new AmqpError('PRECONDITION_FAILED', `consumer prefetch count is not set for stream ${stream}`)
    : undefined;
}
