/** Endpoints for the messages of a queue: publish, receive, settle, peek, kick, redrive, find and trace. */
import { Buffer } from 'node:buffer';
import { Type } from 'typebox';
import type { Static } from 'typebox';
import { decodeReport, labelOf, optionHeaders, readDeadLetter, readStage } from '../../../../message/index.ts';
import { originFilter, recordFromJson, recordJson, reportJson, stillForwarding } from '../../../../operations/index.ts';
import { deadLetterQueuesOf, isDeadLetterQueue, subscriptionStates } from '../../../../operations/queue-state/index.ts';
import { millisecondsOrNull } from '../../../../platform/units/index.ts';
import type { PeekedMessage, Settlement, StoredMessage } from '../../../../queue/service/index.ts';
import { onTopic } from '../../route.ts';
import { ApiError } from '../api-error.ts';
import { endpoint } from '../endpoint.ts';
import type { ApiCall, DeepReadonly } from '../endpoint.ts';
import {
  accountOf,
  forOperation,
  namesOf,
  operate,
  operationsOf,
  QUEUE_STATUS,
  queuesOf,
  requestName,
  requireQueue,
  sourceOf,
  valueOf,
  viewOf,
} from '../queue-calls.ts';
import { parseReceipt, receiptFormat, refuseOtherQueue } from '../receipts.ts';
import * as schemas from '../schemas/index.ts';
import { Count, Duration, input, MessageId, oneOf, Page, SubscriptionGroup } from '../schemas/index.ts';
import { shownErrors } from '../shown-errors.ts';
import { hasEnded } from '../sessions.ts';
import { settleReport } from '../settle-report.ts';
import { asConsumer, parseEach, produceAll, rawRecord } from './records.ts';

const WAIT_MS_MAX = 60_000;
const IN_GROUP = input({ group: SubscriptionGroup });

export const DELIVERY_OPTIONS = {
  delay: Type.Optional(Duration),
  deliverAt: Type.Optional(Type.String({ description: 'ISO 8601 with a time zone, or milliseconds since 1970.' })),
  priority: Type.Optional(Type.Integer({ minimum: 0, description: '0 is the most urgent. Default: 1024.' })),
  ttl: Type.Optional(Duration),
  attempts: Type.Optional(
    Type.Integer({ minimum: 1, description: "Deliveries before dead-lettering. Default: the queue's." }),
  ),
  backoff: Type.Optional(Type.String({ description: 'Such as fixed:5s or exponential:1s,max=1h,jitter=0.5.' })),
  tag: Type.Optional(Type.String()),
};

export function milliseconds(field: string, given: string | number): number {
  const value = typeof given === 'number' ? Math.ceil(given) : millisecondsOrNull(given);
  if (value === null)
    throw new ApiError(400, `${field}: "${String(given).slice(0, 100)}" is not a duration such as 500ms, 30s or 1h30m`);
  return value;
}

/** Charges the messages to the caller's consumer quota. */
export function shown<Message extends StoredMessage, More>(
  call: ApiCall,
  messages: readonly Message[],
  more: (message: Message) => More,
  topic = call.param('topic'),
): { messages: (ReturnType<typeof recordJson> & More)[] } {
  accountOf(call).charge(
    'consumer_byte_rate',
    messages.reduce((sum, { key, value }) => sum + (key?.length ?? 0) + (value?.length ?? 0), 0),
  );
  return {
    messages: messages.map((message) => ({
      ...recordJson(topic, message.partition, {
        ...message,
        storedTimestamp: message.timestamp,
        sequence: -1,
      }),
      ...more(message),
    })),
  };
}

export function shownPeeked(
  call: ApiCall,
  messages: readonly PeekedMessage[],
  topic?: string,
): DeepReadonly<Static<typeof schemas.Peeked>> {
  const more = ({
    state,
    cause,
    attempts,
    priority,
    dueAt,
    lockLeftMs,
    runMs,
    headers,
    errors = [],
  }: PeekedMessage) => {
    const letter = readDeadLetter(headers);
    const deadLetter = letter && {
      ...letter,
      errors: shownErrors(call, letter.errors),
      origin: { ...letter.origin, ...namesOf(call, letter.origin.topic) },
    };
    return {
      ...labelOf(headers),
      state,
      cause,
      attempts,
      priority,
      dueAt,
      lockLeftMs,
      runMs: runMs ?? null,
      errors: shownErrors(call, errors),
      deadLetter,
    };
  };
  return shown(call, messages, more, topic);
}

const publish = endpoint({
  method: 'POST',
  path: '/queues/:topic/messages',
  summary: 'Publish messages',
  requires: onTopic('write'),
  query: input({
    key: Type.Optional(Type.String()),
    ...DELIVERY_OPTIONS,
    dedupeId: Type.Optional(Type.String({ description: 'Later messages with this id are dropped for a time.' })),
    dedupeWindow: Type.Optional(Duration),
    debounce: Type.Optional(Duration),
    jobId: Type.Optional(
      Type.String({ description: 'Later messages with this id are dropped while this one is unfinished.' }),
    ),
  }),
  body: schemas.NewRecords,
  rawBody: rawRecord,
  returns: schemas.Produced,
  handle(call) {
    const { key = null, ...options } = call.query;
    requireQueue(call, call.node.queues.as(call.caller, requestName(call)));
    const headers = optionHeaders(options);
    const records = parseEach('records', call.body.records, (record) => recordFromJson({ key, ...record }));
    return produceAll(
      call,
      records.map((record) => ({ ...record, headers: [...headers, ...(record.headers ?? [])] })),
    );
  },
});

function stageJson(partition: number, offset: number, headers: StoredMessage['headers']) {
  const resumed = readStage(headers);
  const state = decodeReport(resumed?.state ?? null);
  return {
    stage: resumed?.stage ?? null,
    state: reportJson('value' in state ? state.value : undefined),
    waitId: resumed && `${partition}-${offset}-${resumed.token}`,
  };
}

const receive = endpoint({
  method: 'POST',
  path: '/queues/:topic/receive',
  summary: 'Lock and return ready messages',
  requires: onTopic('read'),
  waits: true,
  query: input({
    group: SubscriptionGroup,
    max: Type.Integer({ minimum: 1, maximum: 1000, default: 1 }),
    wait: Type.String({ default: '0s', description: 'How long to wait for the first message; at most 60s.' }),
    lock: Type.Optional(Duration),
  }),
  returns: schemas.Received,
  async handle(call) {
    const { max, wait, lock } = call.query;
    const options = {
      max,
      mobility: { kind: 'receipt', isJobWorker: true } as const,
      waitMs: milliseconds('wait', wait),
      ...(lock !== undefined && { lockMs: milliseconds('lock', lock) }),
    };
    if (options.waitMs > WAIT_MS_MAX) throw new ApiError(400, `wait: ${wait} is longer than 60s`);
    const [queues, source] = [await queuesOf(call, ['consumer_byte_rate', 0]), sourceOf(call)];
    const textOf = receiptFormat(call);
    const deliveries = valueOf(await asConsumer(call, source.group ?? '', queues.receive(source, options)));
    if (
      call.request.isGone?.() === true ||
      (call.login !== null && hasEnded(call.login, call.node.options.ports.clock.wallNow()))
    ) {
      await Promise.all(deliveries.map((each) => queues.settle(source, each, { kind: 'release', uncounted: true })));
      throw new ApiError(401, 'the connection or the login ended during the wait');
    }
    if (call.request.connection !== undefined) call.request.connection.delivered += deliveries.length;
    return shown(
      call,
      deliveries,
      ({ partition, offset, token, headers, attempts, lockMs, maxAttempts, isLastAttempt = false }) => ({
        ...labelOf(headers),
        receipt: textOf({ partition, offset, token }),
        ...stageJson(partition, offset, headers),
        attempts,
        lockMs,
        ...(maxAttempts !== undefined && { maxAttempts: maxAttempts || null, isLastAttempt }),
      }),
    );
  },
});

function settlementOf({ action = 'ack', duration }: Static<typeof schemas.Settle>): Settlement {
  if (action === 'postpone') {
    if (duration === undefined) throw new ApiError(400, 'postpone needs a duration');
    return { kind: 'release', uncounted: true, wasStarted: true, delayMs: milliseconds('duration', duration) };
  }
  if (duration === undefined) return { kind: action === 'retry' ? 'release' : action };
  if (action === 'retry') return { kind: 'release', delayMs: milliseconds('duration', duration) };
  if (action === 'renew') return { kind: 'renew', lockMs: milliseconds('duration', duration) };
  throw new ApiError(400, `duration applies to retry, postpone and renew, not to ${action}`);
}

const settle = endpoint({
  method: 'POST',
  path: '/queues/:topic/settle',
  summary: 'Acknowledge, retry, postpone, reject, bury or renew received messages',
  requires: onTopic('read'),
  query: IN_GROUP,
  body: schemas.Settle,
  returns: schemas.Settled,
  async handle(call) {
    const [receipts, settlement] = [call.body.receipts.map((text) => parseReceipt(text)), settlementOf(call.body)];
    const report = settleReport(call, call.body);
    const queues = await queuesOf(call);
    const settled = Promise.all(
      receipts.map(
        async (each) =>
          refuseOtherQueue(call, each) ?? queues.settle(sourceOf(call), { ...each.receipt, report }, settlement),
      ),
    );
    call.request.connection?.work.track(settled);
    const outcomes = await settled;
    const results = outcomes.map((each) => (each.kind === 'ok' ? 'ok' : each.code));
    const failed = outcomes.find((each) => each.kind === 'error');
    if (failed !== undefined) throw new ApiError(QUEUE_STATUS[failed.code], failed.message, { results });
    return { results };
  },
});

const peek = endpoint({
  method: 'GET',
  path: '/queues/:topic/messages',
  summary: 'Show the messages in a state, in the order in which they will leave it',
  requires: forOperation('peek'),
  query: input({
    group: SubscriptionGroup,
    state: oneOf(schemas.PEEK_STATES, { default: 'ready' }),
    limit: Page.limit,
  }),
  returns: schemas.Peeked,
  async handle(call) {
    const operations = await operationsOf(call, ['consumer_byte_rate', 0]);
    const messages = valueOf(
      await operations.run('peek', sourceOf(call), { state: call.query.state, max: call.query.limit }),
    );
    return shownPeeked(call, messages);
  },
});

const kick = endpoint({
  method: 'POST',
  path: '/queues/:topic/kick',
  summary: 'Make one delayed or buried message ready, or those of a state',
  requires: forOperation('kick'),
  query: IN_GROUP,
  body: input({
    ...Type.Partial(MessageId).properties,
    state: Type.Optional(oneOf(['buried', 'delayed'], { description: 'Instead of partition and offset.' })),
    max: Type.Optional(Type.Integer({ minimum: 1, description: 'With state. Default: all.' })),
  }),
  returns: Type.Object({ kicked: Count }),
  async handle(call) {
    const { partition, offset, state, max } = call.body;
    if (state !== undefined && partition === undefined && offset === undefined)
      return { kicked: await operate(call, 'kick', { state, max: max ?? 0x7fff_ffff }) };
    if (partition === undefined || offset === undefined || state !== undefined || max !== undefined)
      throw new ApiError(400, 'give either partition and offset, or state and perhaps max');
    return { kicked: await operate(call, 'kick', { partition, offset }) };
  },
});

async function waitingIn(call: ApiCall): Promise<{ readonly waiting?: number }> {
  const view = viewOf(call);
  const waiting = await stillForwarding(call.kafka(), async () => {
    const topic = view.image().topicsByName.get(call.param('topic'));
    const states = topic && (await subscriptionStates(view, topic));
    return states?.kind === 'ok' ? (states.value[0]?.states['forwarding'] ?? 0) : null;
  });
  return waiting === null ? {} : { waiting };
}

const redrive = endpoint({
  method: 'POST',
  path: '/queues/:topic/redrive',
  summary: 'Move dead letters back to where they came from',
  requires: forOperation('redrive'),
  needs: 'read on the topic, and write on each origin',
  body: schemas.Redrive,
  returns: schemas.Redriven,
  async handle(call) {
    const [topic, { origin, group, ...options }] = [call.param('topic'), call.body];
    if (origin === undefined && group !== undefined) throw new ApiError(400, 'group applies only together with origin');
    const filter = origin === undefined ? options.filter : originFilter(origin, group, options.filter);
    const progress = await operate(call, 'redrive', { max: 1000, ...options, filter });
    const view = viewOf(call);
    const others = progress.redriven > 0 || isDeadLetterQueue(view, topic) ? [] : deadLetterQueuesOf(view, topic, '');
    if (others.length === 0) return { ...progress, ...(progress.cursor === null && (await waitingIn(call))) };
    return {
      ...progress,
      note: `${topic} is not a dead-letter queue: redrive ${others.join(', ')} with origin=${topic}`,
    };
  },
});

const find = endpoint({
  method: 'GET',
  path: '/queues/:topic/find',
  summary: 'Find messages by key, with queue.trace=true',
  requires: forOperation('find'),
  query: input({ key: Type.String(), limit: Page.limit }),
  returns: schemas.Found,
  async handle(call) {
    const found = await operate(call, 'find', { key: Buffer.from(call.query.key), max: call.query.limit });
    return { messages: found.map(({ partition, offset, timestamp }) => ({ partition, offset, timestamp })) };
  },
});

const trace = endpoint({
  method: 'GET',
  path: '/queues/:topic/trace',
  summary: 'What happened to a message, with queue.trace=true',
  requires: forOperation('trace'),
  query: MessageId,
  returns: schemas.Trace,
  handle: async (call) => ({ events: await operate(call, 'trace', call.query) }),
});

export const MESSAGE_ENDPOINTS = [publish, receive, settle, peek, kick, redrive, find, trace];
