/** The routes for the consumers of AMQP and STOMP connections. */
import { topicConfig } from '../../../../cluster/metadata/index.ts';
import { hostOf } from '../../../../security/index.ts';
import type { ChannelDetails, ConsumerDetails } from '../../../../server/index.ts';
import type { SessionRow } from '../../api/node-sessions.ts';
import { unavailable } from '../errors.ts';
import { sessionsOf } from '../node-state.ts';
import { list, mapInSlices } from '../replies.ts';
import { nodeName, perVhost } from '../route.ts';
import type { JsonObject, ManagementCall, ManagementRoute } from '../route.ts';

/** Queues whose leaders are asked for their active consumer at a time. */
const CALLS_MAX = 100;

interface Placed {
  readonly session: SessionRow;
  readonly channel: ChannelDetails;
  readonly consumer: ConsumerDetails;
}

export const channelName = ({ name }: SessionRow, { number }: ChannelDetails): string => `${name} (${number})`;

export function peerOf({ remote }: SessionRow): JsonObject {
  return { peer_host: hostOf(remote), peer_port: Number(remote.slice(remote.lastIndexOf(':') + 1)) };
}

/** Only of the queues that have a single active consumer. */
async function activeHolders(call: ManagementCall, topics: readonly string[]): Promise<Map<string, readonly string[]>> {
  const holders = new Map<string, readonly string[]>();
  const ask = async (topic: string): Promise<void> => {
    const result = await call.node.routing.activeHolders(topic);
    if (result.kind === 'error' && result.code !== 'not-found') throw unavailable(result.message);
    if (result.kind === 'ok' && result.value !== null) holders.set(topic, result.value);
  };
  for (let at = 0; at < topics.length; at += CALLS_MAX) await Promise.all(topics.slice(at, at + CALLS_MAX).map(ask));
  return holders;
}

function consumerRow(call: ManagementCall, placed: Placed, active: readonly string[] | undefined): JsonObject {
  const { session, channel, consumer } = placed;
  const image = call.node.image();
  const topic = image.topicsByName.get(consumer.topic);
  const isActive = active?.some((holder) => consumer.holders.includes(holder)) ?? true;
  return {
    consumer_tag: consumer.tag,
    queue: { name: consumer.queue, vhost: session.vhost },
    channel_details: {
      name: channelName(session, channel),
      number: channel.number,
      connection_name: session.name,
      node: nodeName(session.node),
      user: session.user,
      ...peerOf(session),
    },
    ack_required: consumer.requiresAck,
    exclusive: consumer.isExclusive,
    prefetch_count: consumer.prefetch ?? 0,
    arguments: consumer.arguments,
    active: isActive,
    activity_status: active === undefined ? 'up' : isActive ? 'single_active' : 'waiting',
    consumer_timeout: consumer.lockMs ?? (topic === undefined ? 0 : Number(topicConfig(image, topic, 'queue.lock.ms'))),
  };
}

/** The consumers of the queues that the caller may describe, or of one of them. */
export async function consumerRows(
  call: ManagementCall,
  sessions: readonly SessionRow[],
  queue?: string,
): Promise<JsonObject[]> {
  const shown = sessions
    .flatMap((session) =>
      session.channels.flatMap((channel) => channel.consumers.map((consumer) => ({ session, channel, consumer }))),
    )
    .filter(({ consumer }) => consumer.queue === (queue ?? consumer.queue))
    .filter(({ consumer }) => call.allows('describe', 'topic', consumer.topic));
  const active = await activeHolders(call, [...new Set(shown.map(({ consumer }) => consumer.topic))]);
  return mapInSlices(call, shown, (placed) => consumerRow(call, placed, active.get(placed.consumer.topic)));
}

export const CONSUMER_ROUTES: readonly ManagementRoute[] = perVhost('/consumers', 'filtered', async (call, vhost) =>
  list(call, await consumerRows(call, await sessionsOf(call, { vhost }))),
);
