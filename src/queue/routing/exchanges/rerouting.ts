/** Routes a stored message again: a dead letter through its queue's exchange, or a held message once its delay is over. */
import type { RecordHeader } from '../../../../storage/batch/index.ts';
import { metadataClock } from '../../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../../cluster/metadata/index.ts';
import { findExchange } from '../../../cluster/metadata/routing/index.ts';
import type { DeclaredQueue, QueueSettings } from '../../../cluster/metadata/routing/index.ts';
import { HEADERS, textHeader } from '../../../message/index.ts';
import {
  bccKeys,
  ccKeys,
  closesCycle,
  deathsAfter,
  NONE,
  publishedPriority,
  withoutHeaders,
  withTtl,
} from './copy-headers.ts';
import { isShortText, jsonList, readEnvelope, ROUTING_HEADERS } from '../envelope.ts';
import type { Death } from '../envelope.ts';
import { envelopeHeaders } from './routes.ts';
import type { Routes, Target } from './routes.ts';

type Headers = readonly RecordHeader[];

export interface Rerouted {
  readonly targets: readonly Target[];
  /** Without the priority in each target. */
  readonly headers: Headers;
  readonly priority: number | undefined;
}

export interface Dying {
  readonly queue: DeclaredQueue;
  readonly settings: QueueSettings;
  readonly reason: Death['reason'];
  readonly time: number;
  /** As stored in the queue. */
  readonly headers: Headers;
}

const REPLACED = [
  ROUTING_HEADERS.exchange,
  ROUTING_HEADERS.key,
  ROUTING_HEADERS.deaths,
  HEADERS.ttl,
  HEADERS.delay,
  HEADERS.delayLevel,
  HEADERS.deliverAt,
  HEADERS.forwardPath,
];

/** `carried` are the headers that the copy starts from. Null if the queue has no dead-letter exchange. */
export function routeDeadLetter(routes: Routes, dying: Dying, carried: Headers): Rerouted | null {
  const { queue, settings, headers: stored } = dying;
  const { deadLetterExchange: exchange, deadLetterRoutingKey: override } = settings;
  if (exchange === null) return null;
  const routingKey = override ?? readEnvelope(stored, queue.name).routingKey;
  const otherKeys = override === null ? [...ccKeys(stored), ...bccKeys(stored)] : NONE;
  const deaths = deathsAfter(stored, queue.name, dying.reason, dying.time);
  const priority = publishedPriority(stored);
  const stale = [
    ...(override === null ? [] : [ROUTING_HEADERS.cc, ROUTING_HEADERS.bcc]),
    ...(priority === undefined ? [] : [HEADERS.priority]),
  ];
  const headers = [
    ...withoutHeaders(carried, [...REPLACED, ...stale]),
    ...envelopeHeaders(exchange, routingKey),
    textHeader(ROUTING_HEADERS.deaths, JSON.stringify(deaths)),
  ];
  const route = routes.resolve({ vhost: queue.vhost, exchange, routingKey, otherKeys, headers, delayed: false });
  const isOpen = (target: Target): boolean =>
    !closesCycle(deaths, target.name) && !(exchange === '' && routes.isRestricted(queue.topic, target));
  return { targets: route?.targets.filter(isOpen) ?? NONE, headers, priority };
}

export function heldHeader(
  image: MetadataImage,
  vhost: string,
  exchange: string,
  ttlMs: number | undefined,
  bcc: readonly string[],
): RecordHeader {
  const instance = findExchange(image.routing, vhost, exchange)?.instance;
  const stamp = instance === undefined ? [] : [[instance, metadataClock(image)]];
  return textHeader(ROUTING_HEADERS.held, JSON.stringify([vhost, exchange, ttlMs ?? null, ...bcc, ...stamp]));
}

/** What has become of the exchange or virtual host that owns a held message. `unknown`: this image is older than the publisher's. */
export function holderState(image: MetadataImage, headers: Headers): 'exists' | 'deleted' | 'unknown' {
  const [vhost, name, ...rest] = jsonList(headers, ROUTING_HEADERS.held);
  const [instance, seenAt = 0] = rest.find((each): each is unknown[] => Array.isArray(each)) ?? [];
  const exchange = isShortText(vhost) && isShortText(name) ? findExchange(image.routing, vhost, name) : undefined;
  if (exchange?.type === 'x-delayed-message' && exchange.instance === instance) return 'exists';
  const { vhosts, vhostInstances } = image.routing;
  if (isShortText(vhost) && vhosts.has(vhost) && vhostInstances.get(vhost) === instance) return 'exists';
  return metadataClock(image) < Number(seenAt) ? 'unknown' : 'deleted';
}

/** Uses the bindings as they are now, as RabbitMQ's plugin does. */
export function routeHeld(routes: Routes, carried: Headers): Rerouted {
  const [vhost, exchange, ttlMs, ...bcc] = jsonList(carried, ROUTING_HEADERS.held);
  const own = withoutHeaders(carried, [ROUTING_HEADERS.held, HEADERS.forwardPath]);
  const headers = withTtl(own, typeof ttlMs === 'number' ? ttlMs : undefined);
  const { routingKey } = readEnvelope(own, '');
  const otherKeys = [...ccKeys(own), ...bcc.filter(isShortText)];
  const isValid = isShortText(vhost) && isShortText(exchange);
  const route = isValid ? routes.resolve({ vhost, exchange, routingKey, otherKeys, headers, delayed: false }) : null;
  return { targets: route?.targets ?? NONE, headers, priority: publishedPriority(own) };
}
