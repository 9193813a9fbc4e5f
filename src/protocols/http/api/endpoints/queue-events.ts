/** The endpoint that follows a queue's events: one long poll, from a position. */
import { Type } from 'typebox';
import type { Static } from 'typebox';
import { parsePosition, positionsIn } from '../../../../client/index.ts';
import type { EventPosition } from '../../../../client/index.ts';
import {
  decodeReport,
  EVENT_LIMITS,
  EVENT_TYPES,
  FIRST_CURSOR,
  NO_LABEL,
  POLL_PREFIX,
} from '../../../../message/index.ts';
import type { EventPages, LoggedEvent } from '../../../../message/index.ts';
import { reportJson } from '../../../../operations/index.ts';
import { sleep } from '../../../../platform/ports/index.ts';
import { ApiError } from '../api-error.ts';
import { endpoint } from '../endpoint.ts';
import type { ApiCall, DeepReadonly } from '../endpoint.ts';
import { accountOf, forOperation, operationsOf, sourceOf, valueOf } from '../queue-calls.ts';
import { AttemptError, Count, input, JOB_LABEL, nullable, oneOf, SubscriptionGroup } from '../schemas/index.ts';
import { milliseconds } from './messages.ts';

const WAIT_MS_MAX = 30_000;
/** Between two reads that brought no event while a partition was unavailable. */
const OUTAGE_PAUSE_MS = 100;

const Events = Type.Object({
  events: Type.Array(
    Type.Object({
      type: oneOf(EVENT_TYPES),
      id: Type.String(),
      ...JOB_LABEL,
      cause: Type.String({ description: 'Empty for progress.' }),
      isFinal: Type.Boolean(),
      error: nullable(AttemptError),
      progress: Type.Unknown({ description: 'Any JSON value. Bytes are {"base64": ...}. Null if there is none.' }),
      result: Type.Unknown({ description: 'As `progress`.' }),
      resultDropped: nullable(Type.String(), 'Why the result was not stored.'),
      position: Type.String({ description: 'Store it to continue just after this event.' }),
    }),
  ),
  gaps: Type.Array(Type.Object({ partition: Count, reason: Type.String(), from: Count, end: Count }), {
    description: 'Log offsets whose events are gone: deleted, damaged or truncated.',
  }),
  unavailable: Type.Array(Type.Object({ partition: Count, reason: Type.String() }), {
    description: 'Their events come in a later response.',
  }),
  next: Type.String({ description: 'Send it as `from` with the next request.' }),
});

type Read = DeepReadonly<Omit<Static<typeof Events>, 'next'>> & { readonly end: EventPosition };

function eventJson(
  { type, cause, isFinal, error, value, label = NO_LABEL }: LoggedEvent,
  id: string,
  position: string,
) {
  const report = decodeReport(value === null ? null : Buffer.from(value, 'base64'));
  const reported = reportJson('value' in report ? report.value : undefined);
  const [progress, result] = type === 'progress' ? [reported, null] : [null, reported];
  const resultDropped = report.kind === 'dropped' ? report.reason : null;
  return { type, id, ...label, cause, isFinal, error, progress, result, resultDropped, position };
}

/** The partitions share `limit`, so that a busy one does not hold up the others. */
function readOf(topic: string, { topicId, pages }: EventPages, from: EventPosition | undefined, limit: number): Read {
  const cursors = pages.map((_page, at) => from?.cursors[at] ?? FIRST_CURSOR);
  const end = { topicId, cursors: [...cursors, ...(from?.cursors.slice(pages.length) ?? [])] };
  const read = [...pages.entries()].flatMap(([partition, page]) =>
    typeof page === 'string' ? [] : [{ partition, ...page }],
  );
  for (const { partition, events, cursor } of read) if (events.length === 0) end.cursors[partition] = cursor;
  const filled = read.filter(({ events }) => events.length > 0);
  const share = Math.ceil(limit / Math.max(filled.length, 1));
  const events = filled.flatMap(({ partition, events: all, cursor }) => {
    const [taken, positionAt] = [all.slice(0, share), positionsIn(end, partition)];
    end.cursors[partition] = taken.length < all.length ? (taken.at(-1)?.cursor ?? cursor) : cursor;
    return taken.map((each) => eventJson(each, `${topic}:${partition}:${each.offset}`, positionAt(each.cursor)));
  });
  const gaps = read.flatMap(({ partition, gap }) => (gap === null ? [] : [{ partition, ...gap }]));
  const unavailable = pages.flatMap((reason, partition) => (typeof reason === 'string' ? [{ partition, reason }] : []));
  return { events, gaps, unavailable, end };
}

function positionOf(text: string): EventPosition {
  try {
    return parsePosition(text);
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    throw new ApiError(400, 'from must be the `next` of a response, or the `position` of an event');
  }
}

const freeNames = new WeakMap<ApiCall['node'], string[]>();

/**
 * Lends a poll a name that no running poll has. A leader ends the waits that a name has left behind at its next wait, and one of
 * release 0.9.0 counts each name as a listener. So names are used again, and a node has only as many as it had polls at once.
 */
function borrowName(node: ApiCall['node']): Disposable & { readonly name: string } {
  const free = freeNames.getOrInsert(node, []);
  const name = free.pop() ?? POLL_PREFIX + Buffer.from(node.options.ports.random.bytes(4)).toString('base64url');
  return { name, [Symbol.dispose]: () => void free.push(name) };
}

const events = endpoint({
  method: 'GET',
  path: '/queues/:topic/events',
  summary: 'Follow the completions, failures and progress of all jobs',
  requires: forOperation('events'),
  waits: true,
  query: input({
    group: SubscriptionGroup,
    from: Type.Optional(Type.String({ description: "A response's `next`, or an event's `position`. Default: now." })),
    wait: Type.String({ default: '0s', description: 'How long to wait for the first event; at most 30s.' }),
    limit: Type.Integer({
      minimum: 1,
      maximum: 1000,
      default: 100,
      description: 'Rounded up to a share for each partition.',
    }),
  }),
  returns: Events,
  async handle(call) {
    const [{ from, wait, limit }, { clock }] = [call.query, call.node.options.ports];
    const waitMs = milliseconds('wait', wait);
    if (waitMs > WAIT_MS_MAX) throw new ApiError(400, `wait: ${wait} is longer than 30s`);
    let position = from === undefined ? undefined : positionOf(from);
    const [operations, source] = [await operationsOf(call, ['consumer_byte_rate', 0]), sourceOf(call)];
    using listener = borrowName(call.node);
    const deadline = clock.now() + waitMs;
    for (let leftMs = 0; ;) {
      const request = { listener: listener.name, from: position, waitMs: Math.min(leftMs, EVENT_LIMITS.waitMs) };
      const { end, ...read } = readOf(
        source.topic,
        valueOf(await operations.run('events', source, request)),
        position,
        limit,
      );
      [position, leftMs] = [end, Math.ceil(deadline - clock.now())];
      if (read.events.length + read.gaps.length > 0 || leftMs <= 0 || call.request.isGone?.() === true) {
        accountOf(call).charge('consumer_byte_rate', JSON.stringify(read.events).length);
        return { ...read, next: positionsIn(end, 0)(end.cursors[0] ?? FIRST_CURSOR) };
      }
      if (read.unavailable.length > 0) await sleep(clock, OUTAGE_PAUSE_MS);
    }
  },
});

export const QUEUE_EVENT_ENDPOINTS = [events];
