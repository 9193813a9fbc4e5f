/** What the routing table holds: exchanges, queues, bindings and policies. All of it is plain JSON data. */

/** Numbers are finite, and compared by value whatever their type on the wire. */
export type ArgumentValue = string | number | boolean | null | readonly ArgumentValue[] | Arguments;

export interface Arguments {
  readonly [name: string]: ArgumentValue;
}

export const EXCHANGE_TYPES = ['direct', 'topic', 'fanout', 'headers', 'x-delayed-message'] as const;
export type ExchangeType = (typeof EXCHANGE_TYPES)[number];

export const POLICY_TARGETS = ['all', 'exchanges', 'queues', 'classic_queues', 'quorum_queues', 'streams'] as const;

/** Of the policies that match a name, only the one with the highest priority applies. */
export interface Policy {
  readonly name: string;
  /** A regular expression. */
  readonly pattern: string;
  readonly applyTo: (typeof POLICY_TARGETS)[number];
  readonly priority: number;
  /** RabbitMQ's keys, such as `message-ttl`. */
  readonly definition: Arguments;
}
