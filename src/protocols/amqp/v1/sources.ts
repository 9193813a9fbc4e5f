/** Finds or creates the queue that a receiving link reads. */
import { compileSqlFilter, FILTER_LIMITS } from '../../../message/index.ts';
import { consumeOptions, durableQueueName, isQueueWildcard, isTopic } from '../../../queue/activemq/index.ts';
import type { Destination } from '../../../queue/activemq/index.ts';
import { DIRECT_REPLY } from '../../../queue/routing/index.ts';
import type { ConsumeOptions } from '../../../queue/routing/index.ts';
import { lockOptions } from '../consumer-options.ts';
import { kindOf, parseAddress } from './addresses.ts';
import type { Composite, DraftOf } from './codec/composites.ts';
import { Fault } from './codec/values.ts';
import type { SessionContext } from './context.ts';
import { faultOf, quoted, unsupported } from './faults.ts';
import { selectorFilter } from './filters.ts';
import type { Filters } from './filters.ts';
import { createNode } from './temporary-node.ts';

export interface Feed {
  readonly queue: string;
  /** Null for RabbitMQ's addresses. */
  readonly destination: Destination | null;
  readonly options: Partial<ConsumeOptions>;
  /** `link`: the queue ends with the link. `close`: it ends if the client closes the link instead of detaching it. */
  readonly endsWith: 'link' | 'close' | 'nothing';
  /** A named subscription that this link has created. It must not outlast a refusal. */
  readonly isNew?: boolean;
  /** For the reply. */
  readonly source: DraftOf<'source'>;
}

type Attach = Composite<'attach'>;

const VOLATILE_QUEUE = 'rabbitmq:volatile-queue';
/** The terminus durability `unsettled-state`. */
const DURABLE = 2;

/** Qpid JMS makes the link names of a shared subscription unique by a suffix after a bar. A global one belongs to no client id. */
function subscriptionQueue(
  { containerId }: SessionContext,
  name: string,
  { isShared, isGlobal, isDurable }: Readonly<Record<'isShared' | 'isGlobal' | 'isDurable', boolean>>,
): string {
  const [subscription = ''] = isShared || isGlobal ? name.split('|', 1) : [name];
  return durableQueueName(isGlobal ? '' : containerId, isDurable ? subscription : `${subscription}|volatile`);
}

/** An attach without a source resumes the durable subscription of its name. JMS unsubscribes by closing that link. */
function existingSubscription(context: SessionContext, { name, desiredCapabilities }: Attach): Feed | Fault {
  const isGlobal = desiredCapabilities?.includes('global') === true || name.endsWith('|global');
  const isShared = desiredCapabilities?.includes('shared') === true;
  const queue = subscriptionQueue(context, name, { isShared, isGlobal, isDurable: true });
  const pattern = context.queues.patternOf(queue);
  if (pattern === null) return new Fault('not-found', `there is no durable subscription ${quoted(name)}`);
  const destination = { kind: 'topic', name: pattern } as const;
  const options = { ...consumeOptions(destination, queue, null), exclusive: true };
  const selector = context.queues.selectorOf(queue);
  const source = {
    kind: 'source',
    address: pattern,
    // A client may attach with this source later, and another selector would discard the subscription.
    filter: selector === null ? null : selectorFilter(selector),
    durable: DURABLE,
    expiryPolicy: 'never',
    capabilities: ['topic'],
  } as const;
  return { queue, destination, options, endsWith: 'close', source };
}

export function refuseStreamFilters({ stream, properties }: Filters): Fault | null {
  return stream !== null || properties.length > 0 ? unsupported('a filter for streams on any other source') : null;
}

/** A subscription ends with its link unless it is durable, and then it never expires. */
function refuseExpiry({ durable, expiryPolicy, timeout }: Composite<'source'>): Fault | null {
  if ((timeout ?? 0) > 0) return unsupported('a timeout on a subscription');
  return !durable && (expiryPolicy === 'never' || expiryPolicy === 'connection-close')
    ? unsupported(`the expiry policy ${expiryPolicy} on a subscription that is not durable`)
    : null;
}

async function ofDestination(
  context: SessionContext,
  { name }: Attach,
  source: Composite<'source'>,
  destination: Destination,
  filters: Filters,
): Promise<Feed | Fault> {
  if (isQueueWildcard(destination)) return unsupported(`receiving from the queue wildcard ${quoted(destination.name)}`);
  const { selector } = filters;
  const has = (capability: string): boolean => source.capabilities?.includes(capability) === true;
  const [isDurable, isShared] = [(source.durable ?? 0) > 0, has('shared')];
  const isNamed = isTopic(destination) && (isDurable || isShared);
  if (isNamed && destination.kind === 'temp-topic') return unsupported('a named subscription to a temporary topic');
  const isStream = destination.kind === 'queue' && context.session.traitsOf(destination.name).isStream;
  const refusal =
    (isStream ? null : refuseStreamFilters(filters)) ?? (isTopic(destination) ? refuseExpiry(source) : null);
  if (refusal !== null) return refusal;
  const filter = compileSqlFilter(selector ?? '', isNamed ? FILTER_LIMITS.bytes : FILTER_LIMITS.selectorBytes);
  if (filter.kind === 'invalid') return new Fault('invalid-field', `invalid selector: ${filter.reason}`);
  const named = subscriptionQueue(context, name, { isShared, isGlobal: has('global'), isDurable });
  const isNew = isNamed && context.queues.patternOf(named) === null;
  const found = await (isNamed
    ? context.queues.durable(named, destination.name, selector, !isDurable)
    : context.queues.queueOf(destination, { selector, backlogMax: 0, isLossless: true }));
  if (found.kind === 'error') return faultOf(found);
  const options = { ...consumeOptions(destination, found.value, selector), exclusive: isNamed && !isShared };
  const endsWith = isNamed ? (isDurable ? 'close' : 'nothing') : isTopic(destination) ? 'link' : 'nothing';
  const expiryPolicy = isTopic(destination) ? (isDurable ? 'never' : 'link-detach') : source.expiryPolicy;
  return { queue: found.value, destination, options, endsWith, isNew, source: { ...source, expiryPolicy } };
}

function ofQueue({ session }: SessionContext, queue: string, source: DraftOf<'source'>, filters: Filters): Feed {
  const { selector } = filters;
  const options = { ...lockOptions(session.traitsOf(queue)), ...(selector !== null && { selector }) };
  return { queue, destination: null, options, endsWith: 'nothing', source };
}

async function ofDynamic(
  context: SessionContext,
  source: Composite<'source'>,
  filters: Filters,
): Promise<Feed | Fault> {
  if (source.capabilities?.includes(VOLATILE_QUEUE) === true) return ofQueue(context, DIRECT_REPLY, source, filters);
  if (isTopic({ kind: kindOf(source.capabilities), name: '' })) return unsupported('a dynamic source that is a topic');
  const created = await createNode(context, source);
  if (created instanceof Fault) return created;
  return { ...ofQueue(context, created.queue, { ...source, address: created.address }, filters), endsWith: 'link' };
}

export async function findFeed(context: SessionContext, attach: Attach, filters: Filters): Promise<Feed | Fault> {
  const { source } = attach;
  if (source?.kind !== 'source') return existingSubscription(context, attach);
  if (source.dynamic === true) return ofDynamic(context, source, filters);
  const address = parseAddress(source.address ?? '', kindOf(source.capabilities));
  if (address instanceof Fault) return address;
  if (address.destination !== null) {
    const feed = await ofDestination(context, attach, source, address.destination, filters);
    return feed instanceof Fault ? feed : { ...feed, options: { ...feed.options, ...address.consumer } };
  }
  if (address.exchange === '') return ofQueue(context, address.routingKey, source, filters);
  return new Fault('invalid-field', `bad address ${quoted(source.address ?? '')}: a source must be /queues/NAME`);
}
