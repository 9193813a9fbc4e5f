/** The routes for AMQP and STOMP connections and their channels. */
import type { HttpAnswer } from '../../../../platform/ports/index.ts';
import type { ChannelDetails } from '../../../../server/index.ts';
import { gather } from '../../api/gather.ts';
import type { SessionRow } from '../../api/node-sessions.ts';
import { REPORTS } from '../../peer-methods.ts';
import { onCluster } from '../../route.ts';
import { badRequest, notFound, unavailable } from '../errors.ts';
import { sessionsOf } from '../node-state.ts';
import { item, list, mapInSlices, NO_CONTENT, pagedList } from '../replies.ts';
import { nodeName, route, vhostOf } from '../route.ts';
import type { JsonObject, ManagementCall, ManagementRoute } from '../route.ts';
import { channelName, consumerRows, peerOf } from './consumers.ts';

/** AMQP's reply text has at most 255 bytes. */
const REASON_BYTES_MAX = 200;

function connectionRow(session: SessionRow): JsonObject {
  const { name, vhost, user, protocol, local, rates, clientProperties } = session;
  const givenName = clientProperties['connection_name'];
  return {
    name,
    vhost,
    user,
    user_who_performed_action: user,
    ...(typeof givenName === 'string' && { user_provided_name: givenName }),
    node: nodeName(session.node),
    type: 'network',
    protocol,
    state: session.isBlocked ? 'blocked' : 'running',
    ...peerOf(session),
    host: local.host,
    port: local.port,
    ssl: session.isTls,
    auth_mechanism: session.mechanism,
    timeout: session.heartbeatSeconds,
    frame_max: session.frameBytesMax,
    channel_max: session.channelMax,
    channels: session.channels.length,
    client_properties: clientProperties,
    connected_at: session.connectedAt,
    recv_oct: session.bytesIn,
    recv_oct_details: { rate: rates.bytesIn },
    send_oct: session.bytesOut,
    send_oct_details: { rate: rates.bytesOut },
  };
}

function channelRow(session: SessionRow, channel: ChannelDetails): JsonObject {
  const { vhost, user } = session;
  return {
    name: channelName(session, channel),
    number: channel.number,
    vhost,
    user,
    user_who_performed_action: user,
    node: nodeName(session.node),
    state: 'running',
    connection_details: { name: session.name, ...peerOf(session) },
    confirm: channel.isConfirming,
    transactional: channel.isTransactional,
    prefetch_count: channel.prefetch ?? 0,
    consumer_count: channel.consumers.length,
    messages_unacknowledged: channel.unacknowledged,
    messages_unconfirmed: channel.unconfirmed,
    messages_uncommitted: channel.uncommitted,
    acks_uncommitted: channel.uncommittedAcks,
  };
}

async function listConnections(call: ManagementCall, vhost?: string): Promise<HttpAnswer> {
  return pagedList(call, await mapInSlices(call, await sessionsOf(call, { vhost, needsRates: true }), connectionRow));
}

async function listChannels(call: ManagementCall, sessions: readonly SessionRow[]): Promise<HttpAnswer> {
  const rows = await mapInSlices(call, sessions, (each) => each.channels.map((channel) => channelRow(each, channel)));
  return pagedList(call, rows.flat());
}

async function named(call: ManagementCall, name: string, needsRates = false): Promise<SessionRow> {
  const [session] = await sessionsOf(call, { name, needsRates });
  if (session === undefined) throw notFound();
  return session;
}

async function getChannel(call: ManagementCall): Promise<HttpAnswer> {
  const name = call.param('channel');
  const session = await named(call, name.replace(/ \(\d+\)$/, ''));
  const channel = session.channels.find((each) => channelName(session, each) === name);
  if (channel === undefined) throw notFound();
  const consumers = await consumerRows(call, [{ ...session, channels: [channel] }]);
  return item(call, { ...channelRow(session, channel), consumer_details: consumers });
}

async function listOfUser(call: ManagementCall): Promise<HttpAnswer> {
  const sessions = await sessionsOf(call, { user: call.param('user') });
  return list(
    call,
    sessions.map(({ name, vhost, user, node }) => ({ name, vhost, user, node: nodeName(node) })),
  );
}

async function close(call: ManagementCall, sessions: readonly SessionRow[]): Promise<HttpAnswer> {
  const message = call.request.headers['x-reason'] ?? 'Closed via management plugin';
  if (Buffer.byteLength(message) > REASON_BYTES_MAX)
    throw badRequest(`X-Reason must have at most ${REASON_BYTES_MAX} bytes`);
  const request = { ids: sessions.map(({ id }) => id), user: null, message, except: '' };
  const { missingNodes } = await gather(call.node, REPORTS.closeConnections, request);
  const unreached = sessions.find(({ node }) => missingNodes.includes(node));
  if (unreached !== undefined) throw unavailable(`no response from ${nodeName(unreached.node)}`);
  return NO_CONTENT;
}

export const CONNECTION_ROUTES: readonly ManagementRoute[] = [
  route('GET /connections', 'filtered', (call) => listConnections(call)),
  route('GET /vhosts/:vhost/connections', 'filtered', (call) => listConnections(call, vhostOf(call))),
  route('GET /connections/username/:user', 'filtered', listOfUser),
  route(
    'DELETE /connections/username/:user',
    onCluster('alter'),
    async (call) => close(call, await sessionsOf(call, { user: call.param('user') })),
    { audited: true },
  ),
  route('GET /connections/:connection', 'filtered', async (call) =>
    item(call, connectionRow(await named(call, call.param('connection'), true))),
  ),
  route(
    'DELETE /connections/:connection',
    onCluster('alter'),
    async (call) => close(call, [await named(call, call.param('connection'))]),
    { audited: true },
  ),
  route('GET /connections/:connection/channels', 'filtered', async (call) =>
    listChannels(call, [await named(call, call.param('connection'))]),
  ),
  route('GET /channels', 'filtered', async (call) => listChannels(call, await sessionsOf(call, {}))),
  route('GET /vhosts/:vhost/channels', 'filtered', async (call) =>
    listChannels(call, await sessionsOf(call, { vhost: vhostOf(call) })),
  ),
  route('GET /channels/:channel', 'filtered', getChannel),
];
