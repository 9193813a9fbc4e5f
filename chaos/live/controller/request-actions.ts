/** The actions that add a rule for requests or deliveries. A rule that a protocol cannot express is refused here. */
import { isHttpProtocol, nearest, PROTOCOL_NAMES } from '../../../src/config/index.ts';
import { ERROR_CODES, SERVED_APIS } from '../../../src/kafka-wire/index.ts';
import type { ErrorName } from '../../../src/kafka-wire/index.ts';
import { QUEUE_ERRORS } from '../request-rules.ts';
import type { ClientProtocol, RequestEffect } from '../request-rules.ts';
import { nameOf } from './active-faults.ts';
import { inject } from './fault-actions.ts';
import type { FaultAction } from './fault-actions.ts';
import type { FaultyCluster } from './faulty-cluster.ts';
import { FaultError, shown } from './parameters.ts';
import type { Parameters } from './parameters.ts';

/** `native` is `flotilla/client`, which uses the Kafka port. */
const PROTOCOLS = ['kafka', 'native', 'http', ...PROTOCOL_NAMES.filter((name) => !isHttpProtocol(name))] as const;
export type FaultProtocol = (typeof PROTOCOLS)[number];

/** What a rule applies to. */
interface Target {
  readonly api: string;
  /** For the fault's description: `3 <noun>s`. */
  readonly noun: string;
  /** Set for an API of one port. Otherwise the rule applies to all protocols that are not in `refusals`. */
  readonly port?: 'kafka' | 'http';
  readonly refusals?: Readonly<Partial<Record<FaultProtocol, string>>>;
}

const NO_ACKS = 'its consumers commit offsets, and neither lock nor acknowledge messages';
const PUBLISH: Target = { api: 'publish', noun: 'publish request' };
const OPERATIONS: readonly Target[] = [
  PUBLISH,
  { api: 'ack', noun: 'ack request', refusals: { amqp: 'AMQP has no response to an ack', rocketmq: NO_ACKS } },
];
const WITHOUT_LOCKS = {
  kafka: 'use native for flotilla/client, or fail-requests on OffsetCommit or ShareAcknowledge for a Kafka consumer',
  rocketmq: NO_ACKS,
};
const HTTP_API = /^(GET|HEAD|POST|PUT|PATCH|DELETE) \/[^\s?]*$/;
const FILTER = ['times', 'node', 'protocol', 'queue'];

function named<Name extends string>(field: string, given: string, names: readonly Name[], choices: string): Name {
  const found = names.find((name) => name.toLowerCase() === given.toLowerCase());
  if (found !== undefined) return found;
  const close = nearest(given, names);
  throw new FaultError(
    400,
    `unknown ${field} ${shown(given)}; ${close == null ? `use ${choices}` : `did you mean ${close}?`}`,
  );
}

function targetOf(given: Parameters): Target {
  const text = given.text('api');
  if (HTTP_API.test(text)) return { api: text, noun: `${shown(text)} request`, port: 'http' };
  const names = [...OPERATIONS.map(({ api }) => api), ...SERVED_APIS.map(({ schema }) => schema.name)];
  const api = named(
    'api',
    text,
    names,
    'publish, ack, a Kafka API such as Produce, or an HTTP request such as "GET /readyz"',
  );
  return OPERATIONS.find((each) => each.api === api) ?? { api, noun: `${api} request`, port: 'kafka' };
}

function errorOf({ port }: Target, given: Parameters): { readonly name: string; readonly effect: RequestEffect } {
  if (port === 'http') {
    const code = given.status('error');
    return { name: `status ${code}`, effect: { kind: 'error', code } };
  }
  if (port === undefined) {
    const code = named('error', given.text('error'), QUEUE_ERRORS, `one of ${QUEUE_ERRORS.join(', ')}`);
    return { name: code, effect: { kind: 'queue-error', code } };
  }
  const errors = (Object.keys(ERROR_CODES) as ErrorName[]).filter((name) => name !== 'NONE');
  const name = named('error', given.text('error'), errors, 'its Kafka name, such as NOT_LEADER_OR_FOLLOWER');
  return { name, effect: { kind: 'error', code: ERROR_CODES[name].code } };
}

const portOf = (protocol: FaultProtocol): ClientProtocol => (protocol === 'native' ? 'kafka' : protocol);

function protocolsOf(
  cluster: FaultyCluster,
  given: Parameters,
  kind: string,
  target: Target,
): readonly ClientProtocol[] {
  const refusalOf = (protocol: FaultProtocol): string | undefined => {
    if (target.port !== undefined && portOf(protocol) !== target.port)
      return `${target.api} is a request of ${target.port}`;
    if (given.has('clientId') && portOf(protocol) !== 'kafka') return 'only Kafka requests have a clientId';
    return target.refusals?.[protocol];
  };
  if (!given.has('protocol') && target.port === undefined)
    return PROTOCOLS.filter((each) => refusalOf(each) === undefined).map(portOf);
  const protocol =
    given.has('protocol') || target.port === undefined
      ? named('protocol', given.text('protocol'), PROTOCOLS, `one of ${PROTOCOLS.join(', ')}`)
      : target.port;
  const refusal = refusalOf(protocol);
  if (refusal !== undefined) throw new FaultError(400, `${kind} is not available for ${protocol}: ${refusal}`);
  if (!cluster.serves(portOf(protocol)))
    throw new FaultError(409, `this cluster does not serve ${protocol}; start it with --protocols ${protocol}`);
  return [portOf(protocol)];
}

function addRule(
  cluster: FaultyCluster,
  given: Parameters,
  { kind, target, effect }: { readonly kind: string; readonly target: Target; readonly effect: RequestEffect },
  describe: (what: string) => string,
): Promise<string> {
  const optional = (field: string): string | null => (given.has(field) ? given.text(field) : null);
  const [queue, clientId, protocol] = [optional('queue'), optional('clientId'), optional('protocol')];
  if (queue !== null && target.port !== undefined)
    throw new FaultError(400, `queue cannot be combined with ${target.api}; use the api publish or ack`);
  const protocols = protocolsOf(cluster, given, kind, target);
  const times = given.is('times', 'always') ? null : given.integer('times', 1, 1_000_000, 1);
  const nodes = given.has('node') ? given.nodes('node') : cluster.ids;
  const what = [
    `${times ?? 'every'} ${target.noun}${(times ?? 1) === 1 ? '' : 's'}`,
    queue !== null && `of queue ${shown(queue)}`,
    clientId !== null && `of client ${shown(clientId)}`,
    protocol !== null && `over ${protocol}`,
    given.has('node') && `on ${nameOf(nodes)}`,
  ];
  const rule = { id: cluster.faults.newRuleId(), api: target.api, protocols, queue, clientId, effect, times };
  return inject(cluster, { kind, nodes, rule, text: describe(what.filter(Boolean).join(' ')) });
}

function drop(kind: string, targetFor: (given: Parameters) => Target): FaultAction['run'] {
  return (cluster, given) => {
    const effect = { kind: given.flag('hang') ? 'hang' : 'close' } as const;
    return addRule(
      cluster,
      given,
      { kind, target: targetFor(given), effect },
      (what) => `drop the response to ${what}`,
    );
  };
}

function redeliver(kind: string, api: string, describe: (what: string) => string): FaultAction {
  const target = { api, noun: 'message', refusals: WITHOUT_LOCKS };
  return {
    fields: FILTER,
    run: (cluster, given) => addRule(cluster, given, { kind, target, effect: { kind: 'redeliver' } }, describe),
  };
}

export const REQUEST_ACTIONS: Readonly<Record<string, FaultAction>> = {
  'fail-requests': {
    fields: ['api', 'error', ...FILTER, 'clientId'],
    run: (cluster, given) => {
      const target = targetOf(given);
      const { name, effect } = errorOf(target, given);
      return addRule(cluster, given, { kind: 'fail-requests', target, effect }, (what) => `fail ${what} with ${name}`);
    },
  },
  'drop-responses': { fields: ['api', 'hang', ...FILTER, 'clientId'], run: drop('drop-responses', targetOf) },
  'drop-confirms': { fields: ['hang', ...FILTER, 'clientId'], run: drop('drop-confirms', () => PUBLISH) },
  'deliver-twice': redeliver('deliver-twice', 'deliver-twice', (what) => `deliver ${what} twice`),
  'expire-locks': redeliver('expire-locks', 'expire-lock', (what) => `expire the lock of ${what}`),
};
