/** The requests with which RabbitMQ's AMQP 1.0 clients declare and delete queues, exchanges and bindings. Each is a call to routing. */
import type {
  Arguments,
  BindingDeclaration,
  QueueStatus,
  RoutingError,
  RoutingResult,
} from '../../../queue/routing/index.ts';
import { nodeName } from '../../index.ts';
import { argumentsOf } from '../header-values.ts';
import { decodeSegment, encodeSegment } from './addresses.ts';
import { Fault, fieldsOf, mapOf, typedOf, ulong } from './codec/values.ts';
import type { Value } from './codec/values.ts';
import type { SessionContext } from './context.ts';
import { faultOf, quoted } from './faults.ts';
import { tableOfFields, valueOfArgument } from './field-values.ts';

export interface Request {
  readonly method: string;
  readonly path: string;
  readonly body: Value;
}

export interface Response {
  readonly status: number;
  readonly body: Value;
}

/** A fault ends the session. */
type Answer = Response | Fault;
type Handler = (context: SessionContext, name: string, body: Value) => Answer | Promise<Answer>;
type Binding = Required<BindingDeclaration>;

const NO_CONTENT: Response = { status: 204, body: null };
const badRequest = (body: string): Response => ({ status: 400, body });
const counted = (count: number): Response => ({ status: 200, body: mapOf([['message_count', ulong(count)]]) });

/** @param statuses those that are not 400 */
function refusal(error: RoutingError, statuses: Partial<Record<RoutingError['code'], number>> = {}): Answer {
  if (error.code === 'denied' && statuses.denied === undefined) return faultOf(error);
  return { status: { unavailable: 503, full: 403, ...statuses }[error.code] ?? 400, body: error.message };
}

/** Nobody may change these, so a denial says nothing about the user's permissions. */
const reserved = (name: string): { readonly denied?: number } =>
  name === '' || name.startsWith('amq.') ? { denied: 403 } : {};
const done = (result: RoutingResult, statuses = {}): Answer =>
  result.kind === 'ok' ? NO_CONTENT : refusal(result, statuses);

/** The defaults also say which fields there are, and their types. */
function readBody<Shape extends Arguments>(body: Value, defaults: Shape): Shape | string {
  const fields = fieldsOf(body);
  if (fields === null) return 'the body must be a map';
  const given = Object.entries(argumentsOf(tableOfFields(fields))).filter(([, value]) => value !== null);
  const bad = given.find(
    ([name, value]) => !Object.hasOwn(defaults, name) || typeof value !== typeof defaults[name] || Array.isArray(value),
  );
  return bad === undefined ? { ...defaults, ...Object.fromEntries(given) } : `bad property ${quoted(bad[0])}`;
}

function describeQueue({ routing, owner, node }: SessionContext, status: QueueStatus, code: number): Response {
  const { name, messages, consumers } = status;
  const queue = routing.queue(owner.vhost, name);
  const partition = node.image().topicsByName.get(queue?.topic ?? '')?.partitions[0];
  const home = queue?.node ?? node.options.config.node;
  const [leader, replicas] = partition === undefined ? [home, [home]] : [partition.leader, partition.replicas];
  const given = { 'x-queue-type': 'classic', ...queue?.arguments };
  const fields: [string, Value][] = [
    ['name', name],
    ['vhost', owner.vhost],
    ['durable', queue?.durable ?? false],
    ['auto_delete', queue?.autoDelete ?? false],
    ['exclusive', queue?.exclusive ?? true],
    ['type', valueOfArgument(given['x-queue-type'], 'long')],
    ['arguments', valueOfArgument(given, 'long')],
    ['message_count', ulong(messages)],
    ['consumer_count', { type: 'uint', value: consumers }],
    ['replicas', { type: 'array', value: replicas.map(nodeName) }],
  ];
  if (leader !== null) fields.push(['leader', nodeName(leader)]);
  return { status: code, body: mapOf(fields) };
}

const getQueue: Handler = async (context, name) => {
  const found = await context.session.checkQueue(name);
  return found.kind === 'ok' ? describeQueue(context, found.value, 200) : refusal(found, { 'not-found': 404 });
};

const putQueue: Handler = async (context, name, body) => {
  const fields = readBody(body, { durable: true, exclusive: false, auto_delete: false, arguments: {} });
  if (typeof fields === 'string') return badRequest(fields);
  if (name === '') return badRequest('declare queue with empty name not allowed');
  const { durable, exclusive, auto_delete: autoDelete } = fields;
  const existed = context.routing.queue(context.owner.vhost, name) !== undefined;
  const declared = await context.session.declareQueue({
    name,
    durable,
    exclusive,
    autoDelete,
    arguments: fields.arguments,
  });
  if (declared.kind === 'error') return refusal(declared, { conflict: 409, invalid: 409, ...reserved(name) });
  return describeQueue(context, declared.value, existed ? 200 : 201);
};

const deleteQueue: Handler = async ({ session }, name) => {
  const deleted = await session.deleteQueue(name);
  return deleted.kind === 'ok' ? counted(deleted.value) : refusal(deleted);
};

const purgeQueue: Handler = async ({ session }, name) => {
  const purged = await session.purge(name);
  return purged.kind === 'ok' ? counted(purged.value) : refusal(purged, { 'not-found': 404 });
};

const putExchange: Handler = async ({ session }, name, body) => {
  const fields = readBody(body, { type: 'direct', durable: true, auto_delete: false, internal: false, arguments: {} });
  if (typeof fields === 'string') return badRequest(fields);
  const { auto_delete: autoDelete, ...rest } = fields;
  return done(await session.declareExchange({ name, autoDelete, ...rest }), { conflict: 409, ...reserved(name) });
};

const deleteExchange: Handler = async ({ session }, name) => done(await session.deleteExchange(name), reserved(name));

const bind: Handler = async ({ session }, _name, body) => {
  const ends = { source: '', destination_queue: '', destination_exchange: '' };
  const fields = readBody(body, { ...ends, binding_key: '', arguments: {} });
  if (typeof fields === 'string') return badRequest(fields);
  const { source, destination_queue: queue, destination_exchange: exchange, binding_key: routingKey } = fields;
  if (queue !== '' && exchange !== '')
    return badRequest("set only one of 'destination_queue' and 'destination_exchange'");
  const destination = queue || exchange;
  const destinationType = queue === '' ? 'exchange' : 'queue';
  const bound = await session.bind({ source, destinationType, destination, routingKey, arguments: fields.arguments });
  return done(bound, source === '' || destination === '' ? { denied: 403 } : {});
};

/** Reads `src`, `dstq` or `dste`, and `key`. Null if one is missing, or it has both destinations. */
function bindingOf(parameters: ReadonlyMap<string, string>): Binding | null {
  const [source, queue, routingKey] = ['src', 'dstq', 'key'].map((name) => parameters.get(name));
  const destination = queue ?? parameters.get('dste');
  if (queue !== undefined && parameters.has('dste')) return null;
  if (source === undefined || destination === undefined || routingKey === undefined) return null;
  return {
    source,
    destinationType: queue === undefined ? 'exchange' : 'queue',
    destination,
    routingKey,
    arguments: {},
  };
}

/** Those that differ from it only in their arguments. */
function similar(
  { routing, owner }: SessionContext,
  { source, destinationType, destination, routingKey }: Binding,
): Binding[] {
  const ends = { source, destination: { type: destinationType, name: destination } };
  return routing.bindings(owner.vhost, ends).filter((binding) => binding.routingKey === routingKey);
}

function argumentsHash({ node }: SessionContext, binding: Binding): string {
  const text = JSON.stringify(binding.arguments);
  return text === '{}' ? '' : node.security.crypto.hash('sha256', Buffer.from(text)).toString('base64url', 0, 12);
}

const listBindings: Handler = (context, query) => {
  const wanted = bindingOf(new Map(new URLSearchParams(query)));
  if (wanted === null) return badRequest("the query needs 'src', 'key', and 'dstq' or 'dste'");
  const { source, destinationType: type, destination, routingKey } = wanted;
  const ends = `src=${encodeSegment(source)};dst${type[0]}=${encodeSegment(destination)};key=${encodeSegment(routingKey)}`;
  const value = similar(context, wanted).map((binding) =>
    mapOf([
      ['source', source],
      [`destination_${type}`, destination],
      ['binding_key', routingKey],
      ['arguments', valueOfArgument(binding.arguments, 'int')],
      ['location', `/bindings/${ends};args=${argumentsHash(context, binding)}`],
    ]),
  );
  return { status: 200, body: { type: 'list', value } };
};

const unbind: Handler = async (context, segment) => {
  const parameters = new Map<string, string>();
  for (const [name = '', encoded = ''] of segment.split(';').map((part) => part.split('=', 2))) {
    const value = decodeSegment(encoded);
    if (!(value instanceof Fault)) parameters.set(name, value);
  }
  const [wanted, hash] = [bindingOf(parameters), parameters.get('args')];
  if (wanted === null || hash === undefined) return badRequest(`bad binding path segment ${quoted(segment)}`);
  const found = hash === '' ? wanted : similar(context, wanted).find((each) => argumentsHash(context, each) === hash);
  if (found === undefined) return NO_CONTENT;
  return done(
    await context.session.unbind({ ...wanted, arguments: found.arguments }),
    wanted.source === '' ? { denied: 403 } : {},
  );
};

const putToken: Handler = async ({ updateSecret, failConnection }, _name, body) => {
  const typed = typedOf(body);
  if (typed?.type !== 'binary') return badRequest('the token must be binary');
  const fault = await updateSecret(typed.value.toString());
  if (fault !== null) failConnection(fault);
  return fault ?? NO_CONTENT;
};

/** The group is a percent-encoded name, unless the route says `raw`. */
const ROUTES: readonly (readonly [request: RegExp, handler: Handler, raw?: 'raw'])[] = [
  [/^GET \/queues\/([^/?]*)$/, getQueue],
  [/^PUT \/queues\/([^/?]*)$/, putQueue],
  [/^DELETE \/queues\/([^/?]*)$/, deleteQueue],
  [/^DELETE \/queues\/([^/?]*)\/messages$/, purgeQueue],
  [/^PUT \/exchanges\/([^/?]*)$/, putExchange],
  [/^DELETE \/exchanges\/([^/?]*)$/, deleteExchange],
  [/^POST \/bindings\/?$/, bind],
  [/^GET \/bindings\/?\?(.*)$/, listBindings, 'raw'],
  [/^DELETE \/bindings\/([^/?]+)$/, unbind, 'raw'],
  [/^PUT \/auth\/tokens$/, putToken],
];

export function manage(context: SessionContext, { method, path, body }: Request): Answer | Promise<Answer> {
  for (const [pattern, handler, raw] of ROUTES) {
    const match = pattern.exec(`${method} ${path}`);
    if (match === null) continue;
    const name = raw === undefined ? decodeSegment(match[1] ?? '') : (match[1] ?? '');
    return name instanceof Fault ? badRequest(name.message) : handler(context, name, body);
  }
  return badRequest(`the request ${quoted(`${method} ${path}`)} is not supported`);
}
