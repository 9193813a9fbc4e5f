/** The routes that publish one message and get a few, with the rules and permissions of AMQP's `basic.publish` and `basic.get`. */
import { Buffer, isUtf8 } from 'node:buffer';
import { queueMode } from '../../../../cluster/metadata/index.ts';
import { MANAGEMENT } from '../../../../config/index.ts';
import type { HttpAnswer } from '../../../../platform/ports/index.ts';
import { QUEUE_GROUP, subscriptionPolicy } from '../../../../queue/engine/index.ts';
import { DIRECT_REPLY, memoryOf, readEnvelope } from '../../../../queue/routing/index.ts';
import type { Fetched, QueueTraits, RoutingResult, Session } from '../../../../queue/routing/index.ts';
import { ok } from '../../../../queue/service/index.ts';
import type { Settlement, Source } from '../../../../queue/service/index.ts';
import { ANONYMOUS, userName } from '../../../../security/index.ts';
import type { AmqpMessages } from '../../../index.ts';
import { requestName, untilAdmitted } from '../../api/queue-calls.ts';
import { badRequest, notFound } from '../errors.ts';
import { integerField, tableField, textField } from '../fields.ts';
import { reply } from '../replies.ts';
import { route, vhostOf } from '../route.ts';
import type { ManagementCall, ManagementRoute } from '../route.ts';
import { exchangeName, queueOf, withSession } from '../routing-calls.ts';

const GET_COUNT_MAX = 1000;
/** A get takes no further message once it holds so many bytes. */
const GET_BYTES_MAX = 4 << 20;
/** Nor after this long, because the queue's consumers cannot have what it holds. */
const GET_MS_MAX = 10_000;
/** Outlasts a get. A lock that expired meanwhile would count as a failed attempt, and the get would take its message again. */
const LOCK = { lockMs: 3_600_000 };
const ROUTING_KEY_BYTES_MAX = 255;
const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/;

/** Looking at a message is no failed attempt, so it cannot reach a delivery limit. */
const LOOK: Settlement = { kind: 'release', delayMs: 0, failed: false };
const ACK_MODES: ReadonlyMap<string, Settlement> = new Map<string, Settlement>([
  ['ack_requeue_true', LOOK],
  ['ack_requeue_false', { kind: 'ack' }],
  ['reject_requeue_true', { kind: 'release', delayMs: 0 }],
  ['reject_requeue_false', { kind: 'reject' }],
]);

function payloadOf({ body, node }: ManagementCall): Buffer {
  const [payload, encoding] = [textField(body, 'payload'), textField(body, 'payload_encoding')];
  if (encoding !== 'string' && encoding !== 'base64')
    throw badRequest(`unsupported payload_encoding '${encoding}': use string or base64`);
  if (
    encoding === 'base64' &&
    !(BASE64.test(payload.replaceAll(/\s/g, '')) && payload.replaceAll(/\s/g, '').length % 4 === 0)
  )
    throw badRequest('the payload is not base64');
  const bytes = Buffer.from(payload, encoding === 'string' ? 'utf8' : 'base64');
  const port = node.options.config.protocols.find(({ name }) => name === MANAGEMENT);
  const max = Number(port?.settings['amqp.max.message.bytes'] ?? Infinity);
  if (bytes.length > max) throw badRequest(`message size ${bytes.length} is larger than configured max size ${max}`);
  return bytes;
}

async function publish(call: ManagementCall): Promise<HttpAnswer> {
  const [vhost, { body, caller, request }] = [vhostOf(call), call];
  const [routingKey, properties] = [textField(body, 'routing_key'), tableField(body, 'properties')];
  const value = payloadOf(call);
  if (Buffer.byteLength(routingKey) > ROUTING_KEY_BYTES_MAX)
    throw badRequest(`routing_key must have at most ${ROUTING_KEY_BYTES_MAX} bytes`);
  const mapped = (await call.loadAmqpMessages()).fromJson(properties);
  if (typeof mapped === 'string') throw badRequest(mapped);
  const user = caller.principal === ANONYMOUS ? 'guest' : userName(caller.principal);
  if ((properties['user_id'] ?? user) !== user)
    throw badRequest(
      `user_id property set to '${properties['user_id'] as string}' but authenticated user was '${user}'`,
    );
  if (properties['reply_to'] === DIRECT_REPLY) throw badRequest('fast reply consumer does not exist');
  const message = { ...mapped, exchange: exchangeName(call), routingKey, value };
  await untilAdmitted(call, [['producer_byte_rate', value.length]]);
  const outcome = await withSession(call, vhost, async (session) => {
    const refusal = session.checkPublish(message.exchange, routingKey);
    if (refusal?.code === 'not-found') throw notFound('exchange_not_found');
    return refusal ?? session.publish(message);
  });
  if (request.connection !== undefined) request.connection.published += 1;
  return reply({ routed: outcome === 'routed' });
}

interface GetRequest {
  readonly queue: string;
  readonly count: number;
  readonly settlement: Settlement;
  readonly isBase64: boolean;
  readonly truncate: number;
}

function getRequestOf(call: ManagementCall): GetRequest {
  const { body } = call;
  const [mode, count, encoding] = [
    textField(body, 'ackmode'),
    integerField(body, 'count'),
    textField(body, 'encoding'),
  ];
  const [settlement, truncate] = [ACK_MODES.get(mode), integerField(body, 'truncate', Number.MAX_SAFE_INTEGER)];
  if (settlement === undefined)
    throw badRequest(`Invalid ackmode value: ${mode}. Valid values are: ${[...ACK_MODES.keys()].join(', ')}`);
  if (encoding !== 'auto' && encoding !== 'base64')
    throw badRequest('Unsupported encoding. Please use auto or base64.');
  if (count < 0 || truncate < 0) throw badRequest('count and truncate must not be negative');
  const isBase64 = encoding === 'base64';
  return { queue: call.param('queue'), count: Math.min(count, GET_COUNT_MAX), settlement, isBase64, truncate };
}

function messageRow(
  amqp: AmqpMessages,
  wanted: GetRequest,
  traits: QueueTraits,
  fetched: Omit<Fetched, 'settle'>,
): object {
  const { delivery, remaining } = fetched;
  const { exchange, routingKey, deaths } = readEnvelope(delivery.headers, wanted.queue);
  const payload = Buffer.from(delivery.value?.subarray(0, wanted.truncate) ?? []);
  const isText = !wanted.isBase64 && isUtf8(payload);
  return {
    payload_bytes: delivery.value?.length ?? 0,
    redelivered: delivery.attempts > 1,
    exchange,
    routing_key: routingKey,
    message_count: remaining,
    properties: amqp.toJson(delivery, deaths, traits),
    payload: payload.toString(isText ? 'utf8' : 'base64'),
    payload_encoding: isText ? 'string' : 'base64',
  };
}

/** Nothing is settled before all is taken, or a requeued message would come again. */
async function take(call: ManagementCall, wanted: GetRequest, session: Session): Promise<RoutingResult<object[]>> {
  const [amqp, traits] = [await call.loadAmqpMessages(), session.traitsOf(wanted.queue)];
  const taken: Fetched[] = [];
  const { clock } = call.node.options.ports;
  const deadline = clock.now() + GET_MS_MAX;
  let bytes = 0;
  while (taken.length < wanted.count && bytes < GET_BYTES_MAX && clock.now() < deadline) {
    if (call.request.isGone?.() === true) break;
    const result = await session.get(wanted.queue, LOCK);
    if (result.kind === 'error' && taken.length === 0) return result;
    if (result.kind === 'error' || result.value === null) break;
    taken.push(result.value);
    const { delivery, settle } = result.value;
    bytes += memoryOf(delivery);
    // A message's own lock, such as beanstalkd's time to run, overrides the consumer's.
    if (delivery.lockMs < LOCK.lockMs) await settle(delivery, { kind: 'renew', ...LOCK });
  }
  await untilAdmitted(call, [['consumer_byte_rate', bytes]]);
  const rows = taken.map((fetched) => messageRow(amqp, wanted, traits, fetched));
  const settlement = call.request.isGone?.() === true ? LOOK : wanted.settlement;
  // A message whose settlement fails is delivered again, as in AMQP. An error here would lose the others.
  await Promise.all(taken.map(({ delivery, settle }) => settle(delivery, settlement)));
  return ok(rows);
}

/** Under flow control, a delivery uses up a permit or waits for one. */
function isFlowControlled({ node }: ManagementCall, name: string): boolean {
  const topic = node.image().topicsByName.get(name);
  if (topic === undefined || queueMode(topic) !== 'queue') return false;
  const { limits, isPaused } = subscriptionPolicy(node.image(), topic, QUEUE_GROUP);
  return limits !== undefined || isPaused === true;
}

/** Shows the ready messages without delivering them, so they do not become `redelivered` as they do in RabbitMQ. */
async function peek(
  call: ManagementCall,
  wanted: GetRequest,
  session: Session,
  source: Source,
): Promise<RoutingResult<object[]>> {
  const operations = call.node.operations.as(call.caller, requestName(call));
  const peeked = await operations.run('peek', source, { state: 'ready', max: wanted.count });
  if (peeked.kind === 'error') return peeked;
  const counts = await operations.run('counts', source);
  if (counts.kind === 'error') return counts;
  const ready = counts.value.reduce((sum, each) => sum + each.counts.ready, 0);
  // A peek does not tell failed deliveries from others.
  const [amqp, traits] = [
    await call.loadAmqpMessages(),
    { ...session.traitsOf(wanted.queue), showsDeliveryCount: false },
  ];
  const rows: object[] = [];
  let bytes = 0;
  for (const message of peeked.value) {
    if (bytes >= GET_BYTES_MAX) break;
    bytes += memoryOf(message);
    const delivery = { ...message, source, token: 0, attempts: message.attempts + 1 };
    rows.push(messageRow(amqp, wanted, traits, { delivery, remaining: Math.max(0, ready - rows.length - 1) }));
  }
  await untilAdmitted(call, [['consumer_byte_rate', bytes]]);
  return ok(rows);
}

async function get(call: ManagementCall): Promise<HttpAnswer> {
  const vhost = vhostOf(call);
  const topic = queueOf(call, vhost)?.topic;
  if (topic === undefined) throw notFound('queue_not_found');
  const wanted = getRequestOf(call);
  const peeks = wanted.settlement === LOOK && topic !== null && isFlowControlled(call, topic);
  const rows = await withSession(call, vhost, (session) =>
    peeks ? peek(call, wanted, session, { topic }) : take(call, wanted, session),
  );
  if (call.request.connection !== undefined) call.request.connection.delivered += rows.length;
  return reply(rows);
}

export const MESSAGE_ROUTES: readonly ManagementRoute[] = [
  route('POST /exchanges/:vhost/:exchange/publish', 'filtered', publish),
  route('POST /queues/:vhost/:queue/get', 'filtered', get),
];
