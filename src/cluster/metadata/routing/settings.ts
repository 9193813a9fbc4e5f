/**
 * What RabbitMQ's arguments and policies mean for a queue or an exchange.
 * Where both set a number, the lower one applies. Otherwise the argument does.
 */
import type { RoutingTable } from './table.ts';
import type { Arguments, DeclaredQueue, Exchange, Policy } from './types.ts';

/** A binding argument: only messages whose headers meet this SQL-92 condition take the binding. */
export const SQL_FILTER_ARGUMENT = 'x-filter-sql';
/** A TTL of 0 means "deliver now or never". A waiting consumer gets the message within this time. */
export const ZERO_TTL_MS = 10;

/** A redeclaration must repeat these. */
export const COMPARED_QUEUE_ARGUMENTS: readonly string[] = [
  'x-expires',
  'x-message-ttl',
  'x-dead-letter-exchange',
  'x-dead-letter-routing-key',
  'x-max-length',
  'x-max-length-bytes',
  'x-max-priority',
  'x-overflow',
  'x-single-active-consumer',
  'x-delivery-limit',
];

const QUORUM_DELIVERY_LIMIT = 20;

/** RabbitMQ's behaviour where it differs from the defaults of `queue.*`. */
const DEFAULT_CONFIGS: Readonly<Record<string, string>> = {
  'max.message.bytes': String((16 << 20) + (256 << 10)),
  'queue.dead.letter': 'drop',
  'queue.delivery.limit': '-1',
  'queue.lock.ms': '1800000',
  'queue.max.in.flight': '100000',
  'queue.overflow': 'drop-head',
  'queue.retry.schedule': '0',
};

/** Null: not set. */
export interface QueueSettings {
  readonly ttlMs: number | null;
  readonly expiresMs: number | null;
  readonly lengthMax: number | null;
  readonly bytesMax: number | null;
  readonly overflow: 'drop-head' | 'reject' | null;
  readonly priorityMax: number | null;
  readonly singleActiveConsumer: boolean;
  /** Redeliveries after the first delivery. */
  readonly deliveryLimit: number | null;
  readonly lockMs: number | null;
  readonly deadLetterExchange: string | null;
  readonly deadLetterRoutingKey: string | null;
}

function policyOf(table: RoutingTable, vhost: string, name: string, targets: readonly string[]): Policy | null {
  let best: Policy | null = null;
  for (const policy of table.vhosts.get(vhost) ?? []) {
    const applies = policy.applyTo === 'all' || targets.includes(policy.applyTo);
    if (applies && policy.priority > (best?.priority ?? -Infinity) && new RegExp(policy.pattern).test(name))
      best = policy;
  }
  return best;
}

const isQuorum = (given: Arguments): boolean => given['x-queue-type'] === 'quorum';

export function policyOfQueue(table: RoutingTable, queue: DeclaredQueue): Policy | null {
  return policyOf(table, queue.vhost, queue.name, [
    'queues',
    isQuorum(queue.arguments) ? 'quorum_queues' : 'classic_queues',
  ]);
}

export function policyOfExchange(table: RoutingTable, { vhost, name }: Exchange): Policy | null {
  return name === '' ? null : policyOf(table, vhost, name, ['exchanges']);
}

export function exchangeSettings(table: RoutingTable, exchange: Exchange): { readonly alternate: string | null } {
  const key = 'alternate-exchange';
  const alternate = exchange.arguments[key] ?? policyOfExchange(table, exchange)?.definition[key];
  return { alternate: typeof alternate === 'string' ? alternate : null };
}

function settingsOf(given: Arguments, definition: Arguments): QueueSettings {
  const values = (key: string): unknown[] => [given[`x-${key}`], definition[key]];
  const text = (key: string): string | null => values(key).find((value) => typeof value === 'string') ?? null;
  const lowest = (key: string): number | null => {
    const numbers = values(key).filter((value): value is number => typeof value === 'number' && value >= 0);
    return numbers.length === 0 ? null : Math.min(...numbers);
  };
  const ttlMs = lowest('message-ttl');
  const overflow = text('overflow');
  const hasDefaultLimit = isQuorum(given) && values('delivery-limit').every((value) => value === undefined);
  return {
    ttlMs: ttlMs === 0 ? ZERO_TTL_MS : ttlMs,
    expiresMs: lowest('expires'),
    lengthMax: lowest('max-length'),
    bytesMax: lowest('max-length-bytes'),
    overflow: overflow === 'reject-publish' ? 'reject' : overflow === null ? null : 'drop-head',
    priorityMax: lowest('max-priority'),
    singleActiveConsumer: given['x-single-active-consumer'] === true,
    deliveryLimit: hasDefaultLimit ? QUORUM_DELIVERY_LIMIT : lowest('delivery-limit'),
    lockMs: lowest('consumer-timeout'),
    deadLetterExchange: text('dead-letter-exchange'),
    deadLetterRoutingKey: text('dead-letter-routing-key'),
  };
}

export function queueSettings(table: RoutingTable, queue: DeclaredQueue): QueueSettings {
  return settingsOf(queue.arguments, policyOfQueue(table, queue)?.definition ?? {});
}

function configsOf(settings: QueueSettings): readonly (readonly [string, string])[] {
  const configs = {
    'queue.ttl.ms': settings.ttlMs,
    'queue.max.length': settings.lengthMax,
    'queue.max.bytes': settings.bytesMax,
    'queue.overflow': settings.overflow,
    'queue.single.active.consumer': settings.singleActiveConsumer ? true : null,
    'queue.delivery.limit': settings.deliveryLimit === null ? null : settings.deliveryLimit + 1,
    'queue.lock.ms': settings.lockMs,
    // The engine then hands dead letters to the forwarder, which finds the exchange in the table.
    'queue.dead.letter': settings.deadLetterExchange === null ? null : 'topic',
  };
  return Object.entries(configs).flatMap(([key, value]) => (value === null ? [] : [[key, String(value)] as const]));
}

/** The topic configs that these arguments ask for. */
export function argumentsConfigs(given: Arguments): ReadonlyMap<string, string> {
  return new Map(configsOf(settingsOf({ ...given, 'x-queue-type': null }, {})));
}

/** All topic configs of a replicated queue. */
export function queueConfigs(table: RoutingTable, queue: DeclaredQueue): ReadonlyMap<string, string> {
  const base = Object.entries({ ...DEFAULT_CONFIGS, ...queue.configs, 'queue.mode': 'queue' });
  return new Map([...base, ...configsOf(queueSettings(table, queue))]);
}
