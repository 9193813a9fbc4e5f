/** The advertised Kafka listeners of brokers. A client is only told the addresses of the listener that it connected to. */
import type { Endpoint } from '../../platform/ports/index.ts';

export interface ListenerEndpoint extends Endpoint {
  readonly name: string;
}

export interface KafkaEndpoints {
  /** The first listener. */
  readonly kafka: Endpoint;
  /** Absent: `kafka` is the only listener, and is named PLAINTEXT. */
  readonly listeners?: readonly ListenerEndpoint[];
}

export const DEFAULT_LISTENER = 'PLAINTEXT';

/** Null: the broker has no listener of that name. */
export function listenerEndpoint(
  { kafka, listeners }: KafkaEndpoints,
  name: string = DEFAULT_LISTENER,
): Endpoint | null {
  if (listeners === undefined) return name === DEFAULT_LISTENER ? kafka : null;
  return listeners.find((listener) => listener.name === name) ?? null;
}

/** The brokers that have the listener, with its address as `kafka`. */
export function brokersOn<Broker extends KafkaEndpoints>(
  image: { readonly brokers: ReadonlyMap<unknown, Broker> },
  name: string | undefined,
): readonly Broker[] {
  return [...image.brokers.values()].flatMap((broker) => {
    const kafka = listenerEndpoint(broker, name);
    return kafka === null ? [] : [{ ...broker, kafka }];
  });
}

type ListenerMessage = { readonly [Key in keyof ListenerEndpoint]?: ListenerEndpoint[Key] | null };

export function readListeners(
  messages: readonly ListenerMessage[] | null | undefined,
): Pick<KafkaEndpoints, 'listeners'> {
  const listeners = (messages ?? []).map(({ name, host, port }) => ({
    name: name ?? '',
    host: host ?? '',
    port: port ?? 0,
  }));
  return listeners.length === 0 ? {} : { listeners };
}
