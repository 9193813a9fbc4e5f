/** What the AMQP adapter lends to RabbitMQ's management API, so that both map a message's properties to its record alike. */
import type { Arguments, Death, QueueTraits, RoutedMessage } from '../queue/routing/index.ts';
import type { Delivery } from '../queue/service/index.ts';

/** Properties have RabbitMQ's names, such as `delivery_mode`. */
export interface AmqpMessages {
  /** What a publish takes from its properties, or why they are invalid. */
  fromJson(properties: Arguments): Omit<RoutedMessage, 'exchange' | 'routingKey' | 'value'> | string;
  toJson(delivery: Delivery, deaths: readonly Death[], traits: QueueTraits): Arguments;
}
