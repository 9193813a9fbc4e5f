/** The health checks. Each responds with 200, or with 503 and the reason. */
import { countMachines, machineOf, partitionTolerance, whyIrreplaceable } from '../../../../cluster/metadata/index.ts';
import type { Partition, Topic } from '../../../../cluster/metadata/index.ts';
import { isoTime } from '../../../../message/index.ts';
import type { HttpAnswer } from '../../../../platform/ports/index.ts';
import { listenersOf } from '../../api/node-sessions.ts';
import { routingOf } from '../../api/routing-calls.ts';
import { badRequest } from '../errors.ts';
import { factsOf, requireResponses } from '../node-state.ts';
import { reply } from '../replies.ts';
import { nodeName, route, vhostOf } from '../route.ts';
import type { JsonObject, ManagementCall, ManagementRoute } from '../route.ts';

const DAY_MS = 86_400_000;
const UNIT_DAYS: ReadonlyMap<string, number> = new Map([
  ['days', 1],
  ['weeks', 7],
  ['months', 365.25 / 12],
  ['years', 365.25],
]);
/** Other names that RabbitMQ accepts for a listener. */
const PROTOCOL_ALIASES: readonly (readonly [pattern: RegExp, protocol: string])[] = [
  [/^amqp(0-?9-?1|0\.9\.1)$/, 'amqp'],
  [/^(amqps|amqp\+(ssl|tls)|amqp\/tls)$/, 'amqp/ssl'],
  [/^stomp-?1[._]?[0-2]$/, 'stomp'],
  [/^(stomps|stomp\+(ssl|tls)|stomp\/tls)$/, 'stomp/ssl'],
  [/^(http_api|management|management_ui|ui)$/, 'http'],
  [/^(cli|distribution)$/, 'clustering'],
];

const passed = (fields: JsonObject = {}): HttpAnswer => reply({ status: 'ok', ...fields });
const failed = (reason: string, fields: JsonObject = {}): HttpAnswer =>
  reply({ status: 'failed', reason, ...fields }, 503);

function inService({ view }: ManagementCall): HttpAnswer {
  const problem =
    view.unhealthy() ?? (view.ready() ? view.impairment(true) : 'the node is starting, stopping or fenced');
  return problem === null ? passed() : failed(problem);
}

function alarmsOf(nodes: readonly number[]): HttpAnswer {
  const alarms = nodes.map((node) => ({ node: nodeName(node), resource: 'disk' }));
  return alarms.length === 0 ? passed() : failed('a disk is full', { alarms });
}

async function clusterAlarms(call: ManagementCall): Promise<HttpAnswer> {
  const { reports, missingNodes } = await factsOf(call);
  requireResponses(call, missingNodes);
  return alarmsOf([...reports].flatMap(([node, { isDiskFull }]) => (isDiskFull ? [node] : [])));
}

function certificateExpiration(call: ManagementCall): HttpAnswer {
  const { config, ports } = call.node.options;
  const days = UNIT_DAYS.get(call.param('unit'));
  if (!/^\d{1,6}$/.test(call.param('within'))) throw badRequest('Invalid expiration value.');
  if (days === undefined)
    throw badRequest(`Time unit not recognised. Supported units: ${[...UNIT_DAYS.keys()].join(', ')}.`);
  const deadline = ports.clock.wallNow() + Number(call.param('within')) * days * DAY_MS;
  const expired = [...config.protocols, ...config.listeners, config.admin, config.peer].flatMap(({ tls, port }) => {
    const expiresAt = tls === null ? undefined : ports.tls?.expiresAt(tls);
    if (expiresAt === undefined || (isoTime(expiresAt) ?? 0) > deadline) return [];
    return [{ node: nodeName(config.node), port, certfile_expires_on: [expiresAt] }];
  });
  return expired.length === 0 ? passed() : failed('Certificates expiring', { expired });
}

function portListener(call: ManagementCall): HttpAnswer {
  if (!/^\d{1,5}$/.test(call.param('port'))) throw badRequest('Invalid port');
  const port = Number(call.param('port'));
  const ports = listenersOf(call.node).map((listener) => listener.port);
  return ports.includes(port) ? passed({ port }) : failed('No active listener', { missing: port, ports });
}

function protocolListener(call: ManagementCall): HttpAnswer {
  const protocols = [...new Set(listenersOf(call.node).map(({ protocol }) => protocol))].sort();
  const missing = call
    .param('protocols')
    .toLowerCase()
    .split(',')
    .map((name) => PROTOCOL_ALIASES.find(([pattern]) => pattern.test(name))?.[1] ?? name)
    .filter((name) => !protocols.includes(name));
  return missing.length === 0 ? passed({ protocols }) : failed('No active listener', { missing, protocols });
}

/** The queues that the caller may describe and that have such a partition. */
async function queuesWhere(
  call: ManagementCall,
  vhost: string | undefined,
  applies: (topic: Topic, partition: Partition) => boolean,
): Promise<{ readonly name: string }[]> {
  const { topicsByName } = call.node.image();
  return (await routingOf(call).listQueues(vhost))
    .filter((queue) => {
      const topic = topicsByName.get(queue.topic ?? '');
      return topic?.partitions.some((partition) => applies(topic, partition));
    })
    .map(({ name, vhost: owner, arguments: given }) => ({
      name,
      readable_name: `queue '${name}' in vhost '${owner}'`,
      virtual_host: owner,
      type: given['x-queue-type'] ?? 'classic',
    }));
}

async function quorumCritical(call: ManagementCall): Promise<HttpAnswer> {
  const image = call.node.image();
  // Any worker may get this request, and all of them stop together.
  const { machine } = call.node.options.config;
  if (countMachines(image) === 1) return passed({ reason: 'single node cluster' });
  if (whyIrreplaceable(image, machine) === null) return passed();
  const queues = await queuesWhere(
    call,
    undefined,
    (topic, partition) =>
      partition.isr.some((node) => machineOf(image, node) === machine) &&
      partitionTolerance(image, topic, partition) === 0,
  );
  return failed('stopping this node would make the metadata quorum or a partition unavailable', { queues });
}

async function leaderless(call: ManagementCall, vhost?: string, pattern = ''): Promise<HttpAnswer> {
  const matches = await call.node.options.ports.patterns.compile(`(?s).*(?:${pattern}).*`);
  if (matches === null) throw badRequest(`the pattern is not an RE2 regular expression, or is too large: ${pattern}`);
  const { brokers } = call.node.image();
  const queues = await queuesWhere(
    call,
    vhost,
    (_topic, { leader }) => leader === null || brokers.get(leader)?.fenced !== false,
  );
  const matching = queues.filter(({ name }) => matches(name));
  return matching.length === 0 ? passed() : failed('some queues have no leader', { queues: matching });
}

function connectionLimit({ node: { clients } }: ManagementCall): HttpAnswer {
  const [connections, limit] = [clients.connections.count('amqp'), clients.limit('max.connections')];
  return connections < limit ? passed() : failed('the node has reached max.connections', { limit, connections });
}

function clusterSize({ node }: ManagementCall): HttpAnswer {
  const { assignedVoters, brokers } = node.image();
  const isReached = assignedVoters.every((voter) => brokers.get(voter)?.fenced === false);
  return isReached ? passed() : failed('a voter is not registered, or is fenced');
}

const LEADERLESS = 'quorum-queues-without-elected-leaders';
const CHECKS: Readonly<Record<string, ManagementRoute['handle']>> = {
  alarms: clusterAlarms,
  'local-alarms': ({ node: { options } }) => alarmsOf(options.store.status().isFull ? [options.config.node] : []),
  'certificate-expiration/:within/:unit': certificateExpiration,
  'port-listener/:port': portListener,
  'protocol-listener/:protocols': protocolListener,
  'virtual-hosts': inService,
  'is-in-service': inService,
  'metadata-store/initialized': inService,
  'metadata-store/initialized/with-data': inService,
  'ready-to-serve-clients': (call) =>
    call.view.ready() && call.view.impairment(true) === null ? connectionLimit(call) : inService(call),
  'below-node-connection-limit': connectionLimit,
  'node-is-quorum-critical': quorumCritical,
  'reached-target-cluster-size': clusterSize,
  [`${LEADERLESS}/all-vhosts`]: (call) => leaderless(call),
  [`${LEADERLESS}/all-vhosts/pattern/:pattern`]: (call) => leaderless(call, undefined, call.param('pattern')),
  [`${LEADERLESS}/vhost/:vhost`]: (call) => leaderless(call, vhostOf(call)),
  [`${LEADERLESS}/vhost/:vhost/pattern/:pattern`]: (call) => leaderless(call, vhostOf(call), call.param('pattern')),
};

export const HEALTH_ROUTES: readonly ManagementRoute[] = [
  ...Object.entries(CHECKS).map(([path, check]) => route(`GET /health/checks/${path}`, 'filtered', check)),
  route('GET /healthchecks/node', 'filtered', inService),
  route('GET /aliveness-test/:vhost', 'filtered', (call) => {
    vhostOf(call);
    return inService(call);
  }),
];
